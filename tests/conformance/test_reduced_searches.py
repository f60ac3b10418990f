"""A check gives the same verdict and counterexample length with and without `reduce`."""

import random

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import sample_variants, scaled, scaled_range

from quorate import check
from quorate.analyses.reduce.groups import group_by_cone
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, LoadError
from quorate.language.loading.finder import find_variants, load_installed_models

DECLARATIONS = """\
class M(Model):
    T = Int(0, 1)
    Entry = Record(key=T, value=T)
    Ask, Tell = Message(src=T, dst=T, term=T), Message(src=T, dst=T, entry=Entry)
    a, b, c = Int(0, 2, init=0), Int(0, 2, init=0), Int(0, 2, init=0)
    cell = Var(Entry, init=Entry(key=0, value=0))
    maybe = Option(Entry, init=None)
    entries = Set(Entry, init=set())
    log = Seq(Entry, 2, init=())
    network = Network(Ask, Tell{network})
"""
NETWORKS = ["", "", ", duplicates=False, capacity=2, loss=True", ', order="fifo", capacity=2']
TESTS = [
    "self.a == {n}", "self.b != {n}", "self.c < 2", "self.a <= self.b", "self.cell.key == {t}", "self.cell.value == 0",
    "self.maybe is None", "self.maybe != self.cell", "len(self.entries) < 2", "self.cell not in self.entries",
    "all(e.key == {t} for e in self.entries)", "all(e.value == 0 for e in self.log)", "len(self.log) < 2",
    "not any(x.term == {t} for x in self.network.of(self.Ask))",
    "all(x.entry.value == 0 for x in self.network.of(self.Tell))",
    "sum(e.value for e in self.entries) < 2", "self.Ask(src=0, dst=0, term=1) not in self.network",
]  # fmt: skip
EFFECTS = [
    "self.a = (self.a + 1) % 3", "self.b = min(2, self.b + v)", "self.c = self.a", "self.b = self.cell.value",
    "self.cell.key = v", "self.cell.value = 1 - v", "self.maybe = self.cell._replace()", "self.maybe = None",
    "self.entries.add(self.Entry(key=v, value={t}))", "self.entries.add(self.cell)", "self.entries.discard(self.cell)",
    "self.log = self.log[:1] + (self.Entry(key={t}, value=v),)", "self.log.clear()",
    "for e in sorted(self.entries, key=lambda x: (x.key, x.value)): self.c = e.value",
    "if {test}: return", "if {test}: self.a = {n}",
    "within(len(self.network) < 2); self.network.send(self.Ask(src=0, dst=0, term=v))",
    "within(len(self.network) < 2); self.network.send(self.Tell(src=0, dst=v, entry=self.cell))",
]  # fmt: skip


def random_model(seed):
    """Return the source of a model whose steps cannot fail, and whose variables are loosely coupled."""
    draw = random.Random(seed)
    network = draw.choice(NETWORKS)

    def fill(choices):
        text = draw.choice(choices).replace("{test}", draw.choice(TESTS))
        text = text if network else text.removeprefix("within(len(self.network) < 2); ")
        return text.format(n=draw.randrange(3), t=draw.randrange(2))

    lines = []
    for number in range(draw.randint(4, 6)):
        guards = [f"require({fill(TESTS)})"] * (draw.random() < 0.4)
        body = [*guards, *(fill(EFFECTS) for _ in range(draw.randint(1, 2)))]
        lines += ["@action(v=T)", f"def step{number}(self, v):", *(f"    {line}" for line in body)]
    for kind, value in (("Ask", "m.term"), ("Tell", draw.choice(["m.entry.key", "m.entry.value", "m.dst"]))):
        lines += [f"@receive({kind})", f"def on_{kind.lower()}(self, m):", f"    v = {value}", f"    {fill(EFFECTS)}"]
    for number in range(3):
        lines += ["@invariant", f"def safe{number}(self):", f"    return {fill(TESTS)} or {fill(TESTS)}"]
    return DECLARATIONS.format(network=network) + "".join(f"    {line}\n" for line in lines)


def count_projections(model, project):
    """Return the number of distinct projections of the reachable states, by brute force in CPython."""
    level = {step.state for step in model._interpreter.initial_transitions()}
    seen = set(level)
    while level:
        level = {step.state for state in level for step in model.successors(state)} - seen
        seen |= level
    return len(set(map(project, seen)))


