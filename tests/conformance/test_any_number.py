"""The formulas for any number of nodes agree with CPython on shipped and random models.

These tests run the validation that precedes each proof, on more samples and also for properties without a proof. What
z3 proves of random protocols is then checked at the smallest sizes.
"""

from contextlib import suppress

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st

from quorate import Int, Map, Message, Model, Network, Node, Param, action, invariant, receive, require
from quorate.analyses.prove.parameterized.prover import AnyProver
from quorate.analyses.prove.parameterized.query_solver import AnyAsker
from quorate.analyses.prove.parameterized.validation.validate import validate
from quorate.analyses.prove.workers import Here
from quorate.compiler.build import Build
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}
randoms = st.randoms(use_true_random=True)

MODELS = ["lock-server", "two-phase-commit", "three-phase-commit", "tombstones", "zab"]
LARGER = ["raft-election", "gossip-rounds", "paxos", "voting", "membership", "raft-tla"]


def validated(model, work):
    """Validate each property that has a formula. Return the comparisons, or None if an action is refused."""
    free = [name for name, parameter in model.parameters().items() if parameter.choices is None]
    listed = [*model.model_properties(), *model.model_lemmas()]
    properties = [prop for prop in listed if prop.kind in ("invariant", "step_invariant")]
    asker = AnyAsker(Build(model), properties, free)
    if any(asker.without_formula()):
        return None
    goals = [number for number in range(len(properties)) if asker.refused(number) is None]
    return validate(asker, model, goals, seed=1, work=work)


def assert_fully_validated(model):
    checked = validated(model, 200_000)
    listed = [*model.model_properties(), *model.model_lemmas()]
    assert {subject.split()[1] for subject in checked if subject.startswith("action")} >= {
        action.name for action in model.actions if action.kind != "init"
    }
    assert all(checked[f"property {prop.name}"] for prop in listed if prop.kind in ("invariant", "step_invariant"))
    assert min(checked["initial states"], checked["axioms"]) >= 2


@pytest.mark.slow
@pytest.mark.parametrize("name", [*MODELS, *(pytest.param(name, marks=pytest.mark.full) for name in LARGER)])
def test_formulas_mean_what_python_means(name):
    assert_fully_validated(find_model(name)())


class Transfers(Model):
    """Money is at accounts or on its way."""

    accounts = Param(2, minimum=1)

    Account = Node(accounts)
    Money = Message(dst=Account, amount=Int(1, 2))

    balance = Map(Account, Int(0, 4), init=2)
    network = Network(Money, duplicates=False, capacity=2)

    @action(a=Account, b=Account)
    def transfer(self, a, b):
        require(a != b and self.balance[a] >= 2)
        self.balance[a] -= 2
        self.network.send(self.Money(dst=b, amount=2))

    @receive(Money)
    def book(self, m):
        require(self.balance[m.dst] + m.amount <= 4)
        self.balance[m.dst] += m.amount

    @invariant
    def money_stays(self):
        on_its_way = sum(m.amount for m in self.network.of(self.Money))
        return sum(self.balance[a] for a in self.Account) + on_its_way == 2 * self.accounts

    @invariant
    def most_stays(self):
        return sum(self.balance[a] for a in self.Account) >= self.accounts


class InOrder(Model):
    """Letters wait in the order in which they were sent."""

    people = Param(2, minimum=1)

    Person = Node(people)
    Letter = Message(src=Person, dst=Person, number=Int(0, 1))
    Card = Message(src=Person, dst=Person)

    last = Map(Person, Int(-1, 1), init=-1)
    network = Network(Letter, Card, order="fifo", capacity=2)

    @action(a=Person, b=Person, n=Int(0, 1))
    def write(self, a, b, n):
        require(len(self.network) < 2 and self.network.count(self.Letter(src=a, dst=b, number=n)) == 0)
        self.network.send(self.Letter(src=a, dst=b, number=n))

    @action(a=Person, b=Person)
    def greet(self, a, b):
        require(self.Card(src=a, dst=b) not in self.network and len(self.network) < 2)
        self.network.send(self.Card(src=a, dst=b))

    @receive(Letter)
    def read(self, m):
        self.last[m.dst] = m.number

    @receive(Card)
    def smile(self, m):
        self.last[m.dst] = -1

    @invariant
    def none_is_numbered_1(self):
        return not any(m.number == 1 for m in self.network.of(self.Letter))

    @invariant
    def none_or_two_wait(self):
        return len(self.network) in {0, 2}

    @invariant
    def nobody_has_read(self):
        return all(self.last[a] < 0 for a in self.Person) or len(self.network) == 0


@pytest.mark.slow
@pytest.mark.parametrize("model", [Transfers, InOrder])
def test_sums_and_queues_mean_what_python_means(model):
    assert_fully_validated(model())


def check(text, probe, folder):
    """Raise InternalError if the encoding of a random model is wrong."""
    model = probe.load(text, folder)
    note(text)
    with suppress(LoadError):
        validated(model(), 60_000)


@pytest.mark.slow
@settings(max_examples=4, **SETTINGS)
@given(random=randoms)
def test_random_protocols(random, probe, meetings, folder):
    check(meetings.Writer(random).model(), probe, folder)


@settings(max_examples=4, **SETTINGS)
@given(random=randoms)
def test_random_models(random, probe, sized, folder):
    check(sized.Sized(random).model(), probe, folder)


def proved_and_searched(text, probe, folder, most):
    """Prove what can be proved of a protocol for any number of nodes, and look for violations natively at sizes 1 to 4.
    How many properties are proved, and how many are not."""
    model = probe.load(text, folder)
    note(text)
    invariants = [prop for prop in model.model_properties() if prop.kind == "invariant"]
    asker = AnyAsker(Build(model()), invariants, ["nodes", "given"])
    build = asker.build
    if any(asker.without_formula()):
        return 0, 0
    fit = asker.only([number for number in range(len(invariants)) if asker.refused(number) is None])
    prover = AnyProver(build, fit, 0.3, lambda: False, lambda line: None, workers=1)
    prover.run(Here(fit), prover.numbers, 1)
    proved = [fit.properties[number] for number in prover.proved()]
    for nodes, other in ((1, 0), (2, 2), (3, 1), (4, 2)) if proved else ():
        at_size = model(nodes=nodes, given=other)
        todo = probe.starts(at_size)
        seen = set(todo)
        for state in todo:
            assert all(probe.evaluated(prop, at_size.at(state)) is True for prop in proved), (nodes, other, state)
            for step in at_size.successors(state) if len(seen) < most else ():
                if step.state not in seen:
                    seen.add(step.state)
                    todo.append(step.state)
    return len(proved), len(invariants) - len(proved)


@pytest.mark.slow
@settings(max_examples=4, **SETTINGS)
@given(random=randoms)
def test_what_is_proved_for_any_number_holds_at_the_smallest(random, probe, meetings, folder):
    proved_and_searched(meetings.Writer(random).model(), probe, folder, most=60)


@pytest.mark.full
@settings(max_examples=150, **SETTINGS)
@given(random=randoms)
def test_many_random_models(random, probe, sized, meetings, folder):
    text = meetings.Writer(random).model()
    check(text, probe, folder)
    proved_and_searched(text, probe, folder, most=200)
    check(sized.Sized(random).model(), probe, folder)
