"""`linearizable` agrees with a brute-force checker that tries every order of the operations in an explicit history."""

import functools
import itertools
import random

import pytest
from sample_sizes import scaled

from quorate import Int, Map, Model, Node, Param, Record, Seq, Var, action, check, linearizable, require
from quorate.data.verdict import Holds, Violated

# -- the oracle: an event is (client, operation) or (client, "return", result)


def register(state, operation):
    name, *arguments = operation
    if name == "read":
        return state, state
    if name == "write":
        return arguments[0], None
    return (arguments[1], True) if state == arguments[0] else (state, False)


def store(state, operation):
    name, key, *arguments = operation
    value, result = register(state[key], (name, *arguments))
    return (*state[:key], value, *state[key + 1 :]), result


def queue(state, operation):
    if operation[0] == "enqueue":
        return (*state, operation[1]), None
    return (state[1:], state[0]) if state else (state, None)


@functools.cache
def is_linearizable(history, apply, initial):
    """Follow the definition: complete some pending operations, drop the others, and find a legal order."""
    complete, pending = [], {}
    for time, (client, *event) in enumerate(history):
        if event[0] == "return":
            complete.append((*pending.pop(client)[:2], time, event[1]))
        else:
            pending[client] = (event[0], time, len(history), ...)

    def is_legal(order):
        state = initial
        for position, (operation, start, _, result) in enumerate(order):
            state, actual = apply(state, operation)
            if result not in (..., actual) or any(later[2] < start for later in order[position:]):
                return False
        return True

    subsets = (part for size in range(len(pending) + 1) for part in itertools.combinations(pending.values(), size))
    return any(is_legal(order) for part in subsets for order in itertools.permutations([*complete, *part]))


# -- random histories, in CPython


class AnyRegister(Model):
    Client = Int(0, 2)
    atomic = linearizable(Client, Int(0, 2, init=0))


class AnyStore(Model):
    Client = Int(0, 2)
    atomic = linearizable(Client, Map(Int(0, 1), Int(0, 1) | None, init={0: None, 1: 1}))


class AnyQueue(Model):
    Client = Int(0, 2)
    Enqueue = Record(item=Int(1, 2))
    Dequeue = Record()

    def apply(self, items, operation):
        if isinstance(operation, self.Enqueue):
            return [*items, operation.item], None
        return items[1:], items[0] if items else None

    atomic = linearizable(
        Client, Seq(Int(1, 2), 6, init=()), operations=Enqueue | Dequeue, result=Int(1, 2), apply=apply, capacity=500
    )


def cell_operations(values):
    writes = [("write", value) for value in values]
    return [*[("read",)] * 6, *writes, *writes, *(("cas", *pair) for pair in itertools.product(values, repeat=2))]


KEYED = [(name, key, *rest) for name, *rest in cell_operations((None, 0, 1)) for key in (0, 1)]
OBJECTS = {
    "register": (AnyRegister, register, 0, cell_operations((0, 1, 2))),
    "store": (AnyStore, store, (None, 1), KEYED),
    "queue": (AnyQueue, queue, (), [("enqueue", 1), ("enqueue", 2), ("dequeue",), ("dequeue",)]),
}
RESULTS = {"read": (None, 0, 1, 2), "write": (None,), "cas": (False, True), "enqueue": (None,), "dequeue": (None, 1, 2)}


@pytest.mark.slow
@pytest.mark.parametrize("histories", [25, pytest.param(scaled(1500), marks=pytest.mark.full)])
@pytest.mark.parametrize("name", OBJECTS)
def test_every_possible_return_in_random_histories(name, histories):
    cls, apply, initial, operations = OBJECTS[name]
    model, rng, verdicts = cls(), random.Random(name), set()

    def after(state, method, *arguments):
        working = model.at(state, frozen=False)
        getattr(working, method)(*arguments)
        return model._interpreter.make_state(working._working)

    for _ in range(histories):
        [state], history, pending = model.initial_states(), (), {}
        while len(history) + len(pending) < 12:
            client = rng.randrange(3)
            if client not in pending:
                kind, *arguments = pending[client] = rng.choice(operations)
                state, history = (
                    after(state, f"invoke_{kind}", client, *arguments),
                    (*history, (client, pending[client])),
                )
                continue
            kind, legal = pending.pop(client)[0], []
            for result in RESULTS[kind]:
                longer = (*history, (client, "return", result))
                successor = after(state, f"return_{kind}", client, *[result][: kind != "write"])
                assert cls.atomic(model.at(successor)) == is_linearizable(longer, apply, initial), longer
                verdicts.add(cls.atomic(model.at(successor)))
                legal += [(successor, longer)] if is_linearizable(longer, apply, initial) else []
            state, history = rng.choice(legal)
    assert verdicts == {False, True}


# -- all histories, in the compiled search


class AllHistories(Model):
    """A state for each linearizable history of a register. An event is a number, which only tells states apart."""

    length = Param(5)
    Client = Int(0, 2)
    Bit = Int(0, 1)
    events = Seq(Int(0, 26), length, init=())
    running = Map(Client, Int(0, 4) | None, init=None)
    atomic = linearizable(Client, Var(Bit, init=0))

    @action(c=Client, code=Int(0, 4))
    def begin(self, c, code):
        require(self.running[c] is None and len(self.events) < self.length)
        self.running[c] = code
        self.events.append(9 * c + code)
        if code == 0:
            self.invoke_read(c)
        elif code <= 2:
            self.invoke_write(c, code - 1)
        else:
            self.invoke_cas(c, code - 3, 4 - code)

    @action(c=Client, result=Bit)
    def end(self, c, result):
        code = self.running[c]
        require(code is not None and len(self.events) < self.length)
        self.running[c] = None
        self.events.append(9 * c + 5 + result)
        if code == 0:
            self.return_read(c, result)
        elif code <= 2:
            require(result == 0)
            self.return_write(c)
        else:
            self.return_cas(c, result == 1)
        require(self.has_linearization)


