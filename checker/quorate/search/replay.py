"""Reconstruction of counterexample and witness traces from packed states, with every step replayed in CPython.

Every trace is validated by running the model's own methods. A disagreement with the compiled kernel is a bug in
Quorate, and raises InternalError.
"""

import functools
from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import Any, assert_never

from quorate.codegen.kernel import Kernel
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import BUG_REPORT_HINT, Diagnostic, InternalError, LoadError, Span
from quorate.data.property_kinds import TraceKind, state_count
from quorate.data.trace import Fault, Trace
from quorate.execution.conditions import ConditionError, condition_holds, find_condition_fault, violated_constraint
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.reason import Reason
from quorate.execution.native_run import Execution
from quorate.execution.pick_orders import can_be_deadlock, with_unlucky_picks
from quorate.execution.state_estimation import find_step_between
from quorate.execution.trace_building.participants import Participants
from quorate.extension_table import EXPLAIN_LOCK_CYCLE, load_hook
from quorate.host.interrupt import abort_if_overdue
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import NO_LOCK_CYCLE
from quorate.search.engine import SearchEngine
from quorate.search.results import NO_STATE, Violation
from quorate.search.transient_overflow import raise_transient_overflow


def find_step_fault(model: Model, name: str, old: State, properties: Sequence[Property] = ()) -> Fault | None:
    """Return the first runtime error in a step of action `name`, or in a constraint or step invariant on that step."""
    # Imported lazily because most counterexamples end without an error.
    from quorate.execution.explanation.explain_step import attempt_step

    for action in model._meta.actions:
        if action.name == name:
            for arguments, before in model._interpreter.choices(action, old):
                fault = attempt_step(model, action, arguments, before).fault
                if fault is not None:
                    return fault
    step_invariants = [prop for prop in properties if prop.is_step_invariant]
    for step in model._interpreter.transitions(old, only=name):
        if step.state is None:
            continue
        try:
            violated_constraint(model, step.state)
            for prop in step_invariants:
                condition_holds(prop, model._interpreter.at(old), model._interpreter.at(step.state))
        except ConditionError as error:
            return error.fault
    return None


def _find_step(
    model: Model,
    kernel: Kernel,
    search: SearchEngine,
    encode: Callable[[State], tuple[int, ...]],
    old: State,
    new: State,
) -> Transition:
    index = search.expander.action_between(encode(old), encode(new))
    # The kernel stops at a state's first failing or violating step, and a shrunk walk may take a later one. Then
    # the kernel names no action, and CPython tries all of them.
    name = None if index is None else kernel.system.actions[index].name
    if (step := find_step_between(model, old, new, name)) is not None:
        return step
    raise TraceReplayer.mismatch("the kernel takes a step that is not possible in Python")


def none_in_extremum(name: str, span: Span) -> LoadError:
    """Return the refusal of a `min` or `max` that fails in the IR, where Python compares no None."""
    message = "min and max cannot take None, even if it is the only value or ties with another None"
    hint = "skip such elements, or replace None with a number, as in -1 if x is None else x"
    return LoadError(f"{name} cannot be checked", diagnostics=(Diagnostic("Q305", message, span, hint),))


def refuse_extrema(system: ir.System, code: Any, name: str) -> None:
    """Raise `none_in_extremum` if some `code` of a system has such a `min` or `max`."""
    for node in walk_ir(code):
        if isinstance(node, ir.Convert) and system.sites[node.site].in_extremum:
            raise none_in_extremum(name, system.sites[node.site].span)


