"""The parameterized SMT encoding agrees with CPython on bundled and random models.

These tests run the validation that precedes each proof, on more samples and also for unproved properties. Invariants
that z3 proves for random protocols are then checked by explicit search at small sizes.
"""

from contextlib import suppress

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled
from validating import validate_fully

from quorate import Int, Map, Message, Model, Network, Node, Param, action, invariant, receive, require
from quorate.analyses.prove.parameterized.houdini import ParameterizedProver
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.workers import InProcessPool
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model
from quorate.language.model import with_history

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}
randoms = st.randoms(use_true_random=True)

MODELS = ["lock-server", "two-phase-commit", "three-phase-commit", "tombstones", "zab"]
LARGER = [
    "raft-election",
    "gossip-rounds",
    "paxos",
    "flexible-paxos",
    "multi-paxos",
    "voting",
    "membership",
    "raft-tla",
]


def validated(model, work):
    """Validate each encodable property. Return the comparison counts, or None if an action cannot be encoded."""
    model = with_history(model)
    free = [name for name, parameter in model._meta.parameters().items() if parameter.choices is None]
    listed = [*model._meta.model_properties(), *model._meta.model_lemmas()]
    properties = [prop for prop in listed if prop.kind in ("invariant", "step_invariant")]
    asker = ParameterizedSolver(ModelBuild(model), properties, free)
    if any(asker.step_errors()):
        return None
    goals = [number for number in range(len(properties)) if asker.property_error(number) is None]
    return validate_fully(asker, model, goals, seed=1, budget=work).counts


def assert_fully_validated(model):
    checked = validated(model, 200_000)
    listed = [*model._meta.model_properties(), *model._meta.model_lemmas()]
    assert {subject.split()[1] for subject in checked if subject.startswith("action")} >= {
        action.name for action in model._meta.actions if action.kind != "init"
    }
    assert all(checked[f"property {prop.name}"] for prop in listed if prop.kind in ("invariant", "step_invariant"))
    assert min(checked["initial states"], checked["axioms"]) >= 2


@pytest.mark.slow
@pytest.mark.parametrize("name", [*MODELS, *(pytest.param(name, marks=pytest.mark.full) for name in LARGER)])
def test_encoding_matches_python_on_bundled_models(name):
    assert_fully_validated(find_model(name)())


@pytest.mark.full
@pytest.mark.parametrize("order", ["any", "fifo"])
def test_encoding_matches_python_on_raft_with_history(order):
    assert_fully_validated(find_model("raft")(order=order))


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
@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [Transfers, InOrder])
def test_encoding_of_sums_and_fifo_networks_matches_python(model):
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
def test_encoding_matches_python_on_random_protocols(random, probe, meetings, folder):
    check(meetings.Writer(random).model(), probe, folder)


@pytest.mark.never_demoted
@settings(max_examples=4, **SETTINGS)
@given(random=randoms)
def test_encoding_matches_python_on_random_models(random, probe, sized, folder):
    check(sized.Sized(random).model(), probe, folder)


def proved_and_searched(text, probe, folder, most):
    """Run the parameterized prover, and assert that a native search at 1 to 4 nodes violates no proved invariant.
    Return the numbers of proved and unproved invariants."""
    model = probe.load(text, folder)
    note(text)
    invariants = [prop for prop in model._meta.model_properties() if prop.kind == "invariant"]
    asker = ParameterizedSolver(ModelBuild(model()), invariants, ["nodes", "given"])
    build = asker.build
    if any(asker.step_errors()):
        return 0, 0
    fit = asker.restricted_to([number for number in range(len(invariants)) if asker.property_error(number) is None])
    prover = ParameterizedProver(build, fit, 0.3, lambda: False, lambda line: None, workers=1)
    prover.run(InProcessPool(fit), prover.indices, 1)
    proved = [fit.properties[number] for number in prover.proved_properties()]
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
@pytest.mark.never_sampled
@settings(max_examples=4, **SETTINGS)
@given(random=randoms)
def test_proved_invariants_hold_at_small_sizes(random, probe, meetings, folder):
    proved_and_searched(meetings.Writer(random).model(), probe, folder, most=60)


@pytest.mark.full
@settings(max_examples=scaled(150), **SETTINGS)
@given(random=randoms)
def test_encoding_and_proofs_are_sound_on_many_random_models(random, probe, sized, meetings, folder):
    text = meetings.Writer(random).model()
    check(text, probe, folder)
    proved_and_searched(text, probe, folder, most=200)
    check(sized.Sized(random).model(), probe, folder)
