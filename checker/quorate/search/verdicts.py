"""From what a search found to verdicts and counts."""

from __future__ import annotations

import functools
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from quorate.codegen.coverage import condition_sites, observed
from quorate.codegen.kernel import Kernel
from quorate.compiler import ir
from quorate.compiler.ir_walk import asserts, written
from quorate.compiler.lint import forgotten, idle_actions, warnings
from quorate.compiler.never_enabled import switched_off
from quorate.data.errors import Diagnostic, Span
from quorate.data.reasons.coverage_warnings import NeverChanges, NeverHappened, OverNothing, Suspicion
from quorate.data.reasons.inconclusive import Interrupted, NotEvaluated, NumberTooLarge, OutOfMemory, StoppedAtViolation
from quorate.data.reasons.trace_notes import TrueInTime
from quorate.data.reasons.vacuous import (
    NeverReached,
    NoInitialState,
    NoProperty,
    NoPropertyChosen,
    NoStep,
    NothingChanges,
    OnlyOfRuns,
    WhyVacuous,
)
from quorate.data.results import ActionCoverage, CheckResult, Covered, PropertyResult, PropertyResults, Seconds, States
from quorate.data.trace import TEMPORAL, Trace
from quorate.data.verdict import (
    Cut,
    FairAction,
    Holds,
    HoldsWithinBounds,
    Inconclusive,
    Vacuous,
    Verdict,
    Violated,
    worst,
)
from quorate.language.display_hints import hidden_variables
from quorate.language.loading.property_selection import of_states
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.types.networks import FULL
from quorate.search.bfs import Search
from quorate.search.explosion_diagnosis import growth, unchanged
from quorate.search.limits import StopAtLimit
from quorate.search.replay import Replay
from quorate.search.results import Explored


