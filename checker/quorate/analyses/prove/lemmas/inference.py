"""The driver of lemma inference for parameterized proofs: search at the model's size, then at larger sizes, then with a
richer vocabulary."""

import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from quorate.analyses.prove.cti import replay_trace
from quorate.analyses.prove.lemmas.clause_search import ClauseSearch
from quorate.analyses.prove.lemmas.clause_to_python import clause_to_lemma
from quorate.analyses.prove.lemmas.missing_lemma import find_missing_lemma
from quorate.analyses.prove.lemmas.parameterized_support import SupportingLemmaFinder
from quorate.analyses.prove.lemmas.samples import MAX_STATES, StateSample
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary, load_lemmas
from quorate.analyses.prove.lemmas.vocabulary_schedule import vocabulary_schedule
from quorate.analyses.prove.lemmas.work_budget import BudgetExhausted, SearchStalled, WorkBudget
from quorate.analyses.prove.parameterized.parametric_model import protocol_settings
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError
from quorate.data.next_steps import MissingLemma
from quorate.data.reasons.parameterized import (
    InferenceFailure,
    LemmasStalled,
    LemmasTimedOut,
    NoLemmaBlocksCti,
    OnlyInstanceProved,
)
from quorate.data.results import FoundLemma
from quorate.host.deadline import DeadlineExceeded
from quorate.language.properties.base import Property

type Schedule = Iterator[tuple[list[StateSample], Vocabulary, bool]]
EXPLANATION_SECONDS = 6.0
"""The work for explaining a failure, after the search has used up its budget."""


