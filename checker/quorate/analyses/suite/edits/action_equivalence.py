"""The comparison of two versions of an action by z3, in all well-typed states of one instance."""

import enum
from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import partial

from quorate.analyses.suite.edits.sent_messages import (
    SymbolicSend,
    append_only_networks,
    are_same_messages,
    known_messages,
    sent_expression,
    with_any_message,
)
from quorate.analyses.suite.edits.shared_state import InstancePair, OtherTypesError, SharedState, satisfy
from quorate.compiler import ir
from quorate.compiler.ir_digest import StableDigester
from quorate.compiler.ir_walk import read_set, write_set
from quorate.host.deadline import Deadline
from quorate.language.types import BagType, SeqType, SetType
from quorate.smt.statements import SymbolicExecutor, encode_action
from quorate.smt.terms import BoolTerm, and_, bool_ite, not_, or_
from quorate.smt.type_encodings import encoder_for
from quorate.smt.values import Value


class StepRelation(enum.IntEnum):
    """The relation between two versions of an action. Over several instances, the greatest one counts."""

    EQUIVALENT = enum.auto()
    OTHER_TYPES = enum.auto()
    DIFFERENT = enum.auto()
    UNDECIDED = enum.auto()
    EVADES_CHECK = enum.auto()
    """A step skips an assertion that would fail, or is the same for the protocol but not for a check."""


@dataclass(frozen=True)
class StepComparison:
    relation: StepRelation
    keeps_bounds: bool = False
    keeps_detectors: bool = False
    """True if the action is equivalent, and that cannot hide a weaker update of a detector."""
    obstacle: str = ""

    def combined(self, other: StepComparison) -> StepComparison:
        return StepComparison(
            max(self.relation, other.relation),
            self.keeps_bounds and other.keeps_bounds,
            self.keeps_detectors and other.keeps_detectors,
            self.obstacle or other.obstacle,
        )


class _CheckRecorder(SymbolicExecutor):
    """An executor that records when each check runs. A failed assertion does not end its step."""

    def __init__(self, step: _EncodedStep, system: ir.System, states: Sequence[list[Value]]) -> None:
        super().__init__(system, states)
        self.step = step

    def exec_guard(self, kind: str, holds: BoolTerm, site: int) -> None:
        if kind == "assert":
            text = self.system.sites[site].span.text()
            self._note_check(text)
            fails = and_(self.running, self.path_condition(), not_(holds))
            self.step.failures[text] = or_(self.step.failures[text], fails)
        else:
            super().exec_guard(kind, holds, site)
            self.step.is_blocked = or_(self.step.is_blocked, and_(self.path_condition(), not_(holds)))

    def exec_statement(self, node: ir.Statement) -> None:
        if isinstance(node, ir.Store | ir.Update) and node.target.variable in self.step.detectors:
            self._note_check(self.step.detectors[node.target.variable])
        if isinstance(node, ir.Update) and (network := self.step.networks.get(node.target.variable)):
            message = sent_expression(node)
            assert message is not None
            self.step.sent.append(SymbolicSend(network, message.type, self.evaluate(message), self.path_condition()))
        else:
            super().exec_statement(node)

    def _note_check(self, key: object) -> None:
        self.step.runs[key] = or_(self.step.runs[key], self.path_condition())


class _EncodedStep:
    """One version of a step. `runs` has the condition under which each check runs, and `failures` that of its failure.

    `detectors` maps the index of each detector to its index in the new version. The `networks` have no value in
    the state, and `sent` lists their messages instead.
    """

    def __init__(
        self,
        system: ir.System,
        action: ir.ActionIR,
        before: list[Value],
        detectors: dict[int, int],
        networks: dict[int, str],
    ) -> None:
        self.detectors = detectors
        self.networks = networks
        self.sent: list[SymbolicSend] = []
        source = None if action.receives is None else networks.get(action.receives)
        action = action if source is None else with_any_message(action)
        self.runs: dict[object, BoolTerm] = defaultdict(bool)
        self.failures: dict[object, BoolTerm] = defaultdict(bool)
        self.is_blocked: BoolTerm = False
        # Arguments without names get the same symbols in both versions.
        unnamed = replace(action, choices=tuple(replace(choice, name="") for choice in action.choices))
        recorder = partial(_CheckRecorder, self)
        self.step = encode_action(replace(system, actions=(unnamed,)), 0, before, "argument", make_executor=recorder)
        if source is not None:
            # The received message stays in the network, so sending it again changes nothing.
            self.sent.append(SymbolicSend(source, action.choices[0].domain.type, self.step.choices[0], condition=True))
        self.fails = or_(*self.failures.values())
        self.has_error = or_(*(condition for _, condition in self.step.faults))


