"""Property-based tests of state packing: the encoding is canonical and injective, and it round-trips."""

import pickle

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st

import quorate as declare
from quorate.codegen.packing.codec import StateCodec, decode, encode
from quorate.codegen.packing.layout import is_narrow, state_layout, width, word_count
from quorate.data.errors import LoadError, ParameterError
from quorate.execution.partial_state_match import partially_matches
from quorate.extensions.conformance.observation_masks import NoMatchingValue, known_bits
from quorate.language.collections import require_ordered
from quorate.language.declarations import Resolver
from quorate.language.state import State
from quorate.language.types import (
    BagType,
    IntType,
    MapType,
    NetworkType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    UnionType,
)

FEW = settings(max_examples=15)


def named(kind, name):
    kind.name = name
    return kind


def node(n):
    return named(declare.Node(n, prefix="n"), f"Node{n}")


@st.composite
def ints(draw):
    low = draw(st.integers(-(2**61), 2**61) | st.integers(-5, 5))
    high = draw(st.integers(low, 2**61) | st.integers(low, min(low + 9, 2**61)))
    return declare.Int(low, high)


bools = st.builds(declare.Bool)
scalars = bools | st.builds(node, st.integers(1, 64)) | ints()
small = bools | st.builds(node, st.integers(1, 5)) | st.builds(declare.Int, st.integers(-3, 0), st.integers(0, 9))


def deeper(inner):
    few = st.integers(0, 3)
    fields = st.dictionaries(st.sampled_from("abcd"), inner, max_size=4)
    short = st.builds(declare.Seq, small, st.integers(0, 2))
    return st.one_of(
        inner.map(declare.Option),
        st.builds(declare.Map, small, inner),
        st.builds(declare.Set, small | small.map(declare.Option) | short | small.map(declare.Set)),
        st.builds(lambda kind, n: declare.Set(kind, capacity=n), inner, few),
        st.builds(declare.Seq, inner, few | st.just(9)),
        st.builds(declare.Bag, inner, few),
        fields.map(lambda given: named(declare.Record(**given), "R")),
    )


def networks(inner):
    """Return a strategy for bag networks with up to three message types."""
    fields = st.dictionaries(st.sampled_from("abcd"), inner, max_size=4)
    messages = st.lists(fields, min_size=1, max_size=3).map(
        lambda all_: [named(declare.Message(**given), f"M{n}") for n, given in enumerate(all_)]
    )
    return st.builds(lambda some, n: declare.Network(*some, duplicates=False, capacity=n), messages, st.integers(0, 3))


@st.composite
def types(draw, others=networks):
    """Draw a type that can be packed."""
    declared = st.recursive(scalars, deeper, max_leaves=6)
    try:
        kind = Resolver({}).type(draw(declared | others(declared)))
        kind = kind.contents if isinstance(kind, NetworkType) else kind
        word_count(kind)
    except LoadError, ParameterError:
        assume(False)
    return kind


def values(draw, kind):
    """Draw a canonical value of a type."""
    match kind:
        case OptionType():
            return draw(st.none()) if draw(st.booleans()) else values(draw, kind.of)
        case MapType():
            return kind.check({key: values(draw, kind.value_type) for key in kind.key_type.values()})
        case SetType() if kind.capacity is None:
            return kind.check(set(draw(st.lists(st.sampled_from(list(kind.element.values()))))))
        case SetType() | BagType() | SeqType():
            most = kind.max_len if isinstance(kind, SeqType) else kind.capacity
            items = [values(draw, kind.element) for _ in range(draw(st.integers(0, most)))]
            return kind.check(set(items) if isinstance(kind, SetType) else items)
        case UnionType():
            return values(draw, draw(st.sampled_from(kind.options)))
        case RecordType():
            return kind(**{name: values(draw, field) for name, field in kind.fields.items()})
    return kind.unrank(draw(st.integers(0, kind.cardinality - 1)))


@pytest.mark.slow
@FEW
@given(types(), st.data())
def test_round_trip(kind, data):
    value = values(data.draw, kind)
    number = encode(kind, value)
    assert number.bit_length() <= (width(kind) if is_narrow(kind) else 64 * word_count(kind))
    assert decode(kind, number) == value


