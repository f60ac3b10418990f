"""The cells that the stubs access, learned from their runs.

A *stub* stands for an action or a condition that runs in CPython, and `table` is its number. A *cell* is a variable, a
field of one or a type of message, and may have an entry for each node. The search plans its reductions from these
*footprints*, and restarts with a new plan when a run leaves its footprint. The reductions preserve such a run as they
would an error, so a search that ends without a restart shows that no reachable run leaves it (decision 32).

The `key` of a run is its packed state and inputs. The key of a use is an expression that selects the entry of a node.
"""

import functools
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from quorate.compiler import ir
from quorate.compiler.stubs import EffectBuilder, InterpretedAction, InterpretedCondition
from quorate.language.types import RecordType, Type
from quorate.search.cover.accesses import AccessedCell, AccessMode, CellAccess, actor_type, cells_of, is_message_set
from quorate.search.cover.layout import bits_of_cell
from quorate.search.cover.plan import choose_actor
from quorate.search.python_parts.runs import Runs, StubRun

type Use = tuple[AccessedCell, AccessMode]


class Footprints:
    """For each table, the uses of cells so far. Each has the expressions that have been its key in every run.

    A footprint only grows, and its keys only become fewer, so a search needs only finitely many plans.
    """

    def __init__(self, runs: Runs) -> None:
        self.runs = runs
        self.system = system = runs.fallback.system
        self.candidates = defaultdict[int, dict[Use, list[ir.Expr]]](dict)
        self.planned: dict[int, dict[Use, ir.Expr | None]] = {}
        self._masks = [
            (bits_of_cell(kind, cell, rank) << runs.layout.offsets[name], cell, rank)
            for variable, (name, kind) in enumerate(system.variables)
            for cell in cells_of(system, variable)
            for rank in _ranks_in(kind)
        ]
        self._cells_in = functools.cache(lambda mask: [(cell, rank) for bits, cell, rank in self._masks if bits & mask])
        self._noted: set[tuple[int, ...]] = set()
        for table, key, run in runs.remembered:
            self.note(table, key, run)

    def note(self, table: int, key: int, run: StubRun) -> bool:
        """Add the accesses of a run. Return True if the last plan lacks one of them."""
        is_action = isinstance(self.runs.parts[table], InterpretedAction)
        read, read_in_inputs = self.runs.split(functools.reduce(int.__or__, run.reads, 0))
        outcomes = run.result if isinstance(run.result, tuple) else ()
        written = functools.reduce(int.__or__, (outcome.written for outcome in outcomes), 0)
        uses: list[tuple[Use, int | None]] = [
            ((self._cell_of(update.variable, update.operands[0]), "discard"), None)
            for outcome in outcomes
            for update in outcome.updates
            if update.operator == "discard" and is_message_set(self.system.variables[update.variable][1])
        ]
        # The input of a step invariant is the old state.
        masks: dict[AccessMode, int] = {"read": read if is_action else read | read_in_inputs, "write": written}
        # Runs with equal masks and arguments have the same uses. A condition has no arguments.
        identity = table, self.runs.split(key)[1] * is_action, *masks.values()
        if identity not in self._noted:
            self._noted.add(identity)
            uses += [((cell, mode), rank) for mode, mask in masks.items() for cell, rank in self._cells_in(mask)]
        values = dict(self._key_values(table, key)) if is_action and uses else {}
        return not all([self._note_use(table, use, rank, values) for use, rank in uses])  # noqa: C419 - all are noted

    def _cell_of(self, network: int, message: Any) -> AccessedCell:
        union: Any = self.system.variables[network][1].parts[0]
        return AccessedCell(network, union.variant_index(message._type.name))

    def _key_values(self, table: int, key: int) -> Iterator[tuple[ir.Expr, Any]]:
        """Yield each argument of a step, and each field of one, with its value."""
        stub: Any = self.runs.parts[table]
        for argument, value in zip(stub.inputs.values(), self.runs.inputs(table, key).values(), strict=True):
            yield argument, value
            if isinstance(argument.type, RecordType):
                for (name, kind), item in zip(argument.type.fields.items(), value._items, strict=True):
                    yield ir.Field(kind, argument, name), item

    def _note_use(self, table: int, use: Use, rank: int | None, values: dict[ir.Expr, Any]) -> bool:
        """Return True if the last plan has this use, at a key that selects the entry with this `rank`."""
        owner = actor_type(self.system.variables[use[0].variable][1])
        earlier = self.candidates[table].get(use, values)
        keys = [key for key in earlier if key.type == owner and key.type.rank(values[key]) == rank]
        self.candidates[table][use] = keys
        planned = self.planned.get(table, {})
        return use in planned and planned[use] in (None, *keys)

    def for_next_plan(self) -> tuple[ir.System, dict[int, list[CellAccess]]]:
        """Return the system with narrow stubs, and their present footprints. `note` then compares with these."""
        system = self.system
        self.planned = {table: _with_one_key(uses) for table, uses in self.candidates.items()}
        accesses = {
            table: [CellAccess(cell, mode, key, None) for (cell, mode), key in uses.items()]
            for table, uses in self.planned.items()
        }
        narrowed = replace(
            system,
            actions=tuple(
                self._narrow(part) if isinstance(part, InterpretedAction) else part for part in system.actions
            ),
            properties=tuple(map(_without_reads, system.properties)),
            constraints=tuple(map(_without_reads, system.constraints)),
        )
        return narrowed, accesses

    def _narrow(self, stub: InterpretedAction) -> InterpretedAction:
        """Return a stub whose IR has only its updates of networks. Any stub may send, since that restricts nothing."""
        builder = EffectBuilder(stub.locals, stub.sites[0])
        # All effects are updates of networks. Those of message sets are built anew, and the others stay.
        effects = [effect for effect in stub.effects if not is_message_set(self.system.variables[effect.variable][1])]
        for variable, (name, contents) in enumerate(self.system.variables):
            if getattr(self.runs.model._meta.variables[name], "form", None) == "set":
                effects.append(builder.on_messages(variable, contents, "add", contents.parts[0]))
                for cell, message in cells_of(self.system, variable).items():
                    if (cell, "discard") in self.candidates[stub.table]:
                        effects.append(builder.on_messages(variable, contents, "discard", message))
        # The guards come last, since any of them may follow a send.
        updates = (statement for effect in effects for statement in effect.body if isinstance(statement, ir.Update))
        guards = (statement for statement in stub.body if isinstance(statement, ir.Guard))
        markers = map(ir.send_marker, stub.send_sites)
        return replace(stub, body=(*markers, *updates, *guards), locals=tuple(builder.locals), effects=tuple(effects))


def _ranks_in(kind: Type) -> Sequence[int | None]:
    owner = actor_type(kind)
    return [None] if owner is None else range(owner.cardinality)


def _with_one_key(uses: dict[Use, list[ir.Expr]]) -> dict[Use, ir.Expr | None]:
    """Use the likeliest actor as the key wherever it has been one."""
    actor = choose_actor([CellAccess(cell, mode, key, None) for (cell, mode), keys in uses.items() for key in keys])
    return {use: actor if actor in keys else None for use, keys in uses.items()}


def _without_reads(prop: ir.PropertyIR) -> ir.PropertyIR:
    if not isinstance(prop, InterpretedCondition):
        return prop
    assert isinstance(prop.condition, ir.Operate)
    return replace(prop, condition=replace(prop.condition, arguments=prop.condition.arguments[:1]))
