"""The steps that could have helped an execution that is stuck or loops forever, and the conditions that block them."""

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import islice
from typing import Any, NamedTuple

from quorate.data.trace import BlockedStep, Trace
from quorate.execution.explanation.causes.cells import variable_cell
from quorate.execution.explanation.causes.value_lines import cell_name, cells_along
from quorate.execution.explanation.reason import Reason
from quorate.execution.expressions.expression_values import EvalFailure, show_value, try_eval
from quorate.execution.fairness_groups import groups_of_steps
from quorate.execution.ignore_guards import replace_require
from quorate.execution.lasso_evaluation import loop_states, non_stuttering_steps
from quorate.execution.step_replay import StepReplay, guard_of
from quorate.execution.trace_building.message_effects import messages_in_transit
from quorate.execution.trace_building.step_causes.branches import facts_text, false_guard, why_no_effect
from quorate.host.interrupt import abort_if_overdue
from quorate.language.actions import Action, StepDisabled, require
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.state import State, Transition
from quorate.language.transform.duplicating_networks import is_duplicate_delivery
from quorate.language.types import IntType, ModelFault, NodeValue

MAX_BLOCKED_STEPS = 6
MAX_STEPS_PER_ACTION = 3
MAX_LOOP_STATES = 8
MAX_CHOICES = 100
"""The number of an action's argument choices that are tried in each of those states."""


class _BlockedChoice(NamedTuple):
    """A blocked step in state `number`. `passed` counts the conditions that it met, and `missing` those that it fails
    in the statement that stops it."""

    replay: StepReplay
    number: int
    passed: int
    missing: int

    @property
    def distance(self) -> tuple[int, int]:
        return self.missing, -self.passed


def blocked_steps(trace: Trace, model: Model, states: Sequence[State]) -> tuple[BlockedStep, ...]:
    """Return the steps that can change none of the states in which a trace ends, those that came closest first."""
    start = len(states) - 1 if trace.loop is None else trace.loop
    final_states = dict(enumerate(loop_states(states, start), start))
    search = _BlockedStepSearch(trace, model, states, final_states)
    actions = [action for action in model._meta.actions if search.could_help(action)]
    # Of equally close actions, one that never ran is the likelier cause.
    actions.sort(key=lambda action: any(step.action == action.name for step in trace.steps))
    ranked = [entry for action in actions for entry in enumerate(search.closest_steps(action))]
    # Every action gets a line before any gets a second.
    ranked.sort(key=lambda entry: (entry[0] > 0, entry[1][0]))
    chosen = sorted(
        (entry for _, entry in ranked[:MAX_BLOCKED_STEPS]), key=lambda entry: (not entry[1].counter, entry[0])
    )
    starved = [step for action in actions if (step := search.without_message(action)) is not None]
    return (*(step for _, step in chosen), *starved)[:MAX_BLOCKED_STEPS]


