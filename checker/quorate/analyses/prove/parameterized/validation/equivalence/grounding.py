"""Expansion of parameterized formulas over the symbolic state of one instance. The result has no quantifiers.

This is the symbolic counterpart of `FiniteStructure`. Counts, quorums, majorities and extrema get their intended
meaning, not that of their axioms.
"""

import functools
from collections.abc import Collection, Mapping
from typing import Any

from quorate.analyses.prove.parameterized.scalar_encodings import CONTENTS_PREFIX
from quorate.analyses.prove.parameterized.validation.equivalence.circuits import (
    Bit,
    NodeSet,
    OpaqueValue,
    Symbolic,
    all_of,
    any_of,
    apply_builtin,
    both,
    cases_of,
    equal,
    first_of,
    is_listable,
    lift,
    negate,
    one_if,
    select,
    total,
)
from quorate.analyses.prove.parameterized.validation.equivalence.correspondence import (
    Correspondence,
    NestedCollection,
)
from quorate.analyses.prove.parameterized.validation.equivalence.quantifiers import QuantifierExpander
from quorate.analyses.prove.parameterized.validation.equivalence.tables import Tables
from quorate.analyses.prove.parameterized.validation.evaluator import Environment, SampleUndecided, equated_terms
from quorate.analyses.prove.parameterized.validation.structure import ABSTRACTED_PREFIX
from quorate.analyses.prove.parameterized.validation.terms import TermNode
from quorate.host.deadline import check_deadline
from quorate.smt.type_encodings import all_values, encoder_for

ZERO = TermNode("literal", data=0)


class MissingVariable(Exception):  # noqa: N818 - a request, not an error
    """Raised when a formula reads the state variable `index`, although its code does not."""

    def __init__(self, index: int) -> None:
        super().__init__(index)
        self.index = index


