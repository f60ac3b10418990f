"""What the page *Why a small model finds big bugs* says of the shipped bugs: few nodes are enough for them."""

from quorate.language.loading.finder import shipped_models, variants
from quorate.language.types import NodeType


def most_nodes(model):
    """The size of the model's largest type of nodes."""
    types = (getattr(model, name, None) for name in dir(model))
    return max((one.n for one in types if isinstance(one, NodeType)), default=0)


def test_few_nodes_are_enough_for_a_bug():
    broken = [variant for _, model in shipped_models() for variant in variants(model)]
    nodes = [most_nodes(variant(**variant.expected.found_at)) for variant in broken]
    assert len(nodes) > 60
    assert sum(1 for n in nodes if n <= 3) >= 0.8 * len(nodes)
    assert max(nodes) <= 5
