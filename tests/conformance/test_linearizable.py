"""`linearizable`: known verdicts, its counterexamples, its use with other features, and its errors."""

import pytest

from quorate import (
    Bool,
    Int,
    LoadError,
    Map,
    Model,
    Node,
    Param,
    Record,
    Seq,
    Set,
    Var,
    Version,
    action,
    check,
    invariant,
    linearizable,
    process,
    prove,
    require,
    with_faults,
)
from quorate.compiler.lint import lint_model
from quorate.data.errors import DeclarationError
from quorate.data.verdict import Holds, Vacuous, Violated
from quorate.search.symmetry import reduction


class Abd(Model):
    """The single-writer register of Attiya, Bar-Noy and Dolev. The writer writes 1, 2, …, so values are timestamps."""

    writes = Param(1)
    Client = Node(2)
    Server = Node(3)
    Value = Int(0, writes)
    Choice = Bool()
    stored = Map(Server, Value, init=0, durable=True)
    writer = Var(Client | None, init=None)
    written = Var(Value, init=0)
    value = Map(Client, Value, init=0)
    replied = Map(Client, Set(Server), init=set())
    is_writing = Map(Client, Bool(), init=False)
    atomic = linearizable(Client, Var(Value, init=0))

    def has_quorum(self, c):
        return 2 * len(self.replied[c]) > len(self.Server)

    def writes_back(self):
        return True

    @process(c=Client)
    def run(self, c):
        while True:
            is_write = yield "begin", self.Choice
            if is_write:
                require(self.writer in (None, c) and self.written < self.writes)
                self.writer, self.is_writing[c] = c, True
                self.written += 1
                self.value[c] = self.written
                self.invoke_write(c, self.written)
            else:
                self.invoke_read(c)
                while not self.has_quorum(c):
                    s = yield "query", self.Server
                    require(s not in self.replied[c])
                    self.replied[c].add(s)
                    self.value[c] = max(self.value[c], self.stored[s])
                self.replied[c].clear()
            while (self.is_writing[c] or self.writes_back()) and not self.has_quorum(c):
                s = yield "store", self.Server
                require(s not in self.replied[c])
                self.replied[c].add(s)
                self.stored[s] = max(self.stored[s], self.value[c])
            yield "finish"
            if self.is_writing[c]:
                self.return_write(c)
            else:
                self.return_read(c, self.value[c])
            self.value[c], self.is_writing[c] = 0, False
            self.replied[c].clear()


class AbdWithoutWriteBack(Abd):
    def writes_back(self):
        return False


class PrimaryBackup(Model):
    """A key-value store that acknowledges a write before the backup has it."""

    Client = Node(2)
    Key = Node(2)
    primary = Map(Key, Int(1, 2) | None, init=None)
    backup = Map(Key, Int(1, 2) | None, init=None)
    atomic = linearizable(Client, Map(Key, Int(1, 2) | None, init=None))

    @action(c=Client, k=Key, v=Int(1, 2))
    def put(self, c, k, v):
        self.invoke_write(c, k, v)
        self.primary[k] = v
        self.return_write(c)

    @action(k=Key)
    def replicate(self, k):
        self.backup[k] = self.primary[k]

    @action(c=Client, k=Key)
    def get(self, c, k):
        self.invoke_read(c, k)
        self.return_read(c, self.primary[k])


class ReadsFromBackup(PrimaryBackup):
    def get(self, c, k):
        self.invoke_read(c, k)
        self.return_read(c, self.backup[k])


