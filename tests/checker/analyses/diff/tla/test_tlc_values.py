"""Parsing of TLA+ values as TLC prints them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.analyses.diff.tla.tlc_values import TlaFunction, parse_tla_value
from quorate.data.errors import LoadError

SCALARS = st.one_of(
    st.booleans(), st.integers(-99, 99), st.sampled_from(["p1", "Nil", "a1_b"]), st.text('ab" \\<>,:|@', max_size=4)
)


def printed(value):
    """Return a scalar paired with its TLC notation."""
    match value:
        case bool():
            return value, str(value).upper()
        case int():
            return value, str(value)
        case "p1" | "Nil" | "a1_b":
            return value, value
    return value, '"' + value.replace("\\", "\\\\").replace('"', '\\"') + '"'


def compounds(parts):
    items = st.lists(parts, max_size=3, unique_by=lambda part: str(part[0]))
    pairs = st.lists(st.tuples(parts, parts), min_size=1, max_size=3, unique_by=lambda pair: str(pair[0][0]))
    fields = st.dictionaries(st.sampled_from(["a", "b", "type"]), parts, min_size=1)
    return st.one_of(
        items.map(lambda found: (frozenset(v for v, _ in found), f"{{{', '.join(t for _, t in found)}}}")),
        items.map(lambda found: (tuple(v for v, _ in found), f"<<{', '.join(t for _, t in found)}>>")),
        pairs.map(
            lambda found: (
                TlaFunction(frozenset((key[0], item[0]) for key, item in found)),
                f"({' @@ '.join(f'{key[1]} :> {item[1]}' for key, item in found)})",
            )
        ),
        fields.map(
            lambda found: (
                TlaFunction(frozenset((key, item[0]) for key, item in found.items())),
                f"[{', '.join(f'{key} |-> {item[1]}' for key, item in found.items())}]",
            )
        ),
    )


@given(st.recursive(SCALARS.map(printed), compounds, max_leaves=8))
def test_printed_value_round_trips(pair):
    value, text = pair
    assert parse_tla_value(text) == value


def test_interval_is_parsed_as_set():
    assert parse_tla_value("-1..2") == {-1, 0, 1, 2}


@pytest.mark.parametrize("text", ["[S -> T]", "{1, 2", "<<1>> 2", "SUBSET {1}", ""])
def test_symbolic_or_malformed_value_is_rejected(text):
    with pytest.raises(LoadError):
        parse_tla_value(text)
