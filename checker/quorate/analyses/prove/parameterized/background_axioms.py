"""What is true of every real state, for any number of nodes, beside what a formula says."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence
from operator import itemgetter
from typing import Any

import z3

from quorate.analyses.prove.parameterized.symbolic_parameters import Sizes
from quorate.analyses.prove.parameterized.values import Mentioned, for_all, numbered, open_variables
from quorate.language.types import NodeType, Type
from quorate.smt.terms import Truth, truth


class Facts:
    """What is known of the sorts and functions that a model's formulas speak of.

    No name and no order of facts depends on what was asked before: z3 may take a thousand times as long for the same
    question under other names.
    """

    def __init__(self, sizes: Sizes) -> None:
        self.sizes = sizes
        self._facts: list[tuple[frozenset[str], Any]] = []
        self.nodes: dict[str, NodeType] = {}
        """The node types that variables range over, by the names of the variables."""
        self.seldom: dict[str, Any] = {}
        """Facts that take z3 long, and are needed seldom, by the names of the sorts that they are about."""
        self._described: dict[int, tuple[Any, Any]] = {}
        self.wholes: dict[str, Type] = {}
        """The types of maps, sets and long sequences that are parts of something, by the names of their sorts."""
        self._mentioned: dict[int, Mentioned] = {}
        self._seen: set[str] = set()

    def mentioned(self, formula: Truth) -> Mentioned:
        """What a formula mentions. Each is looked through once, for it is part of many questions."""
        term = truth(formula)
        number: int = term.get_id()
        if number not in self._mentioned:
            self._mentioned[number] = Mentioned(term)
        return self._mentioned[number]

    def names(self, formulas: Iterable[Truth]) -> set[str]:
        """The names of the unknown functions and constants in some formulas."""
        return set().union(*(self.mentioned(formula).names for formula in formulas))

    # -- facts, which are true of every real state, for any number of nodes

    def note(self, fact: Truth, *about: Any) -> None:
        """Keep a fact about some functions."""
        if fact is not True:
            self._facts.append((frozenset(function.name() for function in about), truth(fact)))

    def facts(self, formulas: Sequence[Truth], *, counted: bool = False) -> list[Any]:
        """The facts about the functions that formulas speak of, and about those that these facts bring in.

        With `counted` also that there are two nodes and no others, where a model says so, and that all nodes together
        are a quorum: that is seldom needed, and takes z3 long.
        """
        known, found, left = self.names(formulas), [truth(one) for one in self.sizes.assumptions], self._facts
        while due := [(sorted(about), fact) for about, fact in left if about <= known]:
            left = [(about, fact) for about, fact in left if not about <= known]
            facts = [fact for _, fact in sorted(due, key=itemgetter(0))]
            known |= self.names(facts)
            found += facts
        if counted:
            sorts: set[str] = set().union(*(self.mentioned(one).sorts for one in (*formulas, *found)))
            found += [self.seldom[name] for name in sorted(sorts & self.seldom.keys())]
        return found

    def described(self, value: Any, claim: Truth) -> Any:
        """A new number, for a variable of which something is known. There must be one whatever the other variables are
        that are not bound yet: it depends on all of them. The same description gives the same number."""
        around = [one for one in open_variables(claim) if not one.eq(value)]
        same = z3.substitute(truth(claim), *zip([value, *around], numbered([value, *around]), strict=True))
        if same.get_id() not in self._described:
            name = f"number {hashlib.sha256(same.sexpr().encode()).hexdigest()}"
            function = z3.Function(name, *(one.sort() for one in around), value.sort())
            # the formula is kept, so that no other gets its number
            self._described[same.get_id()] = same, function
            self.note(for_all(around, z3.substitute(truth(claim), (value, function(*around)))), function)
        return self._described[same.get_id()][1](*around)

    def descriptions(self) -> list[tuple[Any, Any]]:
        """Return the claim and the function of each described value. In a claim, variable 0 is the value."""
        return list(self._described.values())

    def axioms(self) -> list[tuple[frozenset[str], Truth]]:
        """Return all facts that a query may assume, each with the names of the functions that it constrains."""
        general = (*self.sizes.assumptions, *self.seldom.values())
        return [*((frozenset(), fact) for fact in general), *self._facts]

    def is_new(self, name: str) -> bool:
        """True if a function was not asked about before."""
        is_new = name not in self._seen
        self._seen.add(name)
        return is_new