@pytest.mark.slow
@FEW
@given(types(), st.data())
def test_encodings_are_equal_exactly_when_values_are(kind, data):
    first, second = values(data.draw, kind), values(data.draw, kind)
    assert (encode(kind, first) == encode(kind, second)) == (first == second)


@pytest.mark.slow
@FEW
@given(types(others=lambda _: st.nothing()), st.data())
def test_rank_inverts_unrank_and_matches_encoding_order(kind, data):
    try:
        require_ordered(kind, "it")
    except ParameterError:
        assume(False)  # bags, sets with a capacity, and types that contain them
    ranks = [data.draw(st.integers(0, kind.cardinality - 1)) for _ in range(2)]
    first, second = map(kind.unrank, ranks)
    assert [kind.rank(first), kind.rank(second)] == ranks
    assert kind.check(first) == first
    if is_narrow(kind):
        assert (encode(kind, first) < encode(kind, second)) == (ranks[0] < ranks[1])


@pytest.mark.slow
@FEW
@given(st.lists(types(), min_size=1, max_size=4), st.data())
def test_state_codec_round_trip(kinds, data):
    variables = tuple((f"v{n}", kind) for n, kind in enumerate(kinds))
    layout = state_layout(variables)
    codec = StateCodec(variables, layout)
    state = State(dict(variables), tuple(values(data.draw, kind) for kind in kinds))
    packed = codec.encode(state)
    assert len(packed) == layout.words
    assert codec.decode(packed, dict(variables)) == state


def seen_of(draw, data):
    """Draw a possibly partial observation of a value, in the format of a log."""
    match data:
        case {"#map": pairs}:
            return {str(key): seen_of(draw, item) for key, item in pairs if draw(st.booleans())}
        case {"#set": items} | {"#bag": items}:
            return [seen_of(draw, item) for item in reversed(items)]
        case {"tag": tag, "value": fields}:
            return ({"tag": tag} if draw(st.booleans()) else {}) | seen_of(draw, fields)
        case dict():
            return {name: seen_of(draw, item) for name, item in data.items() if draw(st.booleans())}
        case list():
            return [seen_of(draw, item) for item in data]
    return data


@pytest.mark.slow
@given(types(), st.data())
def test_observation_mask_accepts_every_matching_value(kind, data):
    """Compiled code matches observations by bit mask, whereas Python compares values."""
    first, second = values(data.draw, kind), values(data.draw, kind)
    # The second observation may reuse field offsets cached for the first.
    for observation in (seen_of(data.draw, kind.to_data(first)), seen_of(data.draw, kind.to_data(second))):
        bits = known_bits(kind, observation)
        for value in (first, second):
            mask_matches = encode(kind, value) & bits.mask == bits.value
            assert mask_matches >= partially_matches(kind.to_data(value), observation)
            if bits.is_exact:
                assert mask_matches == partially_matches(kind.to_data(value), observation)


@pytest.mark.slow
@FEW
@given(types(), types(), st.data())
def test_observation_mask_is_sound_for_an_observation_of_another_type(kind, elsewhere, data):
    observation = seen_of(data.draw, elsewhere.to_data(values(data.draw, elsewhere)))
    value = values(data.draw, kind)
    try:
        bits = known_bits(kind, observation)
    except NoMatchingValue:
        assert not partially_matches(kind.to_data(value), observation)
    else:
        assert partially_matches(kind.to_data(value), observation) <= (encode(kind, value) & bits.mask == bits.value)


UNORDERED = [
    declare.Bag(bool, 2),
    declare.Set(bool, capacity=1),
    declare.Option(declare.Seq(declare.Bag(bool, 1), 1)),
]


@pytest.mark.parametrize("kind", UNORDERED)
def test_unordered_type_is_refused_as_key_or_element(kind):
    holders = [declare.Map(kind, bool), declare.Set(kind), declare.Set(kind, capacity=1), declare.Bag(kind, 1)]
    for holder in holders:
        with pytest.raises(ParameterError):
            Resolver({}).type(holder)


def test_cached_type_hash_does_not_affect_equality_or_pickling():
    """A type caches its hash, which depends on its name, and string hashes differ between processes."""

    def made(name):
        return RecordType(n=IntType(0, 2)).with_name(name)

    hashed = made("One")
    hash(hashed)
    assert {made("Other"), made("One")} == {hashed.with_name("Other"), hashed}
    assert pickle.dumps(hashed) == pickle.dumps(made("One"))
