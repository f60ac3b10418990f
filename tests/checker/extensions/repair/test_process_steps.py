"""Repairs of a process edit its own source, either between two yields or in its decorator."""

import pytest

from quorate import check
from quorate.extensions.repair.repair import mend
from quorate.language.loading.finder import find_model

QUEUE = """\
from enum import Enum

from quorate import Int, Model, Node, Var, action, eventually, invariant, process, require


class Job(Enum):
    WAITING, TAKEN, DONE = range(3)


class Queue(Model):
    Worker = Node(2)
    job = Var(Job, init=Job.WAITING)
    charges = Int(0, 2, init=0)

    @process(w=Worker)
    def work(self, w):
        while True:
            yield "take"
            require(self.job == Job.WAITING)
            self.job = Job.TAKEN
            yield "charge"
            self.charges += 1
            self.job = Job.DONE
"""
TWICE = """
    @action
    def time_out(self):
        require(self.job == Job.TAKEN)
        self.job = Job.WAITING

    @invariant
    def charged_once(self):
        return self.charges <= 1
"""
NEVER = """
    @eventually
    def is_done(self):
        return self.job == Job.DONE
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("text", "changed"), [(TWICE, "charge"), (NEVER, "fair")])
def test_repair_edits_the_process_at_the_faulty_step(text, changed, tmp_path):
    file = tmp_path / "queue_model.py"
    file.write_text(QUEUE + text)
    best = mend(find_model(str(file))).changes[0]
    assert {edit.method for edit in best.edits} == {"work"}
    after = best.files[0].after()
    added = [line for line in after.splitlines() if line not in (QUEUE + text).splitlines()]
    assert len(added) == 1
    if changed == "charge":
        assert after.index('yield "charge"') < after.index(added[0].strip())
    else:
        assert added[0].strip() == '@process(w=Worker, fair="weak")'
    repaired_file = tmp_path / "mended_model.py"
    repaired_file.write_text(after)
    assert check(find_model(str(repaired_file))).verdict.name == "holds"
