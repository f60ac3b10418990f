"""The choice to look at one state for all that differ only in which node is which: its *renamings*.

That pays once a search is large. It begins with all states, and starts anew with one for all that are renamings of it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

from quorate.codegen.kernel_abi import TooManyOrders
from quorate.compiler import ir
from quorate.data.errors import REPORT, InternalError
from quorate.data.reasons.symmetry import (
    NoSymmetricNodes,
    SearchIsSmall,
    StartsDiffer,
    TellsApart,
    ToldApart,
    TooFewNodes,
    TooManyNodes,
    TooManyOrdersInOneState,
    WhyEveryState,
)
from quorate.host.deadline import OutOfPatience, Patience
from quorate.language.types import NodeType
from quorate.search.symmetry.permutations import renamings

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import CanonicalForm
    from quorate.search.symmetry.static_check import Part

LARGE = 100_000
"""The states from which on it pays."""
HUGE = 1_000_000
"""The states from which on z3 is asked whether nodes are interchangeable. What it has said before is not used earlier:
what a check shows would depend on the checks before it."""
ASKING_LEAST = 2.0
"""So many seconds of processor time z3 always has, which is enough for most models: else the run that is shown would
depend on how busy the machine is."""
ASKING_SHARE = 0.1
"""How much of the time of a search may go into asking z3."""
MOST_REASONS = 3
LEAST_RENAMINGS = 6
"""The renamings a state must be able to have: three nodes have six orders."""
Apart: TypeAlias = "dict[NodeType, dict[Part, TellsApart]]"
Look: TypeAlias = "Callable[[ir.System, Path | None, Apart, Patience], Apart]"
"""Takes another look at the parts of a model that seem to tell nodes apart, and returns those that may do so. Raises
what `Patience.check` does."""


class SymmetryFinder:
    """Finds out whether the nodes of a model are interchangeable.

    `why_not` says why they are not made use of, None if they are.
    """

    def __init__(
        self, system: ir.System, cache_dir: Path | None, why_not: WhyEveryState | None = None, look: Look | None = None
    ) -> None:
        """A reason `why_not` that is given here settles it."""
        self.system, self.cache_dir, self.look = system, cache_dir, look
        self.is_open, self.due = why_not is None, LARGE
        self.why_not: WhyEveryState | None = why_not or SearchIsSmall(LARGE)

    def is_due(self, states: int) -> bool:
        """True if a search that has found so many states is to ask for the `canonical_form`."""
        return self.is_open and states >= self.due

    def canonical_form(
        self, initial: Sequence[tuple[int, ...]], states: int, patience: Patience
    ) -> CanonicalForm | None:
        """The renamings of the nodes, if the model and its packed initial states allow any. `states` says how large the
        search is, `patience` how long z3 may be asked. It is asked once, or again when that `is_due`."""
        # what emits code is loaded only where it is needed
        from quorate.search.symmetry.canonical import MOST_RENAMINGS, CanonicalForm

        self.is_open = False
        nodes = self._symmetric(states, patience)
        if not LEAST_RENAMINGS <= renamings(nodes) <= MOST_RENAMINGS:
            self.why_not = self.why_not or self._number(renamings(nodes))
            return None
        self.is_open = False
        canonical = CanonicalForm(self.system.variables, nodes, self.cache_dir)
        try:
            first = {canonical.of(state) for state in initial}
            if sum(canonical.sizes(sorted(first))) == len(initial):
                self.why_not = None
                return canonical
        except TooManyOrders:
            self.give_up()
            return None
        self.why_not = StartsDiffer(tuple(node.describe() for node in nodes))
        return None

    def _symmetric(self, states: int, patience: Patience) -> tuple[NodeType, ...]:
        """The types of nodes that the model does not tell apart; `why_not` says what tells others apart."""
        from quorate.search.symmetry.static_check import told_apart

        apart = {node: parts for node, parts in told_apart(self.system).items() if node.n > 1}
        if self.look is not None and any(apart.values()) and renamings(apart) >= LEAST_RENAMINGS:
            try:
                if states >= HUGE:
                    apart = self.look(self.system, self.cache_dir, apart, patience)
                else:
                    self.is_open, self.due = True, HUGE
            except OutOfPatience:
                # a search twice as long may ask for twice as long
                self.is_open, self.due = True, 2 * states
        reasons = dict.fromkeys(why for parts in apart.values() for why in parts.values())
        self.why_not = ToldApart(tuple(reasons)[:MOST_REASONS]) if reasons else None
        return tuple(node for node, parts in apart.items() if not parts)

    def give_up(self) -> None:
        """Note that a state was found whose nodes have too many orders to be tried."""
        self.why_not = TooManyOrdersInOneState()

    @staticmethod
    def _number(count: int) -> WhyEveryState:
        if count == 1:
            return NoSymmetricNodes()
        return TooFewNodes() if count < LEAST_RENAMINGS else TooManyNodes()


def real_run(
    found: Iterable[tuple[int, ...]],
    initial: Iterable[tuple[int, ...]],
    canonical: CanonicalForm,
    steps: Callable[[tuple[int, ...]], Iterable[tuple[int, tuple[int, ...]]]],
) -> list[tuple[int, ...]]:
    """A run through renamings of the canonical states that were found. Each of those follows from a renaming of the one
    before. `steps` are those from a state, each with the number of its action.

    Raises InternalError if that is not so.
    """
    run: list[tuple[int, ...]] = []
    following = initial
    for form in found:
        here = next((words for words in following if canonical.of(words) == form), None)
        if here is None:
            raise InternalError("no step leads from a state to where a step from a renaming of it leads", hint=REPORT)
        run.append(here)
        following = (new for _, new in steps(here))
    return run
