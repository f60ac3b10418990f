"""`when_full="prune"` means the same in every engine, and broadcast loops keep only a true symmetry."""

import pytest

from quorate import Int, Message, Network, check
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_model
from quorate.data.errors import DeclarationError
from quorate.data.reasons.symmetry import suggest_symmetric_rewrite
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import reduction
from quorate.search.symmetry.break_causes import find_breaks
from quorate.search.symmetry.static_check import find_asymmetries

MODEL = """\
from quorate import *
class M(Model):
    N = Node(3)
    Ask = Message(src=N, dst=N, term=Int(0, 1))
    network = Network(Ask, {options})
    term = Map(N, Int(0, 2), init=0)
    @action(s=N)
    def tell(self, s):
        require(self.term[s] == 0)
        for p in {peers}:
            {body}
    @receive(Ask)
    def hear(self, m):
        self.term[m.dst] = m.term
    @invariant
    def ok(self):
        return all(self.term[s] < 2 for s in self.N)
"""
BAG = 'duplicates=False, capacity=3, when_full="prune"'
FIFO = 'order="fifo", capacity=1, when_full="prune"'
LATE = "duplicates=False, capacity=3, late=1"
SEND = "self.network.send(self.Ask(src=s, dst=p, term=self.term[s] + 1))"


@pytest.fixture
def build(tmp_path):
    def build(options, body=SEND, peers="set(self.N) - {s}"):
        path = tmp_path / f"m{len(list(tmp_path.iterdir()))}.py"
        path.write_text(MODEL.format(options=options, body=body, peers=peers))
        return find_model(str(path))()

    return build


def summary(result):
    return result.verdict.name, result.states.distinct, {cut.condition for cut in result.cuts}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "bounds"),
    [(BAG, {"capacity=3"}), (FIFO, {"capacity=1"}), (LATE, {"late=1"}), (f"{FIFO}, late=1", {"capacity=1", "late=1"})],
)
def test_broadcast_is_compiled_and_symmetric(build, monkeypatch, options, bounds):
    model = build(options)
    assert not any(find_asymmetries(compile_model(model)).values())
    plain = check(model, symmetry=False, audit=True)
    assert summary(plain)[::2] == ("holds within bounds", bounds)
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    assert summary(check(model, strategy="exact")) == summary(check(model, symmetry=False))


@pytest.mark.slow
@pytest.mark.parametrize("options", [BAG, FIFO])
def test_cpython_and_reduce_prune_alike(build, options):
    compiled = check(build(options), strategy="exact")
    interpreted = check(
        build(options, f"{SEND}; assert repr(self.term[s]).isdigit()", "[k for k in self.N if k != s]"),
        strategy="exact",
    )
    assert summary(interpreted) == summary(compiled)
    assert summary(check(build(options), reduce=True))[::2] == summary(compiled)[::2]


@pytest.mark.parametrize("options", ["duplicates=False", 'order="fifo"'])
@pytest.mark.parametrize("read", ["", "waiting = len(self.network)\n            "])
def test_an_unbounded_network_keeps_the_symmetry_of_a_broadcast_in_cpython(build, monkeypatch, options, read):
    """Which of the two sends precede a full bag depends on the order of the loop."""
    send = "self.network.send(self.Ask(src=s, dst=p, term=0))"
    body = f"{read}if p == s: {send}\n            else: {send}"
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    model = type(build(options, body, "self.N"))(**{"network.capacity": 4 if "False" in options else 1})
    assert check(ModelBuild(model, interpreted=["tell"]), strategy="exact").symmetry.nodes == ("N",)


@pytest.mark.parametrize("options", [BAG, FIFO])
@pytest.mark.parametrize(
    "body",
    [
        SEND.replace("term[s]", "term[p]"),
        f"{SEND}; assert self.term[p] == 0",
        f"{SEND}; require(self.term[p] == 0)",
        f"{SEND}; self.term[p] = min(1, len(self.network) - 1) % 2",
        f"if self.term[p]: {SEND}\n            self.network.send(self.Ask(src=s, dst=p, term=0))",
    ],
)
def test_order_dependent_loop_is_not_symmetric(build, options, body):
    assert any(find_asymmetries(compile_model(build(options, body, "self.N"))).values())


@pytest.mark.never_sampled
def test_advice_for_a_send_that_may_fail_names_no_guard_and_works(build):
    body = SEND.replace("term[s]", "term[p]")
    system = compile_model(build(FIFO, body, "self.N"))
    [(node, parts)] = find_asymmetries(system).items()
    [part] = parts
    [asymmetry] = find_breaks(node, part, system)
    assert "set(N)" in suggest_symmetric_rewrite(asymmetry)
    assert not any(find_asymmetries(compile_model(build(FIFO, body, "set(self.N)"))).values())


@pytest.mark.parametrize("options", [{"when_full": "prune"}, {"when_full": "drop", "duplicates": False}])
def test_refused_declarations(options):
    with pytest.raises(DeclarationError, match="when_full"):
        Network(Message(n=Int(0, 1)), capacity=2, **options)
