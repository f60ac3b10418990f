"""Models beside the states that TLC found of their specifications.

`TwoPhase.dot.gz` is of the module by Leslie Lamport in the TLA+ Examples, with two resource managers; `Queue.dot` is
of the specification beside it. TLC wrote both with `-deadlock -dump dot,actionlabels`.
"""

import re
from pathlib import Path

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Seq, action, check, require
from quorate.analyses.diff.tla.specification import compare_with
from quorate.analyses.diff.tla.tlc import find_states, steps_of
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
    return find_states(HERE / "Queue.dot")


@pytest.fixture
def commit():
    return find_states(HERE / "TwoPhase.dot.gz")


def test_a_model_is_its_specification(queue, commit):
    found, counterparts = compare_with(queue, Queue)
    # the count is TLC's
    assert found.same
    assert found.refines
    assert found.common == 36
    assert counterparts.names == {"Nobody": None, "1": "c1", "2": "c2"}

    found, counterparts = compare_with(commit, TwoPhaseCommit(resource_managers=2))
    assert found.same
    assert found.common == 56
    assert counterparts.variables["msgs"] == "network"


def test_the_first_step_that_one_lacks_is_shown(queue, commit):
    found, _ = compare_with(queue, Stack)
    assert not found.same
    assert not found.refines
    assert found.gained.roots.keys() == {"grant"}
    assert found.lost.roots.keys() == {"Grant"}
    # two have to wait before it matters who is served
    assert [step.action for step in found.lost.trace.steps] == [None, "Ask", "Ask", "Grant"]
    assert found.lost.trace.steps[-1].state["waiting"] == [2]

    found, _ = compare_with(commit, EagerCommit(resource_managers=2))
    assert list(found.gained.roots) == ["tm_commit"]
    assert not found.lost.states


def test_a_mapping_says_what_is_called_otherwise(queue):
    found, _ = compare_with(queue, Renamed, mapping=as_queue)
    assert found.same
    assert found.common == 36


class Ping(Model):
    """Each may send to each other one once, in order."""

    P = Node(2)
    Ping = Message(src=P, dst=P, number=Int(1, 2))
    network = Network(Ping, order="fifo", capacity=1)

    @action(p=P, q=P)
    def send(self, p, q):
        require(p != q and len(self.network) == 0)
        self.network.send(self.Ping(src=p, dst=q, number=2))


def test_queues_are_channels(tmp_path):
    """TLA+ has them by sender and receiver, and its messages need not name these."""
    empty, sent = "<<>>", '<<[type |-> \\"ping\\", number |-> 2]>>'
    states = {
        1: f"net = <<<<{empty}, {empty}>>, <<{empty}, {empty}>>>>",
        2: f"net = <<<<{empty}, {sent}>>, <<{empty}, {empty}>>>>",
        3: f"net = <<<<{empty}, {empty}>>, <<{sent}, {empty}>>>>",
    }
    lines = [f'{number} [label="{text}"{",style = filled" if number == 1 else ""}]' for number, text in states.items()]
    graph = tmp_path / "Ping.dot"
    graph.write_text("\n".join([*lines, '1 -> 2 [label="Send(1,2)"]', '1 -> 3 [label="Send(2,1)"]']))
    found, counterparts = compare_with(find_states(graph), Ping)
    assert found.same
    assert counterparts.variables == {"net": "network"}


def test_other_numbers_of_nodes_are_named(commit):
    found, counterparts = compare_with(commit, TwoPhaseCommit(resource_managers=1))
    assert not found.same
    assert len(counterparts.unknown) == 1


def test_nothing_in_common_is_refused(queue):
    with pytest.raises(UsageError):
        compare_with(queue, TwoPhaseCommit)


def test_a_part_of_a_graph_is_refused(tmp_path):
    text = (HERE / "Queue.dot").read_text()
    for name, kept in (("cut", text[: len(text) // 2]), ("other", "digraph { a -> b }"), ("empty", "")):
        path = tmp_path / f"{name}.dot"
        path.write_text(kept)
        with pytest.raises(LoadError):
            find_states(path)


def test_only_the_steps_of_a_configuration_is_kept():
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
    words = steps_of(text).split()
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


def test_the_port_in_the_documentation_has_the_states_of_its_specification(repository, tmp_path):
    page = (repository / "docs/how-to/from-tla.md").read_text()
    port = tmp_path / "jugs.py"
    port.write_text(re.search(r"```python\n(.*?)```", page, re.DOTALL)[1])
    # the count is TLC's, for MCDieHarder.cfg
    assert check(find_model(str(port)), keep_going=True, z3_time=0).states.distinct == 16


@pytest.mark.parametrize(
    "value", ['{"VIEW", "COMMIT"}', '"INVARIANT x"', r'"a \" VIEW"', r'"\* no comment"', '"(* nor this"', "VIEWS"]
)
def test_a_keyword_or_a_comment_inside_a_string_is_neither(value):
    """Everything from the string "VIEW" to the next keyword was dropped from the configuration."""
    kept = f"CONSTANTS Kinds = {value} N = 3 SPECIFICATION Spec"
    text = f'(* a (* nested *) VIEW " *) {kept} \\* INVARIANT "\nVIEW vars INVARIANT Safe'
    assert steps_of(text).split() == kept.split()
