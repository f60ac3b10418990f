"""A search memoizes a run by the fields and entries that it reads. No way of reading one may go unnoticed.

The oracle is the plain interpreter, which builds complete objects for each step and remembers nothing.
"""

import copy
import dataclasses
import operator
import pickle
import sys
from collections import OrderedDict, defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Annotated

import pytest

from quorate import Bool, Int, Map, Model, Node, Record, Var, action, after_step, check, invariant, require
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.codec import StateCodec
from quorate.codegen.packing.layout import state_layout
from quorate.compiler.build import ModelBuild
from quorate.language.actions import Action
from quorate.language.types import ModelFault
from quorate.search.python_parts.lazy_state import LazyInterpreter

pytestmark = pytest.mark.never_sampled

Bit = Annotated[int, Int(0, 1)]
Key = Int(0, 1)


@dataclass
class Inner:
    x: Bit = 0
    y: Bit = 0


@dataclass(order=True)
class Peer:
    a: Bit = 0
    b: Bit = 0
    row: Annotated[dict[int, int], Map(Key, Int(0, 1))] = field(default_factory=lambda: {0: 0, 1: 0})
    inner: Inner = field(default_factory=Inner)

    @property
    def also_b(self):
        return self.b

    def state(self):
        return super().__getstate__()


@dataclass(slots=True)
class Slotted:
    a: Bit = 0
    b: Bit = 0


@dataclass(frozen=True)
class Frozen:
    a: Bit = 0
    b: Bit = 0


class Shapes(Model):
    Pair = Record(a=Int(0, 1), b=Int(0, 1))
    peers = Map(Key, Peer, init=Peer())
    grid = Map(Key, Map(Key, Int(0, 1)), init=0)
    deep = Map(Key, Map(Key, Map(Key, Inner)), init=Inner())
    one = Var(Inner, init=Inner())
    pair = Var(Pair, init=Pair(a=0, b=0))
    slotted = Var(Slotted, init=Slotted())
    frozen = Var(Frozen, init=Frozen())
    out = Bool(init=False)


class Runs:
    """The lazy and the plain runs of one function as a step."""

    def __init__(self, body, *, on_objects=True, model=None):
        self.model = model or Shapes()
        variables = tuple(self.model._meta.variables.items())
        layout = state_layout(variables)
        self.codec = StateCodec(variables, layout)
        self.words = layout.words
        self.lazy = LazyInterpreter(self.model, layout)
        self.action = body if isinstance(body, Action) else Action("action", body)
        self.model._object_findings.on_objects[self.action.name] = on_objects

    def mask(self, *paths):
        """Return the bits of some cells, each a path such as "peers.0.a"."""
        total = 0
        for name, *steps in (path.split(".") for path in paths):
            cell = self.lazy.cells[name]
            for step in steps:
                cell = cell.parts[int(step) if step.isdigit() else cell.kind.positions[step]]
            total |= cell.mask
        return total

    def lazily(self, packed, **arguments):
        """Return the bits that the step reads, those that it writes, and their values."""
        reads = {}
        view = self.lazy.view(packed, reads, frozen=False)
        self.lazy.run_body(self.action, view, arguments)
        written, bits = view._working.writes()
        return sum(1 << bit for bit in range(64 * self.words) if any(mask >> bit & 1 for mask in reads)), written, bits

    def plainly(self, packed):
        state = self.codec.decode([packed], self.model._meta.variables)
        return join_words(self.codec.encode(self.model._interpreter.run_action(self.action, {}, state).state))

    def assert_generalizes(self):
        """From a few states, flip each unread bit, and all of them. Every bit pattern is a state of `Shapes`."""
        everything = self.mask(*self.model._meta.variables)
        for packed in (0, everything & 0x5A3C96E1D2B4):
            read, written, bits = self.lazily(packed)
            unread = everything & ~read
            for flip in (0, unread, *(1 << bit for bit in range(unread.bit_length()) if unread >> bit & 1)):
                assert self.plainly(packed ^ flip) == (packed ^ flip) & ~written | bits


def matches(peer):
    match peer:
        case Peer(0, 0):
            return True
    return False


def matches_row(row):
    match row:
        case {1: 0}:
            return True
    return False


