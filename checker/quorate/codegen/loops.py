"""Code generation for loops over a domain, which actions, `for` statements and folds share."""

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.codegen.context import EmitContext
from quorate.codegen.guard_hoisting import conjuncts
from quorate.codegen.llvm.module import Value
from quorate.codegen.packing import access
from quorate.compiler import ir
from quorate.language.types import SetType, UnionType


@contextmanager
def each_value(ctx: EmitContext, domain: ir.Domain, *, unroll: bool = False) -> Iterator[Value]:
    """Emit a loop over a domain. `unroll` applies only if the domain is all values of a type."""
    # The replacement applies once: the loops emitted after it are nested in it.
    replacement = ctx.outermost_loop
    ctx.outermost_loop = None
    if replacement is not None:
        with replacement() as value:
            yield value
        return
    match domain:
        case ir.AllOf(kind):
            with ctx.b.for_range(0, kind.cardinality, hint="unrolled" if unroll else None) as rank:
                yield ctx.unrank(kind, rank)
        case ir.Range(_, start, stop):
            with ctx.b.for_range(ctx.emit(start), ctx.emit(stop)) as number:
                yield number
        case ir.Elements(_, container, option):
            with ctx.each_element(ctx.emit_members(container), option) as element:
                yield element


@contextmanager
def _each_candidate(ctx: EmitContext, loop: ir.Loop) -> Iterator[Value]:
    """Emit a loop over a comprehension's domain. If its first test is `isinstance`, as in `for m in self.msgs if
    isinstance(m, Promise)`, visit only the bits of that message type. The others would fail the test."""
    first_test = conjuncts(loop.conditions[0])[0] if loop.conditions and not loop.lets else None
    match loop.domain, first_test:
        case (
            ir.Elements(UnionType() as union, container, None),
            ir.Operate(_, "eq", (ir.Operate(_, "tag", (ir.Local(_, slot),)), ir.Const(_, int(tag)))),
        ) if slot == loop.slot and container.type == SetType(union) and ctx.outermost_loop is None:
            with ctx.each_element(ctx.emit_members(container), tag) as message:
                yield access.wrap_message(ctx.b, union, union.options[tag], message)
        case _:
            with each_value(ctx, loop.domain) as value:
                yield value


@contextmanager
def nested_loops(ctx: EmitContext, loops: tuple[ir.Loop, ...]) -> Iterator[None]:
    """Emit the nested loops of a comprehension, including their bindings and filter conditions."""
    if not loops:
        yield
        return
    loop = loops[0]
    with _each_candidate(ctx, loop) as value, ctx.b.region("next") as skip:
        ctx.assign_local(loop.slot, value)
        for let in loop.lets:
            ctx.assign_local(let.slot, ctx.emit(let.value))
        for condition in loop.conditions:
            with ctx.b.if_(ctx.b.not_(ctx.emit(condition))):
                ctx.b.branch(skip)
        with nested_loops(ctx, loops[1:]):
            yield
