"""The covering search of a model whose bags and FIFO networks are replaced by the default network.

The default network is a set that only grows, so a message can arrive at any time, and repeatedly.
If messages are only sent and received, each run of the declared model is also a run of that one, apart from losses,
which change no other variable. So invariants, step invariants and the absence of errors carry over, for any capacity.
An overflow of the declared network is the one error that it cannot show. A model that also removes messages, or has
guards that read the network, is first relaxed: see `relaxation.py`.
"""

from collections.abc import Collection, Iterable
from contextlib import suppress
from dataclasses import replace

from quorate.analyses.check.auto.covering import CoveringEngine
from quorate.analyses.check.auto.related_models import (
    consuming_networks,
    needs_complete_search,
    overflow_advice,
    replay_as_declared,
    without_bounds,
)
from quorate.analyses.check.auto.relaxation import relaxed_build
from quorate.analyses.check.auto.work import SECOND
from quorate.analyses.cover.conditions import decide_coverage, omitted_outcomes, outcomes_in
from quorate.analyses.cover.refusals import covering_applies
from quorate.analyses.cover.space import CoveredSpace, CoverRun
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_inits
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.losses import reads_networks
from quorate.data.errors import QuorateError
from quorate.data.reasons.size_advice import SizeAdvice
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, HoldsWithinBounds, Violated
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State, value_to_data
from quorate.language.transform.generated_steps import step_label
from quorate.language.types import NetworkValue
from quorate.search.cover.plan import plan_covering
from quorate.search.exploration import Exploration
from quorate.search.verdicts import CheckResultBuilder

WORK_BEFORE_BOOST = 5 * SECOND
"""Until then the other engines keep their shares, because they find most bugs early."""
WAITING_WORK = 0.05 * SECOND
"""The work between two looks at the goals that the exact search has reached."""


def default_network_build(exact: Exploration) -> ModelBuild | None:
    """Return the model on the default network, if its results carry over and covering reduces all its messages."""
    names = consuming_networks(exact.model)
    # The check for a cycle of locks is compiled as an invariant, but only the exact search reports it.
    if not names or exact.is_interpreted or exact.compiled != exact.selected:
        return None
    has_invariant = any(prop.is_any_invariant for prop in exact.selected)
    return exact.build.cached(_as_default, tuple(names), _safety_names(exact)) if has_invariant else None


def _safety_names(exact: Exploration) -> tuple[str, ...]:
    return tuple(prop.name for prop in non_temporal_properties(exact.selected))


def _as_default(build: ModelBuild, names: tuple[str, ...], selected: tuple[str, ...]) -> ModelBuild | None:
    with suppress(QuorateError):
        if (plain := _if_monotone(build, names, selected)) is not None:
            return plain
    with suppress(QuorateError):
        if (relaxed := relaxed_build(build, names, selected)) is not None:
            return _if_monotone(relaxed, names, selected)
    return None


def _if_monotone(declared: ModelBuild, names: tuple[str, ...], selected: tuple[str, ...]) -> ModelBuild | None:
    build = without_bounds(declared, names, as_default=True)
    properties = properties_of(build, selected)
    if not covering_applies(build, properties):
        return None
    system = build.system(properties)
    starts = compile_inits(build.model)
    is_monotone = all(_only_sends(code, names) and not reads_networks(code, names) for code in (system, starts))
    return build if is_monotone and plan_covering(build.model, system).reduces_whole(names) else None


def _only_sends(system: ir.System, networks: Collection[str]) -> bool:
    writes = (node for node in walk_ir(system.actions) if isinstance(node, ir.Store | ir.Update))
    own = (node for node in writes if system.variables[node.target.variable][0] in networks)
    return all(isinstance(node, ir.Update) and node.operator == "add" for node in own)


def properties_of(build: ModelBuild, names: Iterable[str]) -> tuple[Property, ...]:
    own = {prop.name: prop for prop in build.model._meta.model_properties()}
    return tuple(own[name] for name in names)


