"""Rendering of a suite's result for the Python API."""

from quorate.analyses.suite.result import SuiteResult
from quorate.host import shell
from quorate_reports.commands.suite.report import SuiteReport
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.text.console import API_WIDTH, TextPage


def suite_to_text(result: SuiteResult) -> str:
    """Return the text report, without saving any file."""
    page = TextPage.in_memory(API_WIDTH)
    reproduce = shell.join_command(["quorate", "test", *(suite.name for suite in result.suites)])
    writer = SuiteTextWriter(page, page, folder=None, verbose=False)
    writer.write(SuiteReport(result, reproduce))
    for update in result.updates:
        if update.error is not None:
            writer.report_error(update.error.message)
    return page.text().rstrip("\n")
