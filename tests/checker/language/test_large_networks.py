"""Default networks with many possible messages, and the hints for a full one."""

import pytest

from quorate import check
from quorate.language.loading.finder import find_model
from quorate.language.networks import MAX_POSSIBLE_MESSAGES

MODEL = """\
from quorate import *

class Sample(Model):
    repeats = Param(True)
    Data = Message(value=Int(1, {messages}))
    network = Network(Data, {options})
    latest = Int(0, {messages}, init=0)

    @action
    def send(self):
        self.network.send(self.Data(value=1))
        self.network.send(self.Data(value={messages}))

    @receive(Data, is_kept=Bool())
    def store(self, m, is_kept):
        require(is_kept)
        self.latest = m.value

    @invariant
    def was_sent(self):
        return self.latest in (0, 1, {messages})
"""


@pytest.fixture
def write_model(tmp_path):
    def write(messages=MAX_POSSIBLE_MESSAGES, options=""):
        path = tmp_path / "sample.py"
        path.write_text(MODEL.format(messages=messages, options=options))
        return str(path)

    return write


@pytest.mark.parametrize("is_on_disk", [False, True])
def test_largest_network_is_searched_in_little_memory(is_on_disk, write_model, tmp_path):
    store = tmp_path / "levels" if is_on_disk else None
    result = check(find_model(write_model())(), threads=1, max_memory=600_000_000, store=store)
    assert (result.verdict.name, result.states.distinct) == ("holds", 4)


def test_only_the_exact_search_refuses_a_larger_network(write_model):
    model = find_model(write_model(MAX_POSSIBLE_MESSAGES + 1))()
    with pytest.raises(Exception, match="65,537 possible messages") as refusal:
        check(model, strategy="exact")
    assert "capacity=4" not in str(refusal.value)
    assert check(model).verdict.name == "holds"


@pytest.mark.parametrize(
    ("messages", "options", "hint"),
    [
        (MAX_POSSIBLE_MESSAGES, "capacity=1", "delete capacity="),
        (MAX_POSSIBLE_MESSAGES + 1, "capacity=1", "larger capacity="),
        (2, "capacity=1, duplicates=repeats", "larger capacity="),
    ],
)
def test_overflow_hint_never_bounds_a_growing_network(messages, options, hint, write_model):
    message = check(find_model(write_model(messages, options))()).verdict.trace.fault.message
    assert hint in message
    assert "within" not in message
