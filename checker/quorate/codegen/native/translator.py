"""Translation of native Python (`primitives.py`) to LLVM IR. Any other syntax is a TypeError."""

from __future__ import annotations

import ast
import builtins
import dataclasses
import inspect
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NamedTuple

from quorate.codegen.llvm.bit_loops import each_set_bit
from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import I1, I64, POINTER, BasicBlock, Function, Module, Value, bool_constant, i64
from quorate.codegen.native import primitives
from quorate.codegen.native.primitives import Heap, NativeList, Words
from quorate.codegen.native.signatures import (
    annotations_of,
    class_of,
    field_of,
    last_argument,
    specialized,
    without_none,
)
from quorate.language.source.parse_cache import find_function_def

_ARITHMETIC = {
    ast.Add: "add", ast.Sub: "sub", ast.Mult: "mul", ast.FloorDiv: "udiv", ast.Mod: "urem",
    ast.BitAnd: "and_", ast.BitOr: "or_", ast.BitXor: "xor", ast.LShift: "shl", ast.RShift: "lshr",
}  # fmt: skip
_COMPARISONS = {ast.Eq: "==", ast.NotEq: "!=", ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">="}


class TypedWord(NamedTuple):
    value: Value
    kind: Any


def translate(entry_points: Sequence[Callable[..., Any]]) -> Module:
    """Return a module that exports `heap()`, and each entry point under its qualified name."""
    unit = _TranslationUnit()
    b, _ = begin_function(unit.module, "heap", POINTER)
    b.ret(unit.heap)
    for entry_point in entry_points:
        unit.function(entry_point).internal = False
    return unit.module


class _TranslationUnit:
    def __init__(self) -> None:
        self.module = Module()
        self.heap = self.module.global_array("heap_fields", len(annotations_of(Heap)))
        self.functions: dict[Any, Function] = {}
        self.never_unwinding: set[Any] = set()

    def function(self, source: Any) -> Function:
        if not inspect.isfunction(source):
            raise TypeError(f"native code cannot call {source!r}")
        if source not in self.functions:
            assert source.__qualname__ not in self.module.functions, "two native functions have one name"
            _NativeTranslator(self, source).translate()
        return self.functions[source]


