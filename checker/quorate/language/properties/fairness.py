"""Fairness of several actions together, or of a part of the steps of one: `fairness = [weak(start, pass_on)]`."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from quorate.data.errors import DeclarationError, nearest
from quorate.language.actions import Action, ActionDeclaration

Where = Callable[..., Any]


@dataclass(frozen=True)
class FairTogether:
    """Actions of which some step is not put off for ever: those `where` is true of, for each value of `per` apart."""

    strength: Literal["weak", "strong"]
    actions: tuple[str, ...]
    per: tuple[str, ...] = ()
    where: Where | None = None

    @property
    def name(self) -> str:
        """All of them, in words."""
        names, where = " or ".join(self.actions), getattr(self.where, "__name__", "")
        if self.where is None:
            return names
        return f"{names} where {where}" if where.isidentifier() else f"a part of {names}"


def weak(*actions: ActionDeclaration | str, per: str | Sequence[str] = (), where: Where | None = None) -> FairTogether:
    """One of these actions happens at last, if from some time on always one of them is possible.

    It stands in `fairness = [...]` of a model. With `per="i"` that is so for each i; with `where`, a function of the
    model and the arguments of a step, it speaks of the steps for which that is true.
    """
    return FairTogether("weak", _names("weak", actions), _per(per), where)


def strong(
    *actions: ActionDeclaration | str, per: str | Sequence[str] = (), where: Where | None = None
) -> FairTogether:
    """One of these actions happens at last, if again and again one of them is possible. The rest is as with `weak`."""
    return FairTogether("strong", _names("strong", actions), _per(per), where)


def _per(per: str | Sequence[str]) -> tuple[str, ...]:
    return (per,) if isinstance(per, str) else tuple(per)


def _names(strength: str, actions: tuple[Any, ...]) -> tuple[str, ...]:
    names = tuple(one.name if isinstance(one, ActionDeclaration) else one for one in actions)
    if not names or not all(isinstance(one, str) for one in names):
        cure = f"write {strength}(start, stop), with methods that are declared above, or their names as text"
        raise DeclarationError("Q011", f"{strength}(...) is given the actions that are fair together", cure)
    return names


def with_fairness(actions: Iterable[Action], declared: object) -> tuple[Action, ...]:
    """The actions, with the fairness that a model declares in a list. Raises DeclarationError for one that means
    nothing."""
    known = {action.name: action for action in actions}
    if isinstance(declared, set | frozenset) and any(isinstance(one, FairTogether) for one in declared):
        raise DeclarationError("Q011", "fairness is a list, not a set", "write fairness = [weak(start, stop)]")
    if not isinstance(declared, list | tuple) or not any(isinstance(one, FairTogether) for one in declared):
        # another attribute of that name
        return tuple(known.values())
    # the place of a process may have one of its own beside that of the process
    settled = {name for name, action in known.items() if action.fair is not None and not action.fair_as}
    for together in declared:
        if not isinstance(together, FairTogether):
            raise DeclarationError("Q011", f"{together!r} is no fairness", "write fairness = [weak(start, stop)]")
        for name in together.actions:
            if name not in known or known[name].kind == "init":
                cure = nearest(name, known) or f"its actions are {', '.join(known)}"
                raise DeclarationError("Q011", f"fairness names {name}, which is no action", cure)
            action = known[name]
            if name in settled:
                what = f"{name} has a fairness already"
                raise DeclarationError("Q011", what, "say it once: where the action is declared, or in the list")
            if missing := [one for one in together.per if one not in action.names]:
                cure = f"its arguments are {', '.join(action.names)}" if action.names else "it has no arguments"
                raise DeclarationError("Q011", f"{missing[0]} is no argument of {name}", cure)
            settled.add(name)
            known[name] = dataclasses.replace(
                action, fair=together.strength, fair_per=together.per, fair_where=together.where, fair_as=together.name
            )
    return tuple(known.values())