ZEROS = {0: 0, 1: 0}
READERS = {
    "copy": lambda m: copy.copy(m.peers[0]).b == 0,
    "deepcopy": lambda m: copy.deepcopy(m.peers[0]).row[1] == 0,
    "pickle": lambda m: pickle.loads(pickle.dumps(m.peers[0])) == Peer(),
    "vars": lambda m: vars(m.peers[0])["b"] == 0,
    "dict": lambda m: {**m.peers[0].__dict__}["b"] == 0,
    "getstate": lambda m: m.peers[0].state()["b"] == 0,
    "getattr": lambda m: getattr(m.peers[0], "b") == 0,  # noqa: B009
    "attrgetter": lambda m: operator.attrgetter("inner.y")(m.peers[0]) == 0,
    "replace": lambda m: dataclasses.replace(m.peers[0], a=0) == Peer(),
    "copy.replace": lambda m: copy.replace(m.peers[0], a=0).b == 0,
    "asdict": lambda m: dataclasses.asdict(m.peers[0]) == dataclasses.asdict(Peer()),
    "astuple": lambda m: dataclasses.astuple(m.peers[0]) == (0, 0, ZEROS, (0, 0)),
    "equal": lambda m: m.peers[0] == m.peers[1],
    "reflected": lambda m: Peer() == m.peers[1],
    "order": lambda m: m.peers[0] > Peer(0, 0, m.peers[0].row, m.peers[0].inner),
    "hash": lambda m: m.frozen in {Frozen(), Frozen(1, 1)},
    "repr": lambda m: repr(m.peers[0]) == repr(Peer()),
    "match": lambda m: matches(m.peers[0]),
    "property": lambda m: m.peers[0].also_b == 0,
    "type": lambda m: type(m.one) is Inner and m.one.__class__ is Inner and type(copy.copy(m.one)) is Inner,
    "slots": lambda m: copy.copy(m.slotted).b == 0,
    "record": lambda m: m.pair == m.Pair(a=0, b=0),
    "record copy": lambda m: m.pair._replace(a=1).b == 0,
    "map equal": lambda m: m.grid[0] == m.grid[1],
    "map reflected": lambda m: operator.eq(ZEROS, m.grid[1]),
    "map unpacked": lambda m: {**m.grid[0]} == dict(m.grid[1]),
    "map union": lambda m: ({} | m.grid[0]) == (m.grid[1] | {}),
    "map update": lambda m: defaultdict(int, m.grid[0])[1] == 0,
    "map values": lambda m: sum(m.grid[0].values()) == 0,
    "map items": lambda m: (1, 0) in m.grid[0].items(),
    "map get": lambda m: m.grid[0].get(1) == 0 and m.grid[0].get(2) is None,
    "map unbound": lambda m: dict.get(m.grid[0], 1) == 0,
    "map copies": lambda m: m.grid[0].copy() == copy.copy(m.grid[1]) == copy.deepcopy(m.peers[0].row),
    "map match": lambda m: matches_row(m.grid[0]),
    "map hash": lambda m: len({m.grid[0], m.grid[1]}) == 1,
    "map repr": lambda m: repr(m.grid[0]) == repr(ZEROS),
}


@pytest.mark.parametrize("name", READERS)
def test_no_reader_goes_unnoticed(name):
    reader = READERS[name]

    def step(self):
        self.out = reader(self)

    Runs(step).assert_generalizes()


def blind_write(self):
    self.peers[0].a = 0
    self.grid[1][0] = 0


def raw_write(self):
    object.__setattr__(self.peers[0], "b", 1)
    dict.__setitem__(self.grid[0], True, 1)


def replace_entry(self):
    require(self.peers[0].a in (0, 1))
    self.peers[0] = Peer()


def save_in_place(self):
    peer = self.peers[0]
    peer.row[1] = peer.a
    self.peers[0] = peer


def swap(self):
    self.peers[0], self.peers[1] = self.peers[1], self.peers[0]
    self.deep[0][0], self.deep[0][1] = self.deep[0][1], self.deep[0][0]


def move_parts(self):
    self.peers[0].row, self.grid[0] = self.grid[0], self.peers[0].row
    self.one, self.peers[1].inner = self.peers[1].inner, self.one


def store_twice(self):
    self.peers[1] = self.peers[0]


def del_field(self):
    del self.peers[0].a
    self.peers[0].a = self.peers[0].a


def refill(self):
    self.grid[0].clear()
    self.grid[0].update({1: self.grid[1].pop(0), 0: 1})
    self.grid[1].setdefault(0, 1)


@pytest.mark.parametrize(
    "body",
    [blind_write, raw_write, replace_entry, save_in_place, swap, move_parts, store_twice, del_field, refill],
)
def test_writes_hold_for_every_state_with_the_same_reads(body):
    Runs(body).assert_generalizes()


@pytest.mark.parametrize("body", [blind_write, replace_entry, save_in_place, store_twice])
def test_writes_on_values_hold_for_every_state_with_the_same_reads(body):
    Runs(body, on_objects=False).assert_generalizes()


def test_a_comparison_in_c_fails_the_lazy_run():
    def step(self):
        self.out = OrderedDict(ZEROS).__eq__(self.grid[0])

    with pytest.raises(ModelFault):
        Runs(step).lazily(0)


def test_a_raw_lookup_is_noticed():
    """Instrumented code refuses `__getattribute__`, but a library may call it."""
    runs = Runs(blind_write)
    reads = {}

    def condition(m):
        return object.__getattribute__(m.peers[0], "b") == 1

    assert runs.lazy.evaluate_condition(condition, [runs.lazy.view(runs.mask("peers.0.b"), reads, frozen=True)])
    assert list(reads) == [runs.mask("peers.0.b")]


