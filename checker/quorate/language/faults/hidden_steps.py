"""The refusal of models in which the guards of an injected crash would hide behavior: a timeout that never comes, or a
step that reacts to the crash of a node that must be up."""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.data.errors import Diagnostic, join_names
from quorate.language.actions import Action
from quorate.language.code_analysis.call_graph import CallGraph, function_tree, tree_nodes
from quorate.language.model import Model
from quorate.language.source.locations import find_declaration, is_generated_path, node_span
from quorate.language.source.writes import written_variable
from quorate.language.timers import TICK, timer_variables


def hidden_step_errors(model: Model) -> Iterator[Diagnostic]:
    """Yield the errors of a model with injected crashes."""
    graph = CallGraph(type(model))
    actions = [action for action in model._meta.actions if action.name not in (TICK, *model.fault_actions)]
    steps = [_Step(action, list(graph.nodes([action.body]))) for action in actions if action.kind != "init"]
    for step in steps:
        yield from _down_test_errors(graph, step)
    for name in timer_variables(type(model)):
        if (problem := _timer_problem(model, name, steps)) is not None:
            declared = find_declaration(type(model), name)
            yield Diagnostic("Q619", problem[0], None if declared is None else declared.span(), problem[1])


@dataclass(frozen=True)
class _Step:
    """An action, with the syntax nodes of its guards, its body and its helpers."""

    action: Action
    nodes: list[tuple[FunctionType, ast.AST]]

    @property
    def up_nodes(self) -> list[str]:
        """The expressions for the nodes that must be up."""
        tested = (_tested_node(node) for function, node in self.nodes if _is_guard(function))
        nodes = list(dict.fromkeys(ast.unparse(node) for node in tested if node is not None))
        # The guard of a handler may branch on the message, but each branch tests only the receiver.
        return nodes if self.action.message is None else nodes[:1]

    def writes(self, timer: str) -> bool:
        return any(written_variable(node) == timer for _, node in self.nodes)

    def reads_ticks_left(self, timer: str) -> bool:
        """Return True if the action reads a timer other than to test whether it is off."""
        mentions = sum(isinstance(node, ast.Attribute) and node.attr == timer for _, node in self.nodes)
        stores = [node for _, node in self.nodes if isinstance(getattr(node, "ctx", None), ast.Store)]
        return mentions > sum(_is_timer(node, timer) for node in stores) + len(self._comparisons(timer, None))

    def expiries(self, timer: str) -> list[ast.expr]:
        """Return the timers that the action compares with 0, to test whether they are due."""
        return self._comparisons(timer, 0)

    def _comparisons(self, timer: str, constant: int | None) -> list[ast.expr]:
        operators = (ast.Is, ast.IsNot, ast.Eq, ast.NotEq) if constant is None else (ast.Eq, ast.LtE)
        return [
            node.left
            for _, node in self.nodes
            if isinstance(node, ast.Compare) and _is_timer(node.left, timer) and isinstance(node.ops[0], operators)
            if isinstance(other := node.comparators[0], ast.Constant) and other.value == constant
        ]


def _is_guard(function: FunctionType) -> bool:
    return is_generated_path(path := function.__code__.co_filename) and " with faults " in path


def _tested_node(node: ast.AST) -> ast.expr | None:
    """Return the `n` of `n in self.down` or `n not in self.down`."""
    match node:
        case ast.Compare(left, [ast.In() | ast.NotIn()], [ast.Attribute(_, "down")]):
            return left
    return None


def _is_timer(node: ast.AST, timer: str) -> bool:
    while isinstance(node, ast.Subscript):
        node = node.value
    return isinstance(node, ast.Attribute) and node.attr == timer


# -- tests of a node that must be up


def _down_test_errors(graph: CallGraph, step: _Step) -> Iterator[Diagnostic]:
    for function, test in _down_tests(graph, step.action.body, step.up_nodes, ()):
        message = f"a crash of this node disables {step.action.name}, so the test never finds it down"
        hint = "if a Party takes the step, make it the first argument: @action(s=service, ...); or else omit the test"
        yield Diagnostic("Q619", message, node_span(test, function.__code__.co_filename), hint)


def _down_tests(
    graph: CallGraph, function: Any, nodes: Collection[str], callers: tuple[FunctionType, ...]
) -> Iterator[tuple[FunctionType, ast.expr]]:
    """Yield the places where a function, or a helper to which it passes them, tests whether some `nodes` are down."""
    tree = function_tree(function)
    if tree is None or not nodes or function in callers:
        return
    for node in tree_nodes(tree):
        tested = _tested_node(node)
        if tested is not None and ast.unparse(tested) in nodes and not _is_guard(function):
            yield function, tested
        for callee, arguments in graph.bound_callees(node, function) if isinstance(node, ast.Call) else ():
            passed = [name for name, value in arguments.items() if ast.unparse(value) in nodes]
            yield from _down_tests(graph, callee, passed, (*callers, function))


# -- timers


def _timer_problem(model: Model, timer: str, steps: list[_Step]) -> tuple[str, str] | None:
    """Return the message and the hint if a crash can keep a timer from being handled."""
    readers = [step for step in steps if step.reads_ticks_left(timer)]
    writers = [step for step in steps if step.writes(timer)]
    is_paused = timer in model._paused_timers
    if is_paused and (observers := [step for step in readers if _observes(step, timer)]):
        message = f"{timer} pauses while its node is down, although {_names(observers)} can still run"
        return (
            message,
            f"make its keeper, a node or a Party, the first key: Map(keeper, Map({model._failing}, ...))",
        )
    handlers = [step for step in readers if step in writers]
    # Without such a handler, one step notices the timeout, and another restarts the timer.
    groups = [handlers] if handlers else [readers, writers]
    blocked = [step for group in groups for step in _blocked_by_crash(group, timer, is_paused=is_paused)]
    if not blocked:
        return None
    if is_paused:
        message = f"time stops if {timer} is due while the other node of {_names(blocked)} is down"
        return message, "handle the timeout in an action whose only node argument is the timer's own node"
    message = f"time stops if {timer} is due while a crash disables {_names(blocked)}"
    return message, f"declare it as Map({model._failing}, Timer(...)), or handle it in an action without that node type"


def _blocked_by_crash(steps: list[_Step], timer: str, *, is_paused: bool) -> list[_Step]:
    """Return the steps that a crash can disable, unless they do not handle the timeout and others remain."""
    # The node of a paused timer is up whenever that timer stops time.
    blocked = [step for step in steps if len(step.up_nodes) > int(is_paused)]
    return blocked if len(blocked) == len(steps) else [step for step in blocked if step.expiries(timer)]


def _observes(step: _Step, timer: str) -> bool:
    """Return True if a step can handle the timeout of a node that is down."""
    if not step.up_nodes:
        return step.writes(timer) or bool(step.expiries(timer))
    own = {node for function, node in step.nodes if function.__name__ == step.action.name}
    for due in own.intersection(step.expiries(timer)):
        match due:
            case ast.Subscript(ast.Attribute(), ast.Name(key)) if key in step.action.arguments:
                if key not in step.up_nodes:
                    return True
    return False


def _names(steps: list[_Step]) -> str:
    return join_names(list(dict.fromkeys(step.action.name for step in steps)))
