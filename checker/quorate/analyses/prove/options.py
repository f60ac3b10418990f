"""The options of a proof."""

import math
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.prove import defaults
from quorate.host.processes import default_workers
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.types.base import UNSET, Unset


@dataclass(frozen=True, kw_only=True)
class ProofOptions:
    """The arguments of `prove` that its stages share."""

    lemmas: Sequence[Property] | None = None
    unbounded: Sequence[str] = ()
    for_any: Sequence[str] = ()
    k: int = 1
    query_time: float = defaults.QUERY_SECONDS
    max_time: float | None = None
    workers: int = 1
    explore_time: float = defaults.EXPLORE_SECONDS
    lemma_time: float = 0.0
    stall_time: float = math.inf
    """The part of `lemma_time` that inference may use without progress."""
    diagnosis_time: float = defaults.DIAGNOSIS_SECONDS
    liveness_time: float = 0.0
    on_progress: Callable[[str], None] = lambda line: None
    tests_lemmas: bool = False
    """Whether a search tests the written lemmas once a query has failed."""
    on_failed_query: Callable[[], None] = lambda: None
    """Called before an unproved obligation is retried. It may raise an exception to abandon the attempt."""
    false_lemmas: frozenset[str] = frozenset()
    """The names of the lemmas that were dropped, because a search has violated them."""
    stops_at_false_lemma: bool = False
    """Whether to skip the proof at one size if a required proof fails without a false lemma, and covering applies."""
    needs_every_goal: bool = False
    """Whether to discard a parameterized proof of only some goals, which saves its validation."""
    searched: Collection[str] = ()
    """The properties that the caller searches at the given values, which the cross-check then leaves to it."""
    suggests_assumption: bool = True


def resolve_options(
    model: Model,
    *,
    generalize: bool,
    assignments: Sequence[str] = (),
    for_any: Sequence[str] = (),
    max_time: float | None = None,
    workers: int | None = None,
    lemma_time: float | Unset | None = UNSET,
    liveness_time: float | Unset = UNSET,
    on_progress: Callable[[str], None] | None = None,
    **others: Any,
) -> ProofOptions:
    """Fill in unset arguments of `prove`. `generalize` selects the command's defaults for its `-p` `assignments`."""
    if generalize and not for_any:
        for_any = defaults.free_parameters(model, assignments)
    if isinstance(liveness_time, Unset):
        liveness_time = defaults.LIVENESS_SECONDS if generalize else 0.0
    if isinstance(lemma_time, Unset):
        lemma_time = None if generalize else 0.0
    may_stall = lemma_time is None and max_time is None
    if lemma_time is None:
        lemma_time = defaults.lemma_seconds(max_time)
    return ProofOptions(
        for_any=for_any,
        max_time=max_time,
        workers=workers or default_workers(),
        lemma_time=lemma_time,
        stall_time=defaults.STALL_SECONDS if may_stall else math.inf,
        liveness_time=liveness_time,
        on_progress=on_progress or (lambda line: None),
        tests_lemmas=generalize or lemma_time > 0,
        **others,
    )
