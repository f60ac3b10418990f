"""Initial state enumeration by compiled code, for `@init` methods with too many choices to run in CPython."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

import numpy as np

from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.kernel_abi import ExpansionStop
from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import TypeTooWide
from quorate.compiler import ir
from quorate.compiler.compile import compile_inits
from quorate.compiler.fan_out import MAX_FAN_OUT, max_fan_out
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import Span
from quorate.language.model import Model
from quorate.language.state import State
from quorate.language.types import MapType, Type
from quorate.language.types.versions import has_versions
from quorate.search.batches import ExpanderThread, SingleStateSource

STATES_PER_POLL = 10_000


@dataclass(frozen=True)
class CompiledInitialStates:
    """The distinct packed initial states, and the number of choices pruned by each `within` bound, keyed by span."""

    states: list[tuple[int, ...]]
    cuts: Mapping[Span, int]


def compile_initial_states(
    model: Model, kernel: Kernel, has_enough: Callable[[int], bool] = lambda count: False
) -> CompiledInitialStates | None:
    """Enumerate the initial states with compiled `@init` methods, ignoring constraints. Return None if CPython must do
    it instead, such as when a choice fails or a variable may be left unassigned.

    `has_enough` receives the number of distinct states so far, and may end the enumeration.
    """
    if has_versions(model._meta.variables):
        return None
    system = compile_inits(model)
    names = list(model._meta.variables)
    unset = {names.index(name) for name in names if model._declared[name].init is ...}
    kinds = list(model._meta.variables.values())
    if not all(
        _assigns_all_vars(action, unset, kinds) and max_fan_out(action) <= MAX_FAN_OUT for action in system.actions
    ):
        return None
    # Unset variables get a placeholder, which `@init` overwrites.
    values = [
        decode(kind, 0) if index in unset else model._interpreter.initial_value(name)
        for index, (name, kind) in enumerate(model._meta.variables.items())
    ]
    seed = kernel.codec.encode(State(model._meta.variables, tuple(values)))
    source = SingleStateSource(seed)
    try:
        init_kernel = build_kernel(system, kernel.cache_dir)
    except TypeTooWide:
        # CPython can list more types than compiled code, such as a set with a capacity.
        return None
    worker = ExpanderThread(init_kernel, source, 1, None)
    distinct: dict[tuple[int, ...], None] = {}
    emitted = 0
    for batch in worker.expand(0, 1):
        if batch.finding != ExpansionStop.NONE:
            return None
        words = np.frombuffer(memoryview(batch.buffer).cast("B"), np.uint64, batch.count * batch.words)
        rows = words.reshape(batch.count, batch.words)
        emitted += batch.count
        for first in range(0, batch.count, STATES_PER_POLL):
            distinct |= dict.fromkeys(map(tuple, rows[first : first + STATES_PER_POLL].tolist()))
            if has_enough(len(distinct)):
                return CompiledInitialStates(list(distinct), {})
    states = list(distinct)
    steps, cuts, _, _ = worker.counters.unpack(worker.counters.snapshot())
    if sum(steps[1::2]) > emitted:
        # The kernel counts a stuttering step but emits no successor for it, so the seed is an initial state too.
        states.insert(0, seed)
    return CompiledInitialStates(states, {system.sites[site].span: count for site, count in enumerate(cuts) if count})


def _assigns_all_vars(action: ir.ActionIR, unset: set[int], kinds: Sequence[Type]) -> bool:
    """Return True if an `@init` assigns all `unset` variables on every path and reads none of them."""
    read = {node.index for node in walk_ir(action) if isinstance(node, ir.Variable)}
    return unset <= _definitely_assigned(action.body, kinds) and not unset & read


def _definitely_assigned(body: Sequence[ir.Statement], kinds: Sequence[Type], loop: ir.For | None = None) -> set[int]:
    """Return the variables that `body` assigns on every path. Inside a `loop` over a whole type, return instead the
    maps that it assigns at the loop variable's key. `kinds` has the types of all variables."""
    assigned = set[int]()
    for statement in body:
        match statement:
            case ir.Block():
                assigned |= _definitely_assigned(statement.body, kinds, loop)
            case ir.For(domain=ir.AllOf()) if loop is None:
                assigned |= _definitely_assigned(statement.body, kinds, statement)
            case ir.Store(ir.Target(variable=variable, path=())) if loop is None:
                assigned.add(variable)
            case ir.Store(ir.Target(variable=variable, path=((ir.Local(kind, slot), _),))) if loop is not None:
                typ = kinds[variable]
                if slot == loop.slot and isinstance(typ, MapType) and typ.key_type == kind == loop.domain.type:
                    assigned.add(variable)
        if any(isinstance(node, ir.Leave) for node in walk_ir(statement)):
            # The remaining statements may be skipped.
            break
    return assigned
