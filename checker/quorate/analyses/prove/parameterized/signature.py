"""The world of a model without sizes: its values, its nodes and their quorums."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import z3

from quorate.analyses.prove.parameterized.scalar_encodings import FactsOfKinds
from quorate.analyses.prove.parameterized.sum_abstraction import Totals
from quorate.analyses.prove.parameterized.symbolic_parameters import Sizes
from quorate.analyses.prove.parameterized.type_encodings import OF_KIND
from quorate.analyses.prove.parameterized.values import exists, for_all, for_all_in, fresh, open_variables, term, under
from quorate.language.types import NodeType
from quorate.smt.terms import Number, Truth, and_, less, not_, truth
from quorate.smt.values import CannotEncode


class World(FactsOfKinds):
    """What a model's formulas speak of."""

    def __init__(self, sizes: Sizes) -> None:
        super().__init__(sizes, OF_KIND)
        self.totals = Totals(self)
        self._quorums: dict[tuple[NodeType, int], tuple[Number, Any, Any]] = {}

    def some_quorum(self, node: NodeType, least: Number, inside: Callable[[Any], Truth]) -> Truth:
        """Whether at least so many nodes have something in common: they are, or include, a quorum of that size."""
        member, is_one = self._quorum(node, least)
        quorum, one = fresh("quorum", member.domain(0)), fresh("member", self.of(node).sort())
        return exists([quorum], and_(is_one(quorum), for_all_in([member(quorum, one)], [one], inside(one))))

    def _quorum(self, node: NodeType, least: Number) -> tuple[Any, Any]:
        """The sets of nodes, as a sort: who is a member, and which have at least so many.

        That two always meet is a fact if arithmetic shows it from the model's own expressions.
        """
        least = z3.simplify(term(least))
        if open_variables(least):
            # whether a set is a quorum would depend on what the formula goes through
            raise CannotEncode("it counts to a number that differs from one thing to the next")
        key = node, least.get_id()
        if key not in self._quorums:
            nodes, name = self.of(node).sort(), f"{node.describe()} {least.sexpr()}"
            sort = z3.DeclareSort(f"sets of {name}")
            member = z3.Function(f"in {name}", sort, nodes, z3.BoolSort())
            is_one = z3.Function(f"quorum {name}", sort, z3.BoolSort())
            self._quorums[key] = least, member, is_one
            p, one = fresh("quorum", sort), fresh("member", nodes)
            self.note(for_all([p, one], under(member(p, one), self.of(node).inside(one))), member)
            if self.sizes.sure(less(0, least)):
                self.note(for_all([p], under(is_one(p), exists([one], member(p, one)))), is_one)
            if self.sizes.sure(not_(less(self.sizes.size(node), least))):
                # all nodes together
                every = for_all([one], under(self.of(node).inside(one), member(p, one)))
                self.seldom[sort.name()] = truth(exists([p], and_(is_one(p), every)))
            for (other, _), (most, *others) in self._quorums.items():
                if other == node and self.sizes.sure(less(self.sizes.size(node), least + most)):
                    self._always_meet((member, is_one), tuple(others))
        _, member, is_one = self._quorums[key]
        return member, is_one

    def quorums(self) -> list[tuple[NodeType, Number, Any, Any]]:
        """Return the node type, the minimum size, and the member and quorum predicates of each sort of node sets."""
        return [(node, *quorum) for (node, _), quorum in self._quorums.items()]

    def _always_meet(self, *kinds: tuple[Any, Any]) -> None:
        """Note that two quorums of these kinds share a node."""
        (member, is_one), (member2, is_one2) = sorted(kinds, key=lambda kind: str(kind[0].name()))
        p, q, one = (fresh("both", sort) for sort in (member.domain(0), member2.domain(0), member.domain(1)))
        meet = exists([one], and_(member(p, one), member2(q, one)))
        self.note(for_all([p, q], under(and_(is_one(p), is_one2(q)), meet)), is_one, is_one2)

    def all_nodes(self, node: NodeType, inside: Callable[[Any], Truth]) -> Truth:
        """Whether something is true of all nodes."""
        one = fresh("node", self.of(node).sort())
        return for_all([one], under(self.of(node).inside(one), inside(one)))

    def node_of(self, variable: Any) -> NodeType | None:
        """The node type that a variable ranges over."""
        return self.nodes.get(variable.decl().name())
