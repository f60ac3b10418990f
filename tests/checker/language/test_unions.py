"""Tests for unions of record types in searches, proofs and diagnostics."""

import pytest
from lint_file import refusals

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Record,
    Seq,
    Set,
    Var,
    Version,
    action,
    check,
    invariant,
    prove,
    receive,
    require,
    rerun,
)
from quorate.compiler.compile import compile_model
from quorate.data.errors import DeclarationError, LoadError
from quorate.data.verdict import Holds, Proved, Violated
from quorate.execution.rerun_outcome import Still
from quorate.language.types import RecordValue


class Desk(Model):
    """A letter box, and what each person has got: nothing or a bill. Nobody gets a question back."""

    Person = Node(2)
    Ask = Record(who=Person, n=Int(0, 1))
    Bill = Record(to=Person, paid=Bool())
    box = Var(Ask | Bill | None, init=None)
    got = Map(Person, Ask | Bill | None, init=None)

    @action(p=Person, n=Int(0, 1))
    def ask(self, p, n):
        require(self.box is None)
        self.box = self.Ask(who=p, n=n)

    @action
    def serve(self):
        m = self.box
        require(isinstance(m, self.Ask))
        self.box = self.Bill(to=m.who, paid=m.n == 0)

    @action
    def take(self):
        match self.box:
            case self.Bill(to=who):
                self.got[who] = self.box
            case _:
                require(False)
        self.box = None

    @invariant
    def only_bills_are_got(self):
        return not any(isinstance(one, self.Ask) for one in self.got.values())


class Unpaid(Desk):
    """Not each bill is paid."""

    @invariant
    def all_is_paid(self):
        return all(one is None or one.paid for one in self.got.values())


def test_union_state_count_matches_hand_count():
    # The box is empty or holds one of 4 questions or 4 bills, which gives 9 values. Each of the two persons has no
    # bill, a paid bill or an unpaid bill, which gives 3 * 3.
    result = check(Desk)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 81
    unreduced = check(Desk, symmetry=False)
    assert unreduced.states.distinct == 81


def test_trace_tags_union_values_and_can_be_replayed():
    verdict = check(Unpaid).verdict
    assert isinstance(verdict, Violated)
    trace = verdict.trace
    assert [step.action for step in trace.steps] == [None, "ask", "serve", "take"]
    assert trace.steps[2].state["box"] == {"tag": "Bill", "value": {"to": "p1", "paid": False}}
    assert isinstance(rerun(Unpaid(), trace).outcome, Still)


def test_prove_decides_invariants_over_unions():
    verdicts = {prop.name: prop.verdict for prop in prove(Unpaid, generalize=False).properties}
    assert isinstance(verdicts["only_bills_are_got"], Proved)
    assert isinstance(verdicts["all_is_paid"], Violated)


class Post(Model):
    """One type of messages for all that is sent. A name may hold either."""

    Yes = Message(n=Int(0, 1))
    No = Message()
    Reply = Yes | No
    net = Network(Reply, duplicates=False, capacity=1)
    last = Var(Reply | None, init=None)

    @action(ok=Bool())
    def answer(self, ok):
        require(len(self.net) == 0)
        reply = self.Yes(n=1) if ok else self.No()
        self.net.send(reply)

    @receive(Yes)
    def agree(self, m):
        self.last = m

    @receive(No)
    def refuse(self, m):
        self.last = m

    @invariant
    def it_is_one(self):
        return self.last is None or not isinstance(self.last, self.Yes) or self.last.n == 1


class Together(Post):
    """One step receives either."""

    @receive(Post.Reply)
    def agree(self, m):
        if isinstance(m, self.Yes):
            require(m.n == 1)
        self.last = m

    def refuse(self, m):
        require(False)


def test_action_can_receive_a_union_of_message_types():
    assert check(Together).states.distinct == 9


def test_network_can_be_declared_with_a_union():
    # The network and `last` each hold nothing, a Yes or a No.
    result = check(Post)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 9


class Kept(Model):
    """Elements of several types, one with a version."""

    Ver = Version(4)
    Old = Record(at=Ver)
    New = Record()
    now = Var(Ver, init=0)
    seen = Set(Old | New, capacity=2, init=set())
    row = Seq(Old | New, 1, init=())

    @action
    def write(self):
        self.seen = {self.Old(at=self.now)}
        self.now = self.Ver.new()

    @action(one=Old | New)
    def put(self, one):
        self.row = (one,)

    @invariant
    def seen_is_old(self):
        return all(isinstance(one, self.Old) and one.at < self.now for one in self.seen)


