"""The checkpoint of a disk search after a complete BFS level, and its JSON form, which later releases must read.

Actions and properties are numbered as in `compute_resume_key`. Site numbers may change between releases, so per-site
counts are stored under a stable key: the site's kind and its rank among the source spans of that kind.
"""

from dataclasses import dataclass, field
from typing import Any

from quorate.analyses.disk_search.sorted_arrays import PackedState
from quorate.analyses.disk_search.tasks import StateFinding, StateSegment
from quorate.codegen.coverage import SITES_PER_WORD, CoveragePlan, decode_coverage
from quorate.compiler import ir
from quorate.data.errors import QuorateError, Span
from quorate.search.results import Violation

BOTH_OUTCOMES_SEEN = 3
"""The coverage bits for a condition that the checkpoint lacks. Setting both suppresses any finding about it."""


@dataclass
class Checkpoint:
    """The state of a disk search after a complete BFS level.

    `old` is the visited set: files that together hold all states of `levels`. `counters` are the arrays of
    `ThreadCounters`, and `coverage` belongs to the properties. `violations` and `witnesses` include their zero-based
    level. `has_symmetry` is false if symmetry reduction was abandoned. `paths` caches the reconstructed traces.
    """

    levels: list[list[StateSegment]] = field(default_factory=list)
    old: list[list[StateSegment]] = field(default_factory=list)
    counters: list[list[int]] = field(default_factory=list)
    coverage: list[int] = field(default_factory=list)
    variation: list[int] = field(default_factory=list)
    terminal: int = 0
    expanded: int = 0
    watched: list[int] = field(default_factory=list)
    violations: list[tuple[int, StateFinding]] = field(default_factory=list)
    witnesses: dict[int, tuple[int, PackedState]] = field(default_factory=dict)
    is_over: bool = False
    has_symmetry: bool = True
    paths: dict[str, list[PackedState]] = field(default_factory=dict)
    seconds: float = 0.0

    @property
    def file_names(self) -> set[str]:
        return {part.name for parts in (*self.levels, *self.old) for part in parts}


class CheckpointCodec:
    """A converter between checkpoints and JSON data, which maps site numbers to stable keys."""

    def __init__(self, system: ir.System, plans: tuple[CoveragePlan, ...]) -> None:
        self.system, self.plans = system, plans
        spans: dict[str, dict[Span, int]] = {}
        self.site_keys: list[str] = []
        self.sites: dict[str, int] = {}
        senders = {
            site: action.name for action, plan in zip(system.actions, plans, strict=False) for site in plan.sends
        }
        for number, site in enumerate(system.sites):
            # A helper is inlined at every call, but all its copies share one key. Only sends count by action.
            kind = f"{site.kind} in {senders[number]}" if number in senders else site.kind
            ranks = spans.setdefault(kind, {})
            self.site_keys.append(f"{kind} {ranks.setdefault(site.span, len(ranks))}")
            self.sites.setdefault(self.site_keys[-1], number)

    def to_data(self, checkpoint: Checkpoint) -> dict[str, Any]:
        counts, cuts, dropped, action_words = checkpoint.counters
        words = [*action_words, *checkpoint.coverage[len(action_words) :]]
        coverage: dict[str, int] = {}
        for site, first, second in decode_coverage(self.plans, words):
            key = self.site_keys[site]
            coverage[key] = coverage.get(key, 0) | first | second << 1
        cuts_by_key: dict[str, int] = {}
        for key, count in zip(self.site_keys, cuts, strict=True):
            if count:
                cuts_by_key[key] = cuts_by_key.get(key, 0) + count
        return {
            "levels": [list(map(_segment_to_data, parts)) for parts in checkpoint.levels],
            "old": [list(map(_segment_to_data, parts)) for parts in checkpoint.old],
            "steps": list(zip(counts[::2], counts[1::2], strict=True)),
            "cuts": cuts_by_key,
            "dropped": dropped,
            "coverage": coverage,
            "variation": checkpoint.variation,
            "terminal": checkpoint.terminal,
            "expanded": checkpoint.expanded,
            "watched": checkpoint.watched,
            "violations": [self._violation_to_data(level, finding) for level, finding in checkpoint.violations],
            "witnesses": [[number, *witness] for number, witness in checkpoint.witnesses.items()],
            "is_over": checkpoint.is_over,
            "has_symmetry": checkpoint.has_symmetry,
            "paths": checkpoint.paths,
            "seconds": checkpoint.seconds,
        }

    def from_data(self, data: dict[str, Any]) -> Checkpoint:
        """Restore a checkpoint. Raises QuorateError if the data refers to a site that this model does not have."""
        cuts = [0] * len(self.system.sites)
        for key, count in data["cuts"].items():
            cuts[self._site_for_key(key)] = count
        coverage = self._coverage_words(data["coverage"])
        action_words = sum(plan.words for plan in self.plans[: len(self.system.actions)])
        counts = [count for pair in data["steps"] for count in pair]
        return Checkpoint(
            levels=[[_segment_from_data(part) for part in parts] for parts in data["levels"]],
            old=[[_segment_from_data(part) for part in parts] for parts in data["old"]],
            counters=[counts, cuts, data["dropped"], coverage[:action_words]],
            coverage=coverage,
            variation=data["variation"],
            terminal=data["terminal"],
            expanded=data["expanded"],
            watched=data["watched"],
            violations=[self._violation_from_data(entry) for entry in data["violations"]],
            witnesses={number: (level, tuple(state)) for number, level, state in data["witnesses"]},
            is_over=data["is_over"],
            has_symmetry=data["has_symmetry"],
            paths={name: list(map(tuple, path)) for name, path in data["paths"].items()},
            seconds=data["seconds"],
        )

    def _coverage_words(self, bits_by_key: dict[str, int]) -> list[int]:
        """Pack the stored coverage bits into the word layout of `quorate.codegen.coverage`."""
        words = [0] * sum(plan.words for plan in self.plans)
        for plan in self.plans:
            for number, site in enumerate(plan.sites):
                bits = bits_by_key.get(self.site_keys[site], BOTH_OUTCOMES_SEEN)
                words[plan.first_word + number // SITES_PER_WORD] |= bits << 2 * (number % SITES_PER_WORD)
        return words

    def _site_for_key(self, key: str) -> int:
        if key not in self.sites:
            raise QuorateError(
                "the stored search is incompatible with this version of Quorate", hint="name a new folder"
            )
        return self.sites[key]

    def _violation_to_data(self, level: int, finding: StateFinding) -> dict[str, Any]:
        violation = finding.what
        return {
            "level": level,
            "state": finding.state,
            "kind": violation.kind,
            "property": violation.property,
            "action": violation.action,
            "successor": violation.successor,
            "place": None if violation.site is None else self.site_keys[violation.site],
        }

    def _violation_from_data(self, data: dict[str, Any]) -> tuple[int, StateFinding]:
        successor, key = data["successor"], data["place"]
        violation = Violation(
            data["kind"],
            0,
            data["property"],
            data["action"],
            None if successor is None else tuple(successor),
            None if key is None else self._site_for_key(key),
        )
        return data["level"], StateFinding(tuple(data["state"]), violation)


def _segment_to_data(segment: StateSegment) -> list[Any]:
    return [segment.name, segment.count, segment.blocks, segment.size, segment.first, segment.last]


def _segment_from_data(data: list[Any]) -> StateSegment:
    name, count, blocks, size, first, last = data
    return StateSegment(name, count, blocks, size, tuple(first), tuple(last))
