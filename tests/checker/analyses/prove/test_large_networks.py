"""A network with too many possible messages for a proof at one size still gets its other verdicts."""

import pytest

from quorate import Int, Message, Model, Network, Node, Param, Seq, action, invariant, prove, receive, require

pytestmark = pytest.mark.slow


class Announcements(Model):
    servers = Param(2)
    Server = Node(servers)
    Note = Message(src=Server, dst=Server, value=Int(0, 2_000))
    network = Network(Note)
    heard = Int(0, 2_000, init=0)

    @action(i=Server, j=Server)
    def announce(self, i, j):
        self.network.send(self.Note(i, j, 7))

    @receive(Note)
    def hear(self, m):
        self.heard = m.value

    @invariant
    def only_seven_is_sent(self):
        return all(m.value == 7 for m in self.network.of(self.Note))

    @invariant
    def nothing_is_heard(self):
        return self.heard == 0


class Journal(Announcements):
    length = Param(2)
    entries = Seq(Int(0, 9), length, init=[])
    checksum = Int(0, 9, init=0)

    @action
    def write(self):
        require(len(self.entries) < self.length)
        self.entries.append(1)
        for entry in self.entries:
            self.checksum = (2 * self.checksum + entry) % 10


class Unsearchable(Announcements):
    @action(first=Int(0, 2_000), second=Int(0, 2_000))
    def guess(self, first, second):
        self.heard = max(first, second)


def verdicts(result):
    return {item.name: item.verdict.name for item in result.properties}


@pytest.mark.parametrize(("for_any", "expected"), [(["servers"], "proved"), ([], "inconclusive")])
def test_a_search_refutes_the_goals_without_a_parameterized_proof(for_any, expected):
    result = prove(Announcements, for_any=for_any, workers=1, generalize=False)
    assert verdicts(result) == {"only_seven_is_sent": expected, "nothing_is_heard": "violated"}
    assert [step.action for step in result.verdict.trace.steps[1:]] == ["announce", "hear"]


def test_a_false_goal_is_undecided_without_a_search():
    result = prove(Announcements, explore_time=0, workers=1, generalize=False)
    assert verdicts(result)["nothing_is_heard"] == "inconclusive"
    assert "too many possible elements" in result.verdict.reason


def test_a_refused_loop_is_retried_at_a_fixed_length():
    result = prove(Journal, without=["nothing_is_heard"], for_any=["servers", "length"], workers=1, generalize=False)
    assert result.verdict.name == "proved"
    assert result.unbounded == ("servers",)


def test_a_model_that_cannot_be_searched_keeps_its_parameterized_proofs():
    result = prove(Unsearchable, for_any=["servers"], workers=1, generalize=False)
    assert verdicts(result) == {"only_seven_is_sent": "proved", "nothing_is_heard": "inconclusive"}


def test_an_interrupted_proof_does_not_blame_the_network():
    result = prove(Announcements, unbounded=["servers"], workers=1, interrupted=lambda: True)
    assert result.verdict.reason == "interrupted"
    assert "too many possible elements" not in " ".join(str(result).split())