def test_union_members_can_have_version_fields():
    # Before any write, `row` is empty, New, or Old with the only version. After a write, it is empty, New, or Old with
    # the seen version, an older one or the current one.
    result = check(Kept)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == 3 + 5


@pytest.mark.parametrize("other", [Int(0, 1), Node(2), Bool()])
def test_union_with_a_non_record_type_is_rejected(other):
    with pytest.raises(DeclarationError) as refused:
        Record(a=Bool()) | other
    assert refused.value.code == "Q003"


def test_union_of_anonymous_records_is_rejected():
    class Nameless(Model):
        x = Var(Record(a=Bool()) | Record(b=Bool()) | None, init=None)

        @action
        def reset(self):
            self.x = None

    with pytest.raises(LoadError, match="names"):
        Nameless()


class Mixed(Model):
    """The same field is a number here and a node there."""

    Person = Node(2)
    Ask = Record(key=Int(0, 1))
    Tell = Record(key=Person)
    held = Var(Ask | Tell | None, init=None)

    @action(one=Ask | Tell)
    def hold(self, one):
        self.held = one

    @invariant
    def small(self):
        one = self.held
        return one is None or not isinstance(one, self.Ask) or one.key < 2


class Unasked(Mixed):
    """It is read without asking."""

    @invariant
    def small(self):
        return self.held is None or self.held.key == 0


def test_field_with_conflicting_types_requires_isinstance_narrowing():
    assert check(Mixed).states.distinct == 5
    with pytest.raises(LoadError) as refused:
        compile_model(Unasked())
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q315"]


class Wrong(Mixed):
    """A question is taken for an answer."""

    Ask = Record(number=Int(0, 1))
    held = Var(Ask | Mixed.Tell | None, init=None)

    @action(one=Ask | Mixed.Tell)
    def hold(self, one):
        self.held = one
        require(one.number == 0)

    @invariant
    def small(self):
        return True


MODEL = """\
from quorate import *

class M(Model):
    Ask = Record(key=Int(0, 1), by=Int(0, 1))
    Tell = Record(ok=Bool(), by=Int(0, 1))
    one = Var(Ask | Tell, init=Ask(key=0, by=0))
    n = Int(0, 3, init=0)

    @action
    def step(self):
        m = self.one
        {statement}
"""


@pytest.mark.parametrize(
    ("statement", "code"),
    [
        ("self.n = 1 if isinstance(m, int) else 0", "Q211"),
        ("self.n = 1 if isinstance(self.n, self.Ask) else 0", "Q304"),
        ("self.n = m.other", "Q204"),
        ("self.one = Ask(key=1, by=0)", "Q208"),
        ("require(m == self.n)", "Q304"),
        ("match m:\n            case self.Ask(1):\n                self.n = 1", "Q101"),
        ("match m:\n            case self.Ask(other=1):\n                self.n = 1", "Q204"),
    ],
)
def test_union_misuse_is_reported_with_a_hint(statement, code, tmp_path):
    path = tmp_path / "wrong.py"
    path.write_text(MODEL.format(statement=statement))
    [error] = refusals(str(path))
    assert error.code == code
    assert error.hint


def test_reading_a_field_of_another_union_member_is_a_model_error():
    verdict = check(Wrong).verdict
    assert isinstance(verdict, Violated)
    assert verdict.trace.fault.kind == "range"


class Cache(Model):
    """An entry may be missing, and may be of two types; its parts are changed in place."""

    Key = Node(2)
    Entry = Record(valid=Bool(), users=Set(Key))
    Gone = Record(valid=Bool())
    entry = Var(Entry | None, init=None)
    of = Map(Key, Entry | Gone, init=Gone(valid=True))

    @action
    def fill(self):
        self.entry = self.Entry(valid=True, users=set())

    @action(k=Key)
    def use(self, k):
        require(self.entry is not None)
        self.entry.users.add(k)
        self.of[k] = self.entry._replace(users=set(self.entry.users))

    @action(k=Key)
    def expire(self, k):
        self.of[k].valid = False

    @invariant
    def who_has_it_uses_it(self):
        return all(not isinstance(one, self.Entry) or k in one.users for k, one in self.of.items())


def test_fields_of_optional_and_union_values_can_be_mutated_in_place():
    model = Cache()
    # The reference count comes from running the model in Python.
    seen, todo = set(model.initial_states()), model.initial_states()
    while todo:
        new = {step.state for step in model.successors(todo.pop())} - seen
        seen |= new
        todo += new
    result = check(Cache)
    assert isinstance(result.verdict, Holds)
    assert result.states.distinct == len(seen)
    assert len(seen) > 20


def test_no_attribute_of_a_record_can_hide_a_field():
    assert [name for name in dir(RecordValue) if not name.startswith("_")] == []
