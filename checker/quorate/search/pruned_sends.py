"""The rule that a search is inconclusive if a capacity prunes every step that reaches some send.

Such a search has never explored that branch of its action, so a pass would say nothing about it. Each action counts
separately, because one helper often makes all the sends of a model.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from quorate.codegen.coverage import CoveragePlan, decode_coverage
from quorate.compiler import ir
from quorate.data.errors import Span
from quorate.data.reasons.inconclusive import SendAlwaysPruned
from quorate.language.capacity_bounds import capacity_bounds, larger_capacities
from quorate.language.model import Model
from quorate.language.transform.generated_steps import step_label


class SendCoverage(NamedTuple):
    """Whether some step of an `action` that reached the send at `span` was taken, and whether a capacity pruned one."""

    action: str
    span: Span
    is_taken: bool
    is_pruned: bool


def decode_sends(system: ir.System, plans: Sequence[CoveragePlan], words: list[int]) -> Iterator[SendCoverage]:
    """Yield the coverage of each send site, from the coverage `words` of a search."""
    for action, plan in zip(system.actions, plans, strict=False):
        for site, is_taken, is_pruned in decode_coverage((plan,), words):
            if site in plan.sends:
                yield SendCoverage(action.name, system.sites[site].span, is_taken, is_pruned)


def find_pruned_start(model: Model, initial_cuts: Container[Span]) -> SendAlwaysPruned | None:
    """Return the bound of an unbounded network if it has pruned an initial state, which the author has not excluded."""
    for name, span in capacity_bounds(model).items():
        if span in initial_cuts and getattr(model._declared[name], "_is_unbounded", False):
            return SendAlwaysPruned(None, _location(span), larger_capacities(model))
    return None


def find_always_pruned_send(model: Model, coverage: Iterable[SendCoverage]) -> SendAlwaysPruned | None:
    """Return the first send that a complete search has reached only in pruned steps. A send may have many entries."""
    sends = list(coverage)
    taken = {(send.action, send.span) for send in sends if send.is_taken}
    missed = [send for send in sends if send.is_pruned and (send.action, send.span) not in taken]
    if not missed:
        return None
    first = min(missed, key=lambda send: (send.span.path, send.span.line, send.action))
    return SendAlwaysPruned(step_label(model, first.action), _location(first.span), larger_capacities(model))


def _location(span: Span) -> str:
    return f"{Path(span.path).name}:{span.line}"
