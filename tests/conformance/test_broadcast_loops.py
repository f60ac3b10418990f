"""Loops that send, prune, fail and have guards, compared with plain Python in every order of the loop.

The compiler must not hide an outcome behind one order of a set, and the symmetry check must not accept a loop
whose order matters. The oracle runs the loop's text on dicts and lists, and shares no code with Quorate.
"""

import copy
import itertools
import textwrap
from collections import Counter
from random import Random
from types import SimpleNamespace

import pytest

from quorate import check
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_model
from quorate.compiler.ir_walk import walk_ir
from quorate.data.errors import Exit
from quorate.search.symmetry.static_check import find_asymmetries

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow]

MODEL = """
class M(Model):
    N = Node(3)
    Ask = Message(src=N, dst=N, term=Int(0, 1), pair=Tuple(Int(0, 1), Int(0, 1)))
    net = Network(Ask, {network})
    group = Set(N, init=set())
    up = Map(N, Bool(), init=True)
    term = Map(N, Int(0, 2), init=0)
    count = Map(N, Int(0, 1), init=0)
    total = Int(0, 2, init=0)
    level = Int(0, 2, init=0)

    def capped(self, value):
        result = value
        if result > self.level:
            result -= 1
        return result

    @action(s=N)
    def tell(self, s):
        last = self.level
        for p in {domain}:
{body}
"""
# The declaration of each network, its capacity, and whether it prunes.
NETWORKS = {
    "fifo": ('order="fifo", capacity=1, when_full="prune"', 1, True),
    "bag": ('duplicates=False, capacity=3, when_full="prune"', 3, True),
    "strict bag": ("duplicates=False, capacity=3", 3, False),
}
VALUES = ["0", "last", "self.term[s]", "self.term[p]", "self.capped(last)", "self.capped(self.term[p])", "own"]
SHARED_VALUES = ["self.total", "self.count[s]", "self.capped(self.total)"]
CONDITIONS = ["self.up[p]", "self.up[s]", "p != s", "self.term[p] < 2", "last < 2", "self.count[p] == 0", "own < 2"]
SEND = "self.net.send(self.Ask(src=s, dst=p, term={value}, pair=(0, {other})))"
STATEMENTS = [
    *[SEND] * 5,
    *["require({condition})", "within({condition})", "assert {condition}", "if not ({condition}): continue"],
    *["self.count[p] += 1", "self.total += 1", "self.count[p] = {value}", "self.total = {value}", "own = {value}"],
    *["self.up[p] = False", "last = {value}"],
]
FAILS, PRUNED, DISABLED = "fails", "pruned", "disabled"


class Abort(Exception):  # noqa: N818 - control flow
    pass


def stop_unless(condition, outcome):
    if not condition:
        raise Abort(outcome)


class Counts(dict):
    def __setitem__(self, key, value):
        stop_unless(value in (0, 1), FAILS)
        super().__setitem__(key, value)


class Plain(SimpleNamespace):
    """The state as plain Python, with the range checks and the capacity of `MODEL`."""

    def __setattr__(self, name, value):
        stop_unless(name != "total" or 0 <= value <= 2, FAILS)
        super().__setattr__(name, value)

    def capped(self, value):
        return value - (value > self.level)

    def Ask(self, src, dst, term, pair):  # noqa: N802 - the model's name
        stop_unless({term, *pair} <= {0, 1}, FAILS)
        return src, dst, term, pair

    @property
    def net(self):
        return self

    def send(self, message):
        _, capacity, prunes = NETWORKS[self.network]
        rivals = [other for other in self.sent if self.network != "fifo" or other[:2] == message[:2]]
        stop_unless(len(rivals) < capacity, PRUNED if prunes else FAILS)
        self.sent.append(message)


def random_body(rng):
    lines = [f"own = {rng.choice(VALUES[:-1])}"]
    for _ in range(rng.randint(1, 4)):
        value, other = (rng.choice(SHARED_VALUES if rng.random() < 0.1 else VALUES) for _ in range(2))
        line = rng.choice(STATEMENTS).format(value=value, other=other, condition=rng.choice(CONDITIONS))
        is_nested = rng.random() < 0.25 and not line.startswith("if")
        lines.append(f"if {rng.choice(CONDITIONS)}: {line}" if is_nested else line)
    return "\n".join(lines)


