"""The pytest plugin that finds long cases in the first tier. `tiers.py` moves the recorded ones to the second tier.

It measures CPU time, which depends less on the machine's load than wall time. No measurement can fail a test.
"""

import os
from pathlib import Path

import pytest

RECORD = Path("tests/support/long_cases.txt")
HEADER = "# The cases that `make test` leaves to the second tier, with their CPU seconds. Run `make long-cases`.\n"
RECORD_SECONDS = 0.1
# The margin keeps a slower machine, or the first import of z3, from filling the report.
REPORT_SECONDS = 1.0
REPORT_LINES = 10


def read_long_cases(root: Path) -> dict[str, float]:
    """Return the CPU seconds of each recorded case, by node ID."""
    path = root / RECORD
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    rows = (line.split(maxsplit=1) for line in lines if line and not line.startswith("#"))
    return {case: float(seconds) for seconds, case in rows}


def write_long_cases(root: Path, cases: dict[str, float]) -> None:
    rows = (f"{seconds:.1f} {case}\n" for case, seconds in sorted(cases.items()))
    (root / RECORD).write_text(HEADER + "".join(rows), encoding="utf-8")


def pytest_addoption(parser) -> None:
    parser.addoption("--long-cases", choices=["report", "record"], help=f"list long cases, or add them to {RECORD}")


def pytest_configure(config) -> None:
    if config.getoption("long_cases"):
        config.pluginmanager.register(CaseTimer())


def _cpu_seconds() -> float:
    """Return the CPU time of this process and its finished children."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


class CaseTimer:
    """The hooks that measure each case in its worker, and collect the results in the main process."""

    def __init__(self) -> None:
        self.started = 0.0
        self.has_run_hypothesis = False
        self.seconds: dict[str, float] = {}

    def pytest_runtest_logstart(self) -> None:
        self.started = _cpu_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef):
        """Exclude the time of a shared fixture, which the next case would pay for if this one were moved."""
        before = _cpu_seconds()
        try:
            return (yield)
        finally:
            if fixturedef.scope != "function":
                self.started += _cpu_seconds() - before

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item, call):
        report = yield
        if call.when != "call":
            return report
        if item.get_closest_marker("hypothesis") and not self.has_run_hypothesis:
            # In its first test, Hypothesis spends a second scanning the imported modules for constants.
            self.has_run_hypothesis = True
        elif not item.get_closest_marker("never_demoted"):
            report.cpu_seconds = _cpu_seconds() - self.started
        return report

    def pytest_runtest_logreport(self, report) -> None:
        if hasattr(report, "cpu_seconds"):
            self.seconds[report.nodeid] = report.cpu_seconds

    def pytest_terminal_summary(self, terminalreporter, config) -> None:
        if hasattr(config, "workerinput"):
            return
        if config.getoption("long_cases") == "record":
            write_long_cases(config.rootpath, read_long_cases(config.rootpath) | self._longer_than(RECORD_SECONDS))
        elif offenders := self._longer_than(REPORT_SECONDS):
            terminalreporter.write_line("Long cases in the first tier. Mark them `slow`, or run `make long-cases`:")
            for case in sorted(offenders, key=offenders.get, reverse=True)[:REPORT_LINES]:
                terminalreporter.write_line(f"{offenders[case]:6.1f} s  {case}")

    def _longer_than(self, limit: float) -> dict[str, float]:
        return {case: seconds for case, seconds in self.seconds.items() if seconds > limit}
