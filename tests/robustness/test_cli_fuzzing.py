"""CLI fuzzing: no input causes a traceback, a hang or an undocumented exit code."""

import signal

import hostile
import pytest
from sample_sizes import scaled_range

from quorate.data.errors import Exit

SECONDS = 60


class HangError(Exception):
    """A command exceeded the time limit."""


@pytest.fixture(scope="module")
def trace(tmp_path_factory, quorate):
    folder = tmp_path_factory.mktemp("trace")
    arguments = ["check", "paxos:ForgetfulAcceptor", "--out", str(folder), "--quiet"]
    assert quorate(*arguments).code == Exit.SAFETY
    return (folder / "agreement.trace.json").read_text()


@pytest.fixture
def patience():
    """Interrupt a hanging test. The limit is far above what any input needs and does not test speed."""

    def over(*_):
        raise HangError

    before = signal.signal(signal.SIGALRM, over)
    signal.alarm(SECONDS)
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, before)


def try_one(number, trace, folder, monkeypatch, quorate, *, graph=False):
    monkeypatch.chdir(folder)
    case = hostile.hostile(number, trace)
    arguments = hostile.placed(hostile.graphed(case, number) if graph else case, folder)
    if arguments[0] == "check":
        arguments += ["--max-states", "3000", "--out", str(folder / "out")]
    if graph:
        arguments += ["--max-states", "300", "--format", "dot"]
    outcome = quorate(*arguments)
    shown = outcome.out + outcome.err
    assert outcome.code in {int(code) for code in Exit} - {Exit.INTERNAL}, (arguments, shown)
    assert "Traceback" not in shown, shown
    assert shown, arguments


@pytest.mark.slow_after_first
@pytest.mark.usefixtures("patience")
@pytest.mark.parametrize("number", range(60))
def test_fuzzed_input_exits_cleanly(number, trace, tmp_path, monkeypatch, quorate):
    try_one(number, trace, tmp_path, monkeypatch, quorate)


@pytest.mark.slow
@pytest.mark.usefixtures("patience")
@pytest.mark.parametrize("number", range(30))
def test_fuzzed_graph_input_exits_cleanly(number, trace, tmp_path, monkeypatch, quorate):
    try_one(number, trace, tmp_path, monkeypatch, quorate, graph=True)


@pytest.mark.full
@pytest.mark.usefixtures("patience")
@pytest.mark.parametrize("number", scaled_range(30, 500))
def test_fuzzed_graph_input_exits_cleanly_on_more_seeds(number, trace, tmp_path, monkeypatch, quorate):
    try_one(number, trace, tmp_path, monkeypatch, quorate, graph=True)


@pytest.mark.full
@pytest.mark.usefixtures("patience")
@pytest.mark.parametrize("number", scaled_range(60, 1000))
def test_fuzzed_input_exits_cleanly_on_more_seeds(number, trace, tmp_path, monkeypatch, quorate):
    try_one(number, trace, tmp_path, monkeypatch, quorate)
