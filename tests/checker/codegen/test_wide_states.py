"""States of many words: the code stays small, every mode of search agrees with CPython, and the limits hold.

Regression: every word of a state had its own instructions, so a state of 4 KB was slow to compile.
"""

from functools import partial

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Record,
    Seq,
    Set,
    action,
    check,
    eventually,
    invariant,
    receive,
    require,
    step_invariant,
    within,
)
from quorate.analyses.disk_search.delta_compression_codegen import emit_page_codec
from quorate.analyses.disk_search.sorted_arrays_codegen import emit_sorted_array_ops
from quorate.codegen.kernel_modules import emit_kernel
from quorate.codegen.llvm import builder
from quorate.codegen.llvm.module import Module
from quorate.codegen.packing.layout import state_layout
from quorate.codegen.units import SystemSource
from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.search.symmetry.canonical import Canonicalizer
from quorate.search.symmetry.canonical_codegen import emit_canonicalizer
from quorate.search.visited_set_codegen import emit_visited_set


class Disks(Model):
    """Nested maps with symmetric nodes. The steps change the first and the last word of each disk."""

    size = Param(152, maximum=4096)
    Server = Node(3)
    disk = Map(Server, Map(Int(0, size - 1), Int(0, 255)), init=0)
    backup = Map(Int(0, size - 1), Int(0, 255), init=0)

    @action(s=Server, at_end=Bool(), fair="weak", fair_per=("s", "at_end"))
    def write(self, s, at_end):
        self.disk[s][self.size - 1 if at_end else 0] = 200

    @action(s=Server)
    def save(self, s):
        require(self.backup != self.disk[s])
        self.backup = dict(self.disk[s])

    @step_invariant
    def never_erased(self, new):
        return all(new.disk[s][0] >= self.disk[s][0] for s in self.Server)


class Sets(Model):
    """Bitsets, one of which shares its last word with `merged`."""

    size = Param(1100, maximum=4096)
    seen = Map(Bool(), Set(Int(0, size - 1)), init=set())
    everything = Set(Int(0, size - 1), init=set())
    merged = Bool(init=False)

    @action(side=Bool(), value=Int(0, 1))
    def add(self, side, value):
        self.seen[side].add(value * (self.size - 1))

    @action
    def merge(self):
        require(not self.seen[True] <= self.everything and len(self.seen[False]) < 2)
        self.everything = self.seen[True] | self.seen[False]
        self.merged = not self.merged

    @invariant
    def few(self):
        return len(self.everything) <= 2


class Logs(Model):
    """Long sequences, also inside the messages of a sorted network."""

    size = Param(140, maximum=4096)
    Server = Node(3)
    Ship = Message(dst=Server, log=Seq(Int(0, 255), size))
    network = Network(Ship, duplicates=False, capacity=2)
    log = Map(Server, Seq(Int(0, 255), size), init=[])

    @action(s=Server, t=Server)
    def ship(self, s, t):
        require(s != t)
        within(len(self.network) < 2 and len(self.log[s]) < 2)
        self.network.send(self.Ship(dst=t, log=self.log[s] + [7]))

    @receive(Ship)
    def adopt(self, m):
        self.log[m.dst] = m.log

    @invariant
    def short(self):
        return all(len(self.log[s]) <= 2 for s in self.Server)


class Links(Model):
    """A map whose keys contain nodes, so that swapping two nodes moves many entries."""

    size = Param(40, maximum=400)
    Server = Node(3)
    Key = Record(src=Server, dst=Server, slot=Int(0, size - 1))
    used = Map(Key, Int(0, 255), init=0)

    @action(s=Server, t=Server)
    def use(self, s, t):
        require(s != t)
        self.used[self.Key(src=s, dst=t, slot=self.size - 1)] = 1

    @invariant
    def no_loops(self):
        return all(self.used[self.Key(src=s, dst=s, slot=0)] == 0 for s in self.Server)


class Counters(Model):
    rows = Param(1, maximum=4096)
    grid = Map(Int(0, rows - 1), Map(Int(0, 4095), Int(0, 255)), init=0)

    @action(k=Int(0, 7))
    def count(self, k):
        require(self.grid[0][500 * k] < 255)
        self.grid[0][500 * k] += 1

    @invariant
    def untouched(self):
        return self.grid[0][1] == 0


SHAPES = [Disks, Sets, Logs, Links]


def native_levels(model):
    """Count the states at each depth by running the model's methods in CPython."""
    level = set(model.initial_states())
    seen = set(level)
    sizes = []
    while level:
        sizes.append(len(level))
        level = {step.state for state in level for step in model.successors(state)} - seen
        seen |= level
    return tuple(sizes)


