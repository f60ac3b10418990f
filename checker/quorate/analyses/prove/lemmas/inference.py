"""Looks for lemmas with which a model is proved for any number of nodes: at its own size, then at a larger one, then
with more words."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from quorate.analyses.prove.cti import replayed
from quorate.analyses.prove.lemmas.clause_search import ClauseSearch
from quorate.analyses.prove.lemmas.clause_to_python import found_lemma
from quorate.analyses.prove.lemmas.parameterized_support import AnyNumber
from quorate.analyses.prove.lemmas.samples import MOST_STATES
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary, read_lemmas
from quorate.analyses.prove.lemmas.vocabulary_schedule import vocabularies
from quorate.analyses.prove.lemmas.work_budget import Effort, OutOfEffort
from quorate.analyses.prove.reachability import Spaces
from quorate.compiler.build import Build
from quorate.data.errors import LoadError, ParameterError
from quorate.data.reasons.parameterized import LemmasTimedOut, NothingRulesOut, OnlyForValues, WhyNoLemmas
from quorate.data.results import FoundLemma
from quorate.host.deadline import OutOfPatience
from quorate.language.properties.base import Property


class Looking:
    """One search for lemmas with which `goals` are proved for every value of the `free` parameters. `helpers` are
    invariants that may help.

    `lemmas` and `texts` are the best that was found so far, and `why` says what stands in the way of the rest.
    """

    def __init__(
        self,
        build: Build,
        goals: Sequence[Property],
        helpers: Sequence[Property],
        free: Sequence[str],
        spaces: Spaces,
        effort: Effort,
        told: Callable[[str], None],
    ) -> None:
        self.build, self.goals = build, goals
        self.spaces, self.effort, self.told = spaces, effort, told
        self.fixed: tuple[str, ...] = ()
        self.free = free
        self.properties = [*goals, *helpers]
        self.lemmas: list[Property] = []
        self.texts: tuple[FoundLemma, ...] = ()
        self.why: WhyNoLemmas | None = LemmasTimedOut()
        self._proved = 0

    def run(self) -> None:
        """Look until all goals are proved, or nothing more is known to do."""
        try:
            self.fixed = tuple(self._meant())
            self.free = [name for name in self.free if name not in self.fixed]
            self._turns()
        except (OutOfEffort, OutOfPatience, KeyboardInterrupt):
            self.why = LemmasTimedOut()
        except LoadError:
            # z3 proves some of what cannot be searched: a state that cannot be packed
            self.why = None

    def _meant(self) -> Iterator[str]:
        """The plain numbers of nodes that are no example: with one more a goal is false, or the model is none."""
        for name, count in self.build.model._node_counts().items():
            try:
                larger = self.build.at({name: count.resolve(self.build.model.parameters_in_use) + 1})
                found = self.spaces.of(larger, self.effort.patience.left, MOST_STATES)
                if found.first_violated([goal.name for goal in self.goals]) is not None:
                    yield name
            except (LoadError, ParameterError):
                yield name

    def _turns(self) -> None:
        self.told("looking for what else is always true")
        before: ClauseSearch | None = None
        for samples, vocabulary, is_voted in vocabularies(self.build, self.fixed, self.spaces, self.effort):
            goals = range(len(self.goals))
            search = ClauseSearch(samples, vocabulary, self.properties, goals, self.effort, self.told, sliced=is_voted)
            if before is not None:
                search.adopt(before)
            search.run()
            before = self._proving(search)
            if self.why is None:
                return

    def _proving(self, search: ClauseSearch) -> ClauseSearch:
        """Prove what a search has found. What is not proved for any number may fail at a larger one: then the search
        goes on there, as long as that brings anything."""
        self._prove(search)
        if self.why is None or search.odd:
            return search
        with suppress(LoadError):
            for further in search.larger():
                further.run()
                if further.lemmas != search.lemmas or further.odd:
                    return self._proving(further)
        return search

    def _prove(self, search: ClauseSearch) -> None:
        """Choose the lemmas with which most is proved for any number."""
        fewest = [search.lemmas.index(clause) for clause in search.fewest()]
        if not self.lemmas:
            # what is not proved for any number is for some
            self._keep(search, fewest)
        others = len(self.properties)
        lemmas = read_lemmas(self.build.model, self._named(search.lemmas, search.vocabulary))

        def cost(number: int) -> float:
            """What a lemma costs to read; the model's own cost nothing."""
            return search.finder.cost(search.lemmas[number - others]) if number >= others else 0.0

        try:
            anywhere = AnyNumber(self.build, [*self.properties, *lemmas], search.goals, self.free, self.effort)
        except LoadError:
            self.why = self._why(search, {})
            return

        def may_do(numbers: Iterable[int]) -> bool:
            return search.standing([search.lemmas[n - others] for n in numbers if n >= others]) is not None

        needed = anywhere.needed([*search.helpers, *(others + number for number in fewest)], cost, may_do)
        self.why = self._why(search, anywhere.lost)
        chosen = {number - others for number in needed if number >= others} | {*(fewest if anywhere.lost else ())}
        if len(anywhere.goals) > self._proved:
            self._proved = len(anywhere.goals)
            self._keep(search, sorted(chosen))

    def _keep(self, search: ClauseSearch, chosen: Iterable[int]) -> None:
        self.texts = self._named([search.lemmas[number] for number in chosen], search.vocabulary)
        self.lemmas = read_lemmas(self.build.model, self.texts)

    def _why(self, search: ClauseSearch, lost: Mapping[int, str]) -> WhyNoLemmas | None:
        """What stands in the way of the first goal that is not proved; some are `lost` after an action."""
        for number, odd in search.odd.items():
            prop = self.properties[number]
            return NothingRulesOut(prop.name, odd.action, replayed(search.build.model, prop, odd.action, odd.states))
        for number, action in lost.items():
            return OnlyForValues(self.properties[number].name, str(search.build.model), action)
        return None

    def _named(self, clauses: Sequence[Clause], vocabulary: Vocabulary) -> tuple[FoundLemma, ...]:
        """Lemmas in Python, under names that the model does not have yet."""
        model = self.build.model
        taken = {prop.name for prop in (*self.properties, *model.model_properties(), *model.model_lemmas())}
        names = (name for number in range(1, 10**6) if (name := f"lemma_{number}") not in taken)
        return tuple(found_lemma(clause, vocabulary, name) for clause, name in zip(clauses, names, strict=False))
