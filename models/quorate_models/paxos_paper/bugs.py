"""Broken variants of `paxos-paper`. Each drops one rule of "Paxos Made Simple" (Lamport, 2001)."""

from __future__ import annotations

from quorate import require, violates, with_faults
from quorate_models.paxos_paper.model import PaxosPaper


class ForgetsPromiseOnRestart(PaxosPaper):
    """An acceptor saves its state only when it accepts, so it can break a promise after a restart."""

    expected = violates(
        "agreement",
        found_at={"acceptors": 1, "learners": 1, "ballots": 2},
        hidden_at={"acceptors": 1, "learners": 1, "ballots": 1},
    )

    def save(self, a):
        """Skip the write unless the accepted proposal has changed (violates 2.5)."""
        if self.accepted[a] != self.disk[a].accepted:
            super().save(a)


class ReusesNumberOnRestart(PaxosPaper):
    """A proposer does not persist its last number, so duplicated promises let it issue a second value with it."""

    expected = violates(
        "agreement",
        found_at={"acceptors": 1, "proposers": 1, "learners": 1, "ballots": 1},
        hidden_at={"acceptors": 1, "proposers": 1, "learners": 1, "values": 1},
    )

    def restart_proposer(self, p):
        """A proposer restarts without its last number (violates 2.5)."""
        super().restart_proposer(p)
        self.last_tried[p] = 0


class CountsStalePromises(PaxosPaper):
    """A proposer counts a delayed promise for an abandoned number toward its retry."""

    expected = violates(
        "agreement",
        found_at={"acceptors": 1, "proposers": 1, "learners": 1, "ballots": 2},
        hidden_at={"acceptors": 1, "proposers": 2, "learners": 1, "ballots": 2},
    )

    def is_current(self, m):
        """Count a response to any request (violates 2.5)."""
        return True


class AdoptsLastReport(PaxosPaper):
    """A proposer adopts the proposal that was reported last, not the highest. It takes three proposal numbers."""

    expected = violates("agreement", found_at={"learners": 1, "ballots": 3}, hidden_at={"learners": 1, "ballots": 2})

    def outranks(self, proposal, other):
        """Prefer any reported proposal to the previous one (violates 2.2, 2a)."""
        return True


class AcceptsWithoutPromising(PaxosPaper):
    """An acceptor that missed a prepare request accepts its proposal, and then overwrites it with a lower one."""

    expected = violates("agreement", found_at={"learners": 1, "ballots": 3}, hidden_at={"learners": 1, "ballots": 2})

    def on_accept(self, m, a):
        """An acceptor accepts without raising its promise, and so can forget its highest proposal (violates 2.2)."""
        if m.number >= self.promised[a]:
            self.accept(a, m)


class AdoptsDefaultValue(PaxosPaper):
    """A proposer decodes a promise without a proposal as a default value, which no proposer has selected."""

    expected = violates("validity", found_at={"acceptors": 1, "proposers": 1, "learners": 1, "ballots": 1})

    def on_promise(self, m):
        """A proposer reads an empty report as the lowest number with the first value (violates 2.2, 2a)."""
        super().on_promise(m)
        if self.highest[m.dst] is None:
            self.highest[m.dst] = self.Proposal(1, next(v for v in self.Value))


class CountsAcrossProposals(PaxosPaper):
    """A learner counts the acceptances of different proposals toward one majority."""

    expected = violates(
        "learned_is_chosen",
        found_at={"acceptors": 2, "proposers": 1, "learners": 1, "ballots": 2},
        hidden_at={"acceptors": 2, "proposers": 1, "learners": 1, "ballots": 1},
    )

    def on_accepted(self, m, k):
        """A learner learns a value when a majority has accepted any proposals (violates 2.3)."""
        self.acceptances[k][m.number].add(m.src)
        if len({a for n in self.Number for a in self.acceptances[k][n]}) >= self.majority:
            self.learned[k] = m.value


class PromisesBeforeSaving(with_faults(PaxosPaper, crash={"Acceptor": 1})):  # type: ignore[misc]
    """An acceptor sends its promise before it saves it, so a crash between the two breaks the promise."""

    down: set[object]  # added by with_faults
    expected = violates(
        "agreement",
        found_at={"acceptors": 1, "learners": 1, "ballots": 2},
        hidden_at={"acceptors": 1, "learners": 1, "ballots": 2, "crashes": 0},
    )

    def on_prepare(self, m, a):
        """An acceptor that is up responds first (violates 2.5)."""
        require(a not in self.down)
        if m.number > self.promised[a]:
            self.promised[a] = m.number
            self.network.send(self.Promise(a, m.src, m.number, self.accepted[a]))
            self.save(a)
