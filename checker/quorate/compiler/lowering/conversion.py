"""Values in another type. The engines convert numbers, options and messages; a collection is made anew out of what is
in it, as by a comprehension."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL
from quorate.language.types import BagType, IntType, MapType, OptionType, SeqType, SetType, Type, UnionType


def conversion(value: ir.Expr, target: Type, site: int, slot: Callable[[Type], int]) -> ir.Expr:
    """A value as one of a type that it fits into; a fault at the site where it turns out not to. `slot` makes a local
    of a type."""
    source = value.type
    if source == target:
        return value
    inside = source.of if isinstance(source, OptionType) else source
    wanted = target.of if isinstance(target, OptionType) else target
    if not isinstance(inside, SetType | SeqType | BagType | MapType) and not (
        isinstance(inside, UnionType) and isinstance(wanted, UnionType) and inside != wanted
    ):
        return ir.Convert(target, value, site)
    if isinstance(source, OptionType):
        held = ir.Local(source, slot(source))
        found = conversion(ir.Convert(inside, held, site), target, site, slot)
        if isinstance(target, OptionType):
            found = ir.Choose(target, is_none(held), ir.Const(target, None), found)
        return ir.Do(target, (ir.Assign(held.slot, value),), found)
    if isinstance(target, OptionType):
        return ir.Convert(target, conversion(value, target.of, site, slot), site)
    if isinstance(inside, UnionType):
        whole = ir.Local(inside, slot(inside))
        both = [one for one in inside.options if one.name in wanted.names]  # type: ignore[attr-defined]
        # that it is one of the others is a fault of the last one
        made = by_type(whole, both, lambda one: ir.Convert(target, one, site), site)
        return ir.Do(target, (ir.Assign(whole.slot, value),), made)
    if isinstance(inside, MapType):
        assert isinstance(target, MapType)
        whole, key = ir.Local(inside, slot(inside)), ir.Local(inside.key_type, slot(inside.key_type))
        cell = ir.Index(inside.value_type, whole, key, site)
        loop = ir.Loop(key.slot, ir.AllOf(key.type), (), ())
        made = ir.Fold(target, "map", (loop,), conversion(cell, target.value_type, site, slot), None, site)
        return ir.Do(target, (ir.Assign(whole.slot, value),), made)
    assert isinstance(target, SetType | SeqType | BagType)
    if not inside.element.cardinality:
        return ir.Do(target, (ir.Assign(slot(source), value),), ir.Display(target, (), site))
    item = ir.Local(inside.element, slot(inside.element))
    loop = ir.Loop(item.slot, ir.Elements(item.type, value), (), ())
    kind = "seq" if isinstance(target, SeqType) else "set"
    return ir.Fold(target, kind, (loop,), conversion(item, target.element, site, slot), None, site)


def by_type(value: ir.Expr, options: Sequence[Type], use: Callable[[ir.Expr], ir.Expr], site: int) -> ir.Expr:
    """Applies `use` to a record of several types, where it has one of these; a fault at the site where it has none.
    Each result has the same type."""
    *others, last = options
    made = use(ir.Convert(last, value, site))
    for one in reversed(others):
        made = ir.Choose(made.type, has_type(value, one), use(ir.Convert(one, value, site)), made)
    return made


def has_type(value: ir.Expr, kind: Type) -> ir.Expr:
    """The condition that a record of several types has this one."""
    union = value.type
    assert isinstance(union, UnionType)
    tags = IntType(0, len(union.options) - 1)
    tag = ir.Operate(tags, "tag", (value,))
    return ir.Operate(BOOL, "eq", (tag, ir.Const(tags, union.position(kind.name))))


def is_none(value: ir.Expr) -> ir.Expr:
    """The condition that an option is None."""
    return ir.Operate(BOOL, "eq", (value, ir.Const(value.type, None)))


def converted(value: ir.Expr) -> ir.Expr | None:
    """The value that an expression only puts into another type; None if it does more than that."""
    match value:
        case ir.Convert(_, inner):
            return inner
        case ir.Fold(_, "set" | "seq", (ir.Loop(slot, ir.Elements(_, container, None), (), ()),), element):
            while isinstance(element, ir.Convert):
                element = element.value
            return container if isinstance(element, ir.Local) and element.slot == slot else None
    return None
