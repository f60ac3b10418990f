"""Saved lemmas load, whatever the files are called. Regression: `lock-server.py` led to `import lock-server`."""

import re
from pathlib import Path

import pytest

from quorate.data.errors import UsageError
from quorate.data.results import FoundLemma
from quorate.language.loading.finder import find_model
from quorate_reports.commands.prove.save_lemmas import save_lemmas

MODEL = """
from enum import Enum
from quorate import *
{usage}

class Phase(Enum):
    IDLE, BUSY = range(2)

class Lock(Model):
    phase = Var(Phase, init=Phase.IDLE)
    lemmas = {lemmas}

    @action
    def take(self):
        self.phase = Phase.BUSY
"""
SOURCE = "@invariant\ndef lemma_1(m):\n    return all(m.phase == Phase.IDLE for i in range(1))\n"


@pytest.fixture
def save(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(model_file, lemma_file):
        Path(model_file).write_text(MODEL.format(usage="", lemmas="[]"))
        save_lemmas(Path(lemma_file), find_model(model_file)(), [FoundLemma("lemma_1", SOURCE)])
        return Path(lemma_file).read_text(encoding="utf-8")

    return write


@pytest.mark.parametrize(
    ("model_file", "lemma_file"),
    [
        *(
            (f"{stem}.py", "facts.py")
            for stem in ("lock", "lock-server", "2pc", "my lock", "it's", "class", "\ufb01le")
        ),
        # The lemma file uses these names itself.
        *((f"{stem}.py", "facts.py") for stem in ("m", "i", "all", "found", "invariant", "lemma_1")),
        ("lock.py", "my-facts.py"),
        ("lock.py", "global.py"),
    ],
)
def test_following_the_instructions_loads_the_lemmas(save, model_file, lemma_file):
    usage = re.search("add `(.*?)`", save(model_file, lemma_file))[1]
    Path(model_file).write_text(MODEL.format(usage=usage, lemmas="found"))
    model = find_model(model_file)()
    [lemma] = model._meta.model_lemmas()
    [start] = model.initial_states()
    assert lemma.predicate(model._interpreter.at(start))


@pytest.mark.parametrize("files", [("lock.v2.py", "facts.py"), ("sys.py", "facts.py"), ("lock.py", "facts.v2.py")])
def test_a_file_that_python_cannot_import_is_refused(save, files):
    with pytest.raises(UsageError, match="cannot import"):
        save(*files)
    assert not Path(files[1]).exists()


@pytest.mark.never_sampled
@pytest.mark.parametrize(
    "edit",
    [
        lambda text: text + "found.append(lemma_1)\n",
        lambda text: text.replace("IDLE", "BUSY"),
        lambda text: "# Reviewed\n" + text,
        lambda text: text.partition("\n")[2],
        lambda text: "",
    ],
    ids=["appended", "changed", "prepended", "no checksum", "emptied"],
)
def test_an_edited_file_is_never_replaced(save, edit):
    """Regression: the first line alone marked a file as generated, so lemmas that were added by hand were lost."""
    text = save("lock.py", "facts.py")
    assert save("lock.py", "facts.py") == text
    Path("facts.py").write_text(edit(text))
    with pytest.raises(UsageError, match="edited"):
        save("lock.py", "facts.py")
    assert Path("facts.py").read_text() == edit(text)
