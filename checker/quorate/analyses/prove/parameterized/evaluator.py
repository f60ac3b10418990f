"""The evaluator of properties: expressions, comprehensions, and the statements of the helpers that they call."""

from collections.abc import Container, Iterator, Mapping, Sequence

import z3

from quorate.analyses.prove.parameterized import refusals
from quorate.analyses.prove.parameterized.cardinality import Count
from quorate.analyses.prove.parameterized.comprehensions import ComprehensionEvaluator, combinations_in
from quorate.analyses.prove.parameterized.extrema import first_element, has_no_element
from quorate.analyses.prove.parameterized.loops import require_order_independence
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.unordered_comprehensions import UnorderedList
from quorate.analyses.prove.parameterized.unrolling import with_unrolling
from quorate.analyses.prove.parameterized.values import Value
from quorate.compiler import ir
from quorate.compiler.accumulating_loops import as_accumulation
from quorate.compiler.ir_walk import locals_read_outside
from quorate.compiler.search_loops import SearchLoop, as_search
from quorate.smt.terms import BoolTerm, not_, to_z3_bool
from quorate.smt.values import CannotEncode


class ParameterizedEvaluator(ComprehensionEvaluator):
    """An evaluator of code that writes only locals. A loop of unbounded length must be a search or an accumulation."""

    def __init__(self, theory: ModelTheory, system: ir.System, states: Sequence[list[Value]]) -> None:
        super().__init__(theory, system, states)
        self._defined_if: dict[int, z3.BoolRef] = {}
        """The path condition of each local whose assignments all had the same one."""

    def exec_block(self, body: tuple[ir.Statement, ...]) -> None:
        if self._root is None:
            with self._rooted_at(body):
                self.exec_block(body)
            return
        depth = len(self.path)
        for statement in body:
            self.exec_statement(statement)
            if any(condition is False for condition in self.path[depth:]):
                # Every path has jumped away, as after `if self.flag: return`. The rest need not be encodable.
                return

    def exec_statement(self, node: ir.Statement) -> None:
        match node:
            case ir.Assign(slot, value):
                self._assign(slot, self.evaluate(value))
            case ir.For():
                try:
                    self._exec_for(node)
                except CannotEncode as error:
                    error.locate(node.site)
                    raise
            case _:
                super().exec_statement(node)

    def _assign(self, slot: int, new: Value) -> None:
        live = self.path_condition()
        if slot not in self.locals:
            self._defined_if[slot] = to_z3_bool(live)
        elif live is not True:
            # A choice would lose the structure of a sorted list or a count. It is needless on the local's only path.
            is_only_path = slot in self._defined_if and self._defined_if[slot].eq(to_z3_bool(live))
            if not (is_only_path and isinstance(new, UnorderedList | Count)):
                new = self.choose(live, new, self.locals[slot])
            if not is_only_path:
                self._defined_if.pop(slot, None)
        else:
            self._defined_if.pop(slot, None)
        self.locals[slot] = new

    def _exec_for(self, loop: ir.For) -> None:
        # A helper's result is not bound yet, but it is read after the loop.
        read_outside = locals_read_outside(self._root, loop)
        outer_slots = self.locals.keys() | read_outside
        search = as_search(loop, outer_slots)
        quantifier = None if search is None else search.as_quantifier()
        if quantifier is not None and combinations_in(loop.domain):
            # The pairs may have no encoding outside a quantifier.
            self.exec_statement(quantifier)
        elif self._can_unroll(loop.domain):
            self.exec_loop(loop)
        elif quantifier is not None:
            self.exec_statement(quantifier)
        elif search is not None:
            self._exec_first_match(search, outer_slots)
        elif accumulation := as_accumulation(loop, outer_slots):
            self.evaluate(accumulation.checks)
            self.exec_block(accumulation.updates)
        else:
            require_order_independence(loop, self.locals.keys())
            self.exec_loop(loop)

    def _exec_first_match(self, search: SearchLoop, outer_slots: Container[int]) -> None:
        """Run only the first iteration that ends the loop, if there is one."""
        loop = search.loop
        clause = ir.Loop(loop.slot, loop.domain, (), (search.matches,))
        matches = self.unordered_list((clause,), ir.Local(loop.domain.type, loop.slot))
        is_found = not_(has_no_element(matches.shapes))
        if is_found is not False:
            self.locals[loop.slot] = first_element(self.theory, matches)
            self.exec_branch(is_found, (ir.Block(loop.label, loop.body),), ())
            # If the loop runs again, its temporaries must not pass for locals that were bound before it.
            self.locals = {slot: value for slot, value in self.locals.items() if slot in outer_slots}

    def _can_unroll(self, domain: ir.Domain) -> bool:
        outer_locals = dict(self.locals)
        is_finite = not any(variables for variables, *_ in self._domain_shapes(domain))
        # The domain is evaluated again, and the locals of its helpers must then be unbound.
        self.locals = outer_locals
        return is_finite and self._orders[id(domain)].is_fixed

    def iter_domain(self, domain: ir.Domain) -> Iterator[tuple[BoolTerm, Value]]:
        """Unroll a loop into the guard and item of each iteration, or raise CannotEncode."""
        for variables, guard, item, copies in self._domain_shapes(domain):
            if variables:
                raise refusals.LOOP_IN_PROPERTY.error()
            if not self._orders[id(domain)].is_fixed:
                raise refusals.LIST_ORDER.error()
            if not isinstance(copies, int) or copies != 1:
                raise refusals.LOOP_OVER_BAG.error()
            yield guard, item


def evaluate_condition(
    theory: ModelTheory,
    system: ir.System,
    states: Sequence[list[Value]],
    condition: ir.Expr,
    bindings: Mapping[int, Value] | None = None,
) -> tuple[BoolTerm, Sequence[tuple[int, BoolTerm]]]:
    """Return the value of a condition, and the site and condition of each way in which its evaluation may fail.

    `bindings` has the values of its free locals, by slot.
    """

    def encode(unrolls: bool) -> tuple[BoolTerm, Sequence[tuple[int, BoolTerm]]]:
        evaluator = ParameterizedEvaluator(theory, system, states)
        evaluator.unrolls = unrolls
        evaluator.locals.update(bindings or {})
        return evaluator.evaluate(condition), evaluator.faults

    return with_unrolling(encode)
