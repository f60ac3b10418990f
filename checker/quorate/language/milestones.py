"""The `milestone` decorator, which names a part of a violation in traces and diagrams."""

import ast
import builtins
import string
import types
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.properties.base import Property

ATTRIBUTE = "_quorate_milestones"
USAGE_HINT = 'write `@milestone("{v} chosen in ballot {b}")` above a helper method or a property'


@dataclass(frozen=True)
class MilestoneTemplate:
    """A parsed milestone text: literal pieces and the expressions between them."""

    pieces: tuple[str | ast.expr, ...]


def milestone[Decorated](text: str) -> Callable[[Decorated], Decorated]:
    """Name a part of a violation: `@milestone("{v} chosen in ballot {b}")` on a helper method or a property.

    The braces hold expressions over the function's parameters and the variables of its quantifiers. A counterexample
    marks the step from which the text keeps its final value and, for a helper, the helper stays true. The search is
    not affected.
    """
    template = _parse_template(text)

    def decorate(target: Decorated) -> Decorated:
        function = target.predicate if isinstance(target, Property) else target
        if not isinstance(function, types.FunctionType):
            raise _error("@milestone applies only to a helper method or a property")
        _check_names(template, function)
        setattr(function, ATTRIBUTE, (template, *milestone_templates(function)))
        return target

    return decorate


def milestone_templates(function: Callable[..., Any]) -> tuple[MilestoneTemplate, ...]:
    """Return the milestones declared on a function, in source order."""
    return getattr(function, ATTRIBUTE, ())


def copy_milestones(original: Callable[..., Any], rewritten: Callable[..., Any]) -> None:
    """Give a rewritten function the milestones of the function that it replaces."""
    if templates := milestone_templates(original):
        setattr(rewritten, ATTRIBUTE, templates)


def _parse_template(text: object) -> MilestoneTemplate:
    if not isinstance(text, str) or not text.strip():
        raise _error("@milestone needs a text")
    pieces: list[str | ast.expr] = []
    try:
        for literal, source, specification, conversion in string.Formatter().parse(text):
            if specification or conversion:
                raise _error(f"the milestone {text!r} has a format specification, which is not supported")
            pieces += [literal] if source is None else [literal, ast.parse(source.strip(), mode="eval").body]
    except SyntaxError, ValueError:
        raise _error(f"each pair of braces in the milestone {text!r} must hold one expression") from None
    return MilestoneTemplate(tuple(pieces))


def _check_names(template: MilestoneTemplate, function: types.FunctionType) -> None:
    """Raise DeclarationError if a placeholder uses a name that the function cannot see."""
    visible = {*_variable_names(function.__code__), *function.__globals__, *vars(builtins)}
    expressions = (piece for piece in template.pieces if not isinstance(piece, str))
    names = [node for piece in expressions for node in ast.walk(piece) if isinstance(node, ast.Name)]
    visible |= {name.id for name in names if isinstance(name.ctx, ast.Store)}
    if unknown := next((name.id for name in names if name.id not in visible), None):
        own = ", ".join(dict.fromkeys(filter(str.isidentifier, _variable_names(function.__code__))))
        raise _error(f"a milestone uses {unknown}, which is not a variable of {function.__name__}", f"use one of {own}")


def _variable_names(code: types.CodeType) -> Iterator[str]:
    yield from (*code.co_varnames, *code.co_cellvars, *code.co_freevars)
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _variable_names(constant)


def _error(message: str, hint: str = USAGE_HINT) -> DeclarationError:
    return DeclarationError("Q023", message, hint)
