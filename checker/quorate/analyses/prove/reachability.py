"""What a search says beside z3: whether a state is reachable, and which properties are false in some that are."""

from __future__ import annotations

from collections.abc import Callable, Container, Sequence
from contextlib import ExitStack
from functools import cached_property, partial

from quorate.compiler.build import Build
from quorate.data.trace import Trace
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.bfs import Search
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, memory_to_use
from quorate.search.replay import Replay


class Reachable:
    """The states that a search reaches within its limits, and the `chosen` properties that it finds false. It is made
    when it is first asked, and once. Use as a context manager."""

    def __init__(
        self, build: Build, chosen: Sequence[Property], limits: Limits, interrupted: Callable[[], bool]
    ) -> None:
        self.build, self.chosen, self.limits, self.interrupted = build, tuple(chosen), limits, interrupted
        self.ran_out = False
        """Whether a limit ended a search."""
        self._steps: dict[str, Callable[[], Trace]] = {}
        """What makes the traces to steps that violate something."""
        self._closing = ExitStack()

    def __enter__(self) -> Reachable:
        return self

    def __exit__(self, *_: object) -> None:
        self._closing.close()

    # -- states

    def __contains__(self, state: State) -> bool:
        search = self.search
        return search.store.find(search.kernel.codec.encode(state)) >= 0

    @property
    def complete(self) -> bool:
        """Whether these are all states that there are."""
        return self.search.finished and not self.ran_out

    @property
    def search(self) -> Search:
        """The search for all states, as far as it came."""
        return self._to_the_end.search

    # -- violations

    def first_violated(self, names: Container[str]) -> str | None:
        """The first of some properties that is found false, if any is."""
        found = _violations(self._to_the_first)
        if found and not any(name in names for name in found):
            # others may be false further on
            found = self._steps | _violations(self._to_the_end)
        return next((name for name in found if name in names), None)

    def trace(self, name: str) -> Trace | None:
        """A shortest trace to where a property is false, if it is."""
        found = self._steps | _violations(self._to_the_end)
        return found[name]() if name in found else None

    def failure(self) -> Trace | None:
        """Return a shortest trace to a step that fails, if the search finds one."""
        run = self._to_the_end
        for found in run.search.tally.violations:
            is_step_failure = found.kind == "fault" and found.action is not None and found.property is None
            # a number beyond 2**61 is a limit of the kernel, not a failure of the model
            if is_step_failure and run.kernel.system.sites[found.site or 0].kind != "overflow":
                return Replay(run.model, run.kernel, run.search, run.chosen).violation(found)
        return None

    @property
    def never_fails(self) -> bool:
        """Whether the search visited all reachable states without a fault."""
        return self.complete and not any(found.kind == "fault" for found in self.search.tally.violations)

    @cached_property
    def _to_the_first(self) -> Exploration:
        return self._explored(self.chosen, keep_going=False)

    @cached_property
    def _to_the_end(self) -> Exploration:
        run: Exploration | None = vars(self).get("_to_the_first")
        if run is None or run.search.tally.violations:
            run = self._explored(self.chosen, keep_going=True)
        # a step that violates something ends a search in the middle: the next goes without that property
        while cut := _violations(run, "step_invariant"):
            self._steps |= cut
            run = self._explored(tuple(prop for prop in run.chosen if prop.name not in cut), keep_going=True)
        return run

    def _explored(self, chosen: tuple[Property, ...], *, keep_going: bool) -> Exploration:
        run = Exploration(self.build, chosen, self.limits, self.interrupted, keep_going=keep_going)
        self._closing.enter_context(run)
        self.ran_out |= run.run() is not None
        return run


def _violations(run: Exploration, *kinds: str) -> dict[str, Callable[[], Trace]]:
    """The properties that a search found false, of some kinds or any, by their names: what makes the trace to each."""
    replay = Replay(run.model, run.kernel, run.search, run.chosen)
    found = [one for one in run.search.tally.violations if one.kind in (kinds or ("invariant", "step_invariant"))]
    return {run.chosen[one.property].name: partial(replay.violation, one) for one in found if one.property is not None}


class Spaces:
    """What is reachable in a model, and in it with other values of its parameters: each is searched once. Use as a
    context manager."""

    def __init__(self, chosen: Sequence[Property], interrupted: Callable[[], bool]) -> None:
        self.chosen, self.interrupted = chosen, interrupted
        self._known: dict[Build, Reachable] = {}

    def __enter__(self) -> Spaces:
        return self

    def __exit__(self, *_: object) -> None:
        for known in self._known.values():
            known.__exit__()

    def of(self, build: Build, seconds: float | None, states: int | None = None) -> Reachable:
        """What is reachable in a build, searched for so many seconds, and states, at most. What a limit ended before is
        searched anew if it may have more states now."""
        known, limits = self._known.get(build), Limits(states, None, seconds, memory_to_use())
        if known is None or (known.ran_out and states != known.limits.max_states):
            if known is not None:
                known.__exit__()
            known = self._known[build] = Reachable(build, self.chosen, limits, self.interrupted)
        # what has not been searched yet gets what is given now
        known.limits = limits
        return known