def lengths(result):
    """Return the number of states in each counterexample and witness. A property that passes has None."""
    traces = {item.name: getattr(item.verdict, "trace", item.witness) for item in result.properties}
    return {name: None if trace is None else len(trace) for name, trace in traces.items()}


def compare_random_model(seed, probe, folder, limit):
    build = ModelBuild(probe.load(random_model(seed), folder))
    full, reduced = check(build, keep_going=True, strategy="exact"), check(build, keep_going=True, reduce=True)
    assert (reduced.exit_code, lengths(reduced)) == (full.exit_code, lengths(full)), seed
    assert not any(search.is_fallback for search in reduced.reductions), seed
    groups = group_by_cone(build, build.model._meta.model_properties())
    for group, search in zip(groups, reduced.reductions, strict=False):
        if search.removed and not search.dead_cells and full.states.distinct <= limit:
            assert count_projections(build.model, group.slice.project) == search.distinct, seed
    return reduced.is_reduced


@pytest.mark.slow
def test_random_protocols(probe, folder):
    assert sum(compare_random_model(seed, probe, folder, limit=300) for seed in range(3)) >= 2


@pytest.mark.full
def test_many_random_protocols(probe, folder):
    assert sum(compare_random_model(seed, probe, folder, limit=1000) for seed in scaled_range(3, 100)) >= scaled(70)


@pytest.mark.full
def test_random_protocols_with_dead_cells_swept(probe, folder, sweep_eagerly):
    sweep_eagerly()
    assert sum(compare_random_model(seed, probe, folder, limit=0) for seed in range(100, 115)) >= 10


@pytest.mark.full
@settings(max_examples=scaled(150), deadline=None, suppress_health_check=list(HealthCheck))
@given(data=st.data())
def test_random_models_of_the_whole_language(data, probe, programs, folder):
    """The steps of these models often fail, so a slice may miss the failure. It must never invent a violation."""
    text = data.draw(programs.models)
    note(text)
    build = ModelBuild(probe.load(text, folder))
    for prop in (prop for prop in build.model._meta.model_properties() if not prop.is_temporal):
        try:
            if group_by_cone(build, [prop])[0].slice is None:
                continue
            full = check(build, properties=[prop.name], max_states=5_000)
        except LoadError:
            return
        reduced = check(build, properties=[prop.name], max_states=5_000, reduce=True)
        if Exit.INCONCLUSIVE in (full.exit_code, reduced.exit_code):
            continue
        if full.trace is None:
            assert (reduced.exit_code, lengths(reduced)) == (full.exit_code, lengths(full))
        elif full.trace.fault is None:
            assert len(reduced.trace) + (reduced.trace.kind == "fault") >= len(full.trace) >= len(reduced.trace)
        elif reduced.trace is not None:
            assert len(reduced.trace) >= len(full.trace)


def shipped_variants():
    quick = {"raft:DoubleVote", "raft:HalfElects"}
    for name, model in load_installed_models():
        for variant in sample_variants(find_variants(model), always=["DoubleVote", "HalfElects"]):
            label = f"{name}:{variant.__name__}"
            yield pytest.param(
                variant, label in quick, id=label, marks=pytest.mark.slow if label in quick else pytest.mark.full
            )


@pytest.mark.parametrize(("variant", "is_quick"), list(shipped_variants()))
def test_a_shipped_variant_fails_after_as_many_steps(variant, is_quick, sweep_eagerly):
    build = ModelBuild(variant(**variant.expected.found_at))
    declared = build.model._meta.model_properties()
    names = [prop.name for prop in declared if variant.expected.matches(prop.name) and not prop.is_temporal]
    if not names:
        pytest.skip("the variant violates no invariant")
    if not is_quick:
        sweep_eagerly()
    full, reduced = check(build, properties=names, strategy="exact"), check(build, properties=names, reduce=True)
    assert reduced.exit_code == full.exit_code
    if build.model._meta.late_bound is None:
        assert len(reduced.trace or ()) == len(full.trace or ())
    else:
        # The full search counts a step with its deliveries as one, so its trace need not have the fewest steps.
        assert len(reduced.trace) <= len(full.trace)
    assert reduced.is_reduced or not is_quick
