"""The transformation that makes a model's history updates removable.

In each method that updates history, the statements that the ordinary step does not depend on are wrapped in
`if self._keeps_history:`. That class attribute is a constant, so CPython and the compiler skip the same code. The
compiler verifies the result: ordinary code must not mention history, and wrapped code must have no ordinary effect.
"""

import ast
import copy
import itertools
from dataclasses import dataclass, replace
from types import FunctionType
from typing import Any

from quorate.language.code_analysis.call_graph import function_tree
from quorate.language.code_analysis.members import method_function
from quorate.language.history.effects import EffectAnalysis, StepEffect
from quorate.language.transform.generated_functions import generated_tree, is_generated, replace_body

FLAG = "_keeps_history"
JUMPS = (ast.Return, ast.Break, ast.Continue)
COMPREHENSIONS = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp)


def is_history_block(node: ast.AST) -> bool:
    """Return True for an `if` statement that this transformation generated."""
    return isinstance(node, ast.If) and isinstance(node.test, ast.Attribute) and node.test.attr == FLAG


def history_lines(member: Any) -> set[int]:
    """Return the source lines of a method that a search without history skips."""
    function = method_function(member)
    tree = None if function is None else generated_tree(function)
    blocks = (node for node in ([] if tree is None else ast.walk(tree)) if isinstance(node, ast.If))
    statements = (statement for block in blocks if is_history_block(block) for statement in block.body)
    return {line for node in statements for line in range(node.lineno, (node.end_lineno or node.lineno) + 1)}


def is_history_override(member: Any) -> bool:
    """Return True for a method that, without its history updates, only passes its arguments on to `super()`."""
    function = method_function(member)
    tree = None if function is None else function_tree(function)
    if function is None or tree is None or not any(map(is_history_block, tree.body)) or function.__defaults__:
        return False
    body = tree.body[ast.get_docstring(tree) is not None :]
    call = f"super().{tree.name}({', '.join(parameter.arg for parameter in tree.args.args[1:])})"
    return [ast.unparse(statement) for statement in body if not is_history_block(statement)] == [call]


def wrap_history_updates(model: Any) -> None:
    """Rewrite the methods that a model class defines, in place. Inherited methods are already rewritten."""
    effects = EffectAnalysis(model)
    for member in vars(model).values():
        function = method_function(member)
        if function is None or StepEffect.HISTORY not in effects.of_function(function):
            continue
        tree = function_tree(function)
        assert tree is not None
        parameters = [*tree.args.posonlyargs, *tree.args.args]
        if isinstance(member, staticmethod) or not parameters or any(map(is_history_block, ast.walk(tree))):
            continue
        slicer = _HistorySlicer(effects, function, parameters[0].arg)
        docstring = tree.body[: ast.get_docstring(tree) is not None]
        body, _ = slicer.block(tree.body[len(docstring) :], _Context(idle_jumps=(ast.Return,)))
        rewritten = copy.copy(tree)
        rewritten.body = [*docstring, *slicer.wrap(body)]
        if any(map(is_history_block, ast.walk(rewritten))):
            replace_body(function, copy.deepcopy(rewritten))


@dataclass(frozen=True)
class _Context:
    """What the ordinary step needs after a point in a method."""

    live: frozenset[str] = frozenset()
    """The locals that ordinary code may still read."""
    live_at_jump: frozenset[str] = frozenset()
    """The locals that ordinary code may read after a `break` or `continue`."""
    idle_jumps: tuple[type[ast.stmt], ...] = ()
    """The kinds of jump that would skip no ordinary code."""


_Sliced = list[tuple[ast.stmt, bool]]
"""Statements, each with True if the ordinary step needs it."""


