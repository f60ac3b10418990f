"""Names in postponed annotations. The model's class body once hid every other scope, so a field got a wrong type."""

import textwrap

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

FUTURE = "from __future__ import annotations\n"
HEADER = """\
from dataclasses import dataclass
from typing import Annotated, NamedTuple
from quorate import Int, Model, Option
"""
WIRE = """
Size = Int(0, 3)

@dataclass
class Request:
    size: Annotated[int, Size]

class Pair(NamedTuple):
    size: Annotated[int, Size]
"""
REQUEST = """
@dataclass
class Request:
    size: Annotated[int, Size]
"""
MODEL = """
class M(Model):
    Size = Int(0, 1)
    request = Option(Request, init=None)
"""
RIGHT = "\nSize = Int(0, 3)\n"
WRONG = "\nSize = Int(0, 2)\n"
OTHER_MODEL = MODEL.replace("    Size = Int(0, 1)\n", "")


def in_function(body, result, name="make", parameters="", arguments=""):
    definition = f"\ndef {name}({parameters}):{textwrap.indent(body, '    ')}    return {result}\n"
    return f"{definition}{result} = {name}({arguments})\n"


def nested_in_model(size):
    return f"\nclass M(Model):{textwrap.indent(size + REQUEST, '    ')}    request = Option(Request, init=None)\n"


@pytest.fixture
def largest_size(tmp_path):
    def load(text, future=FUTURE):
        (tmp_path / "wire.py").write_text(future + HEADER + WIRE)
        (tmp_path / "m.py").write_text(future + HEADER + text)
        model = find_model(f"{tmp_path / 'm.py'}:M")()
        return model._meta.variables["request"].of.fields["size"].hi

    return load


LEXICAL = {
    "module": RIGHT + REQUEST + MODEL,
    "other module": "from wire import Request\n" + WRONG + MODEL,
    "named tuple": "from wire import Pair as Request\n" + WRONG + MODEL,
    "inherited": "import wire\n" + WRONG + "@dataclass\nclass Request(wire.Request):\n    ok: bool\n" + MODEL,
    "own body": WRONG + REQUEST.replace("    size", "    Size = Int(0, 3)\n    size") + MODEL,
    "later in own body": RIGHT + REQUEST + "    Size = Int(0, 2)\n" + MODEL,
    "function": WRONG + in_function(RIGHT + REQUEST + MODEL, "M"),
    "parameter": WRONG + in_function(REQUEST + MODEL, "M", parameters="Size", arguments="Int(0, 3)"),
    "outer function": WRONG + in_function(RIGHT + in_function(REQUEST + MODEL, "M", "inner"), "M"),
    "function around the model": WRONG + in_function(RIGHT + nested_in_model(""), "M"),
    "global of a returned function": RIGHT + in_function(REQUEST, "Request") + MODEL,
    "assigned after the model": RIGHT + REQUEST + MODEL + WRONG,
    "assigned twice before": WRONG + RIGHT + REQUEST + MODEL,
}


@pytest.mark.parametrize("future", [FUTURE, ""], ids=["postponed", "evaluated by Python"])
@pytest.mark.parametrize("case", LEXICAL)
def test_a_name_means_what_it_means_without_the_future_import(largest_size, case, future):
    # Python evaluates an annotation after the class body has run.
    sees_later_name = case == "later in own body" and not future
    assert largest_size(LEXICAL[case], future) == (2 if sees_later_name else 3)


UNDEFINED_WITHOUT_QUOTES = {
    "model": REQUEST + MODEL.replace("0, 1", "0, 3"),
    "enclosing model": nested_in_model(RIGHT),
    "finished enclosing model": nested_in_model(RIGHT).replace("M(", "Base(") + OTHER_MODEL.replace("(R", "(Base.R"),
    "later global": REQUEST + RIGHT + OTHER_MODEL,
    "one value in two scopes": RIGHT + nested_in_model("\nSize = Size\n"),
}


@pytest.mark.parametrize("case", UNDEFINED_WITHOUT_QUOTES)
def test_a_name_with_a_single_meaning_may_be_defined_elsewhere(largest_size, case):
    assert largest_size(UNDEFINED_WITHOUT_QUOTES[case]) == 3


AMBIGUOUS = {
    "module and enclosing model": WRONG + nested_in_model(RIGHT),
    "later global and model": REQUEST + RIGHT + MODEL,
    "two models": nested_in_model(RIGHT).replace("M(", "Base(") + MODEL.replace("(R", "(Base.R"),
    "assigned again": RIGHT + REQUEST + WRONG + OTHER_MODEL,
    "returned function": WRONG + in_function(RIGHT + REQUEST, "Request") + OTHER_MODEL,
    "another call": (
        "\ndef make(Size, earlier):"
        + textwrap.indent(REQUEST + "if earlier is None:\n    return Request", "    ")
        + textwrap.indent(OTHER_MODEL.replace("(Request", "(earlier") + "return M\n", "    ")
        + "M = make(Int(0, 2), make(Int(0, 3), None))\n"
    ),
}


@pytest.mark.parametrize("case", AMBIGUOUS)
def test_a_doubtful_name_is_an_error(largest_size, case):
    with pytest.raises(LoadError, match="names Size, which") as refusal:
        largest_size(AMBIGUOUS[case])
    assert refusal.value.diagnostics[0].code == "Q003"
