"""A traced call is silent, pauses the garbage collector, and restores the interpreter even if it fails."""

import gc
import sys

import pytest

from quorate.host.step_polling import call_traced


def test_a_failing_call_is_traced_in_isolation(capsys):
    def step(key):
        sys.stdout.write(key)
        raise KeyError(key)

    calls = []
    before = sys.gettrace(), gc.isenabled(), sys.stdout
    with pytest.raises(KeyError):
        call_traced(lambda frame, *_: calls.append((frame.f_code.co_name, gc.isenabled())), step, "planted")
    assert calls == [("step", False)]
    assert (sys.gettrace(), gc.isenabled(), sys.stdout) == before
    assert capsys.readouterr().out == ""
