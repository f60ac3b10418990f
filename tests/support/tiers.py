"""The pytest plugin that assigns cases to tiers, from their markers, the sample offset and the recorded long cases."""

import zlib
from collections import Counter
from pathlib import Path

import pytest
from long_cases import read_long_cases
from sample_offset import ALL, INTERVAL, VARIABLE, choose_offset

SAMPLED_TESTS = Path("tests/support/sampled_tests.txt")
OFFSET = pytest.StashKey[str]()


def pytest_configure(config) -> None:
    if hasattr(config, "workerinput"):
        config.stash[OFFSET] = config.workerinput[VARIABLE]
        return
    try:
        config.stash[OFFSET] = choose_offset()
    except ValueError as error:
        raise pytest.UsageError(str(error)) from None


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node) -> None:
    """Pass the offset to an xdist worker, which could otherwise see a newer commit."""
    node.workerinput[VARIABLE] = node.config.stash[OFFSET]


def pytest_terminal_summary(terminalreporter, config) -> None:
    """Print the offset next to the failures. Unlike the header, the summary also appears with `--quiet`."""
    terminalreporter.write_line(f"Sample offset: {VARIABLE}={config.stash[OFFSET]}")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items) -> None:
    """Add `slow` and `full` markers before pytest selects by markers."""
    _expand_slow_after_first(items)
    _mark_sampled(items, set(read_sampled_tests(config.rootpath)))
    # `--last-failed` collects only some cases, which changes their positions.
    if config.stash[OFFSET] != ALL and not config.getoption("lf", default=False):
        _sample(items, int(config.stash[OFFSET]), _named_paths(config))
    # Demotion comes last, so that a case of the first tier is never sampled.
    _demote(items, read_long_cases(config.rootpath))


def _function(item) -> str:
    return item.nodeid.partition("[")[0]


def _has(item, *markers: str) -> bool:
    return any(item.get_closest_marker(marker) for marker in markers)


def _named_paths(config) -> set[Path]:
    """Return the files and folders that the command line names, also in node IDs."""
    return {(config.invocation_params.dir / argument.partition("::")[0]).resolve() for argument in config.args}


def read_sampled_tests(root: Path) -> list[str]:
    """Return the node IDs of the test functions that are `sampled` without a decorator."""
    path = root / SAMPLED_TESTS
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return [line for line in lines if line and not line.startswith("#")]


def _mark_sampled(items, functions: set[str]) -> None:
    for item in items:
        if _function(item) in functions:
            item.add_marker("sampled")


def _expand_slow_after_first(items) -> None:
    seen = set()
    for item in items:
        if _has(item, "slow_after_first") and not _has(item, "full"):
            if _function(item) in seen:
                item.add_marker("slow")
            seen.add(_function(item))


def _sample(items, offset: int, named_paths: set[Path]) -> None:
    """Keep every sixth `slow` case of each `sampled` function in the second tier, and mark the others `full`."""
    positions = Counter()
    for item in items:
        function = _function(item)
        is_candidate = _has(item, "sampled") and _has(item, "slow") and not _has(item, "never_sampled", "full")
        # A file that is run by name runs completely.
        if is_candidate and item.path.resolve() not in named_paths:
            # Each function starts at its own phase, or else one offset would get every function's first case.
            phase = zlib.crc32(function.encode())
            if (phase + positions[function]) % INTERVAL != offset:
                item.add_marker("full")
            positions[function] += 1


def _demote(items, long_cases: dict[str, float]) -> None:
    for item in items:
        if item.nodeid in long_cases and not _has(item, "never_demoted", "slow", "full"):
            item.add_marker("slow")
            item.add_marker("demoted")
