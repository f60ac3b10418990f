"""Dead-cell rules: the expected ones are inferred, planted wrong ones are rejected, and limits yield no rule."""

from dataclasses import replace

import pytest
import z3

from quorate import (
    Bool,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Seq,
    action,
    constraint,
    eventually,
    invariant,
    receive,
    require,
    step_invariant,
    within,
)
from quorate.analyses.reduce.dead_cells import sweep
from quorate.analyses.reduce.dead_cells.budget import BudgetedSolver, NoAnswerError, SolverBudget
from quorate.analyses.reduce.dead_cells.candidates import BOOL
from quorate.analyses.reduce.dead_cells.places import Place
from quorate.analyses.reduce.dead_cells.rules import KEY, Rule
from quorate.analyses.reduce.dead_cells.sweep import WORK_LIMIT, sweep_dead_cells
from quorate.analyses.reduce.dead_cells.verifier import StatePair, SymbolicSystem, find_objection
from quorate.compiler import ir
from quorate.compiler.compile import compile_model
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.search.symmetry.static_check import find_asymmetries
from quorate_models.paxos import Paxos

ALWAYS = ir.Const(BOOL, True)


class StalePings(Model):
    """A ping is dead once its receiver has moved to a later term, or `hits` is at its maximum."""

    N = Node(3)
    T = Int(0, 2)
    Ping = Message(dst=N, term=T)
    term = Map(N, T, init=0)
    hits = Int(0, 3, init=0)
    network = Network(Ping)

    @action(i=N)
    def advance(self, i):
        require(self.term[i] < 2)
        self.term[i] += 1

    @action(i=N)
    def ping(self, i):
        self.network.send(self.Ping(dst=i, term=self.term[i]))

    @receive(Ping)
    def on_ping(self, m):
        require(m.term == self.term[m.dst] and self.hits < 3)
        self.hits += 1

    @invariant
    def safe(self):
        return self.hits < 3


class TermGoesBack(StalePings):
    @action(i=StalePings.N)
    def wipe(self, i):
        self.term[i] = 0


class CountsPings(StalePings):
    @action
    def notice(self):
        require(len(self.network) == 3)
        self.hits = 3


class PropertyReadsPings(StalePings):
    @invariant
    def few(self):
        return len(self.network) < 5


class ConstraintReadsPings(StalePings):
    @constraint
    def few(self):
        return len(self.network) < 5


class StepInvariantReadsPings(StalePings):
    @step_invariant
    def grows(self, new):
        return len(new.network) >= len(self.network)


class StalePingFails(StalePings):
    @receive(StalePings.Ping)
    def audit(self, m):
        assert m.term >= self.term[m.dst]


class StalePingIsPruned(StalePings):
    @receive(StalePings.Ping)
    def audit(self, m):
        within(m.term >= self.term[m.dst])


class StalePingLeavesConstraint(StalePings):
    """Only a stale ping reaches the bound, so removing it would turn "holds within bounds" into "holds"."""

    late = Bool(init=False)

    @receive(StalePings.Ping)
    def audit(self, m):
        require(m.term < self.term[m.dst])
        self.late = True

    @constraint
    def on_time(self):
        return not self.late


class StalePingStutters(StalePings):
    """A step that changes nothing can still violate a step invariant."""

    @receive(StalePings.Ping)
    def ignore(self, m):
        require(m.term < self.term[m.dst])

    @step_invariant
    def progresses(self, new):
        return new.hits > self.hits


class BoundedPings(StalePings):
    network = Network(StalePings.Ping, capacity=2)


class ConsumedPings(StalePings):
    network = Network(StalePings.Ping, duplicates=False, capacity=2)


class LivePings(StalePings):
    @eventually
    def is_hit(self):
        return self.hits > 0


class UnreadLog(Model):
    """No action reads the log, but appending fails when it is full."""

    log = Seq(Bool(), 2, init=())

    @action
    def write(self):
        self.log.append(True)


def swept(model, **options):
    return sweep_dead_cells(compile_model(model), model.initial_states()[0], **options)


def objection(system, rule):
    symbolic = SymbolicSystem(system, SolverBudget(WORK_LIMIT, Deadline()))
    return find_objection(StatePair(symbolic, rule.place, rule.key, ()), rule)


def ping_rule(system, operator="lt"):
    """Return the rule that a ping is dead if `m.term <operator> term[m.dst]`."""
    names = [name for name, _ in system.variables]
    terms, network = (ir.Variable(system.variables[at][1], at) for at in map(names.index, ("term", "network")))
    [ping] = network.type.element.options
    dst, term = (ir.Field(kind, ir.Local(ping, KEY), name) for name, kind in ping.fields.items())
    condition = ir.Operate(BOOL, operator, (term, ir.Index(term.type, terms, dst, 0)))
    return Rule(Place(network.index, 0), ping, condition, None, (ping,))


def test_stale_messages_are_inferred_and_described():
    assert swept(StalePings()).descriptions == ("Ping messages m when m.term < term[m.dst] or hits >= 3",)


@pytest.mark.slow
def test_paxos_rules_keep_the_model_symmetric():
    model = Paxos()
    system = compile_model(model, [prop for prop in model._meta.model_properties() if prop.name == "agreement"])
    result = sweep_dead_cells(system, model.initial_states()[0])
    assert result.descriptions == (
        "Promise messages m when any(x.bal == m.bal for x in network.of(Accept))",
        "Prepare messages m when all(promised[x] >= m.bal for x in Acceptor)",
    )
    assert list(find_asymmetries(result.system).values()) == [{}, {}]