def compare_action(
    pair: InstancePair,
    systems: tuple[ir.System, ir.System],
    actions: tuple[ir.ActionIR, ir.ActionIR],
    detectors: Collection[str],
    deadline: Deadline,
) -> StepComparison:
    """Compare an action of each system. `detectors` has old names. Raises CannotEncode if z3 cannot decide."""
    before, after = ([choice.domain.type for choice in action.choices] for action in actions)
    if not pair.are_same_types(before, after):
        raise OtherTypesError("the arguments have changed")
    abstract = set.intersection(*map(append_only_networks, (pair.old, pair.new), systems, actions)) - set(detectors)
    networks = [{i: name for i, (name, _) in enumerate(system.variables) if name in abstract} for system in systems]
    written = [_written_variables(actions[side]) - networks[side].keys() for side in (0, 1)]
    old_used, new_used = (read_set(actions[side]) - networks[side].keys() | written[side] for side in (0, 1))
    # A variable that only the new version writes is compared with its unchanged value.
    new_names = {systems[1].variables[index][0] for index in written[1]}
    old_names = enumerate(name for name, _ in systems[0].variables)
    old_used |= {index for index, name in old_names if pair.renamed.get(name, name) in new_names}
    state = SharedState(pair, systems, (old_used, new_used), "state")
    watched = {old: new for old, new in state.shared.items() if systems[0].variables[old][0] in detectors}
    old = _EncodedStep(systems[0], actions[0], state.old, watched, networks[0])
    new = _EncodedStep(systems[1], actions[1], state.new, {index: index for index in watched.values()}, networks[1])
    # Like a write to a new variable, a message of a new type does not explain a skipped check.
    old_sent = known_messages(pair, old.sent, is_old=True)
    new_sent = known_messages(pair, new.sent, is_old=False)

    def agree(indices: Collection[int]) -> BoolTerm:
        encoders = {index: encoder_for(systems[1].variables[state.shared[index]][1]) for index in indices}
        return and_(*(item.equal(old.step.after[i], new.step.after[state.shared[i]]) for i, item in encoders.items()))

    # A search or a proof reports any runtime error that can occur. One after a failed assertion never occurs.
    is_relevant = or_(old.fails, and_(not_(old.has_error), not_(new.has_error)))

    def is_possible(*conditions: BoolTerm) -> bool:
        return satisfy(deadline, state.well_typed, new.step.well_typed, is_relevant, or_(*conditions)) is not None

    def records_history(index: int) -> bool:
        # A flag, or a collection that the step never changes, may test a postcondition like an assertion.
        kind = systems[0].variables[index][1]
        is_collection = any(isinstance(part, SetType | SeqType | BagType) for part in kind.walk())
        is_unchanged = encoder_for(kind).equal(state.old[index], old.step.after[index])
        return is_collection and is_possible(and_(old.step.enabled, not_(is_unchanged)))

    has_same_effect = and_(agree(state.shared.keys() - watched.keys()), are_same_messages(pair, old_sent, new_sent))
    is_same_step = and_(old.step.enabled, new.step.enabled, has_same_effect)
    evades = _evasion(old, new, is_same_step, agree(watched))
    differs = or_(
        and_(or_(old.step.enabled, new.step.enabled), not_(is_same_step)),
        _differ(old.step.pruned, new.step.pruned),
        and_(is_same_step, _differ(old.fails, new.fails)),
    )
    has_own_writes = written[0] - state.shared.keys() or written[1] - set(state.shared.values())
    has_own_messages = len(old_sent) + len(new_sent) < len(old.sent) + len(new.sent)
    if not has_own_writes and not has_own_messages and not is_possible(evades, differs):
        keeps_detectors = _differ_only_in_guards(pair, systems, actions) or all(
            map(records_history, written[0] & watched.keys())
        )
        return StepComparison(StepRelation.EQUIVALENT, keeps_bounds=True, keeps_detectors=keeps_detectors)
    relation = StepRelation.EVADES_CHECK if is_possible(evades) else StepRelation.DIFFERENT
    return StepComparison(relation, keeps_bounds=not is_possible(and_(new.step.pruned, old.step.enabled)))


def _differ_only_in_guards(
    pair: InstancePair, systems: tuple[ir.System, ir.System], actions: tuple[ir.ActionIR, ir.ActionIR]
) -> bool:
    digests = set()
    for model, system, action in zip((pair.old, pair.new), systems, actions, strict=True):
        effects = _without_guards(action.body)
        digests.add(StableDigester(system, model._meta.variables).digest(effects))
    return len(digests) == 1


def _without_guards(body: tuple[ir.Statement, ...]) -> tuple[ir.Statement, ...]:
    kept = (node for node in body if not (isinstance(node, ir.Guard) and node.kind == "require"))
    return tuple(
        replace(node, body=_without_guards(node.body)) if isinstance(node, ir.Block) else node for node in kept
    )


def _evasion(old: _EncodedStep, new: _EncodedStep, is_same_step: BoolTerm, detectors_agree: BoolTerm) -> BoolTerm:
    """Return the condition under which a check detects less, and a change of the protocol does not explain it."""
    skips_check = or_(*(and_(runs, not_(new.runs[key])) for key, runs in old.runs.items()))
    skips_failure = or_(*(and_(fails, not_(new.runs[key])) for key, fails in old.failures.items()))
    # An assertion also fails in a step that a later guard disables, or that later has a runtime error.
    neither_completes = and_(or_(old.is_blocked, old.has_error), or_(new.is_blocked, new.has_error))
    return or_(
        and_(is_same_step, or_(skips_check, not_(detectors_agree))),
        and_(or_(is_same_step, neither_completes), old.fails, not_(new.fails)),
        and_(new.step.enabled, skips_failure, not_(new.fails)),
    )


def _written_variables(action: ir.ActionIR) -> set[int]:
    return write_set(action) if action.receives is None else write_set(action) | {action.receives}


def _differ(first: BoolTerm, second: BoolTerm) -> BoolTerm:
    return bool_ite(first, not_(second), second)
