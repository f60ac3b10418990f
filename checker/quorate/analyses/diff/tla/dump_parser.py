"""The states and steps of a specification, as TLC writes them with `-dump dot,actionlabels`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from quorate.analyses.diff.shared_numbering import Ids
from quorate.analyses.diff.tla.tlc_values import Value, read_value
from quorate.data.errors import LoadError
from quorate.host.input import Lines

LABEL = r'\[label="((?:[^"\\]|\\.)*)"'
STATE = re.compile(rf"(-?\d+) {LABEL}(.*)")
STEP = re.compile(rf"(-?\d+) -> (-?\d+)(?: {LABEL})?")
VARIABLE = re.compile(r"(?:^|\n)(?:/\\ )?(\w+) = ")


@dataclass(frozen=True)
class SpecificationGraph:
    """The states and steps that TLC has found. States have numbers in the order of a breadth-first search.

    `parents` has the state that each was first reached from, -1 for an initial one. `labels` has the names of the
    actions with their arguments, as `RMPrepare(r1)`, one for each step.
    """

    name: str
    states: tuple[Mapping[str, Value], ...]
    initial: int
    parents: tuple[int, ...]
    sources: Ids
    targets: Ids
    labels: tuple[str, ...]


def read_graph(path: Path, name: str) -> SpecificationGraph:
    """The graph in a file that TLC wrote of the specification `name`.

    Raises LoadError for a file that is none, and UsageError for one that cannot be read.
    """
    states, initial, steps = dict[str, Mapping[str, Value]](), list[str](), dict[tuple[str, str], str]()
    for line in Lines(path):
        if found := STEP.match(line):
            steps.setdefault((found[1], found[2]), _text(found[3] or ""))
        elif found := STATE.match(line):
            states[found[1]] = _variables(_text(found[2]))
            if "style = filled" in found[3]:
                initial.append(found[1])
    if not initial or any(end not in states for pair in steps for end in pair):
        hint = "TLC writes one with `-dump dot,actionlabels FILE.dot`; it is whole once TLC has ended"
        raise LoadError(f"{path} is no whole graph of states by TLC", hint=hint)
    return _in_order(name, states, initial, steps)


def _text(label: str) -> str:
    """A label without its escapes."""
    return re.sub(r"\\(.)", lambda found: "\n" if found[1] == "n" else found[1], label)


def _variables(text: str) -> Mapping[str, Value]:
    """The variables of a state that is printed as `/\\ x = 1`, a line each."""
    begins = list(VARIABLE.finditer(text))
    ends = [*(one.start() for one in begins[1:]), len(text)]
    return {one[1]: read_value(text[one.end() : end].strip()) for one, end in zip(begins, ends, strict=True)}


def _in_order(
    name: str, states: Mapping[str, Mapping[str, Value]], initial: list[str], steps: Mapping[tuple[str, str], str]
) -> SpecificationGraph:
    """The graph with its states in the order of a breadth-first search."""
    leaving = dict[str, list[str]]()
    for source, target in steps:
        leaving.setdefault(source, []).append(target)
    parents = dict.fromkeys(initial, -1)
    order = list(initial)
    for number, state in enumerate(order):
        for target in leaving.get(state, ()):
            if target not in parents:
                parents[target] = number
                order.append(target)
    numbers = {state: number for number, state in enumerate(order)}
    # what no path leads to was outside a constraint
    kept = {pair: label for pair, label in steps.items() if pair[0] in numbers}
    return SpecificationGraph(
        name,
        tuple(states[state] for state in order),
        len(initial),
        tuple(parents.values()),
        np.array([numbers[source] for source, _ in kept], np.int64),
        np.array([numbers[target] for _, target in kept], np.int64),
        tuple(kept.values()),
    )
