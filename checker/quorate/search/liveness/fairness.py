"""Fairness of actions as sets of labels, and which fairness a model would need."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from quorate.compiler import ir
from quorate.language.actions import Action
from quorate.language.actions import Fairness as Strength
from quorate.language.model import Model
from quorate.search.liveness.edges_codegen import Label
from quorate.search.liveness.graph import Fairness

MOST_VISITS = 200_000_000
"""The edges that may be looked at to find out which fairness a property needs, all trials together: some seconds."""


@dataclass(frozen=True)
class Demand:
    """What is asked of one action: "weak" or "strong" fairness or none, for each value of the arguments `per` apart."""

    fair: Strength = None
    per: tuple[str, ...] = ()
    action: Action | None = None
    """What declares more: with whom it is fair, and which of its steps are."""

    @property
    def together(self) -> str:
        """The name of the actions that are fair together, if it is one of them."""
        return "" if self.action is None else self.action.fair_as

    def __str__(self) -> str:
        per = ", ".join(f'"{name}"' for name in self.per)
        return f'fair="{self.fair}"' + (f", fair_per=({per},)" if self.per else "")

    def in_list(self, name: str) -> str:
        """Its text in `fairness = [...]`, for a step without a decorator of its own."""
        per = ", ".join(f'"{one}"' for one in self.per)
        each = f", per=({per})" if len(self.per) > 1 else f", per={per}" if self.per else ""
        return f'{self.fair}("{name}"{each})'


Demands = Mapping[str, Demand]


def declared(model: Model) -> dict[str, Demand]:
    """What a model declares, by the name of the action."""
    return {
        action.name: Demand(action.fair, action.fair_per, action if action.fair_as else None)
        for action in model.actions
        if action.kind != "init" and action.fair is not None
    }


def told_apart(model: Model) -> dict[str, tuple[str, ...]]:
    """The arguments of each action that fairness depends on."""
    return {action.name: action.told_apart for action in model.actions if action.told_apart}


class Groups:
    """The fairness groups of labels: each a set of labels of one action, of which none must be put off for ever."""

    def __init__(self, system: ir.System, labelling: tuple[Label, ...], demands: Demands, model: Model) -> None:
        self.system, self.labelling = system, labelling
        # the last one is that of runs that rest: nothing asks for it
        self.groups = np.zeros(1 + sum(label.size for label in labelling), np.uint16)
        self.strong = [0]
        first: dict[str, int] = {}
        for number, label in enumerate(labelling):
            demand = demands.get(label.action, Demand())
            if demand.fair is None:
                continue
            codes, count = self._codes(number, demand.per)
            # the steps of one action by messages of several networks are of one kind
            name = demand.together or label.action
            if name not in first:
                first[name] = len(self.strong)
                self.strong += [int(demand.fair == "strong")] * count
            groups = first[name] + codes
            if demand.action is not None and demand.action.fair_where is not None:
                every = range(label.base, label.base + label.size)
                groups *= np.array([demand.action.is_fair(model, self.step(one)[1]) for one in every], np.int64)
            self.groups[label.base : label.base + label.size] = groups

    def _codes(self, number: int, per: tuple[str, ...]) -> tuple[NDArray[np.int64], int]:
        """The number of a label's values of some arguments, for each label of an action, and how many there are."""
        label, choices = self.labelling[number], self.system.actions[number].choices
        rest, found = np.arange(label.size), dict[str, tuple[NDArray[np.int64], int]]()
        for position, size in reversed(label.parts):
            found[choices[position].name] = rest % size, size
            rest //= size
        codes, count = np.zeros(label.size, np.int64), 1
        # in the order of `per`, which actions that are fair together share
        for name in per:
            ranks, size = found.get(name, (np.zeros(label.size, np.int64), 1))
            codes += ranks * count
            count *= size
        return codes, count

    @property
    def fairness(self) -> Fairness:
        """The groups as the graph takes them."""
        return Fairness(self.groups, np.array(self.strong, np.uint8))

    def step(self, label: int) -> tuple[str, dict[str, object]]:
        """The action of a label, and those of its arguments that labels tell apart."""
        number = max(number for number, one in enumerate(self.labelling) if one.size and one.base <= label)
        one, choices = self.labelling[number], self.system.actions[number].choices
        arguments, code = {}, label - one.base
        for position, size in reversed(one.parts):
            code, rank = divmod(code, size)
            arguments[choices[position].name] = choices[position].domain.type.unrank(rank)
        return one.action, arguments


def stronger(demand: Demand, arguments: tuple[str, ...]) -> Iterator[Demand]:
    """The demands on an action beyond one, the modest first."""
    subsets = [(), *((name,) for name in arguments)]
    if len(arguments) > 1:
        subsets.append(arguments)
    ladder = [Demand(fair, per) for fair in ("weak", "strong") for per in subsets]
    if demand in ladder:
        ladder = ladder[ladder.index(demand) + 1 :]
    yield from ladder


class Trials:
    """Asks whether a property holds under some fairness, until that has cost too much."""

    def __init__(self, holds: Callable[[Demands], bool], cost: int) -> None:
        """`holds` is asked at the price of looking at `cost` edges."""
        self.holds, self.cost, self.left = holds, cost, MOST_VISITS

    def __call__(self, demands: Demands) -> bool:
        """Returns False for what is not asked any more, too."""
        self.left -= self.cost
        return self.left >= 0 and self.holds(demands)


def needed(demands: Demands, holds: Callable[[Demands], bool]) -> Demands:
    """Those of the demands that a property rests on: without one of them it would not hold, as far as was tried."""
    kept = dict(demands)
    for name in dict.fromkeys(demand.together or name for name, demand in demands.items()):
        # without one of them, those that are fair together would have to do more
        fewer = {other: demand for other, demand in kept.items() if name not in (other, demand.together)}
        if holds(fewer):
            kept = fewer
    return kept


def missing(
    labelling: tuple[Label, ...],
    system: ir.System,
    demands: Demands,
    candidates: tuple[str, ...],
    holds: Trials,
) -> Demands | None:
    """The least fairness that a property needs beyond `demands`, of actions among `candidates`; None if there is none.

    First each action that is not needed is left out, then each of the others gets the most modest demand that suffices.
    """
    told_apart: dict[str, tuple[str, ...]] = {}
    for number, label in enumerate(labelling):
        names = tuple(system.actions[number].choices[position].name for position, size in label.parts if size > 1)
        told_apart.setdefault(label.action, names)
    most: Demands = {name: Demand("strong", told_apart[name]) for name in candidates}
    if not most or not holds({**demands, **most}):
        return None
    least = dict(needed(most, lambda fewer: holds({**demands, **fewer})))
    for name in least:
        for modest in stronger(demands.get(name, Demand()), told_apart[name]):
            if holds({**demands, **least, name: modest}):
                least[name] = modest
                break
    return least
