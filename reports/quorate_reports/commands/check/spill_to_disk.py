"""Automatic fallback to a disk-based search when the in-memory search runs out of memory."""

import itertools
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.verdict import Inconclusive, Verdict

if TYPE_CHECKING:
    from quorate.compiler.build import ModelBuild
    from quorate.language.properties.base import Property
    from quorate_reports.commands.check.options import CheckOptions


def should_spill(verdict: Verdict, properties: Iterable[Property], options: CheckOptions) -> bool:
    """Return True if the search ran out of memory and a disk-based search can take over. An explicit memory limit is
    respected, and under a time limit a restart on disk would explore fewer states."""
    if not isinstance(verdict, Inconclusive) or verdict.cause != "memory":
        return False
    needs_memory = options.audit or options.reduce or options.along is not None or options.strategy == "cover"
    needs_memory = needs_memory or any(prop.is_temporal for prop in properties)
    is_limited = options.max_memory is not None or options.max_time is not None
    return not (needs_memory or is_limited or options.store is not None)


def can_run_on_disk(build: ModelBuild, selected: Sequence[Property], options: CheckOptions) -> bool:
    """Return True if the model has no code that a disk-based search refuses."""
    if build.fallback(selected) is not None:
        return False
    return not options.deadlock or not any(action.picks for action in build.system(selected).actions)


def unused_store_folder(parent: Path) -> Path:
    """Return a path in `parent` for a new on-disk state store: the first unused of `levels`, `levels-2`, ..."""
    names = itertools.chain(["levels"], (f"levels-{number}" for number in itertools.count(2)))
    return next(parent / name for name in names if not (parent / name).exists())
