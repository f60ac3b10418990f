"""The node permutations on the edges of a quotient graph, and their effect on edge labels and fairness groups.

A permutation is stored as an order: position p of a representative holds the node `order[p]` of the original state.
Its effect on anything else is composed from the effects of swapping two adjacent nodes.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

import numpy as np
from numpy.typing import NDArray

from quorate.compiler import ir
from quorate.language.types import NodeType
from quorate.search.liveness.edges_codegen import LabelRange
from quorate.search.symmetry.permutations import transposed_ranks

type SwapTable = NDArray[np.intp]
"""Row p maps each label or group to its image when the nodes at the positions p and p + 1 are swapped."""


class NeedsFullGraph(Exception):  # noqa: N818 - a control-flow signal, not an error
    """A signal that the quotient graph cannot express the fairness, which distinguishes nodes or too many messages."""


@dataclass(frozen=True)
class EdgePermutations:
    """For each edge, the id of the permutation that maps its successor to the stored representative. `orders` has one
    row per id, and id 0 is the identity."""

    ids: NDArray[np.uint32]
    orders: NDArray[np.uint8]
    label_swaps: SwapTable

    def with_ids(self, ids: NDArray[np.uint32]) -> EdgePermutations:
        return replace(self, ids=ids)

    def group_swaps(self, groups: NDArray[np.uint16], strong: NDArray[np.uint8]) -> SwapTable:
        """Return the swap table of fairness groups, given the group of each label and the strength of each group.
        Raises NeedsFullGraph unless every swap maps each group onto a group of the same strength."""
        table = np.tile(np.arange(len(strong)), (len(self.label_swaps), 1))
        for row, labels in zip(table, self.label_swaps, strict=True):
            row[groups] = groups[labels]
            if row[0] != 0 or (row[groups] != groups[labels]).any() or (strong[row] != strong).any():
                raise NeedsFullGraph
        return table

    def renamings(self, ids: NDArray[np.uint32], swaps: SwapTable) -> NDArray[np.intp]:
        """Return a row per permutation id, which maps each group in a successor to its name in the representative."""
        orders = self.orders[ids]
        originals = np.tile(np.arange(swaps.shape[1]), (len(ids), 1))
        for position, rows in sorting_swaps(orders):
            originals[rows] = swaps[position][originals[rows]]
        return np.argsort(originals, axis=1)


def sorting_swaps(orders: NDArray[np.uint8]) -> Iterator[tuple[int, NDArray[np.intp]]]:
    """Yield the swaps that turn representatives back into the original states, by bubble sort of their orders. Each is
    a position, and the rows of `orders` in which the node there is swapped with the next one."""
    orders = orders.copy()
    for end in reversed(range(orders.shape[1])):
        for position in range(end):
            rows = np.flatnonzero(orders[:, position] > orders[:, position + 1])
            if len(rows):
                orders[rows, position : position + 2] = orders[rows, position : position + 2][:, ::-1]
                yield position, rows


def label_swaps(system: ir.System, ranges: Sequence[LabelRange], nodes: Sequence[NodeType]) -> SwapTable:
    """Return the swap table of edge labels, including the last label, which marks stuttering."""
    positions = [(node, first) for node in nodes for first in range(node.n)]
    table = np.tile(np.arange(1 + sum(label.size for label in ranges)), (len(positions), 1))
    for row, (node, first) in zip(table, positions, strict=True):
        if first == node.n - 1:
            # The next position belongs to another node type.
            continue
        for action, label in zip(system.actions, ranges, strict=True):
            codes = np.arange(1 + label.may_pick)
            for position, count in label.digits:
                kind = label.ranked_type(position, action.choices[position].domain.type)
                ranks = transposed_ranks(kind, node, first)
                codes = (codes[:, None] * count + np.array(ranks, np.intp)).ravel()
            row[label.base : label.base + label.size] = label.base + codes
    return table
