"""Every command accepts a model that declares a `@process`."""

import pytest

QUEUE = """\
from quorate import Bool, Int, Model, Node, invariant, process, require


class Queue(Model):
    Worker = Node(2)
    free = Bool(init=True)
    charges = Int(0, 2, init=0)

    @process(w=Worker)
    def work(self, w):
        yield "take"
        require(self.free)
        self.free = False
        yield "charge"
        self.charges += 1

    @invariant
    def charged_once(self):
        return self.charges <= 1
"""
COMMANDS = {
    "check jobs.py": "holds",
    "check jobs.py --store found": "holds",
    "check jobs.py --along take,charge": "charge",
    "check jobs.py --faults crash=1": "holds",
    "prove jobs.py": "proved",
    "mutate jobs.py": "work",
    "show jobs.py": "charge",
    "diff jobs.py jobs.py": "",
}


def test_random_walks_follow_processes(quorate, tmp_path):
    (tmp_path / "jobs.py").write_text(QUEUE.replace("require(self.free)", "pass"))
    assert quorate("simulate", tmp_path / "jobs.py", "--walks", "100").code == 12


@pytest.mark.slow_after_first
@pytest.mark.parametrize("command", COMMANDS)
def test_command_accepts_model_with_process(command, quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "jobs.py").write_text(QUEUE)
    result = quorate(*command.split())
    assert result.code == 0, result.out + result.err
    assert COMMANDS[command] in result.out
