"""An inferred lemma gets an English sentence only if the sentence is right."""

import enum

import pytest

from quorate import Bool, Int, Map, Message, Model, Network, Node, Option, Param, Seq, Set, action
from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.clause_to_english import describe_implication
from quorate.analyses.prove.lemmas.clause_to_python import format_lemma
from quorate.analyses.prove.lemmas.vocabulary import load_lemmas


class Phase(enum.Enum):
    READY = 1
    NOT_READY = 2


class Sample(Model):
    servers = Param(3)
    majority = servers // 2 + 1
    Server = Node(servers)
    Group = Set(Server)
    Term = Int(0, 2)
    Vote = Message(src=Server, term=Term)

    network = Network(Vote)
    phase = Map(Server, Phase, init=Phase.READY)
    term = Map(Server, Term, init=0)
    elected = Map(Server, Bool(), init=False)
    links = Map(Server, Set(Server), init=set())
    backup = Map(Server, Option(Server), init=None)
    up = Set(Server, init=set())
    log = Seq(Term, 2, init=())
    copy = Seq(Term, 2, init=())
    groups = Seq(Group, 2, init=())

    @action
    def idle(self):
        pass


def describe(premises, conclusions):
    return describe_implication(premises, conclusions, BoundVariables(Sample(), 2))


@pytest.mark.parametrize(
    ("atom", "phrase"),
    [
        ("m.phase[i] == Phase.NOT_READY", "phase of server i is NOT_READY"),
        ("m.elected[i]", "elected of server i is true"),
        ("m.backup[i] is None", "backup of server i is None"),
        ("len(m.links[i]) >= m.majority", "the size of links of server i is at least majority"),
        ("2 * len(m.up) > len(m.Server)", "(2 times the size of up) is more than the number of servers"),
        ("t < m.servers // 2 + 1", "t is less than (half of servers, rounded down) plus 1"),
        ("m.Vote(src=i, term=t) not in m.network", "no Vote from server i (term: t) is in network"),
        ("t < len(m.log) and m.log[t] == u", "entry t of log is u"),
        ("t < len(m.log) and m.copy[t] == u", "t is less than the size of log and entry t of copy is u"),
        ("m.copy == m.log[:len(m.copy)]", "copy is a prefix of log"),
        (
            "all(m.log[other] < m.log[one] for one in range(len(m.log)) for other in range(one))",
            "log is strictly increasing",
        ),
        (
            "any(one.term == t for one in m.network.of(m.Vote))",
            "some Vote message s in network satisfies (the term of s is t)",
        ),
        (
            "sum(1 for one in m.Server if one in m.up or m.elected[one]) >= 2",
            "the number of servers s that satisfy (s is in up or elected of s is true) is at least 2",
        ),
        ("sum(m.term[one] for one in m.Server) == 2", "the sum of (term of s) over all servers s is 2"),
    ],
)
def test_a_known_form_is_described(atom, phrase):
    assert describe([atom], []) == f"It is never the case that {phrase}."


@pytest.mark.parametrize(
    "atom",
    [
        "any(2 * len(one) > m.servers and all(one <= m.links[other] for other in one) for one in m.Group)",
        "m.links[i] <= m.up",
        "m.log < m.copy",
        "len(m.up - m.links[i]) >= 1",
        "all(m.groups[other] < m.groups[one] for one in range(len(m.groups)) for other in range(one))",
        "all(m.log[other] < m.log[one] for one in range(1, 2) for other in range(1))",
        "all(m.elected[one] for one in m.Server if one in m.up)",
        "all(m.elected[one] for one in m.up)",
        "any(one in m.links[other] for one in m.Server for other in m.Server)",
        "any(all(one in m.links[other] for other in m.Server) for one in m.Server)",
        "any(one == t for one in m.term.values())",
        "any(m.term[one] for one in m.Server)",
        "sum(m.term[one] for one in m.Server if one in m.up) >= 2",
        "sum((1 for one in m.Server), start=1) >= 2",
        "m.term[i] - (m.term[j] - 1) == t",
        "(m.term[i] + 1) * 2 == t",
        "m.copy == m.log[1:]",
        "m.log[t - 2] == u",
        "m.term[m.backup[i]] == t",
        "0 < m.term[i] < 2",
        "m.helper(i)",
    ],
)
def test_any_other_form_or_type_leaves_the_whole_lemma_without_a_sentence(atom):
    assert describe(["i in m.up"], [atom]) == ""


def test_mixed_connectives_are_grouped():
    sentence = describe(["t == 0 or t == 1", "u == 0"], ["t == 1 and u == 1", "t == 2"])
    assert sentence == "If (t is 0 or t is 1) and u is 0, then (t is 1 and u is 1) or t is 2."


def test_a_lemma_without_a_sentence_has_no_docstring():
    lemma = format_lemma("lemma_1", "", "m.log <= m.copy", [])
    assert lemma.source == "@invariant\ndef lemma_1(m):\n    return m.log <= m.copy\n"
    assert [prop.name for prop in load_lemmas(Sample(), [lemma])] == ["lemma_1"]