class TraceReplayer:
    """A builder of traces for a search's violations and witnesses, which validates each one in CPython."""

    def __init__(self, model: Model, kernel: Kernel, search: SearchEngine, properties: Sequence[Property]) -> None:
        self.model, self.kernel, self.search, self.properties = model, kernel, search, properties
        self.participants = Participants(model, search.is_over)
        # Each state of a path is in two steps, and the paths to witnesses overlap.
        remember = functools.lru_cache(maxsize=1024)
        self._encode = remember(kernel.codec.encode)
        self._decode = remember(functools.partial(kernel.codec.decode, types=model._meta.variables))
        # A cached method would form a reference cycle, which keeps the search's memory until a collection.
        self._find_step = functools.partial(_find_step, model, kernel, search, self._encode)
        self._known_step = remember(self._find_step)

    def witness_trace(self, index: int, state_id: int) -> Trace:
        """Return a shortest trace to the state that witnesses the reachability property at `index`."""
        prop, path = self.properties[index], self.path_to(state_id)
        if not self._holds(prop, self.model._interpreter.at(path[-1])):
            raise self.mismatch(f"the witness of {prop.name} satisfies it in the kernel, but not in Python")
        return self.build_trace("reachable", prop.name, path)

    def counterexample(self, violation: Violation) -> Trace:
        """Return the trace that leads to a violation. Raises InternalError if CPython cannot reproduce it."""
        path = [] if violation.state == NO_STATE else self.path_to(violation.state)
        if violation.successor is not None:
            exact = self.search.exact
            is_permuted = exact is not None and exact.canonicalizer is not None
            is_reduced = bool(path) and (is_permuted or path[-1]._has_versions)
            path.append(
                self._violating_successor(violation, path[-1]) if is_reduced else self.decode(violation.successor)
            )
        match violation.kind:
            case "invariant" | "step_invariant":
                return self._invariant_trace(violation, path)
            case "deadlock":
                if not can_be_deadlock(self.model, path[-1]):
                    raise self.mismatch("a state is a deadlock in the kernel, but has a successor in Python")
                return with_unlucky_picks(self.build_trace("deadlock", None, path), self.model, path[-1:])
            case "fault":
                return self._fault_trace(violation, path)
            case "reachable":
                raise self.mismatch("a witness was reported as a violation")
            case unknown:
                assert_never(unknown)

    def confirm_faults(self) -> None:
        """Replay each failing step that the search has found. Raises TransientOverflowError if one is legal."""
        for violation in self.search.stats.violations:
            if violation.kind == "fault":
                self.counterexample(violation)

    def _invariant_trace(self, violation: Violation, path: list[State]) -> Trace:
        prop = self._property_of(violation)
        views = [self.model._interpreter.at(state) for state in path[-state_count(prop.kind) :]]
        if self._holds(prop, *views):
            raise self.mismatch(f"{prop.name} is violated in the kernel, but holds in Python")
        if prop is NO_LOCK_CYCLE:
            trace: Trace = load_hook(EXPLAIN_LOCK_CYCLE)(self.build_trace("deadlock", None, path), self.model)
            return trace
        return self.build_trace(violation.kind, prop.name, path, reason=explain_property(prop, *views))

    def _violating_successor(self, violation: Violation, old: State) -> State:
        """Return a successor of `old` that shows a violation. The search saw such a step only from an equivalent state,
        with permuted nodes or renumbered versions."""
        prop = self._property_of(violation)
        for step in self.model._interpreter.transitions(old):
            if step.state is None:
                continue
            views = map(self.model._interpreter.at, (old, step.state)[-state_count(prop.kind) :])
            # Another step from this state may fail, since Python need not take the steps in the kernel's order.
            try:
                if not condition_holds(prop, *views) and violation.kind != "fault":
                    return step.state
            except ConditionError:
                if violation.kind == "fault":
                    return step.state
        raise self.mismatch(f"a step violates {prop.name} in the kernel, but no step from that state does in Python")

    def _fault_trace(self, violation: Violation, path: list[State]) -> Trace:
        if violation.property is not None or violation.action is None:
            prop = self._property_of(violation)
            name = prop.name
            fault = find_condition_fault(prop, self.model._interpreter.at(path[-1]))
        else:
            name = self.kernel.system.actions[violation.action].name
            fault = find_step_fault(self.model, name, path[-1], self.properties)
        site = self.kernel.system.sites[violation.site or 0]
        if fault is None and site.kind == "overflow":
            message = "integer overflow: a value here exceeds 2**61, the limit of Quorate's compiled kernel"
            fault = Fault("overflow", message, name, {}, site.span)
        if fault is None and site.in_extremum:
            raise none_in_extremum(name, site.span)
        if fault is None:
            raise_transient_overflow(self.model, name, path[-1])
            raise self.mismatch("a runtime error occurs in the kernel, but not in Python")
        return self.build_trace("fault", None, path, fault)

    def _holds(self, prop: Property, *views: object) -> bool:
        """Evaluate a property to which the kernel gave a truth value. Raises InternalError for a runtime error."""
        try:
            return condition_holds(prop, *views)
        except ConditionError as error:
            raise self.mismatch(f"{prop.name} has a value in the kernel, but fails in Python{error.detail}") from None

    def _property_of(self, violation: Violation) -> Property:
        assert violation.property is not None
        return self.properties[violation.property]

    # -- paths

    def path_to(self, state_id: int) -> list[State]:
        """Return the decoded states on a shortest path from an initial state to this state."""
        return self.restore_versions([self.decode(words) for words in self.search.path_to(state_id)])

    def restore_versions(self, path: list[State]) -> list[State]:
        """Replay a path to recover its actual `Version` counters; packed states store only their relative order."""
        if not path[0]._has_versions:
            return path
        restored = [path[0]]
        for new in path[1:]:
            state = self._replay_step(restored[-1], new).state
            assert state is not None
            restored.append(state)
        return restored

    def decode(self, words: tuple[int, ...]) -> State:
        abort_if_overdue()
        return self._decode(words)

    def build_trace(
        self,
        kind: TraceKind,
        name: str | None,
        path: list[State],
        fault: Fault | None = None,
        reason: Reason | None = None,
    ) -> Trace:
        abort_if_overdue()
        return self.participants.trace(kind, name, self.replay_path(path), fault, reason)

    def replay_path(self, path: list[State]) -> Execution:
        """Return the execution through the states of `path`, matching each step to a transition in CPython."""
        # Use the search's initial states, since there may be too many to enumerate again.
        is_dropped = len(path) == 1 and violated_constraint(self.model, path[0]) is not None
        if not is_dropped and self.kernel.codec.encode(path[0]) not in self.search.initial:
            raise self.mismatch("the trace does not start in an initial state")
        return Execution(path[0], [self._replay_step(old, new) for old, new in pairwise(path)])

    def _replay_step(self, old: State, new: State) -> Transition:
        """Return the transition from `old` to `new` in CPython, of the action that the kernel takes."""
        abort_if_overdue()
        # Equal states may differ in their version counters, and then so do their successors.
        return self._find_step(old, new) if old._has_versions else self._known_step(old, new)

    @staticmethod
    def mismatch(detail: str) -> InternalError:
        return InternalError(f"Quorate's compiled kernel and Python disagree: {detail}", hint=BUG_REPORT_HINT)
