"""`Network(late=N)` on random models, against a brute force that interprets the same tables in plain Python."""

import itertools
import random
from collections import Counter
from dataclasses import dataclass, replace

import pytest
from sample_sizes import scaled_range

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.language.loading.finder import find_model
from quorate.search import batches
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions
from quorate.search.symmetry import reduction

NODES = range(3)
KINDS = ("Ask", "Reply")


@dataclass(frozen=True)
class Rule:
    """A step of a node whose `x` is in `guard`. It sets `x` to `value`, and sends `sends` to its peer."""

    receives: str | None
    guard: tuple[int, ...]
    value: int
    sends: str | None


@dataclass(frozen=True)
class Table:
    """A model. `pattern` is (value, nodes with it, kind, messages of it, all messages), and `claim` says how the model
    uses it: as an invariant, a reachability property, a step invariant, an assertion, a constraint, or not at all."""

    late: int
    loss: bool
    fifo: bool
    rules: tuple[Rule, ...]
    pattern: tuple[int, int, str, int, int]
    claim: str


CLAIMS = ("invariant", "reachable", "step_invariant", "assert", "constraint", "deadlock")


def random_table(seed):
    rng = random.Random(seed)

    def rule(receives, sends):
        return Rule(receives, tuple(sorted(rng.sample(range(3), rng.choice((1, 2, 3))))), rng.randrange(3), sends)

    rules = (
        replace(rule(None, "Ask"), guard=rng.choice(((0,), (0, 1)))),
        rule(None, rng.choice((None, None, "Reply"))),
        rule("Ask", "Reply"),
        rule("Ask", None),
        # A reply that causes another request gives chains without an end.
        rule("Reply", rng.choice((None, None, "Ask"))),
    )
    late = rng.choice((0, 1))
    pattern = rng.choice((1, 2)), rng.choice((1, 2, 3)), rng.choice(KINDS), rng.choice((0, 1)), late + 1
    return Table(late, rng.random() < 0.5, rng.random() < 0.3, rules, pattern, CLAIMS[seed % len(CLAIMS)])


def source(table, *, is_bounded):
    value, nodes, kind, of_kind, total = table.pattern
    form = 'order="fifo"' if table.fifo else "duplicates=False"
    options = f"loss={table.loss}, capacity={table.late + 1}" + f", late={table.late}" * is_bounded
    lines = [
        "from quorate import *",
        "class M(Model):",
        "    N = Node(3)",
        "    Ask = Message(src=N, dst=N)",
        "    Reply = Message(src=N, dst=N)",
        "    x = Map(N, Int(0, 2), init=0)",
        f"    network = Network(Ask | Reply, {form}, {options})",
        "    def marked(self):",
        f"        nodes = sum(1 for i in self.N if self.x[i] == {value})",
        f"        messages = sum(1 for m in self.network.of(self.{kind}))",
        f"        return nodes >= {nodes} and messages >= {of_kind} and len(self.network) >= {total}",
    ]
    for number, rule in enumerate(table.rules):
        if rule.receives is None:
            lines += ["    @action(i=N, j=N)", f"    def step{number}(self, i, j):", "        require(i != j)"]
        else:
            lines += [
                f"    @receive({rule.receives})",
                f"    def step{number}(self, m):",
                "        i, j = m.dst, m.src",
            ]
        lines += [f"        require({' or '.join(f'self.x[i] == {x}' for x in rule.guard)})"]
        lines += [f"        self.x[i] = {rule.value}"]
        lines += [f"        self.network.send(self.{rule.sends}(src=i, dst=j))"] * bool(rule.sends)
        lines += ["        assert not self.marked()"] * (table.claim == "assert" and rule.receives is not None)
    bodies = {
        "invariant": "(self): return not self.marked()",
        "reachable": "(self): return self.marked()",
        "step_invariant": "(old, new): return not (old.marked() and old.x != new.x)",
        "constraint": "(self): return not self.marked()",
    }
    if table.claim in bodies:
        lines += [f"    @{table.claim}", f"    def claim{bodies[table.claim]}"]
    return "\n".join([*lines, "    @invariant", "    def typed(self): return all(self.x[i] < 3 for i in self.N)", ""])


