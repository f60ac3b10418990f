"""Proofs for any size of unrolled loops, distinctness, tuples and Byzantine quorums.

Each `false_` twin goes to the solver without validation or a search, and a separate search confirms that it is false.
"""

from enum import IntEnum

import pytest
from validating import skip_validation, validate_fully

from quorate import (
    Bool,
    Int,
    Map,
    Model,
    Node,
    Param,
    Seq,
    Set,
    Var,
    action,
    check,
    checkpoint,
    constraint,
    invariant,
    prove,
    require,
)
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import prover, query_solver
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline

pytestmark = pytest.mark.slow


def alternating_sum(items):
    total = 0
    for item in items:
        total = item - total
    return total


class Unrolled(Model):
    nodes = Param(2)
    length = Param(2)
    N = Node(nodes)
    Digit = Int(0, 2)
    log = Map(N, Seq(Digit, length), init=[])
    kept = Seq(Digit, length, init=[])
    last = Map(Digit, Digit, init=0)

    @action(n=N, digit=Digit)
    def write(self, n, digit):
        require(len(self.log[n]) < self.length and alternating_sum(self.log[n]) <= digit)
        self.log[n].append(digit)

    @action(n=N)
    def copy(self, n):
        self.kept = [digit for digit in self.log[n] if digit]
        checkpoint(len(self.kept) <= len(self.log[n]))
        for digit in self.log[n]:
            self.last = {key: min(key, digit) for key in self.Digit}
            if digit == 1:
                break

    @constraint
    def is_small(self):
        return alternating_sum(self.kept) <= 2

    @invariant
    def ascends(self):
        return all(alternating_sum(self.log[n]) >= 0 for n in self.N)

    @invariant
    def is_filtered(self):
        return 0 not in self.kept and self.last[1] <= 1

    @invariant
    def false_last_item_is_dropped(self):
        return len(self.kept) < 2

    @invariant
    def false_loop_never_runs(self):
        return self.last[2] < 2


