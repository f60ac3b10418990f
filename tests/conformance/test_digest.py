"""The state-space digest, computed by machine code on packed states, against a reference on native values.

The reference is independent of the packing, and also shows which differences the digest cannot detect.
"""

import ctypes
import itertools
import random

import pytest

from quorate import Int, Map, Model, Node, Option
from quorate.codegen.packing.codec import encode
from quorate.codegen.packing.layout import state_layout
from quorate.compiler.compile import compile_model
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    UnionType,
)
from quorate.search.state_digest import StateHasher


def mixed(number):
    number = (number + 0x9E3779B97F4A7C15) % 2**64
    number = (number ^ number >> 30) * 0xBF58476D1CE4E5B9 % 2**64
    number = (number ^ number >> 27) * 0x94D049BB133111EB % 2**64
    return number ^ number >> 31


def in_order(hashes):
    result = 0
    for one in hashes:
        result = mixed(3 * result + one)
    return result


def entries(kind, value):
    return list(zip(kind.key_type.values(), value._items, strict=True))


def hashed(kind, value, colours):
    """Hash a value, replacing each symmetric node by its signature in `colours` (default 0)."""
    match kind:
        case NodeType(symmetric=True):
            return colours.get(value, 0)
        case BoolType() | IntType():
            return int(value)
        case NodeType() | EnumType():
            return kind.rank(value)
        case OptionType():
            return 0 if value is None else mixed(hashed(kind.of, value, colours))
        case RecordType():
            return in_order(hashed(f, v, colours) for f, v in zip(kind.fields.values(), value._items, strict=True))
        case UnionType():
            number = [option.name for option in kind.options].index(value._type.name)
            return mixed(hashed(kind.options[number], value, colours) + number)
        case SeqType():
            return in_order(hashed(kind.element, one, colours) for one in value)
        case SetType() | BagType():
            return sum(mixed(hashed(kind.element, one, colours)) for one in value)
        case MapType():
            return sum(entry_hash(kind, key, item, colours) for key, item in entries(kind, value))


def entry_hash(kind, key, item, colours):
    return in_order([hashed(kind.key_type, key, colours), hashed(kind.value_type, item, colours)])


def named(kind, value, place, around):
    """Yield each occurrence of a symmetric node as (node, position, function from signatures to the hash of the
    enclosing record or map entry)."""
    match kind:
        case NodeType(symmetric=True):
            yield value, place, around
        case OptionType() if value is not None:
            yield from named(kind.of, value, place, around)
        case RecordType():
            for number, (field, item) in enumerate(zip(kind.fields.values(), value._items, strict=True)):
                yield from named(field, item, (place + 1) * 64 + number, lambda seen: hashed(kind, value, seen))
        case UnionType():
            number = [option.name for option in kind.options].index(value._type.name)
            yield from named(kind.options[number], value, (place + 1) * 64 + number, around)
        case SetType() | BagType() | SeqType():
            for one in value:
                yield from named(kind.element, one, (place + 1) * 64, lambda seen: 0)
        case MapType():
            for key, item in entries(kind, value):
                for number, (part, one) in enumerate([(kind.key_type, key), (kind.value_type, item)]):
                    around_it = lambda seen, key=key, item=item: entry_hash(kind, key, item, seen)  # noqa: E731
                    yield from named(part, one, (place + 1) * 64 + number, around_it)


def state_hash(kinds, values):
    colours = {}
    for position, (kind, value) in enumerate(zip(kinds, values, strict=True)):
        for node, place, around in named(kind, value, position, lambda seen: 0):
            colours[node] = (colours.get(node, 0) + mixed(around({node: 1}) + place)) % 2**64
    return in_order(hashed(kind, value, colours) for kind, value in zip(kinds, values, strict=True))


def by_definition(kinds, states):
    return f"{sum(state_hash(kinds, values) for values in states) % 2**64:016x}"


@pytest.fixture(scope="module")
def cache(tmp_path_factory):
    return tmp_path_factory.mktemp("compiled")


@pytest.fixture(scope="module")
def packed_digest(cache):
    """A function that packs native states and computes their digest in machine code."""

    def made(variables, states):
        layout, numbers = state_layout(variables), []
        for values in states:
            number = 0
            for (name, kind), value in zip(variables, values, strict=True):
                number |= encode(kind, value) << layout.offsets[name]
            numbers += [number >> 64 * word & 2**64 - 1 for word in range(layout.words)]
        memory = (ctypes.c_uint64 * len(numbers))(*numbers)
        return f"{StateHasher(variables, cache).sum_hashes(ctypes.addressof(memory), len(states)):016x}"

    return made


@pytest.mark.slow
def test_digest_matches_the_reference_for_all_types(packed_digest, everything):
    variables = compile_model(everything.Everything()).variables
    kinds, rng = [kind for _, kind in variables], random.Random(1)
    states = [tuple(everything.drawn(kind, rng) for kind in kinds) for _ in range(100)]
    digests = [packed_digest(variables, [values]) for values in states]
    assert digests == [by_definition(kinds, [values]) for values in states]
    assert len(set(digests)) == len(states)
    assert packed_digest(variables, states) == packed_digest(variables, states[::-1]) == by_definition(kinds, states)


@pytest.mark.slow
def test_digest_is_invariant_under_permutation_of_symmetric_nodes(packed_digest, everything):
    model, renamed = everything.Everything(), everything.renamed
    variables, rng = compile_model(model).variables, random.Random(2)
    for _ in range(50):
        values = [everything.drawn(kind, rng) for _, kind in variables]
        permutation = {}
        for nodes in (model.N, model.Other):
            permutation |= dict(zip(nodes.values(), rng.sample(list(nodes.values()), nodes.n), strict=True))
        permuted = [renamed(kind, value, permutation) for (_, kind), value in zip(variables, values, strict=True)]
        assert packed_digest(variables, [values]) == packed_digest(variables, [permuted])
        ranks = dict(zip(model.Rank.values(), reversed(list(model.Rank.values())), strict=True))
        permuted = [renamed(kind, value, ranks) for (_, kind), value in zip(variables, values, strict=True)]
        assert (packed_digest(variables, [values]) == packed_digest(variables, [permuted])) == (values == permuted)


class Votes(Model):
    """Who votes for whom, and who is in which role."""

    N = Node(3)
    votes = Map(N, Option(N), init=None)
    roles = Map(N, Int(0, 1), init=0)


class Four(Model):
    N = Node(4)
    follows = Map(N, N, init=...)


def classes_and_hashes(model, renamed):
    """Return the number of orbits of all states, and the number of distinct hashes among them."""
    kinds, nodes = list(model._meta.variables.values()), list(model.N.values())
    exchanges = [dict(zip(nodes, order, strict=True)) for order in itertools.permutations(nodes)]
    hashes = {}
    for values in itertools.product(*(kind.values() for kind in kinds)):
        pairs = list(zip(kinds, values, strict=True))
        first = min(tuple(kind.rank(renamed(kind, value, names)) for kind, value in pairs) for names in exchanges)
        hashes.setdefault(first, set()).add(state_hash(kinds, values))
    assert all(len(found) == 1 for found in hashes.values())
    return len(hashes), len(set.union(*hashes.values()))


def test_different_orbits_have_different_hashes(everything):
    classes, hashes = classes_and_hashes(Votes(), everything.renamed)
    assert classes == hashes


@pytest.mark.xfail(strict=True, reason="one round of refinement gives the nodes of both the same colour")
def test_two_2_cycles_and_a_4_cycle_have_different_hashes(everything):
    classes, hashes = classes_and_hashes(Four(), everything.renamed)
    assert classes == hashes
