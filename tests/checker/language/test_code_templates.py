# ruff: noqa: N802, N803
"""Tests for placeholder substitution in AST templates and for name binding in generated modules."""

import ast

import pytest

from quorate.language.transform.modules import GeneratedModule, unparse_definitions
from quorate.language.transform.substitution import TemplateError
from quorate.language.transform.syntax import load
from quorate.language.transform.templates import template


@template
def method(BODY, VALUE, OPTIONS):
    """Not part of the result."""

    def NAME(self: object, *ARGUMENTS) -> int:
        BODY()
        return self.FIELD(*ARGUMENTS, **OPTIONS) * VALUE


PARTS = {
    "NAME": "scaled",
    "ARGUMENTS": ("a", "b"),
    "BODY": ast.parse("a += 1").body,
    "FIELD": "total",
    "OPTIONS": {"start": load("b")},
    "VALUE": ast.parse("a + b", mode="eval").body,
}


def test_each_kind_of_placeholder_is_replaced_and_precedence_is_kept():
    expected = "def scaled(self, a, b):\n    a += 1\n    return self.total(a, b, start=b) * (a + b)\n"
    assert unparse_definitions(method.statements(**PARTS)) == expected


@pytest.mark.parametrize(
    "parts",
    [
        {name: part for name, part in PARTS.items() if name != "VALUE"},
        PARTS | {"UNUSED": 1},
        PARTS | {"NAME": load("f")},
        PARTS | {"FIELD": "a.b"},
        PARTS | {"VALUE": PARTS["BODY"]},
        PARTS | {"BODY": load("a")},
        PARTS | {"BODY": [load("a")]},
        PARTS | {"ARGUMENTS": "a"},
        PARTS | {"OPTIONS": ("a",)},
    ],
)
def test_missing_unused_or_mistyped_substitution_raises(parts):
    with pytest.raises(TemplateError):
        method.statements(**parts)


def test_bind_picks_a_fresh_name_on_collision():
    module = GeneratedModule("test", {"Set": set})
    assert [module.bind("Set", value) for value in (set, list, list)] == ["Set", "Set_", "Set_"]
