"""A search that has outgrown the memory, and goes on in files by itself."""

from __future__ import annotations

import itertools
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.verdict import Inconclusive, Verdict

if TYPE_CHECKING:
    from quorate.language.properties.base import Property
    from quorate_reports.commands.check.options import CheckOptions


def has_outgrown(verdict: Verdict, asked: Iterable[Property], options: CheckOptions) -> bool:
    """True if a search ended since memory did, and files can do its work. A limit on memory is kept; and a search that
    has little time would come less far in files, where it begins again."""
    if not isinstance(verdict, Inconclusive) or verdict.cause != "memory":
        return False
    needs_memory = options.audit or options.along is not None or any(one.is_temporal for one in asked)
    is_limited = options.max_memory is not None or options.max_time is not None
    return not (needs_memory or is_limited or options.store is not None)


def new_folder(beside: Path) -> Path:
    """A folder for its levels that is not there yet."""
    names = itertools.chain(["levels"], (f"levels-{number}" for number in itertools.count(2)))
    return next(beside / name for name in names if not (beside / name).exists())
