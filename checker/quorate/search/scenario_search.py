"""Runs that take certain steps in order: `time_out(s1), ..., become_leader(s1), ...`.

A model that takes only such runs is a generated subclass (`scenario_model.py`). It has one variable more:
a number with a bit for each place in the sequence that the run may have come to. So every engine that takes a model can
be kept to a sequence.

Such a model also begins runs that never come to the end of the sequence. Nobody asked about those, so what they show
has to be looked at again: see `Along.watching` and `Along.is_early`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from quorate.data.errors import ParameterError
from quorate.data.reasons.inconclusive import StepNotSeen
from quorate.data.reasons.symmetry import KeptToSequence
from quorate.data.reasons.trace_notes import RestCanFollow, in_words
from quorate.data.reasons.vacuous import StepImpossible
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.trace import Trace
from quorate.data.verdict import Cut, Holds, HoldsWithinBounds, Inconclusive, Vacuous, Verdict, Violated, worst
from quorate.execution.explain_property import Reason, because, explain_property
from quorate.execution.property_read_set import with_claim
from quorate.execution.step_patterns import read_steps
from quorate.language.model import Model
from quorate.language.parsing.steps import PrintedCall
from quorate.language.properties.base import Property
from quorate.search.scenario_model import ScenarioModel

MOST = 60
"""The most steps of a sequence: a number of the language has a bit for each, and one more."""


@dataclass(frozen=True)
class StepSequence:
    """A sequence of steps, and the places in it, from 0, at which any number of others may come."""

    calls: tuple[PrintedCall, ...]
    gaps: tuple[int, ...]

    @property
    def texts(self) -> tuple[str, ...]:
        """The text of each step."""
        return tuple(map(str, self.calls))


def _steps(text: str) -> StepSequence:
    """The steps that a text lists. Raises ParameterError."""
    items = read_steps(text)
    calls = tuple(item for item in items if item is not ...)
    if len(calls) > MOST:
        raise ParameterError(f"{len(calls)} steps are too many: {MOST} are the most", hint="write ... for some of them")
    gaps = (sum(item is not ... for item in items[:place]) for place, item in enumerate(items) if item is ...)
    return StepSequence(calls, tuple(dict.fromkeys(gaps)))


class Along:
    """A model kept to a sequence of steps.

    Arguments are given by position or name, as they are printed; those that are left out match any, and so do fields of
    a message. A step `...` stands for any number of any steps. The loss of a message is no step.

    `model` is the subclass, at the same parameters; `taken` has a property for each step: that it has been taken, after
    those before it. `unfinished` is an invariant if the last one never is. Raises ParameterError for a text that is no
    sequence of the model's steps.

    With a property that it is `watching`, an invariant or one that asks for a state, the model remembers whether it was
    violated, or reached, anywhere on the way; `unseen` is an invariant if that is so in no run that takes all steps.
    `behind` has properties of states and steps that ask the same as those that are `asked`, once all steps are taken.
    """

    def __init__(
        self, model: Model, text: str, watching: Property | None = None, asked: Sequence[Property] = ()
    ) -> None:
        self.original, self.watching = model, watching
        self.text, self.steps = " ".join(text.split()), _steps(text)
        self.variable = _unused(model)
        scenario = ScenarioModel(model, self.steps.calls, self.steps.gaps, self.variable, watching)
        made = scenario.build(asked)
        scope, self.place = scenario.module.names, scenario.module.path
        self.model = made(**model.parameters_in_use)
        self.taken = [
            Property("reachable", scope[f"{self.variable}_taken_{k}"]) for k in range(1, len(self.steps.texts) + 1)
        ]
        self.unfinished = Property("invariant", scope[f"{self.variable}_unfinished"])
        self.unseen = Property("invariant", scope[f"{self.variable}_unseen"]) if watching is not None else None
        self.behind = [Property(prop.kind, scope[f"{self.variable}_behind_{k}"]) for k, prop in enumerate(asked)]
        self.asked = {behind.name: prop for behind, prop in zip(self.behind, asked, strict=True)}
        # so that they can be asked for by name
        made.properties = [*type(model).model_properties(), *self.taken, *([self.unseen] if self.unseen else [])]

    def told(
        self, result: CheckResult, settled: Mapping[str, PropertyResult] | None = None, names: Sequence[str] = ()
    ) -> CheckResult:
        """The result of a check of `model`, with the properties in `taken`, as one of the model that it was made of.
        What is `settled` was found otherwise, and takes its place among the `names` that were asked about."""
        ours = [item for item in result.properties if item.name in {prop.name for prop in self.taken}]
        missed = next((number for number, item in enumerate(ours) if item.witness is None), None)
        found = {item.name: self._item(item) for item in result.properties if item not in ours}
        found |= {name: self._bounded(item) for name, item in (settled or {}).items()}
        others = [found[name] for name in dict.fromkeys((*(name for name in names if name in found), *found))]
        # the verdict of the search is that of a violation that is settled now, or says how far it came
        whole = [] if isinstance(result.verdict, Violated) else [self._verdict(result.verdict)]
        verdict = worst((*(item.verdict for item in others), *whole))
        if missed is not None and not isinstance(verdict, Violated):
            step = missed + 1, self.steps.texts[missed]
            if isinstance(verdict, Inconclusive):
                verdict = Inconclusive(StepNotSeen(verdict.why, *step))
            else:
                verdict = Vacuous(StepImpossible(*step))
        return replace(
            result,
            verdict=verdict,
            properties=PropertyResults(others),
            cuts=self._cuts(result.cuts),
            coverage=tuple(point for point in result.coverage if point.span.path != self.place),
            growth=tuple(growth for growth in result.growth if growth.variable != self.variable),
            unchanged=tuple(name for name in result.unchanged if name != self.variable),
            suspicions=(),
            symmetry=None if result.symmetry is None else replace(result.symmetry, why_not=KeptToSequence()),
            along=self.text,
        )

    def _cuts(self, cuts: Sequence[Cut]) -> tuple[Cut, ...]:
        """The bounds that limited the search; that it was kept to the sequence is always one."""
        off = sum(cut.count for cut in cuts if cut.span is not None and cut.span.path == self.place)
        others = (cut for cut in cuts if cut.span is None or cut.span.path != self.place)
        return Cut(self.text, off), *others

    def _item(self, item: PropertyResult) -> PropertyResult:
        prop = self.asked.get(item.name)
        verdict, witness = item.verdict, item.witness
        if prop is not None:
            item = replace(item, name=prop.name, doc=prop.doc)
            if isinstance(verdict, Violated) and verdict.trace.fault is None:
                shown = self.up_to(verdict.trace, prop)
                return replace(item, verdict=Violated(shown))
            if witness is not None:
                return replace(item, witness=self.up_to(witness, prop))
        return replace(
            item,
            verdict=self._verdict(verdict) if item.kind != "reachable" else verdict,
            witness=None if witness is None else self.trace(witness),
        )

    def _bounded(self, item: PropertyResult) -> PropertyResult:
        """A result as one of the runs that take all steps."""
        holds = isinstance(item.verdict, Holds) and item.kind != "reachable"
        return replace(item, verdict=HoldsWithinBounds(self._cuts(()))) if holds else item

    def _verdict(self, verdict: Verdict) -> Verdict:
        match verdict:
            case Holds():
                return HoldsWithinBounds(self._cuts(()))
            case HoldsWithinBounds(cuts):
                return HoldsWithinBounds(self._cuts(cuts))
            case Violated(trace):
                return Violated(self.trace(trace))
        return verdict

    def trace(self, trace: Trace) -> Trace:
        """The trace without the variables that the model does not have."""
        ours = (self.variable, f"{self.variable}_met")
        steps = (
            replace(step, state={name: value for name, value in step.state.items() if name not in ours})
            for step in trace.steps
        )
        return replace(trace, steps=tuple(steps))

    def up_to(self, trace: Trace, prop: Property) -> Trace:
        """What a trace of `model` shows of a property: it ends where that fails, or comes true."""
        told, model = self.trace(trace), self.original
        views = [model.at(model.state_from_data(step.state)) for step in told.steps]
        if prop.kind == "step_invariant":
            last, deciding = len(views) - 1, views[-2:]
        else:
            wanted = prop.kind == "reachable"
            last = next(number for number, view in enumerate(views) if bool(prop(view)) == wanted)
            deciding = [views[last]]
        reason = None if prop.kind == "reachable" else explain_property(prop, *deciding) or Reason(prop.name)
        shown = replace(told, kind=prop.kind, property=prop.name, steps=told.steps[: last + 1], decided_by=())
        shown = with_claim(because(shown, reason), model)
        return shown if last + 1 == len(told) else replace(shown, reasons=(*shown.reasons, in_words(RestCanFollow())))

    def is_early(self, trace: Trace) -> bool:
        """True if the sequence is not complete at the end of a trace of `model`: perhaps it never will be."""
        return bool(trace.steps[-1].state[self.variable] < 2 ** len(self.steps.texts))


def _unused(model: Model) -> str:
    """`along`, or a name like it, with which no name of the model begins: not even that of an argument."""
    taken = {*dir(type(model)), *model.variables, *(prop.name for prop in model.model_properties())}
    taken.update(name for action in model.actions for name in action.body.__code__.co_varnames)
    name = "along"
    while any(one.startswith(name) for one in taken):
        name += "_"
    return name
