"""MultiPaxos-SMR, compared with a reference implementation that also reproduces TLC's count under symmetry."""

import itertools

import pytest

from quorate import check
from quorate_models.multi_paxos_smr import CommitsEarly, MultiPaxosSMR

EMPTY, PREPARING, ACCEPTING, COMMITTED = range(4)


class SecondText:
    """A reference implementation that does not use Quorate. A leader commits with `missing` votes too few. A node is
    (leader or -1, value, committed up to, ballot prepared, ballot known, instances, done). An instance is (status,
    command, ballot voted, command voted). Slots count from 0. A message starts with its type and its source or -1."""

    def __init__(self, replicas, writes, reads, ballots, missing=0):
        self.replicas, self.ballots, self.quorum = range(replicas), range(1, ballots + 1), replicas // 2 + 1
        self.writes, self.commands, self.missing = writes, writes + reads, missing

    def start(self):
        node = (-1, 0, 0, 0, 0, ((EMPTY, 0, 0, 0),) * self.commands, False)
        return (node,) * len(self.replicas), tuple(range(1, self.commands + 1)), (), frozenset()

    def steps(self, state):
        nodes, pending, observed, sent = state
        if not pending and len({e[:2] for e in observed}) == 2 * self.commands:
            for r, node in enumerate(nodes):
                if not node[6]:
                    yield put(nodes, r, (*node[:6], True)), pending, observed, sent
            if all(node[6] for node in nodes):
                yield state
            return
        for r, node in enumerate(nodes):
            for new, more_seen, messages in self.moves(r, node, pending, sent):
                seen = observed + tuple(e for e in more_seen if e not in observed)
                answered = {e[1] for e in more_seen if e[0] == "ack"}
                left = tuple(c for c in pending if c not in answered)
                yield put(nodes, r, new), left, seen, sent | messages

    def moves(self, r, node, pending, sent):
        """Yield (new node state, observed events, sent messages) for each step of replica `r`."""
        leader, value, upto, prepared, known, insts, _ = node
        again = tuple((PREPARING if i[0] == ACCEPTING else i[0], *i[1:]) for i in insts)
        reply = ("reply", r, tuple(i[2:] for i in insts))
        if leader != r:
            used = {m[2] for m in sent if m[0] == "prepare"}
            for b in self.ballots:
                if b > known and b not in used:
                    messages = {("prepare", r, b), (*reply, b)}
                    yield (r, value, upto, 0, b, again, False), (), messages
        for m in sent:
            if m[0] == "prepare" and m[2] > known:
                yield (m[1], value, upto, prepared, m[2], again, False), (), {(*reply, m[2])}
            if m[0] == "accept" and m[2] >= known and m[2] > insts[m[3]][2]:
                new = put(insts, m[3], (ACCEPTING, m[4], m[2], m[4]))
                yield (m[1], value, upto, prepared, m[2], new, False), (), {("vote", r, m[2], m[3])}
        if leader == r and prepared == 0:
            replies = [m[2] for m in sent if m[0] == "reply" and m[3] == known]
            if len(replies) >= self.quorum:
                new = tuple(self.prepared(i, max(votes[s] for votes in replies)) for s, i in enumerate(insts))
                messages = {("accept", r, known, s, i[1]) for s, i in enumerate(new) if i[0] == ACCEPTING}
                yield (leader, value, upto, known, known, new, False), (), messages
        if leader == r and prepared == known:
            empty = [s for s, i in enumerate(insts) if i[0] == EMPTY]
            unseen = [c for c in pending if c not in [i[1] for i in insts]]
            if empty and unseen:
                s, c = empty[0], unseen[0]
                new = put(insts, s, (ACCEPTING, c, prepared, c))
                messages = {("accept", r, prepared, s, c), ("vote", r, prepared, s)}
                yield (*node[:5], new, False), [("req", c, 0)], messages
        if upto < self.commands and insts[upto][0] == ACCEPTING:
            c = insts[upto][1]
            new = put(insts, upto, (COMMITTED, *insts[upto][1:]))
            applied = (leader, c if c <= self.writes else value, upto + 1, prepared, known, new, False)
            votes = {m for m in sent if m[0] == "vote" and m[2:] == (prepared, upto)}
            if leader == r and prepared == known and len(votes) >= self.quorum - self.missing:
                yield applied, [("ack", c, value)], {("commit", -1, upto)}
            if leader != r and ("commit", -1, upto) in sent:
                yield applied, (), set()

    def prepared(self, inst, vote):
        """Return the instance after its leader learns the latest vote reported for it."""
        status, _, *voted = inst
        if status == PREPARING or (status == EMPTY and vote[0] > 0):
            status = ACCEPTING
        return (status, vote[1] if vote[0] > 0 else 0, *voted)

    def renamed(self, state):
        """Yield the state under each permutation of the replicas, with the messages sorted."""
        nodes, pending, observed, sent = state
        for names in itertools.permutations(self.replicas):
            new = [()] * len(nodes)
            for r, node in enumerate(nodes):
                new[names[r]] = (names[node[0]] if node[0] >= 0 else -1, *node[1:])
            messages = sorted((m[0], names[m[1]] if m[1] >= 0 else -1, *m[2:]) for m in sent)
            yield tuple(new), pending, observed, tuple(messages)

    def is_wrong(self, observed):
        """Return whether a command was acknowledged twice, or with a value other than the last one written."""
        written, answered = 0, set()
        for kind, c, value in observed:
            if kind == "ack":
                if c in answered or value != written:
                    return True
                written = c if c <= self.writes else written
                answered.add(c)
        return False

    def search(self):
        """Return (distinct states, orbits, generated, depth); the middle two are TLC's counts under SYMMETRY. On a
        violation, return None for the three counts, and the depth of the violation."""
        level, seen = [self.start()], set(self.renamed(self.start()))
        classes, generated, depth = 1, 1, 0
        while level:
            depth += 1
            if any(self.is_wrong(state[2]) for state in level):
                return None, None, None, depth
            found = []
            for old in level:
                for new in self.steps(old):
                    generated += 1
                    nodes, pending, observed, sent = new
                    if (nodes, pending, observed, tuple(sorted(sent))) not in seen:
                        seen.update(self.renamed(new))
                        classes += 1
                        found.append(new)
            level = found
        return len(seen), classes, generated, depth


