"""Vacuous invariants: `cannot_fail` is set exactly when brute force finds no type-correct violating state."""

import itertools
import random
from types import SimpleNamespace

import pytest

import quorate
from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Var,
    Version,
    action,
    constraint,
    invariant,
    reachable,
    step_invariant,
    within,
)
from quorate.analyses.vacuity import decide, validity
from quorate.analyses.vacuity.vacuity import vacuous_invariants
from quorate.data.results import CannotFail
from quorate.language.loading.finder import find_model

HEADER = """\
from quorate import *

class Drawn(Model):
    top = Param(1)
    x = Int(0, top, init=0)
    flag = Bool(init=False)
    maybe = Option(Int(0, 1), init=None)
    log = Seq(Int(0, 1), 1, init=())
    seen = Set(Int(0, 1), init=set())

    @action()
    def flip(self):
        self.flag = not self.flag
"""
NUMBERS = ["S.x", "S.x", "S.top", "len(S.log)", "len(S.seen)", "sum(S.log)", "0", "1", "2", "S.log[0]", "2 // S.x"]
TRUTHS = ["S.flag", "S.maybe is None", "S.x in S.seen", "S.maybe == S.x", "all(e <= S.x for e in S.log)"]


def drawn_condition(draw, states, depth=2):
    def atom(texts):
        return draw.choice(texts).replace("S.", f"{draw.choice(states)}.")

    if depth and draw.random() < 0.75:
        left, right = (drawn_condition(draw, states, depth - 1) for _ in range(2))
        return f"({left} {draw.choice(['or', 'or', 'and'])} {right})"
    if draw.random() < 0.3:
        return f"({draw.choice(['', 'not '])}({atom(TRUTHS)}))"
    return f"({atom(NUMBERS)} {draw.choice(['<=', '<=', '!=', '<'])} {atom(NUMBERS)})"


def is_valid_by_brute_force(text, states, top):
    """Evaluate the expression in plain Python on every type-correct state of the `HEADER` model."""
    domains = {
        "x": range(top + 1),
        "flag": [False, True],
        "maybe": [None, 0, 1],
        "log": [[], [0], [1]],
        "seen": [set(), {0}, {1}, {0, 1}],
    }
    rows = itertools.product(*domains.values())
    all_states = [SimpleNamespace(top=top, **dict(zip(domains, row, strict=True))) for row in rows]
    holds = eval(f"lambda {', '.join(states)}: {text}")
    try:
        return all(itertools.starmap(holds, itertools.product(all_states, repeat=len(states))))
    except IndexError, ZeroDivisionError:
        return False


@pytest.mark.slow
@pytest.mark.parametrize("samples", [decide.SAMPLES, 0], ids=["with samples", "z3 alone"])
def test_random_invariants_agree_with_brute_force(samples, tmp_path, monkeypatch):
    monkeypatch.setattr(decide, "SAMPLES", samples)
    draw, source, expected = random.Random(samples), HEADER, {}
    for number in range(80):
        decorator, states = ("step_invariant", ["old", "new"]) if number % 4 == 0 else ("invariant", ["self"])
        text = drawn_condition(draw, states)
        source += f"\n    @{decorator}\n    def p{number}({', '.join(states)}):\n        return {text}\n"
        if is_valid_by_brute_force(text, states, 1):
            expected[f"p{number}"] = CannotFail(() if is_valid_by_brute_force(text, states, 2) else (("top", 2),))
    path = tmp_path / f"drawn_{samples}.py"
    path.write_text(source)
    assert 10 < len(expected) < 70
    assert len(set(expected.values())) == 2
    assert vacuous_invariants(find_model(str(path)), cache_dir=tmp_path) == expected


class Counter(Model):
    top = Param(3)
    x = Int(0, top, init=0)
    wide = Int(0, 10**6, init=0)

    @action()
    def up(self):
        within(self.x < 1)
        self.x += 1

    @constraint
    def small(self):
        return self.x < 2

    @invariant
    def in_range(self):
        return self.x <= 3

    @invariant
    def only_by_bounds(self):
        return self.x < 3

    @invariant
    def needle(self):
        return self.wide != 123_457

    @invariant
    def raises_once(self):
        return 1 // (self.wide - 123_457) < 2

    @step_invariant
    def grows(self, new):
        return new.x >= self.x

    @reachable
    def anything(self):
        return self.x >= 0


@pytest.mark.slow
def test_bounds_rare_violations_and_errors_do_not_imply_vacuity():
    assert vacuous_invariants(Counter) == {"in_range": CannotFail((("top", 4),))}
    assert vacuous_invariants(Counter(top=4)) == {}
    assert vacuous_invariants(Counter, ["needle"]) == {}


def test_cannot_fail_requires_z3_and_leaves_verdict_unchanged():
    plain, flagged = quorate.check(Counter), quorate.check(Counter, z3_time=0.01)
    assert [prop.name for prop in plain.properties if prop.cannot_fail] == []
    assert [prop.name for prop in flagged.properties if prop.cannot_fail] == ["in_range"]
    assert flagged.verdict == plain.verdict


def test_exhausted_z3_budget_reports_no_vacuity(tmp_path, monkeypatch):
    monkeypatch.setattr(decide, "Z3_RESOURCE_LIMIT", 1)
    assert vacuous_invariants(Counter, cache_dir=tmp_path) == {}


def test_results_are_cached_unless_interrupted(tmp_path, monkeypatch):
    assert vacuous_invariants(Counter, cache_dir=tmp_path, interrupted=lambda: True) == {}
    first = vacuous_invariants(Counter, cache_dir=tmp_path)
    monkeypatch.delattr(validity, "SupervisedChild")
    assert vacuous_invariants(Counter, cache_dir=tmp_path) == first != {}


def test_z3_is_skipped_when_sample_violates_invariant(tmp_path, monkeypatch):
    monkeypatch.delattr(decide, "_decide_with_z3")
    assert vacuous_invariants(Counter, ["only_by_bounds", "grows"], cache_dir=tmp_path) == {}


class Unbounded(Model):
    Term = Version(2)
    term = Var(Term, init=0)
    other = Var(Term, init=0)
    count = Int(init=0)
    x = Int(0, 1, init=0)

    @action()
    def renew(self):
        self.term = self.Term.new()

    @invariant
    def ordered(self):
        return self.other <= self.term

    @invariant
    def fits_the_formulas(self):
        return self.count <= 0x2000_0000_0000_0000

    @invariant
    def in_range(self):
        return self.x <= 1


def test_invariants_over_unbounded_variables_are_skipped():
    assert vacuous_invariants(Unbounded) == {"in_range": CannotFail()}


class Mail(Model):
    N = Node(2)
    Ping = Message(src=N, dst=N)
    net = Network(Ping, order="fifo", duplicates=False, capacity=1)
    sent = Map(N, Int(0, 1), init=0)

    @action(a=N, b=N)
    def ping(self, a, b):
        within(self.sent[a] == 0)
        self.sent[a] = 1
        self.net.send(self.Ping(src=a, dst=b))

    @invariant
    def one_per_link(self):
        return all(self.net.count(self.Ping(src=a, dst=b)) <= 1 for a in self.N for b in self.N)

    @invariant
    def few(self):
        return len(self.net) <= 3

    @invariant
    def two_senders(self):
        return sum(self.sent[a] for a in self.N) <= 2


def test_vacuity_with_networks_depends_on_node_count():
    # Literal capacities are scaled with the number of nodes.
    assert vacuous_invariants(Mail) == dict.fromkeys(["one_per_link", "two_senders"], CannotFail((("N", 3),)))
