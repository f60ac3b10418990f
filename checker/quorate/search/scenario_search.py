"""Scenario-constrained search (`--along`), for executions like `time_out(s1), ..., become_leader(s1), ...`.

The restriction is a generated subclass (`scenario_model.py`), so it works with every engine. One extra variable holds
the set of scenario positions that the execution may have reached, as a bit mask.

The subclass also has executions that can never complete the scenario. A finding on an incomplete execution must
therefore be rechecked: see `ScenarioRestriction.watched` and `ScenarioRestriction.is_incomplete`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from quorate.data.errors import ParameterError
from quorate.data.reasons.inconclusive import ScenarioUnfinished, TemporalUndecided
from quorate.data.reasons.symmetry import ScenarioMayNameNodes
from quorate.data.reasons.trace_notes import ScenarioCanContinue
from quorate.data.reasons.vacuous import ScenarioStepImpossible
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.trace import Trace
from quorate.data.verdict import Cut, Holds, HoldsWithinBounds, Inconclusive, Vacuous, Verdict, Violated, worst_verdict
from quorate.execution.conditions import condition_holds
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.explain_violation import with_explanation, with_notes
from quorate.execution.explanation.property_read_set import with_property_info
from quorate.execution.step_patterns import parse_step_patterns
from quorate.language.model import Model
from quorate.language.parsing.steps import ParsedCall
from quorate.language.properties.base import Property
from quorate.search.scenario_model import ScenarioModelBuilder

MAX_STEPS = 60
"""The progress mask is a model integer, and needs one bit per step plus one."""


@dataclass(frozen=True)
class ScenarioPattern:
    """The steps of a scenario, and the zero-based positions (`gaps`) at which any number of other steps may occur."""

    calls: tuple[ParsedCall, ...]
    gaps: tuple[int, ...]

    @property
    def labels(self) -> tuple[str, ...]:
        return tuple(map(str, self.calls))


def _parse_scenario(text: str) -> ScenarioPattern:
    """Parse a comma-separated list of steps and `...` gaps. Raises ParameterError if it is invalid or too long."""
    items = parse_step_patterns(text)
    calls = tuple(item for item in items if item is not ...)
    if len(calls) > MAX_STEPS:
        raise ParameterError(
            f"the scenario has {len(calls)} steps, but the limit is {MAX_STEPS}", hint="replace some steps with ..."
        )
    gaps = (sum(item is not ... for item in items[:index]) for index, item in enumerate(items) if item is ...)
    return ScenarioPattern(calls, tuple(dict.fromkeys(gaps)))


class ScenarioRestriction:
    """A model restricted to the executions that follow a scenario, with the mapping of results back to the original.

    Arguments are positional or named, as printed in traces. Omitted arguments and message fields match anything, and
    `...` matches any number of steps. Message loss is not a step. Raises ParameterError for an invalid scenario.

    `model` is the generated subclass with the same parameters. `goals` has a reachability property for each prefix of
    the scenario. The invariant `unfinished` holds if the scenario is never completed.

    Given a `watched` invariant or reachability property, the model records whether it was ever violated or reached; the
    invariant `unseen` holds if that happens in no execution that completes the scenario. `end_checks` evaluate the
    state and step properties in `at_end` once the scenario is complete.
    """

    def __init__(
        self, model: Model, text: str, watched: Property | None = None, at_end: Sequence[Property] = ()
    ) -> None:
        self.original, self.watched = model, watched
        self.text, self.pattern = " ".join(text.split()), _parse_scenario(text)
        self.prefix = _unused_prefix(model)
        builder = ScenarioModelBuilder(model, self.pattern.calls, self.pattern.gaps, self.prefix, watched)
        cls = builder.build(at_end)
        # The first search of a scenario watches nothing, and so has rejected any use of history by the model itself.
        cls._watches_lemma = watched in model._selected_lemmas
        scope, self.source_path = builder.module.names, builder.module.path
        self.model = cls(**model._meta.parameters_in_use)
        self.goals = [
            Property("reachable", scope[f"{self.prefix}_taken_{k}"]) for k in range(1, len(self.pattern.labels) + 1)
        ]
        self.unfinished = Property("invariant", scope[f"{self.prefix}_unfinished"])
        self.unseen = Property("invariant", scope[f"{self.prefix}_unseen"]) if watched is not None else None
        self.end_checks = [Property(prop.kind, scope[f"{self.prefix}_behind_{k}"]) for k, prop in enumerate(at_end)]
        self.originals = {check.name: prop for check, prop in zip(self.end_checks, at_end, strict=True)}
        # Register the generated properties so that a check can select them by name.
        cls.properties = [*type(model)._meta.model_properties(), *self.goals, *([self.unseen] if self.unseen else [])]

    def translate_result(
        self, result: CheckResult, rechecked: Mapping[str, PropertyResult] | None = None, names: Sequence[str] = ()
    ) -> CheckResult:
        """Convert the result of checking `model` and its `goals` into a result for the original model. Entries in
        `rechecked` override those in `result`, and `names` orders the properties."""
        goal_results = [item for item in result.properties if item.name in {prop.name for prop in self.goals}]
        missed = next((index for index, item in enumerate(goal_results) if item.witness is None), None)
        by_name = {item.name: self._translate_property(item) for item in result.properties if item not in goal_results}
        by_name |= {name: self._mark_bounded(item) for name, item in (rechecked or {}).items()}
        reported = [by_name[name] for name in dict.fromkeys((*(name for name in names if name in by_name), *by_name))]
        # A violation counts only through its property's result. Any other verdict describes the search as a whole.
        overall = [] if isinstance(result.verdict, Violated) else [self._translate_verdict(result.verdict)]
        verdict = worst_verdict((*(item.verdict for item in reported), *overall))
        if missed is not None and not isinstance(verdict, Violated):
            step = missed + 1, self.pattern.labels[missed]
            if isinstance(verdict, Inconclusive):
                verdict = Inconclusive(ScenarioUnfinished(verdict.why, *step))
            else:
                verdict = Vacuous(ScenarioStepImpossible(*step))
        return replace(
            result,
            verdict=verdict,
            properties=PropertyResults(reported),
            cuts=self._translate_cuts(result.cuts),
            coverage=tuple(point for point in result.coverage if point.span.path != self.source_path),
            growth=tuple(growth for growth in result.growth if growth.variable != self.prefix),
            advice=None,
            unchanged=tuple(name for name in result.unchanged if name != self.prefix),
            suspicions=tuple(warning for warning in result.python_warnings if warning.code != "Q911"),
            symmetry=None if result.symmetry is None else replace(result.symmetry, why_not=ScenarioMayNameNodes()),
            along=self.text,
        )

    def _translate_cuts(self, cuts: Sequence[Cut]) -> tuple[Cut, ...]:
        """Return the bounds that pruned the search. The scenario itself is always listed as the first bound."""
        pruned = sum(cut.count for cut in cuts if cut.span is not None and cut.span.path == self.source_path)
        others = (cut for cut in cuts if cut.span is None or cut.span.path != self.source_path)
        return Cut(self.text, pruned), *others

    def _translate_property(self, item: PropertyResult) -> PropertyResult:
        prop = self.originals.get(item.name)
        verdict, witness = item.verdict, item.witness
        # Executions outside the scenario may exercise the property.
        item = replace(item, cannot_fail=None)
        if prop is not None:
            item = replace(item, name=prop.name, doc=prop.doc)
            if isinstance(verdict, Violated) and verdict.trace.fault is None:
                trace = self.truncate_trace(verdict.trace, prop)
                return replace(item, verdict=Violated(trace))
            if witness is not None:
                return replace(item, witness=self.truncate_trace(witness, prop))
        return replace(
            item,
            verdict=self._translate_verdict(verdict) if item.kind != "reachable" else verdict,
            witness=None if witness is None else self.strip_trace(witness),
        )

    def _mark_bounded(self, item: PropertyResult) -> PropertyResult:
        """Weaken `Holds` to `HoldsWithinBounds`, since only executions that complete the scenario were checked."""
        holds = isinstance(item.verdict, Holds) and item.kind != "reachable"
        return replace(item, verdict=HoldsWithinBounds(self._translate_cuts(()))) if holds else item

    def _translate_verdict(self, verdict: Verdict) -> Verdict:
        match verdict:
            case Holds():
                return HoldsWithinBounds(self._translate_cuts(()))
            case HoldsWithinBounds(cuts):
                return replace(verdict, cuts=self._translate_cuts(cuts))
            case Inconclusive(why=TemporalUndecided(run=Trace() as run) as why):
                reasons = ("the next step leaves the --along scenario, or another bound",)
                return Inconclusive(replace(why, run=replace(self.strip_trace(run), reasons=reasons)))
            case Violated(trace):
                return Violated(self.strip_trace(trace))
        return verdict

    def strip_trace(self, trace: Trace) -> Trace:
        """Return the trace without the generated bookkeeping variables."""
        generated = (self.prefix, f"{self.prefix}_met")
        steps = (
            replace(step, state={name: value for name, value in step.state.items() if name not in generated})
            for step in trace.steps
        )
        return replace(trace, steps=tuple(steps))

    def truncate_trace(self, trace: Trace, prop: Property) -> Trace:
        """Return the prefix of a trace of `model` that ends where `prop` is violated or, for a goal, reached."""
        full, model = self.strip_trace(trace), self.original
        states = [model._interpreter.state_from_data(step.state) for step in full.steps]
        views = list(map(model._interpreter.at, states))
        if prop.is_step_invariant:
            last, deciding = len(views) - 1, views[-2:]
        else:
            wanted = prop.kind == "reachable"
            last = next(index for index, view in enumerate(views) if condition_holds(prop, view) == wanted)
            deciding = [views[last]]
        reason = None if prop.kind == "reachable" else explain_property(prop, *deciding)
        short = replace(full, kind=prop.kind, property=prop.name, steps=full.steps[: last + 1])
        short = with_property_info(with_explanation(short, reason, model, states[: last + 1]), model)
        if last + 1 == len(full):
            return short
        return with_notes(short, ScenarioCanContinue())

    def is_incomplete(self, trace: Trace) -> bool:
        """Return True if a trace of the restricted model ends before completing the scenario, which may be impossible
        to complete from there."""
        return bool(trace.steps[-1].state[self.prefix] < 2 ** len(self.pattern.labels))


def _unused_prefix(model: Model) -> str:
    """Return a prefix for generated names: "along", with underscores appended until no name in the model, including
    action arguments, starts with it."""
    taken = {*dir(type(model)), *model._meta.variables, *(prop.name for prop in model._meta.model_properties())}
    taken.update(name for action in model._meta.actions for name in action.body.__code__.co_varnames)
    name = "along"
    while any(other.startswith(name) for other in taken):
        name += "_"
    return name
