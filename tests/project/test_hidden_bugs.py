"""A bug that optional work suppresses fails the test, unless the test expects it."""

import os
import re
import subprocess
import sys

import pytest
from hidden_bugs import take_entries

from quorate.data.errors import InternalError, UsageError
from quorate.host.bug_log import BUG_LOG, SuppressQuorateError
from quorate.host.optional_step import OptionalStep

TESTS = """
import subprocess, sys, threading
import pytest
from quorate.host.optional_step import OptionalStep
from quorate.host.processes import start_child

def hide(pipe=None, message="planted"):
    with OptionalStep("step", print):
        raise KeyError(message)

def test_direct():
    hide()

def test_clean():
    pass

def test_thread():
    thread = threading.Thread(target=hide)
    thread.start()
    thread.join()

def test_worker():
    process, pipe = start_child(hide)
    process.join()

def test_subprocess():
    subprocess.run([sys.executable, "-c", "import test_inner; test_inner.hide()"], check=True)

@pytest.mark.hidden_bug("KeyError: 'planted'")
def test_expected():
    hide()

@pytest.mark.hidden_bug("KeyError: 'planted'")
def test_additional():
    hide()
    hide(message="other")

@pytest.mark.hidden_bug("KeyError: 'planted'")
def test_missing():
    pass
"""


@pytest.mark.slow
def test_only_tests_with_unexpected_or_missing_bugs_fail(repository, tmp_path, monkeypatch):
    (tmp_path / "test_inner.py").write_text(TESTS)
    monkeypatch.setenv("PYTHONPATH", str(repository / "tests/support"), prepend=os.pathsep)
    command = [sys.executable, "-m", "pytest", "-p", "hidden_bugs", "--basetemp", "temporary"]
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    failed = re.findall(r"^ERROR test_inner.py::test_(\w+)", run.stdout, re.MULTILINE)
    assert failed == ["direct", "thread", "worker", "subprocess", "additional", "missing"]
    assert "raise KeyError(message)" in run.stdout
    assert run.returncode == pytest.ExitCode.TESTS_FAILED


@pytest.mark.parametrize(
    ("error", "entries"), [(KeyError, 1), (InternalError, 1), (UsageError, 0), (OSError, 0), (MemoryError, 0)]
)
def test_optional_step_logs_only_bugs(error, entries, bug_log):
    with OptionalStep("step", print):
        raise error("planted")
    assert len(take_entries(bug_log)) == entries


@pytest.mark.parametrize(("error", "entries"), [(InternalError, 1), (UsageError, 0)])
def test_suppressed_quorate_error_is_logged_only_if_internal(error, entries, bug_log):
    with SuppressQuorateError():
        raise error("planted")
    assert len(take_entries(bug_log)) == entries


def test_other_errors_are_not_suppressed():
    with pytest.raises(KeyError), SuppressQuorateError():
        raise KeyError("planted")


def test_nothing_is_logged_outside_the_tests(bug_log, monkeypatch):
    monkeypatch.delenv(BUG_LOG)
    with OptionalStep("step", print):
        raise KeyError("planted")
    assert take_entries(bug_log) == []