class Grounder(QuantifierExpander):
    """An evaluator of `TermNode`s, in which `tables` interprets the functions of the state and the arguments.

    `guesses` has the truth values of the conditions that the encoder abstracts away, as in `truth_assignments`.
    `variable_of` has the state variable that each function encodes. Reading one without a table raises MissingVariable.
    """

    def __init__(
        self, correspondence: Correspondence, tables: Tables, guesses: dict[str, bool], variable_of: Mapping[str, int]
    ) -> None:
        self.correspondence = correspondence
        self.structure = correspondence.structure
        self.tables = tables
        self.guesses = guesses
        self.has_open_choice = False
        """True if a choice term had several candidates. It takes the first that fits, which Python need not."""
        self.contradictions: list[Bit] = []
        """For each extremum, the condition that no number satisfies its definition. Its axiom would prove anything."""
        self._variable_of = variable_of
        self._memo: dict[Any, Symbolic] = {}
        self._domains: dict[str, list[Symbolic]] = {}

    def evaluate(self, term: TermNode, env: Environment = ()) -> Symbolic:
        if term.op == "variable":
            return env[-1 - term.data]
        if term.op == "literal":
            return term.data
        key = (term, *[env[position] for position in _positions(term.free)])
        if key not in self._memo:
            self._memo[key] = self._evaluate_uncached(term, env)
        return self._memo[key]

    def _evaluate_uncached(self, term: TermNode, env: Environment) -> Symbolic:
        check_deadline()
        args = term.args
        match term.op:
            case "apply":
                key = term.data, tuple([self.evaluate(arg, env) for arg in args])
                if key not in self._memo:
                    self._memo[key] = self._apply(*key)
                return self._memo[key]
            case "and":
                return all_of(self.evaluate(arg, env) for arg in args)
            case "or":
                return any_of(self.evaluate(arg, env) for arg in args)
            case "not":
                return negate(self.evaluate(args[0], env))
            case "if":
                test = self.evaluate(args[0], env)
                if isinstance(test, bool):
                    return self.evaluate(args[1 if test else 2], env)
                return select([(test, self.evaluate(args[1], env)), (negate(test), self.evaluate(args[2], env))])
            case "exists":
                return any_of(self.evaluate(args[0], inner) for inner in self.instances(term.data, args[0], True, env))
            case "forall":
                return all_of(self.evaluate(args[0], inner) for inner in self.instances(term.data, args[0], False, env))
        return apply_builtin(term.op, [self.evaluate(arg, env) for arg in args])

    # -- sorts

    def domain(self, sort: str) -> Collection[Symbolic]:
        if sort not in self._domains:
            self._domains[sort] = self._enumerate_sort(sort)
        return self._domains[sort]

    def _enumerate_sort(self, sort: str) -> list[Symbolic]:
        if (general := self.structure.theory.opaque_types.get(sort)) is not None:
            kind = self._concrete_type(sort)
            return [self.correspondence.nested_collection(general, kind, value) for value in all_values(kind)]
        values, is_complete = self.structure.domain(sort)
        if not is_complete:
            raise SampleUndecided(f"{sort} has too many values")
        if not isinstance(all_nodes := next(iter(values)), frozenset):
            return list(values)
        # The sets of nodes are listed from the largest down.
        return [NodeSet(tuple(node in nodes for node in range(len(all_nodes)))) for nodes in values]

    def _concrete_type(self, sort: str) -> Any:
        if sort not in self.structure.types:
            raise SampleUndecided(f"no declaration has the type {sort}")
        return self.structure.types[sort]

    def support(self, term: TermNode, env: Environment, unbound: int) -> list[tuple[Symbolic, ...]] | None:
        name = term.data
        if self.structure.definitions.get(name, ("",))[0] == "member" and not term.args[0].free & unbound:
            nodes = self.evaluate(term.args[0], env)
            return [(nodes, node) for node, is_member in enumerate(nodes.members) if is_member is not False]
        if name not in self.structure.sparse:
            return None
        if not name.startswith(CONTENTS_PREFIX):
            self._require_table(name)
            return [keys for keys, _, _ in self.tables[name].rows] if name in self.tables else []
        if term.args[0].free & unbound:
            return None
        collection = self.evaluate(term.args[0], env)
        if not isinstance(collection, NestedCollection):
            return None
        return [(collection, *keys) for keys, _, _ in collection.tables[name].rows]

    # -- uninterpreted functions

    def _apply(self, name: str, arguments: tuple[Symbolic, ...]) -> Symbolic:
        if name in self.tables:
            return self.tables[name].lookup(arguments)
        self._require_table(name)
        if name in self.structure.definitions:
            return self._define(name, arguments)
        if name.startswith(ABSTRACTED_PREFIX):
            return self.guesses.setdefault(name, True)
        if name.startswith(CONTENTS_PREFIX):
            return lift(lambda collection: _contents(collection, name, arguments[1:]), arguments[:1])
        return self.structure.default_value(name, has_arguments=bool(arguments))

    def _require_table(self, name: str) -> None:
        if name in self._variable_of and name not in self.tables:
            raise MissingVariable(self._variable_of[name])

    def _define(self, name: str, arguments: tuple[Symbolic, ...]) -> Symbolic:
        """Evaluate a symbol of `FiniteStructure.definitions`."""
        meaning, data, body = self.structure.definitions[name]
        match meaning:
            case "member":
                nodes, node = arguments
                return any_of(both(equal(node, rank), is_member) for rank, is_member in enumerate(nodes.members))
            case "quorum":
                return apply_builtin(">=", [total(map(one_if, arguments[0].members)), self.evaluate(body)])
            case "majority":
                group, voters = (nodes.members for nodes in arguments)
                votes = total(map(one_if, map(both, group, voters)))
                return apply_builtin(">", [apply_builtin("*", [2, votes]), total(map(one_if, voters))])
            case "set":
                return NodeSet(tuple(self.evaluate(body, (*arguments, node)) for node in range(self.evaluate(data))))
            case "sum":
                return self._total(data[1:], body, is_count=data[0])
            case "skolem" if data == "Int":
                return self._extremum(body, arguments)
            case "skolem":
                return _DescribedCollection(self, body, arguments)
            case "choice":
                return self._choose(data, body, arguments)
        raise NotImplementedError(meaning)

    def _total(self, sorts: tuple[str, ...], summand: TermNode, *, is_count: bool) -> Symbolic:
        is_counted = summand if is_count else TermNode("distinct", (summand, ZERO))
        visited: list[Environment] = []
        summands = []
        for env in dict.fromkeys(self.instances(sorts, is_counted, True, ())):
            value = self.evaluate(summand, env)
            if value is False or value == 0:
                continue
            # Two slots of a bag may hold the same element, which must be counted once.
            is_new = negate(any_of(all_of(map(equal, env, other)) for other in visited))
            summands.append(first_of([(is_new, one_if(value) if is_count else value)], 0))
            visited.append(env)
        return total(summands)

    def _extremum(self, claim: TermNode, arguments: tuple[Symbolic, ...]) -> Symbolic:
        candidates: dict[Symbolic, None] = {0: None}
        for term, env in equated_terms(claim, (*arguments, None), self.instances):
            value = self.evaluate(term, env)
            candidates |= dict.fromkeys(dict(cases_of(value)) if is_listable(value) else [value])
        options = [(self.evaluate(claim, (*arguments, value)), value) for value in candidates]
        self.contradictions.append(negate(any_of(satisfies for satisfies, _ in options)))
        return first_of(options, 0)

    def _choose(self, sort: str, condition: TermNode, arguments: tuple[Symbolic, ...]) -> Symbolic:
        """Return the first value that satisfies `condition`, as Python does for nodes and numbers."""
        candidates = [env[-1] for env in self.instances((sort,), condition, True, arguments)]
        self.has_open_choice |= len(candidates) > 1
        options = ((self.evaluate(condition, (*arguments, value)), value) for value in candidates)
        return first_of(options, candidates[0] if candidates else self._any_value(sort))

    def _any_value(self, sort: str) -> Symbolic:
        general = self.structure.theory.opaque_types.get(sort)
        if general is None:
            return 0 if sort == "Int" else next(iter(self.domain(sort)))
        kind = self._concrete_type(sort)
        return self.correspondence.nested_collection(general, kind, encoder_for(kind).zero())


class _DescribedCollection(OpaqueValue):
    """The one collection that satisfies `claim`. It is never built, because it is only the key of a lookup."""

    def __init__(self, grounder: Grounder, claim: TermNode, arguments: Environment) -> None:
        self._grounder = grounder
        self._claim = claim
        self._arguments = arguments

    def equals(self, other: OpaqueValue) -> Bit:
        is_described: Bit = self._grounder.evaluate(self._claim, (*self._arguments, other))
        return is_described


def _contents(collection: OpaqueValue, name: str, keys: tuple[Symbolic, ...]) -> Symbolic:
    if not isinstance(collection, NestedCollection):
        raise SampleUndecided("a formula reads a collection that is known only by its description")
    return collection.tables[name].lookup(keys)


@functools.cache
def _positions(variables: int) -> tuple[int, ...]:
    """Return the positions in an environment of the variables in a bit mask."""
    return tuple(-1 - index for index in range(variables.bit_length()) if variables >> index & 1)
