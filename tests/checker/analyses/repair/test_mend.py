"""Changes that mend a model, where it is known by hand which there are."""

import itertools

import pytest

from quorate import check, with_faults
from quorate.analyses.repair.declaration_edits import changed_declarations
from quorate.analyses.repair.repair import mend
from quorate.analyses.repair.repair_target import Subject
from quorate.analyses.repair.source_patches import written
from quorate.data.errors import UsageError
from quorate.language.loading.finder import find_model

HEAD = "from quorate import Int, Map, Model, Node, Param, action, eventually, invariant, require\n\n\n"
# a node that has asked is answered at last, if anybody answers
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
# every seat is to be taken before the boat leaves; one that counts to two helps no third passenger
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
# whoever has not paid finds two doors open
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
# a worker that crashes takes its job with it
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

# a vote that was given in one round counts in the next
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
# a payment is asked for again if no answer comes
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
# two workers read the same row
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
# a note can be lost before anybody reads it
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
# a file in two parts, of which one may be newer than the other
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
    """A function that gives the model of a text."""

    def made(text):
        (tmp_path / "model.py").write_text(text)
        return find_model(str(tmp_path / "model.py"))

    return made


@pytest.mark.slow
def test_a_promise_of_runs_is_kept_by_a_step_that_is_taken_at_last(model):
    quiet = model(QUIET)
    best = mend(quiet).changes[0]
    assert (best.places[0].method, best.text) == ("answer", '@action(fair="weak")')
    assert check(Subject(quiet, {}, {}).with_edits(best.edits))


@pytest.mark.slow
def test_what_helps_at_these_parameters_alone_comes_last(model):
    boat = model(BOAT)
    best = mend(boat).changes[0]
    for passengers in range(1, 5):
        assert check(Subject(boat, {"passengers": passengers}, {}).with_edits(best.edits)), best.text


def test_what_is_not_mended(model):
    holding = model(QUIET.replace("@action()", '@action(fair="weak")'))
    with pytest.raises(UsageError):
        mend(holding)
    # its text is made, and stands in no file
    with pytest.raises(UsageError):
        mend(with_faults(model(DOORS), crash=1))


@pytest.mark.slow
def test_what_was_found_before_an_interrupt_is_shown(model):
    boat, found = model(BOAT), []
    for calls in (1, 60, 10_000):
        asked = itertools.count()
        result = mend(boat, interrupted=lambda asked=asked, calls=calls: next(asked) >= calls)
        assert bool(result.stopped) == (calls < 10_000)
        found.append(len(result.changes))
    assert found == sorted(found)
    assert found[0] == 0 < found[1]


def test_nothing_is_proposed_after_a_search_that_was_interrupted_at_once(model):
    result = mend(model(BOAT), max_time=1e-9)
    assert result.changes == ()
    assert result.stopped


@pytest.mark.slow
def test_where_two_steps_break_a_promise_both_change(model):
    best = mend(model(DOORS)).changes[0]
    assert {place.method for place in best.places} == {"front_door", "back_door"}
    (file,) = best.files
    lines = file.after().splitlines()
    assert [lines[place.line - 1].strip() for place in best.places] == [place.text for place in best.places]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("text", "faults", "cost", "says"),
    [
        (JOBS, {"crash": 1}, "is kept", "queue = Network(Job)"),
        (JOBS, {"loss": 1}, "is kept", "queue = Network(Job)"),
        (JOBS.replace("capacity=1", "loss=True, capacity=1"), {}, "is sent again", "loss=False"),
    ],
)
def test_a_message_is_kept_until_it_is_answered(model, text, faults, cost, says):
    subject = Subject(model(text), {}, faults)
    (change,) = (one for one in changed_declarations(subject.cls, faults, subject.spoken_of) if one.cost == cost)
    assert not check(with_faults(subject.cls, **faults), z3_time=0)
    assert check(subject.with_edits(change.edits), z3_time=0)
    (file,) = written(change.edits, subject.texts)
    assert says in file.after()
    # what is lost is no fault of a network that keeps it all
    lasting = {name: most for name, most in faults.items() if name != "loss"}
    assert check(with_faults(model(file.after()), **lasting), z3_time=0)


def test_what_is_promised_of_messages_on_their_way_keeps_them_from_being_kept(model):
    # a network that is never empty kept the promise of what is so once it is
    promised = JOBS.replace("return self.done", "return self.done and len(self.queue) == 0")
    subject = Subject(model(promised), {}, {})
    assert not [one.cost for one in changed_declarations(subject.cls, {}, subject.spoken_of) if one.cost == "is kept"]


@pytest.mark.slow
def test_a_note_of_the_failure_is_no_place_to_mend(model):
    # it kept its promise by no longer noting that somebody stood outside
    boat = BOAT.replace("import ", "import Bool, ").replace("    left =", "    full = Bool(init=True)\n    left =")
    boat = boat.replace("self.left = 1\n", "self.left = 1\n        self.full = self.aboard == self.passengers\n")
    changes = mend(model(boat.replace("self.left == 0 or self.aboard == self.passengers", "self.full"))).changes
    assert "full" not in changes[0].text


@pytest.mark.slow
def test_a_method_without_statements_is_none_to_trip_over(model):
    idle = BOAT.replace("    @invariant", '    def note(self):\n        """Nothing is done."""\n\n    @invariant')
    assert mend(model(idle.replace("self.left = 1", "self.left = 1\n        self.note()"))).changes


@pytest.mark.slow
def test_what_is_asked_of_any_is_asked_of_the_one_at_hand(model):
    best = mend(model(ROUNDS)).changes[0]
    assert "v in self.votes[self.now]" in best.text
    (file,) = best.files
    # the rest of a condition keeps its lines and comments
    assert "# nobody has won yet\n            and all(v in self.votes[self.now] for v in self.Voter)" in file.after()


@pytest.mark.slow
def test_a_clock_and_a_number_that_is_always_the_same_decide_nothing(model):
    # "send only if sent >= 1" and "pay unless the id is what was paid" kept the promise, too
    assert "self.paid == 0" in mend(model(RETRY)).changes[0].text


@pytest.mark.slow
def test_a_row_is_written_only_if_it_is_still_as_it_was_read(model):
    best = mend(model(TABLE)).changes[0]
    assert (best.cost, best.places[0].line) == ("misses", 15)
    assert "filter(id=job.id, worker=None).update(worker=w)" in best.text


@pytest.mark.slow
def test_a_crash_takes_no_orders(model):
    # "crash only if it is noted" kept the promise, and nobody can build that
    assert mend(model(LAMP)).changes[0].places[0].method == "switch"


@pytest.mark.slow
def test_a_step_that_is_a_part_of_another_is_gone(model):
    best = mend(model(UPLOAD)).changes[0]
    assert [str(place) for place in best.places] == [
        "in put_second, line 19: self.first = self.version",
        "without put_first, line 17",
    ]
    (file,) = best.files
    mended = file.after()
    assert "first half" not in mended
    assert check(model(mended))


def test_a_network_that_is_full_breaks_no_promise(model):
    with pytest.raises(UsageError, match="queue is full"):
        mend(model(JOBS.replace("        require(not self.sent)\n", "")))