def flip_fields(self):
    self.peers[1].a = 1 - self.peers[1].a
    self.peers[0].row[1] = 1 - self.peers[0].row[1]
    self.peers[0].inner.y = 1 - self.peers[0].inner.y
    self.grid[1][0] = 1 - self.grid[1][0]
    self.deep[1][0][1].x = 1 - self.deep[1][0][1].x
    self.one.y = 1 - self.one.y
    self.pair.b = 1 - self.pair.b - self.frozen.a


@pytest.mark.parametrize("on_objects", [True, False])
def test_a_step_reads_and_writes_only_its_fields(on_objects):
    runs = Runs(flip_fields, on_objects=on_objects)
    fields = runs.mask("peers.1.a", "peers.0.row.1", "peers.0.inner.y", "grid.1.0", "deep.1.0.1.x", "one.y", "pair.b")
    assert runs.lazily(0) == (fields | runs.mask("frozen.a"), fields, fields)


def test_a_replaced_record_is_written_only_where_it_differs():
    def step(self):
        self.frozen = dataclasses.replace(self.frozen, b=1)

    runs = Runs(step)
    assert runs.lazily(0) == (runs.mask("frozen"), runs.mask("frozen.b"), runs.mask("frozen.b"))


def test_a_property_reads_only_its_fields_in_order():
    runs = Runs(blind_write)
    reads = {}
    view = runs.lazy.view(0, reads, frozen=True, shift=64)
    assert runs.lazy.evaluate_condition(lambda m: m.one.y == 0 and all(p.b == 0 for p in m.peers.values()), [view])
    assert list(reads) == [runs.mask(path) << 64 for path in ("one.y", "peers.0.b", "peers.1.b")]


def test_the_check_of_after_step_reads_no_other_node():
    class Watched(Model):
        N = Node(3)
        term = Map(N, Int(0, 1), init=0)
        best = Map(N, Int(0, 1), init=0)

        @action(n=N)
        def vote(self, n):
            self.term[n] = 1

        @after_step(n=N)
        def record(self, n):
            self.best[n] = max(self.best[n], self.term[n])

    model = Watched()
    runs = Runs(model._meta.actions[0], model=model)
    read, written, _ = runs.lazily(0, n=model.N[1])
    assert (read, written) == (runs.mask("best.1"), runs.mask("term.1", "best.1"))


def test_threads_keep_their_own_reads_and_the_classes_stay_unchanged():
    members = dict(vars(Peer))
    bodies = [flip_fields, blind_write]
    runs = list(map(Runs, bodies))
    expected = [run.lazily(0) for run in runs]
    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    try:
        with ThreadPoolExecutor(2) as pool:
            results = list(pool.map(lambda run: {run.lazily(0) for _ in range(20)}, runs))
    finally:
        sys.setswitchinterval(interval)
    assert results == [{result} for result in expected]
    assert dict(vars(Peer)) == members


Small = Annotated[int, Int(0, 2)]


@dataclass
class Counters:
    a: Small = 0
    b: Bit = 0


class Fields(Model):
    """Whole records are compared, copied, replaced and swapped, also in nested maps."""

    r = Map(Key, Map(Key, Counters), init=Counters())
    same = Bool(init=False)

    @action(i=Key, j=Key, v=Int(0, 2))
    def set_a(self, i, j, v):
        self.r[i][j].a = v

    @action(i=Key)
    def bump(self, i):
        self.r[i][0] = dataclasses.replace(self.r[i][0], b=1 - self.r[i][0].b)

    @action(i=Key, j=Key)
    def reset(self, i, j):
        self.r[i][j] = Counters()

    @action
    def compare(self):
        self.same = self.r[0][0] == self.r[1][0]

    @action(i=Key)
    def swap(self, i):
        self.r[i][0], self.r[i][1] = copy.deepcopy(self.r[i][1]), copy.deepcopy(self.r[i][0])

    @invariant
    def bounded(self):
        return self.r[0][0].a + self.r[1][1].b < 4


@pytest.mark.slow
def test_a_search_reaches_every_combination_of_fields():
    names = [action.name for action in Fields()._meta.actions]
    compiled = check(ModelBuild(Fields), strategy="exact")
    interpreted = check(ModelBuild(Fields, interpreted=[*names, "bounded"]), strategy="exact")
    assert interpreted.states.distinct == 2 * (3 * 2) ** 4
    assert (interpreted.states, interpreted.levels) == (compiled.states, compiled.levels)


def share_part(self):
    self.peers[0].inner = self.peers[1].inner


def undo(self):
    row = self.peers[0].row
    row[0] = 1 - row[0]
    row[0] = 1 - row[0]


@pytest.mark.parametrize("body", [flip_fields, blind_write, swap, move_parts, share_part, undo])
def test_a_lazy_run_finds_the_same_sharing_and_changes_in_place(body):
    """These findings decide Q510. A search may see them in no other run."""
    lazy, plain = Runs(body), Runs(body)
    packed = lazy.mask("peers.0.a", "grid.1")
    lazy.lazily(packed)
    plain.plainly(packed)
    found, expected = (runs.model._object_findings.observed[body.__name__] for runs in (lazy, plain))
    assert any(expected)
    assert list(map(set, found)) == list(map(set, expected))
