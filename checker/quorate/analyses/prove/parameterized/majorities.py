"""Recognition of comparisons between counts that test for a majority of a set of nodes."""

import functools
from typing import Any

import z3

from quorate.analyses.prove.parameterized.cardinality import CountExpr, HalvedCount, as_node_count, count_to_term
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.values import conjuncts, free_variables, fresh_var, substitute
from quorate.smt.terms import BoolTerm, and_, int_lt, not_, or_, to_z3_bool

Count = CountExpr | HalvedCount


def compare_as_majority(theory: ModelTheory, operator: str, a: Count, b: Count) -> BoolTerm | None:
    """Encode a comparison of the size of a subset with half the size of its set, or return None for any other
    comparison. `operator` is `lt`, `le`, `eq`, `ge` or `gt`."""
    match operator:
        case "gt":
            return _exceeds(theory, a, b)
        case "ge":
            return _exceeds(theory, a.plus(1), b)
        case "lt":
            return _exceeds(theory, b, a)
        case "le":
            return _exceeds(theory, b.plus(1), a)
    at_least, at_most = _exceeds(theory, a.plus(1), b), _exceeds(theory, b.plus(1), a)
    return None if at_least is None or at_most is None else and_(at_least, at_most)


def _exceeds(theory: ModelTheory, a: Count, b: Count) -> BoolTerm | None:
    """Encode `a > b`, or return None if it is not a test for a majority."""
    if isinstance(a, HalvedCount):
        return None if isinstance(b, HalvedCount) else _negate(_exceeds(theory, b.plus(1), a))
    if isinstance(b, HalvedCount):
        # For integers, a > n // 2 if and only if 2 * a > n.
        return _exceeds(theory, a.scaled(2), b.count)
    if (a.factor, b.factor) == (1, 2):
        return _negate(_exceeds(theory, b.plus(1), a))
    if (a.factor, b.factor) != (2, 1) or a.offset - b.offset not in (0, 1):
        return None
    test = _encode_majority(theory, a, b, allows_tie=a.offset > b.offset)
    if test is not None and _is_closed(a) and _is_closed(b):
        # Built on demand, because each sum adds axioms.
        theory.define_by_counting(test, functools.cache(lambda: _counting_axiom(theory, test, a, b)))
    return test


def _counting_axiom(theory: ModelTheory, test: Any, a: CountExpr, b: CountExpr) -> Any:
    """Return the axiom that the test for a majority is equivalent to `a > b` on abstract sums."""
    return test == to_z3_bool(int_lt(count_to_term(theory, b), count_to_term(theory, a)))


def _is_closed(count: CountExpr) -> bool:
    """Return True if a count of nodes depends on no outer bound variable, and so can be an integer constant."""
    [([node], guard, _)] = count.groups
    return all(variable.eq(node) for variable in free_variables(guard))


def _negate(formula: BoolTerm | None) -> BoolTerm | None:
    return None if formula is None else not_(formula)


def _encode_majority(theory: ModelTheory, part: CountExpr, whole: CountExpr, *, allows_tie: bool) -> BoolTerm | None:
    """Encode that `part` counts more than half of the nodes that `whole` counts, or at least half if `allows_tie`.
    Return None unless the membership condition of `part` includes that of `whole`."""
    (node, in_part), (other, in_whole) = as_node_count(theory, part), as_node_count(theory, whole)
    if node is None or node != other:
        return None
    n = fresh_var("node", theory.encoding(node).sort())
    is_node = _conjuncts_by_id(theory.encoding(node).in_range(n), n)
    counted, required = _conjuncts_by_id(in_part(n), n), _conjuncts_by_id(in_whole(n), n)
    # Constant folding leaves no other conjunct if the group is empty, as it often is in an initial state.
    is_empty = any(map(z3.is_false, counted.values()))
    if not is_empty and not required.keys() <= counted.keys():
        return None
    sets = theory.node_sets(node)
    in_voters = and_(*(term for key, term in required.items() if key not in is_node))
    in_group = and_(*(term for key, term in counted.items() if key not in required))
    in_voters, in_group = substitute((in_voters, in_group), [(n, sets.element)])
    if allows_tie:
        # A group has at least half if and only if the other voters are not a majority.
        return not_(sets.majority(sets.term(not_(in_group)), sets.term(in_voters)))
    return sets.majority(sets.term(in_group), sets.term(in_voters))


def _conjuncts_by_id(condition: BoolTerm, node: Any) -> dict[int, Any]:
    """Return the conjuncts of a condition on `node`, by their z3 id."""
    simplified = _inline_comprehensions(to_z3_bool(condition), node, {})
    return {term.get_id(): term for term in conjuncts(simplified)}


def _inline_comprehensions(formula: Any, node: Any, cache: dict[int, tuple[Any, Any]]) -> Any:
    """Rewrite the membership test of a comprehension, "some `j` satisfies `p(j)` and is `node`", to `p(node)`."""
    if formula.get_id() in cache:
        return cache[formula.get_id()][1]
    result = formula
    if z3.is_quantifier(formula):
        if formula.is_exists() and formula.num_vars() == 1 and formula.var_sort(0) == node.sort():
            equation = z3.Var(0, node.sort()) == node
            parts = list(conjuncts(formula.body()))
            others = [part for part in parts if not part.eq(equation)]
            if len(others) < len(parts):
                result = _inline_comprehensions(z3.substitute_vars(to_z3_bool(and_(*others)), node), node, cache)
    elif z3.is_and(formula) or z3.is_or(formula):
        combine = and_ if z3.is_and(formula) else or_
        result = combine(*(_inline_comprehensions(part, node, cache) for part in formula.children()))
    elif z3.is_not(formula) or z3.is_app_of(formula, z3.Z3_OP_ITE):
        result = formula.decl()(*(_inline_comprehensions(part, node, cache) for part in formula.children()))
    # Keep the formula alive, so that z3 does not reuse its id.
    cache[formula.get_id()] = formula, result
    return result
