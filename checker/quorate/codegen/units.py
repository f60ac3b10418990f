"""The machine code of a system, cached so that an edit of a large model compiles only the actions that it changes.

Code does not contain the numbers of its sites, which any edit shifts. It reads them from a table that is filled when
the code is loaded. The unoptimized code of a large system consists of *units*, which are compiled separately and then
linked. A unit is generated from a system that has only its own actions or properties, so its key cannot miss anything.
"""

import ctypes
import functools
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from quorate.codegen.coverage import CoveragePlan, plan_coverage
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource
from quorate.codegen.llvm.module import POINTER, VOID, Module, Value, i64
from quorate.compiler import ir
from quorate.compiler.dead_code import switched_off_prefix
from quorate.compiler.ir_digest import CodeDigest, system_digest
from quorate.compiler.stubs import has_stubs
from quorate.host.question import question_digest

if TYPE_CHECKING:
    from quorate.codegen.llvm.builder import LLVMBuilder

MIN_SITES_TO_SPLIT = 600
"""The size from which a system is compiled in units. Each unit has a fixed overhead."""
_SITE_TABLE = "sites"


class SystemSource(ModuleSource):
    """The module to which `emit(module, system, *arguments)` adds code.

    `split(system, *arguments)` returns the equivalent units. A unit has a `name` that is unique among them.
    """

    def __init__(
        self,
        emit: Callable[..., Any],
        system: ir.System,
        *arguments: object,
        split: Callable[..., Sequence[ModuleSource]] | None = None,
        name: str = "",
    ) -> None:
        super().__init__(emit, *arguments)
        self._system = system
        self._split = split
        self._name = name

    @functools.cached_property
    def _digest(self) -> CodeDigest:
        return system_digest(self._system)

    @functools.cached_property
    def key(self) -> str:
        return question_digest(self._emit, self._name, self._digest.digest, *self._arguments)

    @functools.cached_property
    def text(self) -> str:
        from quorate.codegen.llvm.builder import begin_function
        from quorate.codegen.llvm.lookup_tables import call_initializers

        sites = self._digest.sites
        module = Module()
        module.is_unit = bool(self._name)
        module.site_positions = {site: position for position, site in enumerate(sites)}
        table = module.global_array(_SITE_TABLE, max(1, len(sites)))
        self._emit(module, self._system, *self._arguments)
        b, (numbers,) = begin_function(module, f"prepare_{self._name}", VOID, numbers=POINTER)
        with b.for_range(0, len(sites), hint="short") as position:
            b.store_at(table, position, b.load_at(numbers, position))
        call_initializers(b)
        b.ret_void()
        return str(module)

    def units(self) -> Sequence[ModuleSource]:
        # Only one module can export the function that links the stubs.
        if self._split is None or len(self._system.sites) < MIN_SITES_TO_SPLIT or has_stubs(self._system):
            return [self]
        return self._split(self._system, *self._arguments)

    def prepare(self, code: CompiledModule) -> None:
        numbers = (ctypes.c_uint64 * len(self._digest.sites))(*self._digest.sites)
        code.function(f"prepare_{self._name}", None, [ctypes.c_void_p])(ctypes.addressof(numbers))


def load_site(b: LLVMBuilder, site: int) -> Value:
    """Emit the number of a site, in the module of a `SystemSource`."""
    if site == ir.NO_SITE:
        return i64(0)
    return b.load_at(Value(POINTER, f"@{_SITE_TABLE}"), b.module.site_positions[site])


@dataclass(frozen=True)
class ActionPlace:
    """What the code of an action contains of the whole system: its `index`, the index of its first coverage word, and
    the `details` that one kind of code needs."""

    index: int
    first_word: int
    details: Any


def action_units(
    system: ir.System, emit: Callable[..., None], details: Sequence[object], *arguments: object
) -> list[ModuleSource]:
    """Return a unit for each action name, and one for all switched-off actions. `details` has an item per action.

    `emit(module, part, places, *arguments)` receives a system with the unit's actions and the constraints.
    """
    groups = defaultdict[str | None, list[tuple[ir.ActionIR, ActionPlace]]](list)
    for index, (action, plan) in enumerate(zip(system.actions, plan_coverage(system), strict=False)):
        prefix = switched_off_prefix(action)
        place = ActionPlace(index, plan.first_word, details[index])
        groups[action.name if prefix is None else None].append((prefix or action, place))
    units: list[ModuleSource] = []
    for members in groups.values():
        actions, places = zip(*members, strict=True)
        part = replace(system, actions=actions, properties=())
        units.append(SystemSource(emit, part, places, *arguments, name=f"action_{places[0].index}"))
    return units


def placed_actions(
    part: ir.System, places: Sequence[ActionPlace]
) -> Iterator[tuple[ir.ActionIR, ActionPlace, CoveragePlan]]:
    """Yield each action of a unit with its place, and with its coverage plan in the whole system."""
    # The sites of a switched-off action's prefix are the first ones in its plan.
    for action, place, plan in zip(part.actions, places, plan_coverage(part), strict=True):
        yield action, place, replace(plan, first_word=place.first_word)
