"""The pytest plugin, loaded through an entry point, which collects the checks of `quorate.toml` as test items.

Heavy imports are deferred, because pytest loads this module in every project that has Quorate installed.
"""

import importlib
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from quorate_reports.extension_table import EXTENSIONS_DIR, PYTEST_PLUGINS

if TYPE_CHECKING:
    from quorate.analyses.suite.checks import SuiteCheck
    from quorate.analyses.suite.config import Suite

SUITE_FILENAME = "quorate.toml"
NOTE_PROPERTY = "quorate_note"


class UnexpectedCheckResult(AssertionError):  # noqa: N818 - pytest shows only the message
    """A check's result differs from the expected one. The message includes the findings and any counterexample."""


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    group = parser.getgroup("quorate")
    group.addoption("--quorate-big", action="store_true", help="run the big checks of quorate.toml too")
    # This is the earliest hook, so the further plugins can still add options.
    if EXTENSIONS_DIR.is_dir():
        for module in PYTEST_PLUGINS:
            pluginmanager.register(importlib.import_module(module))


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "quorate: a check from quorate.toml")
    config.addinivalue_line("markers", "quorate_big: a big check, run only with --quorate-big")


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Print the notes of passing checks. As warnings, they would fail a project that treats warnings as errors."""
    for report in terminalreporter.stats.get("passed", ()):
        for key, note in getattr(report, "user_properties", ()):
            if key == NOTE_PROPERTY:
                terminalreporter.write_line(f"note: {note}")


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    return SuiteFile.from_parent(parent, path=file_path) if file_path.name == SUITE_FILENAME else None


class SuiteFile(pytest.File):
    """The pytest collector for a `quorate.toml` file."""

    def collect(self) -> Iterator[pytest.Item]:
        """Yield one item per check, with parameter sweeps expanded."""
        from quorate.analyses.suite.run import find_removed_checks, load_suites
        from quorate.data.errors import QuorateError

        try:
            [suite] = load_suites([self.path])
            removed = find_removed_checks(suite)
        except QuorateError as error:
            raise self.CollectError(error.message) from None
        for check in suite.checks:
            yield SuiteItem.from_parent(self, name=check.label, suite=suite, check=check)
        if removed:
            yield RemovedChecksItem.from_parent(self, name="baseline", message="\n".join(map(str, removed)))


class RemovedChecksItem(pytest.Item):
    """The failing item of a suite that lacks checks of its baseline."""

    def __init__(self, *, message: str, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.message = message
        self.add_marker("quorate")

    def runtest(self) -> None:
        pytest.fail(f"{self.message}\nif that is intended, run `quorate test --update`", pytrace=False)


class SuiteItem(pytest.Item):
    """The pytest item for one check of a suite."""

    def __init__(self, *, suite: Suite, check: SuiteCheck, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.suite = suite
        self.check = check
        self.add_marker("quorate")
        if check.is_big:
            self.add_marker("quorate_big")

    def setup(self) -> None:
        if self.check.is_big and not self.config.getoption("--quorate-big"):
            pytest.skip("big check; run it with --quorate-big")

    def runtest(self) -> None:
        """Run the check and compare its result with the expectation and the baseline."""
        from quorate.analyses.suite.run import run_single_check
        from quorate_reports.commands.suite.report import list_findings

        outcome = run_single_check(self.suite, self.check)
        if outcome.warning is not None:
            self.user_properties.append((NOTE_PROPERTY, outcome.warning))
        if outcome.is_as_expected:
            return
        lines = [*list_findings(outcome), *([outcome.error] if outcome.error else [])]
        if outcome.counterexample is not None and outcome.problems:
            from quorate_reports.text.trace import trace_to_text

            lines += ["", trace_to_text(outcome.counterexample)]
        raise UnexpectedCheckResult("\n".join([*lines, f"reproduce: {self.check.command}"]))

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Show an unexpected result as its message alone, without a traceback."""
        if isinstance(excinfo.value, UnexpectedCheckResult):
            return str(excinfo.value)
        return super().repr_failure(excinfo, style)

    def reportinfo(self) -> tuple[Path, int | None, str]:
        return self.path, None, self.check.label
