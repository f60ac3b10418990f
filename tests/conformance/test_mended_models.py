"""The second interpreter agrees with each change that `mend` proposes: the edited text keeps every promise."""

import re

import pytest

from quorate.analyses.repair.repair import mend
from quorate.language.loading.finder import find_model


def explored(naive, text, name):
    """What the second interpreter finds in a text, in which it has its own words of the language."""
    return naive.explore(
        re.sub(r"from quorate import (\(.*?\)|.*?$)", "", text, flags=re.DOTALL | re.MULTILINE), name, 2_000
    )


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", ["queue", "lock", "cache", "messages", "worker"])
def test_a_mended_model_keeps_every_promise(name, naive, folder, repository):
    place = folder / f"{name}.py"
    place.write_text((repository / "reports" / "quorate_reports" / "cli" / "starters" / f"{name}.py").read_text())
    model = find_model(str(place))
    broken = explored(naive, place.read_text(), model.__name__)
    assert broken.shortest or broken.steps
    changes = mend(model).changes
    assert changes
    for change in changes:
        (file,) = change.files
        found = explored(naive, file.after(), model.__name__)
        assert (found.shortest, found.failing, found.steps) == ({}, {}, {}), change.text
        assert not any(found.runs.values())
        assert found.complete
        assert sum(found.levels) == change.states
