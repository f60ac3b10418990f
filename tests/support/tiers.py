"""The pytest plugin that assigns cases to tiers, from their markers, the sample offset and the recorded long cases."""

import zlib
from collections import Counter, defaultdict
from pathlib import Path

import pytest
from durations import RECORD, read_durations
from sample_offset import INTERVAL, NONE, VARIABLE, choose_offset, selected_groups

SAMPLED_TESTS = Path("tests/support/sampled_tests.txt")
ORACLE = " oracle"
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
    _sample(config, items)
    # Demotion comes last, so that a case of the first tier is never sampled.
    _demote(items, read_durations(config.rootpath / RECORD))


def _function(item) -> str:
    return item.nodeid.partition("[")[0]


def _has(item, *markers: str) -> bool:
    return any(item.get_closest_marker(marker) for marker in markers)


def _named_paths(config) -> set[Path]:
    """Return the files and folders that the command line names, also in node IDs."""
    return {(config.invocation_params.dir / argument.partition("::")[0]).resolve() for argument in config.args}


def _eligible_for_sampling(config, items) -> list[pytest.Item]:
    eligible = [item for item in items if _has(item, "slow") and not _has(item, "never_sampled", "full")]
    # Stages name folders where shards name files, and both must agree on the tier of each case.
    if config.stash[OFFSET] == NONE:
        return eligible
    # `--last-failed` collects only some cases, which changes their positions.
    if config.getoption("lf", default=False):
        return []
    # A file that is run by name runs completely.
    named_paths = _named_paths(config)
    return [item for item in eligible if item.path.resolve() not in named_paths]


def read_sampled_tests(root: Path) -> dict[str, bool]:
    """Return the node ID of each sampled function, and whether it is a comparison with an oracle."""
    path = root / SAMPLED_TESTS
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    entries = [line for line in lines if line and not line.startswith("#")]
    return {entry.removesuffix(ORACLE): entry.endswith(ORACLE) for entry in entries}


def _expand_slow_after_first(items) -> None:
    seen = set()
    for item in items:
        if _has(item, "slow_after_first") and not _has(item, "full"):
            if _function(item) in seen:
                item.add_marker("slow")
            seen.add(_function(item))


def _sample(config, items) -> None:
    """Keep every sixth case of each sampled function in the second tier, and mark the others `full`."""
    has_oracle = read_sampled_tests(config.rootpath)
    case_counts = Counter(_function(item) for item in items if not _has(item, "full"))
    cases_by_function = defaultdict(list)
    for item in _eligible_for_sampling(config, items):
        if _function(item) in has_oracle:
            cases_by_function[_function(item)].append(item)
    for function, cases in cases_by_function.items():
        interval = INTERVAL
        if has_oracle[function] and len(cases) == case_counts[function]:
            # No case is exempt from sampling, so the cases repeat until every offset has one.
            interval = min(INTERVAL, len(cases))
        kept = {group % interval for group in selected_groups(config.stash[OFFSET])}
        # Each function starts at its own phase, or else one offset would get every function's first case.
        phase = zlib.crc32(function.encode())
        for position, item in enumerate(cases):
            if (phase + position) % interval not in kept:
                item.add_marker("full")


def _demote(items, long_cases: dict[str, float]) -> None:
    for item in items:
        if item.nodeid in long_cases and not _has(item, "never_demoted", "slow", "full"):
            item.add_marker("slow")
            item.add_marker("demoted")
