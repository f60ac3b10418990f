"""Sets of nodes as terms of an uninterpreted sort, and the axioms about a majority of such a set.

"`group` has a majority of `voters`" is the atom `majority(group, voters)`. Each set expression becomes a function of
the terms that it reads, so a set that a step leaves unchanged is the same term before and after the step.
"""

import hashlib
from collections.abc import Sequence
from typing import Any

import z3

from quorate.analyses.prove.parameterized.instantiation_hints import is_plain_read, trigger_marker
from quorate.analyses.prove.parameterized.scalar_encodings import EncodingRegistry
from quorate.analyses.prove.parameterized.values import (
    canonical_vars,
    exists,
    find_symbols,
    for_all_matching,
    fresh_var,
)
from quorate.language.types import NodeType
from quorate.smt.terms import BoolTerm, and_, implies, not_, or_, to_z3_bool


class NodeSets:
    """The sort of all sets of one node type, with its predicates `member(set, node)` and `majority(group, voters)`."""

    def __init__(self, theory: EncodingRegistry, node: NodeType) -> None:
        self.theory, self.node = theory, node
        self.element = fresh_var("element", theory.encoding(node).sort())
        """The variable of a membership condition."""
        self.sort = z3.DeclareSort(f"subsets of {node.describe()}")
        self.member = z3.Function(f"member of {node.describe()}", self.sort, self.element.sort(), z3.BoolSort())
        self.majority = z3.Function(f"majority of {node.describe()}", self.sort, self.sort, z3.BoolSort())
        self.definitions: dict[str, tuple[list[Any], Any]] = {}
        """The parameters and the membership condition of each function that returns a set, by name."""
        for axiom in (self._intersection_axiom(), self._monotonicity_axiom(), self._unanimity_axiom()):
            theory.add_axiom(axiom, self.majority)

    # -- terms

    def term(self, condition: BoolTerm) -> Any:
        """Return the set of the nodes that satisfy `condition`, a formula over `element`."""
        return self._lift_branches(to_z3_bool(condition), {})

    def _lift_branches(self, condition: Any, cache: dict[int, tuple[Any, Any]]) -> Any:
        """Return a set as an if-then-else over simpler sets, one of which is usually the set before a write."""
        if condition.get_id() not in cache:
            if (branches := self._split(condition)) is None:
                term = self._apply_definition(condition)
            else:
                test, *cases = map(to_z3_bool, branches)
                term = z3.If(test, *(self._lift_branches(case, cache) for case in cases))
            # Keep the formula alive, so that z3 does not reuse its id.
            cache[condition.get_id()] = condition, term
        return cache[condition.get_id()][1]

    def _split(self, condition: Any) -> Sequence[BoolTerm] | None:
        """Return (test, then, otherwise) if the condition branches on a test that is the same for all nodes."""
        if z3.is_app_of(condition, z3.Z3_OP_ITE):
            return None if self._reads_element(condition.arg(0)) else list(condition.children())
        if not (z3.is_and(condition) or z3.is_or(condition)):
            return None
        tests = [part for part in condition.children() if not self._reads_element(part)]
        rest = [part for part in condition.children() if self._reads_element(part)]
        if not tests:
            return None
        return (and_(*tests), and_(*rest), False) if z3.is_and(condition) else (or_(*tests), True, or_(*rest))

    def _reads_element(self, term: Any) -> bool:
        return self.element.decl().name() in find_symbols(term)

    def _apply_definition(self, condition: Any) -> Any:
        """Return a set as a function application. Conditions that differ only in their arguments share the function."""
        arguments = _independent_subterms(condition, self.element)
        parameters = [fresh_var("argument", argument.sort()) for argument in arguments]
        body = z3.substitute(condition, *zip(arguments, parameters, strict=True))
        variables = [self.element, *parameters]
        canonical = z3.substitute(body, *zip(variables, canonical_vars(variables), strict=True))
        digest = hashlib.sha256(canonical.sexpr().encode()).hexdigest()[:16]
        name = self.theory.unique_name(f"set of {self.node.describe()} {digest}", canonical)
        function = z3.Function(name, *(parameter.sort() for parameter in parameters), self.sort)
        if name not in self.definitions:
            self.definitions[name] = parameters, body
            self.theory.abbreviations[name] = self.theory.model_symbols([body]) - find_symbols(*variables).keys()
            self.theory.add_axiom(self._membership_axiom(function(*parameters), parameters, body), function)
            if is_plain_read(body, self.element):
                self._mark_positions(function, parameters)
        return function(*arguments)

    def _mark_positions(self, function: Any, parameters: list[Any]) -> None:
        """Make the integer subscripts of a stored set, such as its log index, candidates for instantiation. A lemma
        that compares stored sets reads them only under an inner quantifier, and so has no trigger of its own."""
        if markers := [trigger_marker(parameter) for parameter in parameters if z3.is_int(parameter)]:
            self.theory.add_axiom(for_all_matching([[function(*parameters)]], parameters, and_(*markers)), function)

    # -- axioms, none of which creates a set, so that they cannot trigger each other without end

    def _membership_axiom(self, nodes: Any, parameters: list[Any], condition: Any) -> BoolTerm:
        """Return the axiom that the set `nodes` consists of the nodes that satisfy `condition`."""
        is_member = self.member(nodes, self.element)
        patterns = [[is_member]]
        if is_plain_read(condition, self.element):
            patterns.append([nodes, condition] if parameters else [condition])
        is_node = self.theory.encoding(self.node).in_range(self.element)
        return for_all_matching(patterns, [*parameters, self.element], is_member == and_(is_node, condition))

    def _intersection_axiom(self) -> BoolTerm:
        """Return the axiom that majorities of two sets share a node, unless the sets differ in two nodes or more.
        Applied to one majority twice, it states that a majority is not empty."""
        sets = group, voters, group2, voters2 = [fresh_var("set", self.sort) for _ in range(4)]
        majorities = [self.majority(group, voters), self.majority(group2, voters2)]
        n = self.element
        intersect = exists([n], and_(*(self.member(nodes, n) for nodes in sets)))
        # z3 tries the first disjunct first. Its witnesses trigger no lemma about the groups.
        claim = or_(self._differ_twice(voters, voters2), intersect)
        return for_all_matching([majorities], sets, implies(and_(*majorities), claim))

    def _monotonicity_axiom(self) -> BoolTerm:
        """Return the axiom that a majority of a set has a voter that a non-majority of an equal set lacks."""
        sets = group, voters, group2, voters2 = [fresh_var("set", self.sort) for _ in range(4)]
        first, second = self.majority(group, voters), self.majority(group2, voters2)
        n = self.element
        has_more = exists([n], and_(self.member(voters, n), self.member(group, n), not_(self.member(group2, n))))
        claim = or_(exists([n], self._differ_at(voters, voters2, n)), has_more)
        return for_all_matching([[first, second]], sets, implies(and_(first, not_(second)), claim))

    def _unanimity_axiom(self) -> BoolTerm:
        """Return the axiom that a group with all members of a nonempty set, such as a singleton, is a majority."""
        group, voters = fresh_var("set", self.sort), fresh_var("set", self.sort)
        voter, n = fresh_var("voter", self.element.sort()), self.element
        is_majority, is_voter = self.majority(group, voters), self.member(voters, voter)
        lacks_voter = exists([n], and_(self.member(voters, n), not_(self.member(group, n))))
        patterns = [[is_majority, is_voter], [is_majority, trigger_marker(voter)]]
        return for_all_matching(patterns, [group, voters, voter], or_(is_majority, not_(is_voter), lacks_voter))

    def _differ_at(self, a: Any, b: Any, node: Any) -> BoolTerm:
        in_a, in_b = self.member(a, node), self.member(b, node)
        return or_(and_(in_a, not_(in_b)), and_(in_b, not_(in_a)))

    def _differ_twice(self, a: Any, b: Any) -> BoolTerm:
        x, y = fresh_var("one", self.element.sort()), fresh_var("other", self.element.sort())
        return exists([x], and_(self._differ_at(a, b, x), exists([y], and_(self._differ_at(a, b, y), not_(x == y)))))


def _independent_subterms(formula: Any, variable: Any) -> list[Any]:
    """Return the maximal quantifier-free subterms that depend neither on `variable` nor on a bound variable, from left
    to right. Literals are left out, because a variable in place of a factor would make arithmetic nonlinear."""
    is_independent: dict[int, bool] = {}
    maximal: dict[int, Any] = {}

    def collect(terms: Sequence[Any]) -> None:
        maximal.update((term.get_id(), term) for term in terms if is_independent[term.get_id()] and find_symbols(term))

    def visit(term: Any) -> bool:
        if term.get_id() not in is_independent:
            parts = term.children()
            results = [visit(part) for part in parts]
            is_independent[term.get_id()] = all(results) and z3.is_app(term) and not term.eq(variable)
            if not is_independent[term.get_id()]:
                collect(parts)
        return is_independent[term.get_id()]

    visit(formula)
    collect([formula])
    return list(maximal.values())
