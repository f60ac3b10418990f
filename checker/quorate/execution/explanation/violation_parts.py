"""The parts of a violation: the conditions that explain it, each with a short name and a test for other states."""

import ast
import enum
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from quorate.execution.expressions.expression_reads import exact_location, find_reads, state_location
from quorate.execution.expressions.expression_text import SourcePrinter, parenthesize_operand
from quorate.execution.expressions.expression_values import (
    NEGATED_OPERATORS,
    Comprehension,
    EvalFailure,
    show_value,
    try_eval,
)
from quorate.language.milestones import MilestoneTemplate, milestone_templates
from quorate.language.model import Model
from quorate.language.types import NodeValue

DERIVED_NAMES = "<derived names>"
"""The key under which a scope records how its parameters and locals were computed from the state."""
MAX_VALUE_CHARS = 16
_NAME = ast.Name("x")


@dataclass(frozen=True)
class ViolationPart:
    """A condition that holds in the violating state. `holds` evaluates it for a model bound to any state.

    `is_named` means that `text` is a phrase or a helper's name, not an expression; `is_declared` that it comes from
    `@milestone`. `terms` are marked in its place: the conditions that it counts, or the values of the cells that it
    compares.
    """

    text: str
    holds: Callable[[Model], bool]
    is_named: bool = False
    is_declared: bool = False
    is_constant: bool = False
    terms: tuple[ViolationPart, ...] = ()


@dataclass(frozen=True)
class Evidence:
    """The parts that decide an expression, and the values of the variables in them, including quantifier witnesses."""

    parts: tuple[ViolationPart, ...] = ()
    witness: Mapping[str, Any] = field(default_factory=dict)

    @staticmethod
    def combine(operands: Iterable[Evidence]) -> Evidence:
        """Join the evidence of several operands. A variable that several of them bind keeps its first value."""
        parts: list[ViolationPart] = []
        witness: dict[str, Any] = {}
        for operand in operands:
            parts += operand.parts
            witness = {**operand.witness, **witness}
        return Evidence(tuple(parts), witness)


def with_derived_names(
    scope: Mapping[str, Any], sources: Mapping[str, ast.expr | None], outer: dict[str, Any]
) -> dict[str, Any]:
    """Return `scope` with a record of the expressions over `outer` that computed its names. None means unknown."""
    derived = {name: (scope[name], source, outer) for name, source in sources.items() if name in scope}
    return {**scope, DERIVED_NAMES: {**scope.get(DERIVED_NAMES, {}), **derived}}


def _scope_at(scope: Mapping[str, Any], view: Model) -> dict[str, Any]:
    """Return a scope as it would be in another state. Quantified variables keep their values."""
    moved = {name: view if isinstance(value, Model) else value for name, value in scope.items()}
    for name, (value, source, outer) in scope.get(DERIVED_NAMES, {}).items():
        # A quantifier may have rebound the name.
        if scope[name] is value:
            moved[name] = EvalFailure("") if source is None else try_eval(source, _scope_at(outer, view))
            if isinstance(moved[name], EvalFailure):
                del moved[name]
    return moved


def _truth(node: ast.expr, scope: dict[str, Any]) -> bool | None:
    value = try_eval(node, scope)
    return None if isinstance(value, EvalFailure) else bool(value)


def condition_part(
    node: ast.expr, scope: dict[str, Any], printer: SourcePrinter, counted: tuple[ViolationPart, ...] = ()
) -> ViolationPart:
    """Return the part that says that a condition has its present truth value."""
    truth = _truth(node, scope)
    phrase = _enum_phrase(node, scope, printer, truth)
    text = phrase or _without_model_names(_condition_text(node, scope, printer, truth), scope, printer)
    has_call = any(isinstance(child, ast.Call) for child in ast.walk(node))
    return ViolationPart(
        text,
        lambda view: truth is not None and _truth(node, _scope_at(scope, view)) is truth,
        is_named=bool(phrase),
        is_constant=not has_call and not any(find_reads(node, scope, printer)),
        terms=counted or _cell_values(node, scope, printer),
    )


def _cell_values(node: ast.expr, scope: dict[str, Any], printer: SourcePrinter) -> tuple[ViolationPart, ...]:
    """Return a part such as "decided[s1] = v1" for each cell that is compared with another cell or with None."""
    if not isinstance(node, ast.Compare):
        return ()
    cells = [side for side in (node.left, *node.comparators) if ast.unparse(side) != "None"]
    values = [try_eval(cell, scope) for cell in cells]
    if not all(exact_location(cell, scope, printer) for cell in cells):
        return ()
    if any(isinstance(value, EvalFailure) or len(show_value(value)) > MAX_VALUE_CHARS for value in values):
        return ()
    templates = (
        MilestoneTemplate((_without_model_names(printer.format(cell), scope, printer), " = ", cell)) for cell in cells
    )
    parts = (_declared_part(template, scope) for template in templates)
    return tuple(replace(part, is_named=False, is_declared=False) for part in parts if part is not None)