def llvm_lines(model):
    system = compile_model(model)
    layout = state_layout(system.variables)
    modules = [Module() for _ in range(5)]
    modules[0] = SystemSource(partial(emit_kernel, with_deliveries=False), system).text
    emit_visited_set(modules[1], layout.words)
    emit_page_codec(modules[2], layout.words)
    emit_sorted_array_ops(modules[3], layout.words)
    if "Server" in model._meta.types:
        emit_canonicalizer(
            modules[4], system.variables, (model._meta.types["Server"],), tagged=False, bags_break_ties=True
        )
    return sum(str(module).count("\n") for module in modules)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("shape", "size"), [(Disks, 4096), (Sets, 4090), (Logs, 4000), (Links, 400)])
def test_code_does_not_grow_with_the_state(shape, size):
    # Up to seven words after the last full block are unrolled.
    assert llvm_lines(shape(size=size)) < 1.5 * llvm_lines(shape())


@pytest.mark.slow
@pytest.mark.parametrize("shape", SHAPES)
def test_every_mode_of_search_agrees_with_cpython(shape, tmp_path, monkeypatch):
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr("quorate.analyses.disk_search.explore.BLOCK_STATES", 16)
    expected = native_levels(shape())
    for symmetry in (False, True):
        for store in (None, tmp_path / str(symmetry)):
            result = check(shape, symmetry=symmetry, store=store, threads=1)
            assert result.levels == expected
            assert bool(result.symmetry.nodes) == (symmetry and shape is not Sets)


class Sparse(Model):
    """Message types that begin and end within a word. The last shares its word with `total`."""

    size = Param(600, maximum=2048)
    Low = Message(value=Int(0, size - 1))
    High = Message(value=Int(0, size - 1))
    network = Network(Low, High)
    total = Int(0, 255, init=255)

    @action(at_end=Bool())
    def send(self, at_end):
        self.network.send(self.Low(value=self.size - 1 if at_end else 0))

    @receive(Low)
    def mirror(self, m):
        self.network.send(self.High(value=self.size - 1 - m.value))

    @receive(High)
    def add_up(self, m):
        require(self.Low(value=m.value) in self.network)
        self.total = sum(n.value + 1 for n in self.network if isinstance(n, self.High)) % 256


@pytest.mark.slow
@pytest.mark.parametrize("size", [600, 2040])
def test_loops_over_sparse_sets_visit_exactly_the_members(size):
    assert state_layout(compile_model(Sparse(size=size)).variables).shared == {"network"}
    assert check(Sparse(size=size), threads=1).levels == native_levels(Sparse(size=size))


class ErasedDisks(Disks):
    @action(s=Disks.Server)
    def erase(self, s):
        self.disk[s][0] = 0

    @eventually
    def written(self):
        return all(self.disk[s][0] == 200 for s in self.Server)

    @eventually
    def ends_written(self):
        return all(self.disk[s][self.size - 1] == 200 for s in self.Server)


@pytest.mark.slow
def test_step_invariant_and_liveness_see_every_word():
    """A write and an erasure undo each other, but nothing erases the last block."""
    assert len(check(ErasedDisks, properties=["never_erased"]).verdict.trace.steps) == 3
    assert check(ErasedDisks, properties=["written"]).verdict.name == "violated"
    assert check(ErasedDisks, properties=["ends_written"]).verdict.name == "holds"


@pytest.mark.slow
def test_memory_limit_holds_within_a_block():
    """The limit is passed by at most one batch of 8 MiB, although one block of states has 500 MB of successors."""
    limit = 60_000_000
    result = check(Counters, max_memory=limit, threads=1)
    assert result.verdict.cause == "memory"
    assert limit // 2 < 4096 * result.states.distinct < limit + (8 << 20)


@pytest.mark.slow
def test_canonicalization_can_be_cancelled(cache):
    model = Links()
    system = compile_model(model)
    canonicalizer = Canonicalizer(system.variables, (model._meta.types["Server"],), cache)

    def cancel():
        raise KeyboardInterrupt

    canonicalizer.poll = cancel
    with pytest.raises(KeyboardInterrupt):
        canonicalizer.orbit_sizes([(0,) * canonicalizer.words] * 2)


@pytest.mark.parametrize("rows", [65, 4096])
def test_huge_state_is_refused(rows):
    with pytest.raises(LoadError, match="limit is 262,144") as refusal:
        check(Counters(rows=rows))
    assert "grid" in refusal.value.hint


def test_function_that_could_overflow_the_stack_is_refused(monkeypatch):
    monkeypatch.setattr(builder, "MAX_FRAME_BYTES", 4096)
    with pytest.raises(LoadError, match="copies of large values"):
        llvm_lines(Counters())
