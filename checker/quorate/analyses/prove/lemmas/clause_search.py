"""CTI-guided lemma search: block each counterexample to induction with clauses that hold in reachable states.

The loop follows IC3 (Bradley, "SAT-based model checking without unrolling", VMCAI 2011), with sampled reachable states
at a few instance sizes in place of frames.
"""

import copy
import itertools
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

from quorate.analyses.prove.lemmas.clauses import ClauseFinder
from quorate.analyses.prove.lemmas.cone_of_influence import read_set
from quorate.analyses.prove.lemmas.consecution import Claim, ConsecutionChecker, CtiStep
from quorate.analyses.prove.lemmas.samples import StateSample
from quorate.analyses.prove.lemmas.truth_table import Assignments, MultiSizeTruthTable, TruthArray, TruthTable
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.transform.generated_steps import step_label
from quorate.language.types import Type

MAX_CANDIDATES, MAX_LEMMAS_PER_CTI = 40, 8
"""The number of clauses that are tested for inductiveness per CTI, and the number that are kept."""
COST_TOLERANCE, MAX_RIVALS = 1.5, 6
"""When no candidate is inductive: how far the chosen one may exceed the lowest cost, and how many are compared."""
SWAP_SECONDS = 0.5


@dataclass(frozen=True)
class UnblockedCti:
    """A counterexample to induction that no clause excludes: the action, and the states before and after it."""

    action: str
    states: tuple[Mapping[str, Any], ...]


