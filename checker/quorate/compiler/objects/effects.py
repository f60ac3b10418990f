"""The results of the provenance analysis: a compile limit for each doubt, and the effects of a step on objects."""

from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.objects.aliases import TooManyAliasesError
from quorate.compiler.objects.marks import ObjectMarks, SourceNode
from quorate.compiler.objects.paths import Path, PathKey
from quorate.compiler.objects.provenance import Provenance
from quorate.data.errors import Span
from quorate.language.objects.cells import Cell, SharedCells, types_along
from quorate.language.objects.findings import ObjectEffects
from quorate.language.types import RecordType


def analyze_objects(
    model: Any, part: ir.ActionIR | ir.PropertyIR, marks: ObjectMarks, start: SourceNode
) -> tuple[ObjectEffects, list[CompileError]]:
    """Return the effects of an action or a property, and the errors that leave it to CPython."""
    if isinstance(part, ir.PropertyIR) and not marks.has_local_writes:
        # Without a write, no copy can become stale.
        return ObjectEffects(), []
    try:
        analysis = Provenance(model, part, marks, start)
    except TooManyAliasesError as error:
        return ObjectEffects(), [_too_many_aliases_error(*error.args)]
    errors = [_unknown_origin_error(analysis.writes[number].source.span) for number in analysis.unexplained_writes]
    for doubt in analysis.tracker.doubts:
        errors.append(_doubt_error(doubt.link.span, analysis.writes[doubt.write].source.span))
    shared = set()
    moved = set()
    for alias in analysis.final_aliases:
        for place, other in ((alias.one, alias.other), (alias.other, alias.one)):
            kinds = place[0].kind, other[0].kind
            if kinds == ("variable", "former"):
                moved.add((_cell(analysis, other), _cell(analysis, place)))
            elif kinds in (("variable", "variable"), ("variable", "constant")):
                other_cell = _cell(analysis, other) if other[0].kind == "variable" else None
                shared.add(SharedCells(_cell(analysis, place), other_cell, alias.link.span))
    changed = {write.changed: write.source for write in reversed(analysis.writes.values()) if write.changed}
    effects = ObjectEffects(
        tuple(sorted(shared, key=lambda item: (_position(item.span), repr(item)))),
        tuple((cell, source.span) for cell, source in reversed(changed.items())),
        tuple(sorted(moved, key=repr)),
    )
    return effects, sorted(errors, key=lambda error: (_position(error.diagnostic.span), error.diagnostic.message))


def _position(span: Span | None) -> tuple[str, int, int]:
    return ("", 0, 0) if span is None else (span.path, span.line, span.column)


def _cell(analysis: Provenance, path: Path) -> Cell:
    """Return the cell of a path that starts at a variable."""
    cell: Cell = (analysis.variable_names[path[0].number],)
    for step in path[1:]:
        owners = types_along(analysis.model._meta.variables, cell)[-1]
        names = [name for kind in owners if isinstance(kind, RecordType) for name in kind.fields]
        is_tuple_item = isinstance(step, PathKey) and step.kind == "constant" and 0 <= step.value < len(names)
        cell += (step if isinstance(step, str) else names[step.value] if is_tuple_item else None,)
    return cell


def _doubt_error(origin: Span, write: Span) -> CompileError:
    message = f"this may change an object that has a second name from line {origin.line}, which is used later"
    hint = f"copy the object in line {origin.line} with list(), set() or deepcopy(), or make the change first"
    return CompileError("Q509", message, write, hint, is_limit=True)


def _too_many_aliases_error(span: Span) -> CompileError:
    message = "this value holds too many references to the same objects"
    return CompileError("Q509", message, span, "use fewer levels of nesting", is_limit=True)


def _unknown_origin_error(write: Span) -> CompileError:
    message = "the compiler cannot tell whether this changes an object that an earlier expression has returned"
    return CompileError("Q509", message, write, "make the change before that expression", is_limit=True)
