"""Tests for `@after_step`. The oracle is the same model with the calls written out."""

import textwrap

import pytest

from quorate import (
    Bool,
    History,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    action,
    after_step,
    check,
    invariant,
    process,
    prove,
    receive,
    require,
    simulate,
    with_faults,
)
from quorate.compiler.compile import compile_model
from quorate.compiler.lint import lint_model
from quorate.data.errors import DeclarationError, LoadError
from quorate.language.loading.finder import find_model


class Relay(Model):
    """A node passes its token on, and counts the steps that it has taken."""

    N = Node(2)
    Token = Message(src=N, dst=N)
    network = Network(Token, duplicates=False, capacity=2)
    holds = Map(N, Bool(), init=True)
    steps = Map(N, Int(0, 4), init=0, durable=True)

    @action(i=N, j=N)
    def give(self, i, j):
        require(i != j and self.holds[i] and len(self.network) < 2)
        self.network.send(self.Token(i, j))
        self.drop(i)

    @action(i=N)
    def drop(self, i):
        self.holds[i] = False

    @receive(Token)
    def take(self, m):
        if self.holds[m.dst]:
            return
        self.holds[m.dst] = True

    def count(self, i):
        self.steps[i] = min(self.steps[i] + 1, 3)

    @invariant
    def steps_fit(self):
        return all(self.steps[i] <= 3 for i in self.N)

    @invariant
    def acted_before_losing_the_token(self):
        return all(self.holds[i] or self.steps[i] > 0 for i in self.N)


class Counted(Relay):
    @after_step(i=Relay.N)
    def count(self, i):
        super().count(i)


class CountedByHand(Relay):
    def give(self, i, j):
        require(i != j and self.holds[i] and len(self.network) < 2)
        self.network.send(self.Token(i, j))
        self.holds[i] = False
        self.count(i)

    def drop(self, i):
        super().drop(i)
        self.count(i)

    def take(self, m):
        super().take(m)
        self.count(m.dst)


def edges(model):
    seen, found = set(model.initial_states()), set()
    pending = list(seen)
    for state in pending:
        for step in model._interpreter.transitions(state):
            if step.state is not None:
                found.add((str(state), step.action, str(step.state)))
                if step.state not in seen:
                    seen.add(step.state)
                    pending.append(step.state)
    return found


def test_the_method_runs_once_after_each_step_even_an_early_return_or_a_helper_call():
    assert edges(Counted()) == edges(CountedByHand())
    assert check(Counted, strategy="exact").assert_holds().states == check(CountedByHand, strategy="exact").states


def test_the_method_is_not_reported_as_unused():
    assert "Q906" not in {warning.code for warning in lint_model(Counted)}


def test_without_the_decorator_the_method_never_runs():
    assert check(Relay).trace.property == "acted_before_losing_the_token"


@pytest.mark.slow
def test_proofs_and_random_walks_run_the_method():
    assert prove(Counted, workers=1, lemma_time=0).unbounded == ("N",)
    assert simulate(Counted, walks=50, seed=1).trace is None
    assert simulate(Relay, walks=50, seed=1).trace is not None


def test_an_added_action_and_an_override_need_no_decorator():
    class Edited(Counted):
        @action(i=Relay.N)
        def rest(self, i):
            pass

        def count(self, i):
            self.steps[i] = 2

    model = Edited()
    [start] = model.initial_states()
    rested = [step.state for step in model._interpreter.transitions(start) if step.action == "rest"]
    assert sorted(sorted(state["steps"].values()) for state in rested) == [[0, 2], [0, 2]]


@pytest.mark.parametrize("faults", [{"crash": 1}, {"loss": 1}, {"duplication": 1}, {"partition": 1}])
def test_a_crash_is_a_step_of_its_node_and_a_fault_of_the_network_is_not(faults):
    model = with_faults(Counted, **faults)()
    pending, taken = list(model.initial_states()), set()
    for state in pending[:1] + [step.state for step in model._interpreter.transitions(pending[0])]:
        for step in (step for step in model._interpreter.transitions(state) if step.state is not None):
            counted = sum(step.state["steps"].values()) - sum(state["steps"].values())
            assert counted == (step.action in ("give", "drop", "take", "crash", "restart")), step.action
            taken.add(model.fault_actions.get(step.action))
    assert taken >= faults.keys()


def test_each_step_of_a_process_ends_with_the_method():
    class Worker(Model):
        W = Node(1)
        level = Map(W, Int(0, 2), init=0)
        peak = History(Map(W, Int(0, 2), init=0))
        total = Map(W, Int(0, 4), init=0)

        @process(w=W)
        def work(self, w):
            yield "fill"
            self.level[w] = 2
            yield "drain"
            self.level[w] = 1

        @after_step(w=W)
        def record(self, w):
            self.total[w] += self.level[w]
            self.peak[w] = max(self.peak[w], self.level[w])

        @invariant
        def below_three(self):
            return all(self.total[w] < 3 for w in self.W)

    assert len(check(Worker).trace.steps) == 3


