"""Calls from several threads take turns. In release 2.0.0, two proofs shared z3's main context and crashed."""

import subprocess
import sys

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

# The main thread collects garbage, and so releases z3 objects while another thread is inside z3.
SCRIPT = """\
import gc
from concurrent.futures import ThreadPoolExecutor, wait

from quorate import check, prove
from quorate_models.lock_server import LockServer
from quorate_models.two_phase_commit import TwoPhaseCommit

with ThreadPoolExecutor(3) as pool:
    calls = [pool.submit(prove, TwoPhaseCommit), pool.submit(prove, LockServer), pool.submit(check, LockServer)]
    while wait(calls, timeout=0.05).not_done:
        gc.collect(1)
print([bool(call.result()) for call in calls])
"""


def test_proofs_and_checks_in_several_threads_pass(tmp_path):
    run = subprocess.run([sys.executable, "-c", SCRIPT], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (run.returncode, run.stdout.strip()) == (0, "[True, True, True]"), run.stderr