class _NativeTranslator:
    def __init__(self, unit: _TranslationUnit, source: Any) -> None:
        self.unit = unit
        self.source = source
        names = source.__code__.co_varnames[: source.__code__.co_argcount]
        self.b, arguments = begin_function(unit.module, source.__qualname__, I64, **dict.fromkeys(names, I64))
        self.b.function.internal = True
        unit.functions[source] = self.b.function
        kinds = {"self": source.__globals__.get(source.__qualname__.partition(".")[0]), **annotations_of(source)}
        self.locals: dict[str, tuple[MutableLocal, Any]] = {}
        for name, argument in zip(names, arguments, strict=True):
            self.locals[name] = self.b.variable(I64, argument), kinds[name]
        self.loops: list[tuple[BasicBlock, BasicBlock]] = []
        self.may_unwind = False

    def translate(self) -> None:
        tree = find_function_def(self.source)
        assert tree is not None
        self.block(tree.body)
        self.b.ret(i64(0))
        self.b.finish()
        if not self.may_unwind:
            self.unit.never_unwinding.add(self.source)

    def unsupported(self, node: ast.AST) -> TypeError:
        return TypeError(f"{self.source.__qualname__} is not native code: {ast.unparse(node)}")

    # -- statements

    def block(self, statements: list[ast.stmt]) -> None:
        for statement in statements:
            self.statement(statement)

    def statement(self, node: ast.stmt) -> None:
        b = self.b
        match node:
            case ast.Expr(ast.Constant(str())):
                pass
            case ast.Expr(value):
                self.expression(value)
            case ast.Assign([target], value):
                self.assign(target, self.expression(value))
            case ast.AnnAssign(target, annotation, ast.expr() as value):
                kind = without_none(eval(ast.unparse(annotation), self.source.__globals__))
                self.assign(target, TypedWord(self.expression(value).value, kind))
            case ast.AugAssign(target, operator, value) if type(operator) in _ARITHMETIC:
                address, _ = self.address(target)
                b.store(getattr(b, _ARITHMETIC[type(operator)])(b.load(address), self.integer(value)), address)
            case ast.Return(result):
                b.ret(i64(0) if result is None else self.expression(result).value)
            case ast.Assert(test, None):
                self.require(self.truth(test))
            case ast.If(test, body, otherwise):
                with b.if_else(self.truth(test)) as (then_arm, else_arm):
                    with then_arm:
                        self.block(body)
                    with else_arm:
                        self.block(otherwise)
            case ast.While(test, body, []):
                with b.region() as end, b.while_(lambda: self.truth(test)):
                    self.loop_body(body, end)
            case ast.For(target, source, body, []):
                with b.region() as end, self.each_item(source) as item:
                    self.assign(target, item)
                    self.loop_body(body, end)
            case ast.Continue() | ast.Break():
                b.branch(self.loops[-1][isinstance(node, ast.Break)])
            case _:
                raise self.unsupported(node)

    def loop_body(self, body: list[ast.stmt], end: BasicBlock) -> None:
        with self.b.region() as following:
            self.loops.append((following, end))
            self.block(body)
            self.loops.pop()

    @contextmanager
    def each_item(self, source: ast.expr) -> Iterator[TypedWord]:
        b = self.b
        match source:
            case ast.Call(ast.Name("range"), [_] | [_, _] as bounds):
                *_, start, stop = i64(0), *map(self.integer, bounds)
                with b.for_range(start, stop, hint="scalar") as number:
                    yield TypedWord(number, int)
            case ast.Call(ast.Name("set_bits"), [word]):
                with each_set_bit(b, self.integer(word)) as position:
                    yield TypedWord(position, int)
            case _:
                items = self.expression(source)
                if class_of(items.kind) is not list:
                    raise self.unsupported(source)
                index = b.variable(I64, i64(0))
                # As in Python, the loop also visits the items that its body appends.
                with b.while_(lambda: b.icmp_signed("<", index.get(), self.list_field(items, "length")), hint="scalar"):
                    item = b.load(self.word_at(self.list_field(items, "items"), index.get()))
                    index.add(i64(1))
                    yield TypedWord(item, last_argument(items.kind))

    def assign(self, target: ast.expr, word: TypedWord) -> None:
        if isinstance(target, ast.Name) and target.id not in self.locals:
            self.locals[target.id] = self.b.variable(I64), word.kind
        self.b.store(word.value, self.address(target).value)

    def require(self, condition: Value) -> None:
        self.may_unwind = True
        with self.b.if_(self.b.not_(condition), likely=False):
            self.call_address(self.b.load_at(self.unit.heap, field_of(Heap, "fail")[0]), [])
            self.b.ret(i64(0))

    # -- memory

    def word_at(self, address: Value, index: Value | int) -> Value:
        return self.b.gep(self.b.inttoptr(address, POINTER), index)

    def list_field(self, items: TypedWord, name: str) -> Value:
        return self.b.load(self.word_at(items.value, field_of(NativeList, name)[0]))

    def address(self, node: ast.expr) -> TypedWord:
        """Return the address of a local, a field or an item, and the type that is stored there."""
        match node:
            case ast.Name(name):
                local, kind = self.locals[name]
                return TypedWord(local.address, kind)
            case ast.Attribute(value, name):
                owner = self.expression(value)
                position, kind = field_of(owner.kind, name)
                return TypedWord(self.word_at(owner.value, position), kind)
            case ast.Subscript(value, key):
                owner = self.expression(value)
                index = self.integer(key)
                if owner.kind is Words:
                    return TypedWord(self.word_at(owner.value, index), int)
                if class_of(owner.kind) is list:
                    self.require(self.b.icmp_unsigned("<", index, self.list_field(owner, "length")))
                    return TypedWord(self.word_at(self.list_field(owner, "items"), index), last_argument(owner.kind))
        raise self.unsupported(node)

    def construct(self, cls: Any, arguments: list[Value]) -> TypedWord:
        fields = dataclasses.fields(cls)
        address = self.call(primitives.new_words, [i64(len(fields))]).value
        for position, value in enumerate([*arguments, *map(self.default, fields[len(arguments) :])]):
            self.b.store(value, self.word_at(address, position))
        return TypedWord(address, cls)

    def default(self, field: Any) -> Value:
        return self.new_list() if field.default_factory is list else i64(int(field.default or 0))

    def new_list(self) -> Value:
        return self.construct(NativeList, [i64(0)] * 3).value

    # -- expressions

    def expression(self, node: ast.expr) -> TypedWord:
        b = self.b
        match node:
            case ast.Constant(None | int() as number):
                return TypedWord(i64(number or 0), type(number))
            case ast.Name(name) if name not in self.locals and isinstance(number := self.named(name), int):
                return TypedWord(i64(number), int)
            case ast.Name() | ast.Attribute() | ast.Subscript():
                address, kind = self.address(node)
                return TypedWord(b.load(address), kind)
            case ast.BinOp(ast.List([ast.Constant(None | 0)]), ast.Mult(), count):
                length = self.integer(count)
                items = self.call(primitives.new_words, [length]).value
                return TypedWord(self.construct(NativeList, [items, length, length]).value, list)
            case ast.BinOp(left, operator, right) if type(operator) in _ARITHMETIC:
                return TypedWord(getattr(b, _ARITHMETIC[type(operator)])(self.integer(left), self.integer(right)), int)
            case ast.UnaryOp(ast.Invert(), operand):
                return TypedWord(b.not_(self.integer(operand)), int)
            case ast.UnaryOp(ast.Not()) | ast.BoolOp() | ast.Compare():
                return TypedWord(b.zext(self.truth(node), I64), bool)
            case ast.List([]):
                return TypedWord(self.new_list(), list)
            case ast.Call(ast.Name(name), arguments, []) if name not in self.locals:
                return self.call_global(self.named(name), list(map(self.expression, arguments)))
            case ast.Call(ast.Attribute(owner, name), arguments, []):
                return self.call_member(self.expression(owner), name, [self.expression(x).value for x in arguments])
        raise self.unsupported(node)

    def named(self, name: str) -> Any:
        return self.source.__globals__.get(name, getattr(builtins, name, None))

    def integer(self, node: ast.expr) -> Value:
        value, kind = self.expression(node)
        if kind not in (int, bool):
            raise self.unsupported(node)
        return value

    def truth(self, node: ast.expr) -> Value:
        b = self.b
        match node:
            case ast.UnaryOp(ast.Not(), operand):
                return b.not_(self.truth(operand))
            case ast.Compare(left, [ast.Is() | ast.IsNot() as identity], [right]):
                symbol = "==" if isinstance(identity, ast.Is) else "!="
                return b.icmp_unsigned(symbol, self.expression(left).value, self.expression(right).value)
            case ast.Compare(left, [comparison], [right]) if type(comparison) in _COMPARISONS:
                return b.icmp_signed(_COMPARISONS[type(comparison)], self.integer(left), self.integer(right))
            case ast.Compare():
                raise self.unsupported(node)
            case ast.BoolOp(operator, operands):
                result = b.variable(I1)
                with b.region() as done:
                    for operand in operands:
                        result.set(self.truth(operand))
                        b.branch_if(b.xor(result.get(), bool_constant(isinstance(operator, ast.And))), done)
                return result.get()
        word = self.expression(node)
        number = self.list_field(word, "length") if class_of(word.kind) is list else word.value
        return b.icmp_unsigned("!=", number, i64(0))

    # -- calls

    def call_global(self, callee: Any, arguments: list[TypedWord]) -> TypedWord:
        values = [argument.value for argument in arguments]
        if callee is len and class_of(arguments[0].kind) is list:
            return TypedWord(self.list_field(arguments[0], "length"), int)
        if callee is primitives.words_of:
            return TypedWord(self.list_field(arguments[0], "items"), Words)
        if callee is primitives.words_from:
            return TypedWord(self.b.ptrtoint(self.word_at(*values), I64), Words)
        if callee is primitives.current_heap:
            return TypedWord(self.b.ptrtoint(self.unit.heap, I64), Heap)
        return self.construct(callee, values) if isinstance(callee, type) else self.call(callee, values)

    def call_member(self, owner: TypedWord, name: str, arguments: list[Value]) -> TypedWord:
        cls = class_of(owner.kind)
        if cls is int and name == "bit_count":
            return TypedWord(self.b.popcount(owner.value), int)
        if cls is list:
            result = self.call(getattr(NativeList, name), [owner.value, *arguments])
            return TypedWord(result.value, last_argument(owner.kind))
        if name in annotations_of(cls):
            position, kind = field_of(owner.kind, name)
            returned = self.call_address(self.b.load(self.word_at(owner.value, position)), arguments)
            self.return_if_unwinding()
            return TypedWord(returned, last_argument(kind))
        result = self.call(getattr(cls, name), [owner.value, *arguments])
        return TypedWord(result.value, specialized(result.kind, owner.kind))

    def call(self, source: Any, arguments: list[Value]) -> TypedWord:
        function = self.unit.function(source)
        assert len(arguments) == len(function.arguments), f"{source.__qualname__} needs all its arguments"
        result = self.b.call(function, arguments)
        if source not in self.unit.never_unwinding:
            self.return_if_unwinding()
        return TypedWord(result, annotations_of(source)["return"])

    def call_address(self, address: Value, arguments: list[Value]) -> Value:
        listed = ", ".join(f"i64 {argument.name}" for argument in arguments)
        return self.b.emit_value(I64, f"call i64 {self.b.inttoptr(address, POINTER).name}({listed})")

    def return_if_unwinding(self) -> None:
        self.may_unwind = True
        flag = self.b.load_at(self.unit.heap, field_of(Heap, "is_unwinding")[0])
        with self.b.if_(self.b.icmp_unsigned("!=", flag, i64(0)), likely=False):
            self.b.ret(i64(0))