class Oracle:
    """The reachable states, each a pair of the values of `x` and the (src, dst, kind) of the messages. `is_found` is
    True if the claim is violated or reached."""

    def __init__(self, table):
        self.table, self.is_pruned, self.is_found, self.is_stuck = table, False, False, False
        self.states = {((0, 0, 0), ())}
        pending = list(self.states)
        while pending:
            new = set(self.successors(pending.pop())) - self.states
            self.states |= new
            pending += new
        self.settled = {state for state in self.states if len(state[1]) <= table.late}
        if table.claim in ("invariant", "reachable"):
            self.is_found = any(map(self.is_marked, self.states))

    def is_marked(self, state):
        (x, network), (value, nodes, kind, of_kind, total) = state, self.table.pattern
        return x.count(value) >= nodes and sum(m[2] == kind for m in network) >= of_kind and len(network) >= total

    def apply(self, rule, x, network, i, j):
        if x[i] in rule.guard:
            messages = [*network, (i, j, rule.sends)] if rule.sends else network
            # The sort is stable, so each link keeps its order.
            ordered = sorted(messages, key=(lambda m: m[:2]) if self.table.fifo else None)
            yield (*x[:i], rule.value, *x[i + 1 :]), tuple(ordered)

    def successors(self, state):
        table, (x, network) = self.table, state
        actions, handled, lost = [], [], []
        for rule, (i, j) in itertools.product(table.rules, itertools.permutations(NODES, 2)):
            actions += self.apply(rule, x, network, i, j) if rule.receives is None else ()
        for position, (src, dst, kind) in enumerate(network):
            if table.fifo and any(m[:2] == (src, dst) for m in network[:position]):
                continue
            rest = network[:position] + network[position + 1 :]
            lost += [(x, rest)] * table.loss
            for rule in table.rules:
                handled += self.apply(rule, x, rest, dst, src) if rule.receives == kind else ()
        steps = handled + lost
        if len(network) > table.late:
            self.is_pruned |= bool(actions)
            self.is_stuck |= bool(actions) and not steps
        else:
            steps += actions
        match table.claim:
            case "deadlock":
                self.is_found |= not steps and not actions
            case "assert":
                self.is_found |= any(map(self.is_marked, handled))
            case "step_invariant":
                self.is_found |= self.is_marked(state) and any(new[0] != x for new in steps)
            case "constraint":
                self.is_pruned |= any(map(self.is_marked, steps))
                return [new for new in steps if not self.is_marked(new)]
        return steps


def stored_states(model, table):
    """Return the states that the search stores, in the oracle's form."""
    with Exploration(ModelBuild(model), (), SearchOptions(Limits(), lambda: False), skips_transient=True) as run:
        run.run()
        packed = map(run.search.store.state, range(run.search.store.count))
        states = [run.kernel.codec.decode(words, model._meta.variables) for words in packed]
    result = set()
    for state in states:
        messages = [
            (m.src.index, m.dst.index, m._type.name) for m in model._interpreter.at(state).network._in_transit()
        ]
        ordered = sorted(messages, key=(lambda m: m[:2]) if table.fifo else None)
        result.add((tuple(state["x"].values()), tuple(ordered)))
    return result


def assert_is_execution(trace, unrestricted):
    states = [unrestricted._interpreter.state_from_data(step.state) for step in trace.steps]
    assert states[0] in unrestricted.initial_states()
    for (old, new), step in zip(itertools.pairwise(states), trace.steps[1:], strict=True):
        assert any(other.state == new for other in unrestricted._interpreter.transitions(old, only=step.action))


def compare(seed, tmp_path, monkeypatch):
    table = random_table(seed)
    oracle = Oracle(table)
    (tmp_path / "bounded.py").write_text(source(table, is_bounded=True))
    (tmp_path / "unrestricted.py").write_text(source(table, is_bounded=False))
    model, unrestricted = (find_model(str(tmp_path / f"{name}.py"))() for name in ("bounded", "unrestricted"))
    monkeypatch.setattr(batches, "BLOCK_WORK", 0)
    monkeypatch.setattr(batches, "MIN_BLOCK_SIZE", 4)
    monkeypatch.setattr(batches, "MIN_BATCH_CAPACITY", 16)
    monkeypatch.setattr("quorate.search.expander.BATCH_WORDS", 16)
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    build, deadlock = ModelBuild(model), table.claim == "deadlock"
    modes = [{"symmetry": symmetry, "threads": threads} for symmetry in (False, True) for threads in (1, 3)]
    results = [check(build, deadlock=deadlock, **mode) for mode in [*modes, {"audit": True}]]
    is_violated = oracle.is_found and table.claim != "reachable"
    for result in results:
        assert (result.verdict.name == "violated") == is_violated
        traces = [result.verdict.trace] if is_violated else [item.witness for item in result.properties if item.witness]
        assert bool(traces) == oracle.is_found
        for trace in traces:
            assert_is_execution(trace, unrestricted)
        if not is_violated:
            assert bool(result.cuts) == oracle.is_pruned
            assert any(type(warning).__name__ == "StuckMessages" for warning in result.suspicions) == oracle.is_stuck
    for one, three in (results[:2], results[2:4]):
        assert (one.states, one.actions, one.verdict) == (three.states, three.actions, three.verdict)
    if not is_violated:
        stored = stored_states(model, table)
        assert oracle.settled <= stored <= oracle.states
        assert results[2].symmetry.nodes
        assert results[0].states == results[2].states
        assert (results[0].states.distinct, results[-1].states.distinct) == (len(stored), len(oracle.states))
        if table.loss and table.rules[-1].sends is None:
            assert stored == oracle.settled


SEEDS = range(12)


def test_the_seeds_cover_each_outcome_of_each_claim():
    outcomes = Counter((table.claim, Oracle(table).is_found) for table in map(random_table, SEEDS))
    assert all(outcomes[claim, True] for claim in CLAIMS if claim != "constraint")


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_random_models_match_the_brute_force(seed, tmp_path, monkeypatch):
    compare(seed, tmp_path, monkeypatch)


@pytest.mark.full
@pytest.mark.parametrize("seed", scaled_range(100, 148))
def test_more_random_models_match_the_brute_force(seed, tmp_path, monkeypatch):
    compare(seed, tmp_path, monkeypatch)