class HerlihyWingQueue(Model):
    """The queue of Herlihy and Wing, whose order of enqueues is decided only by later dequeues."""

    slots = Param(2)
    Client = Node(2)
    Item = Int(1, 2)
    Argument = Item | None
    Enqueue = Record(item=Item)
    Dequeue = Record()
    items = Map(Int(0, slots - 1), Item | None, init=None)
    back = Int(0, slots, init=0)
    index = Map(Client, Int(0, slots), init=0)
    limit = Map(Client, Int(0, slots), init=0)
    item = Map(Client, Item | None, init=None)

    def apply(self, queue, operation):
        if isinstance(operation, self.Enqueue):
            return [*queue, operation.item], None
        if len(queue) == 0:
            return queue, None
        return queue[1:], queue[0]

    fifo = linearizable(Client, Seq(Item, slots, init=()), operations=Enqueue | Dequeue, result=Item, apply=apply)

    def scan_limit(self, c):
        return self.limit[c]

    @process(c=Client)
    def run(self, c):
        while True:
            x = yield "begin", self.Argument
            if x is not None:
                require(self.back < self.slots)
                self.invoke_enqueue(c, x)
                self.item[c], self.index[c] = x, self.back
                self.back += 1
                yield "store"
                self.items[self.index[c]] = self.item[c]
                yield "enqueued"
                self.return_enqueue(c)
            else:
                self.invoke_dequeue(c)
                while self.item[c] is None:
                    yield "scan"
                    if self.index[c] >= self.scan_limit(c):
                        self.index[c], self.limit[c] = 0, self.back
                    else:
                        self.item[c], self.items[self.index[c]] = self.items[self.index[c]], None
                        self.index[c] += 1
                yield "dequeued"
                self.return_dequeue(c, self.item[c])
            self.item[c], self.index[c], self.limit[c] = None, 0, 0


class QueueRereadsBack(HerlihyWingQueue):
    """A scan that runs to the current end can pass an empty slot and then take a later item."""

    def scan_limit(self, c):
        return self.back


def titles(result):
    assert isinstance(result.verdict, Violated)
    return [step.title for step in result.verdict.trace.steps if step.title]


@pytest.mark.slow
@pytest.mark.parametrize("model", [Abd, PrimaryBackup, HerlihyWingQueue])
def test_linearizable_algorithms_hold(model):
    assert isinstance(check(model, strategy="exact").verdict, Holds)


@pytest.mark.slow
@pytest.mark.parametrize("reduce", [False, True])
def test_abd_without_write_back_has_a_new_old_inversion(reduce):
    assert titles(check(AbdWithoutWriteBack, reduce=reduce)) == [
        "invokes write(1) [begin(True)]",
        "invokes read() [begin(False)]",
        "returns 1 from read() [finish]",
        "invokes read() [begin(False)]",
        "returns 0 (expected 1) from read() [finish]",
    ]


@pytest.mark.slow
def test_a_stale_read_is_shown_without_the_configurations():
    result = check(ReadsFromBackup, strategy="exact")
    assert titles(result)[-1] == "invokes read(k1); returns None (expected 1) from read(k1) [get(k1)]"
    assert set(result.verdict.trace.shown(0)) == {"primary", "backup", "has_linearization"}


@pytest.mark.slow
def test_a_queue_returns_the_later_item_first():
    assert (
        titles(check(QueueRereadsBack, strategy="exact"))[-1]
        == "returns 2 (expected 1 or None) from dequeue() [dequeued]"
    )


@pytest.mark.slow
def test_symmetry_reduction_keeps_the_state_count(monkeypatch):
    expected = check(Abd, symmetry=False).states.distinct
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    result = check(Abd, strategy="exact")
    assert result.states.distinct == expected > 6 * result.symmetry.kept


class Flag(Model):
    Client = Node(2)
    value = Bool(init=False)
    atomic = linearizable(Client, Bool(init=False))

    @action(c=Client, v=Bool())
    def put(self, c, v):
        self.invoke_write(c, v)
        self.value = v
        self.return_write(c)

    @action(c=Client)
    def get(self, c):
        self.invoke_read(c)
        self.return_read(c, self.value)


class NeverReads(Flag):
    def get(self, c):
        require(self.value and not self.value)


class NeverReturns(Flag):
    def get(self, c):
        self.invoke_read(c)


class ReturnsWithoutInvocation(Flag):
    def get(self, c):
        self.return_read(c, self.value)


class TinyCapacity(Flag):
    atomic = linearizable(Flag.Client, Bool(init=False), capacity=1)


