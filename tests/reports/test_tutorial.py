"""The tutorial and the how-to pages with commands, done as a reader does them: each block is put into its file, each
command is run, and its output compared.

With QUORATE_UPDATE_GOLDEN=1 the outputs are written into the pages. A line `…` in an output stands for any lines.
"""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from reader import BLOCK, take_over

PAGES = [
    "tutorial.md",
    "how-to/model-your-protocol.md",
    "how-to/write-a-process.md",
    "how-to/read-a-failure.md",
    "how-to/mend.md",
    "how-to/nothing-happens.md",
    "how-to/chance.md",
    # they run a service 300 times
    pytest.param("how-to/test-real-code.md", marks=pytest.mark.full),
    pytest.param("how-to/test-a-job-queue.md", marks=pytest.mark.full),
    "how-to/test-threaded-code.md",
    "how-to/random-walks.md",
    "how-to/coding-agents.md",
    # tests/checker/language/database/ has the same anomaly at every level
    pytest.param("how-to/model-a-database.md", marks=pytest.mark.full),
]
TIME = re.compile(r"(?<=[0-9], )<?[0-9.]+ m?s$", re.MULTILINE)
"""The time at the end of a check's statistics."""
# A reader's Hypothesis draws more examples, and others each time.
FEW_EXAMPLES = """
from hypothesis import settings

settings.register_profile("few", derandomize=True, max_examples=30, database=None, deadline=None)
settings.load_profile("few")
"""


def run(command: str, quorate) -> str:
    """What a terminal shows of a command. Tests always take a second."""
    program, *words = shlex.split(command)
    if program == "quorate":
        ended = quorate(*words)
        return ended.out + ended.err
    assert program == "pytest"
    Path("conftest.py").write_text(FEW_EXAMPLES)
    words = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *words]
    ended = subprocess.run(words, capture_output=True, text=True, check=False)
    return re.sub(r" in \d+\.\d+s( \([\d:]+\))?", " in 1.00s", ended.stdout)


def as_shown(body: str, quorate) -> str:
    """A block of commands with what they show now; as it is, if only times differ, or lines that `…` hides."""
    commands = re.findall(r"^\$ (.*)$", body, re.MULTILINE)
    now = "".join(f"$ {command}\n{run(command, quorate)}" for command in commands)
    pattern = re.escape(TIME.sub("", body)).replace("\n…\\\n", "\n(?:.*\n)*")
    return body if re.fullmatch(pattern, TIME.sub("", now)) else now


@pytest.mark.slow
@pytest.mark.parametrize("name", PAGES)
def test_a_page_does_what_it_says(name, quorate, repository, monkeypatch):
    # z3 may take longer on a busy machine, and then says less
    monkeypatch.setattr("quorate_reports.commands.check.run_check.Z3_TIME", "60s")
    # pytest cuts its lines, unless it runs in CI
    monkeypatch.delenv("CI", raising=False)
    # and a search tells of its progress
    monkeypatch.setattr("quorate_reports.cli.progress.PLAIN_INTERVAL", 3_600.0)
    page = repository / "docs" / name
    text, written, done = page.read_text(), "", 0
    for block in BLOCK.finditer(text):
        written += text[done : block.start()]
        done = block.end()
        language, body = block.groups()
        if language == "console":
            body = as_shown(body, quorate)
        else:
            files = {path.name: path.read_text() for path in Path().glob("*.py")}
            take_over(files, language, body, written)
            for path, content in files.items():
                Path(path).write_text(content)
        written += f"```{language}\n{body}```"
    written += text[done:]
    if os.environ.get("QUORATE_UPDATE_GOLDEN"):
        page.write_text(written)
    assert written == page.read_text()
