"""Explanations of a property's value: the deciding operand, or the binding that decides a quantifier."""

from enum import Enum

import pytest

from quorate import Bool, Int, Map, Model, Node, Seq, Set, action, invariant, step_invariant
from quorate.data.trace import Fault
from quorate.execution.explanation.explain_property import explain_expression, explain_property
from quorate.execution.state_expression import StateExpression


def both_in(m, i, j):
    return i in m.marked and j in m.marked


class Example(Model):
    class Role(Enum):
        IDLE = 1
        LEADER = 2

    N = Node(3)
    role = Map(N, Role, init=Role.LEADER)
    term = Map(N, Int(0, 9), init=4)
    marked = Set(N, init=set())
    x = Int(0, 9, init=3)

    @action()
    def step(self):
        self.x += 1

    def small(self, bound):
        return self.x < bound

    @invariant
    def conjunction(self):
        return self.x == 3 and self.x < 2 and self.x > 100

    @invariant
    def disjunction(self):
        return self.x == 1 or self.small(2)

    @invariant
    def negated_witness(self):
        return not any(
            i != j
            and self.role[i] == self.Role.LEADER  # a comment inside
            and self.term[i] == self.term[j]
            for i in self.N
            for j in self.N
        )

    @invariant
    def counterexample(self):
        return all(self.term[i] + 1 == self.term[j] for i in self.N for j in self.N if i != j)

    @invariant
    def no_witness(self):
        return any(self.term[i] > 7 for i in self.N)

    @invariant
    def module_helper(self):
        return both_in(self, self.N.unrank(0), self.N.unrank(1))

    @step_invariant
    def shrinks(self, new):
        return new.x <= self.x


PLACES = {
    "conjunction": {("x",)},
    "disjunction": {("x",)},
    "negated_witness": {("role", "n1"), ("term", "n1"), ("term", "n2")},
    "counterexample": {("term", "n1"), ("term", "n2")},
    "no_witness": {("term",)},
    "module_helper": {("marked", "n1")},
}


@pytest.mark.parametrize("name", PLACES)
def test_explanation_lists_the_state_locations_in_its_source(name):
    model = Example()
    reason = explain_property(getattr(Example, name), model.at(model.initial_states()[0]))
    assert set(reason.places()) == PLACES[name]


LINES = {
    "conjunction": "self.x < 2 (it is 3)",
    "disjunction": "self.x == 1 (it is 3) or self.x < 2 (it is 3)",
    "negated_witness": (
        "i = n1, j = n2: not (n1 != n2 and self.role[n1] == LEADER and self.term[n1] == self.term[n2] (both 4))"
    ),
    "counterexample": "i = n1, j = n2: self.term[n1] + 1 == self.term[n2] (5 and 4)",
    "no_witness": "self.term[i] > 7 (true for no choice of i)",
    "module_helper": "self.N.unrank(0) in self.marked (n1 in {})",
}


@pytest.mark.parametrize("name", LINES)
def test_explanation_shows_the_deciding_subexpression(name):
    model = Example()
    [state] = model.initial_states()
    prop = next(prop for prop in model._meta.model_properties() if prop.name == name)
    assert not prop(model.at(state))
    assert explain_property(prop, model.at(state)).line() == LINES[name]


def test_a_step_invariant_is_explained_with_old_and_new_values():
    model = Example()
    [old] = model.initial_states()
    [step] = model.successors(old)
    [prop] = [prop for prop in model._meta.model_properties() if prop.kind == "step_invariant"]
    assert explain_property(prop, model.at(old), model.at(step.state)).line() == "new.x <= self.x (4 <= 3)"


class Log(Model):
    log = Seq(Int(0, 2), 2, init=())
    i = Int(-1, 9, init=-1)

    @action()
    def step(self):
        self.log.append(0)

    def first(self):
        return self.log[0]

    def begins(self, value):
        return self.first() == value


FAILING = [
    "m.log[0] == 0",
    "0 <= m.log[0] < 2",
    "not m.log[0] == 0",
    "m.i < 0 and m.log[0] == 0",
    "m.i > 0 or m.log[0] == 0",
    "m.i == 0 if m.log[0] else m.i > 0",
    "any(k == 1 for k in range(m.log[0]))",
    "all(k < 5 for k in range(2) if m.log[0] == k)",
    "all(m.log[0] == k for k in range(2))",
    "any(k == j for k in range(2) for j in range(m.log[0]))",
    "bool(m.log[0])",
    "max(m.log[0], 1) == 1",
    "m.begins(m.log[0])",
    "m.begins(0)",
    "m.i + m.log[0] == 0",
]


@pytest.mark.parametrize("text", FAILING)
def test_explanation_shows_the_subexpression_that_fails(text):
    # Regression: an invariant that could not be evaluated in a state produced by z3 caused a traceback.
    model = Log()
    [state] = model.initial_states()
    expression = StateExpression(model, text)
    assert isinstance(expression.evaluate(state), Fault)
    line = explain_expression(expression, state).line()
    assert " fails: " in line


def test_short_circuited_operand_is_not_reported_as_failing():
    model = Log()
    [state] = model.initial_states()
    assert "fails" not in explain_expression(StateExpression(model, "0 < m.i < m.log[0]"), state).line()


class Orders(Model):
    N = Node(2)
    told = Map(N, Bool(), init=False)
    done = Bool(init=False)
    x = Int(0, 3, init=0)

    @action(n=N)
    def step(self, n):
        self.told[n] = not self.told[n]
        self.done = not self.done
        self.x = (self.x + 1) % 4


class Returning(Orders):
    """Properties with more than one return."""

    @invariant
    def early(self):
        if not self.done:
            return True
        return self.x == 0

    @invariant
    def constant(self):
        if self.done and self.x > 0:  # noqa: SIM103 - as people write
            return False
        return True

    @invariant
    def local(self):
        over = self.done
        return self.x == 0 or not over

    @invariant
    def loop(self):
        for n in self.N:  # noqa: SIM110 - as people write
            if self.told[n]:
                return False
        return True

    @invariant
    def counted(self):
        told = 0
        for n in self.N:
            told += self.told[n]
        return told < 1


RETURNS = {
    "early": "self.x == 0 (it is 1)",
    "constant": "not (self.done and self.x > 0 (it is 1))",
    "local": "self.x == 0 (it is 1) or not self.done",
    "loop": "n = n1: not self.told[n1]",
    "counted": "told < 1 (it is 1)",
}


@pytest.mark.parametrize("name", RETURNS)
def test_property_with_several_statements_or_returns_is_explained(name):
    model = Returning()
    [start] = model.initial_states()
    state = next(step.state for step in model.successors(start))
    reason = explain_property(getattr(Returning, name), model.at(state))
    assert reason.line() == RETURNS[name]
