"""The driver of a covering search, which restarts with fewer reductions if one of them turns out not to apply."""

import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from quorate.codegen.native.primitives import Words
from quorate.codegen.packing.buffers import join_words, split_words
from quorate.data.covering import RoundObstacle
from quorate.language.types import NodeType
from quorate.search.cover.engine.findings import CoverFinding
from quorate.search.cover.engine.main_loop import CoverEngine
from quorate.search.cover.engine.model_code import TAKEN_BITS, ModelCode
from quorate.search.cover.engine.paths import path_to_finding
from quorate.search.cover.engine.rounds import ACTS_IN_OLD_ROUND, LOWERS_RANK, MAY_STOP_UNSEEN, UNDECIDED_STEP_INVARIANT
from quorate.search.cover.engine_setup import (
    CannotSortError,
    CellsMatterError,
    EngineBuilder,
    TooManyMessagesError,
    TooManyValuesError,
)
from quorate.search.cover.layout import CoverLayout
from quorate.search.cover.local_search import LocalSearch, generators, pointer_to
from quorate.search.cover.plan import CoverPlan
from quorate.search.cover.round_plan import RoundPlan, plan_rounds

MAX_GROUP_ORDER = 10_080
"""The engine lists the permutations, so it uses only a subgroup of a larger symmetry group."""
ROUND_CAUSES: dict[int, Any] = {
    LOWERS_RANK: "lowers",
    ACTS_IN_OLD_ROUND: "old round",
    MAY_STOP_UNSEEN: "unseen",
    UNDECIDED_STEP_INVARIANT: "step invariant",
}


class CoveringSearch(LocalSearch[CoverEngine]):
    """A covering search. After a limit, it keeps its counts and findings."""

    entry_points: Sequence[Callable[..., Any]] = (
        CoverEngine.add_initial,
        CoverEngine.run,
        CoverEngine.load,
        CoverEngine.covers,
        path_to_finding,
    )
    may_use_rounds = True

    def _new_layout(self, plan: CoverPlan, nodes: Sequence[NodeType]) -> CoverLayout:
        rounds = plan_rounds(plan) if self.may_use_rounds else None
        self.round_obstacle = rounds if isinstance(rounds, RoundObstacle) else None
        return CoverLayout(plan, generators(nodes, MAX_GROUP_ORDER), rounds if isinstance(rounds, RoundPlan) else None)

    def _new_engine(self, code: ModelCode, message_room: int) -> CoverEngine:
        return self.program.copy(EngineBuilder(self.layout, message_room).build(code, self.initial))

    def run(self, max_stored: int, work: int = sys.maxsize) -> bool:
        """Continue until there is a new finding, `max_stored` states, or more `work`. Return True once complete."""
        while True:
            try:
                is_complete = super().run(max_stored, work)
                if is_complete:
                    self._confirm_budgets()
                return is_complete
            except TooManyValuesError:
                self.layout.plan.tallies.clear()
            except CellsMatterError as error:
                self._keep_cells(*error.args)
            except CannotSortError as error:
                self._give_up_rounds(*error.args)
            self._restart(self.engine.parts.message_room)

    def _confirm_budgets(self) -> None:
        """Raise CannotSortError if a budget's guard has never pruned. It may do so only for a frozen actor."""
        moves = self.engine.moves
        for budget in self.layout.rounds.budgets if self.layout.rounds else ():
            spenders = [action for action in sorted(budget.actions) if moves.fired[action]]
            if spenders and not all(moves.pruned[guard.site] for guard in budget.guards if guard.kind == "within"):
                raise CannotSortError(MAY_STOP_UNSEEN, spenders[0])

    def _keep_cells(self, cells: int) -> None:
        rounds = self.layout.rounds
        assert rounds is not None
        reset = tuple(cell for number, cell in enumerate(rounds.reset) if not cells >> number & 1)
        self.layout.rounds = replace(rounds, reset=reset)

    def _give_up_rounds(self, obstacle: int, number: int) -> None:
        plan = self.layout.plan
        name = (plan.system.properties if obstacle == UNDECIDED_STEP_INVARIANT else plan.system.actions)[number].name
        variables = " or ".join(self.round_variables)
        self.round_obstacle = RoundObstacle(ROUND_CAUSES[obstacle], name, plan.span_of(name), variables)
        self.layout.rounds = None

    def coverage_bounds(self) -> tuple[list[int], list[int]]:
        log = self.engine.moves.outcomes
        taken = self._coverage_section(TAKEN_BITS)
        possible = []
        for word in range(len(taken)):
            taken[word] |= log.frozen[word] & ~log.reset_dependent[word]
            if_frozen = log.reset_dependent[word] & log.before_freezing[word]
            possible.append(taken[word] | log.skipped[word] | if_frozen)
        return taken, possible

    @property
    def findings(self) -> list[CoverFinding]:
        """The real findings. With rounds, a limit can end the search before it has confirmed the latest ones."""
        log = self.engine.log
        return log.findings[: log.confirmed] if self.engine.moves.rounds.ranks else log.findings[:]

    @property
    def round_variables(self) -> tuple[str, ...]:
        rounds = self.layout.rounds
        return () if rounds is None else tuple(sorted(map(self.layout.plan.name, rounds.variables.values())))

    def local_states(self) -> Iterator[Words]:
        """Yield the key of each local state that the search has found."""
        return (antichain.key for antichain in self.engine.store.antichains[:] if antichain.states)

    def covers(self, state: Sequence[int]) -> bool:
        """Return True if a stored state covers a packed state of the model."""
        try:
            return self.engine.covers(*self._arguments(state))
        except TooManyMessagesError:
            return False

    def abstract(self, state: Sequence[int]) -> tuple[int, set[int]]:
        """Return the local state of a packed state as the engine stores it, and the codes of its messages."""
        local, codes = self.layout.split(state)
        return self.normalize(local), set(codes)

    def normalize(self, local: int) -> int:
        """Return a local state with its round, and with its dead fields and those of frozen actors reset."""
        words = pointer_to(split_words(local, self.layout.local.words))
        self.engine.load(words, words, 0)
        return join_words(words[: self.layout.local.words])