def _enum_phrase(node: ast.expr, scope: dict[str, Any], printer: SourcePrinter, truth: bool | None) -> str:
    """Return "s2 is LEADER" if a condition establishes that a node's entry equals an enum constant, otherwise ""."""
    match node:
        case ast.Compare(
            ast.Subscript(slice=index) as entry, [ast.Eq() | ast.Is() | ast.NotEq() | ast.IsNot()], [other]
        ):
            owner, member = try_eval(index, scope), try_eval(other, scope)
            is_equal = truth is isinstance(node.ops[0], ast.Eq | ast.Is)
            is_entry = len(state_location(entry, scope, printer)) == 2 and not state_location(other, scope, printer)
            if is_equal and is_entry and isinstance(owner, NodeValue) and isinstance(member, enum.Enum):
                return f"{show_value(owner)} is {member.name}"
    return ""


def _condition_text(node: ast.expr, scope: dict[str, Any], printer: SourcePrinter, truth: bool | None) -> str:
    """Return the source of a condition if it is true, and of its negation otherwise."""
    if truth:
        return printer.format(node)
    match node:
        case ast.UnaryOp(ast.Not(), operand):
            return printer.format(operand)
        case ast.Compare(left, [operator], [right]):
            opposite = NEGATED_OPERATORS[type(operator)]()
            # Sets are only partially ordered, so the opposite comparison may be false too.
            if _truth(ast.Compare(left, [opposite], [right]), scope):
                symbol = ast.unparse(ast.Compare(_NAME, [opposite], [_NAME]))[1:-1]
                return symbol.join(parenthesize_operand(printer.format(side), node) for side in (left, right))
    return f"not {parenthesize_operand(printer.format(node), ast.UnaryOp(ast.Not(), _NAME))}"


def _without_model_names(text: str, scope: dict[str, Any], printer: SourcePrinter) -> str:
    for name in (name for name, value in scope.items() if isinstance(value, Model)):
        text = re.sub(rf"(?<![\w.]){re.escape(printer.names.get(name, name))}\.", "", text)
    return text


def membership_parts(node: Comprehension, scope: dict[str, Any], printer: SourcePrinter) -> tuple[ViolationPart, ...]:
    """Return a part for each witness that a quantifier takes from a collection in the state."""
    parts = []
    for generator in node.generators:
        collection = generator.iter
        if isinstance(collection, ast.Call) and isinstance(collection.func, ast.Attribute):
            collection = collection.func.value
        if isinstance(generator.target, ast.Name) and state_location(collection, scope, printer):
            name = generator.target.id
            test = ast.Compare(ast.Name(name, ast.Load()), [ast.In()], [generator.iter])
            text = _without_model_names(f"{show_value(scope[name])} in {printer.format(collection)}", scope, printer)
            parts.append(ViolationPart(text, _test_in_scope(test, scope)))
    return tuple(parts)


def _test_in_scope(test: ast.expr, scope: dict[str, Any]) -> Callable[[Model], bool]:
    return lambda view: bool(_truth(test, _scope_at(scope, view)))


def declared_parts(function: Callable[..., Any], evidence: Evidence) -> tuple[ViolationPart, ...]:
    """Return a part for each `@milestone` of a function whose placeholders have values in `evidence`."""
    parts = (_declared_part(template, dict(evidence.witness)) for template in milestone_templates(function))
    return tuple(part for part in parts if part is not None)


def _declared_part(template: MilestoneTemplate, scope: dict[str, Any]) -> ViolationPart | None:
    text = _render(template, scope)
    if text is None:
        return None
    return ViolationPart(
        text, lambda view: _render(template, _scope_at(scope, view)) == text, is_named=True, is_declared=True
    )


def _render(template: MilestoneTemplate, scope: dict[str, Any]) -> str | None:
    values = [piece if isinstance(piece, str) else try_eval(piece, scope) for piece in template.pieces]
    if any(isinstance(value, EvalFailure) for value in values):
        return None
    return "".join(value if isinstance(value, str) else show_value(value) for value in values)


def argument_text(node: ast.expr, scope: dict[str, Any], printer: SourcePrinter) -> str:
    """Return a helper's argument for its name: the source if it depends on the state, and otherwise the value."""
    if any(find_reads(node, scope, printer)):
        return _without_model_names(printer.format(node), scope, printer)
    return show_value(try_eval(node, scope))


def helper_evidence(
    helper: Callable[..., Any], call: ViolationPart, arguments: dict[str, str], bindings: dict[str, str], body: Evidence
) -> Evidence:
    """Return the parts of a helper call that is true: its declared milestones, else the named parts of its body, else
    the call with its `arguments` and the `bindings` of its quantifier, as in `chosen(v=v1, b=0)`."""

    def holds(view: Model) -> bool:
        # The helper may have been true earlier for another witness.
        return call.holds(view) and (not bindings or all(part.holds(view) for part in body.parts))

    def while_true(part: ViolationPart) -> ViolationPart:
        return replace(part, holds=lambda view: holds(view) and part.holds(view))

    if declared := declared_parts(helper, body):
        return Evidence(tuple(map(while_true, declared)))
    if any(part.is_named for part in body.parts) or (not arguments and len(body.parts) > 1):
        return Evidence(body.parts)
    if helper.__name__.startswith("_"):
        return Evidence(body.parts)
    values = ", ".join(f"{name}={value}" for name, value in (arguments | bindings).items())
    return Evidence((ViolationPart(f"{helper.__name__}({values})", holds, is_named=True),))