class Summary:
    """Turns what a search found into verdicts."""

    def __init__(
        self,
        model: Model,
        kernel: Kernel,
        search: Explored,
        chosen: tuple[Property, ...],
        stopped: Inconclusive | None,
        initial_cuts: dict[Span, int],
        folder: Path | None,
    ) -> None:
        self.model, self.kernel, self.search, self.chosen = model, kernel, search, chosen
        self.safety, self.temporal = of_states(chosen), tuple(prop for prop in chosen if prop.is_temporal)
        self.folder = folder
        self.tally, self.stopped = search.tally, stopped
        self.replay = Replay(model, kernel, search, self.safety)
        self.cuts = cuts_of(model, kernel, search, initial_cuts)
        self.ended_early = stopped is not None
        self.liveness_seconds, self.graph_bytes = 0.0, 0
        self._set_aside_overflow()
        if self.stopped is None and not search.finished:
            self.stopped = Inconclusive(StoppedAtViolation())

    def result(self, seconds: Seconds, *, deadlock: bool) -> CheckResult:
        search, tally, levels = self.search, self.tally, self.search.levels
        results = self._results(deadlock)
        # what is known of the whole space counts too: a witness that was found says nothing about it
        kinds = [result.kind in TEMPORAL for result in results]
        ordered = [result.verdict for _, result in sorted(zip(kinds, results, strict=True), key=lambda pair: pair[0])]
        verdicts = (*ordered, self._unviolated() if results else self._unasked())
        seconds = replace(seconds, liveness=self.liveness_seconds)
        return CheckResult(
            model=type(self.model).__name__,
            parameters=self.model.parameter_values,
            verdict=worst(verdicts),
            states=States(
                generated=search.generated,
                distinct=sum(levels),
                left_on_queue=search.left_on_queue,
                depth=tally.depth,
                terminal=tally.terminal,
                cut=sum(cut.count for cut in self.cuts),
            ),
            seconds=seconds,
            memory_bytes=search.memory_bytes + self.graph_bytes,
            actions=self._coverage,
            properties=PropertyResults(results),
            cuts=self.cuts,
            suspicions=tuple(self._suspicions()),
            growth=growth(search) if self.ended_early else (),
            coverage=self._conditions,
            unchanged=self._unchanged,
            blocked=() if any(tally.generated) or self.ended_early else self._blocked(),
            levels=levels,
            symmetry=search.symmetry,
            failing=self.model._failing,
        )

    def _set_aside_overflow(self) -> None:
        """A number that the kernel cannot hold is no fault of the model: the search ends there, inconclusive."""
        for found in self.tally.violations:
            if found.kind == "fault" and self.kernel.system.sites[found.site or 0].kind == "overflow":
                span = self.kernel.system.sites[found.site or 0].span
                self.stopped = Inconclusive(NumberTooLarge(Path(span.path).name, span.line))
                self.tally.violations.remove(found)
                return

    @functools.cached_property
    def _coverage(self) -> tuple[ActionCoverage, ...]:
        """Counts by the name of the action (the steps that lose a message share one)."""
        tally = self.tally
        counts: dict[str, tuple[int, int]] = {}
        for number, action in enumerate(self.kernel.system.actions):
            enabled, generated = counts.get(action.name, (0, 0))
            counts[action.name] = enabled + tally.enabled[number], generated + tally.generated[number]
        off = {action.name for action in self._switched_off}
        return tuple(ActionCoverage(name, *numbers, is_off=name in off) for name, numbers in counts.items())

    @functools.cached_property
    def _switched_off(self) -> list[ir.ActionIR]:
        return [action for action in self.kernel.system.actions if switched_off(self.model, action)]

    @functools.cached_property
    def _conditions(self) -> tuple[Covered, ...]:
        """The observed conditions in the order of the text; one that was inlined at several sites is taken together."""
        system = self.kernel.system
        found: dict[tuple[str, Span], tuple[bool, bool]] = {}
        for site, first, second in observed(self.kernel.plans, self.search.coverage):
            kind = system.sites[site].kind
            key = (kind if kind in ("require", "within", "branch") else "quantifier", system.sites[site].span)
            before = found.get(key, (False, False))
            found[key] = (before[0] or first, before[1] or second)
        return tuple(
            Covered(kind, _bare(span.text()), span, *bits)
            for (kind, span), bits in sorted(found.items(), key=lambda item: (item[0][1].path, item[0][1].line))
        )

    @functools.cached_property
    def _unchanged(self) -> tuple[str, ...]:
        """The variables with one value in all states, but for those that nobody is shown."""
        hidden = hidden_variables(self.model)
        return tuple(name for name in unchanged(self.search) if name not in hidden)

    def _blocked(self) -> tuple[tuple[str, str], ...]:
        """The reason, for each action, why it cannot happen at the start."""
        # imported late: most checks never get here
        from quorate.execution.explain_step import blocked_at_the_start

        return blocked_at_the_start(self.model)

    def _suspicions(self) -> Iterator[Suspicion]:
        """What makes a success suspicious: things that never happened in the whole space, and were not switched off."""
        if not self.search.finished:
            yield from self._remarks(("Q904",))
            return
        variables = list(self.model.variables)
        idle = {variables[index] for index in written(tuple(action.body for action in self._switched_off))}
        # the search has seen for itself what never happens and what never changes
        yield from self._remarks(("Q901", "Q903", "Q904", "Q908"))
        idle_steps = idle_actions(self.model, self.kernel.system)
        for action in self._coverage:
            if action.generated and action.name in idle_steps:
                yield idle_steps[action.name]
            if not action.generated and not action.is_off:
                yield NeverHappened(action.name, is_cut=self._is_cut(action.name))
        yield from (NeverChanges(name) for name in self._unchanged if name not in idle)
        for point in self._conditions:
            if point.kind == "quantifier" and point.suspicion:
                yield OverNothing(point.condition, point.span)

    def _remarks(self, besides: tuple[str, ...]) -> tuple[Diagnostic, ...]:
        """The warnings about the text, besides those of some codes."""
        if len(self.chosen) < len(self.model.model_properties()):
            # what nothing reads is only known when every property is compiled
            return ()
        found = warnings(self.model, self.kernel.system)
        return tuple(one for one in found if one.code not in besides and one.span is not None)

    def _is_cut(self, name: str) -> bool:
        """True if bounds cut some steps of an action."""
        sites = [
            site
            for action in self.kernel.system.actions
            if action.name == name
            for kind, site in condition_sites(action.body)
            if kind == "within"
        ]
        return any(self.tally.cuts[site] for site in sites)

    def _unviolated(self) -> Verdict:
        """The verdict on a property of which no violation was found."""
        if self.stopped is not None:
            return self.stopped
        nothing = self._nothing()
        if nothing is not None:
            return Vacuous(nothing)
        return HoldsWithinBounds(self.cuts) if self.cuts else Holds()

    def _nothing(self) -> WhyVacuous | None:
        """Why a search that came to its end saw nothing of the model, or None."""
        if not self.search.initial:
            return NoInitialState()
        if not sum(self.tally.generated):
            return NoStep(is_cut=bool(self.cuts))
        if sum(self.search.levels) == 1 and not self.cuts:
            return NothingChanges(tuple(one.name for one in self._coverage if one.generated))
        return None

    def _unasked(self) -> Verdict:
        """The verdict when no property was looked at: what was checked are the asserts in steps that were taken."""
        steps = zip(self.kernel.system.actions, self.tally.generated, strict=True)
        if any(generated and asserts(action.body) for action, generated in steps):
            return self._unviolated()
        if self.stopped is not None and self.stopped.cause != "walks":
            return self.stopped
        declared, name = self.model.model_properties(), type(self.model).__name__
        if not declared:
            return Vacuous(NoProperty(name, tuple(forgotten(self.model))))
        return Vacuous(OnlyOfRuns(name) if all(prop.is_temporal for prop in declared) else NoPropertyChosen())

    def _results(self, deadlock: bool) -> tuple[PropertyResult, ...]:
        violations: dict[int | None, Verdict] = {}
        extra = []
        for found in self.tally.violations:
            if found.kind == "fault" and found.property is not None:
                violations[found.property] = Inconclusive(NotEvaluated())
            trace = self.replay.violation(found)
            if found.kind in ("invariant", "step_invariant"):
                violations[found.property] = Violated(trace)
            elif found.kind == "deadlock":
                extra.append(_no_deadlock(Violated(trace)))
            else:
                extra.append(fault_result(trace))
        if deadlock and not any(result.kind == "deadlock" for result in extra):
            extra.append(_no_deadlock(self._unviolated()))
        safe = [self._property(number, prop, violations.get(number)) for number, prop in enumerate(self.safety)]
        began = time.perf_counter()
        named = {result.name: result for result in (*safe, *self._temporal())}
        self.liveness_seconds = time.perf_counter() - began
        return (*(named[prop.name] for prop in self.chosen), *extra)

    def _temporal(self) -> list[PropertyResult]:
        """What the graph of all states says of the temporal properties."""
        verdicts: list[tuple[Verdict, tuple[FairAction, ...]]] = []
        stopped = self.stopped
        if self.temporal and (self.search.finished or self.search.full) and self.search.levels:
            # NumPy takes longer to load than a small check takes
            from quorate.search.liveness.liveness import Liveness

            assert isinstance(self.search, Search), "only a search in memory can go back to each state"
            try:
                liveness = Liveness(self.model, self.search, self.temporal, self.cuts, self.stopped, self.folder)
                self.graph_bytes = liveness.graph.memory_bytes
                for number in range(len(self.temporal)):
                    verdicts.append(liveness.verdict(number))
            except StopAtLimit as reached:
                stopped = Inconclusive(reached.why)
            except KeyboardInterrupt:
                stopped = Inconclusive(Interrupted())
            except MemoryError:
                stopped = Inconclusive(OutOfMemory(for_graph=True))
        open_ = stopped or self._unviolated()
        verdicts += [(open_, ())] * (len(self.temporal) - len(verdicts))
        return [
            PropertyResult(
                prop.name,
                prop.kind,
                verdict,
                prop.doc,
                self._in_spite_of(verdict),
                fairness=fairness,
            )
            for prop, (verdict, fairness) in zip(self.temporal, verdicts, strict=True)
        ]

    def _in_spite_of(self, verdict: Verdict) -> TrueInTime | None:
        """Why what cut the search short takes nothing from a property of runs that holds."""
        if not isinstance(verdict, Holds) or not (self.cuts or self.stopped):
            return None
        conditions = tuple(cut.condition for cut in self.cuts)
        return TrueInTime(conditions, None if self.stopped is None else self.stopped.why)

    def _property(self, number: int, prop: Property, found: Verdict | None) -> PropertyResult:
        verdict = found or self._unviolated()
        witness = None
        if prop.kind == "reachable" and found is None:
            if number in self.tally.witnesses:
                verdict, witness = Holds(), self.replay.witness(number, self.tally.witnesses[number])
            elif self.stopped is None:
                verdict = Vacuous(NeverReached(within_bounds=bool(self.cuts)))
        return PropertyResult(prop.name, prop.kind, verdict, prop.doc, witness=witness)


