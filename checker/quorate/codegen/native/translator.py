"""Translation of native Python (`primitives.py`) to LLVM IR. Any other syntax is a TypeError."""

import ast
import builtins
import dataclasses
import inspect
import typing
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NamedTuple

from quorate.codegen.llvm.bit_loops import each_set_bit
from quorate.codegen.llvm.builder import MutableLocal, begin_function
from quorate.codegen.llvm.module import (
    I1,
    I8,
    I32,
    I64,
    POINTER,
    BasicBlock,
    Function,
    Module,
    Value,
    bool_constant,
    i64,
)
from quorate.codegen.native import primitives
from quorate.codegen.native.primitives import HEAP, Heap, NativeList, Small, Words
from quorate.codegen.native.signatures import (
    annotations_of,
    class_of,
    field_of,
    last_argument,
    size_of,
    specialized,
    without_none,
    words_in,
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


class Lvalue(NamedTuple):
    """The address of a local, a field or an item, with the type and the size of what is stored there."""

    address: Value
    kind: Any
    size: int


def translate(entry_points: Sequence[Callable[..., Any]]) -> Module:
    """Return a module that exports each entry point under its qualified name.

    `base()` returns the word in which the caller must first store the address of the heap.
    """
    unit = _TranslationUnit()
    b, _ = begin_function(unit.module, "base", POINTER)
    b.ret(unit.base)
    for entry_point in entry_points:
        unit.function(entry_point).internal = False
    return unit.module


class _TranslationUnit:
    def __init__(self) -> None:
        self.module = Module()
        self.base = self.module.global_array("heap_address", 1)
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
        self.base = self.b.emit_value(POINTER, f"load ptr, ptr {unit.base.name}, !invariant.load !{{}}")
        self.heap = TypedWord(i64(HEAP), Heap)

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
                word = (
                    self.new_list(kind)
                    if isinstance(value, ast.List) and not value.elts
                    else self.expression(value).value
                )
                self.assign(target, TypedWord(word, kind))
            case ast.AugAssign(target, operator, value) if type(operator) in _ARITHMETIC:
                place = self.place(target)
                self.store(getattr(b, _ARITHMETIC[type(operator)])(self.load(place).value, self.integer(value)), place)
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
                    item = self.load(self.item(items, index.get()))
                    index.add(i64(1))
                    yield item

    def assign(self, target: ast.expr, word: TypedWord) -> None:
        if isinstance(target, ast.Name) and target.id not in self.locals:
            self.locals[target.id] = self.b.variable(I64), word.kind
        self.store(word.value, self.place(target))

    def require(self, condition: Value) -> None:
        self.may_unwind = True
        with self.b.if_(self.b.not_(condition), likely=False):
            self.call_address(self.load(self.field(self.heap, "fail")).value, [])
            self.b.ret(i64(0))

    # -- memory

    def load(self, place: Lvalue) -> TypedWord:
        value = self.b.load(place.address) if place.size == 8 else self.b.load_zext(place.address, 0, I32)
        return TypedWord(value, int if place.kind == Small else place.kind)

    def store(self, value: Value, place: Lvalue) -> None:
        if place.kind == Small:
            self.require(self.b.icmp_unsigned("<", value, i64(1 << 32)))
        self.b.store(value if place.size == 8 else self.b.trunc(value, I32), place.address)

    def address_of(self, reference: Value) -> Value:
        # An array that Python passes in lies outside the heap.
        return self.b.gep(self.base, reference, inbounds=False)

    def field(self, owner: TypedWord, name: str) -> Lvalue:
        offset, kind = field_of(owner.kind, name)
        return Lvalue(self.b.gep(self.address_of(owner.value), offset, I8), kind, size_of(kind))

    def list_field(self, items: TypedWord, name: str) -> Value:
        return self.load(self.field(TypedWord(items.value, NativeList), name)).value

    def item(self, items: TypedWord, index: Value) -> Lvalue:
        kind = last_argument(items.kind)
        size = size_of(kind)
        array = self.address_of(self.list_field(items, "items"))
        return Lvalue(self.b.gep(array, index, I64 if size == 8 else I32), kind, size)

    def place(self, node: ast.expr) -> Lvalue:
        match node:
            case ast.Name(name):
                local, kind = self.locals[name]
                return Lvalue(local.address, kind, 8)
            case ast.Attribute(value, name):
                return self.field(self.expression(value), name)
            case ast.Subscript(value, key):
                owner = self.expression(value)
                index = self.integer(key)
                if owner.kind is Words:
                    return Lvalue(self.b.gep(self.address_of(owner.value), index), int, 8)
                if class_of(owner.kind) is list:
                    self.require(self.b.icmp_unsigned("<", index, self.list_field(owner, "length")))
                    return self.item(owner, index)
        raise self.unsupported(node)

    def construct(self, cls: Any, arguments: list[Value]) -> TypedWord:
        fields = dataclasses.fields(cls)
        values = [*arguments, *(self.default(cls, field) for field in fields[len(arguments) :])]
        created = TypedWord(self.call(primitives.new_words, [i64(words_in(cls))]).value, cls)
        for field, value in zip(fields, values, strict=True):
            self.store(value, self.field(created, field.name))
        return created

    def default(self, cls: Any, field: Any) -> Value:
        if field.default_factory is list:
            return self.new_list(field_of(cls, field.name)[1])
        return i64(int(field.default or 0))

    def new_list(self, kind: Any) -> Value:
        is_narrow = size_of(last_argument(kind)) == 4
        created = self.construct(NativeList, [i64(0), i64(0), i64(0), i64(int(is_narrow))])
        self.store(created.value, self.field(created, "items"))
        return created.value

    def filled_list(self, length: Value, size: int) -> TypedWord:
        count = length if size == 8 else self.b.lshr(self.b.add(length, i64(1)), i64(1))
        items = self.call(primitives.new_words, [count]).value
        return TypedWord(self.construct(NativeList, [i64(0), items, length, length]).value, list)

    def call_list_method(self, items: TypedWord, name: str, arguments: list[Value]) -> TypedWord:
        b = self.b
        length = self.list_field(items, "length")
        place = self.field(TypedWord(items.value, NativeList), "length")
        match name, arguments:
            case "append", [item]:
                with b.if_(b.icmp_unsigned("==", length, self.list_field(items, "capacity")), likely=False):
                    self.call(NativeList.grow, [items.value, i64(8 // size_of(last_argument(items.kind)))])
                self.store(item, self.item(items, length))
                self.store(b.add(length, i64(1)), place)
            case "pop", []:
                self.require(b.icmp_unsigned("!=", length, i64(0)))
                self.store(b.sub(length, i64(1)), place)
                return self.load(self.item(items, b.sub(length, i64(1))))
            case "clear", []:
                self.store(i64(0), place)
            case _:
                raise TypeError(f"native code cannot call list.{name}")
        return TypedWord(i64(0), type(None))

    # -- expressions

    def expression(self, node: ast.expr) -> TypedWord:
        b = self.b
        match node:
            case ast.Constant(None | int() as number):
                return TypedWord(i64(number or 0), type(number))
            case ast.Name(name) if name not in self.locals and isinstance(number := self.named(name), int):
                return TypedWord(i64(number), int)
            case ast.Name() | ast.Attribute() | ast.Subscript():
                return self.load(self.place(node))
            case ast.BinOp(ast.List([ast.Constant(None | 0 as filler)]), ast.Mult(), count):
                return self.filled_list(self.integer(count), 4 if filler is None else 8)
            case ast.BinOp(left, operator, right) if type(operator) in _ARITHMETIC:
                return TypedWord(getattr(b, _ARITHMETIC[type(operator)])(self.integer(left), self.integer(right)), int)
            case ast.UnaryOp(ast.Invert(), operand):
                return TypedWord(b.not_(self.integer(operand)), int)
            case ast.UnaryOp(ast.Not()) | ast.BoolOp() | ast.Compare():
                return TypedWord(b.zext(self.truth(node), I64), bool)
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
        if callee is primitives.words_of and arguments[0].kind == list[int]:
            return TypedWord(self.list_field(arguments[0], "items"), Words)
        if callee is primitives.words_from:
            return TypedWord(self.b.add(*values), Words)
        if callee is primitives.reinterpret:
            return TypedWord(values[0], int)
        if callee is primitives.current_heap:
            return self.heap
        return self.construct(callee, values) if isinstance(callee, type) else self.call(callee, values)

    def call_member(self, owner: TypedWord, name: str, arguments: list[Value]) -> TypedWord:
        cls = class_of(owner.kind)
        if cls is int and name == "bit_count":
            return TypedWord(self.b.popcount(owner.value), int)
        if cls is list:
            return self.call_list_method(owner, name, arguments)
        if name in annotations_of(cls):
            function, kind = self.load(self.field(owner, name))
            # Code outside the program needs the address of an array.
            passed = [
                self.b.ptrtoint(self.address_of(argument), I64) if parameter is Words else argument
                for argument, parameter in zip(arguments, typing.get_args(kind)[0], strict=True)
            ]
            returned = self.call_address(function, passed)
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
        flag = self.load(self.field(self.heap, "is_unwinding")).value
        with self.b.if_(self.b.icmp_unsigned("!=", flag, i64(0)), likely=False):
            self.b.ret(i64(0))
