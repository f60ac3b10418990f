"""The consequence of each doubt: a warning for the two documented copies, and a compile limit for anything else."""

from __future__ import annotations

from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.objects.aliases import Doubt, TooManyAliasesError
from quorate.compiler.objects.marks import ObjectMarks, SourceNode
from quorate.compiler.objects.paths import Path, PathKey
from quorate.compiler.objects.provenance import Provenance
from quorate.data.errors import Span
from quorate.language.objects.cells import Cell, SharedCells, declared_type, types_along
from quorate.language.objects.findings import DEEP_COPY, MissedWrite, ObjectEffects, shallow_copier
from quorate.language.types import RecordType
from quorate.language.types.python_classes import is_mutable_class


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
    missed = []
    errors = [_unknown_origin_error(analysis.writes[number].source.span) for number in analysis.unexplained_writes]
    for doubt in analysis.tracker.doubts:
        if _is_documented(analysis, doubt):
            missed.append(_missed_write(analysis, doubt))
        else:
            errors.append(_doubt_error(doubt.link.source.span, analysis.writes[doubt.write].source.span))
    shared = {
        SharedCells(_cell(analysis, one), _cell(analysis, other), link.source.span)
        for one, other, link in analysis.shared
    }
    changed = {write.changed: write.source for write in reversed(analysis.writes.values()) if write.changed}
    effects = ObjectEffects(
        tuple(sorted(set(missed), key=lambda item: (_position(item.origin), _position(item.write), repr(item)))),
        tuple(sorted(shared, key=lambda item: (_position(item.span), repr(item)))),
        tuple((cell, source.span) for cell, source in reversed(changed.items())),
    )
    return effects, sorted(errors, key=lambda error: (_position(error.diagnostic.span), error.diagnostic.message))


def _position(span: Span | None) -> tuple[str, int, int]:
    return ("", 0, 0) if span is None else (span.path, span.line, span.column)


def _is_documented(analysis: Provenance, doubt: Doubt) -> bool:
    """Return True for the snapshot of a collection or a record of the state, and for a stored copy of one."""
    write = analysis.writes[doubt.write]
    if write.root.kind == "local":
        return doubt.link.holder.kind == "variable"
    if write.changed is None:
        # Only an iterator can miss the assignment of a whole variable.
        return True
    # Every name of a mutable dataclass follows its object, so such a copy has no documented meaning.
    shared_objects = types_along(analysis.model._meta.variables, write.changed)[doubt.depth - 1 :]
    classes = (getattr(kind, "python_class", None) for kinds in shared_objects for kind in kinds)
    return not any(map(is_mutable_class, classes))


def _missed_write(analysis: Provenance, doubt: Doubt) -> MissedWrite:
    link = doubt.link
    write = analysis.writes[doubt.write]
    name = analysis.marks.names.get(link.holder.number, "") if link.holder.kind == "local" else ""
    is_loop = link.holder.kind == "iterator" or link.source.is_loop
    if write.root.kind == "local":
        copier = shallow_copier(write.local_type) if write.local_type is not None else DEEP_COPY
    elif write.changed is not None and doubt.depth == len(write.changed) and link.is_whole:
        copier = shallow_copier(declared_type(analysis.model._meta.variables, write.changed))
    else:
        copier = DEEP_COPY
    if link.holder.kind == "variable":
        return MissedWrite("store", "", link.source.span, write.source.span, copier)
    return MissedWrite("loop" if is_loop else "local", name, link.source.span, write.source.span, copier)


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
    hint = f"copy the object in line {origin.line}, or make the change before that line"
    return CompileError("Q509", message, write, hint, is_limit=True)


def _too_many_aliases_error(span: Span) -> CompileError:
    message = "this value holds too many references to the same objects"
    return CompileError("Q509", message, span, "use fewer levels of nesting", is_limit=True)


def _unknown_origin_error(write: Span) -> CompileError:
    message = "the compiler cannot tell whether this changes an object that an earlier expression has returned"
    return CompileError("Q509", message, write, "make the change before that expression", is_limit=True)
