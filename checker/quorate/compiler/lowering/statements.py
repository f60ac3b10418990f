"""Lowering of statements: assignments, guards, branches and loops."""

from __future__ import annotations

import ast
import copy
import inspect
from collections.abc import Iterator
from types import FunctionType
from typing import Any, cast

from quorate.compiler import builtin_hints, ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.ir_walk import walk_ir, write_set
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.coercion import MAX_SEQ_LENGTH, non_optional
from quorate.compiler.lowering.functions import Body
from quorate.compiler.lowering.scope import Binding, Method, ModelRef, StaticValue
from quorate.compiler.lowering.state_writes import WriteLowerer
from quorate.compiler.source import assigned_names
from quorate.language.actions import require, within
from quorate.language.display_hints import DISPLAY_FUNCTIONS
from quorate.language.generated_steps import UNCAUGHT
from quorate.language.history.erasure import is_history_block
from quorate.language.processes.declarations import Process
from quorate.language.properties.base import Property
from quorate.language.transform.generated_functions import is_generated
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import BagType, BoolType, OptionType, SeqType, SetType

UNSUPPORTED_STATEMENTS = {
    ast.While: ("while", "use a `for` loop, or `require` to wait for a condition", "Q102"),
    ast.Try: ("try", "test the condition beforehand, with `if` or `require`", "Q103"),
    ast.TryStar: ("try", "test the condition beforehand, with `if` or `require`", "Q103"),
    ast.With: ("with", "remove it: an action is already atomic", "Q101"),
    ast.AsyncWith: ("async with", "remove it: an action is already atomic", "Q101"),
    ast.AsyncFor: ("async for", "write an action for each step: Quorate explores every interleaving", "Q101"),
    ast.Import: ("import", "import at the top of the file", "Q112"),
    ast.ImportFrom: ("import", "import at the top of the file", "Q112"),
    ast.Raise: ("raise", "use `require` to disable the step, `assert` to state what must hold", "Q103"),
    ast.Global: ("global", "declare a state variable instead", "Q101"),
    ast.Nonlocal: ("nonlocal", "declare a state variable instead", "Q101"),
    ast.FunctionDef: ("a function inside a method", "make it a method of the model", "Q104"),
    ast.AsyncFunctionDef: ("a function inside a method", "make it a method of the model", "Q104"),
    ast.ClassDef: ("a class inside a method", "make it an Enum or Record of the model", "Q101"),
    ast.Match: ("this destructuring pattern", "write cases such as Job.WAITING, or if / elif", "Q101"),
}
JUMP_STATEMENTS = (ast.Return, ast.Break, ast.Continue)
SUSPENDING_CODE_FLAGS = inspect.CO_COROUTINE | inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR
RESULT_NAME = "the helper result"
"""The name of the temporary for a helper's result. It is not an identifier, so it cannot clash with user names."""


def _may_write_state(node: ast.AST) -> bool:
    """Return True for a call statement, or an assignment to an attribute or subscript."""
    match node:
        case ast.Assign(targets):
            return any(isinstance(target, ast.Attribute | ast.Subscript) for target in targets)
        case ast.AugAssign(target) | ast.AnnAssign(target):
            return isinstance(target, ast.Attribute | ast.Subscript)
        case ast.Expr(ast.Call()):
            return True
    return False


