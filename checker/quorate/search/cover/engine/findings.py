"""The checks of properties, constraints and capacities. A property or a constraint reads only the key."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words
from quorate.search.cover.engine.antichains import StoredState
from quorate.search.cover.engine.model_code import FALSE, FIRST_SITE, TRUE
from quorate.search.cover.engine.moves import ActorMove
from quorate.search.cover.engine.parts import StateParts

IN_STATE, IN_STEP, IN_STUTTERING, STEP_FAILS, OVERFLOW = range(5)


@dataclass
class CoverFinding:
    """Something of a `kind` that happens in a stored state, or in a move from it. For the first three kinds, the
    condition with the `number` has the `value`."""

    kind: int
    number: int
    value: int
    stored: StoredState
    move: ActorMove | None


@dataclass
class NetworkLimit:
    messages: Words
    capacity: int


@dataclass
class FindingLog:
    """The conditions of a model by number, and the first finding of each sort. `dropped` counts by constraint.

    The first `confirmed` findings are known not to result from resetting a cell of a frozen actor.
    """

    parts: StateParts
    invariants: list[int]
    goals: list[int]
    step_invariants: list[int]
    constraints: list[int]
    dropped: list[int]
    limits: list[NetworkLimit]
    findings: list[CoverFinding] = field(default_factory=list)
    confirmed: int = 0

    def record(self, kind: int, number: int, value: int, stored: StoredState, move: ActorMove | None) -> None:
        for finding in self.findings:
            if finding.kind == kind and finding.number == number and finding.value == value:
                return
        self.findings.append(CoverFinding(kind, number, value, stored, move))

    def check_key(self, stored: StoredState) -> None:
        code = self.parts.code
        key = stored.antichain.key
        code.calls += len(self.invariants)
        for number in self.invariants:
            value = code.evaluate(number, key, key)
            if value != TRUE:
                self.record(IN_STATE, number, value, stored, None)
        for number in self.goals:
            value = code.evaluate(number, key, key)
            if value != FALSE:
                self.record(IN_STATE, number, value, stored, None)
        # This one evaluation stands for all steps that keep the key, including those that the search omits.
        for number in self.step_invariants:
            if code.evaluate(number, key, key) != TRUE:
                self.record(IN_STUTTERING, number, FALSE, stored, None)

    def check_step(self, source: StoredState, move: ActorMove, key: Words) -> None:
        self.parts.code.calls += len(self.step_invariants)
        for number in self.step_invariants:
            value = self.parts.code.evaluate(number, source.antichain.key, key)
            if value != TRUE:
                self.record(IN_STEP, number, value, source, move)

    def check_dropped(self, source: StoredState, move: ActorMove, key: Words) -> None:
        """Check a move to a key that a constraint drops, and the invariants in that key."""
        self.check_step(source, move, key)
        self.parts.code.calls += len(self.invariants)
        for number in self.invariants:
            value = self.parts.code.evaluate(number, key, key)
            if value != TRUE:
                self.record(IN_STATE, number, value, source, move)

    def is_pruned(self, source: StoredState, move: ActorMove | None, key: Words) -> bool:
        for index in range(len(self.constraints)):
            value = self.parts.code.evaluate(self.constraints[index], key, key)
            if value == FALSE:
                self.dropped[index] += 1
                return True
            if value >= FIRST_SITE:
                self.record(IN_STEP, self.constraints[index], value, source, move)
                return True
        return False

    def check_capacities(self, stored: StoredState, messages: Words) -> None:
        for limit in self.limits:
            count = 0
            for word in range(self.parts.message_words):
                count += (messages[word] & limit.messages[word]).bit_count()
            if count > limit.capacity:
                self.record(OVERFLOW, 0, 0, stored, None)
