"""Automated repair of small models whose correct fixes were worked out by hand."""

import itertools

import pytest

from quorate import check, with_faults
from quorate.data.errors import UsageError
from quorate.extensions.repair.declaration_edits import declaration_repairs
from quorate.extensions.repair.repair import mend
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.source_patches import patch_files
from quorate.language.loading.finder import find_model

HEAD = "from quorate import Int, Map, Model, Node, Param, action, eventually, invariant, require\n\n\n"
# The request is eventually answered only if `answer` is fair.
QUIET = (
    HEAD
    + """\
class Quiet(Model):
    asked = Int(0, 1, init=0)
    answered = Int(0, 1, init=0)

    @action(fair="weak")
    def ask(self):
        require(self.asked == 0)
        self.asked = 1

    @action()
    def answer(self):
        require(self.asked == 1 and self.answered == 0)
        self.answered = 1

    @eventually
    def is_answered(self):
        return self.answered == 1
"""
)
# The boat must be full before it leaves. A guard that hard-codes 2 fails with three passengers.
BOAT = (
    HEAD
    + """\
class Boat(Model):
    passengers = Param(2, minimum=1, maximum=4)
    aboard = Int(0, passengers, init=0)
    left = Int(0, 1, init=0)

    @action
    def board(self):
        require(self.aboard < self.passengers and self.left == 0)
        self.aboard += 1

    @action
    def leave(self):
        require(self.aboard > 0 and self.left == 0)
        self.left = 1

    @invariant
    def nobody_stays(self):
        return self.left == 0 or self.aboard == self.passengers
"""
)
# Both doors admit a person who has not paid.
DOORS = (
    HEAD
    + """\
class Doors(Model):
    Person = Node(2)
    paid = Map(Person, Int(0, 1), init=0)
    inside = Map(Person, Int(0, 1), init=0)

    @action(p=Person)
    def pay(self, p):
        self.paid[p] = 1

    @action(p=Person)
    def front_door(self, p):
        require(self.inside[p] == 0)
        self.inside[p] = 1

    @action(p=Person)
    def back_door(self, p):
        require(self.inside[p] == 0)
        self.inside[p] = 1

    @invariant
    def nobody_is_free(self):
        return all(self.paid[p] >= self.inside[p] for p in self.Person)
"""
)
# A job is lost if its worker crashes.
JOBS = """\
from quorate import Bool, Int, Map, Message, Model, Network, Node, action, eventually, receive, require


class Jobs(Model):
    Worker = Node(2)
    Job = Message(number=Int(1, 1))
    sent = Bool(init=False)
    busy = Map(Worker, Bool(), init=False)
    done = Bool(init=False)
    queue = Network(Job, duplicates=False, capacity=1)

    @action(fair="weak")
    def send(self):
        require(not self.sent)
        self.sent = True
        self.queue.send(self.Job(number=1))

    @receive(Job, w=Worker, fair="weak")
    def take(self, m, w):
        require(not self.busy[w])
        self.busy[w] = True

    @action(w=Worker, fair="weak")
    def finish(self, w):
        require(self.busy[w])
        self.busy[w] = False
        self.done = True

    @eventually
    def is_done(self):
        return self.done
"""