class StatementLowerer(WriteLowerer):
    def lower_block(self, statements: list[ast.stmt]) -> Body:
        """Lower statements in order, recording each compile error and continuing with the next statement."""
        lowered: list[ir.Statement] = []
        for statement in statements:
            try:
                prelude, statement = self.hoist_new_versions(statement)
                lowered += [*prelude, *self.lower_statement(statement)]
            except CompileError as error:
                self.record_error(error)
                self.scope.poisoned |= set(names_bound_by(statement))
                self.scope.is_result_poisoned |= any(isinstance(node, ast.Return) for node in ast.walk(statement))
        return tuple(lowered)

    def lower_statement(self, node: ast.stmt) -> list[ir.Statement]:
        match node:
            case ast.Expr(ast.Constant(str() as marker)) if marker.startswith(UNCAUGHT) and is_generated(node):
                # Coverage of this empty branch records whether the search gets here.
                return [ir.Branch(ir.Const(BoolType(), True), (), (), self.new_site(marker, node))]
            case ast.Expr(ast.Constant()) | ast.Pass():
                return []
            case ast.Expr(ast.Call() as call):
                return self.lower_call_statement(call)
            case ast.Assign():
                expanded = desugar.split_assignment(node) or self.split_assign(node.targets[0], node.value)
                return list(self.lower_block(expanded)) if expanded else self.lower_assign(node.targets[0], node.value)
            case ast.AnnAssign(value=None):
                return []
            case ast.AnnAssign(target, _, value) if value is not None:
                return list(self.lower_block(self.split_assign(target, value))) or self.lower_assign(target, value)
            case ast.AugAssign():
                return self.lower_augmented_assign(node)
            case ast.If() if self.model._has_history and is_history_block(node):
                return self.lower_history_block(node)
            case ast.If():
                return self.lower_if(node)
            case ast.Match() if (branches := desugar.match_to_if(node, self.scope.function.read_names)) is not None:
                return list(self.lower_block(branches))
            case ast.For():
                return self.lower_for(node)
            case ast.Return():
                return self.lower_return(node)
            case ast.Break():
                return [ir.Leave(self.scope.break_labels[-1])]
            case ast.Continue():
                return [ir.Leave(self.scope.continue_labels[-1])]
            case ast.Assert():
                guard = ir.Guard("assert", self.lower_condition(node.test), self.new_site("assert", node))
                self.narrow_types(node.test, True)
                return [guard]
            case ast.Delete(targets=[target, *_]):
                raise self.unsupported(node, "del", self.hint_for_del(target))
            case ast.Expr(ast.Yield() | ast.YieldFrom() | ast.Await() as value):
                self.lower(value)
            case ast.Expr():
                raise self.unsupported(node, "an expression without effect", "assign it, or remove it", "Q108")
        unknown = (
            f"this statement ({type(node).__name__})",
            "see `quorate help language` for the supported syntax",
            "Q101",
        )
        construct, hint, code = UNSUPPORTED_STATEMENTS.get(type(node), unknown)
        positional = (isinstance(part, ast.MatchClass) and part.patterns for part in ast.walk(node))
        if isinstance(node, ast.Match) and any(positional):
            construct, hint = "a positional field in a pattern", "write case self.Ask(key=k)"
        raise self.unsupported(node, construct, hint, code)

    def hint_for_del(self, target: ast.expr) -> str:
        text = ast.unparse(target)
        if isinstance(target, ast.Name):
            return "remove it: locals are discarded after each step"
        kind = self.lower_value(target).type
        owner = self.lower_value(target.value).type if isinstance(target, ast.Subscript) else None
        if isinstance(target, ast.Subscript) and isinstance(owner, SeqType) and not isinstance(target.slice, ast.Slice):
            return f"write {ast.unparse(target.value)}.pop({ast.unparse(target.slice)})"
        if isinstance(kind, SetType | SeqType | BagType) and owner is None:
            return f"write {text}.clear()"
        return f"write {text} = None" + ("" if isinstance(kind, OptionType) else ", with a type T | None")

    # -- assignment

    def split_assign(self, target: ast.expr, value: ast.expr) -> list[ast.stmt]:
        """Expand `x = s.pop(i)` or `a, b = pair` into simpler statements. Return [] for other assignments."""
        if isinstance(target, ast.Tuple | ast.List):
            return self.expand_unpacking(target, value)
        match value:
            case ast.Call(ast.Attribute(sequence, "pop"), arguments, []) if len(arguments) <= 1:
                owner = self.lower(sequence)
                if isinstance(owner, ir.Expr) and isinstance(owner.type, SeqType):
                    return desugar.expand_pop(target, value, sequence, arguments)
        return []

    def expand_unpacking(self, target: ast.Tuple | ast.List, value: ast.expr) -> list[ast.stmt]:
        """Expand `a, b = pair`, where `pair` is a sequence or a value looked up in a constant dict."""
        width = len(target.elts)
        if any(isinstance(item, ast.Starred) for item in target.elts):
            return []
        if isinstance(value, ast.Subscript) and (tables := self.unzip_dict(value.value, width)):
            is_tuple_key = isinstance(value.slice, ast.Tuple)
            setup, keys = desugar.bind_temps(value.slice.elts if isinstance(value.slice, ast.Tuple) else [value.slice])
            key = ast.copy_location(ast.Tuple(keys, ast.Load()), value.slice) if is_tuple_key else keys[0]
            parts = [parse_expr("TABLE[KEY]", value, {"TABLE": table, "KEY": key}) for table in tables]
            return [*setup, *map(desugar.make_assign, target.elts, parts)]
        if not isinstance(self.lower_value(value).type, SeqType):
            return []
        setup, [pair] = desugar.bind_temps([value])
        env = {"PAIR": pair, "LEN": ast.copy_location(ast.Constant(cast("Any", len)), value)}
        # If the length is wrong, an out-of-range index causes the runtime error.
        indices = (f"{i} if LEN(PAIR) == {width} else {MAX_SEQ_LENGTH}" for i in range(width))
        return [*setup, *map(desugar.make_assign, target.elts, (parse_expr(f"PAIR[{i}]", value, env) for i in indices))]

    def lower_assign(self, target: ast.expr, value: ast.expr) -> list[ir.Statement]:
        if isinstance(target, ast.Tuple | ast.List | ast.Starred):
            hint = "assign each part separately, or unpack a sequence: a, b = pair"
            raise self.unsupported(target, "this form of unpacking", hint, "Q107")
        helper = None if self.pure else self.mutating_helper(value)
        if helper is not None and isinstance(value, ast.Call):
            # The helper writes to the state first, and then its result is assigned.
            body, result = self.inline_call(helper, value)
            if result is not None:
                self.scope.names[RESULT_NAME] = result
                return [*body, *self.lower_assign(target, ast.copy_location(ast.Name(RESULT_NAME, ast.Load()), value))]
        if isinstance(target, ast.Name):
            return self.assign_local(target, value)
        if isinstance(target, ast.Attribute) and self.has_variant_on_path(target.value):
            return self.set_variant_field(target, self.lower_as(value, self.lower_value(target).type), [])
        lvalue = self.lower_target(target)
        stored = self.lower_as(value, lvalue.type)
        self.check_pc_write(target, lvalue, stored, value)
        return [ir.Store(lvalue, stored)]

    def check_pc_write(self, target: ast.expr, lvalue: ir.Target, stored: ir.Expr, node: ast.expr) -> None:
        """Reject a user's write to a process's program counter, unless it resets the process to its start."""
        name = self.shared.variables[lvalue.variable]
        declared = self.model._declared[name]
        if isinstance(declared, Process) and not is_generated(target):
            initial = self.to_constant(declared.init)
            if stored != initial:
                hint = f'other actions can only restart it: {ast.unparse(target)} = "{declared.init}"'
                raise self.error("Q615", f"only the process {name} can advance its own program counter", node, hint)

    def mutating_helper(self, node: ast.expr) -> Method | None:
        """Return the model method that `node` calls if that method may write to the state, or else None."""
        if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute):
            return None
        if not isinstance(node.func.value, ast.Name) or not isinstance(self.lower(node.func.value), ModelRef):
            return None
        callee = self.resolve_callee(node)
        if not isinstance(callee, Method) or not isinstance(callee.function, FunctionType):
            return None
        function = callee.function
        if function.__code__.co_flags & SUSPENDING_CODE_FLAGS:
            return None
        return callee if any(map(_may_write_state, self.shared.sources.function(function).nodes)) else None

    def assign_local(self, target: ast.Name, value: ast.expr) -> list[ir.Statement]:
        binding = self.scope.names.get(target.id)
        if isinstance(binding, StaticValue | ModelRef | Method):
            raise self.error("Q506", f"{target.id} cannot be assigned", target, "use another name")
        live = isinstance(binding, int) and target.id in self.scope.assigned
        lowered = self.lower_value(value, self.slot_types[binding] if live else None)  # type: ignore[index]
        # A name that is unassigned on this path gets a new slot, so its type may differ.
        return [self.assign_name(target.id, binding if live else self.new_named_slot(), lowered, value)]  # type: ignore[arg-type]

    def lower_augmented_assign(self, node: ast.AugAssign) -> list[ir.Statement]:
        """Lower `target op= value` as `target = target op value`."""
        reading = copy.deepcopy(node.target)
        reading.ctx = ast.Load()
        for part in ast.walk(reading):
            ast.copy_location(part, node.target)
        combined = ast.copy_location(ast.BinOp(reading, node.op, node.value), node)
        if isinstance(node.target, ast.Name):
            kind = self.lower_value(reading).type
            if isinstance(non_optional(kind), SetType | SeqType | BagType):
                hint = f"write {node.target.id} = {ast.unparse(combined)}"
                raise self.unsupported(node, "changing a local collection in place", hint, "Q503")
        return self.lower_assign(node.target, combined)

    # -- call statements

    def lower_call_statement(self, node: ast.Call) -> list[ir.Statement]:
        function = node.func
        if isinstance(function, ast.Attribute) and not isinstance(function.value, ast.Call):
            owner = self.lower(function.value)
            if not isinstance(owner, StaticValue | ModelRef | Method):
                return self.lower_mutating_call(node, function)
        callee = self.resolve_callee(node)
        if isinstance(callee, StaticValue) and callee.value in (require, within):
            return self.lower_guard(callee.value.__name__, node)
        if isinstance(callee, StaticValue) and callee.value in DISPLAY_FUNCTIONS:
            return self.lower_title(node)
        if isinstance(callee, StaticValue) and isinstance(callee.value, Property):
            callee = Method(callee.value.predicate, None)
        if (
            isinstance(callee, StaticValue)
            and isinstance(callee.value, FunctionType)
            and not builtin_hints.is_stdlib_function(callee.value)
        ):
            callee = Method(callee.value, None)
        if isinstance(callee, Method):
            body, result = self.inline_call(callee, node)
            evaluated: list[ir.Assign] = []
            if result is not None:
                # The result is unused, but computing it may fail.
                self.hoist(result, evaluated)
            return [*body, *evaluated]
        if isinstance(callee, StaticValue) and callable(callee.value):
            self.lower_call(node, None)  # Raises a more specific error if the function is unsupported.
        raise self.unsupported(node, "an expression without effect", "assign it, or remove it", "Q108")

    def lower_guard(self, kind: str, node: ast.Call) -> list[ir.Statement]:
        if len(node.args) != 1 or node.keywords:
            raise self.error("Q210", f"{kind} takes one condition", node, "write the reason as a comment")
        if self.pure:
            raise self.error("Q504", f"{kind} is allowed only in an action", node)
        condition = self.lower_condition(node.args[0])
        guard = ir.Guard(kind, condition, self.new_site(kind, node.args[0], is_written=not is_generated(node)))
        self.narrow_types(node.args[0], True)
        return [guard]

    def lower_title(self, node: ast.Call) -> list[ir.Statement]:
        """Lower `title(...)`. Only Python formats step titles, but the arguments are evaluated to raise the same
        errors."""
        if not node.args or not isinstance(self.lower(node.args[0]), ModelRef):
            raise self.error(
                "Q210", "title takes the model as its first argument", node, 'write title(self, "reads", self.job)'
            )
        if is_generated(node):
            return []
        args = [self.lower(part) for part in (*node.args[1:], *(keyword.value for keyword in node.keywords))]
        return [
            ir.Assign(self.new_slot(arg.type), arg)
            for arg in args
            if not isinstance(arg, StaticValue | ModelRef | Method)
        ]

    # -- control flow

    def lower_history_block(self, node: ast.If) -> list[ir.Statement]:
        """Lower the statements that a model without history skips, and verify that they have no ordinary effect."""
        if not self.model._keeps_history:
            return []
        lowered: list[ir.Statement] = []
        saw_history, self.sees_history = self.sees_history, True
        try:
            for statement in node.body:
                body = self.lower_block([statement])
                written = (self.shared.variables[index] for index in sorted(write_set(body)))
                effects = [f"change {name}" for name in written if not self.model._declared[name]._is_history]
                effects += [f"use `{part.kind}`" for part in walk_ir(body) if isinstance(part, ir.Guard)]
                if effects:
                    hint = "call a helper with ordinary effects in a statement of its own, outside the history update"
                    self.record_error(self.error("Q508", f"a history update cannot {effects[0]}", statement, hint))
                lowered += body
        finally:
            self.sees_history = saw_history
        return lowered

    def lower_if(self, node: ast.If) -> list[ir.Statement]:
        condition = self.lower_condition(node.test)
        if isinstance(condition, ir.Const):
            return list(self.lower_block(node.body if condition.value else node.orelse))
        assigned, names, narrowed = set(self.scope.assigned), dict(self.scope.names), dict(self.narrowed)
        self.narrow_types(node.test, True)
        then = self.lower_block(node.body)
        then_scope, then_narrowed = (self.scope.assigned, self.scope.names), self.narrowed
        self.scope.assigned, self.scope.names, self.narrowed = assigned, names, narrowed
        self.narrow_types(node.test, False)
        otherwise = self.lower_block(node.orelse)
        # A branch that always jumps away does not affect which names are assigned afterward.
        if _ends_in_jump(node.orelse):
            self.scope.assigned, self.scope.names = then_scope
            self.narrowed = then_narrowed
        elif not _ends_in_jump(node.body):
            self.narrowed = dict(then_narrowed.items() & self.narrowed.items())
            copies = self.merge_branches(then_scope, node)
            then, otherwise = (*then, *copies[0]), (*otherwise, *copies[1])
        site = None if is_generated(node) else self.new_site("branch", node.test)
        return [ir.Branch(condition, then, otherwise, site)]

    def merge_branches(self, then_scope: tuple[set[str], dict[str, Binding]], node: ast.If) -> tuple[Body, Body]:
        """Merge names assigned in both branches into one slot each (like phi nodes); return each branch's copies."""
        names = self.scope.names
        then: list[ir.Statement] = []
        otherwise: list[ir.Statement] = []
        self.scope.assigned &= then_scope[0]
        for name in sorted(self.scope.assigned):
            then_slot, else_slot = then_scope[1][name], names[name]
            if then_slot != else_slot:
                assert isinstance(then_slot, int)
                assert isinstance(else_slot, int)
                slot = self.new_named_slot()
                for copies, source in ((then, then_slot), (otherwise, else_slot)):
                    copies.append(self.assign_name(name, slot, self.read_slot(source, node), node))
                # If this extended the slot's type, another pass follows and uses the joined type in both copies.
        return tuple(then), tuple(otherwise)

    def lower_for(self, node: ast.For) -> list[ir.Statement]:
        if node.orelse:
            raise self.unsupported(node.orelse[0], "else after for", "set a local inside the loop")
        if isinstance(node.iter, ast.Set | ast.SetComp):
            hint = "use a tuple: the order of a Python set is unspecified"
            raise self.unsupported(node.iter, "a loop over a set literal", hint, "Q111")
        assigned, names = set(self.scope.assigned), dict(self.scope.names)
        prelude: list[ir.Assign] = []
        slot, domain, lets = self.bind_loop_target(node.target, node.iter, prelude)
        self.check_iteration_order(domain, node.iter)
        changed = {name for statement in node.body for name in names_bound_by(statement)}
        copies = self.copy_loop_vars(node.target, assigned, names, changed)
        for name in changed:
            # An iteration may see the value from the previous one, so the narrowing no longer holds.
            binding = self.scope.names.get(name)
            if isinstance(binding, int):
                self.narrowed.pop(binding, None)
        narrowed = dict(self.narrowed)
        break_label, continue_label = self.new_label(), self.new_label()
        self.scope.break_labels.append(break_label)
        self.scope.continue_labels.append(continue_label)
        body = self.lower_block(node.body)
        self.scope.break_labels.pop()
        self.scope.continue_labels.pop()
        self.scope.assigned, self.scope.names, self.narrowed = assigned, names, narrowed
        return [*prelude, ir.Block(break_label, (ir.For(slot, domain, (*lets, *copies, *body), continue_label),))]

    def copy_loop_vars(self, target: ast.expr, assigned: set[str], env: dict[str, Binding], changed: set[str]) -> Body:
        """Copy a loop variable to its own local if the name is assigned before the loop or `changed` in its body."""
        copies = []
        for part in ast.walk(target):
            if isinstance(part, ast.Name) and (part.id in assigned or part.id in changed):
                old, new = env[part.id] if part.id in assigned else self.new_named_slot(), self.scope.names[part.id]
                assert isinstance(old, int)
                assert isinstance(new, int)
                copies.append(self.assign_name(part.id, old, self.read_slot(new, target), target))
        return tuple(copies)


def names_bound_by(statement: ast.stmt) -> Iterator[str]:
    """Yield the names that a statement binds, including those of nested functions and classes."""
    yield from assigned_names(ast.walk(statement))
    for node in ast.walk(statement):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            yield node.name


def _ends_in_jump(statements: list[ast.stmt]) -> bool:
    return bool(statements) and isinstance(statements[-1], JUMP_STATEMENTS)
