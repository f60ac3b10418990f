"""The kernel ranks and unranks values used as keys, elements and arguments in the same way as native Python."""

import random

import pytest

pytestmark = pytest.mark.usefixtures("ascending_sets")

TEXT = """
class M(Model):
    class Color(Enum):
        C0 = 0
        C1 = 1
        C2 = 2
    Server = Node({servers})
    Rank = Node(2, symmetric=False)
    Small = Int({low}, {high})
    Key = {key}
    x = Var(Key, init=...)
    m = Map(Key, Int(0, 255), init=0)
    s = Set(Key, init=set())
    slots = Set(Key, capacity=2, init=set())
    order = Seq(Key, 2, init=())
    size = Int(0, 255, init=0)

    @init(k=Key)
    def start(self, k):
        self.x = k

    @action(k=Key)
    def take(self, k):
        self.m[k] += 1
        self.s.add(k)
        self.s.discard(self.x)
        self.slots = {{k, self.x}}
        self.order = [k for k in self.s][:2]
        self.size = sum(1 for j in self.Key if j in self.s) + len([j for j in self.Key if self.m[j] > 0])
        require(self.x != k)
        self.x = k

    @invariant
    def found(n):
        return n.x in n.s or n.x in n.slots or n.size == 0

    @invariant
    def first(n):
        return all(n.m[k] < 2 for k in n.s) and n.order == [k for k in n.s][:2]
"""

SCALARS = ["Bool()", "Server", "Rank", "Color", "Small", "Int(7, 7)"]


def key(choose, depth):
    scalar = choose.choice(SCALARS)
    if depth == 0:
        return scalar
    inner = key(choose, depth - 1)
    return choose.choice(
        [
            f"Option({inner})" if not inner.startswith("Option") else inner,
            f"Record(a={inner}, b={scalar})",
            f"Seq({inner}, {choose.randint(0, 2)})",
            f"Set({scalar})",
            f"Map(Rank, {inner})",
        ]
    )


@pytest.mark.slow_after_first
@pytest.mark.parametrize("seed", [*range(10), *(pytest.param(seed, marks=pytest.mark.full) for seed in range(10, 20))])
def test_random_key_types_match_python(seed, probe, folder):
    rng = random.Random(seed)
    while True:
        text = TEXT.format(
            servers=rng.randint(1, 3), low=rng.randint(-2, 1), high=rng.randint(1, 3),
            key=key(rng, rng.randint(0, 2)),
        )  # fmt: skip
        model = probe.load(text, folder)
        if model()._meta.variables["x"].cardinality <= 90:
            break
    assert probe.agree(probe.Probe(model()), most=25) >= 1


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("kind", ["Option({})", "Seq(Option({}), 1)"])
def test_optional_records_with_lookup_tables_match_python(kind, probe, folder):
    """Regression: unranking None read outside the record's table. Random keys rarely have such a table."""
    text = TEXT.format(servers=2, low=0, high=1, key=kind.format("Record(a=Server, b=Color)"))
    assert probe.agree(probe.Probe(probe.load(text, folder)()), most=25) == 25
