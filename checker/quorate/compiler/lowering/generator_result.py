"""The result of a helper that returns a generator expression. It has no value in the IR, but a loop can inline it."""

import ast

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.ir_walk import read_set, walk_ir
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.desugar import SET_UPDATES
from quorate.compiler.lowering.scope import Scope
from quorate.language.transform.text_templates import parse_expr


class GeneratorResult(CompileError):  # noqa: N818 - it is an error only if no caller inlines the generator
    """The refusal of such a `call`. Code that consumes the result at once catches it, and lowers `generator` in the
    helper's `scope`, after the `prelude` that evaluates the arguments. Any other use leaves the call to CPython."""

    def __init__(
        self, ctx: LoweringContext, call: ast.Call, value: ast.expr, scope: Scope, prelude: list[ir.Statement]
    ) -> None:
        message = f"{scope.function.name} returns a generator, which is not a value"
        super().__init__("Q403", message, ctx.span(call), f"write list({ctx.span(call).text()})", is_limit=True)
        ctx.generator_calls.add(ctx.span(call))
        self.call = call
        self.generator = value
        self.scope = scope
        self.prelude = prelude

    def comes_from(self, node: ast.expr) -> bool:
        """Return True if `node` is the call, or the read of a property that the call stands for."""
        has_callee = self.call.func in (node, getattr(node, "func", None))
        return has_callee and (node.end_lineno, node.end_col_offset) == (self.call.end_lineno, self.call.end_col_offset)

    def may_see_update(self, ctx: LoweringContext, code: tuple[object, ...]) -> bool:
        """Return True for `s.update(helper())` if the generator's `code` may read `s`, which changes between items."""
        for node in ctx.scope.function.nodes:
            match node:
                case ast.Call(ast.Attribute(receiver, method), arguments) if method in SET_UPDATES:
                    if ctx.span(self.call) in map(ctx.span, arguments):
                        # A local may be another name for the set.
                        has_alias = any(isinstance(part, ir.Local) and part.type.is_mutable for part in walk_ir(code))
                        return has_alias or not read_set(code).isdisjoint(read_set(ctx.lower(receiver)))
        return False

    def written_out(self, consumer: ast.Call) -> ast.Call:
        """Rewrite `sum(helper())` as `sum(x for x in helper())`. Raise the error unless the helper is an argument."""
        if not any(map(self.comes_from, consumer.args)):
            raise self
        arguments = [
            parse_expr("(item for item in ITEMS)", part, {"ITEMS": part}) if self.comes_from(part) else part
            for part in consumer.args
        ]
        return ast.copy_location(ast.Call(consumer.func, arguments, consumer.keywords), consumer)
