"""Translation of IR back to Python source over `m`, with locals and helpers inlined.

The results are only guesses for lemmas, which are compiled and proved like any others. A local therefore simply stands
for its latest assignment, and writes to the state are ignored.
"""

import ast
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from quorate.analyses.prove.lemmas.bound_variables import BoundVariables, derived_integers
from quorate.analyses.prove.parameterized.parametric_model import (
    node_count_parameters,
    parameterize_build,
    protocol_settings,
)
from quorate.compiler import ir
from quorate.compiler.accumulating_loops import as_accumulation
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import child_nodes
from quorate.compiler.ops import OPERATORS
from quorate.compiler.search_loops import assigned_slots
from quorate.data.errors import LoadError, ParameterError
from quorate.language.types import EnumType, NodeType, OptionType, RecordType, SetType, Type
from quorate.language.types.records import selector

FORMATS = {
    "eq": "{} == {}",
    "contains": "{1} in {0}",
    "count": "{}.count({})",
    "len": "len({})",
    "int": "{}",
    "rank": "{}.index",
    "subset": "{} <= {}",
    "union": "{} | {}",
    "intersection": "{} & {}",
    "difference": "{} - {}",
    "concat": "{} + {}",
    "not": "not {}",
    "neg": "-{}",
    "min2": "min({}, {})",
    "max2": "max({}, {})",
}
FOLD_FORMATS = {"set": "{{{}}}", "seq": "[{}]", "any": "any({})", "all": "all({})", "sum": "sum({})"}
LOOP_VARIABLES = ("one", "other", "another", "further")
"""Names for the variables that an atom binds itself. They never clash with a lemma's bound variables."""
EMPTY_VALUES = ("(0)", "(set())", "([])")


class NoSourceError(Exception):
    """A piece of IR has no simple equivalent in Python."""


@dataclass(frozen=True)
class SourceScope:
    """The source of each local by slot, and the conditions and loops under which some code runs."""

    names: dict[int, str]
    conditions: tuple[str, ...] = ()
    loops: tuple[tuple[str, ir.Domain, str], ...] = ()
    """The variable, the domain and the source of the domain of each action argument and enclosing loop."""
    depth: int = 0
    """The number of `LOOP_VARIABLES` in use."""


