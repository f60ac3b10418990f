"""Each engine knows each kind of value. Whoever adds one adds a sample here, and learns what is missing."""

import enum

import pytest

from quorate.analyses.prove.parameterized.type_encodings import OF_KIND
from quorate.codegen.packing.codec import StateCodec
from quorate.codegen.packing.layout import state_layout
from quorate.language.state import State
from quorate.language.types import (
    BagType,
    BoolType,
    EndlessType,
    EnumType,
    GivenType,
    IntType,
    LaterType,
    MapType,
    MessageType,
    NetworkType,
    NodeType,
    NothingType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    VersionType,
)
from quorate.search.symmetry.canonical import CanonicalForm
from quorate.smt.type_encodings import Unknowns, terms_of


class Colour(enum.Enum):
    RED, BLUE = range(2)


NODE = NodeType(3).named("N")
ONE, OTHER = (MessageType(src=NODE, dst=NODE).named(name) for name in ("One", "Other"))
SAMPLES = {
    kind.describe(): kind
    for kind in (
        BoolType(),
        IntType(-1, 2),
        EndlessType(),
        EnumType(Colour),
        NODE,
        OptionType(NODE),
        RecordType(one=NODE, flag=BoolType()).named("R"),
        ONE,
        UnionType((ONE, OTHER)),
        MapType(NODE, NODE),
        SetType(NODE),
        SetType(OptionType(NODE), capacity=2),
        SeqType(NODE, 2),
        BagType(NODE, 2),
    )
}
NO_VALUES = {
    NetworkType: "engines see what is in it",
    NothingType: "there is none",
    VersionType: "no formula has it, and a state its rank: see `test_versions`",
    LaterType: "the same",
    GivenType: "the same",
}


def kinds(above=Type):
    """The types of the language, without what the engines make of them."""
    for kind in above.__subclasses__():
        if kind.__module__.startswith("quorate.language.types"):
            yield kind
            yield from kinds(kind)


def samples(kind):
    """A few values: the first and the last of those that are ranked."""
    if isinstance(kind, BagType) or (isinstance(kind, SetType) and not kind.has_bits):
        some = list(kind.element.values())[:2]
        return [kind.check(set(items) if isinstance(kind, SetType) else items) for items in ([], some[1:], some)]
    return [kind.unrank(0), kind.unrank(kind.cardinality - 1)]


def test_there_is_a_sample_of_each_kind():
    assert {type(kind) for kind in SAMPLES.values()} == set(kinds()) - NO_VALUES.keys()


def test_each_kind_can_be_part_of_a_proof_for_any_number():
    assert OF_KIND.keys() == set(kinds()) - NO_VALUES.keys()


@pytest.mark.parametrize("name", SAMPLES)
def test_a_formula_has_each_value(name):
    import z3

    kind = SAMPLES[name]
    unknowns = Unknowns("x")
    unknown = unknowns.value(kind, "v")
    for value in samples(kind):
        solver = z3.Solver()
        solver.add(*unknowns.constraints, terms_of(kind).equal(unknown, terms_of(kind).literal(value)))
        assert solver.check() == z3.sat
        assert terms_of(kind).native(unknown, solver.model()) == value


def test_states_have_each_value_and_nodes_change_names_in_it():
    variables = tuple((f"v{number}", kind) for number, kind in enumerate(SAMPLES.values()))
    codec, form = StateCodec(variables, state_layout(variables)), CanonicalForm(variables, (NODE,), None)
    for number in range(2):
        state = State(dict(variables), tuple(samples(kind)[number] for _, kind in variables))
        packed = codec.encode(state)
        assert codec.decode(packed, dict(variables)) == state
        for exchange in form.exchanges:
            twin = form.exchanged(packed, exchange)
            assert form.exchanged(twin, exchange) == packed
            assert form.of(twin) == form.of(packed)
