"""Searches with and without dead-cell sweeps find the same violations, witnesses and errors at the same depths."""

import random
from dataclasses import replace

import pytest
from sample_sizes import sample_variants

from quorate import check
from quorate.analyses.reduce.dead_cells.atoms import collect_atoms
from quorate.analyses.reduce.dead_cells.budget import SolverBudget
from quorate.analyses.reduce.dead_cells.candidates import BOOL, candidate_rules
from quorate.analyses.reduce.dead_cells.rules import KEY, append_sweeps, free_slots
from quorate.analyses.reduce.dead_cells.sweep import WORK_LIMIT, sweep_dead_cells
from quorate.analyses.reduce.dead_cells.verifier import StatePair, SymbolicSystem, find_objection
from quorate.codegen.kernel import build_kernel
from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.host.cache import default_cache_dir
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model, find_variants, load_installed_models
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.initial_states import enumerate_initial_states
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions
from quorate.search.symmetry.reduction import SymmetryFinder
from quorate_models.paxos import Paxos

HEADER = """
from quorate import *

class RandomProtocol(Model):
    N = Node(2)
    T = Int(0, 2)
    Ask = Message(src=N, term=T)
    Reply = Message(dst=N, term=T)
    term = Map(N, T, init=0)
    busy = Map(N, Bool(), init=False)
    note = Map(N, T, init=0)
    done = Bool(init=False)
    score = Int(0, 3, init=0)
    network = Network(Ask, Reply)
"""
STATE_TESTS = [
    "self.busy[i]",
    "not self.busy[i]",
    "not self.done",
    "self.busy[i] and self.note[i] == 1",
    "self.term[i] > 0",
    "self.score < 2",
]
MESSAGE_TESTS = ["m.term == self.term[i]", "m.term >= self.term[i]", "m.term > self.term[i]", "not self.done"]
EFFECTS = [
    "self.busy[i] = False",
    "self.busy[i] = True; self.note[i] = self.term[i]",
    "self.done = True",
    "self.score = min(3, self.score + 1)",
    "self.score = self.note[i] if self.busy[i] else self.score",
]
TRAPS = [
    "self.term[i] = 0",
    "self.done = False",
    "self.busy[i] = True",
    "self.score += 1",
    "within(self.note[i] < 2)",
    "assert self.note[i] < 2 or self.score < 2",
    "require(len(self.network) > 3); self.score = 3",
    "self.network.discard(self.Ask(src=i, term=self.term[i]))",
    "require(any(r.term < self.term[i] for r in self.network.of(self.Reply))); self.score = 2",
]
EXTRA_PROPERTIES = [
    "@constraint\n    def bound(self): return self.score < 3 or not self.done",
    "@constraint\n    def bound(self): return len(self.network) < 6",
    "@step_invariant\n    def monotone(self, new): return new.score + 1 >= self.score",
    "@invariant\n    def quiet(self): return not any(r.term == 2 for r in self.network.of(self.Reply))",
    "@invariant\n    def noted(self): return not all(self.note[i] == 1 for i in self.N)",
]


def random_model(seed, folder):
    """Return a protocol with terms and phases, in which some cells die and an occasional action revives them."""
    rng = random.Random(seed)

    def method(decorator, signature, *lines):
        lines = [*lines, *([rng.choice(TRAPS)] if rng.random() < 0.2 else [])]
        return f"    @{decorator}\n    def {signature}:\n" + "".join(f"        {line}\n" for line in lines)

    def guard(tests):
        return f"require({' and '.join(rng.sample(tests, rng.choice([1, 1, 2])))})"

    ask, reply = "self.Ask(src=i, term=self.term[i])", "self.Reply(dst=m.src, term=m.term)"
    parts = [
        HEADER,
        method("action(i=N)", "advance(self, i)", "require(self.term[i] < 2)", "self.term[i] += 1"),
        method("action(i=N)", "ask(self, i)", EFFECTS[1], f"self.network.send({ask})"),
        method(
            "receive(Ask, i=N)",
            "on_ask(self, m, i)",
            guard(MESSAGE_TESTS),
            rng.choice(["self.term[i] = max(self.term[i], m.term)", "pass", *EFFECTS[:3]]),
            f"self.network.send({reply})",
        ),
        method("receive(Reply)", "on_reply(self, m)", "i = m.dst", guard(MESSAGE_TESTS), *rng.sample(EFFECTS, 2)),
        method("action(i=N)", "local(self, i)", guard(STATE_TESTS), rng.choice(EFFECTS)),
        "    @invariant\n    def low(self): return self.score < 3",
        "    @reachable\n    def late(self): return self.done and self.score == 2 and self.term_sum() > 2",
        "    def term_sum(self): return sum(self.term[i] for i in self.N)",
        *(f"    {prop}" for prop in rng.sample(EXTRA_PROPERTIES, rng.choice([0, 0, 1]))),
    ]
    path = folder / f"random_protocol_{seed}.py"
    path.write_text("\n".join(parts) + "\n")
    return find_model(str(path))()