class AllHistoriesInSlots(AllHistories):
    """A value type so wide that the configurations do not fit a bit set."""

    atomic = linearizable(AllHistories.Client, Int(0, 20, init=0), capacity=32)


@functools.cache
def count_histories(length, history=(), pending=(None, None, None)):
    if not is_linearizable(history, register, 0):
        return 0
    total = 1
    for client, running in enumerate(pending if length else ()):
        results = () if running is None else (0, 1) if running[0] == "read" else RESULTS[running[0]]
        steps = [((client, "return", result), None) for result in results]
        if running is None:
            operations = [("read",), ("write", 0), ("write", 1), ("cas", 0, 1), ("cas", 1, 0)]
            steps = [((client, operation), operation) for operation in operations]
        for event, now in steps:
            total += count_histories(length - 1, (*history, event), (*pending[:client], now, *pending[client + 1 :]))
    return total


@pytest.mark.slow
@pytest.mark.parametrize("length", [4, pytest.param(6, marks=pytest.mark.full)])
@pytest.mark.parametrize("cls", [AllHistories, AllHistoriesInSlots])
def test_compiled_search_keeps_exactly_the_linearizable_histories(cls, length):
    assert check(cls(length=length), strategy="exact").states.distinct == count_histories(length)


# -- random models

LOAD, STORE, SKIP = range(3)


class TwoCopies(Model):
    """A register with two copies. A read and a write each run a program of two loads, stores or idle steps."""

    PROGRAMS = (((LOAD, 0), (SKIP, 0)), ((STORE, 0), (SKIP, 0)))
    Client = Node(2)
    Value = Int(0, 2)
    copies = Map(Int(0, 1), Value, init=0)
    started = Int(0, 3, init=0)
    kind = Map(Client, Int(0, 1) | None, init=None)
    position = Map(Client, Int(0, 2), init=0)
    local = Map(Client, Value, init=0)
    atomic = linearizable(Client, Var(Value, init=0))

    @action(c=Client, v=Value)
    def begin(self, c, v):
        require(self.kind[c] is None and self.started < 3)
        self.started += 1
        self.kind[c], self.local[c], self.position[c] = min(v, 1), v, 0
        if v == 0:
            self.invoke_read(c)
        else:
            self.invoke_write(c, v)

    @action(c=Client)
    def advance(self, c):
        require(self.kind[c] is not None and self.position[c] < 2)
        instruction = self.PROGRAMS[self.kind[c]][self.position[c]][0]
        copy = self.PROGRAMS[self.kind[c]][self.position[c]][1]
        self.position[c] += 1
        if instruction == LOAD:
            self.local[c] = self.copies[copy]
        elif instruction == STORE:
            self.copies[copy] = self.local[c]

    @action(c=Client)
    def end(self, c):
        require(self.kind[c] is not None and self.position[c] == 2)
        if self.kind[c] == 0:
            self.return_read(c, self.local[c])
        else:
            self.return_write(c)
        self.kind[c] = None


def shortest_violation(programs):
    """Search `TwoCopies` with explicit histories. Return the length of a shortest counterexample, or None."""
    level, depth = {((0, 0), (None, None), ())}, 0
    while level:
        if not all(is_linearizable(history, register, 0) for _, _, history in level):
            return depth
        following = set()
        for (copies, clients, history), c in itertools.product(level, (0, 1)):
            moves = []
            if clients[c] is None and sum(event[1] != "return" for event in history) < 3:
                moves = [(copies, (min(v, 1), 0, v), [(c, ("write", v) if v else ("read",))]) for v in range(3)]
            elif clients[c] is not None and clients[c][1] == 2:
                moves = [(copies, None, [(c, "return", None if clients[c][0] else clients[c][2])])]
            elif clients[c] is not None:
                kind, position, local = clients[c]
                instruction, copy = programs[kind][position]
                updated = tuple(local if (instruction, i) == (STORE, copy) else copies[i] for i in (0, 1))
                moves = [(updated, (kind, position + 1, copies[copy] if instruction == LOAD else local), [])]
            following |= {
                (updated, (client, clients[1]) if c == 0 else (clients[0], client), (*history, *events))
                for updated, client, events in moves
            }
        level, depth = following, depth + 1
    return None


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [4, pytest.param(scaled(60), marks=pytest.mark.full)])
def test_random_models_have_the_same_verdict_and_counterexample_length(seeds):
    lengths = set()
    for seed in range(seeds):
        rng = random.Random(seed)
        programs = tuple(
            tuple(rng.sample([(first, rng.choice((0, 0, 0, 1))), (rng.randrange(3), rng.randrange(2))], 2))
            for first in (LOAD, STORE)
        )
        result = check(type("Random", (TwoCopies,), {"PROGRAMS": programs}), strategy="exact")
        length = len(result.verdict.trace.steps) - 1 if isinstance(result.verdict, Violated) else None
        assert length == shortest_violation(programs), programs
        assert length is not None or isinstance(result.verdict, Holds)
        lengths.add(length)
    assert None in lengths
    assert len(lengths) > 1
