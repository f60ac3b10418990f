"""A comparison of two versions quotes the user's lines, also where the step runs generated code."""

import re

import pytest

from quorate import check
from quorate.execution.divergence.compare import OldVersion, with_divergence
from quorate.language.faults.injection import with_faults
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.slow_after_first

VOTE = """
    Server = Node(1)
    voted = Map(Server, Int(0, 2), init=START, durable=True)
    seen = Map(Server, Int(0, 2), init=START)
    count = Int(0, 3, init=0)

    @action(s=Server)
    def vote(self, s):
        require(self.voted[s] == 0)
        self.voted[s] = 1
        self.count += 1

    @invariant
    def once(self):
        return self.count <= 1
"""
NEW_ACTION = "@action(s=Server)\n    def forget(self, s):\n        self.voted[s] = 0\n\n    @invariant"
TIMERS = """
    alarm = Timer(2, init=1)
    lease = Timer(2, init=2)
    other = Option(Int(0, 2), init=2)

    @invariant
    def is_early(self):
        return self.lease != 0 and self.other != 1
"""
DUE = """
    alarm = Timer(2, init=0)
    lease = Timer(2, init=2)

    @invariant
    def is_early(self):
        return self.lease == 2
"""
PROCESS = """
    Server = Node(1)
    n = Int(0, 9, init=0)

    @process(s=Server)
    def work(self, s):
        yield "first"
        self.n += 1
        yield "second"
        require(self.n > 0)
        self.n += 2
        yield "third"
        require(self.n > 3)
        self.n += 4

    @invariant
    def small(self):
        return self.n <= 3
"""
REGISTER = """
    Client = Node(1)
    value = Int(0, 1, init=0)
    is_reading = Bool(init=False)
    atomic = linearizable(Client, Int(0, 1, init=0))

    @action(c=Client)
    def ask(self, c):
        require(not self.is_reading)
        self.invoke_read(c)
        self.is_reading = True

    @action(c=Client)
    def answer(self, c):
        require(self.is_reading)
        self.return_read(c, self.value)
        self.is_reading = False
"""
TEMPLATE = """
    a = Int(0, 2, init=0)
    b = Int(0, 2, init=2)
    properties = [never_decreases(a)]

    @action
    def up(self):
        require(self.b > 0)
        self.b -= 1
"""
PRELUDE = """\
from quorate import *
from quorate_invariants.textbook import never_decreases
START = 0
class M(Model):
"""
CRASH = {"crash": 1}
EDITS = {
    "durability": (VOTE, CRASH, ", durable=True", "", "voted = Map("),
    "wrapped guard": (VOTE, CRASH, "== 0)", "<= 1)", "require(self.voted"),
    "wrapped new action": (VOTE, CRASH, "@invariant", NEW_ACTION, "self.voted[s] = 0"),
    "new timer": (TIMERS, {}, "Option(Int(0, 2), ", "Timer(2, ", "other = "),
    "generated guard": (DUE, {}, "Timer(2, init=0)", "Option(Int(0, 2), init=0)", "alarm = "),
    "process": (PROCESS, {}, "+= 2", "+= 3", "self.n += "),
    "process guard": (PROCESS, {}, "n > 3", "n > 2", "require(self.n > "),
    "wrapped process": (PROCESS, CRASH, "n > 3", "n > 2", "require(self.n > "),
    "linearizability": (REGISTER, {}, "(c, self.value)", "(c, 1)", "self.return_read("),
    "property template": (TEMPLATE, {}, "never_decreases(a)", "never_decreases(b)", "properties = "),
}


@pytest.mark.parametrize(("body", "faults", "old", "new", "quoted"), EDITS.values(), ids=EDITS)
def test_only_the_edited_lines_of_the_file_are_quoted(tmp_path, body, faults, old, new, quoted):
    sources = {"old.py": PRELUDE + body, "new.py": PRELUDE + body.replace(old, new)}
    for name, source in sources.items():
        (tmp_path / name).write_text(source)
    before, after = (with_faults(find_model(f"{tmp_path / name}:M"), **faults) for name in sources)
    trace = check(after, threads=1).trace
    divergence = with_divergence(trace, after(), OldVersion("v1", "before", before)).divergence
    assert divergence.lines
    for line in divergence.lines:
        assert sources[line.file].splitlines()[line.number - 1].strip() == line.text
        assert line.text.startswith(quoted)
    assert divergence.span.path.endswith("new.py")
    assert set(re.findall(r"\(([^()]+):\d+\)", divergence.summary)) <= sources.keys()
