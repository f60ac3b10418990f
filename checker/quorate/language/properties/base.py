"""What must hold of a model: properties of states and of steps."""

from __future__ import annotations

import functools
import re
import types
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.data.trace import TEMPORAL
from quorate.language.properties.ltl import Condition, Formula, Operator

SHORT: Mapping[str, tuple[Operator, ...]] = {
    "eventually": ("eventually",),
    "always_eventually": ("always", "eventually"),
    "eventually_always": ("eventually", "always"),
}
"""The kinds of properties that are formulas about one condition, with the operators in front of it."""


@dataclass(frozen=True)
class Property:
    """A predicate with a name. `kind` is "invariant", "step_invariant", "reachable", "constraint" or one of `TEMPORAL`.

    The predicate takes the model in a state (for a step invariant: in the old and in the new state). A property of runs
    that is made of several has a `formula`; the predicate is then its first condition, and `given` the name that was
    given to it.
    """

    kind: str
    predicate: Condition
    formula: Formula | None = None
    given: str = ""
    each: tuple[tuple[str, Any], ...] = ()
    """The types of the other arguments of the predicates: it is promised for each choice of them."""
    is_decorator: bool = field(default=False, compare=False)
    """True if it stands above the function. Formulas then mean the function by its name, not what is promised of it."""
    goal: Condition | None = field(default=None, compare=False, repr=False)
    """The last condition of the formula. Given instead of a formula, it makes `predicate ~> goal`."""

    def __post_init__(self) -> None:
        # release b837b05 had the goal as the third argument
        third: Any = self.formula
        formula, goal = (None, third) if callable(third) else (self.formula, self.goal)
        if formula is None and goal is not None:
            eventually = Formula("eventually", (Formula("is", (goal,)),))
            formula = Formula("always", (Formula("implies", (Formula("is", (self.predicate,)), eventually)),))
        object.__setattr__(self, "formula", formula)
        object.__setattr__(self, "goal", None if formula is None else formula.conditions[-1])

    @property
    def name(self) -> str:
        """The name of the function; of a formula, the name given to it or one made of its conditions' names."""
        if self.given or self.formula is None:
            return self.given or self.predicate.__name__
        if self.kind == "leads_to":
            return "_leads_to_".join(part.__name__ for part in both_sides(self.formula))
        return re.sub(r"\W+", "_", str(self.formula)).strip("_")

    def __set_name__(self, owner: type, name: str) -> None:
        found = (one for one in vars(owner).values() if isinstance(one, Property))
        # where several speak of one function, its name is not enough
        is_one_of_several = sum(self.predicate in one.conditions for one in found) > 1
        if (self.formula is not None or self.each or is_one_of_several) and not self.given:
            object.__setattr__(self, "given", name)

    @property
    def is_temporal(self) -> bool:
        """True if it speaks of runs, not of single states or steps."""
        return self.kind in TEMPORAL

    @property
    def conditions(self) -> tuple[Condition, ...]:
        """The predicates: one, or those of a formula."""
        return (self.predicate,) if self.formula is None else self.formula.conditions

    @property
    def functions(self) -> tuple[Callable[..., Any], ...]:
        """The functions of its text."""
        return self.conditions

    @functools.cached_property
    def of_runs(self) -> Formula:
        """The formula that a property of runs stands for."""
        if self.formula is not None:
            return self.formula
        found = Formula("is", (self.predicate,))
        for operator in reversed(SHORT[self.kind]):
            found = Formula(operator, (found,))
        return found

    @property
    def doc(self) -> str:
        """The docstring of the function; of a formula, its text, or a sentence made of both names."""
        stands_above = self.given.partition("(")[0] == self.predicate.__name__
        if self.formula is None or (stands_above and self.predicate.__doc__):
            return (self.predicate.__doc__ or "").strip()
        if self.kind == "leads_to":
            words = (condition.__name__.replace("_", " ") for condition in both_sides(self.formula))
            return "Whenever {}, sooner or later {}.".format(*words)
        return str(self.formula)

    def chosen(self, values: tuple[tuple[str, Any], ...]) -> Property:
        """The promise for one choice of the arguments."""
        name = f"{self.name}({', '.join(str(value) for _, value in values)})"
        others = {condition: with_values(condition, values) for condition in self.conditions}
        return replace(self.with_conditions(others), given=name, each=())

    def with_conditions(self, others: Mapping[Condition, Condition]) -> Property:
        """The property with others in the place of some conditions."""
        formula = None if self.formula is None else self.formula.with_conditions(others)
        return replace(self, predicate=others.get(self.predicate, self.predicate), formula=formula)

    def overridden_by(self, predicate: Callable[..., bool]) -> Property:
        """Return the same kind of property with the predicate that a subclass gives it.

        Raises DeclarationError for a formula of several conditions: no one of them is the one that is overridden.
        """
        if len(self.conditions) > 1:
            what = f"{self.name} is a formula of several conditions, and cannot be overridden by a method"
            raise DeclarationError("Q021", what, f"override one of its conditions, or assign {self.name} anew")
        return self.with_conditions({self.predicate: predicate})

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        # declared in a class body it can still be called as a method by other properties
        return self if instance is None else self.predicate.__get__(instance, owner)

    def __call__(self, *states: Any) -> bool:
        return self.predicate(*states)


