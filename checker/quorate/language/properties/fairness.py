"""Fairness constraints on a group of actions or a subset of their steps: `fairness = [weak(start, pass_on)]`."""

import dataclasses
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from quorate.data.errors import DeclarationError, did_you_mean
from quorate.language.actions import Action, ActionDeclaration

Filter = Callable[..., Any]


@dataclass(frozen=True)
class FairnessSpec:
    """A fairness constraint on the steps of `actions` that satisfy `where`, separately for each value of `per`."""

    strength: Literal["weak", "strong"]
    actions: tuple[str, ...]
    per: tuple[str, ...] = ()
    where: Filter | None = None
    process: str = ""
    """The name of the process whose `fair=` declares the constraint, if any."""
    is_weak_under_loss: bool = False
    """True for the weak fairness of handlers for each message of a fair-loss link, which is `per[0]`. A loss does not
    excuse them. Only a state does in which the message is present, and the group has no step."""

    @property
    def name(self) -> str:
        """A display name, such as "start or stop where is_urgent"."""
        if self.process:
            return self.process
        names, where = " or ".join(self.actions), getattr(self.where, "__name__", "")
        if self.where is None:
            return names
        return f"{names} where {where}" if where.isidentifier() else f"a part of {names}"

    def significant_arguments(self, action: Action) -> tuple[str, ...]:
        """Return the arguments of one of the `actions` that decide whether and where a step counts."""
        return self.per if self.where is None else action.arg_names


def weak(*actions: ActionDeclaration | str, per: str | Sequence[str] = (), where: Filter | None = None) -> FairnessSpec:
    """Declare weak fairness: if the group of `actions` stays enabled, one of them is eventually taken.

    List the result in the model's `fairness = [...]`. Actions are given as methods or by name. `per="i"` applies the
    constraint separately to each `i`. `where`, a predicate on the model and a step's arguments, selects the steps.
    """
    return FairnessSpec("weak", _action_names("weak", actions), _as_tuple(per), where)


def strong(
    *actions: ActionDeclaration | str, per: str | Sequence[str] = (), where: Filter | None = None
) -> FairnessSpec:
    """Like `weak`, but declare strong fairness: a group that is enabled infinitely often is eventually taken."""
    return FairnessSpec("strong", _action_names("strong", actions), _as_tuple(per), where)


def _as_tuple(per: str | Sequence[str]) -> tuple[str, ...]:
    return (per,) if isinstance(per, str) else tuple(per)


def _action_names(strength: str, actions: tuple[Any, ...]) -> tuple[str, ...]:
    names = tuple(action.name if isinstance(action, ActionDeclaration) else action for action in actions)
    if not names or not all(isinstance(action, str) for action in names):
        hint = f"write {strength}(start, stop), with methods that are declared above, or their names as strings"
        raise DeclarationError("Q011", f"{strength}(...) needs one or more actions", hint)
    return names


def collect_fairness(actions: Sequence[Action], declared: object) -> tuple[FairnessSpec, ...]:
    """Return all constraints of a model, from its decorators and its `fairness` list, in the order of the actions.

    A step of a process can be in two constraints, and must satisfy both. Raises DeclarationError for an invalid entry.
    """
    members: dict[FairnessSpec, list[str]] = {}
    for action in actions:
        if action.fair is not None:
            own = () if action.fair_as else (action.name,)
            shared = FairnessSpec(action.fair, own, action.fair_per, process=action.fair_as)
            members.setdefault(shared, []).append(action.name)
    decorated = [dataclasses.replace(spec, actions=tuple(names)) for spec, names in members.items()]
    positions = {action.name: position for position, action in enumerate(actions)}
    constraints = [*decorated, *_listed_fairness(actions, declared)]
    return tuple(sorted(constraints, key=lambda spec: min(positions[name] for name in spec.actions)))


def with_listed_fairness(action: Action, constraints: Iterable[FairnessSpec]) -> Action:
    """Return the action with the `fair` and `fair_per` of the first constraint that names it."""
    own = next((spec for spec in constraints if action.name in spec.actions and not spec.process), None)
    return action if own is None else dataclasses.replace(action, fair=own.strength, fair_per=own.per)


def _listed_fairness(actions: Iterable[Action], declared: object) -> Sequence[FairnessSpec]:
    """Validate and return the entries of a `fairness` list."""
    if isinstance(declared, set | frozenset) and any(isinstance(entry, FairnessSpec) for entry in declared):
        raise DeclarationError("Q011", "fairness must be a list, not a set", "write fairness = [weak(start, stop)]")
    if not isinstance(declared, list | tuple) or not any(isinstance(entry, FairnessSpec) for entry in declared):
        # The model uses the name `fairness` for something else.
        return ()
    by_name = {action.name: action for action in actions}
    assigned = {name for name, action in by_name.items() if action.fair is not None and not action.fair_as}
    for group in declared:
        if not isinstance(group, FairnessSpec):
            hint = "write fairness = [weak(start, stop)]"
            raise DeclarationError("Q011", f"{group!r} is not a fairness constraint", hint)
        for name in group.actions:
            if name not in by_name or by_name[name].kind == "init":
                hint = did_you_mean(name, by_name) or f"its actions are {', '.join(by_name)}"
                raise DeclarationError("Q011", f"fairness names {name}, which is not an action", hint)
            action = by_name[name]
            if name in assigned:
                msg = f"{name} already has a fairness constraint"
                raise DeclarationError("Q011", msg, "declare it once, in the decorator or in the list")
            if missing := [entry for entry in group.per if entry not in action.arg_names]:
                hint = f"its arguments are {', '.join(action.arg_names)}" if action.arg_names else "it has no arguments"
                raise DeclarationError("Q011", f"{missing[0]} is not an argument of {name}", hint)
            assigned.add(name)
    return declared
