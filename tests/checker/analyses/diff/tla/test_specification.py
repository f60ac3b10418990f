"""Comparison of models with the state graphs that TLC computed for their TLA+ specifications.

`TwoPhase.dot.gz` comes from Leslie Lamport's module in the TLA+ Examples, with two resource managers, and `Queue.dot`
from `Queue.tla`. TLC wrote both with `-deadlock -dump dot,actionlabels`.
"""

import re
from pathlib import Path

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Seq, action, check, require
from quorate.analyses.diff.tla.specification import compare_with
from quorate.analyses.diff.tla.tlc import dump_state_graph, strip_config
from quorate.data.errors import LoadError, UsageError
from quorate.language.loading.finder import find_model
from quorate_models.two_phase_commit import EagerCommit, TwoPhaseCommit

HERE = Path(__file__).parent


Queue = find_model(str(HERE / "port.py"))


class Stack(Queue):
    """Who came last is served first."""

    def next(self):
        return self.waiting[-1]


class Renamed(Model):
    """The same with one variable for two, which a mapping takes apart."""

    Client = Node(2)
    clients = Seq(Client, 2, init=())
    is_held = Int(0, 1, init=0)
    turns = Map(Client, Int(0, 1), init=0)

    @action(c=Client)
    def ask(self, c):
        require(c not in self.clients)
        self.clients.append(c)

    @action()
    def grant(self):
        require(self.is_held == 0 and len(self.clients) > 0)
        self.is_held = 1

    @action()
    def release(self):
        require(self.is_held == 1)
        self.turns[self.clients[0]] = 1 - self.turns[self.clients[0]]
        self.clients = self.clients[1:]
        self.is_held = 0


def as_queue(m):
    return {
        "holder": m.clients[0] if m.is_held else None,
        "waiting": m.clients[m.is_held :],
        "turns": {c: m.turns[c] for c in m.Client},
    }


@pytest.fixture
def queue():
    return dump_state_graph(HERE / "Queue.dot")


@pytest.fixture
def commit():
    return dump_state_graph(HERE / "TwoPhase.dot.gz")


def test_faithful_port_matches_specification(queue, commit):
    diff, counterparts = compare_with(queue, Queue)
    # The state counts come from TLC.
    assert diff.same
    assert diff.refines
    assert diff.common == 36
    assert counterparts.names == {"Nobody": None, "1": "c1", "2": "c2"}

    diff, counterparts = compare_with(commit, TwoPhaseCommit(resource_managers=2))
    assert diff.same
    assert diff.common == 56
    assert counterparts.variables["msgs"] == "network"


def test_first_differing_step_is_reported(queue, commit):
    diff, _ = compare_with(queue, Stack)
    assert not diff.same
    assert not diff.refines
    assert diff.gained.roots.keys() == {"grant"}
    assert diff.lost.roots.keys() == {"Grant"}
    # The service order matters only once two clients are waiting.
    assert [step.action for step in diff.lost.trace.steps] == [None, "Ask", "Ask", "Grant"]
    assert diff.lost.trace.steps[-1].state["waiting"] == [2]

    diff, _ = compare_with(commit, EagerCommit(resource_managers=2))
    assert list(diff.gained.roots) == ["tm_commit"]
    assert not diff.lost.states


def test_mapping_relates_different_variables(queue):
    diff, _ = compare_with(queue, Renamed, mapping=as_queue)
    assert diff.same
    assert diff.common == 36


class Ping(Model):
    """Each may send to each other one once, in order."""

    P = Node(2)
    Ping = Message(src=P, dst=P, number=Int(1, 2))
    network = Network(Ping, order="fifo", capacity=1)

    @action(p=P, q=P)
    def send(self, p, q):
        require(p != q and len(self.network) == 0)
        self.network.send(self.Ping(src=p, dst=q, number=2))


def test_fifo_network_matches_tla_channels(tmp_path):
    """TLA+ indexes channels by sender and receiver, so its messages may omit both fields."""
    empty, sent = "<<>>", '<<[type |-> \\"ping\\", number |-> 2]>>'
    states = {
        1: f"net = <<<<{empty}, {empty}>>, <<{empty}, {empty}>>>>",
        2: f"net = <<<<{empty}, {sent}>>, <<{empty}, {empty}>>>>",
        3: f"net = <<<<{empty}, {empty}>>, <<{sent}, {empty}>>>>",
    }
    lines = [f'{number} [label="{text}"{",style = filled" if number == 1 else ""}]' for number, text in states.items()]
    graph = tmp_path / "Ping.dot"
    graph.write_text("\n".join([*lines, '1 -> 2 [label="Send(1,2)"]', '1 -> 3 [label="Send(2,1)"]']))
    diff, counterparts = compare_with(dump_state_graph(graph), Ping)
    assert diff.same
    assert counterparts.variables == {"net": "network"}


def test_node_count_mismatch_is_reported(commit):
    diff, counterparts = compare_with(commit, TwoPhaseCommit(resource_managers=1))
    assert not diff.same
    assert len(counterparts.unknown) == 1


def test_unrelated_model_is_rejected(queue):
    with pytest.raises(UsageError):
        compare_with(queue, TwoPhaseCommit)


def test_truncated_or_foreign_graph_is_rejected(tmp_path):
    text = (HERE / "Queue.dot").read_text()
    for name, content in (("cut", text[: len(text) // 2]), ("other", "digraph { a -> b }"), ("empty", "")):
        path = tmp_path / f"{name}.dot"
        path.write_text(content)
        with pytest.raises(LoadError):
            dump_state_graph(path)


def test_tlc_config_is_reduced_to_behavior_sections():
    text = """\
\\* INVARIANT Old
SPECIFICATION Spec
CONSTANTS N = 3 Nobody = Nobody
INVARIANTS TypeOK Safe
SYMMETRY Perms (* VIEW x *) VIEW vars
CONSTRAINT Small
CHECK_DEADLOCK FALSE
PROPERTIES Live
"""
    words = strip_config(text).split()
    assert words == [
        "SPECIFICATION",
        "Spec",
        "CONSTANTS",
        "N",
        "=",
        "3",
        "Nobody",
        "=",
        "Nobody",
        "CONSTRAINT",
        "Small",
    ]


def test_documented_port_matches_tlc_state_count(repository, tmp_path):
    page = (repository / "docs/how-to/port-from-tla.md").read_text()
    port = tmp_path / "jugs.py"
    port.write_text(re.search(r"```python\n(.*?)```", page, re.DOTALL)[1])
    # The count comes from TLC with MCDieHarder.cfg.
    assert check(find_model(str(port)), keep_going=True, z3_time=0).states.distinct == 16


@pytest.mark.parametrize(
    "value", ['{"VIEW", "COMMIT"}', '"INVARIANT x"', r'"a \" VIEW"', r'"\* no comment"', '"(* nor this"', "VIEWS"]
)
def test_keywords_and_comments_inside_config_strings_are_preserved(value):
    """Regression: everything from the string "VIEW" to the next keyword was dropped from the configuration."""
    kept = f"CONSTANTS Kinds = {value} N = 3 SPECIFICATION Spec"
    text = f'(* a (* nested *) VIEW " *) {kept} \\* INVARIANT "\nVIEW vars INVARIANT Safe'
    assert strip_config(text).split() == kept.split()
