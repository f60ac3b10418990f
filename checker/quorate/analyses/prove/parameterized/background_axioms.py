"""Background axioms of a parameterized proof: formulas that hold in every well-typed state, at every size."""

import hashlib
from collections.abc import Iterable, Sequence
from operator import itemgetter
from typing import Any

import z3

from quorate.analyses.prove.parameterized.symbolic_parameters import SymbolicParameters
from quorate.analyses.prove.parameterized.values import FormulaSymbols, canonical_vars, exists, for_all, free_variables
from quorate.language.types import NodeType, Type
from quorate.smt.terms import BoolTerm, implies, to_z3_bool


class AxiomStore:
    """The axioms about the sorts and uninterpreted functions in a model's formulas.

    Symbol names and axiom order do not depend on earlier queries, because renaming symbols can make z3 a thousand times
    slower on the same query.
    """

    def __init__(self, params: SymbolicParameters) -> None:
        self.params = params
        self._axioms: list[tuple[frozenset[str], Any]] = []
        self.node_types: dict[str, NodeType] = {}
        """The node type that each quantified variable ranges over, by variable name."""
        self.costly_axioms: dict[str, Any] = {}
        """Axioms that slow z3 down and are rarely needed, by the name of the sort that they constrain."""
        self._skolem_functions: dict[int, tuple[Any, Any]] = {}
        self._choice_functions: dict[tuple[int, str], tuple[Any, Any]] = {}
        self.opaque_types: dict[str, Type] = {}
        """The nested map, set and long sequence types that are encoded as uninterpreted sorts, by sort name."""
        self.abbreviations: dict[str, set[str]] = {}
        """The names of the symbols that occur in the definition of each function that abbreviates a set of nodes."""
        self._symbol_cache: dict[int, FormulaSymbols] = {}
        self._declared_names: set[str] = set()
        self._formula_by_name: dict[str, Any] = {}

    def symbols_of(self, formula: BoolTerm) -> FormulaSymbols:
        """Return the symbols of a formula. The result is cached, because a formula occurs in many queries."""
        term = to_z3_bool(formula)
        ast_id: int = term.get_id()
        if ast_id not in self._symbol_cache:
            self._symbol_cache[ast_id] = FormulaSymbols(term)
        return self._symbol_cache[ast_id]

    def symbol_names(self, formulas: Iterable[BoolTerm]) -> set[str]:
        return set().union(*(self.symbols_of(formula).names for formula in formulas))

    def model_symbols(self, formulas: Iterable[BoolTerm]) -> set[str]:
        """Return the names of the symbols in `formulas`, with each abbreviation replaced by the symbols it hides."""
        names = self.symbol_names(formulas)
        abbreviated = names & self.abbreviations.keys()
        return (names - abbreviated).union(*(self.abbreviations[name] for name in abbreviated))

    def unique_name(self, name: str, definition: Any) -> str:
        """Return `name`, a digest of the text of `definition`, with primes added if it already names another formula.

        Different formulas can have the same text, because free and bound variables are both named by position.
        """
        while not self._formula_by_name.setdefault(name, definition).eq(definition):
            name += "'"
        return name

    # -- axioms

    def add_axiom(self, axiom: BoolTerm, *functions: Any) -> None:
        """Record an axiom, to be included in every query that mentions all of `functions`."""
        if axiom is not True:
            self._axioms.append((frozenset(function.name() for function in functions), to_z3_bool(axiom)))

    def relevant_axioms(self, formulas: Sequence[BoolTerm], *, include_costly: bool = False) -> list[Any]:
        """Return the axioms about the symbols in `formulas`, transitively. `include_costly` adds the slow, rarely
        needed ones: the fixed or minimum size of a node type, and that all nodes form a quorum."""
        names, used, rest = self.symbol_names(formulas), [to_z3_bool(a) for a in self.params.assumptions], self._axioms
        while ready := [(sorted(needs), fact) for needs, fact in rest if needs <= names]:
            rest = [(needs, fact) for needs, fact in rest if not needs <= names]
            batch = [fact for _, fact in sorted(ready, key=itemgetter(0))]
            names |= self.symbol_names(batch)
            used += batch
        if include_costly:
            sorts: set[str] = set().union(*(self.symbols_of(formula).sorts for formula in (*formulas, *used)))
            used += [self.costly_axioms[name] for name in sorted(sorts & self.costly_axioms.keys())]
        return used

    def skolem_term(self, value: Any, claim: BoolTerm) -> Any:
        """Return a Skolem term for the variable `value` that satisfies `claim`. Equal claims share one function. The
        term depends on the claim's other free variables, and a solution must exist for all their values."""
        free, canonical = _canonical_claim(value, claim)
        if canonical.get_id() not in self._skolem_functions:
            name = self.unique_name(f"number {hashlib.sha256(canonical.sexpr().encode()).hexdigest()}", canonical)
            function = z3.Function(name, *(var.sort() for var in free), value.sort())
            # Keep the formula alive, so that z3 does not reuse its id.
            self._skolem_functions[canonical.get_id()] = canonical, function
            self.add_axiom(for_all(free, z3.substitute(to_z3_bool(claim), (value, function(*free)))), function)
        return self._skolem_functions[canonical.get_id()][1](*free)

    def skolem_definitions(self) -> list[tuple[Any, Any]]:
        """Return the defining claim and the function of each Skolem term. In a claim, variable 0 is the value."""
        return list(self._skolem_functions.values())

    def choice_term(self, value: Any, condition: BoolTerm, rule: str) -> Any:
        """Return a term for the variable `value` that satisfies `condition` if any value does (Hilbert's epsilon).

        `rule` names the way in which the model chooses among several such values. The solver does not know that way,
        so two terms share a function only if both their conditions and their rules are equal.
        """
        free, canonical = _canonical_claim(value, condition)
        # A condition that does not mention the variable does not determine its sort.
        rule = f"{rule} of {value.sort()}"
        key = canonical.get_id(), rule
        if key not in self._choice_functions:
            digest = hashlib.sha256(f"{rule} {canonical.sexpr()}".encode()).hexdigest()
            name = self.unique_name(f"choice {digest}", canonical)
            function = z3.Function(name, *(var.sort() for var in free), value.sort())
            self._choice_functions[key] = canonical, function
            is_satisfied = z3.substitute(to_z3_bool(condition), (value, function(*free)))
            self.add_axiom(for_all(free, implies(exists([value], condition), is_satisfied)), function)
        return self._choice_functions[key][1](*free)

    def choice_definitions(self) -> list[tuple[Any, Any]]:
        """Return the condition and the function of each choice term. In a condition, variable 0 is the value."""
        return list(self._choice_functions.values())

    def all_axioms(self) -> list[tuple[frozenset[str], BoolTerm]]:
        """Return every axiom that a query may assume, each with the names of the functions that it constrains."""
        general = (*self.params.assumptions, *self.costly_axioms.values())
        return [*((frozenset(), fact) for fact in general), *self._axioms]

    def register_function(self, name: str) -> bool:
        """Record a function name, and return True if it was not recorded before."""
        is_new = name not in self._declared_names
        self._declared_names.add(name)
        return is_new


def _canonical_claim(value: Any, claim: BoolTerm) -> tuple[list[Any], Any]:
    """Return a claim's free variables other than `value`, and the claim with all of them named by position."""
    free = [var for var in free_variables(claim) if not var.eq(value)]
    variables = [value, *free]
    return free, z3.substitute(to_z3_bool(claim), *zip(variables, canonical_vars(variables), strict=True))
