"""The search for nearby parameter values at which a claim is false, and for an `Assume` that excludes them."""

import itertools
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from quorate.analyses.prove.lemmas.samples import MAX_STATES_LARGER
from quorate.analyses.prove.lemmas.work_budget import INSTANCE_RATE, BudgetExhausted, WorkBudget
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters, protocol_settings
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.next_steps import FalseElsewhere
from quorate.data.trace import Trace
from quorate.host.deadline import DeadlineExceeded
from quorate.language.model import Model
from quorate.language.parameter_assumptions import Assume
from quorate.language.params import Param, evaluate_constant

Changes = Mapping[str, int]
MAX_DISTANCE = 2
"""The most by which a searched value differs from the model's."""
MAX_VARIED_SETTINGS = 5
MAX_VARIED_COUNTS = 2
MAX_SEARCHES = 24
CONFIRMATIONS = 6
"""The instances that must satisfy an assumption without a violation, unless fewer are near."""


class OtherValues:
    """Searches for violations of the `goals` in instances that differ from `build` in the parameters `free`."""

    def __init__(
        self,
        build: ModelBuild,
        goals: Collection[str],
        free: Sequence[str],
        spaces: StateSpaceCache,
        budget: WorkBudget,
    ) -> None:
        self.build = build
        self.goals = goals
        self.spaces = spaces
        self.budget = budget
        model = build.model
        self.settings = [name for name in protocol_settings(model) if name in free][:MAX_VARIED_SETTINGS]
        named_counts = [name for name in model._meta.parameters() if name in node_count_parameters(model)]
        self.counts = [name for name in named_counts if name in free][:MAX_VARIED_COUNTS]
        self.given = _integer_values(build, [*self.settings, *self.counts])
        self._traces: dict[ModelBuild, Trace | None] = {}

    def find_violation(self) -> FalseElsewhere | None:
        """Return a violation with one parameter changed that is no node count, or None."""
        steps = (step for distance in range(1, MAX_DISTANCE + 1) for step in (distance, -distance))
        changes = [{name: self.given[name] + step} for step in steps for name in self.settings]
        with suppress(BudgetExhausted, DeadlineExceeded, KeyboardInterrupt):
            for instance in self.build.valid_instances(changes):
                if (trace := self._violation(instance)) is not None:
                    return self.explain(trace)
        return None

    def explain(self, trace: Trace) -> FalseElsewhere | None:
        """Describe a violation at other values. Return None if the model's own values violate a goal too."""
        values = {name: trace.parameters[name] for name, value in self.given.items() if trace.parameters[name] != value}
        if not self.settings or not values:
            return None
        with suppress(BudgetExhausted, DeadlineExceeded, KeyboardInterrupt):
            if self._violation(self.build) is not None:
                return None
        return FalseElsewhere(str(trace.property), values, trace)

    def plausible_assumptions(self, finding: FalseElsewhere) -> Iterator[tuple[Assume, int]]:
        """Yield the assumptions that exclude every violation found, each with the number of instances searched."""
        violating = [self.given | dict(finding.values)]
        with suppress(BudgetExhausted, DeadlineExceeded, KeyboardInterrupt):
            for assumption in self._candidates():
                if confirmations := self._confirm(assumption, violating):
                    yield assumption, confirmations

    def _candidates(self) -> Iterator[Assume]:
        """Yield the common relations between parameters, each weak form before its strong one."""
        declared = self.build.model._meta.parameters()
        settings: list[Param] = [declared[name] for name in self.settings]
        counts: list[Param] = [declared[name] for name in self.counts]
        for a, b in itertools.permutations(settings, 2):
            yield from (Assume(a, at_least=b), Assume(a, greater_than=b))
        for n in counts:
            yield from (Assume(a + b, greater_than=n) for a, b in itertools.combinations(settings, 2))
            for a in settings:
                yield Assume(2 * a, greater_than=n)
                yield Assume(3 * a, greater_than=2 * n)
                yield from (Assume(n, greater_than=multiple) for multiple in (a, 2 * a, 3 * a))
                yield from (Assume(a, at_least=n), Assume(n, at_least=a))
        for a, b, c in itertools.permutations(settings, 3):
            yield from (Assume(a, at_least=b + c), Assume(a, greater_than=b + c))
        for name, a in zip(self.settings, settings, strict=True):
            for slack in range(MAX_DISTANCE - 1, -1, -1):
                yield from (Assume(a, at_least=self.given[name] - slack), Assume(self.given[name] + slack, at_least=a))

    def _confirm(self, assumption: Assume, violating: list[dict[str, int]]) -> int:
        """Search instances that satisfy an assumption, and return their number, or 0 after a violation.

        The instances that satisfy it most narrowly come first. A violating one is added to `violating`.
        """
        if not assumption._holds(self.given) or any(map(assumption._holds, violating)):
            return 0
        nearby = [values for values in self._nearby() if assumption._holds(values)]
        nearby.sort(key=lambda values: _slack(assumption, values))
        confirmations = 0
        for instance in itertools.islice(self.build.valid_instances(nearby), CONFIRMATIONS):
            if instance not in self._traces and len(self._traces) >= MAX_SEARCHES:
                raise BudgetExhausted
            if self._violation(instance) is not None:
                violating.append(_integer_values(instance, self.given))
                return 0
            confirmations += 1
        return confirmations

    def _nearby(self) -> list[dict[str, int]]:
        """Return the values that differ from the given ones in at most two parameters, the nearest first."""
        steps = range(-MAX_DISTANCE, MAX_DISTANCE + 1)
        groups = itertools.combinations(self.given, min(2, len(self.given)))
        offsets = {
            tuple(dict(zip(group, chosen, strict=True)).get(name, 0) for name in self.given)
            for group in groups
            for chosen in itertools.product(steps, repeat=len(group))
        }
        ordered = sorted(filter(any, offsets), key=lambda offset: (sum(map(abs, offset)), offset))
        return [
            {name: value + step for (name, value), step in zip(self.given.items(), row, strict=True)} for row in ordered
        ]

    def _violation(self, instance: ModelBuild) -> Trace | None:
        if instance not in self._traces:
            self.budget.spend(1, INSTANCE_RATE)
            reachable = self.spaces.reachable(instance, self.budget.deadline, MAX_STATES_LARGER)
            self._traces[instance] = None
            with suppress(LoadError):
                self._traces[instance] = reachable.first_violation_trace(self.goals)
        return self._traces[instance]


def _integer_values(build: ModelBuild, names: Iterable[str]) -> dict[str, int]:
    return {name: int(build.model._meta.parameter_values[name]) for name in names}


def _slack(assumption: Assume, values: Changes) -> int:
    return int(evaluate_constant(assumption._larger, values) - evaluate_constant(assumption._smaller, values))


def assumption_source(assumption: Assume, model: type[Model]) -> str:
    """Return the text of an assumption for a model's class body, which names an inherited parameter by its class."""

    def qualify(match: re.Match[str]) -> str:
        owner = next(base for base in model.__mro__ if match[0] in vars(base))
        # The classes that Quorate derives from a model have its name.
        return match[0] if owner.__name__ == model.__name__ else f"{owner.__name__}.{match[0]}"

    value, relation, limit = (re.sub(r"[^\W\d]\w*", qualify, str(side)) for side in assumption._sides)
    return f"Assume({value}, {'greater_than' if relation == '>' else 'at_least'}={limit})"
