"""The options of a proof."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from quorate.language.properties.base import Property


@dataclass(frozen=True, kw_only=True)
class ProofOptions:
    """The arguments of `prove` that its stages share."""

    lemmas: Sequence[Property] | None
    unbounded: Sequence[str]
    for_any: Sequence[str]
    k: int
    query_time: float
    max_time: float | None
    workers: int
    explore_time: float
    lemma_time: float
    stall_time: float
    """The part of `lemma_time` that inference may use without progress."""
    diagnosis_time: float
    on_progress: Callable[[str], None]
    suggests_assumption: bool = True
