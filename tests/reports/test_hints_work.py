"""Applying a hint as a user would has the effect that the hint predicts."""

import re

import pytest

from quorate import LoadError, check
from quorate.language.loading.finder import find_model

HEADER = "from quorate import *\nfrom quorate import table, transaction\n\n\nclass Sample(Model):"


@pytest.fixture
def load(tmp_path_factory):
    """A function that writes a model class body to a new file and returns its path."""

    def write(body):
        path = tmp_path_factory.mktemp("model") / "sample.py"
        path.write_text(HEADER + body)
        return str(path)

    return write


def verdict_of(path):
    return check(find_model(path)).verdict


COUNTER = """
    limit = Bound(2)
    n = Int(0, limit, init=0)

    @action()
    def count(self):
        within(self.n < self.limit)
        self.n += 1

    @{kind}
    def goal(self):
        return self.n == {goal}
"""
BLINKING = """
    on = Bool(init=False)
    done = Bool(init=False)

    @action()
    def blink(self):
        self.on = not self.on

    @action()
    def finish(self):
        require(self.on)
        self.done = True

    fairness = [weak("blink"), weak("finish")]

    @eventually
    def goal(self):
        return self.done
"""
TIMER = """
    alarm = Timer(2, init=2)

    @eventually
    def goal(self):
        return self.alarm == 0
"""
TRANSACTION = """
    Customer = Node(2)
    Item = Record(stock=Int(0, 1))
    items = table(Item, count=1, rows=Item(stock=1))

    @transaction(c=Customer)
    def buy(self, c):
        item = self.items.first()
        if item.stock > 0:
            item.stock -= 1
            item.save()

    @eventually
    def goal(self):
        return self.items.filter(stock=0).exists()
"""
UNFAIR = {
    "true before the bound": (COUNTER.format(kind="eventually", goal=1), "holds"),
    "an entry of the list": (BLINKING, "holds"),
    "the tick of a timer": (TIMER, "holds"),
    "a tick beside a list": (TIMER + "    fairness = [weak('idle')]\n    @action\n    def idle(self): pass\n", "holds"),
    "a transaction": (TRANSACTION, "holds"),
}


def apply_fairness_hint(body, hint):
    if match := re.match(r"with (fair=\S+) on (\w+) (?:it|the)", hint):
        pattern = rf"\((.*)\)(\n    def {match[2]}\()"
        return re.sub(pattern, lambda old: f"({match[1]}, {old[1]}){old[2]}", body)
    if match := re.match(r"with (.*) in place of (\w+)'s entry in fairness", hint):
        return re.sub(rf'\w+\("{match[2]}"\)', match[1], body)
    if match := re.match(r"with (.*) added to fairness", hint):
        return body.replace("fairness = [", f"fairness = [{match[1]}, ")
    return f"{body}    {re.match(r'with (fairness = .*]) it', hint)[1]}\n"


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("body", "expected"), UNFAIR.values(), ids=UNFAIR)
def test_a_fairness_hint_predicts_the_verdict(body, expected, load):
    hint = verdict_of(load(body)).trace.reasons[-1]
    assert hint.endswith("it would hold")
    [goal] = check(find_model(load(apply_fairness_hint(body, hint)))).properties
    assert goal.verdict.name == expected


def test_fairness_that_would_leave_the_verdict_open_is_not_suggested(load):
    reasons = verdict_of(load(COUNTER.format(kind="eventually_always", goal=0))).trace.reasons
    assert not any(reason.startswith("with ") for reason in reasons)


def test_fairness_is_not_suggested_for_injected_fault_action(load, quorate):
    body = """
    Worker = Node(1)
    done = Map(Worker, Bool(), init=False)

    @action(w=Worker, fair="weak")
    def work(self, w):
        self.done[w] = True

    @eventually
    def goal(self):
        return all(self.done[w] for w in self.Worker)
"""
    output = quorate("check", load(body), "--faults", "crash=1", "--no-z3").out
    assert "with a restart after every crash" in output
    assert "fair=" not in output


FLOOD = """
    Ping = Message(n=Bool())
    network = Network(Ping, duplicates=False, capacity=1)

    @action
    def send(self):
        self.network.send(self.Ping(n=True))

    @invariant
    def few(self):
        return len(self.network) <= 2
"""
OVERFLOW = """
    Worker = Node(1)
    n = Map(Worker, Int(0, 1), init=0)

    @action(w=Worker)
    def count(self, w):
        self.n[w] += 1

    @invariant
    def small(self):
        return all(self.n[w] < 2 for w in self.Worker)
"""


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("body", "name", "is_accepted"),
    [
        (FLOOD, "Sample", False),
        (f"{OVERFLOW}Faulty = with_faults(Sample, crash=1)", "Faulty", False),
        (OVERFLOW, "Sample", True),
    ],
    ids=["a full network", "faults in the file", "an overflow"],
)
def test_mend_refuses_what_no_source_edit_can_repair(body, name, is_accepted, load, quorate):
    model = f"{load(body)}:{name}"
    assert (quorate("mend", model, "--max-time", "1").code != 2) == is_accepted


def test_hint_fixes_network_overflow(load):
    message = verdict_of(load(FLOOD)).trace.fault.message
    bound = re.search("larger capacity=, or add (.*) to the Network", message)[1]
    bounded = FLOOD.replace("capacity=", f"{bound}, capacity=")
    assert verdict_of(load(bounded)).name == "holds within bounds"


def test_hint_fixes_initial_set_of_all_nodes(load):
    body = """
    Server = Node(2)
    members = Set(Server, init={s for s in Server if s})

    @action(s=Server)
    def leave(self, s):
        self.members.discard(s)

    @invariant
    def small(self):
        return len(self.members) <= 2
"""
    with pytest.raises(LoadError) as refusal:
        find_model(load(body))
    assert "write init=... and assign it in an @init method" in refusal.value.diagnostics[0].hint
    start = "    @init\n    def start(self):\n        self.members = set(self.Server)\n"
    assert check(find_model(load(body.replace("{s for s in Server if s}", "...") + start))).states.distinct == 4


POLLER = """
    Poller = Node(1)
    events = table(Record(sent=Bool()), count=2)
    cursor = Int(0, 2, init=0)

    @transaction(p=Poller)
    def poll(self, p):
        for event in self.events.filter(id__gt=self.cursor).order_by("id"):
            self.cursor = event.id

    @invariant
    def unfinished(self):
        return self.cursor < 2
"""


@pytest.mark.slow
def test_integer_ids_let_a_cursor_hold_a_row_id(load):
    with pytest.raises(LoadError) as refused:
        verdict_of(load(POLLER))
    assert all("events with id=Int(1, N) instead of count=N" in error.hint for error in refused.value.diagnostics)
    assert check(find_model(load(POLLER.replace("count=2", "id=Int(1, 2)")))).trace is not None
