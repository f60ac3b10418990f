"""The canonical form of a state, against brute force: every permutation of the native values, packed by the codec."""

import itertools
import random

import pytest

from quorate.codegen.packing.codec import encode
from quorate.codegen.packing.layout import state_layout
from quorate.compiler.compile import compile_model
from quorate.search.symmetry.canonical import Canonicalizer


def packed(variables, values):
    layout, number = state_layout(variables), 0
    for (name, kind), value in zip(variables, values, strict=True):
        number |= encode(kind, value) << layout.offsets[name]
    return tuple(number >> 64 * word & 2**64 - 1 for word in range(layout.words))


def renamings(types):
    """Yield every permutation of the nodes of the given types."""
    for orders in itertools.product(*(itertools.permutations(nodes.values()) for nodes in types)):
        pairs = zip(types, orders, strict=True)
        yield {old: new for nodes, order in pairs for old, new in zip(nodes.values(), order, strict=True)}


@pytest.mark.slow
@pytest.mark.parametrize(
    "names",
    [("N", "Other"), *(pytest.param((name,), marks=pytest.mark.full) for name in ("N", "Other"))],
)
def test_orbit_has_one_representative_and_the_right_size(everything, names, tmp_path):
    model, rng = everything.Everything(), random.Random(3)
    variables, types = compile_model(model).variables, tuple(getattr(model, name) for name in names)
    kinds, canonical = [kind for _, kind in variables], Canonicalizer(variables, types, tmp_path)
    for _ in range(100):
        values = [everything.drawn(kind, rng) for kind in kinds]
        orbit = set()
        for permutation in renamings(types):
            pairs = zip(kinds, values, strict=True)
            orbit.add(packed(variables, [everything.renamed(kind, value, permutation) for kind, value in pairs]))
        forms = {canonical.representative(words) for words in orbit}
        assert len(forms) == 1
        assert forms <= orbit
        assert canonical.orbit_sizes([*forms]) == [len(orbit)]
