"""Questions of chance beside the properties of a model: how likely something is, and how long it takes."""

from __future__ import annotations

import types
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.actions import ActionDeclaration
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Condition


@dataclass(frozen=True)
class Question(Property):
    """A question about a condition. `kind` is "chance" (how likely it ever comes true) or "expected" (how long it takes
    until then).

    `reward` is what counts: steps of the action with that name, steps from the states in which a condition is true, or
    all steps if it is None. With `within`, the condition has to come true before more than that many are counted.
    """

    reward: str | Callable[..., bool] | None = None
    within: int | Expression | None = None

    @property
    def functions(self) -> tuple[Callable[..., Any], ...]:
        """The condition, and the reward if that is one too."""
        return (*self.conditions, *([self.reward] if callable(self.reward) else []))

    def with_conditions(self, others: Mapping[Condition, Condition]) -> Property:
        """Return the question with some conditions replaced, its reward among them."""
        reward = others.get(self.reward, self.reward) if callable(self.reward) else self.reward
        return replace(self, predicate=others.get(self.predicate, self.predicate), reward=reward)

    @property
    def counted(self) -> str:
        """What is counted, as a name; empty if it is steps of all kinds."""
        return self.reward if isinstance(self.reward, str) else getattr(self.reward, "__name__", "")


def chance(predicate: Any = None, *, within: int | Expression | None = None, reward: Any = None) -> Any:
    """Ask how likely it is that a condition ever comes true: `@chance` above a method that says whether it is.

    `@chance(within=9)` asks how likely that is within nine steps, `@chance(within=9, reward=next_round)` within nine
    steps of that action. See `expected` for what else can be a `reward`.
    """
    if within is not None and (isinstance(within, bool) or not isinstance(within, int | Expression)):
        raise DeclarationError("Q018", f"within={within!r} is no whole number", "write @chance(within=9)")
    if reward is not None and within is None:
        cure = "write @chance(within=9, reward=...); @expected(reward=...) asks for their number"
        raise DeclarationError("Q018", "@chance counts nothing without within=", cure)
    if predicate is None:
        return lambda condition: Question("chance", _condition(condition), reward=_reward(reward), within=within)
    return Question("chance", _condition(predicate))


def expected(predicate: Any = None, *, reward: Any = None) -> Any:
    """Ask how many steps it takes on average until a condition comes true.

    `reward` is what to count instead: an action (`reward=tick`, or its name), for the steps of that action alone, or a
    condition, for the steps from states in which it is true.
    """
    if predicate is None:
        return lambda condition: Question("expected", _condition(condition), reward=_reward(reward))
    return Question("expected", _condition(predicate))


def _condition(given: Any) -> Callable[..., bool]:
    predicate = given.predicate if isinstance(given, Property) else given
    if not isinstance(predicate, types.FunctionType):
        cure = "write it above a method that returns whether it is so"
        raise DeclarationError("Q018", "@chance and @expected ask about a condition", cure)
    return predicate


def _reward(given: Any) -> str | Callable[..., bool] | None:
    if given is None or isinstance(given, str):
        return given
    if isinstance(given, ActionDeclaration):
        return given.name
    if isinstance(given, Property | types.FunctionType):
        return _condition(given)
    cure = "a reward is an action of the model, or a condition"
    raise DeclarationError("Q018", f"{given!r} cannot be counted", cure)
