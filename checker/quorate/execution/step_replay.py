"""The replay of one step in CPython, which records the statements that it runs and can stop before any of them."""

import ast
import functools
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from types import FrameType
from typing import Any, NamedTuple

from quorate.execution.explanation.causes.cells import TypedCell, variable_cell
from quorate.execution.state_accesses import Access, recording_accesses
from quorate.host.step_polling import call_traced
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.source.locations import is_generated_path, is_library_path
from quorate.language.source.parse_cache import ParsedSource, parse_file
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import transaction_of
from quorate.language.types import NetworkType, NetworkValue


class StatementVisit(NamedTuple):
    """One execution of a statement. `access_count` is the number of state accesses that precede it."""

    statement: ast.stmt
    frame: FrameType
    access_count: int


class _ReplayStopped(BaseException):
    """The early end of a replay. It is no `Exception`, so that the model's own handlers let it pass."""


class StepReplay:
    """One run of a step. `arguments` and `before` come from `Interpreter.choices`.

    `visits` lists the statements of the action, and of the helpers that it calls as statements. A helper that computes
    a value is part of the statement that uses the value. Generated code and transactions have no visits.
    `error` is the exception that ended the step, such as that of a false guard. A `body` replaces the action's own.
    `jump` pairs the index of a visit with the statement that runs in its place, as after a debugger's `jump`.
    """

    def __init__(
        self,
        model: Model,
        action: Action,
        arguments: Mapping[str, Any],
        before: State,
        stop_at: int | None = None,
        body: Callable[..., None] | None = None,
        jump: tuple[int, ast.stmt] | None = None,
    ) -> None:
        self.model = model
        self.action = action
        self.arguments = arguments
        self.before = before
        self.visits: list[StatementVisit] = []
        self.error: BaseException | None = None
        self._stop_at = stop_at
        self._jump = jump
        self._current: dict[FrameType, ast.stmt] = {}
        self._statements = functools.cache(_statements_by_line)
        self.view = model._interpreter.begin_step(before, arguments)
        # A recording discards the step's writes, which a stopped or diverted replay must keep.
        with recording_accesses([self.view] if stop_at is None and jump is None else []) as self.accesses:
            self._run(body)

    @classmethod
    def of_step(cls, model: Model, before: State, step: Transition) -> StepReplay | None:
        """Replay a transition from the state `before`. Return None if it has no method, like the loss of a message."""
        action = next((action for action in model._meta.actions if action.name == step.action), None)
        if action is None:
            return None
        return cls(model, action, step.arguments, after_receipt(model, action, step, before))

    def scope_at(self, index: int) -> dict[str, Any]:
        """Return the names that the statement of a visit sees, from another run that stops just before it."""
        stopped = StepReplay(self.model, self.action, self.arguments, self.before, index)
        frame = stopped.visits[index].frame
        return {**frame.f_globals, **frame.f_locals}

    def state_at(self, index: int) -> State:
        """Return the state just before a visit, or after the last one."""
        stopped = StepReplay(self.model, self.action, self.arguments, self.before, index)
        return self.model._interpreter.make_state(stopped.view._working)

    def data_accesses(self) -> Iterator[list[Access]]:
        """Yield the accesses of each assignment or call, as opposed to those of guards, tests and loop headers."""
        ends = [*(visit.access_count for visit in self.visits[1:]), len(self.accesses)]
        for (statement, _, start), end in zip(self.visits, ends, strict=False):
            if isinstance(statement, ast.Assign | ast.AugAssign | ast.Expr) and guard_of(statement) is None:
                yield self.accesses[start:end]

    def cells(self, accesses: Iterable[Access]) -> list[TypedCell]:
        """Return the scalars, sets and sequences that some accesses reach, with their values before the step."""
        paths = dict.fromkeys(accesses)
        # The access to an entry follows one to its map.
        innermost = paths.keys() - {path[:-1] for path in paths}
        kinds = self.model._meta.variables
        names = dict.fromkeys(path[0] for path in paths if not isinstance(kinds[path[0]], NetworkType))
        cells = (cell for name in names for cell in variable_cell(name, kinds[name], self.before[name]).leaves())
        return [cell for cell in cells if any(cell.keys[: len(path)] == path[: len(cell.keys)] for path in innermost)]

    def _run(self, body: Callable[..., None] | None) -> None:
        try:
            call_traced(self._on_call, self.model._interpreter.call, self.action, self.view, self.arguments, body)
        except _ReplayStopped:
            pass
        except (Exception, SystemExit) as error:  # noqa: BLE001 - model code may raise anything
            self.error = error

    def _on_call(self, frame: FrameType, event: str, argument: Any) -> Any:
        code = frame.f_code
        if not _is_users_file(code.co_filename) or not code.co_name.isidentifier():
            return None
        # The source of a transaction does not evaluate to what its isolation level lets it read.
        if not self._statements(code.co_filename) or transaction_of(self.model, self.action.name):
            return None
        caller = frame.f_back
        while caller is not None and caller not in self._current:
            caller = caller.f_back
        match None if caller is None else self._current[caller]:
            case None:
                return self._on_line
            case ast.Expr(ast.Call(callee)) | ast.Return(ast.Call(callee)):
                return self._on_line if last_name(callee) == code.co_name else None
        return None

    def _on_line(self, frame: FrameType, event: str, argument: Any) -> Any:
        statement = self._statements(frame.f_code.co_filename).get(frame.f_lineno) if event == "line" else None
        # A statement of several lines has an event for each.
        if statement is not None and self._current.get(frame) is not statement:
            self._current[frame] = statement
            self.visits.append(StatementVisit(statement, frame, len(self.accesses)))
            if len(self.visits) - 1 == self._stop_at:
                raise _ReplayStopped
            if self._jump is not None and len(self.visits) - 1 == self._jump[0]:
                # Python warns about unbound locals, and refuses some jumps, after which the step runs as usual.
                with warnings.catch_warnings(action="ignore"), suppress(ValueError):
                    frame.f_lineno = self._jump[1].lineno  # type: ignore[misc]
        return self._on_line


