"""The view that searches and reports have of the steps generated for a database model's transactions.

The database extension stores what the core needs as attributes of the model class, and only this module reads them.
"""

import re
from collections.abc import Collection
from types import FunctionType
from typing import Any

from quorate.data.errors import join_names
from quorate.language.properties.base import Property
from quorate.language.types import Type

UNCAUGHT = "uncaught "
"""The prefix of the string statement that marks the point at which an error leaves a transaction method. The method,
the exception class and the cause follow, separated by spaces. The marker is also the kind of its coverage site.
Fingerprints ignore string statements, so the marker does not invalidate a stored search."""

POSITION_VARIABLE = "_doing"
"""The generated variable that holds each client's position in its transaction."""


class DeclaredTransaction:
    """The base class of a method declared with `@transaction` or `@autocommit`. `body` is the method as written."""

    def __init__(self, body: FunctionType) -> None:
        self.body = body


def transaction_steps(model: Any) -> dict[str, tuple[str, str]]:
    """Return the transaction method and the name of the client argument of each step, by action name."""
    return getattr(model, "_made_steps", None) or {}


def plan_dependent_steps(model: Any) -> Collection[str]:
    """Return the steps that a database server takes only under some query plans."""
    return getattr(model, "_plan_dependent_steps", ())


def inlined_attributes(cls: type) -> Collection[str]:
    """Return the names of the attributes whose definitions were copied into the steps of exactly this class."""
    return vars(cls)["_inlined"].values if "_inlined" in vars(cls) else ()


def client_types(model: Any) -> list[Type]:
    """Return the types whose values run transactions."""
    return [model._resolver.type(declared) for declared in getattr(type(model), "_client_types", ())]


def transaction_of(model: Any, action: str) -> str | None:
    """Return the name of the transaction method that `action` is a step of, or None for any other action."""
    steps = transaction_steps(model)
    return steps[action][0] if action in steps else None


def step_labels(model: Any) -> dict[str, str]:
    """Return the name that reports use for each step of a transaction, by action name."""
    return getattr(model, "_step_labels", None) or {}


def step_label(model: Any, action: str) -> str:
    """Return an action's name for reports. A transaction's step is named by its source: `line 19 in switch`."""
    return step_labels(model).get(action, action)


def with_source_names(model: Any, action: str, text: str) -> str:
    """Return a text about a transaction's step with the user's source in place of the generated locals."""
    method = transaction_of(model, action)
    if method is None:
        return text
    # A source may mention earlier locals, so the later ones are replaced first.
    for name, source in reversed(model._local_sources[method].items()):
        text = source.replace("self.", "").join(re.split(rf"(?<![\w.]){name}\b", text))
    return re.sub(r"\b(\w+)_is_deleted_\b", r"(\1 is deleted)", text)


def variable_label(model: Any, name: str) -> str:
    """Return a variable's name for reports, which describes a variable that the database generated."""
    if not step_labels(model) or not name.startswith("_"):
        return name
    labels: dict[str, str] = model._variable_labels
    return labels.get(name) or f"server state ({name.replace('_', ' ').strip()})"


def declared_variables(model: Any) -> list[str]:
    """Return the names of a model's variables, without those that the database generated."""
    return [name for name in model._meta.variables if variable_label(model, name) == name]


def type_label(model: Any, text: str) -> str:
    """Return a text with words in place of the names of the types that the database generated."""
    if not step_labels(model):
        return text
    labels: dict[str, str] = model._type_labels
    return re.sub(r"\w+", lambda word: labels.get(word[0], word[0]), text)


def is_possible_step(label: str) -> bool:
    """Return True if a step's label names something that a database server may do, rather than the model's own code."""
    return label.startswith("possible ")


def removed_step_label(action: str) -> str:
    """Return the name that reports use for an action that a model with transactions no longer has.

    Only the action's name survives in a stored baseline, so this function has to parse it.
    """
    verbs = "begin|step|turn|commit|select_for_update|select|insert|update|delete|advisory_lock"
    step = re.fullmatch(rf"(\w+?)_({verbs})\d*(_lost|_aborted|_reordered)?", action)
    return action if step is None else f"{step[2].replace('_', ' ').upper()} in {step[1]}"


def client_positions(model: Any, state: Any) -> dict[Any, str]:
    """Return each client's position: "idle", or the name of its next step, followed by `_waits` if it has started."""
    positions = state[POSITION_VARIABLE]
    is_numbered = len(model._client_types) > 1
    return {model._who(client) if is_numbered else client: place.name for client, place in positions.items()}


def _has_no_wait_cycle(self: Any) -> bool:
    return not any(self._is_deadlocked(client) for client in self._Client)


NO_LOCK_CYCLE = Property("invariant", _has_no_wait_cycle, given="no database deadlock")
"""The invariant that the wait-for graph of the database's clients has no cycle."""


def with_lock_cycle_check(model: Any, properties: tuple[Property, ...], *, deadlock: bool) -> tuple[Property, ...]:
    """Return the properties to compile for a search, followed by `NO_LOCK_CYCLE` if it detects database deadlocks."""
    return (*properties, NO_LOCK_CYCLE) if deadlock and transaction_steps(model) else properties


def explain_lock_cycle(view: Any) -> tuple[str, ...]:
    """Return a trace's reasons for a database deadlock, or () if there is none. `view` is a model bound to a state."""
    if not transaction_steps(view):
        return ()
    clients = [client for client in view._Client if view._is_deadlocked(client)]
    names = [repr(view._who(client) if len(view._client_types) > 1 else client) for client in clients]
    reason = f"{join_names(names)} wait for each other's locks, so the database aborts one of their transactions."
    return (reason,) if names else ()
