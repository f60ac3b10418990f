"""The pytest plugin that measures each case, and the script that keeps the measurements in `durations.txt`.

Every run appends to a log. `make durations` merges that log into the record, from which `tiers.py` demotes the long
cases of the first tier. CPU time depends less on the machine's load than wall time. No measurement can fail a test.
"""

import os
import sys
from collections import Counter
from pathlib import Path

import pytest

RECORD = Path("tests/support/durations.txt")
LOG = Path("build/durations.log")
HEADER = "# The CPU seconds of the long cases. `make test` leaves them to the second tier. Run `make durations`.\n"
FIRST_TIER_SECONDS = 0.1
LATER_TIER_SECONDS = 1.0
"""Shorter cases of the other tiers would only lengthen the record."""
REPORT_LINES = 10


def read_durations(path: Path) -> dict[str, float]:
    """Return the CPU seconds of each case by node ID. Of several measurements, the longest counts: it had no cache."""
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    rows = (line.split(maxsplit=1) for line in lines if line and not line.startswith("#"))
    return {case: seconds for seconds, case in sorted((float(seconds), case) for seconds, case in rows)}


def format_durations(cases: dict[str, float]) -> str:
    return "".join(f"{seconds:.1f} {case}\n" for case, seconds in sorted(cases.items()))


def merge_log(root: Path) -> dict[str, float]:
    """Move the log into the record, and drop the cases that are now short or whose function is gone."""
    cases = read_durations(root / RECORD) | read_durations(root / LOG)
    kept = {case: seconds for case, seconds in cases.items() if seconds and _exists(root, case)}
    (root / RECORD).write_text(HEADER + format_durations(kept), encoding="utf-8")
    (root / LOG).unlink(missing_ok=True)
    return kept


def _exists(root: Path, case: str) -> bool:
    file, *_, function = case.partition("[")[0].split("::")
    return (root / file).exists() and function in (root / file).read_text(encoding="utf-8")


def pytest_configure(config) -> None:
    config.pluginmanager.register(CaseTimer())


def _cpu_seconds() -> float:
    """Return the CPU time of this process and its finished children."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


class CaseTimer:
    """The hooks that measure each case in its worker, and log the results in the main process."""

    def __init__(self) -> None:
        self.started = 0.0
        self.has_run_hypothesis = False
        self.seconds: dict[str, float] = {}
        self.demotable: set[str] = set()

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
        if call.when != "call" or not report.passed:
            return report
        if item.get_closest_marker("hypothesis") and not self.has_run_hypothesis:
            # In its first test, Hypothesis spends a second scanning the imported modules for constants.
            self.has_run_hypothesis = True
            return report
        markers = {marker.name for marker in item.iter_markers()}
        report.is_demotable = markers.isdisjoint({"slow", "full", "never_demoted"})
        limit = FIRST_TIER_SECONDS if report.is_demotable or "demoted" in markers else LATER_TIER_SECONDS
        seconds = _cpu_seconds() - self.started
        report.cpu_seconds = seconds if seconds > limit else 0
        return report

    def pytest_runtest_logreport(self, report) -> None:
        if hasattr(report, "cpu_seconds"):
            self.seconds[report.nodeid] = report.cpu_seconds
            self.demotable |= {report.nodeid} if report.is_demotable else set()

    def pytest_terminal_summary(self, terminalreporter, config) -> None:
        if hasattr(config, "workerinput"):
            return
        recorded = read_durations(config.rootpath / RECORD)
        news = {case: seconds for case, seconds in self.seconds.items() if seconds or case in recorded}
        (config.rootpath / LOG).parent.mkdir(exist_ok=True)
        with (config.rootpath / LOG).open("a", encoding="utf-8") as log:
            log.write(format_durations(news))
        # The margin keeps a slower machine, or the first import of z3, from filling the report.
        offenders = Counter({case: news[case] for case in self.demotable if news.get(case, 0) > LATER_TIER_SECONDS})
        if offenders:
            terminalreporter.write_line("Long cases in the first tier. Mark them `slow`, or run `make durations`:")
        for case, seconds in offenders.most_common(REPORT_LINES):
            terminalreporter.write_line(f"{seconds:6.1f} s  {case}")


if __name__ == "__main__":
    by_function: Counter[str] = Counter()
    for name, duration in merge_log(Path()).items():
        by_function[name.partition("[")[0]] += duration
    sys.stdout.writelines(f"{total:7.0f} s  {name}\n" for name, total in by_function.most_common(3 * REPORT_LINES))