class ClauseSearch:
    """A search for lemmas that make the `goals` inductive at one instance size. The other properties serve as
    hypotheses while they remain inductive."""

    def __init__(
        self,
        samples: Sequence[StateSample],
        vocabulary: Vocabulary,
        properties: Sequence[Property],
        goals: Iterable[int],
        budget: WorkBudget,
        on_progress: Callable[[str], None],
        *,
        sliced: bool,
    ) -> None:
        """Search at the size of the first sample. With `sliced`, try the atoms in a CTI's cone of influence first."""
        self.vocabulary, self.properties, self.on_progress, self.budget = vocabulary, properties, on_progress, budget
        self.sliced = sliced
        self.goals = list(goals)
        self.failures: dict[int, UnblockedCti] = {}
        """The abandoned goals, each with the CTI that could not be blocked."""
        tables = [TruthTable(sample, vocabulary, budget) for sample in samples]
        self._select_instance(tables[0])
        self.tables = MultiSizeTruthTable(tables, self.checker.unencodable_atoms())
        self.finder = ClauseFinder(self.tables, vocabulary, budget)
        reads = [read_set(prop.condition) for prop in tables[0].compiled.system.properties]
        self._reads = [reads[shape] for shape, _ in vocabulary.shape_uses]
        self.lemmas: list[Clause] = []
        self.auxiliary = [index for index in range(len(properties)) if index not in self.goals]
        self._examined = set[Clause]()
        self._reported = 0

    def _select_instance(self, table: TruthTable) -> None:
        self.table, self.build = table, table.compiled.build
        self.checker = ConsecutionChecker(table.compiled, self.properties, self.budget)
        self._support: dict[Claim, frozenset[Claim]] = {}
        self._assignments = _distinct_assignments(table.compiled.bound)

    def at_larger_sizes(self) -> Iterable[ClauseSearch]:
        """Yield a copy of this search for each sampled instance size after the current one."""
        for table in self.tables.tables[self.tables.tables.index(self.table) + 1 :]:
            search = copy.copy(self)
            search.goals, search.auxiliary, search.lemmas = list(self.goals), list(self.auxiliary), list(self.lemmas)
            search.failures = dict(self.failures)
            search._select_instance(table)
            yield search

    def adopt_lemmas(self, other: ClauseSearch) -> None:
        """Copy another search's lemmas, if they use only this search's atoms and hold in its sampled states."""
        indices = {self.vocabulary.atoms[index].text: index for index in self.tables.usable}
        for clause in other.lemmas:
            mapped = tuple(sorted((indices.get(other.vocabulary.atoms[n].text, -1), sign) for n, sign in clause))
            if mapped[0][0] >= 0 and self.finder.holds(mapped):
                self.lemmas.append(self.finder.canonicalize(mapped))
        self.lemmas = list(dict.fromkeys(self.lemmas))

    # -- blocking CTIs

    def run(self) -> None:
        """Add lemmas until every goal is inductive at this size or abandoned. Raises `BudgetExhausted`.

        A round blocks one CTI of a property, and then those of the new lemmas, until all lemmas are inductive again.
        Only a finished round is progress: a search that diverges keeps adding lemmas that need further lemmas.
        """
        claim = self._open_claim()
        while claim is not None:
            with self.budget.round():
                while True:
                    # Freeing `step` before the next query would change z3's term ids, and so which lemmas are found.
                    step = self.checker.last_cti()
                    clauses = self._blocking_clauses(step, claim)
                    if clauses:
                        self.lemmas += clauses
                        self._report_progress(step.action, claim)
                    else:
                        self._abandon(step, claim)
                    claim = self._open_claim()
                    if not isinstance(claim, tuple):
                        break

    def _open_claim(self) -> Claim | None:
        return self._first_non_inductive(self.claims) if self.goals else None

    def _abandon(self, step: CtiStep, claim: Claim) -> None:
        """Drop a hypothesis whose CTI no clause can distinguish from a reachable state. If it is a lemma, treat the
        CTI's successor as reachable, so that no equivalent clause is found again."""
        if isinstance(claim, int):
            if claim in self.goals:
                self.failures[claim] = UnblockedCti(
                    self.checker.action_names[step.action], (step.before.to_data(), step.after.to_data())
                )
            (self.goals if claim in self.goals else self.auxiliary).remove(claim)
        else:
            self.lemmas.remove(claim)
            self.finder.add_rows(self.table.state_rows(self.table.codec.encode(step.after), self.table.assignments))
            self.lemmas = list(filter(self.finder.holds, self.lemmas))

    @property
    def claims(self) -> list[Claim]:
        """All current hypotheses. The newest lemmas come first because they are the most likely to fail."""
        return [*reversed(self.lemmas), *self.goals, *self.auxiliary]

    def _report_progress(self, action: int, claim: Claim) -> None:
        if len(self.lemmas) <= self._reported:
            return
        self._reported = len(self.lemmas)
        name = self.properties[claim].name if isinstance(claim, int) else "a lemma"
        step = step_label(self.build.model, self.checker.action_names[action])
        status = f"{len(self.lemmas)} found, {step} does not yet preserve {name}"
        self.on_progress(f"inferring lemmas: {status}")

    def _first_non_inductive(self, claims: Sequence[Claim], among: Sequence[Claim] | None = None) -> Claim | None:
        """Return the first claim, or the first `among` some, that is not inductive relative to `claims`, or None."""
        assumed = set(claims)
        for claim in claims if among is None else among:
            if claim not in self._support or not self._support[claim] <= assumed:
                if self.checker.has_cti(claim, claims):
                    return claim
                self._support[claim] = self.checker.unsat_core
        return None

    def _blocking_clauses(self, step: CtiStep, claim: Claim) -> list[Clause]:
        """Return clauses that exclude a CTI: the cheapest inductive ones, or else one that needs further lemmas."""
        rows, usable = self._record_cti(step), frozenset(self.tables.usable)
        cone = self._atoms_in_cone(step.action, claim) & usable if self.sliced else usable
        for atoms in dict.fromkeys((cone, usable)):
            costs = self._candidates(rows, atoms, 150, 20_000)
            if inductive := self._inductive_clauses(costs, self.claims):
                self.budget.stats.inductive += len(inductive)
                return inductive
            if best := self._best_candidate(costs | self._candidates(rows, atoms, 1000, 100_000), step.action, claim):
                return best
        return []

    def _record_cti(self, step: CtiStep) -> TruthArray:
        """Record the pre-state of a CTI and return its truth table rows."""
        self.budget.stats.ctis += 1
        rows = self.table.state_rows(self.table.codec.encode(step.before), self._assignments)
        self.finder.add_cti(rows)
        return rows

    def _atoms_in_cone(self, action: int, claim: Claim) -> frozenset[int]:
        """Return the atoms that read only variables which the action or the claim also reads."""
        system = self.checker.encoding.system
        reads = [read_set(system.properties[claim])] if isinstance(claim, int) else [self._reads[n] for n, _ in claim]
        cone = read_set(system.actions[action]).union(*reads)
        return frozenset(index for index, used in enumerate(self._reads) if used <= cone)

    def _best_candidate(self, costs: Mapping[Clause, float], action: int, claim: Claim) -> list[Clause]:
        """Return at most one low-cost clause: the one that excludes the most CTIs in which `action` violates `claim`.
        Ties go to the clause that excludes the most CTIs overall."""
        holding = (clause for clause in sorted(costs, key=costs.__getitem__) if self.finder.holds(clause))
        min_cost = costs.get(next(holding, ()), 0.0)
        cheap = [clause for clause, cost in costs.items() if cost <= min_cost + COST_TOLERANCE]
        tried: list[Clause] = []
        while True:
            cheap.sort(key=lambda clause: (*(-n for n in self.finder.count_blocked(clause, len(tried))), costs[clause]))
            best = next(filter(self.finder.holds, cheap), None)
            if best is None:
                return []
            if best in tried or len(tried) == MAX_RIVALS:
                return [best]
            tried.append(best)
            if not self.checker.has_cti(claim, [*self.claims, best], action):
                return [best]
            self._record_cti(self.checker.last_cti())

    def _inductive_clauses(self, costs: Mapping[Clause, float], assumed: Sequence[Claim]) -> list[Clause]:
        """Return up to `MAX_LEMMAS_PER_CTI` candidates that are inductive relative to `assumed`, cheapest first."""
        inductive: list[Clause] = []
        for clause in itertools.islice(filter(self.finder.holds, sorted(costs, key=costs.__getitem__)), MAX_CANDIDATES):
            self._examined.add(clause)
            if self.checker.is_inductive(clause, [*assumed, *inductive]):
                inductive.append(clause)
                if len(inductive) == MAX_LEMMAS_PER_CTI:
                    break
        return inductive

    def _candidates(self, rows: TruthArray, atoms: frozenset[int], limit: int, max_steps: int) -> dict[Clause, float]:
        """Return new clauses that exclude the state given by `rows`, each with its readability cost."""
        clauses, existing = self.finder.blocking_clauses(rows, atoms, limit, max_steps), set(self.lemmas)
        return {clause: self.finder.cost(clause) for clause in clauses if clause not in existing}

    # -- minimizing the lemmas

    def minimize(self) -> list[Clause]:
        """Return a small, readable set of lemmas that is inductive together with the goals.

        The newest lemmas are dropped first, because they were found to support older ones. Then, for `SWAP_SECONDS` of
        the budget, each unused candidate is tried as a replacement for two lemmas or for a costlier one.
        """

        def score(lemmas: list[Clause]) -> tuple[int, float]:
            return len(lemmas), sum(map(self.finder.cost, lemmas))

        best = self._prune(self.lemmas, reversed(self.lemmas))
        until = self.budget.remaining - SWAP_SECONDS
        for clause in sorted({*self.lemmas, *self._examined}, key=lambda clause: (self.finder.cost(clause), clause)):
            if self.budget.remaining < until or not best:
                break
            if (
                clause not in best
                and self.finder.holds(clause)
                and self.checker.is_inductive(clause, self._claims_with(best))
            ):
                best = min(best, self._prune([*best, clause], sorted(best, key=self.finder.cost)[::-1]), key=score)
        self.lemmas += [clause for clause in best if clause not in self.lemmas]
        return best

    def _claims_with(self, lemmas: Iterable[Clause]) -> list[Claim]:
        return [*self.goals, *self.auxiliary, *lemmas]

    def _prune(self, lemmas: list[Clause], order: Iterable[Clause]) -> list[Clause]:
        """Remove each lemma that the goals do not need, trying them in the given order."""
        for lemma in order:
            if lemma in lemmas:
                rest = self.inductive_subset([other for other in lemmas if other != lemma])
                lemmas = lemmas if rest is None else rest
        return lemmas

    def supported_lemmas(self) -> dict[Clause, frozenset[Claim]]:
        """Return the most lemmas that are inductive if all properties hold, each with the claims that it needs."""
        lemmas = list(reversed(self.lemmas))
        properties = range(len(self.properties))
        while (failed := self._first_non_inductive([*properties, *lemmas], lemmas)) is not None:
            assert not isinstance(failed, int)
            lemmas.remove(failed)
        return {lemma: self._support[lemma] for lemma in reversed(lemmas)}

    def exclude(self, state: State, assumed: Sequence[Claim]) -> bool:
        """Add lemmas that exclude a state and are inductive relative to `assumed`. Return False if there are none."""
        rows = self.table.state_rows(self.table.codec.encode(state), self._assignments)
        clauses = self._inductive_clauses(self._candidates(rows, frozenset(self.tables.usable), 150, 20_000), assumed)
        self.lemmas += clauses
        return bool(clauses)

    def excluding_lemmas(self, state: State) -> list[Clause]:
        """Return the lemmas that are false in a state, the most readable first."""
        rows = self.table.state_rows(self.table.codec.encode(state), self.table.assignments)
        false = (c for c in self.lemmas if np.logical_and.reduce([rows[:, atom] != sign for atom, sign in c]).any())
        return sorted(false, key=self.finder.cost)

    def inductive_subset(self, lemmas: list[Clause]) -> list[Clause] | None:
        """Drop non-inductive lemmas until a fixed point (Houdini). Return the rest, or None if a goal fails."""
        claims = self._claims_with(lemmas)
        while (failed := self._first_non_inductive(claims)) is not None:
            if failed in self.goals:
                return None
            claims.remove(failed)
        return [lemma for lemma in lemmas if lemma in claims]


def _distinct_assignments(bound: Mapping[str, Type]) -> Assignments:
    """Return assignments that give variables of the same type distinct values, which suffice to describe a state. If a
    type has too few values, its last variables share one."""
    options = []
    for kind, names in itertools.groupby(bound, key=bound.__getitem__):
        count = len(list(names))
        chosen = itertools.combinations(range(kind.cardinality), min(count, kind.cardinality))
        options.append([ranks + ranks[-1:] * (count - len(ranks)) for ranks in chosen])
    rows = [list(itertools.chain(*choice)) for choice in itertools.product(*options)]
    return np.array(rows, dtype=np.int64).reshape(len(rows), len(bound))
