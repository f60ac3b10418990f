"""The refusal of models in which injected crashes would hide behavior (Q619), judged by the syntax of their actions.

Fault injection guards each action so that its nodes must be up. That hides behavior in two ways:

* The action tests whether such a node is down, which is then never true.
* A crash disables the actions that handle a timer. Time cannot advance while a timer is *due* (at 0), so it stops.

A *paused* timer is a map by node, whose entry does not count down while that node is down.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator
from functools import cached_property
from typing import Any, NamedTuple

from quorate.data.errors import Diagnostic, join_names
from quorate.language.actions import Action
from quorate.language.code_analysis.call_graph import CallGraph, function_tree, tree_nodes
from quorate.language.model import Model
from quorate.language.source.locations import find_declaration, is_generated_path, node_span
from quorate.language.source.writes import written_variable
from quorate.language.timers import TICK, timer_variables


def hidden_step_errors(model: Model) -> Iterator[Diagnostic]:
    """Yield the errors of a model with injected crashes."""
    actions = [action for action in model._meta.actions if action.name not in (TICK, *model.fault_actions)]
    steps = [_StepSyntax(model, action) for action in actions if action.kind != "init"]
    for step in steps:
        yield from _down_test_errors(step)
    for name in timer_variables(type(model)):
        if (problem := _timer_problem(model, name, steps)) is not None:
            declared = find_declaration(type(model), name)
            yield Diagnostic("Q619", problem[0], None if declared is None else declared.span(), problem[1])


class _SyntaxUse(NamedTuple):
    """A syntax node in a function, in which the expressions `up` stand for nodes that must be up."""

    path: str
    node: ast.AST
    up: Collection[str]


class _StepSyntax:
    """The source of an action, with its fault guards and its helpers."""

    def __init__(self, model: Model, action: Action) -> None:
        self.action = action
        self.graph = CallGraph(type(model))

    @cached_property
    def up_nodes(self) -> list[str]:
        """The expressions for the nodes that must be up."""
        nodes = self.graph.nodes([self.action.body])
        tested = (_tested_node(node) for function, node in nodes if _is_guard(function.__code__.co_filename))
        texts = list(dict.fromkeys(ast.unparse(node) for node in tested if node is not None))
        # The guard of a handler may branch on the message, but each branch tests only the receiver.
        return texts if self.action.message is None else texts[:1]

    @cached_property
    def uses(self) -> list[_SyntaxUse]:
        return [use for use in self._uses_in(self.action.body, self.up_nodes, ()) if not _is_guard(use.path)]

    def _uses_in(self, function: Any, up: Collection[str], callers: tuple[Any, ...]) -> Iterator[_SyntaxUse]:
        tree = function_tree(function)
        if tree is None or function in callers:
            return
        nodes = tree_nodes(tree)
        up = {*up, *_aliases(nodes, up)}
        comprehensions = (node for node in nodes if hasattr(node, "generators"))
        shadowed = {node: _loop_variables(outer) for outer in comprehensions for node in ast.walk(outer)}
        for node in nodes:
            visible = up - shadowed.get(node, set())
            yield _SyntaxUse(function.__code__.co_filename, node, visible)
            for callee, arguments in self.graph.bound_callees(node, function) if isinstance(node, ast.Call) else ():
                passed = [text for name, value in arguments.items() for text in _renamed(visible, value, name)]
                yield from self._uses_in(callee, passed, (*callers, function))

    def writes(self, timer: str) -> bool:
        return any(written_variable(use.node) == timer for use in self.uses)

    def reads(self, timer: str) -> list[tuple[_SyntaxUse, ast.AST]]:
        """Return the places that read the ticks left in a timer, each with the node around it."""
        reads = []
        for use in self.uses:
            # Only the outermost subscript of `self.timer[a][b]` is the timer.
            for child in () if _is_timer(use.node, timer) else ast.iter_child_nodes(use.node):
                is_read = _is_timer(child, timer) and isinstance(getattr(child, "ctx", None), ast.Load)
                if is_read and not _tests_if_off(use.node):
                    reads.append((use._replace(node=child), use.node))
        return reads

    def always_handles(self, timer: str) -> bool:
        """Return True if a due timer alone enables the step, which then sets that timer."""
        conditions = filter(None, (_condition_of(use.node) for use in self.uses))
        return self.writes(timer) and all(_is_expiry(condition, timer) for condition in conditions)


def _is_guard(path: str) -> bool:
    return is_generated_path(path) and " with faults " in path


def _tested_node(node: ast.AST) -> ast.expr | None:
    """Return the `n` of `n in self.down` or `n not in self.down`."""
    match node:
        case ast.Compare(left, [ast.In() | ast.NotIn()], [ast.Attribute(_, "down")]):
            return left
    return None


def _renamed(texts: Collection[str], value: ast.expr, name: str) -> list[str]:
    """Return the expressions such as `n` or `m.dst` among `texts` that start with a value, given its new `name`."""
    source = ast.unparse(value)
    return [name + text.removeprefix(source) for text in texts if source in (text, text.partition(".")[0])]


def _aliases(nodes: Collection[ast.AST], texts: Collection[str]) -> Iterator[str]:
    for node in nodes:
        match node:
            case ast.Assign([ast.Name(name)], value):
                yield from _renamed(texts, value, name)
            case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
                for target, value in zip(targets, values, strict=False):
                    yield from _renamed(texts, value, ast.unparse(target))


def _loop_variables(comprehension: Any) -> set[str]:
    return {ast.unparse(loop.target) for loop in comprehension.generators}


def _down_test_errors(step: _StepSyntax) -> Iterator[Diagnostic]:
    for use in step.uses:
        if (tested := _tested_node(use.node)) is not None and ast.unparse(tested) in use.up:
            message = f"a crash of this node disables {step.action.name}, so the test never finds it down"
            hint = "if a Party takes the step, make it the first argument: @action(s=service, ...); or omit the test"
            yield Diagnostic("Q619", message, node_span(tested, use.path), hint)


# -- timers


def _timer_problem(model: Model, timer: str, steps: list[_StepSyntax]) -> tuple[str, str] | None:
    """Return the message and the hint if a crash can keep a timer from being handled."""
    is_paused = timer in model._paused_timers
    observers = [step for step in steps if any(_first_key(use.node) not in use.up for use, _ in step.reads(timer))]
    if is_paused and observers:
        message = f"{timer} pauses while its node is down, although {_names(observers)} can still run"
        return message, f"make its keeper, a node or a Party, the first key: Map(keeper, Map({model._failing}, ...))"
    # The node of a paused timer is up whenever that timer stops time.
    blocked = _blocked_handlers(steps, timer, nodes_known_up=int(is_paused))
    if not blocked:
        return None
    if is_paused:
        message = f"time stops if {timer} is due while the other node of {_names(blocked)} is down"
        return message, "handle the timeout in an action whose only node argument is the timer's own node"
    message = f"time stops if {timer} is due while a crash disables {_names(blocked)}"
    return message, f"declare it as Map({model._failing}, Timer(...)), or handle it in an action without that node type"


def _blocked_handlers(steps: list[_StepSyntax], timer: str, *, nodes_known_up: int) -> list[_StepSyntax]:
    """Return the steps that may be needed to handle a timeout, and that a crash can disable."""
    involved = [step for step in steps if step.writes(timer) or step.reads(timer)]
    blocked = [step for step in involved if len(step.up_nodes) > nodes_known_up]
    others = [step for step in involved if step not in blocked]
    # A handler needs a message too.
    if any(step.action.message is None and step.always_handles(timer) for step in others):
        return []
    if not any(step.reads(timer) for step in others) or not any(step.writes(timer) for step in others):
        return blocked
    # A step that only starts or cancels the timer, or that needs time to be left, handles no timeout.
    return [step for step in blocked if not all(_is_not_due(test) for _, test in step.reads(timer))]


def _is_timer(node: ast.AST, timer: str) -> bool:
    while isinstance(node, ast.Subscript):
        node = node.value
    return isinstance(node, ast.Attribute) and node.attr == timer


def _first_key(node: ast.AST) -> str | None:
    while isinstance(node, ast.Subscript) and isinstance(node.value, ast.Subscript):
        node = node.value
    return ast.unparse(node.slice) if isinstance(node, ast.Subscript) else None


def _tests_if_off(node: ast.AST) -> bool:
    match node:
        case ast.Compare(_, [_], [ast.Constant(None)]):
            return True
    return False


def _is_not_due(test: ast.AST) -> bool:
    match test:
        case ast.Compare(_, [ast.Gt() | ast.NotEq()], [ast.Constant(0)]):
            return True
        case ast.Compare(_, [ast.Gt() | ast.GtE() | ast.Eq()], [ast.Constant(int(ticks))]):
            return ticks > 0
    return False


def _condition_of(node: ast.AST) -> ast.expr | None:
    match node:
        case ast.Call(ast.Name("require" | "within"), [condition, *_]) | ast.If(condition):
            return condition
    return None


def _is_expiry(test: ast.AST, timer: str) -> bool:
    match test:
        case ast.Compare(left, [ast.Eq() | ast.LtE()], [ast.Constant(0)]):
            return _is_timer(left, timer)
    return False


def _names(steps: list[_StepSyntax]) -> str:
    return join_names(list(dict.fromkeys(step.action.name for step in steps)))