def after_receipt(model: Model, action: Action, step: Transition, before: State) -> State:
    """Return the state on which a step's method runs, from which its message has been consumed."""
    received = None if action.message is None else step.arguments[action.arg_names[0]]
    for name, kind in model._meta.variables.items():
        if received is not None and isinstance(kind, NetworkType) and received in NetworkValue(kind, before[name]):
            return model._interpreter.make_state({**before, name: kind.consume(before[name], received)})
    return before


def guard_of(statement: ast.stmt) -> ast.expr | None:
    """Return the condition of a `require` statement, or None for any other statement."""
    match statement:
        case ast.Expr(ast.Call(callee, [condition])) if last_name(callee) == "require":
            return condition
    return None


def last_name(node: ast.expr) -> str:
    """Return the variable, field or function that an expression names: `log` for `self.log[s]`."""
    match node:
        case ast.Subscript(container):
            return last_name(container)
        case ast.Attribute(_, name) | ast.Name(name):
            return name
    return ""


def _statements_by_line(path: str) -> dict[int, ast.stmt]:
    return _index_statements(parse_file(path))


@functools.cache
def _is_users_file(path: str) -> bool:
    return not is_library_path(path) and not is_generated_path(path)


@functools.lru_cache(maxsize=16)
def _index_statements(source: ParsedSource) -> dict[int, ast.stmt]:
    """Return the innermost statement on each line. That of `if done: return` is the `if`."""
    statements = [node for node in source.nodes_by_type[ast.stmt] if isinstance(node, ast.stmt)]
    by_line = {line: node for node in statements for line in range(node.lineno, (node.end_lineno or 0) + 1)}
    by_line |= {node.lineno: node for node in reversed(statements)}
    return {line: node for line, node in by_line.items() if not _stands_for_generated_code(node)}


def _stands_for_generated_code(statement: ast.stmt) -> bool:
    """Return True for the positions of injected guards, and of the jumps between the labels of a process."""
    match statement:
        case ast.Expr(ast.Yield()) | ast.Assign(_, ast.Yield()) | ast.While(ast.Constant()):
            return True
    return isinstance(statement, ast.FunctionDef | ast.ClassDef)
