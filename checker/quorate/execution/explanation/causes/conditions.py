"""The conditions behind a property's value, as the user wrote them, and their lines in an explanation."""

import ast
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from itertools import chain, islice
from typing import Any

from quorate.data.trace import DETAIL_PREFIX, SequencePosition, StatePath
from quorate.execution.explanation.causes.differences import differing_cells
from quorate.execution.expressions.expression_reads import exact_location, find_reads, state_location
from quorate.execution.expressions.expression_text import SourcePrinter, parenthesize_operand
from quorate.execution.expressions.expression_values import EvalFailure, show_value, try_eval
from quorate.language.types import Compound, NodeValue

Bindings = tuple[tuple[str, str], ...]
POSITIVE_OPERATORS: dict[type[ast.cmpop], str] = {ast.NotEq: "==", ast.IsNot: "is", ast.NotIn: "in"}
MAX_OPERAND_CHARS = 100
MAX_DIFFERING_CELLS = 16
"""An explanation lists fewer values than this, and dating each of them takes a pass over the trace."""
_COMPARISON = ast.Compare(ast.Name("x"), [], [])


@dataclass(frozen=True)
class WrittenCondition:
    """A condition in the user's names, with its `outcome`, such as "is false".

    `bindings` are the loop variables around it, `operands` the computed values in it, and `reads` the cells that its
    source names, of which it `compared` some directly. `is_trivial` marks a test such as `i != j`, whose value the
    bindings already show.
    """

    text: str
    outcome: str
    bindings: Bindings = ()
    operands: Bindings = ()
    reads: tuple[StatePath, ...] = ()
    compared: tuple[StatePath, ...] = ()
    is_trivial: bool = False
    differing: tuple[StatePath, ...] = ()
    """The cells in which two compared maps, records, sequences or sets differ."""
    positions: tuple[SequencePosition, ...] = ()


