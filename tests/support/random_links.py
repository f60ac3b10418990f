"""Seeded random protocols over bags and queues, and the comparison of joins with the exact search."""

import random
from contextlib import closing
from types import SimpleNamespace

from covering_oracle import assert_coverage_agrees

from quorate.analyses.check.auto.joins import joinable_system
from quorate.analyses.cover.joined_space import JoinRun
from quorate.compiler.build import ModelBuild
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.loading.property_selection import select_properties
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions
from quorate.search.pruned_sends import find_always_pruned_send

NETWORKS = {
    "bag": 'duplicates=False, capacity=4, when_full="prune"',
    "lossy bag": 'duplicates=False, loss=True, capacity=5, when_full="prune"',
    "queue": 'order="fifo", capacity={capacity}, when_full="prune"',
    "lossy queue": 'order="fifo", loss=True, capacity={capacity}, when_full="prune"',
    "duplicating queue": 'order="fifo", duplicates=True, capacity={capacity}',
    "lossy duplicating queue": 'order="fifo", loss=True, duplicates=True, capacity={capacity}',
}
MAX_STATES = 30_000

SOURCE = """\
from quorate import *


class Links(Model):
    Peer = Node({peers})
    Ask = Message(src=Peer, dst=Peer, value=Int(0, 2))
    Tell = Message(src=Peer, dst=Peer, value=Int(0, 2))
    Beacon = Message(dst=Peer)
    net = Network(Ask, Tell, {network})
    radio = Network(Beacon{radio})
    phase = Map(Peer, Int(0, 2), init=0, durable={is_durable})
    memo = Map(Peer, Int(0, 1), init=0, durable=False)
    budget = Int(0, 3, init={budget})
    highest = Map(Peer, Int(0, 2), init=0)

    @action(me=Peer, peer=Peer)
    def start(self, me, peer):
        require(me != peer and {guard})
        within(self.budget > 0)
        self.budget -= 1
        value = self.phase[me]
        {start}

    @action(me=Peer, peer=Peer)
    def retry(self, me, peer):
        value = {retried}
        require(me != peer and self.phase[me] == value)
        {retry}

    @receive(Ask)
    def on_ask(self, m):
        me, peer, value = m.dst, m.src, m.value
        {on_ask}

    @receive(Tell)
    def on_tell(self, m):
        me, peer, value = m.dst, m.src, m.value
        {on_tell}

    @receive(Beacon)
    def on_beacon(self, m):
        {on_beacon}

    @invariant
    def safe(self):
        return {invariant}
{more}"""
CONDITIONS = (
    "value > self.phase[me]",
    "value == self.phase[me]",
    "value >= self.phase[me]",
    "self.phase[me] == 1",
    "self.phase[me] < 2",
    "self.memo[me] == 0",
    "value != 1",
)
WRITES = (
    "self.phase[me] = max(self.phase[me], value)",
    "self.phase[me] = min(self.phase[me] + 1, 2)",
    "self.phase[me] = min(self.phase[me] + 1, 2)",
    "self.phase[me] = value",
    "self.memo[me] = value % 2",
    "self.memo[me] = 1",
)
RARE = (
    "require(value != self.phase[me])",
    "within(value + self.memo[me] < 3)",
    "assert value + self.phase[me] + self.memo[me] < 5",
    "self.phase[peer] = max(self.phase[peer], 1)",
    "self.radio.send(self.Beacon(dst=peer))",
    "self.radio.discard(self.Beacon(dst=me))",
)
REMOVALS = {
    "bag": ("self.net.discard(self.Ask(src=peer, dst=me, value=value))", "self.net.discard(self.Tell(me, peer, 1))"),
    "queue": ("self.net.clear(src=peer, dst=me)", "self.net.clear(src=me)", "self.net.clear(dst=me)"),
}
INVARIANTS = (
    "sum(self.phase.values()) >= 0",
    "sum(self.phase.values()) >= 0",
    "sum(self.phase.values()) < 4",
    "max(self.phase.values()) - min(self.phase.values()) < 2",
    "self.budget == 0 or len(self.radio) >= min(self.memo.values())",
    "self.budget == 0 or max(self.phase.values()) < 2",
)
MORE = (
    "",
    "",
    """
    @after_step(p=Peer)
    def watch(self, p):
        self.highest[p] = max(self.highest[p], self.phase[p])

    @invariant
    def falls_little(self):
        return all(self.highest[p] < self.phase[p] + 2 for p in self.Peer)
""",
    """
    @step_invariant
    def rises(self, after):
        return all(after.phase[p] + 1 >= self.phase[p] for p in self.Peer)
""",
    """
    @constraint
    def small(self):
        return sum(self.phase.values()) < 4
""",
    """
    @init(a=Peer, b=Peer)
    def greet(self, a, b):
        require(a != b)
        self.net.send(self.Tell(a, b, 1))
        self.net.send(self.Ask(a, b, 0))
""",
    """
    @action(p=Peer)
    def reset(self, p):
        require(self.budget == 1)
        self.budget = 0
        for other in self.Peer:
            self.memo[other] = 0
        self.phase[p] = 0
""",
)


