"""The shipped bugs need few nodes, as docs/explanation/model-checking.md claims."""

import pytest

from quorate.language.loading.finder import find_variants, load_installed_models
from quorate.language.types import NodeType

pytestmark = pytest.mark.never_sampled


def most_nodes(model):
    types = (getattr(model, name, None) for name in dir(model))
    return max((one.n for one in types if isinstance(one, NodeType)), default=0)


@pytest.mark.slow
def test_shipped_bugs_need_few_nodes():
    broken = [variant for _, model in load_installed_models() for variant in find_variants(model)]
    nodes = [most_nodes(variant(**variant.expected.found_at)) for variant in broken]
    assert len(nodes) > 60
    assert sum(1 for n in nodes if n <= 3) >= 0.8 * len(nodes)
    assert max(nodes) <= 5