def random_state(rng, network):
    links = rng.sample(list(itertools.product(range(3), repeat=2)), rng.randint(0, 3))
    return Plain(
        network=network,
        sent=[(*link, 0, (0, 0)) for link in links],
        group={n for n in range(3) if rng.random() < 0.8},
        up={n: rng.random() < 0.7 for n in range(3)},
        term={n: rng.choice([0, 1, 1, 2]) for n in range(3)},
        count={n: rng.choice([0, 0, 1]) for n in range(3)},
        total=rng.choice([0, 0, 1, 2]),
        level=rng.choice([0, 1, 1, 2]),
    )


def to_state(model, plain):
    node = model.N.unrank
    kinds = model._meta.variables
    start = model.initial_states()[0]
    view = model._interpreter.begin_step(start, {})
    for src, dst, term, pair in plain.sent:
        view.net.send(model.Ask(src=node(src), dst=node(dst), term=term, pair=pair))
    values = {name: {node(n): value for n, value in getattr(plain, name).items()} for name in ("up", "term", "count")}
    values |= {"group": set(map(node, plain.group)), "total": plain.total, "level": plain.level}
    checked = {name: kinds[name].check(value) for name, value in values.items()}
    return model._interpreter.make_state({**checked, "net": view._working["net"]})


def python_outcome(model, code, plain, sender, order):
    after = copy.deepcopy(vars(plain))
    after = Plain(**after | {"count": Counts(after["count"])})
    guards = {"require": lambda test: stop_unless(test, DISABLED), "within": lambda test: stop_unless(test, PRUNED)}
    try:
        exec(code, {"self": after, "s": sender, "order": order, "last": plain.level, **guards})
    except Abort as abort:
        return abort.args[0]
    except AssertionError:
        return FAILS
    return to_state(model, after)


def summary(outcomes, state):
    """Return what a search learns from the outcomes of all senders."""
    if FAILS in outcomes:
        return FAILS
    return outcomes.count(PRUNED), [other for other in outcomes if not isinstance(other, str) and other != state]


def load(probe, folder, network, domain, body):
    source = MODEL.format(network=NETWORKS[network][0], domain=domain, body=textwrap.indent(body, " " * 12))
    return probe.load(source, folder)()


def compare_with_all_orders(probe, folder, network, body, rng):
    """Check the loop over a set if it compiles, and the loop over the type if it is symmetric. Return which did."""
    code = compile("for p in order:\n" + textwrap.indent(body, " "), "<loop>", "exec")
    states = [random_state(rng, network) for _ in range(25)]
    accepted = []
    model = load(probe, folder, network, "self.N", body)
    if not any(find_asymmetries(compile_model(model)).values()):
        accepted.append("symmetric")
        for plain, sender in itertools.product(states, range(3)):
            outcomes = {python_outcome(model, code, plain, sender, order) for order in itertools.permutations(range(3))}
            assert len(outcomes) == 1, (body, plain)
    model = load(probe, folder, network, "self.group", body)
    if ModelBuild(model).fallback() is not None:
        return accepted
    kernel = probe.Probe(model)
    assert not any(find_asymmetries(kernel.system).values()), body
    is_deferred = any(getattr(node, "defers_guards", False) for node in walk_ir(kernel.system.actions))
    for plain in states:
        worst = []
        for sender in range(3):
            orders = itertools.permutations(plain.group)
            outcomes = {python_outcome(model, code, plain, sender, order) for order in orders}
            assert len(outcomes) == 1 or outcomes in ({FAILS, PRUNED}, {FAILS, DISABLED}), (body, plain)
            worst.append(FAILS if FAILS in outcomes else outcomes.pop())
        state = to_state(model, plain)
        for answer in kernel.steps(state)["tell"], probe.native_steps(model, state)["tell"]:
            assert (FAILS if answer.fault else (answer.cuts, answer.states)) == summary(worst, state), (body, plain)
    return [*accepted, "deferred" if is_deferred else "compiled"]


@pytest.mark.parametrize("seed", range(3))
def test_random_loops_have_the_worst_outcome_of_all_orders(probe, tmp_path, seed):
    rng = Random(seed)
    accepted = Counter()
    for _ in range(40):
        accepted.update(compare_with_all_orders(probe, tmp_path, rng.choice(list(NETWORKS)), random_body(rng), rng))
    assert accepted.keys() == {"symmetric", "compiled", "deferred"}