def random_protocol(seed, network, variant="compiled"):
    """Return the source of a model on one of the NETWORKS. Only one that is compiled and has no crashes reads it."""
    rng = random.Random(f"{seed} {network}")
    peers = rng.choice([2, 2, 3])
    more = rng.choice(MORE)
    rare = [line for line in RARE if "@after_step" not in more or "[peer]" not in line]

    def send():
        kind = rng.choice(["Ask", "Tell"])
        value = rng.choice(["value", "self.phase[me]", "self.phase[me]", "self.memo[me]", "2"])
        if rng.random() < 0.25:
            return f"for p in self.Peer:\n    if p != me:\n        self.net.send(self.{kind}(me, p, {value}))"
        return f"self.net.send(self.{kind}(me, peer, {value}))"

    def statement():
        options = rng.choice(WRITES), send(), rng.choice(rare), rng.choice(REMOVALS[network.split()[-1]])
        return rng.choices(options, [9, 6, 2, 2])[0]

    def block(*first):
        return "\n".join([*first, *(statement() for _ in range(rng.randint(1, 2)))])

    def handler():
        lines = [f"if {rng.choice(CONDITIONS)}:", indented(block(rng.choice(WRITES)))]
        return "\n".join(lines + ["else:", indented(statement())] * (rng.random() < 0.4))

    bodies = {
        "start": block(send()),
        "retry": rng.choice([send(), "require(False)"]),
        "on_ask": "assert len(repr(value)) == 1\n" * (variant == "in CPython") + handler(),
        "on_tell": handler(),
        "on_beacon": rng.choice(["self.memo[m.dst] = 1", "self.radio.discard(m)\nself.memo[m.dst] ^= 1"]),
    }
    return SOURCE.format(
        peers=peers,
        network=NETWORKS[network].format(capacity=rng.randint(2, 6 - peers)),
        radio=rng.choice(["", "", ", capacity=1", ", loss=True"]),
        is_durable=rng.random() < 0.7,
        budget=rng.randint(1, 5 - peers),
        guard=rng.choice(["True", "True", "len(self.net) < 2"]) if variant == "compiled" else "True",
        retried=rng.randint(1, 2),
        invariant=rng.choice(INVARIANTS),
        more=more,
        **{name: indented(indented(body)).lstrip() for name, body in bodies.items()},
    )


def random_model(folder, seed, network):
    variant = ("compiled", "compiled", "with crashes", "in CPython")[seed % 4]
    path = folder / f"links_{seed}_{network.replace(' ', '_')}.py"
    path.write_text(random_protocol(seed, network, variant))
    return load_with_faults(str(path), {"crash": 1} if variant == "with crashes" else None)()


def indented(code):
    return "\n".join(f"    {line}" for line in code.splitlines())


def run_joins(exact):
    """Return the search by joins for the model of an exact search, once it is complete or has an alarm."""
    space = JoinRun(exact, joinable_system(exact), exact.options).search
    while not space.advance():
        pass
    return space


def exact_search(model, cache_dir=None):
    options = SearchOptions(Limits(max_states=MAX_STATES), threads=1)
    return Exploration(ModelBuild(model, cache_dir), select_properties(model, None), options, may_interpret=True)


def compare_with_exact_search(model):
    """Assert that joins miss no violation and no state. Return how they have ended."""
    with exact_search(model) as exact, closing(run_joins(exact)) as joins:
        stopped = exact.run()
        if not joins.is_complete:
            return "alarm" if stopped or exact.search.stats.violations else "false alarm"
        assert not exact.search.stats.violations
        store = exact.search.store
        for state in map(store.state, range(store.count)):
            assert joins.cover.covers(state), exact.kernel.codec.decode(state, model._meta.variables)
        if find_always_pruned_send(model, joins.send_coverage()):
            return "pruned send"
        joins.conclude(None)
        for claimed, actual in zip(counts_of(joins), counts_of(exact.search), strict=False):
            assert claimed or not actual
        if stopped is None:
            decided, undecided = joins.bounded_coverage()
            result = SimpleNamespace(coverage=decided, undecided_coverage=undecided)
            verdicts, seconds = exact.finish(None)
            assert_coverage_agrees(result, verdicts.build(seconds, deadlock=False))
        return "proved"


def counts_of(search):
    return [*search.stats.generated, *search.stats.dropped, *search.stats.cuts]
