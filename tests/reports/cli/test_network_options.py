"""`-p net.late=1` and the other network options act as the keywords of the network's declaration do."""

import json
import pickle
import shlex

import pytest

from quorate import check
from quorate.data.errors import Exit, ParameterError
from quorate.data.reasons.size_advice import LimitLateMessages, LowerBounds
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import find_model

SOURCE = """\
from quorate import *


class Pings(Model):
    N = Node(2)
    Ping = Message(src=N, dst=N)
    net = Network(Ping{keywords})
    sent = Int(0, 4, init=0)
    got = Int(0, 4, init=0)

    @action(a=N, b=N)
    def ping(self, a, b):
        require(self.sent < 4 and a != b)
        self.sent += 1
        self.net.send(self.Ping(src=a, dst=b))

    @receive(Ping)
    def on_ping(self, m):
        self.got = min(self.got + 1, 4)

    @invariant
    def few_in_transit(self):
        return self.sent - self.got < 3
"""
FIFO = ', order="fifo", capacity=4'
PRUNING = ', order="fifo", capacity=1, when_full="prune"'


@pytest.fixture
def write(tmp_path):
    def write_model(keywords=FIFO):
        path = tmp_path / f"pings_{len(list(tmp_path.glob('*.py')))}.py"
        path.write_text(SOURCE.format(keywords=keywords))
        return str(path)

    return write_model


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "keywords", "bound"),
    [
        ({"net.late": 1}, FIFO + ", late=1", "net.late=1"),
        (
            {"net.capacity": 1, "net.when_full": "prune"},
            PRUNING,
            "net.capacity=1",
        ),
    ],
)
def test_an_option_equals_the_edit_and_is_named_as_a_bound(write, options, keywords, bound):
    model = find_model(write())
    edited = check(find_model(write(keywords)), z3_time=None)
    assert check(model, z3_time=None).exit_code == Exit.SAFETY
    # The second check reads the compiled model from the cache.
    for _ in range(2):
        result = check(model(**options), z3_time=None)
        assert (result.exit_code, result.states, result.parameters) == (Exit.HOLDS, edited.states, options)
        assert [cut.condition for cut in result.cuts] == [bound]
    assert pickle.loads(pickle.dumps(result.cuts)) == result.cuts


def test_a_given_capacity_does_not_grow_with_the_nodes(write):
    model = find_model(write())(**{"N": 3, "net.capacity": 2, "net.when_full": "prune"})
    assert model._meta.variables["net"].capacity == 2


@pytest.mark.parametrize(
    ("keywords", "option", "message"),
    [
        (FIFO, "net.lat=1", "net.late, net.capacity, net.when_full"),
        (FIFO, "late=1", "net.late, net.capacity, net.when_full"),
        (FIFO, "sent.late=1", "net.late, net.capacity, net.when_full"),
        (FIFO, "net.late=-1", "at least 0"),
        (FIFO, "net.capacity=0", "at least 1"),
        (FIFO, "net.when_full=drop", "error or prune"),
        ("", "net.late=1", "duplicates=False"),
        ("", "net.when_full=prune", "duplicates=False"),
        (FIFO + "); other = Network(Ping", "net.late=1", "one network"),
    ],
)
def test_a_bad_option_is_explained(quorate, write, keywords, option, message):
    outcome = quorate("check", write(keywords), "-p", option)
    assert outcome.code == ParameterError.exit_code
    assert message in " ".join(outcome.err.split())


@pytest.mark.slow
def test_an_unfinished_search_advises_late_before_lower_bounds(write):
    model = find_model(write(FIFO + ', when_full="prune"'))
    advice = check(model, max_states=2, z3_time=None).advice
    assert advice.edits == (LimitLateMessages("net", 1), LowerBounds((("net.capacity", 3),)))


def test_injected_duplicates_refuse_another_capacity(write):
    model = load_with_faults(write(), FaultBudgets(duplication=1))
    with pytest.raises(ParameterError, match="injected duplicates"):
        model(**{"net.capacity": 2})


@pytest.mark.slow
def test_a_counterexample_carries_the_options(quorate, write, tmp_path):
    options = "-p", "net.capacity=1", "--out", tmp_path / "out", "--format", "json"
    data = json.loads(quorate("check", write(), *options).out)
    assert "net.capacity=1" in shlex.split(data["reproduce"])
    [trace] = (tmp_path / "out").glob("*.trace.json")
    assert "net.capacity=1" in quorate("show", trace).out


@pytest.mark.slow
@pytest.mark.parametrize("key", ["net.late", '"net.late"'])
def test_a_suite_sets_options_and_its_baseline_notices_a_lower_one(quorate, write, tmp_path, key):
    suite = tmp_path / "quorate.toml"
    entry = f"[[check]]\nmodel = {json.dumps(write())}\nparameters = {{ {key} = 1 }}\n"
    suite.write_text(entry)
    assert quorate("test", suite, "--update").code == Exit.HOLDS
    assert "net.late=1" in (tmp_path / "quorate.lock").read_text()
    assert quorate("test", suite).code == Exit.HOLDS
    suite.write_text(entry.replace("= 1 }", "= 0 }"))
    assert quorate("test", suite).code == Exit.VACUOUS
