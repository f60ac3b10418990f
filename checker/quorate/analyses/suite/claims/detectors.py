"""Detectors: the variables whose updates a search cannot vouch for, so that they belong to the properties.

A flag such as `saw_stale_read` never changes in a correct protocol, so deleting its update changes no state count.
Every variable counts as a detector until seeded walks in the suite's searches have shown that it is ordinary state:
each of its fields changes, and the code that may write it runs. A walk that misses something only adds detectors.
A variable that only records, such as a high-water mark, is a detector even then.
"""

import ast
import enum
import itertools
import random
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from types import FunctionType
from typing import Any

from quorate.analyses.suite.checks import SearchCheck, SuiteCheck
from quorate.analyses.suite.claim import StepCode
from quorate.analyses.suite.definitions.inlining import callers_of
from quorate.analyses.suite.definitions.steps import StepSource, StepStatement
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.execution.conditions import violated_constraint
from quorate.execution.divergence.edited_lines import ran_lines
from quorate.host.bug_log import SuppressQuorateError
from quorate.host.step_polling import StepBudget
from quorate.language.actions import Action
from quorate.language.model import Model, iter_initial_states
from quorate.language.networks import Network
from quorate.language.state import State
from quorate.language.types import MapValue, RecordValue

ATTEMPTS_PER_SUITE = 6000
"""The attempts at a step that all searches of a suite share."""
ATTEMPTS_PER_WALK = 150
MAX_CHOICES = 200
CHOICES_PER_ATTEMPT = 4


class DetectorFinder:
    """The lines and the values that walks reach in the searches whose states a suite's baseline records."""

    def __init__(self, checks: Sequence[SuiteCheck]) -> None:
        self._lines: set[tuple[str, int]] = set()
        self._values: dict[int, dict[tuple[str, ...], set[Any]]] = defaultdict(lambda: defaultdict(set))
        """The values of each field of a variable, by the identity of its declaration, which subclasses share."""
        self._changed: set[tuple[int, tuple[str, ...]]] = set()
        self._hidden: dict[object, set[str | None]] = {}
        self._models: list[Model] = []
        """The models are kept, so that the identities of their declarations stay unique."""
        searches = [check for check in checks if isinstance(check, SearchCheck) and check.expects_to_hold]
        searches = [check for check in searches if not check.is_big and not check.reduce]
        for check in searches:
            with SuppressQuorateError(), StepBudget():
                self._models.append(check.load_instance())
                self._walk(self._models[-1], ATTEMPTS_PER_SUITE // len(searches))

    def select(self, outcome: CheckOutcome) -> StepCode:
        """Return the code of an outcome, with only those variables that are detectors."""
        if outcome.model is None:
            return outcome.code
        model = replace(outcome.check, waived=()).load_instance()
        source = StepSource.shared(model)
        dormant = {action.name: self._hidden_by(source, action) for action in model._meta.actions}
        detectors = [
            variable
            for variable in outcome.code.detectors
            if not self._varies(model, variable.name)
            or not (variable.name in source.inputs() or isinstance(model._declared[variable.name], Network))
            or any(dormant[action] & {variable.name, None} for action in variable.steps)
        ]
        return replace(outcome.code, detectors=tuple(detectors))

    def _walk(self, model: Model, attempts: int) -> None:
        draw = random.Random(0)
        actions = [action for action in model._meta.actions if action.kind != "init"]
        starts: list[State] = []
        ran = ran_lines(lambda: starts.extend(itertools.islice(iter_initial_states(model), MAX_CHOICES)))
        self._lines.update((code.co_filename, line) for code, line in ran)
        starts = [state for state in starts if violated_constraint(model, state) is None]
        known: dict[tuple[State, str, int], State | None] = {}
        for _ in range(1 + attempts // ATTEMPTS_PER_WALK if starts and actions else 0):
            state = draw.choice(starts)
            for action in draw.choices(actions, k=ATTEMPTS_PER_WALK):
                choices = list(itertools.islice(model._interpreter.choices(action, state), MAX_CHOICES))
                for number in draw.sample(range(len(choices)), min(len(choices), CHOICES_PER_ATTEMPT)):
                    key = state, action.name, number
                    if key not in known:
                        known[key] = self._take(model, action, state, choices[number])
                    if (successor := known[key]) is not None:
                        state = successor
                        break

    def _take(self, model: Model, action: Action, state: State, choice: tuple[Any, State]) -> State | None:
        """Return the state after a step, and record what the step does. Return None if a search would not take it."""
        run = partial(model._interpreter.run_action, action, *choice)
        step = run()
        if step is None or step.state is None or violated_constraint(model, step.state) is not None:
            return None
        self._lines.update((code.co_filename, line) for code, line in ran_lines(run))
        for name in model._meta.variables:
            if state[name] != step.state[name]:
                self._record_change(id(model._declared[name]), state[name], step.state[name])
        return step.state

    def _record_change(self, variable: int, before: Any, after: Any) -> None:
        for path, old, new in paired_fields((), before, after):
            self._values[variable][path] |= {value for value in (old, new) if isinstance(value, enum.Enum)}
            if old != new:
                self._changed.add((variable, path))

    def _varies(self, model: Model, name: str) -> bool:
        """Return True if each field of a variable has changed, and has had every value if it is an enum."""
        if name not in model._meta.variables:
            # A search omits history variables.
            return False
        variable = id(model._declared[name])
        fields = self._values[variable]
        is_complete = all(len(members) == len(member.__class__) for members in fields.values() for member in members)
        return bool(fields) and is_complete and all((variable, path) in self._changed for path in fields)

    def _hidden_by(self, source: StepSource, action: Action) -> set[str | None]:
        key = type(source.model), action.body
        if key not in self._hidden:
            self._hidden[key] = set().union(*(self._hides(source, item) for item in source.statements(action.body)))
        return self._hidden[key]

    def _hides(self, source: StepSource, statement: StepStatement) -> set[str | None]:
        """Return the variables to which a statement may give a value that no walk has seen. None stands for all."""
        written = source.writes(statement)
        places = [(statement.function, statement.written), *callers_of(statement.inlined)]
        if all(self._has_run(*place) for place in places):
            # Lines do not show which branch of a conditional expression was taken.
            return written if any(isinstance(node, ast.IfExp) for node in ast.walk(statement.inlined)) else set()
        match statement.inlined:
            case ast.Pass() | ast.Assert() | ast.Expr(ast.Constant()):
                return written
        return written or {None}

    def _has_run(self, function: FunctionType, statement: ast.stmt) -> bool:
        # The assignment of an inlined argument has no line.
        if not hasattr(statement, "lineno"):
            return True
        lines = range(statement.lineno, (statement.end_lineno or statement.lineno) + 1)
        return any((function.__code__.co_filename, line) in self._lines for line in lines)


def paired_fields(path: tuple[str, ...], old: Any, new: Any) -> Iterator[tuple[tuple[str, ...], Any, Any]]:
    """Yield the corresponding parts of two values, each with its field names. The entries of a map share theirs."""
    if isinstance(old, MapValue):
        for key, value in old.items():
            # A key that is no node or number names a purpose, as in `counts[Event.LOST]`.
            yield from paired_fields((*path, key.name) if isinstance(key, enum.Enum) else path, value, new[key])
    elif isinstance(old, RecordValue) and isinstance(new, RecordValue) and old._type == new._type:
        for name in old._type.fields:
            yield from paired_fields((*path, name), getattr(old, name), getattr(new, name))
    else:
        yield path, old, new