@pytest.mark.slow
@pytest.mark.parametrize("properties", [None, ["atomic"]])
def test_a_model_without_results_is_vacuous(properties):
    assert isinstance(check(NeverReads, properties=properties, strategy="exact").verdict, Vacuous)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "message"),
    [
        (NeverReturns, "before its previous one returns"),
        (ReturnsWithoutInvocation, "has not invoked"),
        (TinyCapacity, "raise capacity="),
    ],
)
def test_misuse_and_overflow_are_model_errors(model, message):
    assert message in check(model, strategy="exact").verdict.trace.fault.message


@pytest.mark.slow
def test_a_crash_does_not_cancel_a_pending_operation():
    assert (
        "before its previous one returns"
        in check(with_faults(Abd, crash=1), strategy="exact").verdict.trace.fault.message
    )


@pytest.mark.slow
def test_prove_skips_it():
    class Bounded(Flag):
        @invariant
        def is_boolean(self):
            return self.value in (False, True)

    result = prove(Bounded, workers=1, lemma_time=0, explore_time=0, generalize=False)
    assert [prop.name for prop in result.skipped] == ["atomic", "some_operation_returns"]
    assert [prop.name for prop in result.properties] == ["is_boolean"]


class Counter(Model):
    Client = Node(1)
    Add = Record(client=Int(1, 2))
    total = Int(0, 2, init=0)

    def apply(self, total, operation):
        return (total + operation.client) % 3, total

    properties = [linearizable(Client, total, operations=Add, result=Int(0, 2), apply=apply)]

    @action(c=Client)
    def add(self, c):
        self.invoke_add(c, 1)
        self.return_add(c, self.total)
        self.total = (self.total + 1) % 3


@pytest.mark.slow
def test_a_subclass_can_override_the_sequential_model():
    class ReturnsNewTotal(Counter):
        def apply(self, total, operation):
            return (total + operation.client) % 3, (total + operation.client) % 3

    assert isinstance(check(Counter, strategy="exact").verdict, Holds)
    assert titles(check(ReturnsNewTotal, strategy="exact")) == [
        "invokes add(1); returns 0 (expected 1) from add(1) [add]"
    ]


def test_unused_operations_cause_no_warning():
    assert lint_model(Flag) == ()


def test_a_type_error_is_reported_at_the_call():
    class WritesClient(Flag):
        def put(self, c, v):
            self.invoke_write(c, c)

    [error] = lint_model(WritesClient)
    assert (error.span.path, error.span.line) == (__file__, WritesClient.put.__code__.co_firstlineno + 1)


def reads_variable(self, total, operation):
    return total, current(self)


def current(model):
    return model.total


def refuses(self, total, operation):
    require(total < 2)
    return total, total


def returns_no_pair(self, total, operation):
    return total


@pytest.mark.parametrize(
    ("members", "message"),
    [
        ({"apply": reads_variable}, "uses the variable total"),
        ({"apply": refuses}, "calls require"),
        ({"apply": returns_no_pair}, "is not a pair"),
        ({"apply": current}, "takes a state and an operation"),
        ({"invoke_add": current}, "overrides invoke_add"),
        ({"second": linearizable(Counter.Client, Bool(init=False))}, "two linearizable properties"),
        ({"invoke_read": current, "properties": [linearizable(Counter.Client, Counter.total)]}, "declares invoke_read"),
        ({"properties": [linearizable(Counter.Client, Var(Version(2), init=0))]}, "does not support Version"),
        ({"properties": [linearizable(Counter.Client, Counter.total, capacity=0)]}, "capacity=0"),
    ],
)
def test_invalid_models_are_rejected(members, message):
    with pytest.raises(LoadError) as error:
        type("Invalid", (Counter,), members)()
    assert message in error.value.diagnostics[0].message


@pytest.mark.parametrize(
    ("state", "options"), [(Bool(), {}), (Bool(init=...), {}), (Bool(init=False), {"apply": returns_no_pair})]
)
def test_incomplete_declarations_are_rejected(state, options):
    with pytest.raises(DeclarationError):
        linearizable(Node(2), state, **options)
