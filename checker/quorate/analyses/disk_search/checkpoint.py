"""What is known of a search when a level is complete, and the same as plain data, which later releases read too.

Actions and properties have the numbers of `identity`. Sites do not: a later release may number them otherwise. So what
is counted at one is kept under its *place*: its kind, and its number among the places of that kind in the text.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from operator import or_
from typing import Any

from quorate.analyses.disk_search.sorted_arrays import State
from quorate.analyses.disk_search.tasks import Sighting, StatesPart
from quorate.codegen.coverage import SITES_PER_WORD, Plan, observed
from quorate.compiler import ir
from quorate.data.errors import QuorateError, Span
from quorate.search.bfs import Violation

SEEN = 3
"""Both bits of a condition of which nothing is known: then nothing is said of it."""


@dataclass
class Checkpoint:
    """All that is known of a search when a level is complete.

    `old` are the files that together have all states of the `levels`. `counters` are the `Counters` of the expander,
    `coverage` is that of the properties. `violations` and `witnesses` have the level on which they were seen, from 0.
    `has_symmetry` is false if symmetry had to be given up. `paths` are the runs that were looked for.
    """

    levels: list[list[StatesPart]] = field(default_factory=list)
    old: list[list[StatesPart]] = field(default_factory=list)
    counters: list[list[int]] = field(default_factory=list)
    coverage: list[int] = field(default_factory=list)
    variation: list[int] = field(default_factory=list)
    terminal: int = 0
    expanded: int = 0
    watched: list[int] = field(default_factory=list)
    violations: list[tuple[int, Sighting]] = field(default_factory=list)
    witnesses: dict[int, tuple[int, State]] = field(default_factory=dict)
    is_over: bool = False
    has_symmetry: bool = True
    paths: dict[str, list[State]] = field(default_factory=dict)
    seconds: float = 0.0

    @property
    def files(self) -> set[str]:
        """The names of the files that it speaks of."""
        return {part.name for parts in (*self.levels, *self.old) for part in parts}


class CountedPlaces:
    """The places of a compiled model at which something is counted."""

    def __init__(self, system: ir.System, plans: tuple[Plan, ...]) -> None:
        self.system, self.plans = system, plans
        spans: dict[str, dict[Span, int]] = {}
        self.places: list[str] = []
        self.sites: dict[str, int] = {}
        for number, site in enumerate(system.sites):
            # a helper is inlined wherever it is called, and is one place all the same
            known = spans.setdefault(site.kind, {})
            self.places.append(f"{site.kind} {known.setdefault(site.span, len(known))}")
            self.sites.setdefault(self.places[-1], number)

    def to_data(self, known: Checkpoint) -> dict[str, Any]:
        """A checkpoint as plain data."""
        counts, cuts, dropped, of_actions = known.counters
        seen = [*of_actions, *known.coverage[len(of_actions) :]]
        coverage: dict[str, int] = {}
        for site, first, second in observed(self.plans, seen):
            place = self.places[site]
            coverage[place] = coverage.get(place, 0) | first | second << 1
        cut: dict[str, int] = {}
        for place, count in zip(self.places, cuts, strict=True):
            if count:
                cut[place] = cut.get(place, 0) + count
        return {
            "levels": [list(map(_part_to_data, parts)) for parts in known.levels],
            "old": [list(map(_part_to_data, parts)) for parts in known.old],
            "steps": list(zip(counts[::2], counts[1::2], strict=True)),
            "cuts": cut,
            "dropped": dropped,
            "coverage": coverage,
            "variation": known.variation,
            "terminal": known.terminal,
            "expanded": known.expanded,
            "watched": known.watched,
            "violations": [self._violation_to_data(level, seen) for level, seen in known.violations],
            "witnesses": [[number, *seen] for number, seen in known.witnesses.items()],
            "is_over": known.is_over,
            "has_symmetry": known.has_symmetry,
            "paths": known.paths,
            "seconds": known.seconds,
        }

    def from_data(self, data: dict[str, Any]) -> Checkpoint:
        """The checkpoint that plain data means. Raises QuorateError if it counts what this model does not have."""
        cuts = [0] * len(self.system.sites)
        for place, count in data["cuts"].items():
            cuts[self._site(place)] = count
        coverage = self._coverage(data["coverage"])
        of_actions = sum(plan.words for plan in self.plans[: len(self.system.actions)])
        counts = [count for both in data["steps"] for count in both]
        return Checkpoint(
            levels=[[_part_from_data(part) for part in parts] for parts in data["levels"]],
            old=[[_part_from_data(part) for part in parts] for parts in data["old"]],
            counters=[counts, cuts, data["dropped"], coverage[:of_actions]],
            coverage=coverage,
            variation=data["variation"],
            terminal=data["terminal"],
            expanded=data["expanded"],
            watched=data["watched"],
            violations=[self._violation_from_data(one) for one in data["violations"]],
            witnesses={number: (level, tuple(state)) for number, level, state in data["witnesses"]},
            is_over=data["is_over"],
            has_symmetry=data["has_symmetry"],
            paths={name: list(map(tuple, path)) for name, path in data["paths"].items()},
            seconds=data["seconds"],
        )

    def _coverage(self, known: dict[str, int]) -> list[int]:
        """The words of `quorate.codegen.coverage`."""
        words = [0] * sum(plan.words for plan in self.plans)
        for word, shift, site in self._observed():
            words[word] = or_(words[word], known.get(self.places[site], SEEN) << shift)
        return words

    def _observed(self) -> Iterator[tuple[int, int, int]]:
        """Where the bits of each observed site lie."""
        for plan in self.plans:
            for number, site in enumerate(plan.sites):
                yield plan.first + number // SITES_PER_WORD, 2 * (number % SITES_PER_WORD), site

    def _site(self, place: str) -> int:
        if place not in self.sites:
            raise QuorateError("this search counts what this version of Quorate does not", hint="name a new folder")
        return self.sites[place]

    def _violation_to_data(self, level: int, seen: Sighting) -> dict[str, Any]:
        what = seen.what
        return {
            "level": level,
            "state": seen.state,
            "kind": what.kind,
            "property": what.property,
            "action": what.action,
            "successor": what.successor,
            "place": None if what.site is None else self.places[what.site],
        }

    def _violation_from_data(self, data: dict[str, Any]) -> tuple[int, Sighting]:
        successor, place = data["successor"], data["place"]
        what = Violation(
            data["kind"],
            0,
            data["property"],
            data["action"],
            None if successor is None else tuple(successor),
            None if place is None else self._site(place),
        )
        return data["level"], Sighting(tuple(data["state"]), what)


def _part_to_data(part: StatesPart) -> list[Any]:
    return [part.name, part.count, part.blocks, part.size, part.first, part.last]


def _part_from_data(data: list[Any]) -> StatesPart:
    name, count, blocks, size, first, last = data
    return StatesPart(name, count, blocks, size, tuple(first), tuple(last))