HANDOVER = """
from quorate import *


class Handover(Model):
    N = Node(2)
    Ask = Message(src=N, dst=N)
    Tell = Message(dst=N, src=N, flag=Bool())
    Shout = Message(src=N)
    network = Network(Ask, Tell, Shout)
    leads = Map(N, Bool(), init=False)
    trusts = Map(Bool(), Map(N, Map(N, Bool())), init=False)
    leaders = Set(N, init=set())
    chief = Var(N | None, init=None)
    clock = Int(0, 1, init=0)
    unread = Map(N, Bool(), init=False)
    has_led = Map(N, Bool(), init=False)

    @action(i=N, j=N)
    def ask(self, i, j):
        self.network.send(self.Ask(i, j))

    def promote(self, node):
        self.leads[node] = True

    @after_step(i=N)
    def record(self, i):
        is_chief = i in self.leaders or self.chief == i or self.trusts[True][i][i]
        self.has_led[i] = self.has_led[i] or self.leads[i] or (is_chief and self.clock == 0)

    @invariant
    def recorded(self):
        return all(self.has_led[i] for i in self.N if self.leads[i])

"""
OF_TWO = "@action(i=N, j=N)\ndef act(self, i, j):"
HANDLER = "@receive(Ask | Tell)\ndef act(self, m):"
IN_CPYTHON = "; require(str(self.clock).isdigit())"


def handover(folder, header, body):
    path = folder / "handover.py"
    path.write_text(HANDOVER + textwrap.indent(f"{header}\n    {body}\n", "    "))
    return find_model(str(path))


OBSERVED = [
    (OF_TWO, "self.leads[i] = True"),
    (OF_TWO, "me = i; self.promote(me)"),
    (OF_TWO, "self.trusts[True][i][j] = True; self.leaders.add(i)"),
    (OF_TWO, "self.unread[j] = True; self.clock = 1"),
    (HANDLER, "i, j = m.dst, m.src; self.promote(i)"),
    (HANDLER, "row = self.trusts[False][m.dst]; row[m.src] = True"),
    ("@action\ndef act(self):", "self.leaders = set(self.N)"),
    ("@receive(Shout, i=N)\ndef act(self, m, i):", "self.leads[i] = True"),
]
UNOBSERVED = [
    (OF_TWO, "self.leads[j] = True"),
    (OF_TWO, "self.promote(j)"),
    (OF_TWO, "i = j; self.leads[i] = True"),
    (OF_TWO, "self.leads[i if self.clock else j] = True"),
    (OF_TWO, "row = self.trusts[True][j]; row[i] = True"),
    (OF_TWO, "self.leads = {n: True for n in self.N}"),
    (OF_TWO, "self.leaders.add(j)"),
    (OF_TWO, "self.leaders = {j}"),
    (OF_TWO, "self.chief = j"),
    (OF_TWO, "self.has_led[j] = True"),
    (HANDLER, "self.leads[m.src] = True"),
    ("@action\ndef act(self):", "group = self.leaders; group.update(self.N)"),
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("suffix", ["", IN_CPYTHON])
@pytest.mark.parametrize(("header", "body"), OBSERVED)
def test_an_action_may_change_its_own_node(tmp_path, header, body, suffix):
    check(handover(tmp_path, header, body + suffix)).assert_holds()


@pytest.mark.parametrize(("header", "body"), UNOBSERVED)
def test_an_action_that_can_change_another_node_is_refused(tmp_path, header, body):
    with pytest.raises(LoadError) as refused:
        check(handover(tmp_path, header, body))
    [error] = refused.value.diagnostics
    assert error.code == "Q620"
    assert not error.span.path.startswith("<")


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("header", "body"), UNOBSERVED)
def test_in_cpython_such_a_step_fails(tmp_path, header, body):
    result = check(handover(tmp_path, header, body + IN_CPYTHON))
    assert "act can change" in result.trace.fault.message


@pytest.mark.parametrize(
    "declare", [lambda: after_step(), lambda: after_step(i=Bool()), lambda: after_step(i=Relay.N)(lambda self: None)]
)
def test_the_decorator_needs_one_node(declare):
    with pytest.raises(DeclarationError, match="@after_step needs"):
        declare()


def test_a_method_cannot_write_what_an_earlier_one_has_used():
    class Settled(Counted):
        @after_step(i=Relay.N)
        def settle(self, i):
            self.steps[i] = 0

    with pytest.raises(LoadError) as refused:
        Settled()
    assert "settle writes steps after count has used it" in refused.value.diagnostics[0].message


def test_a_set_of_nodes_is_watched_although_the_method_writes_it(tmp_path):
    method = "@after_step(i=N)\ndef forget(self, i):\n    me = self\n    me.others.discard(i)\n"
    # The alias of `self` makes the action run in CPython.
    result = check(handover(tmp_path, f"others = Set(N, init=set())\n{method}{OF_TWO}", "self.others.add(j)"))
    assert "act can change others" in result.trace.fault.message


def test_a_duplicate_delivery_compiles():
    class Duplicating(Counted):
        network = Network(Relay.Token, order="fifo", duplicates=True, capacity=1)

    assert "duplicate_and_take" in [action.name for action in compile_model(Duplicating()).actions]


def test_a_process_may_receive_a_message():
    class Calls(Model):
        C = Node(2)
        Answer = Message(src=C, dst=C)
        network = Network(Answer)
        got = Map(C, Bool(), init=False)
        seen = Map(C, Bool(), init=False)

        @process(c=C)
        def call(self, c):
            yield "ask"
            self.network.send(self.Answer(c, c))
            yield "listen", self.Answer
            self.got[c] = True

        @after_step(c=C)
        def record(self, c):
            self.seen[c] = self.got[c]

        @invariant
        def recorded(self):
            return all(self.seen[c] == self.got[c] for c in self.C)

    check(Calls).assert_holds()


def test_the_method_cannot_disable_a_step():
    class Guarded(Counted):
        def count(self, i):
            require(self.holds[i])

    with pytest.raises(LoadError) as refused:
        Guarded()
    assert "cannot disable the step" in refused.value.diagnostics[0].message
