"""Lemma inference for a model in which every variable settles.

One obligation then remains: in every reachable state, the goal holds or a fair step changes the state. A stuck state
violates it, and is blocked with a lemma just as a counterexample to induction is.
"""

import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence

from quorate.analyses.prove.lemmas.clause_search import ClauseSearch
from quorate.analyses.prove.lemmas.clause_to_python import clause_to_lemma
from quorate.analyses.prove.lemmas.vocabulary import Clause, load_lemmas
from quorate.analyses.prove.lemmas.vocabulary_schedule import vocabulary_schedule
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.liveness.claims import LivenessClaim
from quorate.analyses.prove.liveness.stuck_states import StuckStateFinder
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild
from quorate.data.results import FoundLemma
from quorate.language.properties.base import Property
from quorate.language.state import State


def infer_progress_lemmas(
    build: ModelBuild,
    claim: LivenessClaim,
    invariants: Sequence[Property],
    budget: WorkBudget,
    log: Callable[[str], None],
    *,
    assumes_premise: bool,
) -> Iterator[tuple[FoundLemma, ...]]:
    """Yield sets of lemmas that exclude all stuck states of a small instance. The caller must prove them.

    Raises the errors of `WorkBudget.spend`, and LoadError or CannotEncode if the model cannot be sampled or encoded.
    """
    # The conditions of a quantified claim have further arguments, which an atom cannot refer to.
    conditions = () if claim.prop.each else claim.prop.conditions
    with StateSpaceCache(()) as spaces:
        for samples, vocabulary, sliced in vocabulary_schedule(build, (), spaces, budget, conditions):
            first = _StuckStateSearch(samples, vocabulary, invariants, (), budget, log, sliced=sliced)
            for search in itertools.chain([first], first.at_larger_sizes()):
                assert isinstance(search, _StuckStateSearch)
                finder = StuckStateFinder(search.build, claim, budget, assumes_premise=assumes_premise)
                if not search.block_stuck_states(finder):
                    break
                yield search.render(search.necessary_lemmas(finder))
                # A proof for all sizes may need lemmas that this size does not.
                yield search.render(search.lemmas)


class _StuckStateSearch(ClauseSearch):
    """A search for inductive clauses that exclude the stuck states. It has no goals of its own."""

    def block_stuck_states(self, finder: StuckStateFinder) -> bool:
        """Add lemmas until no stuck state satisfies them. Return False if one cannot be excluded."""
        while True:
            self._make_inductive()
            state = finder.find(self._as_properties(self.claims))
            if state is None:
                return True
            clauses = self._excluding(state)
            if not clauses:
                return False
            self.lemmas += clauses
            self.on_progress(f"inferring lemmas: {len(self.lemmas)} found")

    def necessary_lemmas(self, finder: StuckStateFinder) -> list[Clause]:
        """Return an inductive subset of the lemmas that still excludes all stuck states, preferring readable ones."""
        needed = self.lemmas
        for lemma in sorted(self.lemmas, key=self.finder.cost, reverse=True):
            if lemma in needed:
                rest = self.inductive_subset([other for other in needed if other != lemma]) or []
                if finder.find(self._as_properties(self._claims_with(rest))) is None:
                    needed = rest
        return needed

    def render(self, clauses: Iterable[Clause]) -> tuple[FoundLemma, ...]:
        """Render clauses as lemmas called `progress_lemma_N`, skipping names that the model already uses."""
        taken = {prop.name for prop in (*self.properties, *self.build.model._meta.model_properties())}
        names = (name for number in range(1, 10**6) if (name := f"progress_lemma_{number}") not in taken)
        return tuple(clause_to_lemma(c, self.vocabulary, name) for c, name in zip(clauses, names, strict=False))

    def _make_inductive(self) -> None:
        while (claim := self._first_non_inductive(self.claims)) is not None:
            step = self.checker.last_cti()
            if clauses := self._blocking_clauses(step, claim):
                self.lemmas += clauses
            else:
                self._abandon(step, claim)

    def _excluding(self, state: State) -> list[Clause]:
        """Return clauses that exclude a state: the cheapest inductive ones, or else one that needs further lemmas."""
        rows = self.table.state_rows(self.table.codec.encode(state), self._assignments)
        self.finder.add_cti(rows)
        costs = self._candidates(rows, frozenset(self.tables.usable), 1000, 100_000)
        holding = filter(self.finder.holds, sorted(costs, key=costs.__getitem__))
        return self._inductive_clauses(costs, self.claims) or list(itertools.islice(holding, 1))

    def _as_properties(self, claims: Iterable[int | Clause]) -> list[Property]:
        properties = []
        for claim in claims:
            if isinstance(claim, int):
                properties.append(self.properties[claim])
            else:
                properties += self.build.cached(_load_lemma, self.render([claim])[0])
        return properties


def _load_lemma(build: ModelBuild, lemma: FoundLemma) -> list[Property]:
    return load_lemmas(build.model, [lemma])