@pytest.mark.parametrize(
    ("model", "reason"),
    [
        (StalePings, None),
        (TermGoesBack, "wipe uses the cell"),
        (CountsPings, "notice uses the cell"),
        (PropertyReadsPings, "a property reads the cell"),
        (ConstraintReadsPings, "a property reads the cell"),
        (StepInvariantReadsPings, "a step invariant reads the cell"),
        (StalePingFails, "audit uses the cell"),
        (StalePingIsPruned, "audit uses the cell"),
        (StalePingLeavesConstraint, "audit uses the cell"),
        (StalePingStutters, "ignore uses the cell"),
        (LivePings, "temporal properties are not preserved"),
    ],
)
def test_the_stale_ping_rule_is_rejected_wherever_it_is_wrong(model, reason):
    system = compile_model(model())
    assert objection(system, ping_rule(system)) == reason


@pytest.mark.parametrize(("operator", "action_name"), [("le", "on_ping"), ("gt", "advance")])
def test_a_wrong_comparison_is_rejected(operator, action_name):
    system = compile_model(StalePings())
    assert objection(system, ping_rule(system, operator)) == f"{action_name} uses the cell"


def test_the_negated_receive_guard_is_rejected():
    system = compile_model(StalePings())
    rule = ping_rule(system, "eq")
    assert objection(system, replace(rule, condition=ir.Operate(BOOL, "not", (rule.condition,)))) is not None


def test_malformed_conditions_are_rejected():
    system = compile_model(StalePings())
    rule = replace(ping_rule(system), locals=(ping_rule(system).key, BOOL))
    network = ir.Variable(system.variables[rule.place.variable][1], rule.place.variable)
    is_present = ir.Operate(BOOL, "contains", (network, ir.Convert(network.type.element, ir.Local(rule.key, KEY), 0)))
    term = rule.condition.arguments[0]
    sometimes_assigned = ir.Branch(rule.condition, (ir.Assign(1, ALWAYS),), ())
    finished_loop = ir.Fold(BOOL, "any", (ir.Loop(1, ir.AllOf(BOOL), (), ()),), ALWAYS, None, 0)
    extras = [
        (ir.Lazy(BOOL, "and", (finished_loop, ir.Local(BOOL, 1))), "the condition reads an unassigned local"),
        (is_present, "the condition reads the cells that it resets"),
        (ir.Operate(BOOL, "lt", (ir.Operate(term.type, "floordiv", (term, term), 0), term)), "the sweep may fail"),
        (ir.Do(BOOL, (ir.Guard("require", rule.condition, 0),), ALWAYS), "the sweep has a side effect"),
        (ir.Local(BOOL, 1), "the condition reads an unassigned local"),
    ]
    for extra, reason in extras:
        assert objection(system, replace(rule, condition=ir.Lazy(BOOL, "and", (rule.condition, extra)))) == reason
    stale_read = ir.Lazy(BOOL, "and", (ir.Do(BOOL, (sometimes_assigned,), ir.Local(BOOL, 1)), ALWAYS))
    assert objection(system, replace(rule, condition=stale_read)) == "the condition reads an unassigned local"


def test_a_variable_that_decides_only_a_runtime_error_is_live():
    system = compile_model(UnreadLog())
    rule = Rule(Place(0, None), None, ALWAYS, ir.Display(system.variables[0][1], (), 0), (BOOL,))
    assert objection(system, rule) == "write uses the cell"


def test_a_wrong_inference_is_not_applied(monkeypatch):
    monkeypatch.setattr(sweep, "infer_rule", lambda pair, candidate: replace(candidate, condition=ALWAYS))
    assert swept(StalePings()).rules == ()


@pytest.mark.parametrize("model", [BoundedPings, ConsumedPings, LivePings])
def test_unsupported_systems_are_unchanged(model):
    assert swept(model()).system == compile_model(model())


@pytest.mark.parametrize("work_limit", [0, 3_000, 30_000])
def test_an_exhausted_budget_yields_no_rule(work_limit):
    assert swept(StalePings(), work_limit=work_limit).rules == ()


def test_a_hard_query_stops_at_the_resource_limit():
    x, y = z3.BitVecs("x y", 64)
    factors = [z3.And(z3.UGT(factor, 1), z3.ULT(factor, 2**32)) for factor in (x, y)]
    with pytest.raises(NoAnswerError):
        BudgetedSolver(SolverBudget(50_000, Deadline()), x * y == 2**61 - 1, *factors).is_satisfiable()


def test_unknown_is_not_a_proof(monkeypatch):
    monkeypatch.setattr(sweep, "infer_rule", lambda pair, candidate: replace(candidate, condition=ALWAYS))
    monkeypatch.setattr(z3.Solver, "check", lambda *_: z3.unknown)
    assert swept(StalePings()).rules == ()


def test_an_interrupt_and_a_time_limit_stop_the_analysis():
    with pytest.raises(KeyboardInterrupt):
        swept(StalePings(), deadline=Deadline(interrupted=lambda: True))
    with pytest.raises(DeadlineExceeded):
        swept(StalePings(), deadline=Deadline(0))
