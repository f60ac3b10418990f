"""The warning for a Map that is used like a dict (Q913)."""

from typing import Any

from quorate.compiler.compile_error import source_order
from quorate.data.errors import Diagnostic, Span
from quorate.language.objects.findings import ObjectFindings


def object_warnings(model: Any) -> tuple[Diagnostic, ...]:
    """Return the warnings for the code that has been compiled so far, including that of abstract models."""
    findings: ObjectFindings = model._object_findings
    of_abstract = {item for other in findings.abstract_models.values() for item in object_warnings(other)}
    # The user cannot edit generated code, whose path is in angle brackets.
    own = {_length_warning(span, count) for span, count in findings.constant_lengths if span.path[0] != "<"}
    return tuple(sorted(of_abstract | own, key=source_order))


def _length_warning(mapping: Span, count: str) -> Diagnostic:
    name = mapping.text()
    message = f"len({name}) in line {mapping.line} is constant: a Map has every key, even one without a value"
    hint = f"write sum({count} for v in {name}.values()); to count all keys, take len() of their type"
    return Diagnostic("Q913", message, mapping, hint, "warning")
