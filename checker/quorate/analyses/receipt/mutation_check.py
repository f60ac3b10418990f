"""Would the promises of a design notice a mistake in it?"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from quorate.analyses.mutation.mutants import Mutant
from quorate.analyses.mutation.mutation_testing import Judged, Setting, mutation_score
from quorate.analyses.receipt.results import Teeth
from quorate.data.errors import UsageError
from quorate.data.reasons.receipt_caveats import Unnoticed
from quorate.data.reasons.receipt_findings import Doubt, NotAllTried, NoticesNothing

FIRST = 20
"""The small mistakes that are tried, spread over the text. The others are, too, until one of them is noticed."""
LEAST_SECONDS = 1.0
"""The least time for each."""


def teeth(
    setting: Setting,
    promises: Mapping[str, bool],
    *,
    workers: int,
    seconds: float,
    interrupted: Callable[[], bool],
) -> tuple[Teeth, list[Doubt], list[Unnoticed]]:
    """Try small mistakes. Of each promise it is known whether it speaks of anything that changes."""
    until, judged = time.perf_counter() + seconds, dict[Mutant, Judged]()

    def note(one: Judged) -> None:
        judged[one.mutant] = one

    def idle() -> list[str]:
        broken = {name for one in judged.values() for name in one.broken}
        return [name for name in promises if name not in broken]

    def is_enough() -> bool:
        return interrupted() or len(idle()) < len(promises) or time.perf_counter() > until

    def tried(at_most: int | None, stop: Callable[[], bool]) -> bool:
        """Whether these were all."""
        try:
            score = mutation_score(
                setting, workers=workers, at_most=at_most, each=idle(), least_time=LEAST_SECONDS,
                on_judged=note, interrupted=stop,
            )  # fmt: skip
        except (KeyboardInterrupt, UsageError):
            # the time was over, perhaps while the model itself was checked once more
            if interrupted() or not stop():
                raise
            return False
        return not score.left_out

    are_all = tried(FIRST, interrupted)
    if not are_all and len(idle()) == len(promises):
        are_all = tried(None, is_enough)
    counted = [one for one in judged.values() if one.fate not in ("equivalent", "invalid")]
    # the first in the text: which one is judged first differs
    missed = min((one for one in counted if one.fate == "survived"), key=_place, default=None)
    found = Teeth(sum(one.fate == "killed" for one in counted), len(counted), missed)
    nothing = idle() if len(idle()) == len(promises) else [name for name in idle() if not promises[name]]
    others = tuple(name for name in idle() if name not in nothing)
    doubts: list[Doubt] = []
    if nothing:
        is_known = are_all or len(nothing) < len(promises)
        names, tries = tuple(nothing), len(counted)
        doubts.append(NoticesNothing(names, tries) if is_known else NotAllTried(names, tries))
    return found, doubts, [Unnoticed(others, len(counted))] if others else []


def _place(one: Judged) -> tuple[str, int, int, str]:
    """The place of a mutant's change, for sorting."""
    return str(one.mutant.path), one.mutant.start, one.mutant.end, one.mutant.replacement
