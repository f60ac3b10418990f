"""The pytest options and hooks of `schedules` tests.

Imports of the checker are deferred, because pytest loads this module in every project that has Quorate installed.
"""

import inspect
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from _pytest.fixtures import resolve_fixture_function


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("quorate")
    group.addoption("--quorate-receipt", metavar="FILE", help="write the results of schedules tests to FILE")
    group.addoption("--quorate-seed", metavar="SEED", help="seed for other schedules: any string, such as a date")


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_fixture_setup(fixturedef: Any, request: Any) -> Iterator[None]:
    """In a `schedules` test, postpone async fixtures and their dependents so that each run sets them up afresh."""
    # The literal duplicates `simulation.fixtures.SCHEDULES_TEST_ATTR` to avoid importing that module.
    if fixturedef.scope != "function" or not hasattr(getattr(request, "function", None), "quorate_in_schedules"):
        yield
        return
    from quorate.extensions.conformance.simulation.fixtures import DEFERRED_FIXTURES_ATTR, DeferredFixture

    original = fixturedef.func
    dependencies = [request.getfixturevalue(name) for name in fixturedef.argnames]
    is_async = inspect.iscoroutinefunction(original) or inspect.isasyncgenfunction(original)
    if not is_async and not any(isinstance(value, DeferredFixture) for value in dependencies):
        yield
        return
    function = resolve_fixture_function(fixturedef, request)
    deferred = DeferredFixture(function, dict(zip(fixturedef.argnames, dependencies, strict=True)))
    setattr(request.node, DEFERRED_FIXTURES_ATTR, [*getattr(request.node, DEFERRED_FIXTURES_ATTR, []), deferred])
    # pytest and async plugins call this stub instead of the fixture function.
    fixturedef.func = lambda **_: deferred
    try:
        yield
    finally:
        fixturedef.func = original


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """List the preempted modules and unexercised actions of passing tests, and write the receipt data if requested."""
    file = terminalreporter.config.getoption("--quorate-receipt")
    if file:
        _write_receipt_data(terminalreporter, Path(file))
    # The literals duplicate the property names in `simulation.pytest_context` to avoid importing that module.
    for title in ("modules in which threads were preempted", "actions that the code never took"):
        values = {
            report.nodeid: value
            for report in terminalreporter.getreports("passed")
            for name, value in getattr(report, "user_properties", ())
            if name == title
        }
        if values:
            terminalreporter.section(title)
            for test, value in values.items():
                terminalreporter.line(f"{test}: {value}")


def _write_receipt_data(reporter: Any, file: Path) -> None:
    """Write each test's outcome and simulation statistics as JSON for `quorate receipt`."""
    import json

    # The literal duplicates `simulation.pytest_context.RECEIPT_PROPERTY` to avoid importing that module.
    key = "for a receipt"
    results = {}
    for outcome in ("passed", "skipped", "xfailed", "xpassed", "failed", "error"):
        for report in reporter.getreports(outcome):
            properties = dict(getattr(report, "user_properties", ()))
            # Like a skipped test, an expected failure provides no evidence.
            status = {"xfailed": "skipped", "xpassed": "skipped"}.get(outcome, outcome)
            results[report.nodeid] = {"outcome": status, "noted": properties.get(key)}
    file.write_text(json.dumps(results), encoding="utf-8")
