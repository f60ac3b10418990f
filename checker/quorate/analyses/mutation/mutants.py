"""Mutation operators, which generate first-order mutants: copies of a model's source with one small bug.

The operators adapt DeMillo, Lipton and Sayward, "Hints on test data selection" (1978), to protocols: a weakened or
negated guard, a skipped write, an off-by-one error, two swapped nodes.
"""

import ast
import inspect
from dataclasses import dataclass
from pathlib import Path
from types import FunctionType

from quorate.analyses.mutation.file_change import FileChange
from quorate.analyses.mutation.methods import find_data_methods, find_methods, mentions_name
from quorate.analyses.mutation.operators import (
    COMPARISONS,
    adjacent_literals,
    drop_each_operand,
    format_operand,
    swap_operator,
)
from quorate.compiler.source import SourceCache, SourceFunction
from quorate.extension_table import DATABASE_MUTANTS, load_hook
from quorate.language.actions import ActionDeclaration
from quorate.language.history.erasure import history_lines
from quorate.language.inspection.referenced_names import names_used_by_actions
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime.references import reference_names
from quorate.language.source.edits import FileText, TextEdit, diff_hunks
from quorate.language.source.parse_cache import referenced_names
from quorate.language.source.writes import MUTATING_METHODS, root_name, writes_in
from quorate.language.transform.generated_steps import DeclaredTransaction

SKIPPED_METHODS = MUTATING_METHODS | {"save", "delete"}
"""The methods that modify a collection, a network or a database row."""
OPPOSITE_ENDPOINT = {"src": "dst", "dst": "src"}


@dataclass(frozen=True)
class Mutant(FileChange):
    """A single text edit of `method` in `module`, or of the table with that name. `operator` names the kind of
    mutation, such as "guard dropped"."""

    module: str
    method: str
    line: int
    operator: str

    @property
    def source_order(self) -> tuple[str, int, int, str]:
        [edit] = self.edits
        return self.module, edit.start, edit.end, edit.replacement

    def hunks(self) -> list[tuple[list[str], list[str]]]:
        """Return the removed lines and the added lines of each changed region."""
        return diff_hunks(FileText(self.path).text, self.after())


def generate_mutants(model: type[Model]) -> list[Mutant]:
    """Return all first-order mutants of a model's actions, their helpers and its unique constraints, in source order.
    Inherited methods and those of dataclasses are included, but properties, `@constraint`s, history updates and helpers
    that are overridden without calling `super()` are not."""
    mutants: list[Mutant] = list(load_hook(DATABASE_MUTANTS)(model)) if model._has_database else []
    used = names_used_by_actions(model)
    for source in find_data_methods(model, used):
        mutants += _MethodMutator(source.code.__module__, source, model).generate()
    for owner, name, source in find_methods(model, used):
        # Mutate the `def` in the class body, not the wrapper that a decorator returns.
        function = inspect.unwrap(source.code)
        if function.__qualname__.endswith(f"{owner.__name__}.{name}") and _is_action_or_helper(model, owner, name):
            source = source if function is source.code else SourceCache().function(function)
            if Path(source.path).is_file():
                generated = _MethodMutator(owner.__module__, source, model).generate()
                skipped = history_lines(vars(owner)[name])
                mutants += [mutant for mutant in generated if mutant.line not in skipped]
    return sorted(dict.fromkeys(mutants), key=lambda mutant: mutant.source_order)


def _is_action_or_helper(model: type[Model], owner: type, name: str) -> bool:
    """Return True if the definition of `name` in `owner` may run as an action of the model or as a helper of one."""
    declared = model._meta.lookup(name)
    if isinstance(declared, Property):
        return False
    if isinstance(declared, ActionDeclaration):
        return True
    members = [vars(base)[name] for base in model.__mro__[: model.__mro__.index(owner) + 1] if name in vars(base)]
    *overrides, own = (member.body if isinstance(member, DeclaredTransaction) else member for member in members)
    return all(override is own or _calls_overridden(override, name) for override in overrides)


def _calls_overridden(function: object, name: str) -> bool:
    """Return True if a method may call the definition that it overrides, through `super()` or a base class."""
    return isinstance(function, FunctionType) and name in referenced_names(function.__code__)