class DefaultNetworkEngine(CoveringEngine):
    method = "covering on the default network"
    _holds = False
    """True once every invariant is known to hold, and no step to fail except by an overflow."""
    _obstacle: str | None = None

    def _subject(self) -> tuple[ModelBuild, tuple[Property, ...]]:
        build = default_network_build(self.exact)
        assert build is not None
        return build, properties_of(build, _safety_names(self.exact))

    def _advance(self) -> CoverRun | None:
        if self._holds:
            self.work += WAITING_WORK
            self.is_reducing = False
            return self._pass_if_goals_are_reached()
        winner = super()._advance()
        # However deep this search gets, only the exact one can find what needs the declared network.
        self.is_reducing &= self.work > WORK_BEFORE_BOOST and not needs_complete_search(self.exact)
        return winner

    def _use(self, run: CoverRun, space: CoveredSpace) -> CoverRun | None:
        declared, implicit = run.finish(None).verdicts.replay_safety(deadlock=False)
        failures = [item.verdict.trace for item in (*declared, *implicit) if isinstance(item.verdict, Violated)]
        for trace in failures:
            self._replay_failure(trace)
        if space.is_complete:
            invariants = (item for item in declared if item.kind != "reachable")
            self._answer(item for item in invariants if isinstance(item.verdict, Holds | HoldsWithinBounds))
            for witness in (item.witness for item in declared if item.witness is not None):
                self._answer(item for item in replay_as_declared(self.exact, witness).results if item.witness)
        self._holds = space.is_complete and not failures
        if not self._holds or needs_complete_search(self.exact):
            self.close()
            return None
        return self._pass_if_goals_are_reached()

    def _replay_failure(self, trace: Trace) -> None:
        steps, last, results = replay_as_declared(self.exact, trace)
        if violations := [item for item in results if isinstance(item.verdict, Violated)]:
            self._answer(violations)
        elif self._obstacle is None and last is not None and steps + 1 < len(trace.steps):
            cause = _why_impossible(self.exact.model, trace, steps + 1, last)
            self._obstacle = f"The default network does not help: its counterexample does not replay, {cause}."

    def _pass_if_goals_are_reached(self) -> CoverRun | None:
        exact = self.exact
        goals = [(n, prop.name) for n, prop in enumerate(exact.selected) if prop.kind == "reachable"]
        missing = [number for number, name in goals if name not in self.answers]
        if missing and (self.is_alone or not exact.search.stats.witnesses.keys() >= set(missing)):
            if self.is_alone:
                self.close()
            return None
        if missing:
            search = exact.search
            builder = CheckResultBuilder(exact.model, exact.kernel, search, exact.compiled, None, {}, exact.cache_dir)
            self._answer(item for item in builder.replay_safety(deadlock=False).declared if item.witness)
        self.is_running = False
        return self.run

    def complete(self, result: CheckResult) -> CheckResult:
        def as_declared(item: PropertyResult) -> PropertyResult:
            if item.kind == "reachable":
                return replace(item, witness=self.answers[item.name].witness)
            return replace(item, method=self.method)

        assert self.run is not None
        space = self.run.search
        declared = self.exact.kernel.system
        # The default network has more runs, so only the exact search shows that an outcome is taken.
        taken = outcomes_in(declared, self.exact.search.coverage)
        possible = space.possible | space.taken | omitted_outcomes(declared, space.kernel.system)
        decided, undecided = decide_coverage(declared, taken, possible)
        properties = PropertyResults(map(as_declared, result.properties))
        return replace(result, properties=properties, coverage=decided, undecided_coverage=undecided)

    def advise(self, advice: SizeAdvice) -> SizeAdvice:
        if self._obstacle is not None:
            return replace(advice, obstacle=self._obstacle)
        return overflow_advice(self.exact.model, advice) if self._holds else advice


def _why_impossible(model: Model, trace: Trace, position: int, state: State) -> str:
    """Say why the declared model cannot take a step of a trace in a `state`."""
    step = trace.steps[position]
    assert step.action is not None
    action = next((action for action in model._meta.actions if action.name == step.action), None)
    if action is None or action.message is None:
        return f"because a guard or bound on the network blocks {step_label(model, step.action)}"
    name = action.arg_names[0]
    message = step.arguments[name]
    shown = repr(action.message.from_data(message))
    if any(value_to_data(choice[name]) == message for choice, _ in model._interpreter.choices(action, state)):
        return f"because a guard or bound on the network blocks the delivery of {shown}"
    networks = consuming_networks(model)
    waiting = (value_to_data(item) for net, kind in networks.items() for item in NetworkValue(kind, state[net]))
    if message in waiting:
        return f"because {shown} overtakes an earlier message"
    was_received = any(earlier.received == step.received for earlier in trace.steps[:position])
    return f"because {shown} {'is duplicated' if was_received else 'is no longer in transit'}"
