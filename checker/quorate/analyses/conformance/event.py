"""Steps that a program has taken, as far as they are known, and what to say where the model has no such step."""

from __future__ import annotations

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.conformance.id_binding import refuse_ids
from quorate.analyses.conformance.inferred_steps import Story
from quorate.analyses.conformance.normalize_values import plain_data
from quorate.data.errors import ParameterError, nearest
from quorate.data.reasons.conformance import (
    NoSuchArguments,
    NoSuchMessage,
    NoSuchValue,
    StateDiffers,
    StepBlocked,
    StepFails,
    WhyForbidden,
)
from quorate.data.trace import Data
from quorate.execution.explain_property import show
from quorate.execution.explain_step import Attempt, attempt
from quorate.execution.ignore_guards import forced
from quorate.execution.partial_state_match import as_key, differences, fits, mismatches
from quorate.execution.state_estimation import MOST_STATES
from quorate.execution.step_patterns import value_meant
from quorate.language.model import Model
from quorate.language.parsing.values import NodeReader, as_meant
from quorate.language.state import State, Transition, data_of
from quorate.language.types import GivenType, Type, losses, versions_in

MOST_SHOWN = 3
MOST_KEPT = 10_000
"""The events of which it is kept what they mean."""
NOTHING: Mapping[str, Any] = {}


class Event:
    """One line of a log, in the model's words: the `action` that was taken (None: nothing but what is seen), what is
    known of its `arguments`, and what is seen of the `state` behind it; both as in `observed.mismatches`.

    `asked` is what the model is asked: it is the same for events that say the same of it.
    """

    # a plain class, since one is made for each step
    __slots__ = ("action", "arguments", "asked", "line", "state", "text")

    def __init__(
        self,
        line: int,
        action: str | None = None,
        arguments: Mapping[str, Any] = NOTHING,
        state: Mapping[str, Any] = NOTHING,
        text: str = "",
    ) -> None:
        self.line, self.action, self.arguments, self.state, self.text = line, action, arguments, state, text
        self.asked = as_key((action, arguments, state))

    def as_data(self) -> Event:
        """The same event without objects of the program. Raises ParameterError for one that says nothing."""
        return Event(self.line, self.action, plain_data(self.arguments), plain_data(self.state), self.text)

    def unlike(self, state: State) -> list[str]:
        """The variables of a state that are not as the event says."""
        return list(mismatches(state.to_data(), self.state)) if self.state else []

    def is_like(self, arguments: Mapping[str, Any]) -> bool:
        """True if arguments are as the event says."""
        known = {name: data_of(value) for name, value in arguments.items()}
        return all(name in known and fits(known[name], value) for name, value in self.arguments.items())


@dataclass(frozen=True)
class Diverges:
    """The model cannot follow the log beyond `event`. `events` were followed before it.

    `possible` are some of the states it may have been in, `count` of them all; `enabled` the steps that the first of
    them allows. `nearest` is what comes closest: a step of the action that is blocked, or that leads to a state of
    which `unlike` names the variables that are not as they were seen. It is tried in the state `before`. `missing` says
    why there is no such step at all. `own` is the id of the node that it was judged for, if each was by itself;
    `story` what may have happened, if that was asked.
    """

    event: Event
    events: int
    possible: tuple[Mapping[str, Data], ...]
    count: int
    enabled: tuple[str, ...]
    nearest: Attempt | None
    unlike: tuple[str, ...]
    before: State
    missing: WhyForbidden | None = None
    own: Hashable = None
    story: Story | None = None

    @property
    def why(self) -> WhyForbidden:
        """Why the model does not have the step, by what comes closest."""
        near = self.nearest
        if self.unlike:
            state = near.state if near is not None and near.state is not None else self.before
            seen, own = self.event.state, state.to_data()
            return StateDiffers(
                tuple(part for name in self.unlike for part in differences(name, own[name], seen[name]))
            )
        if near is not None and near.blocked is not None:
            return StepBlocked(near.blocked.line())
        if near is not None and near.fault is not None:
            return StepFails(near.fault.message)
        assert self.missing is not None, "a step that comes closest differs somehow"
        return self.missing


