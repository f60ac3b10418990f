"""The search for every construct in an action or property that a parameterized proof cannot encode.

The encoder stops at the first one. This executor records it, lets an unknown value stand for the result, and goes on.
Its formulas are discarded.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Any

import z3

from quorate.analyses.prove.parameterized.model_formulas import ModelFormulas
from quorate.analyses.prove.parameterized.refusals import refusal_diagnostic
from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.statements import ParameterizedExecutor, execute_action
from quorate.analyses.prove.parameterized.values import Value
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.search_loops import assigned_slots
from quorate.data.errors import Diagnostic
from quorate.language.types import Type
from quorate.smt.encoding import unsupported_diagnostic
from quorate.smt.values import CannotEncode

Part = ir.ActionIR | ir.PropertyIR


def find_blockers(formulas: ModelFormulas, part: Part) -> list[Diagnostic]:
    """Return a diagnostic for each construct of `part` that has no encoding or a weak one, in order of execution."""
    blockers, is_refused = _collect_blockers(formulas, part, unrolls=False)
    if not is_refused:
        return blockers
    remaining, is_still_refused = _collect_blockers(formulas, part, unrolls=True)
    return min(blockers, remaining, key=len) if is_still_refused else remaining


def _collect_blockers(formulas: ModelFormulas, part: Part, *, unrolls: bool) -> tuple[list[Diagnostic], bool]:
    """Return the diagnostics of one attempt, and whether a construct has no encoding at all."""
    executor = _TolerantExecutor(formulas, part)
    executor.unrolls = unrolls
    with suppress(CannotEncode, z3.Z3Exception):
        if isinstance(part, ir.ActionIR):
            execute_action(executor, part)
        else:
            executor.evaluate(part.condition)
    diagnostics = []
    for error in executor.errors:
        if isinstance(error, _WeakEncoding):
            diagnostic = unsupported_diagnostic(error, formulas.system, part)
            diagnostics.append(replace(diagnostic, message=f"{part.name} evaluates a {error}"))
        else:
            diagnostics.append(refusal_diagnostic(error, formulas.system, part))
    is_refused = not all(isinstance(error, _WeakEncoding) for error in executor.errors)
    return list(dict.fromkeys(diagnostics)), is_refused


def without_repeats(diagnostics: list[Diagnostic]) -> tuple[Diagnostic, ...]:
    """Report a construct once, although several actions may reach it through a helper."""
    first: dict[object, Diagnostic] = {}
    for diagnostic in diagnostics:
        has_place = diagnostic.span is not None and diagnostic.hint is not None
        first.setdefault((diagnostic.span, diagnostic.hint) if has_place else diagnostic, diagnostic)
    return tuple(first.values())


class _WeakEncoding(CannotEncode):
    """A construct that has an encoding, from which z3 can prove little."""


class _TolerantExecutor(ParameterizedExecutor):
    def __init__(self, formulas: ModelFormulas, part: Part) -> None:
        theory = ModelTheory(formulas.theory.params)
        theory.on_weak_encoding = lambda refusal: self._record(_WeakEncoding(refusal.construct, hint=refusal.hint))
        state = [theory.encoding(kind).unknown(name) for name, kind in formulas.system.variables]
        super().__init__(theory, formulas.system, [list(state), state], part.name, formulas.network_limits)
        self.errors: list[CannotEncode] = []
        self._local_types = part.locals
        self._enclosing: list[Any] = []

    def evaluate(self, node: ir.Expr) -> Value:
        is_encoded, value = self._attempt(node, super().evaluate)
        return value if is_encoded else self._unknown(node.type)

    def exec_statement(self, node: ir.Statement) -> None:
        is_encoded, _ = self._attempt(node, super().exec_statement)
        if is_encoded:
            return
        if isinstance(node, ir.For):
            # The loop may have been refused before its body was read.
            self.locals[node.slot] = self._unknown(node.domain.type)
            with self.assuming(self._unknown_condition()):
                self.exec_labeled(node.label, node.body)
        for slot in assigned_slots(node):
            self.locals[slot] = self._unknown(self._local_types[slot])

    def _attempt(self, node: Any, encode: Callable[[Any], Value]) -> tuple[bool, Value]:
        """Return True and the encoding of `node`, or else record the refusal and undo what the attempt has done."""
        saved = list(self.path), dict(self.exits), dict(self.locals), self.loop_depth
        self._enclosing.append(node)
        try:
            return True, encode(node)
        except CannotEncode as error:
            self._record(error)
            self.path, self.exits, self.locals, self.loop_depth = saved
            return False, None
        finally:
            self._enclosing.pop()

    def _record(self, error: CannotEncode) -> None:
        for node in reversed(self._enclosing):
            for part in walk_ir(node):
                if error.site is not None:
                    break
                error.locate(getattr(part, "site", None))
        self.errors.append(error)

    def _unknown(self, kind: Type) -> Value:
        return self.theory.encoding(kind).unknown(f"refused {len(self.errors)} {kind.describe()}")

    def _unknown_condition(self) -> z3.BoolRef:
        return z3.Bool(f"iterates {len(self.errors)}")