class PythonWriter:
    """A translator of the IR of a model's actions. Every operand is put in parentheses, which `tidy` removes."""

    def __init__(self, build: ModelBuild) -> None:
        self.system = _system_with_named_constants(build)
        self.bound = BoundVariables(build.model, 1)
        self.model = self.bound.model
        self._constant_names = {str(value): name for name, value in derived_integers(self.model).items()}

    # -- walking

    def expressions(self, action: ir.ActionIR) -> Iterator[tuple[ir.Expr, SourceScope]]:
        """Yield each expression with its scope. The variables of its `loops` are `FREE0_`, `FREE1_` and so on."""
        scope = SourceScope({})
        for choice in action.choices:
            scope = self._inside_loop(scope, choice.slot, choice.domain)
        yield from self._in_block(action.body, scope)

    def _inside_loop(self, scope: SourceScope, slot: int, domain: ir.Domain) -> SourceScope:
        name = f"FREE{len(scope.loops)}_"
        try:
            loop = name, domain, self._domain(domain, scope)
        except NoSourceError:
            return scope
        return replace(scope, names={**scope.names, slot: name}, loops=(*scope.loops, loop))

    def _assuming(self, scope: SourceScope, condition: ir.Expr, *, holds: bool = True) -> SourceScope:
        try:
            text = self.write(condition, scope)
        except NoSourceError:
            return scope
        return replace(scope, conditions=(*scope.conditions, text if holds else f"(not {text})"))

    def _in_block(self, body: Sequence[ir.Statement], scope: SourceScope) -> Iterator[tuple[ir.Expr, SourceScope]]:
        for statement in body:
            match statement:
                case ir.Assign(_, value):
                    yield from self._in_expression(value, scope)
                    self._assign(statement, scope)
                case ir.Guard(_, condition):
                    yield from self._in_expression(condition, scope)
                    scope = self._assuming(scope, condition)
                case ir.Branch(condition, then, otherwise):
                    yield from self._in_expression(condition, scope)
                    yield from self._in_block(then, self._assuming(scope, condition))
                    yield from self._in_block(otherwise, self._assuming(scope, condition, holds=False))
                    if then and isinstance(then[-1], ir.Leave):
                        scope = self._assuming(scope, condition, holds=False)
                case ir.Block(_, inner):
                    yield from self._in_block(inner, scope)
                case ir.For(slot, domain, inner):
                    yield from self._in_block(inner, self._inside_loop(scope, slot, domain))
                    self._accumulate(statement, scope)
                case _:
                    yield from self._in_expression(statement, scope)

    def _in_expression(self, node: Any, scope: SourceScope) -> Iterator[tuple[ir.Expr, SourceScope]]:
        if isinstance(node, ir.Expr):
            yield node, scope
        match node:
            case ir.Do(_, body, result):
                yield from self._in_block(body, scope)
                yield from self._in_expression(result, scope)
            case ir.Lazy(_, operator, arguments):
                for argument in arguments:
                    yield from self._in_expression(argument, scope)
                    scope = self._assuming(scope, argument, holds=operator == "and")
            case ir.Choose(_, condition, then, otherwise):
                yield from self._in_expression(condition, scope)
                yield from self._in_expression(then, self._assuming(scope, condition))
                yield from self._in_expression(otherwise, self._assuming(scope, condition, holds=False))
            case ir.Fold(_, _, loops, element):
                for loop in loops:
                    yield from self._in_expression(loop.domain, scope)
                    scope = self._inside_loop(scope, loop.slot, loop.domain)
                    yield from self._in_block(loop.lets, scope)
                    for condition in loop.conditions:
                        yield from self._in_expression(condition, scope)
                        scope = self._assuming(scope, condition)
                yield from self._in_expression(element, scope)
            case _:
                for child in reversed(child_nodes(node)):
                    yield from self._in_expression(child, scope)

    def _assign(self, assignment: ir.Assign, scope: SourceScope) -> None:
        try:
            scope.names[assignment.slot] = self.write(assignment.value, scope)
        except NoSourceError:
            scope.names.pop(assignment.slot, None)

    def _accumulate(self, loop: ir.For, scope: SourceScope) -> None:
        """Bind the locals that a loop assigns to the equivalent comprehensions, or to nothing."""
        accumulation = as_accumulation(loop, scope.names.keys())
        if accumulation is None:
            for slot in assigned_slots(loop):
                scope.names.pop(slot, None)
            return
        for update in accumulation.updates:
            self._assign(update, scope)

    # -- writing

    def write(self, node: ir.Expr, scope: SourceScope) -> str:
        """Return the source of an expression, in parentheses unless it is a name. Raises NoSourceError."""
        match node:
            case ir.Local(_, slot) if slot in scope.names:
                return scope.names[slot]
            case ir.Convert(_, value):
                return self.write(value, scope)
            case ir.Do(_, body, result):
                self._run(body, scope)
                return self.write(result, scope)
            case ir.Operate(_, "add" | "union" | "concat", (first, second)) if self.write(first, scope) in EMPTY_VALUES:
                return self.write(second, scope)
        return f"({self._write_compound(node, scope)})"

    def _run(self, body: Sequence[ir.Statement], scope: SourceScope) -> None:
        """Bind the locals of a helper without branches."""
        for statement in body:
            match statement:
                case ir.Assign():
                    self._assign(statement, scope)
                case ir.Block(_, inner):
                    self._run(inner, scope)
                case ir.For():
                    self._accumulate(statement, scope)
                case ir.Leave():
                    return
                case _:
                    raise NoSourceError

    def _write_compound(self, node: ir.Expr, scope: SourceScope) -> str:
        def each(nodes: Sequence[ir.Expr]) -> list[str]:
            return [self.write(part, scope) for part in nodes]

        match node:
            case ir.Const():
                return self._constant(node)
            case ir.Variable(_, index, 0):
                return f"m.{self.system.variables[index][0]}"
            case ir.Field(_, record, name):
                return self.write(record, scope) + selector(name)
            case ir.Index(_, container, index):
                return "{}[{}]".format(*each((container, index)))
            case ir.Operate(_, operator, arguments) if operator in FORMATS:
                return FORMATS[operator].format(*each(arguments))
            case ir.Operate(_, operator, (_, _) as arguments) if operator in OPERATORS:
                return f" {OPERATORS[operator].symbol} ".join(each(arguments))
            case ir.Lazy(_, operator, arguments):
                return f" {operator} ".join(each(arguments))
            case ir.Choose(_, condition, then, otherwise):
                return "{} if {} else {}".format(*each((then, condition, otherwise)))
            case ir.Make(RecordType() as kind, fields) if kind.name in self.model._meta.types:
                return f"m.{kind.name}({', '.join(map('{}={}'.format, kind.fields, each(fields)))})"
            case ir.Display(SetType(), elements):
                return f"{{{', '.join(each(elements))}}}" if elements else "set()"
            case ir.Display(_, elements):
                return f"[{', '.join(each(elements))}]"
            case ir.Fold(_, kind) if kind in FOLD_FORMATS:
                return FOLD_FORMATS[kind].format(self._generator(node, scope))
        raise NoSourceError

    def _generator(self, fold: ir.Fold, scope: SourceScope) -> str:
        clauses = []
        for loop in fold.loops:
            if scope.depth == len(LOOP_VARIABLES):
                raise NoSourceError
            name = LOOP_VARIABLES[scope.depth]
            domain = self._domain(loop.domain, scope)
            scope = replace(scope, names={**scope.names, loop.slot: name}, depth=scope.depth + 1)
            self._run(loop.lets, scope)
            conditions = [text for condition in loop.conditions if (text := self.write(condition, scope)) != "(True)"]
            clauses.append(f"for {name} in {domain}" + (f" if {' and '.join(conditions)}" if conditions else ""))
        return f"{self.write(fold.element, scope)} {' '.join(clauses)}"

    def _domain(self, domain: ir.Domain, scope: SourceScope) -> str:
        match domain:
            case ir.AllOf(kind) if (declared := self.declared_type(kind)) in self.bound.domains:
                return self.bound.domains[declared]
            case ir.Range(_, start, stop):
                return f"range({self.write(start, scope)}, {self.write(stop, scope)})"
            case ir.Elements(_, container, None):
                return self.write(container, scope)
            case ir.Elements(kind, container):
                return f"{self.write(container, scope)}.of(m.{kind.name})"
        raise NoSourceError

    def declared_type(self, kind: Type) -> Type:
        """Return the type that `BoundVariables` has for a type of the IR, whose integers have no sorts."""
        with suppress(KeyError):
            return self.model._meta.types[kind.name or ""]
        return next((other for other in self.bound.domains if other.describe() == kind.describe()), kind)

    def _constant(self, node: ir.Const) -> str:
        if node.source is not None:
            text = str(node.source)
            return f"m.{self._constant_names[text]}" if text in self._constant_names else self._over_parameters(text)
        if node.value is None or isinstance(node.type, OptionType):
            return "None"
        if isinstance(node.type, EnumType):
            members = self.bound.terms(node.type)
            if node.value >= len(members):
                raise NoSourceError
            return members[node.value]
        if isinstance(node.type, NodeType):
            raise NoSourceError
        return repr(node.value)

    def _over_parameters(self, text: str) -> str:
        literal_counts = self.model._meta.literal_counts()
        return re.sub(r"\b[^\W\d]\w*", lambda n: f"len(m.{n[0]})" if n[0] in literal_counts else f"m.{n[0]}", text)


def _system_with_named_constants(build: ModelBuild) -> ir.System:
    """Return IR in which no threshold is folded to a number, or else the model's ordinary IR."""
    model = build.model
    free = dict.fromkeys([*node_count_parameters(model), *protocol_settings(model)])
    with suppress(LoadError, ParameterError):
        parametric, _ = build.cached(parameterize_build, tuple(free))
        return parametric.system(())
    return build.system(())


def tidy(source: str) -> ast.expr:
    """Parse the output of `PythonWriter`. `ast.unparse` then writes only the parentheses that it needs."""
    try:
        return ast.parse(source, mode="eval").body
    except SyntaxError:
        raise NoSourceError from None
