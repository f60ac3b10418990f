"""Probabilistic queries: reachability probabilities (`@chance`) and expected rewards (`@expected`)."""

import types
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.actions import ActionDeclaration
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Predicate
from quorate.language.properties.usage import mark_used


@dataclass(frozen=True)
class MdpQuery(Property):
    """A query for the probability of reaching a predicate ("chance") or the expected reward until then ("expected").

    `reward` selects the steps to count: those of a named action, those from states that satisfy a predicate, or all
    steps if it is None. With `within`, the predicate must become true before the count exceeds that bound.
    """

    reward: str | Callable[..., bool] | None = None
    within: int | Expression | None = None

    @property
    def functions(self) -> tuple[Callable[..., Any], ...]:
        """The target predicate, and the reward if it is a predicate."""
        return (*self.conditions, *([self.reward] if callable(self.reward) else []))

    def with_conditions(self, others: Mapping[Predicate, Predicate]) -> Property:
        """Return a copy with predicates substituted, including a reward predicate."""
        reward = others.get(self.reward, self.reward) if callable(self.reward) else self.reward
        return replace(self, predicate=others.get(self.predicate, self.predicate), reward=reward)

    @property
    def reward_name(self) -> str:
        """The name of the reward action or predicate, or "" if all steps count."""
        return self.reward if isinstance(self.reward, str) else getattr(self.reward, "__name__", "")


def chance(predicate: Any = None, *, within: int | Expression | None = None, reward: Any = None) -> Any:
    """Query the probability that the decorated predicate eventually becomes true.

    `@chance(within=9)` limits this to nine steps, and `@chance(within=9, reward=next_round)` to nine steps of that
    action. See `expected` for the other forms of `reward`.
    """
    if within is not None and (isinstance(within, bool) or not isinstance(within, int | Expression)):
        raise DeclarationError("Q018", f"within={within!r} is not an integer", "write @chance(within=9)")
    if reward is not None and within is None:
        hint = "write @chance(within=9, reward=...), or @expected(reward=...) for the expected count"
        raise DeclarationError("Q018", "@chance needs within= when it has reward=", hint)
    if predicate is None:
        return lambda condition: MdpQuery("chance", _as_predicate(condition), reward=_as_reward(reward), within=within)
    return MdpQuery("chance", _as_predicate(predicate))


def expected(predicate: Any = None, *, reward: Any = None) -> Any:
    """Query the expected number of steps until the decorated predicate becomes true.

    `reward` restricts which steps count. An action (`reward=tick`) or its name counts only that action's steps. A
    predicate counts the steps from states in which it holds.
    """
    if predicate is None:
        return lambda condition: MdpQuery("expected", _as_predicate(condition), reward=_as_reward(reward))
    return MdpQuery("expected", _as_predicate(predicate))


def _as_predicate(value: Any) -> Callable[..., bool]:
    mark_used([value])
    predicate = value.predicate if isinstance(value, Property) else value
    if not isinstance(predicate, types.FunctionType):
        hint = "apply it to a method that returns a bool"
        raise DeclarationError("Q018", "@chance and @expected need a predicate", hint)
    return predicate


def _as_reward(value: Any) -> str | Callable[..., bool] | None:
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, ActionDeclaration):
        return value.name
    if isinstance(value, Property | types.FunctionType):
        return _as_predicate(value)
    hint = "pass an action of the model, or a predicate"
    raise DeclarationError("Q018", f"{value!r} is not a valid reward", hint)
