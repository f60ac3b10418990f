"""The options that every kind of search receives as a whole."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.results import Strategy
from quorate.data.search_statistics import Progress
from quorate.host.processes import default_workers
from quorate.search.limits import Limits

if TYPE_CHECKING:
    from concurrent.futures import Executor


@dataclass(frozen=True)
class SearchOptions:
    """The options of a search, which `quorate.check` documents. `Exploration` does not act on those from `audit` on.

    `symmetry` must be None for analyses that read the visited set; the result then has no symmetry report.
    `store_memory` is the memory limit of a disk search, whose default differs from that in `limits`.
    """

    limits: Limits
    interrupted: Callable[[], bool] = lambda: False
    deadlock: bool = False
    keep_going: bool = False
    threads: int | None = None
    symmetry: bool | None = None
    on_progress: Callable[[Progress], None] | None = None
    with_advice: bool = True
    audit: bool = False
    with_digest: bool = False
    z3_time: float | None = None
    store: Path | None = None
    store_memory: int | None = None
    resume: bool = False
    executor: Executor | None = None
    strategy: Strategy = "exact"

    @property
    def thread_count(self) -> int:
        return default_workers() if self.threads is None else self.threads