class _MethodMutator:
    def __init__(self, module: str, source: SourceFunction, model: type[Model]) -> None:
        path, function = Path(source.path), source.tree
        self.references = reference_names(source.code, model)
        self.text, self.module, self.path, self.function = FileText(path), module, path, function
        parameters = [argument.arg for argument in (*function.args.posonlyargs, *function.args.args)]
        self.self_name, self.arguments = next(iter(parameters), ""), set(parameters[1:])
        self.mutants: list[Mutant] = []

    def generate(self) -> list[Mutant]:
        has_docstring = ast.get_docstring(self.function) is not None
        for statement in self.function.body[1 if has_docstring else 0 :]:
            for node in ast.walk(statement):
                self._mutate_node(node)
        return self.mutants

    def _mutate_node(self, node: ast.AST) -> None:
        match node:
            case ast.Expr(value=ast.Call(func=ast.Name(id="require"), args=[condition, *_])):
                self._add_mutant(node, "pass", "guard dropped")
                self._negate_condition(condition, "guard negated")
            case ast.If(test=test) | ast.IfExp(test=test):
                self._negate_condition(test, "condition negated")
            case ast.Assign() | ast.AugAssign() if self._writes_state(node):
                self._add_mutant(node, "pass", "assignment skipped")
            case ast.Expr(value=ast.Call(func=ast.Attribute(attr=name))) if name in SKIPPED_METHODS:
                self._add_mutant(node, "pass", f"{name} skipped")
            case ast.Delete() if writes_in(node):
                self._add_mutant(node, "pass", "del skipped")
            case ast.BoolOp(op=op):
                label = "conjunct" if isinstance(op, ast.And) else "alternative"
                for rest in drop_each_operand(node):
                    remainder = ast.unparse(ast.BoolOp(op, rest)) if rest[1:] else format_operand(rest[0], ast.Not)
                    self._add_mutant(node, remainder, f"{label} dropped")
            case ast.Compare(ops=[op]) if shifted := COMPARISONS[type(op)].off_by_one:
                self._add_mutant(node, swap_operator(node, shifted), "off by one")
            case ast.Constant(value=int(n)) if not isinstance(n, bool):
                for literal in adjacent_literals(n):
                    self._add_mutant(node, literal, "off by one")
            case ast.Attribute(value=ast.Name(id=name), attr=attribute) if attribute in OPPOSITE_ENDPOINT:
                if name in self.arguments:
                    self._add_mutant(node, f"{name}.{OPPOSITE_ENDPOINT[attribute]}", "nodes swapped")
            case ast.Call(ast.Attribute(table, "select_for_update")):
                self._add_mutant(node, ast.unparse(table), "lock dropped")
            case ast.Call():
                self._swap_endpoints(node)

    def _writes_state(self, node: ast.Assign | ast.AugAssign) -> bool:
        """Return True if the statement assigns to the state. Skipping an assignment to a local would only unbind it."""
        targets = node.targets if isinstance(node, ast.Assign) else [node.target]
        return all(mentions_name(target, self.self_name) or self._is_below_reference(target) for target in targets)

    def _is_below_reference(self, target: ast.expr) -> bool:
        root = root_name(target)
        return root is not None and root is not target and root.id in self.references

    def _negate_condition(self, condition: ast.expr, operator: str) -> None:
        if isinstance(condition, ast.UnaryOp) and isinstance(condition.op, ast.Not):
            self._add_mutant(condition, format_operand(condition.operand, ast.Not), operator)
        else:
            self._add_mutant(condition, f"not ({ast.unparse(condition)})", operator)

    def _swap_endpoints(self, call: ast.Call) -> None:
        """Add the mutants that swap a call's `src=` and `dst=`, or its two arguments if both are method parameters."""
        keywords = {keyword.arg: keyword for keyword in call.keywords}
        if "src" in keywords and "dst" in keywords:
            source, target = keywords["src"].value, keywords["dst"].value
            opposite = {"src": target, "dst": source}
            swapped = [ast.keyword(kw.arg, opposite.get(kw.arg or "", kw.value)) for kw in call.keywords]
            self._add_mutant(call, ast.unparse(ast.Call(call.func, call.args, swapped)), "nodes swapped")
        names = [arg.id for arg in call.args if isinstance(arg, ast.Name)]
        if len(call.args) == 2 and len(names) == 2 and set(names) <= self.arguments and names[0] != names[1]:
            swapped_call = ast.Call(call.func, call.args[::-1], call.keywords)
            self._add_mutant(call, ast.unparse(swapped_call), "nodes swapped")

    def _add_mutant(self, node: ast.stmt | ast.expr, replacement: str, operator: str) -> None:
        edit = TextEdit(*self.text.span(node), replacement)
        self.mutants.append(Mutant(self.path, (edit,), self.module, self.function.name, node.lineno, operator))
