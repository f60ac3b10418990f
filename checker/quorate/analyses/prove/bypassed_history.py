"""Detection of a write that bypasses the method which updates a history variable along with it.

An edit that assigns a variable directly leaves the history behind. A lemma that relates the two is then false,
although the protocol may be correct.
"""

import ast
from collections.abc import Iterator
from dataclasses import dataclass, field
from types import CodeType, FrameType, FunctionType
from typing import Any

from quorate.analyses.prove.cti import holds_natively
from quorate.data.errors import Span
from quorate.data.obligations import BypassedUpdate
from quorate.data.trace import Trace
from quorate.execution.state_estimation import find_step_between
from quorate.host.step_polling import call_traced
from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.code_analysis.members import method_function
from quorate.language.history.effects import history_variables
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.locations import node_span
from quorate.language.source.parse_cache import calls_super
from quorate.language.source.writes import written_variable
from quorate.language.state import State


@dataclass(frozen=True)
class _Hook:
    """A method that updates `history` itself, and writes `variables` itself or through the methods that it calls."""

    function: FunctionType
    history: str
    variables: frozenset[str]


def find_bypassed_update(model: Model, lemma: Property, trace: Trace) -> BypassedUpdate | None:
    """Return a write in the last step of `trace` that makes `lemma` false without running the hook of that variable."""
    if not model._has_history or lemma.kind != "invariant" or len(trace.steps) < 2:
        return None
    before = model._interpreter.state_from_data(dict(trace.steps[-2].state))
    after = model._interpreter.state_from_data(dict(trace.steps[-1].state))
    executed = _trace_step(model, before, after)
    trees = (tree for function, tree in _methods(model) if function.__code__ in executed)
    written = {written_variable(node) for tree in trees for node in ast.walk(tree)}
    for hook in _hooks_of(model, lemma):
        # A hook that also does other things, such as electing a leader, is not what the step should have called.
        if not hook.variables <= written:
            continue
        if hook.function.__code__ in executed or before[hook.history] != after[hook.history]:
            continue
        for variable in sorted(hook.variables):
            if before[variable] == after[variable] or not _holds_without_write(model, lemma, variable, before, after):
                continue
            if spans := list(_executed_writes(model, variable, executed)):
                return BypassedUpdate(variable, spans[-1], hook.function.__name__, hook.history)
    return None


def _holds_without_write(model: Model, lemma: Property, variable: str, before: State, after: State) -> bool:
    reverted = model._interpreter.make_state({**after, variable: before[variable]})
    return holds_natively(lemma, model._interpreter.at(reverted))


def _methods(model: Model) -> Iterator[tuple[FunctionType, ast.FunctionDef]]:
    for base in model._declaring_classes():
        for member in vars(base).values():
            function = method_function(member)
            tree = None if function is None else function_tree(function)
            if function is not None and tree is not None:
                yield function, tree


def _hooks_of(model: Model, lemma: Property) -> Iterator[_Hook]:
    """Yield the helper methods that update a history variable which `lemma` reads."""
    cls = type(model)
    history = history_variables(cls)
    calls = CallGraph(cls, is_conservative=True)
    read = {node.attr for _, node in calls.nodes(lemma.functions) if isinstance(node, ast.Attribute)}
    # An action or `@init` method is a whole step, which another step cannot be expected to call.
    # An override that adds history to an action is a hook, though.
    steps = {action.name for action in model._meta.actions}
    for function, tree in _methods(model):
        if function.__name__ in steps and not calls_super(function):
            continue
        for name in sorted(history & read & set(map(written_variable, ast.walk(tree)))):
            written = {written_variable(node) for _, node in calls.nodes([function])}
            yield _Hook(function, name, frozenset(model._meta.variables.keys() & written - history))


def _executed_writes(model: Model, variable: str, executed: dict[CodeType, dict[int, set[str]]]) -> Iterator[Span]:
    """Yield the places of the statements that changed `variable`."""
    for function, tree in _methods(model):
        changes = executed.get(function.__code__, {})
        for node in ast.walk(tree):
            if not isinstance(node, ast.expr | ast.stmt) or written_variable(node) != variable:
                continue
            if variable in changes.get(node.lineno, ()):
                yield node_span(node, function.__code__.co_filename)


def _trace_step(model: Model, before: State, after: State) -> dict[CodeType, dict[int, set[str]]]:
    """Replay a step. Return the functions that ran, each with the variables that changed during each of its lines."""
    step = find_step_between(model, before, after)
    for action in model._meta.actions:
        if step is None or action.name != step.action:
            continue
        for arguments, start in model._interpreter.choices(action, before):
            if arguments == step.arguments:
                return _WriteTracer(model._interpreter.begin_step(start, arguments)).run(action.body, arguments)
    return {}


@dataclass
class _WriteTracer:
    """A line tracer that compares the state of a running step before and after each line."""

    working: Any
    executed: dict[CodeType, dict[int, set[str]]] = field(default_factory=dict)

    def run(self, body: Any, arguments: Any) -> dict[CodeType, dict[int, set[str]]]:
        call_traced(self._on_call, lambda: body(self.working, **arguments))
        return self.executed

    def _on_call(self, frame: FrameType, event: str, argument: object) -> Any:
        # Only the model's methods matter, and their first argument is the running step.
        code = frame.f_code
        if not code.co_argcount or frame.f_locals.get(code.co_varnames[0]) is not self.working:
            return None
        changes = self.executed.setdefault(code, {})
        line = frame.f_lineno
        values = self._snapshot()

        def on_line(frame: FrameType, event: str, argument: object) -> Any:
            nonlocal line, values
            now = self._snapshot()
            changes.setdefault(line, set()).update(name for name in now if now[name] != values.get(name))
            line = frame.f_lineno
            values = now
            return on_line

        return on_line

    def _snapshot(self) -> dict[str, str]:
        return {name: repr(value) for name, value in self.working._working.items()}
