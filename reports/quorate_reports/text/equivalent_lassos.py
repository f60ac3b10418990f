"""Grouping of the counterexamples in which instances of one quantified property fail in the same way.

Two lassos are equivalent if one renaming of nodes maps the property, the initial state, the first state of the loop and
the steps before and in the loop, in any order, to those of the other. Because the model need not be symmetric, their
explanations must also agree. A missed equivalence only makes the report longer.
"""

import re
from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from itertools import chain, groupby, islice, pairwise, permutations, product

from quorate.data.trace import Data, Trace

MAX_RENAMINGS = 120


def group_equivalent(traces: Sequence[Trace]) -> list[list[Trace]]:
    """Partition traces into groups of equivalent lassos, in their given order. Any other trace is its own group."""
    groups: list[list[Trace]] = []
    for trace in traces:
        for group in groups:
            if _are_equivalent(group[0], trace):
                group.append(trace)
                break
        else:
            groups.append([trace])
    return groups


def _are_equivalent(first: Trace, second: Trace) -> bool:
    if first.loop is None or first.loop != second.loop or len(first) != len(second):
        return False
    if _explanation(first) != _explanation(second):
        return False
    expected = _behavior(second, {})
    return any(_behavior(first, renaming) == expected for renaming in _renamings(first, second))


def _explanation(trace: Trace) -> Hashable:
    """Return the property, the violated condition and the blocking conditions, without node names."""
    anonymous = dict.fromkeys((*trace.lanes, *trace.data_nodes), "_")
    conditions = [step.condition for step in trace.blocked]
    return _renamed([trace.property, trace.summary, conditions], anonymous)


def _behavior(trace: Trace, renaming: Mapping[str, str]) -> Hashable:
    assert trace.loop is not None
    steps = []
    for before, step in pairwise(trace.steps):
        changed = [name for name, value in step.state.items() if value != before.state.get(name)]
        steps.append([step.action, step.arguments, changed, {"#bag": step.sent}])
    prefix = [trace.steps[0].state, {"#bag": steps[: trace.loop]}]
    loop = [trace.steps[trace.loop].state, {"#bag": steps[trace.loop :]}]
    return _renamed([trace.property, prefix, loop], renaming)


def _renamings(first: Trace, second: Trace) -> Iterator[dict[str, str]]:
    """Yield bijections between the nodes that have the same role in both traces."""
    sources, targets = _nodes_by_role(first), _nodes_by_role(second)
    if list(map(len, sources)) != list(map(len, targets)):
        return
    orders = [islice(permutations(nodes), MAX_RENAMINGS) for nodes in targets]
    for order in islice(product(*orders), MAX_RENAMINGS):
        yield dict(zip(chain(*sources), chain(*order), strict=True))


def _nodes_by_role(trace: Trace) -> list[list[str]]:
    def role(node: str) -> tuple[str, list[bool], list[str]]:
        type_prefix = node.rstrip("0123456789")
        mentions = [word == node for word in re.findall(r"\w+", trace.property or "")]
        actions = sorted(step.action or "" for step in trace.steps if step.node == node)
        return type_prefix, mentions, actions

    nodes = sorted(dict.fromkeys((*trace.lanes, *trace.data_nodes)), key=role)
    return [list(group) for _, group in groupby(nodes, key=role)]


def _renamed(value: Data, renaming: Mapping[str, str]) -> Hashable:
    """Rename the nodes in a value in data form, and discard the order of its sets, maps and bags."""
    match value:
        case str():
            return re.sub(r"\w+", lambda word: renaming.get(word[0], word[0]), value)
        case {"#set": items} | {"#map": items}:
            return frozenset(_renamed(item, renaming) for item in items)
        case {"#bag": items}:
            return frozenset(Counter(_renamed(item, renaming) for item in items).items())
        case {**fields}:
            return frozenset((name, _renamed(item, renaming)) for name, item in fields.items())
        case [*items]:
            return tuple(_renamed(item, renaming) for item in items)
    return (value,)
