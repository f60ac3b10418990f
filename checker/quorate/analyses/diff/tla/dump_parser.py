"""A parser for the state graph that TLC writes with `-dump dot,actionlabels`."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from quorate.analyses.diff.shared_numbering import IdArray
from quorate.analyses.diff.tla.tlc_values import TlaValue, parse_tla_value
from quorate.data.errors import LoadError
from quorate.host.input import LogLines

LABEL_PATTERN = r'\[label="((?:[^"\\]|\\.)*)"'
STATE_LINE = re.compile(rf"(-?\d+) {LABEL_PATTERN}(.*)")
EDGE_LINE = re.compile(rf"(-?\d+) -> (-?\d+)(?: {LABEL_PATTERN})?")
ASSIGNMENT = re.compile(r"(?:^|\n)(?:/\\ )?(\w+) = ")


@dataclass(frozen=True)
class SpecificationGraph:
    """The state graph of a TLA+ specification, with states numbered in breadth-first order.

    The first `initial` states are the initial states. `parents` holds each state's BFS parent, or -1 for an initial
    state. `labels` holds each transition's action with its arguments, such as `RMPrepare(r1)`.
    """

    name: str
    states: tuple[Mapping[str, TlaValue], ...]
    initial: int
    parents: tuple[int, ...]
    sources: IdArray
    targets: IdArray
    labels: tuple[str, ...]


def read_tlc_dump(path: Path, name: str) -> SpecificationGraph:
    """Parse the DOT file that TLC dumped for the specification `name`.

    Raises LoadError if the file is not a complete dump, and UsageError if it cannot be read.
    """
    states, initial, edges = dict[str, Mapping[str, TlaValue]](), list[str](), dict[tuple[str, str], str]()
    for line in LogLines(path):
        if match := EDGE_LINE.match(line):
            edges.setdefault((match[1], match[2]), _unescape(match[3] or ""))
        elif match := STATE_LINE.match(line):
            states[match[1]] = _parse_state(_unescape(match[2]))
            if "style = filled" in match[3]:
                initial.append(match[1])
    if not initial or any(end not in states for pair in edges for end in pair):
        hint = "run TLC with `-dump dot,actionlabels FILE.dot`, and let it finish"
        raise LoadError(f"{path} is not a complete TLC state graph", hint=hint)
    return _build_bfs_graph(name, states, initial, edges)


def _unescape(label: str) -> str:
    return re.sub(r"\\(.)", lambda match: "\n" if match[1] == "n" else match[1], label)


def _parse_state(text: str) -> Mapping[str, TlaValue]:
    """Parse a state that is printed as a conjunction with one `/\\ x = 1` per line."""
    heads = list(ASSIGNMENT.finditer(text))
    ends = [*(head.start() for head in heads[1:]), len(text)]
    return {head[1]: parse_tla_value(text[head.end() : end].strip()) for head, end in zip(heads, ends, strict=True)}


def _build_bfs_graph(
    name: str, states: Mapping[str, Mapping[str, TlaValue]], initial: list[str], edges: Mapping[tuple[str, str], str]
) -> SpecificationGraph:
    """Build the graph, renumbering its states in breadth-first order."""
    successors = dict[str, list[str]]()
    for source, target in edges:
        successors.setdefault(source, []).append(target)
    parents = dict.fromkeys(initial, -1)
    order = list(initial)
    for number, state in enumerate(order):
        for target in successors.get(state, ()):
            if target not in parents:
                parents[target] = number
                order.append(target)
    numbers = {state: number for number, state in enumerate(order)}
    # States that no path reaches were excluded by a constraint.
    reachable = {pair: label for pair, label in edges.items() if pair[0] in numbers}
    return SpecificationGraph(
        name,
        tuple(states[state] for state in order),
        len(initial),
        tuple(parents.values()),
        np.array([numbers[source] for source, _ in reachable], np.int64),
        np.array([numbers[target] for _, target in reachable], np.int64),
        tuple(reachable.values()),
    )
