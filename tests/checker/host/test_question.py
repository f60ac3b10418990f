"""A question's digest changes with every attribute, including those that `==` and `repr` ignore."""

import enum
from dataclasses import replace

import pytest

from quorate import Param
from quorate.compiler import ir
from quorate.data.errors import Span
from quorate.host.question import UndescribableError, question_digest
from quorate.language.types import EnumType, IntType, NodeType, SetType

HERE = Span("a.py", 1, 0, 1, 5)
THREE = ir.Const(IntType(3, 3), 3)


def named(name):
    param = Param(3)
    param.name = name
    return param


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (1, True),
        ("1", 1),
        pytest.param(10**5000, 10**5000 + 1, id="huge"),
        (("a", "b"), ("a,b",)),
        (NodeType(3, prefix="a"), NodeType(3, prefix="b")),
        (ir.Site("require", HERE), ir.Site("require", HERE, is_written=False)),
        (THREE, replace(THREE, source=named("n"))),
        (replace(THREE, source=named("n") + 1), replace(THREE, source=named("n") - 1)),
        (EnumType(enum.IntEnum("Level", {"LOW": 1})), EnumType(enum.IntEnum("Level", {"LOW": 2}))),
        (EnumType(enum.IntEnum("Level", {"LOW": 1})), EnumType(enum.Enum("Level", {"LOW": 1}))),
    ],
)
def test_different_questions_have_different_digests(first, second):
    assert question_digest(first) != question_digest(second)


def test_source_positions_sharing_and_memoized_values_are_ignored():
    assert question_digest(ir.Site("index", HERE)) == question_digest(ir.Site("index", replace(HERE, line=9)))
    shared, hashed = SetType(IntType(0, 1)), SetType(IntType(0, 1))
    hash(hashed)
    assert question_digest(shared, shared) == question_digest(hashed, SetType(IntType(0, 1)))


@pytest.mark.parametrize("part", [named, lambda: 1, object(), iter([])])
def test_a_part_that_is_not_plain_data_is_refused(part):
    with pytest.raises(UndescribableError):
        question_digest(part)
