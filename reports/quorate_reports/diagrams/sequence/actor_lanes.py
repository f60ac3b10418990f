"""Lane names for the steps that run on no node."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise

from quorate.data.trace import Data, StepData, Trace
from quorate_reports.diagrams.sequence.message_matching import is_message

MAX_ACTOR_LANES = 8
"""With more actors than this, they all share one lane."""


def with_actors(trace: Trace) -> Trace:
    """Return a trace in which the steps that run on no node name their actors, if there are few enough."""
    actors = [step.actor for step in trace.steps]
    if not any(actors):
        actors = _infer_actors(trace)
    if len(set(actors) - {""}) > MAX_ACTOR_LANES:
        actors = [""] * len(actors)
    if actors == [step.actor for step in trace.steps]:
        return trace
    return replace(trace, steps=tuple(replace(s, actor=actor) for s, actor in zip(trace.steps, actors, strict=True)))


def actor_names(steps: Sequence[StepData]) -> list[str]:
    """Return the actors of `steps` in natural order, with "ballot 2" before "ballot 10"."""
    return sorted({step.actor for step in steps if step.actor}, key=lambda name: (len(name), name))


def actor_key(actor: str) -> str:
    """Return the value that identifies an actor: "0" for "ballot 0"."""
    return re.split("[ =]", actor)[-1]


def with_inferred_actor(step: StepData, earlier: Sequence[StepData]) -> StepData:
    """Return a failing step with its actor, from an argument or field that names the actor in `earlier` steps."""
    acting = [other for other in earlier if other.actor]
    for name, value in () if step.node else _named_values(step):
        uses = [(other.actor, held) for other in acting for field, held in _named_values(other) if field == name]
        if uses and all(actor_key(actor) == str(held) for actor, held in uses):
            actor = uses[0][0]
            return replace(step, actor=f"{actor.removesuffix(actor_key(actor))}{value}")
    return step


def actor_variables(trace: Trace) -> set[str]:
    """Return the maps that hold the actors' own state: each entry is changed only by the actor that is its key."""
    owned = dict[str, bool]()
    for before, step in pairwise(trace.steps) if any(step.actor for step in trace.steps) else ():
        for name, key in _changed_entries(before, step):
            owned[name] = owned.get(name, True) and bool(step.actor) and str(key) == actor_key(step.actor)
    return {name for name, is_owned in owned.items() if is_owned}


def without_actor(arguments: Mapping[str, Data], actor: str) -> dict[str, Data]:
    """Return a step's arguments without the leading one if it only repeats the actor."""
    items = list(arguments.items())
    return dict(items[1:] if items and str(items[0][1]) == actor_key(actor) else items)


def shared_lane_name(trace: Trace, taken: Sequence[str]) -> str:
    """Return a name that is not `taken` for the unnamed party that exchanges messages with the nodes."""
    return "environment" if trace.model in taken else trace.model


def _infer_actors(trace: Trace) -> list[str]:
    """Return each step's actor, such as "b=0", for a trace that records none.

    Without the model's types, an actor is a leading argument that several actions share and send in their messages.
    """
    nodeless = {n: step for n, step in enumerate(trace.steps) if n and not (step.node or step.failure or step.is_tick)}
    senders = [(step, name) for step in nodeless.values() for name in list(step.arguments)[:1] if step.sent]
    senders = [(step, name) for step, name in senders if _fields_equal_to(step.sent, step.arguments[name])]
    senders = [(step, name) for step, name in senders if step.arguments[name] not in trace.data_nodes]
    uses = Counter(name for _, name in {(step.action, name): None for step, name in senders})
    name = max(uses, key=uses.__getitem__, default="")
    if uses[name] < 2:
        return [""] * len(trace.steps)
    own = [step for step, leading in senders if leading == name]
    values = [step.arguments[name] for step in own]
    carriers = set.intersection(*(_fields_equal_to(step.sent, step.arguments[name]) for step in own))

    def candidates(number: int, step: StepData) -> Iterator[Data]:
        if name in step.arguments:
            yield step.arguments[name]
        elif is_message(step.received):
            assert step.received is not None
            yield from (key for _, key in _changed_entries(trace.steps[number - 1], step) if key in values)
            yield from (value for field, value in step.received["value"].items() if field in carriers)

    return [
        next((f"{name}={value}" for value in candidates(number, step)), "") if number in nodeless else ""
        for number, step in enumerate(trace.steps)
    ]


def _fields_equal_to(messages: Sequence[Data], value: Data) -> set[str]:
    """Return the message fields that hold `value`, if it is a number or a name."""
    fields = [field for message in messages if is_message(message) for field in message["value"].items()]
    return {name for name, held in fields if type(value) in (int, str) and type(held) is type(value) and held == value}


def _named_values(step: StepData) -> list[tuple[str, Data]]:
    """Return a step's arguments and the fields of its messages."""
    messages = [message["value"] for message in (*step.arguments.values(), *step.sent) if is_message(message)]
    return [item for fields in (step.arguments, *messages) for item in fields.items()]


def _changed_entries(before: StepData, after: StepData) -> Iterator[tuple[str, Data]]:
    """Yield the variable and key of each map entry that a step changes."""
    for name, new in after.state.items():
        old = before.state.get(name)
        if isinstance(new, dict) and isinstance(old, dict):
            yield from ((name, pair[0]) for pair in new.get("#map", ()) if pair not in old.get("#map", ()))