class _HistorySlicer:
    """A backward slice of one method with respect to its ordinary effects and its result."""

    def __init__(self, effects: EffectAnalysis, function: FunctionType, model_name: str) -> None:
        self.effects, self.function, self.model_name = effects, function, model_name

    def block(self, statements: list[ast.stmt], after: _Context) -> tuple[_Sliced, frozenset[str]]:
        """Classify statements, and return them with the locals that are live before them."""
        sliced: _Sliced = []
        for statement in reversed(statements):
            kept = self._statement(statement, after)
            sliced.append((statement, False) if kept is None else (kept[0], True))
            if kept is not None:
                after = replace(after, live=kept[1], idle_jumps=())
        return sliced[::-1], after.live

    def wrap(self, sliced: _Sliced) -> list[ast.stmt]:
        """Put each run of statements that the ordinary step does not need under the flag."""
        result: list[ast.stmt] = []
        # An idle jump is harmless, and type narrowing needs to see it at the end of its branch.
        for is_plain, group in itertools.groupby(sliced, lambda item: item[1] or isinstance(item[0], JUMPS)):
            run = [statement for statement, _ in group]
            flag = ast.Attribute(ast.Name(self.model_name, ast.Load()), FLAG, ast.Load())
            result += run if is_plain else [ast.fix_missing_locations(ast.copy_location(ast.If(flag, run, []), run[0]))]
        return result

    def _statement(self, node: ast.stmt, after: _Context) -> tuple[ast.stmt, frozenset[str]] | None:
        """Return a statement that the ordinary step needs, with the locals that are live before it, or else None."""
        match node:
            case ast.If():
                node = copy.copy(node)
                return self._branches(node, [node.test], [(node, "body"), (node, "orelse")], after)
            case ast.Match():
                node = copy.copy(node)
                node.cases = [copy.copy(case) for case in node.cases]
                tests = [node.subject, *(part for case in node.cases for part in (case.pattern, case.guard) if part)]
                return self._branches(node, tests, [(case, "body") for case in node.cases], after)
            case ast.For(orelse=[]):
                return self._loop(node, after)
            case ast.For():
                # The `else` block may jump out of an enclosing loop.
                return node, after.live | after.live_at_jump | _names(node, ast.Load)
            case ast.Return(None | ast.Constant(None)) | ast.Break() | ast.Continue():
                return None if isinstance(node, after.idle_jumps) else (node, after.live | after.live_at_jump)
            case ast.Expr(ast.Constant()) if is_generated(node):
                pass  # a marker that the search reports
            case ast.Pass() | ast.Expr(ast.Constant()):
                return None
            case ast.Expr() if self.effects.of_node(node, self.function) == StepEffect.HISTORY:
                if not self._is_needed(node, after):
                    return None
            case ast.Assign() | ast.AnnAssign(value=ast.expr()) | ast.AugAssign():
                if not self._is_needed(node, after):
                    return None
                if isinstance(node, ast.Assign):
                    assigned = {target.id for target in node.targets if isinstance(target, ast.Name)}
                    return node, after.live - assigned | _names(node, ast.Load)
        return node, after.live | _names(node, ast.Load)

    def _is_needed(self, node: ast.AST, after: _Context) -> bool:
        has_effect = StepEffect.ORDINARY in self.effects.of_node(node, self.function)
        return has_effect or not after.live.isdisjoint(_names(node, ast.Store))

    def _branches(
        self, node: ast.stmt, tests: list[Any], bodies: list[tuple[ast.AST, str]], after: _Context
    ) -> tuple[ast.stmt, frozenset[str]] | None:
        """Slice a copy of a conditional statement. `bodies` lists the fields that hold its branches."""
        is_needed, live = any(self._is_needed(test, after) for test in tests), after.live
        for owner, field in bodies:
            sliced, before = self.block(getattr(owner, field), after)
            setattr(owner, field, self.wrap(sliced))
            is_needed, live = is_needed or any(needed for _, needed in sliced), live | before
        return (node, live.union(*(_names(test, ast.Load) for test in tests))) if is_needed else None

    def _loop(self, node: ast.For, after: _Context) -> tuple[ast.stmt, frozenset[str]] | None:
        sliced, _ = self.block(node.body, replace(after, idle_jumps=(*after.idle_jumps, ast.Break, ast.Continue)))
        header_needed = self._is_needed(node.target, after) or self._is_needed(node.iter, after)
        if not header_needed and not any(needed for _, needed in sliced):
            return None
        live = after.live
        while True:
            sliced, before = self.block(node.body, _Context(live, live, (ast.Continue,)))
            if (carried := before - _names(node.target, ast.Store)) <= live:
                break
            live |= carried
        node = copy.copy(node)
        node.body = self.wrap(sliced)
        return node, live | _names(node.iter, ast.Load)


def _names(node: ast.AST, access: type[ast.expr_context]) -> frozenset[str]:
    """Return the names that a node reads (`ast.Load`) or binds (`ast.Store`), except comprehension variables."""
    names = frozenset[str]().union(*(_names(child, access) for child in ast.iter_child_nodes(node)))
    match node:
        case ast.Name(name, context) if isinstance(context, access):
            return frozenset({name})
        case ast.AugAssign(ast.Name(name)):
            return names | {name}
        case ast.MatchAs(name=str(name)) if access is ast.Store:
            return names | {name}
    if isinstance(node, COMPREHENSIONS):
        bound = frozenset[str]().union(*(_names(clause.target, ast.Store) for clause in node.generators))
        return names - bound | _names(node.generators[0].iter, access)
    return names