class LogWords:
    """The words of a log, held against those of the model; and what to say where the model cannot follow."""

    def __init__(self, model: Model, hidden: Sequence[str]) -> None:
        self.model = model
        self.actions = {action.name: action for action in model.actions if action.kind != "init"}
        self.arguments = {name: list(action.kinds) for name, action in self.actions.items()}
        # a network that loses a message says which
        self.arguments |= {name: ["m"] for name in losses(model.variables)}
        self.node: NodeReader = refuse_ids
        """How a node is read, unless ids were put in its place already."""
        # None for an event that is as the model has it
        self._understood: dict[bytes | str, tuple[Mapping[str, Any], Mapping[str, Any]] | None] = {}
        for name in hidden:
            self._refuse(name, "hidden: ")

    def _refuse(self, name: str, what: str) -> None:
        if name not in self.arguments:
            hint = nearest(str(name), self.arguments) or f"its actions are {', '.join(self.arguments)}"
            raise ParameterError(f"{what}{type(self.model).__name__} has no action {name}", hint=hint)

    def refuse_unknown(self, event: Event) -> None:
        """Refuse an event in words that the model does not have: it would diverge for that alone."""
        # code that reports a step has no log with lines
        where = f"line {event.line}: " if event.text else ""
        if event.action is not None:
            self._refuse(event.action, where)
            known = self.arguments[event.action]
            for name in event.arguments:
                if name not in known:
                    hint = nearest(str(name), known) or f"it has {', '.join(known) or 'none'}"
                    raise ParameterError(f"{where}{event.action} has no argument {name}", hint=hint)
            if event.action in self.actions:
                _refuse_versions(self.actions[event.action].kinds, event.arguments, where)
        for name in event.state:
            if name not in self.model.variables:
                hint = (
                    nearest(str(name), self.model.variables) or f"its variables are {', '.join(self.model.variables)}"
                )
                raise ParameterError(f"{where}{type(self.model).__name__} has no variable {name}", hint=hint)
        _refuse_versions(self.model.variables, event.state, where)

    def understood(self, event: Event) -> Event:
        """The event with what its values mean to the model, such as 1 for `"1"`. One that means nothing stays as it is:
        the model has no such value.

        Raises ParameterError for an action, argument or variable that the model does not have, HasIdsError for an id.
        """
        if event.asked not in self._understood:
            found = self.meant(event, self.node)
            if len(self._understood) >= MOST_KEPT:
                self._understood.clear()
            is_same = as_key((event.action, *found)) == event.asked
            self._understood[event.asked] = None if is_same else found
        meant = self._understood[event.asked]
        return event if meant is None else Event(event.line, event.action, *meant, event.text)

    def meant(self, event: Event, node: NodeReader) -> tuple[Mapping[str, Any], Mapping[str, Any]]:
        """The arguments and the state of an event in data form."""
        said = event.as_data()
        self.refuse_unknown(said)
        kinds = {} if event.action not in self.actions else self.actions[event.action].kinds
        return _meant(kinds, said.arguments, node), _meant(self.model.variables, said.state, node)

    def refuse_meaningless(self, event: Event) -> None:
        """Refuse an event with a value that no state or step ever has, such as a text for a number: then the words of
        the log are wrong, and not what the program did. Raises ParameterError."""
        kinds = {} if event.action not in self.actions else self.actions[event.action].kinds
        for known, said in ((kinds, event.arguments), (self.model.variables, event.state)):
            for name, value in said.items():
                if name in known:
                    try:
                        value_meant(known[name], value)
                    except ParameterError as error:
                        message = f"line {event.line}: {name}: {error.message}"
                        raise ParameterError(message, hint=error.hint) from None

    def _missing(self, event: Event) -> WhyForbidden:
        """The reason if no step of an action ever has the arguments of an event."""
        action = self.actions.get(event.action or "")
        if action is None or action.message is not None:
            return NoSuchMessage()
        for name, kind in action.arguments.items():
            value = event.arguments.get(name)
            if name in event.arguments and not any(fits(kind.to_data(one), value) for one in kind.values()):
                return NoSuchValue(value, kind.describe())
        return NoSuchArguments()

    # -- where it ends

    def divergence(self, possible: Sequence[State], event: Event, events: int) -> Diverges:
        """The message for a line that the model cannot follow."""
        shown, event = possible[:MOST_SHOWN], event.as_data()
        enabled = [_call(step) for step in self.model.successors(shown[0])]
        understood = self.understood(event)
        before, step, unlike = self._nearest(possible, understood)
        if step is not None and step.state is not None:
            # a step that nobody reported is told only if the reason needs it, and the first states have the fewest
            own = {name: step.state[name] for name in unlike}
            before = next((state for state in possible if all(state[name] == own[name] for name in own)), before)
        counters = {name for name, kind in self.model.variables.items() if isinstance(kind, GivenType)}
        states = tuple({n: value for n, value in state.to_data().items() if n not in counters} for state in shown)
        steps = tuple(dict.fromkeys(enabled))
        missing = self._missing(understood) if step is None else None
        return Diverges(event, events, states, len(possible), steps, step, tuple(unlike), before, missing)

    def _nearest(self, possible: Sequence[State], event: Event) -> tuple[State, Attempt | None, list[str]]:
        """The step that comes closest, and from where: one that is taken, unlike in the fewest variables; or one that
        is blocked."""
        if event.action is None:
            state = min(possible, key=lambda state: len(event.unlike(state)))
            return state, None, event.unlike(state)
        found: list[tuple[int, State, Attempt, list[str]]] = []
        action = self.actions.get(event.action)
        for state in possible if action is not None else ():
            assert action is not None
            for arguments, before in self.model.choices(action, state):
                if not event.is_like(arguments):
                    continue
                tried = attempt(self.model, action, arguments, before)
                after = tried.state or (forced(self.model, action, arguments, before) if event.state else None)
                unlike = [] if after is None else event.unlike(after)
                # what would lead to the state that was seen is what the program meant
                rank = len(unlike) if after is not None or not event.state else len(event.state) + 1
                found.append((rank, state, tried, unlike if tried.state is not None else []))
            if any(tried.state is not None for _, _, tried, _ in found) or len(found) > MOST_STATES:
                break
        if not found:
            return possible[0], None, []
        _, state, tried, unlike = min(found, key=lambda one: (one[0], one[2].state is None))
        return state, tried, unlike


def _refuse_versions(kinds: Mapping[str, Type], given: Mapping[str, Any], where: str) -> None:
    """Refuse values with versions: a model has others than the program. Raises ParameterError."""
    for name in given:
        for version in versions_in(kinds[name]):
            what = f"{where}{name} holds {version.in_words()}, and a model numbers these in its own way"
            raise ParameterError(what, hint=f"leave {name} out: the model finds out which fit")


def _call(step: Transition) -> str:
    return f"{step.action}({', '.join(f'{name}={show(value)}' for name, value in step.arguments.items())})"


def _meant(kinds: Mapping[str, Type], given: Mapping[str, Any], node: NodeReader) -> dict[str, Any]:
    """Values as the model has them, by their types."""
    found = dict(given)
    for name, kind in kinds.items():
        if name in found:
            found[name] = as_meant(kind, found[name], node)
    return found
