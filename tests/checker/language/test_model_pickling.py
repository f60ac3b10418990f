"""Tests for copying and pickling model instances."""

import copy
import pickle
from concurrent.futures import ProcessPoolExecutor

import pytest

from quorate import Map, Model, Node, check
from quorate_models.paxos import Paxos


class Counted(Model):
    Worker = Node(2)
    done = Map(Worker, bool, init=False)


@pytest.mark.parametrize("model", [Paxos(ballots=1, values=1), Counted(Worker=3)], ids=repr)
@pytest.mark.parametrize("passed_on", [copy.copy, copy.deepcopy, lambda one: pickle.loads(pickle.dumps(one))])
def test_copied_or_pickled_model_keeps_its_class_and_parameters(model, passed_on):
    """Regression test: pickling failed because an instance's methods differed from those of its class."""
    other = passed_on(model)
    assert type(other) is type(model)
    assert repr(other) == repr(model)
    assert other.initial_states() == model.initial_states()


@pytest.mark.slow
def test_models_can_be_checked_in_a_process_pool():
    with ProcessPoolExecutor(1) as pool:
        results = pool.map(check, [Paxos(ballots=1, acceptors=acceptors) for acceptors in (1, 2)])
        assert all(results)