# A vote cast in one round wrongly counts in the next.
ROUNDS = """\
from quorate import Int, Map, Model, Node, Set, action, invariant, require


class Rounds(Model):
    Voter = Node(2)
    Round = Int(1, 2)
    now = Int(1, 2, init=1)
    votes = Map(Round, Set(Voter), init=set())
    won = Map(Round, Int(0, 1), init=0)

    @action(v=Voter)
    def vote(self, v):
        self.votes[self.now].add(v)

    @action
    def next_round(self):
        require(self.now == 1)
        self.now = 2

    @action
    def win(self):
        require(
            self.won[self.now] == 0  # nobody has won yet
            and all(any(v in self.votes[r] for r in self.Round) for v in self.Voter)
        )
        self.won[self.now] = 1

    @invariant
    def a_winner_has_all_votes(self):
        return all(self.won[r] == 0 or len(self.votes[r]) == 2 for r in self.Round)
"""
# A retried payment request is paid twice.
RETRY = """\
from quorate import Bool, Int, Message, Model, Network, action, invariant, receive, require


class Retry(Model):
    Pay = Message(id=Int(1, 1))
    sent = Int(0, 2, init=0)
    paid = Int(0, 2, init=0)
    net = Network(Pay, duplicates=False, capacity=2)

    @action()
    def send(self):
        require(self.sent < 2)
        self.sent += 1
        self.net.send(self.Pay(id=1))

    @receive(Pay)
    def pay(self, m):
        self.paid += 1

    @invariant
    def paid_once(self):
        return self.paid <= 1
"""
# Two workers read the same row, and both claim it.
TABLE = """\
from quorate import Int, Model, Node, Option, Postgres, Record, autocommit, invariant, table


class Table(Model):
    Worker = Node(2)
    db = Postgres()
    jobs = table(Record(worker=Option(Worker)), count=1)
    runs = Int(0, 2, init=0)

    @autocommit(w=Worker)
    def take(self, w):
        job = self.jobs.filter(worker=None).first()
        if job is None:
            return
        if self.jobs.filter(id=job.id).update(worker=w):
            self.runs += 1

    @invariant
    def once(self):
        return self.runs <= 1
"""
# A crash can occur between switching the lamp on and recording it.
LAMP = """\
from quorate import Bool, Model, action, invariant, require


class Lamp(Model):
    on = Bool(init=False)
    noted = Bool(init=False)
    crashed = Bool(init=False)

    @action
    def switch(self):
        require(not self.on)
        self.on = True

    @action
    def note(self):
        require(self.on and not self.crashed)
        self.noted = True

    @action
    def crash(self):
        require(not self.crashed)
        self.crashed = True

    @invariant
    def is_noted(self):
        return not (self.on and self.crashed) or self.noted
"""
# The two parts of a published file may have different versions.
UPLOAD = """\
from quorate import Bool, Int, Model, action, invariant, require


class Upload(Model):
    version = Int(0, 2, init=0)
    first = Int(0, 2, init=0)
    second = Int(0, 2, init=0)
    published = Bool(init=False)

    @action()
    def start(self):
        require(self.version < 2)
        self.version += 1

    # the first half
    @action()
    def put_first(self):
        require(self.version > 0)
        self.first = self.version

    @action()
    def put_second(self):
        require(self.version > 0)
        self.second = self.version

    @action()
    def publish(self):
        require(self.first > 0 and self.second > 0)
        self.published = True

    @invariant
    def whole(self):
        return not self.published or self.first == self.second
"""


@pytest.fixture
def model(tmp_path):
    def made(text):
        (tmp_path / "model.py").write_text(text)
        return find_model(str(tmp_path / "model.py"))

    return made


@pytest.mark.slow
def test_liveness_violation_is_repaired_by_adding_fairness(model):
    quiet = model(QUIET)
    best = mend(quiet).changes[0]
    assert (best.places[0].method, best.text) == ("answer", '@action(fair="weak")')
    assert check(RepairTarget(quiet, {}, {}).with_edits(best.edits))


@pytest.mark.slow
def test_best_repair_also_holds_for_other_parameter_values(model):
    boat = model(BOAT)
    best = mend(boat).changes[0]
    for passengers in range(1, 5):
        assert check(RepairTarget(boat, {"passengers": passengers}, {}).with_edits(best.edits)), best.text


def test_correct_or_generated_model_is_refused(model):
    holding = model(QUIET.replace("@action()", '@action(fair="weak")'))
    with pytest.raises(UsageError):
        mend(holding)
    # A model with injected faults is generated, so it has no source file to edit.
    with pytest.raises(UsageError):
        mend(with_faults(model(DOORS), crash=1))


@pytest.mark.slow
def test_repairs_found_before_an_interrupt_are_returned(model):
    boat, polls = model(BOAT), itertools.count()
    assert not mend(boat, interrupted=lambda: next(polls) < 0).stopped
    counts = []
    for calls in (1, next(polls) - 1):
        asked = itertools.count()
        result = mend(boat, interrupted=lambda asked=asked, calls=calls: next(asked) >= calls)
        assert result.stopped == "the search was interrupted"
        counts.append(len(result.changes))
    assert counts[0] == 0 < counts[1]


def test_immediate_timeout_yields_no_repairs(model):
    result = mend(model(BOAT), max_time=1e-9)
    assert result.changes == ()
    assert result.stopped


