"""The execution of the model that leads to a finding of a covering search, replayed in CPython."""

from collections.abc import Mapping, Sequence
from typing import Any

from quorate.codegen.kernel import Kernel
from quorate.codegen.packing.buffers import join_words
from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.execution.state_estimation import StepPattern, candidate_steps
from quorate.language.inspection.sparse_networks import require_slots
from quorate.language.model import Model
from quorate.language.state import State
from quorate.search.cover.engine.findings import IN_STATE, OVERFLOW, CoverFinding
from quorate.search.cover.engine.model_code import DISCARD, FIRST_SITE
from quorate.search.cover.engine.paths import CoverPath, PathStep, path_to_finding
from quorate.search.cover.search import CoveringSearch
from quorate.search.results import Violation

PackedState = tuple[int, ...]


class FindingReplayer:
    """A builder of paths for a search that has ended. `kernel` is that of the exact search."""

    def __init__(self, model: Model, kernel: Kernel, search: CoveringSearch) -> None:
        self.model = model
        self.kernel = kernel
        self.search = search
        self._messages = search.engine.parts.messages

    def replay(self, finding: CoverFinding) -> tuple[list[PackedState], Violation]:
        """Return the states up to a finding, and what happens there. If a network overflows on the way, return that."""
        found: CoverPath = self.search.program.call(path_to_finding, self.search.engine, finding)
        steps = found.steps[::-1]
        site = finding.value - FIRST_SITE if finding.value >= FIRST_SITE else None
        ends_in_failing_step = site is not None and finding.kind != IN_STATE
        taken = steps[:-1] if ends_in_failing_step else steps
        path = self.follow(found.initial, taken)
        if len(path) <= len(taken):
            action = taken[len(path) - 1].action
            return path, Violation("fault", 0, action=action, site=self._site_of_send(action))
        if finding.kind == OVERFLOW:
            raise _mismatch("a network does not overflow")
        if ends_in_failing_step:
            return path, Violation("fault", 0, action=steps[-1].action, site=site)
        if finding.kind != IN_STATE:
            return path[:-1], Violation("step_invariant", 0, finding.number, steps[-1].action, path[-1])
        if site is not None:
            return path, Violation("fault", 0, finding.number, site=site)
        is_goal = self.kernel.system.properties[finding.number].kind == "reachable"
        return path, Violation("reachable" if is_goal else "invariant", 0, finding.number)

    def follow(self, initial: int, steps: Sequence[PathStep]) -> list[PackedState]:
        """Return the states along some steps from the initial state with a number, up to any overflow."""
        path = [tuple(self.search.initial[initial])]
        state = self.kernel.codec.decode(path[0], self.model._meta.variables)
        for step in steps:
            successor = self._take(state, path[-1], step)
            if successor is None:
                break
            state = successor
            path.append(self.kernel.codec.encode(state))
        return path

    def _take(self, state: State, packed: PackedState, step: PathStep) -> State | None:
        """Return the state after a step, or None if it overflows a capacity, which the engine does not enforce."""
        action = self.kernel.system.actions[step.action]
        received = self._messages[step.messages[0]].code

        def has_message(arguments: Mapping[str, Any]) -> bool:
            if not received or action.receives is None:
                return True
            message = next(iter(arguments.values()))
            is_of_type = message._type.name == action.choices[0].domain.type.name
            return is_of_type and self.search.layout.message_code(action.receives, message) == received

        expected = self._expected(packed, step)
        overflows = False
        for transition in candidate_steps(self.model, state, StepPattern(action.name, has_message)):
            overflows |= transition.fault is not None and transition.fault.kind == "capacity"
            if transition.state and self.search.abstract(self._encode(transition.state)) == expected:
                return transition.state
        if not overflows:
            raise _mismatch(f"{action.name} cannot take a step of the counterexample")
        return None

    def _encode(self, state: State) -> PackedState:
        require_slots(self.model, state, "the run that covering has found sends")
        return self.kernel.codec.encode(state)

    def _expected(self, packed: PackedState, step: PathStep) -> tuple[int, set[int]]:
        """Return the local state and the messages after a step."""
        words = self.search.layout.local.words
        local, sent = self.search.layout.split(packed)
        codes = set(sent)
        actor = step.view.actor
        for mask, bits in (actor.view, step.view.bits), (actor.tally_mask, step.value.bits):
            local = local & ~join_words(mask[:words]) | join_words(bits[:words])
        for change in step.messages[1:]:
            (codes.discard if change & DISCARD else codes.add)(self._messages[change & ~DISCARD].code)
        return self.search.normalize(local), codes

    def _site_of_send(self, action: int) -> int:
        networks = {cell.variable for cell in self.search.layout.plan.channels}
        updates = (node for node in walk_ir(self.kernel.system.actions[action]) if isinstance(node, ir.Update))
        return next(node.site for node in updates if node.target.variable in networks)


def _mismatch(detail: str) -> InternalError:
    return InternalError(f"the covering search and Python disagree: in Python, {detail}", hint=BUG_REPORT_HINT)
