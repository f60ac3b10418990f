"""The reference interpreter confirms that each repair proposed by `mend` satisfies every property."""

import re

import pytest

from quorate.extensions.repair.repair import mend
from quorate.language.loading.finder import find_model


def explored(naive, text, name):
    """Explore a model with the reference interpreter, which supplies the names otherwise imported from `quorate`."""
    return naive.explore(
        re.sub(r"from quorate import (\(.*?\)|.*?$)", "", text, flags=re.DOTALL | re.MULTILINE), name, 2_000
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", ["queue", "lock", "cache", "messages", "worker"])
def test_repaired_model_satisfies_every_property(name, naive, folder, repository):
    path = folder / f"{name}.py"
    path.write_text((repository / "reports" / "quorate_reports" / "cli" / "starters" / f"{name}.py").read_text())
    model = find_model(str(path))
    broken = explored(naive, path.read_text(), model.__name__)
    assert broken.shortest or broken.steps
    changes = mend(model).changes
    assert changes
    for change in changes:
        (file,) = change.files
        repaired = explored(naive, file.after(), model.__name__)
        assert (repaired.shortest, repaired.failing, repaired.steps) == ({}, {}, {}), change.text
        assert not any(repaired.runs.values())
        assert repaired.complete
        assert sum(repaired.levels) == change.states
