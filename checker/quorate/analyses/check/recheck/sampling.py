"""The comparison of single states of a search with plain Python, for a search that is too large to repeat."""

from __future__ import annotations

import itertools
import random
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NoReturn, Protocol

from quorate.analyses.check.recheck.state_space import LazyStateSpace
from quorate.analyses.check.recheck.violations import PlainViolation, SafetyClaims
from quorate.data.errors import BUG_REPORT_HINT, InternalError
from quorate.language.model import Model
from quorate.language.state import State

SEED = 0
MAX_STATES_AFTER_DIFFERENCE = 200
"""How far the recheck looks for a violation beyond a step that only plain Python takes."""


class SearchView(Protocol):
    """The access of the recheck to a finished search."""

    @property
    def stored_count(self) -> int:
        """The number of states that `state` can return. It is 0 for a search on disk."""

    def state(self, number: int) -> State: ...

    def path_to(self, number: int) -> list[State]:
        """Return an execution that ends in this state, or in a symmetric one."""

    def differing_actions(self, state: State, steps: Iterable[tuple[str, State]]) -> set[str]:
        """Return the actions that lead to a successor which only the search, or only one of the `steps`, has."""


class ViolationFound(Exception):  # noqa: N818 - control flow, not an error
    def __init__(self, violation: PlainViolation) -> None:
        super().__init__(violation)
        self.violation = violation


class StateComparison:
    """The states that have been compared, and the actions in which they differ from the search.

    Only the `warned` actions may differ. Methods raise ViolationFound, OutOfWork, and InternalError for any other
    difference.
    """

    def __init__(
        self,
        model: Model,
        space: LazyStateSpace,
        claims: SafetyClaims,
        search: SearchView | None,
        warned: Collection[str],
    ) -> None:
        self.model = model
        self.space = space
        self.claims = claims
        self.search = search
        self.warned = warned
        self.compared: set[State] = set()
        self.differing: set[str] = set()
        self._random = random.Random(SEED)

    def check(self, state: State) -> None:
        """Check the claims in a state that plain Python reaches."""
        if (violation := self.claims.find_violation(self.space, state)) is not None:
            raise ViolationFound(violation)
        self.compared.add(state)

    def has_other_steps(self, state: State) -> bool:
        """Return True if the search and plain Python have different successors, as a warning explains."""
        successors = self.space.successors(state)
        # The search stops expanding a state at its first failing step.
        if successors.failure is not None:
            return False
        if self.search is None or not self.claims.has_no_failure:
            actions = {name for name in self.warned if self._differs_from_values(state, name)}
        else:
            actions = self.search.differing_actions(state, successors.by_action)
        for action in sorted(actions.difference(self.warned)):
            disagree(f"{action} has other successors", state)
        self.differing |= actions
        return bool(actions)

    def sample(self, depth: int) -> None:
        """Compare states until the budget ends, first at the steps that have a warning."""
        if self.search is None or not self.search.stored_count:
            self._walk(depth)
            return
        if self.warned:
            self._sample_warned_steps(self.search)
        for number in self._shuffled(self.search.stored_count):
            state = self.search.state(number)
            if self.claims.find_violation(self.space, state) is not None or self.has_other_steps(state):
                self._follow(self.search.path_to(number))
            else:
                self.compared.add(state)

    def _shuffled(self, count: int) -> Iterator[int]:
        """Yield up to `count` distinct random numbers below it, without listing them all."""
        drawn = (self._random.randrange(count) for _ in range(count))
        seen: set[int] = set()
        for number in drawn:
            if number not in seen:
                seen.add(number)
                yield number

    def _sample_warned_steps(self, search: SearchView) -> None:
        """Spend half of the budget on the actions with a warning."""
        budget = self.space.budget
        reserve = budget.remaining // 2
        names = sorted(self.warned)
        for number in self._shuffled(search.stored_count):
            if budget.remaining < reserve:
                return
            state = search.state(number)
            budget.spend(len(state))
            for name in names:
                if self._differs_from_values(state, name):
                    self.differing.add(name)
                    self._follow(search.path_to(number))
                    break

    def _differs_from_values(self, state: State, action: str) -> bool:
        """Compare the steps of an action with those of the interpreter, which runs it as compiled code does."""
        plain = list(self.space.interpreter.transitions(state, only=action))
        return plain != list(self.model._interpreter.transitions(state, only=action))

    def _follow(self, path: Sequence[State]) -> None:
        """Follow an execution of the search as far as plain Python does, and explore on from there."""
        has_own_start = any(action.kind == "init" and action.name in self.warned for action in self.model._meta.actions)
        if has_own_start and path[0] not in self.space.initial:
            self._explore(self.space.initial)
            return
        state = path[0]
        self.space.parents.setdefault(state, None)
        for target in path[1:]:
            if target not in self.space.targets(state):
                break
            self.space.parents.setdefault(target, state)
            state = target
        self.check(state)
        compiled = {step.state for step in self.model._interpreter.transitions(state)}
        new = [target for target in self.space.targets(state) if target not in compiled]
        for target in new:
            self.space.parents.setdefault(target, state)
        self._explore(new or [state])

    def _explore(self, roots: Sequence[State]) -> None:
        for state in itertools.islice(self.space.reachable(roots), MAX_STATES_AFTER_DIFFERENCE):
            if state not in self.compared:
                self.check(state)

    def _walk(self, depth: int) -> None:
        """Take random walks of up to `depth` steps, since the search has no states to draw from."""
        for root in self.space.initial:
            self.space.parents.setdefault(root, None)
        while self.space.initial:
            state = self._random.choice(self.space.initial)
            for _ in range(depth + 1):
                self.space.budget.spend(len(state))
                if state not in self.compared:
                    self.check(state)
                    self.has_other_steps(state)
                if not (targets := self.space.targets(state)):
                    break
                target = self._random.choice(targets)
                self.space.parents.setdefault(target, state)
                state = target


def disagree(detail: str, state: State | None = None) -> NoReturn:
    where = "" if state is None else f"\nin the state:\n{state}"
    message = f"the recheck disagrees with the search: in plain Python, {detail}{where}"
    raise InternalError(message, hint=BUG_REPORT_HINT)