@pytest.mark.slow
def test_repair_edits_both_actions_that_violate_the_invariant(model):
    best = mend(model(DOORS)).changes[0]
    assert {place.method for place in best.places} == {"front_door", "back_door"}
    (file,) = best.files
    lines = file.after().splitlines()
    assert [lines[place.line - 1].strip() for place in best.places] == [place.text for place in best.places]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("text", "faults", "cost", "says"),
    [
        (JOBS, {"crash": 1}, "is kept", "queue = Network(Job, loss=False)"),
        (JOBS, {"loss": 1}, "is kept", "queue = Network(Job, loss=False)"),
        (JOBS.replace("capacity=1", "loss=True, capacity=1"), {}, "is sent again", "loss=False"),
    ],
)
def test_lost_message_is_repaired_by_changing_the_network(model, text, faults, cost, says):
    subject = RepairTarget(model(text), {}, faults)
    (change,) = (
        one
        for one in declaration_repairs(subject.cls, faults, subject.names_used_by_properties)
        if one.tradeoff == cost
    )
    assert not check(with_faults(subject.cls, **faults), z3_time=0)
    assert check(subject.with_edits(change.edits), z3_time=0)
    (file,) = patch_files(change.edits, subject.sources)
    assert says in file.after()
    # Message loss does not apply to a network that keeps every message.
    other_faults = {name: limit for name, limit in faults.items() if name != "loss"}
    assert check(with_faults(model(file.after()), **other_faults), z3_time=0)


def test_keeping_messages_is_not_proposed_if_a_property_reads_the_network(model):
    # Regression: a network that never empties vacuously satisfied a property about the empty network.
    source = JOBS.replace("return self.done", "return self.done and len(self.queue) == 0")
    subject = RepairTarget(model(source), {}, {})
    assert not [
        fix.tradeoff
        for fix in declaration_repairs(subject.cls, {}, subject.names_used_by_properties)
        if fix.tradeoff == "is kept"
    ]


@pytest.mark.slow
def test_best_repair_does_not_edit_the_flag_that_records_the_failure(model):
    # Regression: the repair satisfied the invariant by no longer recording that a passenger was left behind.
    boat = BOAT.replace("import ", "import Bool, ").replace("    left =", "    full = Bool(init=True)\n    left =")
    boat = boat.replace("self.left = 1\n", "self.left = 1\n        self.full = self.aboard == self.passengers\n")
    changes = mend(model(boat.replace("self.left == 0 or self.aboard == self.passengers", "self.full"))).changes
    assert "full" not in changes[0].text


@pytest.mark.slow
def test_repair_handles_a_method_with_only_a_docstring(model):
    idle = BOAT.replace("    @invariant", '    def note(self):\n        """Nothing is done."""\n\n    @invariant')
    assert mend(model(idle.replace("self.left = 1", "self.left = 1\n        self.note()"))).changes


@pytest.mark.slow
def test_repair_replaces_an_existential_with_the_current_value(model):
    best = mend(model(ROUNDS)).changes[0]
    assert "v in self.votes[self.now]" in best.text
    (file,) = best.files
    # The rest of the condition keeps its line breaks and comments.
    assert "# nobody has won yet\n            and all(v in self.votes[self.now] for v in self.Voter)" in file.after()


@pytest.mark.slow
def test_best_guard_does_not_rely_on_a_step_counter_or_constant_field(model):
    # "Send only if sent >= 1" and "pay unless the id equals the amount paid" also satisfy the invariant.
    assert "self.paid == 0" in mend(model(RETRY)).changes[0].text


@pytest.mark.slow
def test_row_race_is_repaired_with_a_conditional_update(model):
    best = mend(model(TABLE)).changes[0]
    assert (best.cost, best.places[0].line) == ("misses", 15)
    assert "filter(id=job.id, worker=None).update(worker=w)" in best.text


@pytest.mark.slow
def test_best_repair_does_not_restrict_the_crash_action(model):
    # "Crash only if noted" satisfies the invariant but cannot be implemented.
    assert mend(model(LAMP)).changes[0].places[0].method == "switch"


@pytest.mark.slow
def test_action_merged_into_another_is_removed(model):
    best = mend(model(UPLOAD)).changes[0]
    assert [str(place) for place in best.places] == [
        "in put_second, line 19: self.first = self.version",
        "without put_first, line 17",
    ]
    (file,) = best.files
    repaired = file.after()
    assert "first half" not in repaired
    assert check(model(repaired))


def test_network_overflow_is_refused_as_a_repair_target(model):
    with pytest.raises(UsageError, match="queue is full"):
        mend(model(JOBS.replace("        require(not self.sent)\n", "")))
