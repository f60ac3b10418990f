"""The checks of a `quorate.toml` as test items. pytest finds this by itself.

Nothing heavy is imported before a check runs, for pytest loads this in every project that has Quorate installed.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest
from _pytest.fixtures import resolve_fixture_function

if TYPE_CHECKING:
    from quorate_reports.commands.suite.config import SuiteEntry
    from quorate_reports.commands.suite.legacy_fixture import EarlierFixture

SUITE = "quorate.toml"


class NotAsExpected(AssertionError):  # noqa: N818 - what pytest shows is the text, not the name
    """A check did not end as the suite says. Its text says how it did, with the trace."""


@pytest.fixture(name="quorate", scope="session")
def quorate_fixture() -> EarlierFixture:
    """Checks and proofs as earlier releases had them in tests: `quorate.check(Raft()).holds()`."""
    from quorate_reports.commands.suite.legacy_fixture import EarlierFixture

    return EarlierFixture()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Options for the checks of suites, and for tests of real code."""
    group = parser.getgroup("quorate")
    group.addoption("--quorate-big", action="store_true", help="run the big checks of quorate.toml too")
    group.addoption("--quorate-receipt", metavar="FILE", help="write there what tests with schedules have shown")
    group.addoption("--quorate-seed", metavar="SEED", help="try other schedules: any text, such as today's date")


def pytest_configure(config: pytest.Config) -> None:
    """The markers of test items that are checks of a suite."""
    config.addinivalue_line("markers", "quorate: a check of a quorate.toml")
    config.addinivalue_line("markers", "quorate_big: a big one, which --quorate-big has run")


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """A suite is a file of tests."""
    return SuiteFile.from_parent(parent, path=file_path) if file_path.name == SUITE else None


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_fixture_setup(fixturedef: Any, request: Any) -> Iterator[None]:
    """Leave fixtures that are coroutines, or need one, to the runs of a test that runs in schedules."""
    # the name is that of `quorate.analyses.conformance.simulation.fixtures`, which a project may never load
    if fixturedef.scope != "function" or not hasattr(getattr(request, "function", None), "quorate_in_schedules"):
        yield
        return
    from quorate.analyses.conformance.simulation.fixtures import OF_RUNS, FixtureOfRun

    real = fixturedef.func
    needs = [request.getfixturevalue(name) for name in fixturedef.argnames]
    is_async = inspect.iscoroutinefunction(real) or inspect.isasyncgenfunction(real)
    if not is_async and not any(isinstance(one, FixtureOfRun) for one in needs):
        yield
        return
    function = resolve_fixture_function(fixturedef, request)
    left = FixtureOfRun(function, dict(zip(fixturedef.argnames, needs, strict=True)))
    setattr(request.node, OF_RUNS, [*getattr(request.node, OF_RUNS, []), left])
    # pytest, and plugins that run coroutines, call this in its place
    fixturedef.func = lambda **_: left
    try:
        yield
    finally:
        fixturedef.func = real


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """What tests of real code that passed leave open: steps of the model that the code never took."""
    file = terminalreporter.config.getoption("--quorate-receipt")
    if file:
        _write_noted(terminalreporter, Path(file))
    # the name is that of `quorate.analyses.conformance.simulation.pytest_context`, which a project may never load
    never = "actions that the code never took"
    left = {
        report.nodeid: value
        for report in terminalreporter.getreports("passed")
        for name, value in getattr(report, "user_properties", ())
        if name == never
    }
    if left:
        terminalreporter.section(never)
        for test, actions in left.items():
            terminalreporter.line(f"{test}: {actions}")


def _write_noted(reporter: Any, file: Path) -> None:
    """Write what `quorate receipt` wants to know: how each test ended, and what was noted of those with schedules."""
    import json

    # the name is that of `quorate.analyses.conformance.simulation.pytest_context`, which a project may never load
    noted = "for a receipt"
    found = {}
    for outcome in ("passed", "skipped", "xfailed", "xpassed", "failed", "error"):
        for report in reporter.getreports(outcome):
            properties = dict(getattr(report, "user_properties", ()))
            # one that is expected to fail proves nothing either
            ended = {"xfailed": "skipped", "xpassed": "skipped"}.get(outcome, outcome)
            found[report.nodeid] = {"outcome": ended, "noted": properties.get(noted)}
    file.write_text(json.dumps(found), encoding="utf-8")


class SuiteFile(pytest.File):
    """A `quorate.toml`."""

    def collect(self) -> Iterator[pytest.Item]:
        """Its checks, sweeps taken apart."""
        from quorate.data.errors import QuorateError
        from quorate_reports.commands.suite.config import read_suite
        from quorate_reports.commands.suite.runner import points

        try:
            entries = points(read_suite(self.path).entries)
        except QuorateError as error:
            raise self.CollectError(error.message) from None
        if not entries:
            raise self.CollectError("nothing was checked: the suite has no check")
        for entry in entries:
            yield SuiteItem.from_parent(self, name=entry.name, entry=entry)


class SuiteItem(pytest.Item):
    """One check of a suite."""

    def __init__(self, *, entry: SuiteEntry, **rest: Any) -> None:
        super().__init__(**rest)
        self.entry = entry
        self.add_marker("quorate")
        if entry.size == "big":
            self.add_marker("quorate_big")

    def setup(self) -> None:
        """Leave out what is big, unless it is asked for."""
        if self.entry.size == "big" and not self.config.getoption("--quorate-big"):
            pytest.skip("big; --quorate-big has it run")

    def runtest(self) -> None:
        """Run it, and compare with what it must find and with the baseline."""
        from dataclasses import replace

        from quorate.host.interrupt import Interrupt
        from quorate_reports.commands.suite.baseline import differences, read_baseline
        from quorate_reports.commands.suite.config import Suite
        from quorate_reports.commands.suite.report import findings
        from quorate_reports.commands.suite.runner import run_entry

        with Interrupt() as asked:
            outcome = run_entry(self.entry, asked)
        if asked():
            # the search has ended for it, and so must pytest
            raise KeyboardInterrupt
        known = read_baseline(Suite(self.path, ()).lock).get(self.entry.name)
        if known is not None and outcome.facts is not None:
            outcome = replace(outcome, differences=differences(known, outcome.facts))
        if outcome.is_good:
            return
        lines = [*findings(outcome), *([outcome.error] if outcome.error else [])]
        if outcome.counterexample is not None and outcome.problems:
            from quorate_reports.text.trace import trace_to_text

            lines += ["", trace_to_text(outcome.counterexample)]
        raise NotAsExpected("\n".join([*lines, f"again: {self.entry.command}"]))

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """What is wrong, without the way through this file."""
        if isinstance(excinfo.value, NotAsExpected):
            return str(excinfo.value)
        return super().repr_failure(excinfo, style)

    def reportinfo(self) -> tuple[Path, int | None, str]:
        """Where it stands, and its name."""
        return self.path, None, self.entry.name