def _bare(text: str) -> str:
    """A condition without the parentheses that only hold it together."""
    outer = text.startswith("(") and text.endswith(")") and text[1:-1].count("(") == text[1:-1].count(")")
    return text[1:-1].strip() if outer and ")" not in text[1:-1].partition("(")[0] else text


def fault_result(trace: Trace) -> PropertyResult:
    """Return the violation of the implicit property that no step fails."""
    name = "assertions" if trace.fault is not None and trace.fault.kind == "assert" else "no fault"
    return PropertyResult(name, "fault", Violated(trace), "Every step that is taken is defined.")


def is_network_full(trace: Trace) -> bool:
    """Return True if a step fails because a network is full. That capacity limits the search, not the design."""
    return trace.fault is not None and trace.fault.message.startswith(FULL)


def _no_deadlock(verdict: Verdict) -> PropertyResult:
    return PropertyResult(
        "no deadlock", "deadlock", verdict, "Some step can always be taken, or all processes are done."
    )


def cuts_of(model: Model, kernel: Kernel, search: Explored, initial_cuts: dict[Span, int]) -> tuple[Cut, ...]:
    """The bounds that limited a search, and the choices of initial states before it."""
    # a helper is inlined wherever it is called, so one `within` of the text may stand at several sites
    counts = dict(initial_cuts)
    for site, count in zip(kernel.system.sites, search.tally.cuts, strict=False):
        if site.kind == "within" and count:
            counts[site.span] = counts.get(site.span, 0) + count
    constraints = zip(model.constraints(), search.tally.dropped, strict=False)
    return (
        *(Cut(span.text(), count, span) for span, count in counts.items()),
        *(Cut(constraint.name, count) for constraint, count in constraints if count),
    )