def written_condition(node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> WrittenCondition:
    """Describe a condition that is not explained by its parts, without a double negative."""
    while isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
        node = node.operand
    value = try_eval(node, env)
    text = printer.as_written(node)
    outcome = describe_outcome(value)
    sides = [node.left, *node.comparators] if isinstance(node, ast.Compare) else []
    match node:
        case ast.Compare(ops=[operator]) if value is False and type(operator) in POSITIVE_OPERATORS:
            left, right = (parenthesize_operand(printer.as_written(side), node) for side in sides)
            text = f"{left} {POSITIVE_OPERATORS[type(operator)]} {right}"
            outcome = "is true"
        case ast.Compare(subject, [ast.Is()], [ast.Constant(None)]) if value is False:
            text = f"{parenthesize_operand(printer.as_written(subject), node)} is not None"
            outcome = "is true"
    bound = dict(printer.bindings)
    is_trivial = bool(sides) and all(
        printer.as_written(side) in bound and isinstance(try_eval(side, env), NodeValue) for side in sides
    )
    return WrittenCondition(
        text,
        outcome,
        printer.bindings,
        operands=tuple(dict(_operands(node, sides, env, printer)).items()),
        reads=tuple(find_reads(node, env, printer)),
        compared=tuple(filter(None, (exact_location(side, env, printer) for side in _outer_sides(node)))),
        is_trivial=is_trivial,
        differing=tuple(islice(differing_cells(node, env, printer), MAX_DIFFERING_CELLS)),
        positions=tuple(_sequence_positions(node, env, printer)),
    )


def _sequence_positions(node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> Iterator[SequencePosition]:
    """Yield the places at which a condition indexes or slices one cell of the state by another."""
    for subscript in (part for part in ast.walk(node) if isinstance(part, ast.Subscript)):
        key = subscript.slice
        ends = (key.lower, key.upper) if isinstance(key, ast.Slice) else (key,)
        for term, offset in chain.from_iterable(map(_terms_with_offsets, filter(None, ends))):
            sequence, index = (exact_location(part, env, printer) for part in (subscript.value, term))
            if sequence and index:
                yield SequencePosition(sequence, index, offset, is_slice=isinstance(key, ast.Slice))


def _terms_with_offsets(index: ast.expr) -> list[tuple[ast.expr, int]]:
    """Return the values that an index may have: `min(a, b) - 1` is `a` or `b`, each with the offset -1."""
    match index:
        case ast.BinOp(left, ast.Add() | ast.Sub() as operator, ast.Constant(int(number))):
            shift = number if isinstance(operator, ast.Add) else -number
            return [(term, offset + shift) for term, offset in _terms_with_offsets(left)]
        case ast.Call(ast.Name("min" | "max"), arguments):
            return [pair for argument in arguments for pair in _terms_with_offsets(argument)]
    return [(index, 0)]


def _outer_sides(node: ast.expr) -> Iterator[ast.expr]:
    """Yield a condition and the operands of its operators, except those that use its own loop variables."""
    yield node
    for part in ast.walk(node):
        for side in ast.iter_child_nodes(part) if isinstance(part, ast.Compare | ast.BinOp) else ():
            if isinstance(side, ast.expr) and _names(side, ast.Load).isdisjoint(_names(node, ast.Store)):
                yield side


def _names(node: ast.expr, context: type[ast.expr_context]) -> set[str]:
    return {name.id for name in ast.walk(node) if isinstance(name, ast.Name) and isinstance(name.ctx, context)}


def describe_outcome(value: Any) -> str:
    if isinstance(value, EvalFailure):
        return f"fails: {value.message}"
    if isinstance(value, Collection):
        return "is not empty" if value else "is empty"
    return "is true" if value else "is false"


def _operands(
    node: ast.expr, sides: Sequence[ast.expr], env: dict[str, Any], printer: SourcePrinter
) -> Iterator[tuple[str, str]]:
    """Yield the locals and the sides of a comparison whose values are neither in the state nor in the heading."""
    inner = _names(node, ast.Store)
    names = [name for name in ast.walk(node) if isinstance(name, ast.Name) and name.id not in inner]
    indices = [part.slice for part in ast.walk(node) if isinstance(part, ast.Subscript)]
    calls = [index for index in indices if isinstance(index, ast.Call) and not inner]
    for operand in (*names, *calls, *(sides or [node])):
        text = parenthesize_operand(printer.as_written(operand), _COMPARISON)
        value = try_eval(operand, env)
        is_in_heading = text.partition(".")[0] in dict(printer.bindings) and re.fullmatch(r"[\w.']+", text)
        if is_in_heading or not _is_data(value) or (operand is node and isinstance(value, bool)):
            continue
        shown = show_value(value)
        if text in printer.aliases:
            yield text, printer.aliases[text]
        elif text in printer.definitions and len(printer.definitions[text] + shown) <= MAX_OPERAND_CHARS:
            yield text, " = ".join(dict.fromkeys((printer.definitions[text], shown)))
        elif (
            not _is_evident(operand, env, printer)
            and shown != text.rpartition(".")[2]
            and len(shown) + len(text) <= MAX_OPERAND_CHARS
        ):
            yield text, shown


def _is_evident(node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> bool:
    """Return True for a literal, a cell, or the length or a copy of a value that has its own line."""
    match node:
        case ast.Constant() | ast.Tuple() | ast.List() | ast.Set():
            return True
        case ast.Call(ast.Name("len" | "list" | "set" | "tuple"), [argument]):
            return isinstance(argument, ast.Name) or _is_evident(argument, env, printer)
    return bool(state_location(node, env, printer))


def _is_data(value: Any) -> bool:
    return value is None or isinstance(value, int | Enum | NodeValue | Compound | list | tuple | set | frozenset | dict)


def condition_lines(conditions: Sequence[WrittenCondition]) -> tuple[Bindings, list[str]]:
    """Return the bindings that all conditions share, and a line for each condition and each of its operands."""
    conditions = [each for each in conditions if not _is_implied(each, conditions)] or conditions
    shared = tuple(pair for pair in conditions[0].bindings if all(pair in each.bindings for each in conditions))
    lines: list[str] = []
    for condition in dict.fromkeys(replace(each, reads=(), compared=(), differing=()) for each in conditions):
        own = format_bindings(tuple(pair for pair in condition.bindings if pair not in shared))
        lines.append(f"{condition.text}  {condition.outcome}".rstrip() + (own if condition.outcome else ""))
        operands = [f"{DETAIL_PREFIX}where {name} = {value}" for name, value in condition.operands if name != value]
        lines += (line for line in operands if line not in lines)
    # In `for row in table.values() for entry in row.values()`, the cell of `entry` also identifies `row`.
    words = re.findall(r"\w+", " ".join(lines))
    containers = [name for name, value in shared if any(other.startswith(f"{value}[") for _, other in shared)]
    return tuple(pair for pair in shared if pair[0] in words or pair[0] not in containers), lines


def format_bindings(bindings: Bindings) -> str:
    return " for " + ", ".join(f"{name} = {value}" for name, value in bindings) if bindings else ""


def _is_implied(condition: WrittenCondition, conditions: Sequence[WrittenCondition]) -> bool:
    """Return True for a trivial test, and for a test against None that only guards another condition."""
    subject, is_test, _ = condition.text.partition(" is not None")
    uses = (other.text for other in conditions if not other.text.endswith(" None"))
    return condition.is_trivial or (bool(is_test) and any(subject in text for text in uses))
