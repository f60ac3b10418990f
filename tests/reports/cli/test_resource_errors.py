"""Too little memory and a full disk. Regression: both were reported as a bug in Quorate."""

import errno

import pytest
import z3

from quorate.analyses.suite import runner
from quorate.analyses.suite.checks import SearchCheck
from quorate.data.errors import Exit, StoppedError
from quorate.host import memory_errors
from quorate.smt import contexts
from quorate_reports.cli.error_handling import run_reporting_errors
from quorate_reports.text.console import TextPage


def unloadable_library():
    error = ImportError("could not load the library")
    error.__context__ = OSError("libllvmlite.so: failed to map segment from shared object")
    return error


@pytest.mark.parametrize(
    ("error", "limit", "code"),
    [
        (RuntimeError("can't start new thread"), None, Exit.INCONCLUSIVE),
        (OSError(errno.ENOMEM, "refused"), None, Exit.INCONCLUSIVE),
        (z3.Z3Exception(b"out of memory"), None, Exit.INCONCLUSIVE),
        (z3.Z3Exception("libz3.so not found."), 10**8, Exit.INCONCLUSIVE),
        (unloadable_library(), 10**8, Exit.INCONCLUSIVE),
        (unloadable_library(), None, Exit.INTERNAL),
        (KeyError("a bug"), 10**8, Exit.INTERNAL),
        (OSError(errno.ENOSPC, "full"), None, Exit.USAGE),
    ],
)
def test_only_a_bug_is_an_internal_error(tmp_path, monkeypatch, error, limit, code):
    def fail():
        raise error

    monkeypatch.setattr(memory_errors, "memory_limit", lambda: limit)
    page = TextPage.in_memory(80)
    assert run_reporting_errors(fail, page=page, errors=page, is_json=False, folder=tmp_path) == code
    assert ("not enough memory" in page.text()) == (code == Exit.INCONCLUSIVE)


def test_a_z3_context_that_does_not_fit_is_not_created(monkeypatch):
    monkeypatch.setattr(memory_errors, "memory_limit", lambda: 10**8)
    monkeypatch.setattr(contexts, "CONTEXT_BYTES", 1 << 60)
    with pytest.raises(MemoryError):
        contexts.new_z3_context()


@pytest.mark.parametrize("error", [MemoryError(), StoppedError("not enough memory")])
def test_a_check_without_memory_is_undecided_and_does_not_end_the_suite(monkeypatch, error):
    def fail(*_):
        raise error

    monkeypatch.setattr(runner, "run_past_departures", fail)
    assert runner.run_check(SearchCheck("paxos")).verdict == "inconclusive"
