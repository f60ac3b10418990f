"""The comparison of single states of a search with plain Python, for a search that is too large to repeat."""

import random
from collections.abc import Iterable, Iterator
from typing import NoReturn, Protocol

from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.analyses.check.recheck.violations import SafetyClaims
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.language.state import State

SEED = 0


class SearchView(Protocol):
    """The access of the recheck to a finished search."""

    @property
    def stored_count(self) -> int:
        """The number of states that `state` can return. It is 0 for a search on disk."""

    def state(self, number: int) -> State: ...

    def differing_actions(self, state: State, steps: Iterable[tuple[str, State]]) -> set[str]:
        """Return the actions that lead to a successor which only the search, or only one of the `steps`, has."""


class StateComparison:
    """The states that have been compared with the search. Methods raise OutOfWork, and InternalError if they differ."""

    def __init__(self, space: LazyStateSpace, claims: SafetyClaims, search: SearchView | None) -> None:
        self.space = space
        self.claims = claims
        self.search = search
        self.compared: set[State] = set()
        self._random = random.Random(SEED)

    def check(self, state: State) -> None:
        """Check the claims in a reachable state."""
        if (violation := self.claims.find_violation(self.space, state)) is not None:
            disagree(violation, state)
        self.compared.add(state)

    def _compare(self, state: State) -> None:
        """Check the claims in a state, and compare its successors."""
        self.check(state)
        successors = self.space.successors(state)
        # The search stops expanding a state at its first failing step.
        if self.search is not None and self.claims.has_no_failure and successors.failure is None:
            for action in sorted(self.search.differing_actions(state, successors.by_action)):
                disagree(f"{action} has other successors", state)

    def sample(self, depth: int) -> None:
        """Compare states until the budget ends."""
        if self.search is None or not self.search.stored_count:
            self._walk(depth)
            return
        for number in self._shuffled(self.search.stored_count):
            self._compare(self.search.state(number))

    def _shuffled(self, count: int) -> Iterator[int]:
        """Yield up to `count` distinct random numbers below it, without listing them all."""
        drawn = (self._random.randrange(count) for _ in range(count))
        seen: set[int] = set()
        for number in drawn:
            if number not in seen:
                seen.add(number)
                yield number

    def _walk(self, depth: int) -> None:
        """Take random walks of up to `depth` steps, since the search has no states to draw from."""
        while self.space.initial:
            state = self._random.choice(self.space.initial)
            for _ in range(depth + 1):
                self.space.budget.spend(len(state))
                if state not in self.compared:
                    self._compare(state)
                if not (targets := self.space.targets(state)):
                    break
                state = self._random.choice(targets)


def disagree(detail: str, state: State | None = None) -> NoReturn:
    where = "" if state is None else f"\nin the state:\n{state}"
    message = f"the recheck disagrees with the search: in plain Python, {detail}{where}"
    raise InternalError(message, hint=BUG_REPORT_HINT)