@pytest.mark.parametrize(
    ("network", "body", "expected"),
    [
        # The fields are the same for all receivers, but come from helpers, conversions or locals of the loop.
        ("fifo", SEND.format(value="self.capped(last)", other="last"), ["symmetric", "compiled"]),
        ("bag", "own = self.term[s]\n" + SEND.format(value="own", other="last"), ["symmetric", "compiled"]),
        ("fifo", SEND.format(value="self.term[p]", other=0), ["deferred"]),
        ("fifo", "own = self.term[p]\n" + SEND.format(value="own", other=0), ["deferred"]),
        ("bag", SEND.format(value="self.term[p]", other=0), ["deferred"]),
        ("bag", "require(self.up[p])\nself.count[p] += 1", ["deferred"]),
        # One order is pruned and another is disabled.
        ("bag", "require(self.up[p])\n" + SEND.format(value="self.term[p]", other=0), []),
        # The error needs several iterations.
        ("strict bag", "within(self.up[p])\n" + SEND.format(value=0, other=0), []),
        # Whether an iteration gets past a shared write depends on the others.
        ("bag", SEND.format(value=0, other=0) + "\nassert self.up[p]", []),
        ("bag", "self.total += 1\nrequire(self.up[p])", []),
        # A local carries a value into the next iteration.
        ("fifo", SEND.format(value="last", other=0) + "\nlast = self.term[p]", []),
        ("fifo", "if self.up[p]: last = 2\n" + SEND.format(value="last", other=0), []),
        ("fifo", "within(self.up[p])\n" + SEND.format(value=0, other=0), []),
    ],
)
def test_broadcast(probe, tmp_path, network, body, expected):
    assert compare_with_all_orders(probe, tmp_path, network, body, Random(0)) == expected


HIDDEN = """
class M(Model):
    N = Node(2, symmetric=False)
    Ask = Message(src=N, dst=N, term=Int(0, 1))
    net = Network(Ask, order="fifo", capacity=1, when_full="prune")
    term = Map(N, Int(0, 2), init=0)
    ready = Bool(init=False)

    @action
    def prepare(self):
        require(not self.ready)
        self.net.send(self.Ask(src=self.N[0], dst=self.N[0], term=0))
        self.term[self.N[1]] = {term}
        self.ready = True

    @action
    def tell(self):
        require(self.ready)
        for p in set(self.N):
            {guard}
            self.net.send(self.Ask(src=self.N[0], dst=p, term=self.term[p]))

    @invariant
    def quiet(self):
        return len(self.net) < 2
"""


def test_error_behind_a_pruned_send_is_reported_and_replayed(probe, tmp_path):
    """The first node's link is full, and the second node's term is out of range."""
    result = check(probe.load(HIDDEN.format(term=2, guard="pass"), tmp_path))
    assert (result.trace.fault.kind, result.trace.fault.action, result.is_interpreted) == ("range", "tell", False)


def test_error_behind_a_pruned_send_is_found_in_a_stub(probe, tmp_path):
    """A step invariant in CPython makes a stub of each action."""
    step_invariant = "\n    @step_invariant\n    def any_step(old, new):\n        return str(new.ready) != ''\n"
    result = check(probe.load(HIDDEN.format(term=2, guard="pass") + step_invariant, tmp_path))
    assert (result.trace.fault.kind, result.is_interpreted) == ("range", True)


@pytest.mark.parametrize("prefix", ["", "while False: pass\n            "], ids=["as written", "in CPython"])
def test_bound_in_another_order_hides_no_deadlock(probe, tmp_path, prefix):
    """In ascending order the step is disabled, and the other order prunes it."""
    text = HIDDEN.format(term=1, guard=prefix + "require(self.term[p] == 1)").replace("dst=self.N[0]", "dst=self.N[1]")
    assert check(probe.load(text, tmp_path), deadlock=True).exit_code == Exit.DEADLOCK


LOCKS = """
class M(Model):
    Key = Int(0, 11)
    keys = Set(Key, init=set(range(12)))
    version = Map(Key, Int(0, 1), init={{key: int(key == {full}) for key in range(12)}})
    seen = Set(Key, init=set())

    @action
    def commit(self):
        for key in self.keys:
            if key % 3:
                self.seen.add(key)
        for key in self.keys:
            require(key >= 10)
            self.version[key] += 1

    @invariant
    def atomic(self):
        return not self.seen
"""


@pytest.mark.parametrize(("full", "verdict"), [(0, "vacuous"), (10, "violated"), (11, "violated")])
def test_long_loop_is_rechecked_without_trying_every_order(probe, tmp_path, full, verdict):
    """The first loop must not fix the order of the second, which fails only if the key `full` comes early."""
    model = probe.load(LOCKS.format(full=full), tmp_path)()
    result = check(model)
    assert (result.verdict.name, result.is_interpreted) == (verdict, False)
    in_python = probe.native_steps(model, model.initial_states()[0])["commit"]
    assert bool(in_python.fault) == (verdict == "violated")
