"""Lowering of statements."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterator
from types import FunctionType
from typing import Any, cast

from quorate.compiler import ir
from quorate.compiler.compile_error import Mistake
from quorate.compiler.diagnostics import builtin_hints
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.functions import Body
from quorate.compiler.lowering.scope import Binding, Method, Self, Static
from quorate.compiler.lowering.state_writes import WriteLowerer
from quorate.compiler.source import assigned_names
from quorate.language.actions import require, within
from quorate.language.display_hints import in_sql, title
from quorate.language.processes.declarations import Process
from quorate.language.properties.base import Property
from quorate.language.transform.generated_functions import is_written
from quorate.language.transform.text_templates import expression
from quorate.language.types import BagType, OptionType, SeqType, SetType

REFUSED = {
    ast.While: ("while", "use `for` over something finite; to wait for something is a `require`", "Q102"),
    ast.Try: ("try", "test the condition beforehand, with `if` or `require`", "Q103"),
    ast.TryStar: ("try", "test the condition beforehand, with `if` or `require`", "Q103"),
    ast.With: ("with", "take it away: a step happens at once, and nothing comes between", "Q101"),
    ast.AsyncWith: ("async with", "take it away: a step happens at once, and nothing comes between", "Q101"),
    ast.AsyncFor: ("async for", "write an action for each step: Quorate tries them in every order", "Q101"),
    ast.Import: ("import", "import at the top of the file", "Q112"),
    ast.ImportFrom: ("import", "import at the top of the file", "Q112"),
    ast.Raise: ("raise", "use `require` to disable the step, `assert` to state what must hold", "Q103"),
    ast.Global: ("global", "all state is in the variables of the model", "Q101"),
    ast.Nonlocal: ("nonlocal", "all state is in the variables of the model", "Q101"),
    ast.FunctionDef: ("a function inside a method", "make it a method of the model", "Q104"),
    ast.AsyncFunctionDef: ("a function inside a method", "make it a method of the model", "Q104"),
    ast.ClassDef: ("a class inside a method", "make it an Enum or Record of the model", "Q101"),
    ast.Match: ("a pattern that takes a value apart", "write cases such as Job.WAITING, or if / elif", "Q101"),
}
ENDS = (ast.Return, ast.Break, ast.Continue)
NOT_AT_ONCE = inspect.CO_COROUTINE | inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR
MOST_ELEMENTS = 4096
"""No sequence is longer."""
RETURNED = "what a helper returns"
"""A name that no text can have."""


def _is_change(node: ast.AST) -> bool:
    """True for what may write to the state: an assignment to a part of something, and a call on a line by itself."""
    match node:
        case ast.Assign(targets):
            return any(isinstance(one, ast.Attribute | ast.Subscript) for one in targets)
        case ast.AugAssign(target) | ast.AnnAssign(target):
            return isinstance(target, ast.Attribute | ast.Subscript)
        case ast.Expr(ast.Call()):
            return True
    return False


class StatementLowerer(WriteLowerer):
    """Lowers statements to IR."""

    def body(self, statements: list[ast.stmt]) -> Body:
        """Lower statements in order; a mistake in one does not hide those in the others."""
        lowered: list[ir.Statement] = []
        for statement in statements:
            try:
                made, statement = self.made_before(statement)
                lowered += [*made, *self.statement(statement)]
            except Mistake as mistake:
                self.note(mistake)
                self.scope.poisoned |= set(names_given(statement))
                self.scope.is_result_poisoned |= any(isinstance(node, ast.Return) for node in ast.walk(statement))
        return tuple(lowered)

    def statement(self, node: ast.stmt) -> list[ir.Statement]:
        match node:
            case ast.Expr(ast.Constant()) | ast.Pass():
                return []
            case ast.Expr(ast.Call() as call):
                return self.call_statement(call)
            case ast.Assign():
                several = desugar.assignments(node) or self.in_parts(node.targets[0], node.value)
                return list(self.body(several)) if several else self.assign(node.targets[0], node.value)
            case ast.AnnAssign(value=None):
                return []
            case ast.AnnAssign(target, _, value) if value is not None:
                return list(self.body(self.in_parts(target, value))) or self.assign(target, value)
            case ast.AugAssign():
                return self.augmented(node)
            case ast.If():
                return self.branch(node)
            case ast.Match() if (branches := desugar.branches(node, self.scope.function.read)) is not None:
                return list(self.body(branches))
            case ast.For():
                return self.loop(node)
            case ast.Return():
                return self.leave_function(node)
            case ast.Break():
                return [ir.Leave(self.scope.breaks[-1])]
            case ast.Continue():
                return [ir.Leave(self.scope.continues[-1])]
            case ast.Assert():
                held = ir.Guard("assert", self.condition(node.test), self.site("assert", node))
                self.learn(node.test, True)
                return [held]
            case ast.Delete(targets=[target, *_]):
                raise self.refuse(node, "del", self.instead_of_del(target))
            case ast.Expr(ast.Yield() | ast.YieldFrom() | ast.Await() as value):
                self.lower(value)
            case ast.Expr():
                raise self.refuse(node, "an expression without effect", "assign it, or remove it", "Q108")
        unknown = (f"this statement ({type(node).__name__})", "`quorate help language` shows what there is", "Q101")
        what, hint, code = REFUSED.get(type(node), unknown)
        by_place = (isinstance(one, ast.MatchClass) and one.patterns for one in ast.walk(node))
        if isinstance(node, ast.Match) and any(by_place):
            what, hint = "a field without its name in a pattern", "write case self.Ask(key=k)"
        raise self.refuse(node, what, hint, code)

    def instead_of_del(self, target: ast.expr) -> str:
        """What takes something away in a model."""
        text = ast.unparse(target)
        if isinstance(target, ast.Name):
            return "take it away: names end with the step"
        kind = self.value(target).type
        owner = self.value(target.value).type if isinstance(target, ast.Subscript) else None
        if isinstance(target, ast.Subscript) and isinstance(owner, SeqType) and not isinstance(target.slice, ast.Slice):
            return f"write {ast.unparse(target.value)}.pop({ast.unparse(target.slice)})"
        if isinstance(kind, SetType | SeqType | BagType) and owner is None:
            return f"write {text}.clear()"
        return f"write {text} = None" + ("" if isinstance(kind, OptionType) else ", with a type T | None")

    # -- assignment

    def in_parts(self, target: ast.expr, value: ast.expr) -> list[ast.stmt]:
        """`x = s.pop(i)` and `a, b = pair` in simpler statements; nothing if it is no such assignment."""
        if isinstance(target, ast.Tuple | ast.List):
            return self.taken_apart(target, value)
        match value:
            case ast.Call(ast.Attribute(sequence, "pop"), arguments, []) if len(arguments) <= 1:
                owner = self.lower(sequence)
                if isinstance(owner, ir.Expr) and isinstance(owner.type, SeqType):
                    return desugar.taken_out(target, value, sequence, arguments)
        return []

    def taken_apart(self, target: ast.Tuple | ast.List, value: ast.expr) -> list[ast.stmt]:
        """`a, b = pair`, where the pair is a sequence, or stands in a table of the module."""
        width = len(target.elts)
        if any(isinstance(one, ast.Starred) for one in target.elts):
            return []
        if isinstance(value, ast.Subscript) and (tables := self.tables_of_parts(value.value, width)):
            of_several = isinstance(value.slice, ast.Tuple)
            first, keys = desugar.held(value.slice.elts if isinstance(value.slice, ast.Tuple) else [value.slice])
            key = ast.copy_location(ast.Tuple(keys, ast.Load()), value.slice) if of_several else keys[0]
            parts = [expression("TABLE[KEY]", value, {"TABLE": table, "KEY": key}) for table in tables]
            return [*first, *map(desugar.assign, target.elts, parts)]
        if not isinstance(self.value(value).type, SeqType):
            return []
        first, [whole] = desugar.held([value])
        known = {"PAIR": whole, "LEN": ast.copy_location(ast.Constant(cast("Any", len)), value)}
        # in one of another length there is nothing at such a place
        places = (f"{place} if LEN(PAIR) == {width} else {MOST_ELEMENTS}" for place in range(width))
        return [*first, *map(desugar.assign, target.elts, (expression(f"PAIR[{one}]", value, known) for one in places))]

    def assign(self, target: ast.expr, value: ast.expr) -> list[ir.Statement]:
        if isinstance(target, ast.Tuple | ast.List | ast.Starred):
            cure = "assign its parts one by one; a sequence can be taken apart, as in a, b = pair"
            raise self.refuse(target, "to take a value apart like this", cure, "Q107")
        changing = None if self.pure else self.changing_call(value)
        if changing is not None and isinstance(value, ast.Call):
            # the helper changes the state, and then returns what is assigned
            body, result = self.inline(changing, value)
            if result is not None:
                self.scope.names[RETURNED] = result
                return [*body, *self.assign(target, ast.copy_location(ast.Name(RETURNED, ast.Load()), value))]
        if isinstance(target, ast.Name):
            return self.assign_local(target, value)
        if isinstance(target, ast.Attribute) and self.is_on_condition(target.value):
            return self.assign_within(target, self.converted(value, self.value(target).type), [])
        place = self.target(target)
        stored = self.converted(value, place.type)
        self.refuse_moving(target, place, stored, value)
        return [ir.Store(place, stored)]

    def refuse_moving(self, target: ast.expr, place: ir.Target, stored: ir.Expr, node: ast.expr) -> None:
        """A process goes from place to place by itself: others can only send it back to its beginning."""
        name = self.shared.variables[place.variable]
        declared = self.model._declared[name]
        if isinstance(declared, Process) and not is_written(target):
            first = self.constant(declared.init)
            if stored != first:
                cure = f'send it back to its beginning: {ast.unparse(target)} = "{declared.init}"'
                raise self.mistake("Q615", f"only {name} itself can go on to another place", node, cure)

    def changing_call(self, node: ast.expr) -> Method | None:
        """The helper that an expression calls, if it writes to the state."""
        if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute):
            return None
        if not isinstance(node.func.value, ast.Name) or not isinstance(self.lower(node.func.value), Self):
            return None
        callee = self.callee(node)
        if not isinstance(callee, Method) or not isinstance(callee.function, FunctionType):
            return None
        function = callee.function
        if function.__code__.co_flags & NOT_AT_ONCE:
            return None
        return callee if any(map(_is_change, self.shared.sources.function(function).nodes)) else None

    def assign_local(self, target: ast.Name, value: ast.expr) -> list[ir.Statement]:
        binding = self.scope.names.get(target.id)
        if isinstance(binding, Static | Self | Method):
            raise self.mistake("Q506", f"{target.id} cannot be assigned", target, "use another name")
        live = isinstance(binding, int) and target.id in self.scope.assigned
        lowered = self.value(value, self.types[binding] if live else None)  # type: ignore[index]
        # a name that has no value on this path may take one of another type
        return [self.set_name(target.id, binding if live else self.named_slot(), lowered, value)]  # type: ignore[arg-type]

    def augmented(self, node: ast.AugAssign) -> list[ir.Statement]:
        """`place op= value` is `place = place op value`."""
        reading = ast.copy_location(ast.parse(ast.unparse(node.target), mode="eval").body, node.target)
        for part in ast.walk(reading):
            ast.copy_location(part, node.target)
        combined = ast.copy_location(ast.BinOp(reading, node.op, node.value), node)
        if isinstance(node.target, ast.Name):
            kind = self.value(reading).type
            if isinstance(kind.of if isinstance(kind, OptionType) else kind, SetType | SeqType | BagType):
                raise self.refuse(
                    node, "changing a local collection in place", f"write {node.target.id} = {node.target.id} op ...",
                    "Q503",
                )  # fmt: skip
        return self.assign(node.target, combined)

    # -- calls as statements

    def call_statement(self, node: ast.Call) -> list[ir.Statement]:
        function = node.func
        if isinstance(function, ast.Attribute) and not isinstance(function.value, ast.Call):
            owner = self.lower(function.value)
            if not isinstance(owner, Static | Self | Method):
                return self.update(node, function)
        callee = self.callee(node)
        if isinstance(callee, Static) and callee.value in (require, within):
            return self.guard(callee.value.__name__, node)
        if isinstance(callee, Static) and callee.value in (title, in_sql):
            return self.titled(node)
        if isinstance(callee, Static) and isinstance(callee.value, Property):
            callee = Method(callee.value.predicate, None)
        if (
            isinstance(callee, Static)
            and isinstance(callee.value, FunctionType)
            and not builtin_hints.is_pythons(callee.value)
        ):
            callee = Method(callee.value, None)
        if isinstance(callee, Method):
            body, result = self.inline(callee, node)
            evaluated: list[ir.Assign] = []
            if result is not None:
                # the value is unused, but computing it may fail
                self.held(result, evaluated)
            return [*body, *evaluated]
        if isinstance(callee, Static) and callable(callee.value):
            self.call(node, None)  # names the mistake if the function cannot be called at all
        raise self.refuse(node, "an expression without effect", "assign it, or remove it", "Q108")

    def guard(self, kind: str, node: ast.Call) -> list[ir.Statement]:
        if len(node.args) != 1 or node.keywords:
            raise self.mistake("Q210", f"{kind} takes one condition", node, "write the reason as a comment")
        if self.pure:
            raise self.mistake("Q504", f"{kind} belongs into an action", node)
        condition = self.condition(node.args[0])
        guard = ir.Guard(kind, condition, self.site(kind, node.args[0], is_written=not is_written(node)))
        self.learn(node.args[0], True)
        return [guard]

    def titled(self, node: ast.Call) -> list[ir.Statement]:
        """What a step is called is said by native Python alone; but what it cannot read there it must not read here."""
        if not node.args or not isinstance(self.lower(node.args[0]), Self):
            raise self.mistake("Q210", "title is given the model first", node, 'write title(self, "reads", self.job)')
        if is_written(node):
            return []
        said = [self.lower(part) for part in (*node.args[1:], *(one.value for one in node.keywords))]
        return [ir.Assign(self.slot(one.type), one) for one in said if not isinstance(one, Static | Self | Method)]

    # -- control flow

    def branch(self, node: ast.If) -> list[ir.Statement]:
        condition = self.condition(node.test)
        if isinstance(condition, ir.Const):
            return list(self.body(node.body if condition.value else node.orelse))
        assigned, names, learned = set(self.scope.assigned), dict(self.scope.names), dict(self.learned)
        self.learn(node.test, True)
        then = self.body(node.body)
        first, known = (self.scope.assigned, self.scope.names), self.learned
        self.scope.assigned, self.scope.names, self.learned = assigned, names, learned
        self.learn(node.test, False)
        otherwise = self.body(node.orelse)
        if _leaves(node.orelse):
            self.learned = known
        elif not _leaves(node.body):
            self.learned = dict(known.items() & self.learned.items())
        # a branch that always leaves says nothing about what has a value afterwards
        if _leaves(node.orelse):
            self.scope.assigned, self.scope.names = first
        elif not _leaves(node.body):
            merged = self.merged(first, node)
            then, otherwise = (*then, *merged[0]), (*otherwise, *merged[1])
        site = None if is_written(node) else self.site("branch", node.test)
        return [ir.Branch(condition, then, otherwise, site)]

    def merged(self, first: tuple[set[str], dict[str, Binding]], node: ast.If) -> tuple[Body, Body]:
        """Behind a branch: what has a value on both ways has one, in one local, to which each way copies its own."""
        names = self.scope.names
        then: list[ir.Statement] = []
        otherwise: list[ir.Statement] = []
        self.scope.assigned &= first[0]
        for name in sorted(self.scope.assigned):
            one, other = first[1][name], names[name]
            if one != other:
                assert isinstance(one, int)
                assert isinstance(other, int)
                slot = self.named_slot()
                for copies, own in ((then, one), (otherwise, other)):
                    copies.append(self.set_name(name, slot, self.local(own, node), node))
                # the type that both make together is known in the next pass; this one is then not the last
        return tuple(then), tuple(otherwise)

    def loop(self, node: ast.For) -> list[ir.Statement]:
        if node.orelse:
            raise self.refuse(node.orelse[0], "else after for", "set a local inside the loop")
        if isinstance(node.iter, ast.Set | ast.SetComp):
            cure = "Python leaves its order open; use a tuple"
            raise self.refuse(node.iter, "a loop over a set display", cure, "Q111")
        assigned, names = set(self.scope.assigned), dict(self.scope.names)
        before: list[ir.Assign] = []
        slot, domain, lets = self.bind(node.target, node.iter, before)
        self.ordered(domain, node.iter)
        changed = {name for one in node.body for name in names_given(one)}
        again = self.rebound(node.target, assigned, names, changed)
        for name in changed:
            # a later turn begins with what the one before it has left there
            slot_of_name = self.scope.names.get(name)
            if isinstance(slot_of_name, int):
                self.learned.pop(slot_of_name, None)
        learned = dict(self.learned)
        outer, inner = self.label(), self.label()
        self.scope.breaks.append(outer)
        self.scope.continues.append(inner)
        body = self.body(node.body)
        self.scope.breaks.pop()
        self.scope.continues.pop()
        self.scope.assigned, self.scope.names, self.learned = assigned, names, learned
        return [*before, ir.Block(outer, (ir.For(slot, domain, (*lets, *again, *body), inner),))]

    def rebound(self, target: ast.expr, assigned: set[str], names: dict[str, Binding], changed: set[str]) -> Body:
        """Copy each loop variable that has a value before the loop, or is `changed` in its body, to a named local."""
        copies = []
        for part in ast.walk(target):
            if isinstance(part, ast.Name) and (part.id in assigned or part.id in changed):
                old, new = names[part.id] if part.id in assigned else self.named_slot(), self.scope.names[part.id]
                assert isinstance(old, int)
                assert isinstance(new, int)
                copies.append(self.set_name(part.id, old, self.local(new, target), target))
        return tuple(copies)


def names_given(statement: ast.stmt) -> Iterator[str]:
    """The names that a statement gives a value."""
    yield from assigned_names(ast.walk(statement))
    for node in ast.walk(statement):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name


def _leaves(statements: list[ast.stmt]) -> bool:
    return bool(statements) and isinstance(statements[-1], ENDS)
