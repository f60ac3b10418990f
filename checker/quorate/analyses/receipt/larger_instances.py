"""What happens at the next values of a model's numbers: a bug often hides where there is one worker or crash less."""

from __future__ import annotations

import enum
import inspect
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

from quorate.analyses.check.check import check
from quorate.analyses.check.vacuity.vacuity import larger
from quorate.compiler.build import Build
from quorate.data.errors import QuorateError
from quorate.data.reasons.receipt_findings import BrokenAt
from quorate.data.results import CheckResult
from quorate.data.trace import Trace
from quorate.data.verdict import Violated, exit_code
from quorate.language.loading.finder import variants
from quorate.language.model import Model
from quorate.language.params import Constant
from quorate.language.properties.base import Violates
from quorate.search.verdicts import fault_result, is_network_full

MOST_STATES = 300_000
SECONDS = 5.0
"""The most for each of these searches. One that does not come to its end says nothing against the design."""


@dataclass(frozen=True)
class NextValues:
    """What the searches at the next values found. `broken` are failures that nobody has written down, `known` those of
    which a variant of the model tells, by its name; `holds` has the values at which every promise is kept, and
    `unknown` those at which no answer was found. `alive` are the actions that are possible at some of them."""

    broken: tuple[BrokenAt, ...] = ()
    known: tuple[tuple[str, BrokenAt], ...] = ()
    holds: tuple[Mapping[str, Constant], ...] = ()
    unknown: tuple[Mapping[str, Constant], ...] = ()
    alive: frozenset[str] = frozenset()


def at_next_values(build: Build, result: CheckResult, interrupted: Callable[[], bool]) -> NextValues:
    """Search the model with one more of each number, and with the switches turned that keep an action from ever
    happening."""
    off = {action.name for action in result.actions if action.is_off}
    broken: list[BrokenAt] = []
    known: list[tuple[str, BrokenAt]] = []
    holds: list[Mapping[str, Constant]] = []
    unknown: list[Mapping[str, Constant]] = []
    alive = set[str]()
    switches = list(turned(build.model)) if off else []
    for values in (*larger(build.model), *switches):
        try:
            found = check(
                build.at(values), max_states=MOST_STATES, max_time=SECONDS, interrupted=interrupted, symmetry=True
            )
        except QuorateError:
            # not all values of parameters go together
            continue
        possible = {action.name for action in found.actions if action.enabled}
        alive |= possible
        if values in switches and not possible & off:
            # it is another switch that they wait for
            continue
        match found.verdict:
            case Violated(trace) if not is_network_full(trace):
                one = broken_at(trace, values)
                name = said_by(type(build.model), one)
                if name is None:
                    broken.append(one)
                else:
                    known.append((name, one))
            case verdict:
                (holds if exit_code(verdict) == 0 else unknown).append(values)
    return NextValues(tuple(broken), tuple(known), tuple(holds), tuple(unknown), frozenset(alive))


def broken_at(trace: Trace, values: Mapping[str, object]) -> BrokenAt:
    """Return the doubt that a counterexample at other parameter values raises."""
    return BrokenAt(trace.property or (trace.kind if trace.fault is None else fault_result(trace).name), values)


def said_by(model: type[Model], found: BrokenAt) -> str | None:
    """The name under which a model, or a variant of it, tells of a failure: the same promise is broken, with the same
    values."""
    known = [(name, model, one) for name, one in inspect.getmembers_static(model) if isinstance(one, Violates)]
    known += [(variant.__name__, variant, variant.expected) for variant in variants(model) if variant.expected]
    for name, owner, told in known:
        at = {one: param.default for one, param in owner.parameters().items()} | told.found_at
        if told.is_about(found.broken) and all(at.get(one) == value for one, value in found.parameters.items()):
            return name
    return None


def turned(model: Model) -> Iterator[Mapping[str, Constant]]:
    """Each switch of a model turned."""
    for name, value in model.parameters_in_use.items():
        if isinstance(value, bool | enum.Enum):
            every = (True, False) if isinstance(value, bool) else type(value)
            yield from ({name: other} for other in every if other is not value)
