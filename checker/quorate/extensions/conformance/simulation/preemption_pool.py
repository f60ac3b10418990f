"""The pool of switch points that a test has reached, from which each run draws its preemptions.

As in PCT (Burckhardt et al., A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs, ASPLOS 2010), a run
preempts at a few points that are drawn in advance. PCT draws uniformly from all executed steps, which favors hot loops.
Here a site (a location in one thread) is drawn first, and then one of its occurrences.

With s sites in the pool, a given point at a site with n occurrences is drawn with probability p >= 1 / (4 s n). A
random run has only that preemption with probability at least p / 4, and only a given pair with at least p p' / 4.

Most races need one preemption, so half of the runs sweep instead, until every site has had a run of its own.
"""

import random
from collections.abc import Collection
from typing import NamedTuple

from quorate.extensions.conformance.simulation.switch_points import CodeIndex, SwitchPoint, is_in_packages

MAX_PREEMPTION_DELAY = 0.1
"""The longest time that a runnable thread is descheduled, in seconds. This is realistic for a busy machine."""
MANY = 20
"""The most preemptions in a run. Beyond two they are shorter, so that their total does not trigger timeouts."""
MAX_PURE_SWEEP = 300
"""With more sites left to sweep, a sweep would crowd out delays and faults, so its runs include them."""
RUN_KINDS = ((0, True), (1, False), (1, False), (1, True), (2, False), (2, True), (MANY, False), (MANY, True))
"""The equally likely kinds of run: the number of preemptions, and whether delays and faults are also injected."""


Site = tuple[int, str]
"""A thread number and a location."""


class Preemption(NamedTuple):
    """A pause of thread number `thread` when it reaches `location` for the `occurrence`-th time."""

    thread: int
    location: str
    occurrence: int
    seconds: float = MAX_PREEMPTION_DELAY


class PreemptionPool:
    """The state of preemption that the runs of one test share. If `packages` is given, only they enter the pool."""

    def __init__(self, packages: Collection[str] = ()) -> None:
        self.index = CodeIndex(packages)
        self.reached_modules: set[str] = set()
        """The modules that ran after a thread had started."""
        self.preempted_modules: set[str] = set()
        self.obstacles: set[str] = set()
        """The reasons why threads could not be preempted."""
        self.has_busy_wait = False
        """True once a run without threads has spun. Later runs are then traced from their start."""
        self.endless_loops: set[str] = set()
        """The locations of the loops that were reported as nonterminating."""
        self._sites: dict[Site, dict[int, None]] = {}
        self._sites_by_module: dict[str, list[Site]] = {}
        self._unswept: dict[str, list[Site]] = {}

    def add(self, point: SwitchPoint, thread: int, occurrence: int) -> None:
        """Record a point at which another thread could have run."""
        site = thread, point.location
        if site not in self._sites:
            if self.index.packages and not is_in_packages(point.module, self.index.packages):
                return
            self._sites[site] = {}
            self._sites_by_module.setdefault(point.module, []).append(site)
            self._unswept.setdefault(point.module, []).append(site)
        self._sites[site][occurrence] = None

    def draw(self, seed: str) -> tuple[list[Preemption], bool]:
        """Return the preemptions of a run, and whether it should also have random delays and faults."""
        if not self._sites:
            return [], True
        rng = random.Random(f"preemptions {seed}")
        if self._unswept and rng.getrandbits(1):
            module = rng.choice(list(self._unswept))
            sites = self._unswept[module]
            site = sites.pop(rng.randrange(len(sites)))
            if not sites:
                del self._unswept[module]
            return [Preemption(*site, min(self._sites[site]))], sum(map(len, self._unswept.values())) > MAX_PURE_SWEEP
        count, has_delays = rng.choice(RUN_KINDS)
        seconds = MAX_PREEMPTION_DELAY if count < MANY else 2 * MAX_PREEMPTION_DELAY / MANY
        count = min(count, 3 + len(self._sites) // 8)
        return [self._draw_one(rng, seconds) for _ in range(count)], has_delays

    def _draw_one(self, rng: random.Random, seconds: float) -> Preemption:
        # Half of the draws choose a module first, so that a large framework does not drown a small module.
        sites = list(self._sites) if rng.getrandbits(1) else rng.choice(list(self._sites_by_module.values()))
        site = rng.choice(sites)
        occurrences = sorted(self._sites[site])
        # Half of the draws favor the first and last occurrence, where initialization and cleanup race.
        candidates = occurrences if rng.getrandbits(1) else [occurrences[0], occurrences[-1]]
        return Preemption(*site, rng.choice(candidates), seconds)
