"""A pytest plugin that fails a test if any of its threads or processes wrote to the log of `quorate.host.bug_log`."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from quorate.host.bug_log import BUG_LOG, END_OF_ENTRY


def take_entries(log: Path) -> list[str]:
    """Return the distinct entries of the log, and empty it."""
    if not log.exists():
        return []
    entries = log.read_text("utf-8").split(END_OF_ENTRY)
    log.unlink()
    return list(dict.fromkeys(filter(None, entries)))


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "hidden_bug(pattern): the test must log a bug that matches, and no other")


@pytest.fixture(scope="session", autouse=True)
def bug_log(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The log file. It lasts for the session, since shared fixtures and their processes outlive a test."""
    log = tmp_path_factory.mktemp("bugs") / "log"
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(BUG_LOG, str(log))
        yield log


@pytest.fixture(autouse=True)
def fail_on_hidden_bugs(request: pytest.FixtureRequest, bug_log: Path) -> Iterator[None]:
    yield
    entries = take_entries(bug_log)
    marker = request.node.get_closest_marker("hidden_bug")
    unexpected = [entry for entry in entries if marker is None or not re.search(marker.args[0], entry)]
    if unexpected:
        pytest.fail("\n".join(["The test triggered a hidden bug:", *unexpected]), pytrace=False)
    if marker is not None and not entries:
        pytest.fail(f"No hidden bug matches {marker.args[0]!r}", pytrace=False)
