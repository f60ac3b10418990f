"""The warning for code whose result depends on the order in which a set of the state yields symmetric nodes.

A search tries only ascending order, whereas two equal Python sets can have different orders.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.check_declarations import declaration_span
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import Diagnostic, Span
from quorate.data.reasons.symmetry import SYMMETRIC_REWRITES, SymmetryBreak
from quorate.language.types import BagType, SetType
from quorate.search.symmetry.reduction import CAN_USE_SMT, EARLY_SMT_STEPS

if TYPE_CHECKING:
    from quorate.search.symmetry.static_check import ModelPart

PICKING_KINDS = ("lists in order", "ends early", "keeps", "same place")


def tie_break_warnings(build: ModelBuild, system: ir.System, interrupted: Callable[[], bool]) -> Iterator[Diagnostic]:
    """Yield a warning for each pick from a set, unless z3 quickly proves that all candidates have the same effect."""
    parts = _parts_with_set_loops(system)
    if not parts:
        return
    # Imported lazily, because many models have no such loop.
    from quorate.search.symmetry.smt_check_cache import drop_provable_asymmetries
    from quorate.search.symmetry.static_check import find_causes, first_span

    for part in parts:
        for node, how, cause in find_causes(part, system):
            if how not in PICKING_KINDS or node.n == 1 or not _is_set_loop(cause):
                continue
            suspects = {node: {part: SymmetryBreak(part.name, node.describe(), how)}}
            if CAN_USE_SMT:
                suspects = drop_provable_asymmetries(system, build.cache_dir, suspects, EARLY_SMT_STEPS, interrupted)
            if suspects[node]:
                yield _warning(part, first_span(cause, system) or declaration_span(build.model, part.name))


def _parts_with_set_loops(system: ir.System) -> list[ModelPart]:
    predicates = [condition for prop in system.temporal for condition in prop.conditions]
    parts: list[ModelPart] = [*system.actions, *system.constraints, *system.properties, *predicates]
    return [part for part in parts if any(map(_is_set_loop, walk_ir(part)))]


def _is_set_loop(node: Any) -> bool:
    """Return True for a `for` statement or a list comprehension over a set, a bag or a network."""
    match node:
        case ir.For():
            return _is_unordered(node.domain)
        case ir.Fold(kind="seq"):
            return any(_is_unordered(loop.domain) for loop in node.loops)
    return False


def _is_unordered(domain: ir.Domain) -> bool:
    return isinstance(domain, ir.Elements) and isinstance(domain.container.type, SetType | BagType)


def _warning(part: ModelPart, span: Span | None) -> Diagnostic:
    location = part.name if span is None else f"{Path(span.path).name}:{span.line}"
    message = f"the verdict may rest on a tie-break in {location}, where the search tries only one order of a set"
    hint = SYMMETRIC_REWRITES["picks one"] if isinstance(part, ir.ActionIR) else "test every candidate with all(...)"
    return Diagnostic("Q914", message, span, hint, "warning")