class _BlockedStepSearch:
    def __init__(self, trace: Trace, model: Model, states: Sequence[State], final_states: Mapping[int, State]) -> None:
        self._trace = trace
        self._model = model
        self._states = states
        self._final_states = final_states
        steps = (step for state in final_states.values() for step in non_stuttering_steps(model, state))
        self._enabled = {_format_call(step.action, step.arguments) for step in steps}
        # Only a fair step has to be taken, but any step ends a deadlock.
        self._needs_fairness = trace.loop is not None and bool(model._meta.fairness)

    def could_help(self, action: Action) -> bool:
        model = self._model
        if action.kind == "init" or action.name in model.fault_actions or is_duplicate_delivery(model, action.name):
            return False
        return not self._needs_fairness or any(action.name in fairness.actions for fairness in model._meta.fairness)

    def without_message(self, action: Action) -> BlockedStep | None:
        """Return the entry for a handler that has no message to receive in any of the final states."""
        if action.message is None or action.contents:
            return None
        names = [str(option.name) for option in action.message.options]
        # A message may also wait behind the head of a queue.
        waiting = (
            message for state in self._final_states.values() for message in messages_in_transit(self._model, state)
        )
        if any(message._type.name in names for message in waiting):
            return None
        if process := _process_of(self._model, action):
            labels = show_value(self._states[-1][process])
            if action.name not in re.findall(r"\w+", labels):
                return None
        return BlockedStep(action.name, "no message", " or ".join(names))

    def closest_steps(self, action: Action) -> list[tuple[tuple[int, int], BlockedStep]]:
        """Explain the blocked steps of an action that came closest, each with its distance from being enabled."""
        abort_if_overdue()
        candidates = sorted(self._candidates(action), key=self._rank)
        steps: dict[str, tuple[tuple[int, int], BlockedStep]] = {}
        for candidate in candidates[: 4 * MAX_STEPS_PER_ACTION]:
            # Other arguments are worth a line only if they get as far, and beyond the first condition.
            if steps and (candidate.distance != candidates[0].distance or not candidate.passed):
                break
            # Another node's false guard may be part of a circular wait, so only its steps without effect are omitted.
            is_other_node = self._concerns_property(candidates[0]) and not self._concerns_property(candidate)
            if steps and is_other_node and candidate.replay.error is None:
                continue
            step = self._explain(candidate)
            if step is not None and all(step.call != other.call for _, other in steps.values()):
                steps.setdefault(step.condition, (candidate.distance, step))
        return list(steps.values())[:MAX_STEPS_PER_ACTION]

    def _rank(self, candidate: _BlockedChoice) -> tuple[tuple[int, int], bool]:
        return candidate.distance, not self._concerns_property(candidate)

    def _concerns_property(self, candidate: _BlockedChoice) -> bool:
        """Return True if a step and the violated property share a node, as `vote(s2)` and `votes(s2)` do."""
        _, _, arguments = (self._trace.property or "").partition("(")
        nodes = {show_value(value) for value in candidate.replay.arguments.values() if isinstance(value, NodeValue)}
        return not nodes.isdisjoint(re.findall(r"\w+", arguments))

    def _candidates(self, action: Action) -> Iterator[_BlockedChoice]:
        model = self._model
        for number, state in islice(self._final_states.items(), MAX_LOOP_STATES):
            for arguments, before in islice(model._interpreter.choices(action, state), MAX_CHOICES):
                nodes = [value for value in arguments.values() if isinstance(value, NodeValue)]
                # A node that pairs with itself is seldom the intended step.
                if _format_call(action.name, arguments) in self._enabled or len(set(nodes)) < len(nodes):
                    continue
                if self._needs_fairness and not any(groups_of_steps(model, [Transition(action.name, arguments, None)])):
                    continue
                if (candidate := _measure(StepReplay(model, action, arguments, before), number)) is not None:
                    yield candidate

    def _explain(self, candidate: _BlockedChoice) -> BlockedStep | None:
        replay = candidate.replay
        call = _format_call(replay.action.name, replay.arguments)
        number = candidate.number if len(self._final_states) > 1 else None
        if replay.error is None:
            text = why_no_effect(replay)
            return BlockedStep(call, "no effect", text, number) if text else None
        guards = false_guard(replay)
        if not (text := facts_text(guards)):
            return None
        is_only_obstacle = candidate.missing == 1 and guard_of(replay.visits[-1].statement) is not None
        counter = self._exhausted_counter(replay, guards[0]) if is_only_obstacle else ""
        cells = dict.fromkeys(path for guard in guards for path in guard.places())
        return BlockedStep(call, "guard", text, number, counter, tuple(cells))

    def _exhausted_counter(self, replay: StepReplay, guard: Reason) -> str:
        """Return the counter in a guard that is at the end of its range, if that alone blocks the step."""
        for path in guard.places():
            kind = self._model._meta.variables[path[0]]
            history = [[*cells_along(variable_cell(path[0], kind, state[path[0]]), path)][-1] for state in self._states]
            cell = history[-1]
            if not isinstance(cell.kind, IntType) or any(other.path != cell.path for other in history):
                continue
            values = [other.value for other in history]
            # A value that also falls, or only falls, is usually a resource of the design, such as a semaphore.
            has_run_out = values == sorted(values) and cell.value == cell.kind.hi
            is_spent_budget = path[0] in self._trace.bound_counters and cell.value == cell.kind.lo
            name = next(field for field in reversed(cell.column) if field)
            if (has_run_out or is_spent_budget) and _overflows_without_guard(replay, name):
                return cell_name(cell)
        return ""


def _measure(replay: StepReplay, number: int) -> _BlockedChoice | None:
    """Count the conditions that a step meets and fails. Return None if its arguments alone rule it out, as for
    `require(a != b)`, or if no statement of the user's stops it."""
    if not replay.visits or not isinstance(replay.error, StepDisabled | None):
        return None
    *earlier, last = (visit.statement for visit in replay.visits)
    met = [conjunct for guard in map(guard_of, earlier) if guard is not None for conjunct in _conjuncts(guard)]
    passed = sum(not _tests_only_arguments(conjunct, replay.action) for conjunct in met)
    # A handler has found its message in transit, and a process is at its label.
    passed += replay.action.message is not None or bool(_process_of(replay.model, replay.action))
    guard = guard_of(last)
    if replay.error is None or guard is None:
        return _BlockedChoice(replay, number, passed + (replay.error is None), 1)
    env = replay.scope_at(len(earlier))
    missing = 0
    for conjunct in _conjuncts(guard):
        value = try_eval(conjunct, env)
        if isinstance(value, EvalFailure):
            # The false conjunct protects this one, so more than one condition may be missing.
            missing += 1
            break
        if not _tests_only_arguments(conjunct, replay.action):
            missing += not value
            passed += bool(value)
        elif not value:
            return None
    return _BlockedChoice(replay, number, passed, missing) if missing else None


def _process_of(model: Model, action: Action) -> str:
    """Return the name of the process that an action is a step of, which is also the variable for its label, or ""."""
    processes = {name: process for name, process in model._declared.items() if isinstance(process, Process)}
    return next((name for name, process in processes.items() if action.name in process.steps), "")


def _tests_only_arguments(condition: ast.expr, action: Action) -> bool:
    return all(node.id in action.arguments for node in ast.walk(condition) if isinstance(node, ast.Name))


def _conjuncts(condition: ast.expr) -> list[ast.expr]:
    match condition:
        case ast.BoolOp(ast.And(), operands):
            return operands
    return [condition]


def _overflows_without_guard(replay: StepReplay, counter: str) -> bool:
    """Return True if, without its first false guard, a step leaves a range in a statement that names `counter`."""
    skipped: list[object] = []

    def skip_once(condition: object) -> None:
        if condition or skipped:
            require(condition)
        else:
            skipped.append(condition)

    body = replace_require(replay.action.body, skip_once)
    forced = StepReplay(replay.model, replay.action, replay.arguments, replay.before, body=body)
    overflows = isinstance(forced.error, ModelFault) and forced.error.kind == "range"
    return overflows and counter in re.findall(r"\w+", ast.unparse(forced.visits[-1].statement))


def _format_call(action: str, arguments: Mapping[str, Any]) -> str:
    return f"{action}({', '.join(map(show_value, arguments.values()))})" if arguments else action