@functools.cache
def with_values(function: Callable[..., bool], values: tuple[tuple[str, Any], ...]) -> Callable[..., bool]:
    """The same function with values for some of its arguments. It is one function, however often it is asked for."""
    given, code = dict(values), function.__code__
    names = code.co_varnames[1 : code.co_argcount]
    chosen = types.FunctionType(
        code, function.__globals__, function.__name__, tuple(given[name] for name in names), function.__closure__
    )
    chosen.__kwdefaults__ = function.__kwdefaults__
    return functools.update_wrapper(chosen, function, updated=())


def both_sides(formula: Formula) -> tuple[Condition, Condition]:
    """The premise and the goal of `always(implies(premise, eventually(goal)))`; formulas if they are no conditions."""
    (implication,) = formula.parts
    premise, goal = implication.parts
    return tuple(one.parts[0] if one.operator == "is" else one for one in (premise, goal.parts[0]))


def invariant(predicate: Callable[[Any], bool]) -> Property:
    """Must be true in every reachable state."""
    return Property("invariant", predicate)


def step_invariant(predicate: Callable[[Any, Any], bool]) -> Property:
    """Must be true of every step: the predicate takes the model before and after it."""
    return Property("step_invariant", predicate)


def reachable(predicate: Callable[[Any], bool]) -> Property:
    """Must be true in some reachable state; otherwise the check is vacuous."""
    return Property("reachable", predicate)


def constraint(predicate: Callable[[Any], bool]) -> Property:
    """Limits the search: a state that violates it is dropped and counted as cut. No property is checked in it."""
    return Property("constraint", predicate)


@dataclass(frozen=True)
class Violates:
    """The violation expected of a broken variant: the promise or its name, the smallest bounds at which it is found
    (beside the defaults), and bounds that hide it."""

    promise: Property | str
    found_at: dict[str, Any]
    hidden_at: dict[str, Any] | None

    @property
    def property(self) -> str:
        """The name of the promise. One that is assigned in the same class body has it only when that is at its end."""
        return self.promise if isinstance(self.promise, str) else self.promise.name

    def is_about(self, name: str) -> bool:
        """True of the promise by this name, and if it is made for each node, of that for one: `served(c1)`."""
        return name == self.property or name.startswith(f"{self.property}(")


def violates(
    property: Property | str, *, found_at: dict[str, Any] | None = None, hidden_at: dict[str, Any] | None = None
) -> Violates:
    """Declare the expected verdict of a broken variant: `expected = violates(agreement, found_at=…, hidden_at=…)`.

    Without `found_at` the bug shows at the default bounds. `hidden_at` are parameters at which the same mistake does no
    harm, if there are any.
    """
    return Violates(property, found_at or {}, hidden_at)
