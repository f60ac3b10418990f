"""Runs that take certain steps in order: `time_out(s1), ..., become_leader(s1), ...`.

A model that takes only such runs is a subclass, written as text and compiled like any other. It has one variable more:
a number with a bit for each place in the sequence that the run may have come to. So every engine that takes a model can
be kept to a sequence.

Such a model also begins runs that never come to the end of the sequence. Nobody asked about those, so what they show
has to be looked at again: see `Along.watching` and `Along.is_early`.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from quorate.data.errors import ParameterError
from quorate.data.frozen import frozen
from quorate.data.reasons.runs import RestCanFollow, in_words
from quorate.data.reasons.symmetry import KeptToSequence
from quorate.data.reasons.unknown import GIVEN_STEPS, StepNotSeen
from quorate.data.reasons.vacuous import StepImpossible
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.trace import Data, Trace
from quorate.data.verdict import Cut, Holds, HoldsWithinBounds, Inconclusive, Vacuous, Verdict, Violated, worst
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.printed import PrintedCall
from quorate.language.properties import Property
from quorate.language.source_text import run_text
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)
from quorate.runs.asked import read_steps, step_meant
from quorate.runs.reads import with_claim
from quorate.runs.reason import Reason, because, explain_property

MOST = 60
"""The most steps of a sequence: a number of the language has a bit for each, and one more."""


@frozen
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
        scope = _KeptModelText(model, self.steps, self.variable, watching, asked).built()
        made: type[Model] = scope[type(model).__name__]
        self.place: str = scope["PLACE"]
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


class _KeptModelText:
    """The source of the subclass, and what it refers to."""

    def __init__(
        self,
        model: Model,
        steps: StepSequence,
        variable: str,
        watching: Property | None,
        asked: Sequence[Property],
    ) -> None:
        self.model, self.steps, self.name, self.variable = model, steps, variable, f"self.{variable}"
        self.scope: dict[str, Any] = {"Base": type(model)}
        self.properties = asked
        self.met = ""
        if watching is not None:
            self.scope[f"{variable}_watched"] = watching.predicate
            is_met = "not " if watching.kind == "invariant" else ""
            self.met = f"{self.variable}_met or {is_met}{variable}_watched(self)"
        self.asked: dict[str, list[tuple[int, str]]] = {}
        for place, call in enumerate(steps.calls):
            action, known = step_meant(model, call)
            kinds = action.kinds
            conditions = [self._all(name, kinds[name], value) for name, value in known.items()]
            self.asked.setdefault(action.name, []).append((place, " and ".join(conditions)))

    def built(self) -> dict[str, Any]:
        """What the text defines."""
        name, last = type(self.model).__name__, len(self.steps.texts)
        lines = [
            "from quorate import Bool, Int, within",
            "",
            "",
            f"class {name}(Base):",
            f"    {self.name} = Int(0, {2 ** (last + 1) - 1}, init=1)",
            *([f"    {self.name}_met = Bool(init=False)"] if self.met else []),
            "",
            # one place for all actions, whose condition may be named in a verdict
            f"    def {self.name}_keep(self, {GIVEN_STEPS}):",
            f"        within({GIVEN_STEPS})",
        ]
        for action in self.model.actions:
            if action.kind != "init":
                lines += ["", *(f"    {line}" for line in self._action(action))]
        for place in range(1, last + 1):
            lines += ["", "", f"def {self.name}_taken_{place}(self):", f"    return {self.variable} >= {2**place}"]
        lines += ["", "", f"def {self.name}_unfinished(self):", f"    return {self.variable} < {2**last}"]
        if self.met:
            lines += [
                "",
                "",
                f"def {self.name}_unseen(self):",
                f"    return {self.variable} < {2**last} or not ({self.met})",
            ]
        for number, prop in enumerate(self.properties):
            self.scope[f"{self.name}_asked_{number}"] = prop.predicate
            states = ("old", "new") if prop.kind == "step_invariant" else ("new",)
            come = f"new.{self.name}"
            whole = f"{come} >= {2**last} and" if prop.kind == "reachable" else f"{come} < {2**last} or"
            given = ", ".join(states)
            lines += ["", "", f"def {self.name}_behind_{number}({given}):"]
            lines += [f"    return {whole} {self.name}_asked_{number}({given})"]
        text = "\n".join(lines) + "\n"
        digest = hashlib.sha256(f"{type(self.model).__module__}.{name}\n{text}".encode()).hexdigest()[:8]
        place_name = f"<{name} along {digest}>"
        scope = {**self.scope, "__name__": type(self.model).__module__, "PLACE": place_name}
        return run_text(text, place_name, scope)

    def _action(self, action: Action) -> Iterator[str]:
        """The action, which goes on in the sequence or is cut."""
        yield f"def {action.name}({', '.join(['self', *action.names])}):"
        to = f"{self.name}_to"
        yield f"    {to} = {self.variable} & {sum(2**gap for gap in self.steps.gaps)}"
        for place, condition in self.asked.get(action.name, ()):
            also = f" and {condition}" if condition else ""
            yield f"    if ({self.variable} & {2**place}) != 0{also}:"
            yield f"        {to} |= {2 ** (place + 1)}"
        for gap in sorted(self.steps.gaps, reverse=True):
            # whoever may wait here need not wait for an earlier step
            yield f"    if ({to} & {2**gap}) != 0:"
            yield f"        {to} &= {-(2**gap)}"
        if self.met:
            # of the state before the step: that behind the last one is looked at by `unseen`
            yield f"    {to}_met = {self.met}"
        yield f"    super().{action.name}({', '.join(action.names)})"
        yield f"    self.{self.name}_keep({to} != 0)"
        yield f"    {self.variable} = {to}"
        if self.met:
            yield f"    {self.variable}_met = {to}_met"

    # -- arguments

    def _same(self, place: str, kind: Type, value: Data) -> Iterator[str]:
        """Conditions that all hold if there is a certain value at a place, as far as it is known."""
        match kind:
            case _ if value is ...:
                return
            case OptionType() if value is None:
                yield f"{place} is None"
            case OptionType():
                yield f"{place} is not None"
                yield from self._same(place, kind.of, value)
            case BoolType():
                yield place if value else f"not {place}"
            case IntType():
                yield f"{place} == {value}"
            case NodeType(symmetric=False):
                yield f"{place}.index == {_labels(kind).index(value)}"
            case NodeType(name=str(name)):
                yield f"{place} == [n for n in self.{name}][{_labels(kind).index(value)}]"
            case EnumType():
                name = f"{self.name}_{kind.enum.__name__}"
                self.scope[name] = kind.enum
                yield f"{place} == {name}.{value}"
            case RecordType():
                for name, part in (value["value"] if isinstance(kind, MessageType) else value).items():
                    yield from self._same(f"{place}.{name}", kind.fields[name], part)
            case MapType():
                for key, part in value["#map"]:
                    there, same = self._all("k", kind.key_type, key), self._all("v", kind.value_type, part)
                    yield f"all(not ({there}) or ({same}) for k, v in {place}.items())"
            case SetType() | BagType():
                items = next(iter(value.values()))
                yield f"len({place}) == {len(items)}"
                for item in items:
                    yield f"any({self._all('x', kind.element, item)} for x in {place})"
            case SeqType():
                yield f"len({place}) == {len(value)}"
                for number, part in enumerate(value):
                    yield from self._same(f"{place}[{number}]", kind.element, part)
            case _:
                hint = "leave it out, or write ... for it"
                raise ParameterError(f"a {kind.describe()} cannot be asked for", hint=hint)

    def _all(self, place: str, kind: Type, value: Data) -> str:
        """The same as one condition."""
        return " and ".join(self._same(place, kind, value)) or "True"


def _labels(kind: NodeType) -> list[str]:
    """The names of the nodes of a type, as they are printed."""
    return [kind.label(index) for index in range(kind.n)]
