"""The canonical form of a state against brute force: every renaming of the native values, packed by the codec."""

import itertools
import random

import pytest

from quorate.codegen.packing.codec import encode
from quorate.codegen.packing.layout import state_layout
from quorate.compiler.compile import compile_model
from quorate.search.symmetry.canonical import CanonicalForm


def packed(variables, values):
    """The words of a state."""
    layout, number = state_layout(variables), 0
    for (name, kind), value in zip(variables, values, strict=True):
        number |= encode(kind, value) << layout.firsts[name]
    return tuple(number >> 64 * word & 2**64 - 1 for word in range(layout.words))


def renamings(types):
    """All ways to exchange the nodes of some types."""
    for orders in itertools.product(*(itertools.permutations(nodes.values()) for nodes in types)):
        pairs = zip(types, orders, strict=True)
        yield {old: new for nodes, order in pairs for old, new in zip(nodes.values(), order, strict=True)}


@pytest.mark.slow
@pytest.mark.parametrize(
    "names",
    [("N", "Other"), *(pytest.param((name,), marks=pytest.mark.full) for name in ("N", "Other"))],
)
def test_values_of_all_types(everything, names, tmp_path):
    model, choose = everything.Everything(), random.Random(3)
    variables, types = compile_model(model).variables, tuple(getattr(model, name) for name in names)
    kinds, canonical = [kind for _, kind in variables], CanonicalForm(variables, types, tmp_path)
    for _ in range(100):
        values = [everything.drawn(kind, choose) for kind in kinds]
        same = set()
        for nodes in renamings(types):
            pairs = zip(kinds, values, strict=True)
            same.add(packed(variables, [everything.renamed(kind, value, nodes) for kind, value in pairs]))
        forms = {canonical.of(words) for words in same}
        assert len(forms) == 1
        assert forms <= same
        assert canonical.sizes([*forms]) == [len(same)]