class LemmaInference:
    """A search for lemmas that prove `goals` for every value of the `free` parameters.

    The `auxiliary` invariants may serve as hypotheses. `lemmas` and `rendered` hold the best result so far, as
    properties and as source. `failure` explains why a goal remains unproved.
    """

    def __init__(
        self,
        build: ModelBuild,
        goals: Sequence[Property],
        auxiliary: Sequence[Property],
        free: Sequence[str],
        spaces: StateSpaceCache,
        budget: WorkBudget,
        on_progress: Callable[[str], None],
    ) -> None:
        self.build, self.goals = build, goals
        self.spaces, self.budget, self.on_progress = spaces, budget, on_progress
        # A lemma may depend on the value of a timeout or quorum size that the proof does not generalize.
        self.fixed = tuple(name for name in protocol_settings(build.model) if name not in free)
        self.free = free
        self.properties = [*goals, *auxiliary]
        self.lemmas: list[Property] = []
        self.rendered: tuple[FoundLemma, ...] = ()
        self.failure: InferenceFailure | None = LemmasTimedOut()
        self._goals_proved = 0
        self._latest: ClauseSearch | None = None

    def run(self) -> None:
        """Search until all goals are proved, the vocabularies are exhausted, or the budget ends the search."""
        try:
            self.fixed += tuple(self._essential_node_counts())
            self.free = [name for name in self.free if name not in self.fixed]
            self._search()
        except SearchStalled:
            self.failure = LemmasStalled()
        except BudgetExhausted, DeadlineExceeded, KeyboardInterrupt:
            self.failure = LemmasTimedOut()
        except LoadError:
            # Some models that z3 can prove cannot be sampled, because their states cannot be packed.
            self.failure = None

    def explain(self) -> MissingLemma | None:
        """Return the counterexample to induction that a failed search leaves, or None. This has its own budget."""
        search = self._latest
        if search is None or self.failure is None:
            return None
        self.on_progress("looking for the nearest counterexample to induction")
        self.budget.remaining = EXPLANATION_SECONDS
        name = next(self._unused_names("missing_lemma", "missing_lemma_{}"))
        with suppress(DeadlineExceeded, KeyboardInterrupt):
            return find_missing_lemma(search, lambda clauses: self._render_lemmas(clauses, search.vocabulary), name)
        return None

    def _essential_node_counts(self) -> Iterator[str]:
        """Yield the literal node counts that must stay fixed: one more node violates a goal or fails to load."""
        for name, count in self.build.model._meta.node_counts().items():
            try:
                larger = self.build.with_parameters({name: count.resolve(self.build.model._meta.parameters_in_use) + 1})
                reachable = self.spaces.reachable(larger, self.budget.deadline, MAX_STATES)
                if reachable.first_violated([goal.name for goal in self.goals]) is not None:
                    yield name
            except LoadError, ParameterError:
                yield name

    def _search(self) -> None:
        self.on_progress("inferring lemmas")
        schedule = vocabulary_schedule(self.build, self.fixed, self.spaces, self.budget)
        try:
            self._try_vocabularies(schedule)
        except SearchStalled:
            # Without a search, encoding the model has stalled, and would stall again.
            if self._latest is None or not self._restart(schedule):
                raise

    def _restart(self, schedule: Schedule) -> bool:
        """Try the remaining vocabularies without the lemmas of a stalled search. Return True if that proves the goals.

        Whether a search gives up on a weak vocabulary or stalls in it depends on the CTIs that z3 happens to return,
        and so on the order of the model's methods.
        """
        stalled, remaining = self._latest, self.budget.remaining
        self.on_progress("inferring lemmas: no progress, starting again")
        with suppress(BudgetExhausted, LoadError):
            self._try_vocabularies(schedule)
        # A restart must not cost the later stages their budget, or replace the explanation by one over more atoms.
        self._latest, self.budget.remaining = stalled, remaining
        return self.failure is None

    def _try_vocabularies(self, schedule: Schedule) -> None:
        previous: ClauseSearch | None = None
        for samples, vocab, sliced in schedule:
            goals = range(len(self.goals))
            search = ClauseSearch(samples, vocab, self.properties, goals, self.budget, self.on_progress, sliced=sliced)
            if previous is not None:
                search.adopt_lemmas(previous)
            self._latest = search
            search.run()
            previous = self._prove_or_enlarge(search)
            if self.failure is None:
                return

    def _prove_or_enlarge(self, search: ClauseSearch) -> ClauseSearch:
        """Try the parameterized proof, searching larger instances while they yield new CTIs. Return the last search."""
        self._prove_parameterized(search)
        if self.failure is None or search.failures:
            return search
        with suppress(LoadError):
            for larger in search.at_larger_sizes():
                self._latest = larger
                larger.run()
                if larger.lemmas != search.lemmas or larger.failures:
                    return self._prove_or_enlarge(larger)
        return search

    def _prove_parameterized(self, search: ClauseSearch) -> None:
        """Try a parameterized proof with the lemmas of `search`. If it proves more goals, store the lemmas it uses."""
        if not search.goals:
            self.failure = self._explain_failure(search, {})
            return
        minimal = [search.lemmas.index(clause) for clause in search.minimize()]
        if not self.lemmas:
            # Even without a parameterized proof, these lemmas are valid at the sizes that were searched.
            self._store_lemmas(search, minimal)
        offset = len(self.properties)
        lemmas = load_lemmas(self.build.model, self._render_lemmas(search.lemmas, search.vocabulary))

        def cost(index: int) -> float:
            return search.finder.cost(search.lemmas[index - offset]) if index >= offset else 0.0

        try:
            prover = SupportingLemmaFinder(
                self.build, [*self.properties, *lemmas], search.goals, self.free, self.budget
            )
        except LoadError:
            self.failure = self._explain_failure(search, {})
            return

        def suffices(indices: Iterable[int]) -> bool:
            return search.inductive_subset([search.lemmas[n - offset] for n in indices if n >= offset]) is not None

        needed = prover.minimize([*search.auxiliary, *(offset + index for index in minimal)], cost, suffices)
        self.failure = self._explain_failure(search, prover.unproved)
        chosen = {index - offset for index in needed if index >= offset} | {*(minimal if prover.unproved else ())}
        if len(prover.goals) > self._goals_proved:
            self._goals_proved = len(prover.goals)
            self._store_lemmas(search, sorted(chosen))

    def _store_lemmas(self, search: ClauseSearch, chosen: Iterable[int]) -> None:
        self.rendered = self._render_lemmas([search.lemmas[index] for index in chosen], search.vocabulary)
        self.lemmas = load_lemmas(self.build.model, self.rendered)

    def _explain_failure(self, search: ClauseSearch, unproved: Mapping[int, str]) -> InferenceFailure | None:
        """Return why the first unproved goal failed, or None. `unproved` maps a goal to the action without a proof."""
        for index, cti in search.failures.items():
            prop = self.properties[index]
            return NoLemmaBlocksCti(
                prop.name, cti.action, replay_trace(search.build.model, prop, cti.action, cti.states)
            )
        for index, action in unproved.items():
            return OnlyInstanceProved(self.properties[index].name, str(search.build.model), action)
        return None

    def _render_lemmas(self, clauses: Sequence[Clause], vocabulary: Vocabulary) -> tuple[FoundLemma, ...]:
        """Render clauses as lemmas called `lemma_N`, skipping names that the model already uses."""
        names = self._unused_names("lemma_1", "lemma_{}")
        return tuple(clause_to_lemma(clause, vocabulary, name) for clause, name in zip(clauses, names, strict=False))

    def _unused_names(self, first: str, numbered: str) -> Iterator[str]:
        meta = self.build.model._meta
        taken = {prop.name for prop in (*self.properties, *meta.model_properties(), *meta.model_lemmas())}
        names = itertools.chain([first], map(numbered.format, itertools.count(2)))
        return (name for name in names if name not in taken)