def search(model, system, *, keep_going=True, symmetry=False):
    """Return what a search finds, as a mapping to depths, and the number of states that it stores."""
    kernel, limits = build_kernel(system, default_cache_dir()), Limits()
    initial = enumerate_initial_states(model, kernel, limits, lambda: False)
    finder = SymmetryFinder(system, default_cache_dir()) if symmetry else None
    bfs = BreadthFirstSearch(
        kernel,
        initial.states,
        initial.dropped,
        SearchOptions(limits, keep_going=keep_going, threads=1),
        symmetry_finder=finder,
    )
    try:
        bfs.run()
        stats = bfs.stats
        ends = {system.properties[index].name: state for index, state in stats.witnesses.items()}
        for violation in stats.violations:
            ends["(step)" if violation.action is not None else system.properties[violation.property].name] = (
                violation.state
            )
        depths = {name: len(bfs.path_to(state)) for name, state in ends.items()}
        if "(step)" in depths:
            # A failing step ends the search in the middle of a level.
            depths = {name: depth for name, depth in depths.items() if depth <= depths["(step)"]}
        elif bfs.is_fully_expanded:
            depths |= {"(pruned)": any(stats.cuts), "(dropped)": any(stats.dropped)}
        return depths, bfs.store.count
    finally:
        bfs.close()


def seeds(quick, total):
    return [pytest.param(seed, marks=pytest.mark.slow if seed < quick else pytest.mark.full) for seed in range(total)]


@pytest.mark.parametrize("seed", seeds(3, 100))
def test_inferred_rules_preserve_the_findings_in_random_models(seed, tmp_path):
    model = random_model(seed, tmp_path)
    system = compile_model(model)
    swept = sweep_dead_cells(system, model.initial_states()[0])
    assert search(model, swept.system)[0] == search(model, system)[0], swept.descriptions


@pytest.mark.parametrize("seed", seeds(1, 20))
def test_counterexamples_of_swept_slices_replay_in_the_full_model(seed, tmp_path, sweep_eagerly):
    sweep_eagerly()
    model = random_model(1 + seed, tmp_path)
    full, reduced = (check(model, properties=["low"], reduce=reduce) for reduce in (False, True))
    if full.trace is not None and full.trace.fault is not None:
        pytest.skip("a slice need not find a runtime error outside its cone")
    assert not reduced.reductions[0].is_fallback
    assert len(reduced.trace or ()) == len(full.trace or ())


@pytest.mark.parametrize("seed", seeds(1, 40))
def test_random_rules_are_rejected_or_preserve_the_findings(seed, tmp_path):
    model, rng = random_model(1000 + seed, tmp_path), random.Random(seed)
    system = compile_model(model)
    symbolic = SymbolicSystem(system, SolverBudget(WORK_LIMIT, Deadline()))
    accepted, rejected = [], 0
    for candidate in candidate_rules(system, model.initial_states()[0]):
        vocabulary = collect_atoms(system, candidate, ())
        atoms = [ir.Const(BOOL, True), *(atom for atom in vocabulary.atoms if free_slots(atom) <= {KEY})]
        literals = atoms + [ir.Operate(BOOL, "not", (atom,)) for atom in atoms[1:]]
        pair = StatePair(symbolic, candidate.place, candidate.key, accepted)
        for condition in rng.sample(literals, min(6, len(literals))):
            rule = replace(candidate, condition=condition, locals=tuple(vocabulary.slots))
            if find_objection(pair, rule) is None:
                accepted.append(rule)
            else:
                rejected += 1
    assert rejected
    assert search(model, append_sweeps(system, accepted))[0] == search(model, system)[0]


def broken_variants():
    for _, model in load_installed_models():
        for variant in sample_variants(find_variants(model), always=["ForgetfulAcceptor"]):
            if getattr(variant, "expected", None) is not None:
                is_quick = model is Paxos and variant.__name__ == "ForgetfulAcceptor"
                marks = pytest.mark.slow if is_quick else pytest.mark.full
                yield pytest.param(variant, marks=marks, id=f"{model.__name__}.{variant.__name__}")


@pytest.mark.parametrize("variant", list(broken_variants()))
def test_shipped_bugs_are_found_at_the_same_depth(variant):
    model = variant(**variant.expected.found_at)
    selected = [prop for prop in model._meta.model_properties() if variant.expected.matches(prop.name)]
    if not selected or any(prop.kind not in ("invariant", "step_invariant") for prop in selected):
        pytest.skip("the variant violates no invariant")
    system = compile_model(model, selected)
    swept = sweep_dead_cells(system, model.initial_states()[0])
    if not swept.rules:
        pytest.skip("the variant has no dead cells")
    full, reduced = (search(model, each, keep_going=False, symmetry=True)[0] for each in (system, swept.system))
    lengths = [[depth for name, depth in found.items() if type(depth) is int] for found in (full, reduced)]
    assert lengths[0]
    assert lengths[0] == lengths[1]


@pytest.mark.slow
def test_sweeps_shrink_the_state_space_of_paxos():
    model = Paxos()
    system = compile_model(model, [prop for prop in model._meta.model_properties() if not prop.is_temporal])
    swept = sweep_dead_cells(system, model.initial_states()[0])
    (full, full_count), (reduced, reduced_count) = search(model, system), search(model, swept.system)
    assert reduced == full
    assert reduced_count < full_count / 2