def put(items, at, item):
    return (*items[:at], item, *items[at + 1 :])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("replicas", "writes", "reads", "ballots"),
    [
        (2, 1, 1, 2),
        *(pytest.param(*case, marks=pytest.mark.full) for case in [(1, 1, 2, 2), (2, 2, 0, 2), (3, 1, 0, 2)]),
    ],
)
def test_state_counts_match_reference(replicas, writes, reads, ballots):
    states = check(
        MultiPaxosSMR(replicas=replicas, writes=writes, reads=reads, max_ballot=ballots), strategy="exact"
    ).states
    distinct, _, _, depth = SecondText(replicas, writes, reads, ballots).search()
    assert (states.distinct, states.depth) == (distinct, depth)


@pytest.mark.slow
def test_early_commit_trace_length_matches_reference():
    result = check(CommitsEarly(), strategy="exact")
    assert SecondText(3, 1, 1, 2, missing=1).search() == (None, None, None, len(result.verdict.trace.steps))


@pytest.mark.full
def test_reference_matches_published_tlc_count():
    """The TLA+ Examples manifest gives MultiPaxos_MC_small 343,796 distinct states under replica symmetry, and depth
    28. Its 736,012 generated states are 94 more than the reference generates, for an unknown reason."""
    distinct, orbits, _, depth = SecondText(3, 1, 1, 2).search()
    assert (distinct, orbits, depth) == (2062561, 343796, 28)


STALE = [
    # r1 prepares ballot 1; r2 then prepares ballot 2 without r1 noticing.
    ("become_leader", "r1", {"b": 1}),
    ("handle_prepare", "r2", {"bal": 1}),
    ("handle_prepare_replies", "r1", {}),
    ("become_leader", "r2", {"b": 2}),
    ("handle_prepare", "r3", {"bal": 2}),
    ("handle_prepare_replies", "r2", {}),
    # r2 commits and acknowledges the write in slot 1, then puts the read into slot 2.
    ("take_new_request", "r2", {"c": 1}),
    ("handle_accept", "r3", {"bal": 2, "slot": 1}),
    ("handle_accept_replies", "r2", {}),
    ("take_new_request", "r2", {"c": 2}),
    # r1 puts the pending read into slot 1, receives r2's accept for slot 2 only, and commits slot 1.
    ("take_new_request", "r1", {"c": 2}),
    ("handle_accept", "r1", {"bal": 2, "slot": 2}),
    ("handle_commit_notice", "r1", {"upto": 1}),
    # r1 leads ballot 3 and answers the read from its register, which was never written.
    ("become_leader", "r1", {"b": 3}),
    ("handle_prepare", "r3", {"bal": 3}),
    ("handle_prepare_replies", "r1", {}),
    ("handle_accept", "r1", {"bal": 3, "slot": 2}),
    ("handle_accept", "r3", {"bal": 3, "slot": 2}),
    ("handle_accept_replies", "r1", {}),
]


def test_specification_allows_stale_read_with_three_ballots():
    """A commit notice carries no ballot, so a follower can commit a command that it accepted in an earlier ballot. The
    state space is too large to search, so the test replays steps that the specification allows."""
    model = MultiPaxosSMR(max_ballot=3)
    linearizable = next(prop for prop in model._meta.model_properties() if prop.name == "answers_linearizable")
    [state] = model.initial_states()
    for name, replica, wanted in STALE:
        assert linearizable.predicate(model.at(state))
        [state] = {
            step.state
            for step in model.successors(state)
            if step.action == name and str(step.arguments["r"]) == replica and said(step.arguments, wanted)
        }
    assert not linearizable.predicate(model.at(state))
    # The read was issued after the write was acknowledged, but does not observe it.
    assert [(event.kind.value, event.cmd, event.val) for event in model.at(state).observed] == [
        ("req", 1, 0), ("ack", 1, 0), ("req", 2, 0), ("ack", 2, 0),
    ]  # fmt: skip


def said(arguments, wanted):
    """Return whether a step's arguments, or the fields of its message, have the `wanted` values."""
    fields = {**arguments, **{name: getattr(arguments.get("m"), name, None) for name in ("bal", "slot", "upto")}}
    return all(fields[name] == value for name, value in wanted.items())