class Distinct(Model):
    nodes = Param(3)
    N = Node(nodes)
    Term = Int(0, 3)
    term = Map(N, Term, init=0)
    up = Set(N, init=set())
    log = Seq(Term, nodes, init=[])

    @action(n=N, term=Term)
    def join(self, n, term):
        require(all(self.term[other] != term for other in self.up))
        self.term[n] = term
        self.up.add(n)

    @action(term=Term)
    def write(self, term):
        require(term not in self.log and len(self.log) < self.nodes)
        self.log.append(term)

    @invariant
    def terms_differ(self):
        return len({self.term[n] for n in self.up}) == len(self.up)

    @invariant
    def entries_differ(self):
        return len(self.log) <= len(set(self.log))

    @invariant
    def false_all_terms_differ(self):
        return len({self.term[n] for n in self.N}) == self.nodes

    @invariant
    def false_halves_differ(self):
        return not len({term // 2 for term in self.log}) < len(self.log)

    @invariant
    def false_count_of_another_set(self):
        return len({self.term[n] for n in self.up if self.term[n]}) == len(self.up)


class Level(IntEnum):
    HIGH = 5
    LOW = 1


class Tuples(Model):
    nodes = Param(2)
    N = Node(nodes, symmetric=False)
    owner = Var(N, init=N[1])
    level = Map(N, Level, init=Level.LOW)
    term = Map(N, Int(0, 1), init=0)

    @action(n=N, level=Level, term=Int(0, 1))
    def change(self, n, level, term):
        self.level[n] = level
        self.term[n] = term

    def best(self):
        return max((self.level[n], self.term[n]) for n in self.N)

    @invariant
    def high_wins(self):
        return self.level[self.owner] == Level.LOW or self.best()[0] == Level.HIGH

    @invariant
    def tuples_are_ordered(self):
        pair = (self.term[self.owner], 1)
        return pair > (0, 0) and pair != (1, 0)

    @invariant
    def false_last_member_wins(self):
        return self.level[self.owner] == Level.HIGH or self.best()[0] == Level.LOW

    @invariant
    def false_first_node_owns(self):
        return self.owner == self.N[0]


class Byzantine(Model):
    nodes = Param(4)
    f = Param(1)
    N = Node(nodes)
    yes = Set(N, init=set())
    no = Set(N, init=set())
    faulty = Set(N, init=set())

    @action(yes=Set(N), no=Set(N))
    def vote(self, yes, no):
        self.yes, self.no, self.faulty = yes, no, yes & no

    def agrees(self, faults):
        size = (self.nodes + self.f) // 2
        is_split = len(self.yes) > size and len(self.no) > size and self.yes & self.no <= self.faulty
        return not is_split or len(self.faulty) > faults

    @invariant
    def tolerates_f(self):
        return self.agrees(self.f)

    @invariant
    def false_tolerates_one_more(self):
        return self.agrees(self.f + 1)


class Successor(Model):
    top = Param(2)
    x = Int(0, top, init=0)
    seen = Set(Int(0, top), init=set())

    @action
    def advance(self):
        require(self.x < self.top)
        self.x += 1
        self.seen.add(self.x)

    @invariant
    def has_no_gap(self):
        return self.seen == set(range(1, self.x + 1))

    @invariant
    def has_successor(self):
        return any(number > self.x for number in {self.x + 1})

    @invariant
    def false_last_is_missing(self):
        return self.seen == set(range(1, self.x))


FREE = {Unrolled: ["nodes"], Distinct: ["nodes"], Tuples: ["nodes"], Byzantine: ["nodes", "f"], Successor: ["top"]}


def names(model, *, are_true):
    return {prop.name for prop in model.model_properties() if prop.name.startswith("false_") != are_true}


@pytest.mark.parametrize("model", FREE)
def test_only_the_true_invariants_are_proved(model, monkeypatch):
    skip_validation(monkeypatch)
    monkeypatch.setattr(query_solver, "MAX_SECONDS", 1.0)
    result = prover.prove_parameterized(
        ModelBuild(model), model.model_properties(), (), FREE[model], ProofOptions(), Deadline()
    )
    assert not result.unsupported
    assert {goal.name for goal in result.goals} == names(model, are_true=True)


@pytest.mark.parametrize("model", FREE)
def test_a_search_violates_each_twin(model):
    for name in names(model, are_true=False):
        assert check(model(), properties=[name]).verdict.name == "violated", name


@pytest.mark.parametrize("model", FREE)
def test_the_encoding_is_exact(model):
    solver = query_solver.ParameterizedSolver(ModelBuild(model), model.model_properties(), FREE[model])
    assert all(solver.transition(index).is_exact for index in range(len(solver.system.actions)))
    result = validate_fully(solver, model(), range(len(solver.properties)), walks_everywhere=False)
    # Only samples can validate a quantifier over a computed range.
    sampled = ("property has_no_gap", "property false_last_is_missing") if model is Successor else ()
    assert result.coverage().undecided == sampled


GIGA = 10**9
HUGE = 2**59


class BeyondMachineIntegers(Successor):
    """In Python, each of these is false at x = 4 * GIGA."""

    @invariant
    def quotient_is_small(self):
        return all(value <= 3 * GIGA for value in {abs(self.x * GIGA) // GIGA})

    @invariant
    def minimum_is_large(self):
        return all(value >= -4 * HUGE for value in {min(-self.x * GIGA, 0)})

    @invariant
    def loop_is_short(self):
        total = 0
        for number in range(max(self.x * GIGA, 0) // HUGE):
            total = 2 * number - total
        return total <= 4


@pytest.mark.parametrize("name", ["quotient_is_small", "minimum_is_large", "loop_is_short"])
def test_no_bound_follows_from_the_range_of_machine_integers(name):
    assert prove(BeyondMachineIntegers, properties=[name], for_any=["top"], workers=1).unbounded == ()


class DistantRanges(Model):
    """In Python, each of these is false at top = 4 * GIGA."""

    top = Param(0)
    flag = Bool(init=False)

    @action
    def flip(self):
        self.flag = not self.flag

    @invariant
    def element_is_small(self):
        first = self.top * GIGA
        return all(value <= 4 for number in range(first, first + 1) for value in {number // HUGE})

    @invariant
    def element_is_large(self):
        first = -self.top * GIGA
        return all(value >= -4 for number in range(first, first + 1) for value in {number // HUGE})

    @invariant
    def even_element_is_small(self):
        first = self.top * GIGA
        return all(value <= 4 for number in range(first, first + 1, 2) for value in {number // HUGE})


@pytest.mark.parametrize("name", ["element_is_small", "element_is_large", "even_element_is_small"])
def test_a_loop_variable_can_exceed_the_range_of_machine_integers(name):
    assert prove(DistantRanges, properties=[name], for_any=["top"], workers=1).unbounded == ()


def test_the_length_of_an_unrolled_sequence_stays_fixed():
    without = sorted(names(Unrolled, are_true=False))
    result = prove(Unrolled, without=without, for_any=["nodes", "length"], workers=1)
    assert result.unbounded == ("nodes",)
    assert result.only_at == (("length", 2),)
