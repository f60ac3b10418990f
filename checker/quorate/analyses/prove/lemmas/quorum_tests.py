"""Atom templates for the quorum tests in a model's IR, wherever locals, helpers, branches or loops put them."""

import ast
import re
from collections.abc import Iterator
from contextlib import suppress

from quorate.analyses.prove.lemmas.ir_to_python import NoSourceError, PythonWriter, SourceScope, tidy
from quorate.analyses.prove.lemmas.source_atoms import CALL_WEIGHT, MAX_ATOM_LENGTH, make_template, unparse
from quorate.analyses.prove.lemmas.vocabulary import AtomTemplate
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.language.types import IntType, MapType, MessageType, Type

AS_LOWER_BOUND = {"ge": ">=", "gt": ">", "lt": ">=", "le": ">"}
"""The comparison in the atom for `count OP threshold`. It may be the negation, because clauses have both polarities."""
MIRRORED = {"ge": "le", "gt": "lt", "lt": "gt", "le": "ge"}
COMPARED_CELL = re.compile(r"(?<== )m\.(\w+)(?:\[FREE\d+_\])?(?![\w\[(.])|(?<==)m\.(\w+)(?:\[FREE\d+_\])?(?=[,)])")
"""A variable or map entry with which a count compares its elements, as in `one.term == m.term[i]`."""


def quorum_templates(build: ModelBuild, known: list[AtomTemplate]) -> list[AtomTemplate]:
    """Return the quorum tests of the actions, except for those that the `known` templates seem to have already."""
    writer = PythonWriter(build)
    templates: dict[AtomTemplate, None] = {}
    for action in writer.system.actions:
        for node, scope in writer.expressions(action):
            if isinstance(node, ir.Operate) and node.operator in AS_LOWER_BOUND:
                with suppress(NoSourceError):
                    templates |= dict.fromkeys(_templates_of(writer, node, scope))
    covered = {_signature(template) for template in known}
    return [new for new in templates if len(new.text) <= MAX_ATOM_LENGTH and _signature(new) not in covered]


def _signature(template: AtomTemplate) -> tuple[object, ...]:
    return frozenset(re.findall(r"\bm\.\w+", template.text)), len(template.free)


def _templates_of(writer: PythonWriter, comparison: ir.Operate, scope: SourceScope) -> Iterator[AtomTemplate]:
    count, threshold = (tidy(writer.write(operand, scope)) for operand in comparison.arguments)
    operator = comparison.operator
    if _reads_state(writer, threshold):
        count, threshold, operator = threshold, count, MIRRORED[operator]
    # Move constant terms to the threshold: `len(up) + w > n` becomes `len(up) > n - w`.
    while isinstance(count, ast.BinOp) and isinstance(count.op, ast.Add):
        constant, count = sorted((count.left, count.right), key=lambda side: _reads_state(writer, side))
        threshold = ast.BinOp(threshold, ast.Sub(), constant)
    is_count = re.match(r"(\d+ \* )?(len|sum)\(", unparse(count)) is not None
    if not is_count or _reads_state(writer, threshold) or "m." not in unparse(threshold):
        return
    text, free = _with_free_fields(writer, f"{unparse(count)} {AS_LOWER_BOUND[operator]} {unparse(threshold)}", scope)
    yield make_template(text, free, CALL_WEIGHT)
    # A quorum of an earlier term still matters after the term has changed.
    for match in COMPARED_CELL.finditer(text):
        kind = writer.model._meta.variables.get(match[1] or match[2])
        kind = kind.value_type if isinstance(kind, MapType) and "[" in match[0] else kind
        if isinstance(kind, IntType):
            yield make_template(text.replace(match[0], f"FREE{len(free)}_"), {**free, match[0]: kind}, CALL_WEIGHT)


def _reads_state(writer: PythonWriter, node: ast.expr) -> bool:
    text = unparse(node)
    return "FREE" in text or any(name in writer.model._meta.variables for name in re.findall(r"\bm\.(\w+)", text))


def _with_free_fields(writer: PythonWriter, text: str, scope: SourceScope) -> tuple[str, dict[str, Type]]:
    """Return a condition and the types of its free variables. Each field of a message becomes a variable of its own."""
    free = {name: writer.declared_type(domain.type) for name, domain, _ in scope.loops}
    for name, kind in list(free.items()):
        for field, field_type in kind.fields.items() if isinstance(kind, MessageType) else ():
            text = re.sub(rf"{name}\.{field}\b", f"FREE{len(free)}_", text)
            free[f"{name}.{field}"] = field_type
    return text, free
