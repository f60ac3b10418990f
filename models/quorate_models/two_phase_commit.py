"""Two-phase commit (Gray & Lamport, "Consensus on Transaction Commit", ACM TODS 31(1), 2006, section 3).

An action-by-action translation of Lamport's module `TwoPhase` in the TLA+ Examples, so state counts match TLC's.
"""

from __future__ import annotations

from enum import Enum

from quorate import Bool, Map, Message, Model, Network, Node, Param, Party, Set, Var, action, receive, require, violates
from quorate_invariants.commit import (
    all_aborted,
    all_committed,
    all_decided,
    consistent,
    decision_possible,
    implements_commit,
)
from quorate_invariants.commit_lemmas import (
    commit_needs_all_prepared,
    commits_on_order_only,
    orders_are_the_managers,
    prepared_aborts_on_order_only,
)
from quorate_invariants.liveness_lemmas import crash_is_within_budget, decision_is_announced


class TwoPhaseCommit(Model):
    """A transaction manager makes all resource managers commit a transaction, or all abort it.

    As in the TLA+ module, a resource manager prepares spontaneously (no Prepare message) and sends no message when it
    aborts; the transaction manager's spontaneous abort covers that case (TwoPhase, opening comment).
    """

    idea = "Atomic commitment"

    resource_managers = Param(3, minimum=1, maximum=64, doc="resource managers that take part")

    class RMState(Enum):
        """The state of a resource manager (TCommit, TCTypeOK)."""

        WORKING = "working"
        PREPARED = "prepared"
        COMMITTED = "committed"
        ABORTED = "aborted"

    class TMState(Enum):
        """The transaction manager's decision (TwoPhase, TPTypeOK)."""

        INIT = "init"
        COMMITTED = "committed"
        ABORTED = "aborted"

    RM = Node(resource_managers)
    manager = Party()

    Prepared = Message(rm=RM)
    Commit = Message()
    Abort = Message()

    rm_state = Map(RM, RMState, init=RMState.WORKING, durable=True)
    tm_state = Var(TMState, init=TMState.INIT)
    tm_prepared = Set(RM, init=set())
    network = Network(Prepared, Commit, Abort, loss=False)  # a node resends a message until it arrives

    properties = [consistent, implements_commit, all_committed, all_aborted]
    lemmas = [
        orders_are_the_managers,
        commit_needs_all_prepared,
        prepared_aborts_on_order_only,
        commits_on_order_only,
    ]

    @receive(Prepared, fair="weak")
    def tm_receive_prepared(self, m):
        """The transaction manager notes that a resource manager is prepared (TMRcvPrepared)."""
        require(self.tm_state == self.TMState.INIT)
        self.tm_prepared.add(m.rm)

    @action(fair="weak")
    def tm_commit(self):
        """The transaction manager commits, once every resource manager is prepared (TMCommit)."""
        require(self.tm_state == self.TMState.INIT)
        require(self.may_commit())
        self.tm_state = self.TMState.COMMITTED
        self.network.send(self.Commit())

    def may_commit(self):
        """Return whether the transaction manager knows that every resource manager is prepared (guard of TMCommit)."""
        return self.tm_prepared == set(self.RM)

    @action(fair="weak")
    def tm_abort(self):
        """The transaction manager aborts, as it may at any time before it decides (TMAbort)."""
        require(self.tm_state == self.TMState.INIT)
        self.tm_state = self.TMState.ABORTED
        self.network.send(self.Abort())

    @action(rm=RM)
    def rm_prepare(self, rm):
        """A resource manager prepares and gives up its right to abort unilaterally (RMPrepare)."""
        require(self.rm_state[rm] == self.RMState.WORKING)
        self.rm_state[rm] = self.RMState.PREPARED
        self.network.send(self.Prepared(rm=rm))

    @action(rm=RM)
    def rm_choose_to_abort(self, rm):
        """A resource manager that is still working aborts unilaterally (RMChooseToAbort)."""
        require(self.rm_state[rm] == self.RMState.WORKING)
        self.rm_state[rm] = self.RMState.ABORTED

    @receive(Commit, fair="weak", fair_per=("rm",), rm=RM)
    def rm_receive_commit(self, m, rm):
        """A resource manager receives Commit and commits (RMRcvCommitMsg)."""
        self.rm_state[rm] = self.RMState.COMMITTED

    @receive(Abort, fair="weak", fair_per=("rm",), rm=RM)
    def rm_receive_abort(self, m, rm):
        """A resource manager receives Abort and aborts (RMRcvAbortMsg)."""
        self.rm_state[rm] = self.RMState.ABORTED


class Rules(TwoPhaseCommit):
    """Two-phase commit with two more properties: the manager announces its own decision, and no state is a dead end."""

    properties = [*TwoPhaseCommit.properties, orders_are_the_managers, decision_possible]


class EagerCommit(TwoPhaseCommit):
    """The transaction manager commits as soon as one resource manager is prepared, without waiting for the others.

    Another resource manager may still abort unilaterally, so the bug needs at least two.
    """

    # Check the consequence; implements_commit would fail first
    properties = [consistent, all_committed, all_aborted]
    expected = violates(consistent, found_at={"resource_managers": 2}, hidden_at={"resource_managers": 1})

    def may_commit(self):
        """Return whether any resource manager is prepared; the protocol requires all (Gray & Lamport, section 3.1)."""
        return len(self.tm_prepared) > 0


class AbortAfterPrepared(TwoPhaseCommit):
    """A prepared resource manager times out and aborts unilaterally.

    The transaction manager relies on its Prepared message and may already have told the others to commit.
    """

    properties = [consistent, all_committed, all_aborted]
    expected = violates(consistent, found_at={"resource_managers": 2}, hidden_at={"resource_managers": 1})

    def rm_choose_to_abort(self, rm):
        """A resource manager aborts even if it has prepared (violates Gray & Lamport, section 3.1)."""
        require(self.rm_state[rm] in (self.RMState.WORKING, self.RMState.PREPARED))
        self.rm_state[rm] = self.RMState.ABORTED


class ManagerCrashes(TwoPhaseCommit):
    """The transaction manager may crash permanently, which blocks the prepared resource managers.

    They have given up their right to abort and cannot learn the decision (Gray & Lamport, section 3.2: two-phase commit
    blocks). By fairness, a working resource manager eventually prepares or aborts.
    """

    crashes = Param(1, minimum=0, maximum=1, doc="whether the transaction manager may crash")

    tm_crashed = Bool(init=False)

    properties = [consistent, all_decided, decision_possible]
    lemmas = [*TwoPhaseCommit.lemmas, decision_is_announced, crash_is_within_budget]
    expected = violates(all_decided, found_at={"resource_managers": 1}, hidden_at={"crashes": 0})

    @action()
    def tm_crash(self):
        """The transaction manager crashes, and stays down."""
        require(self.crashes > 0 and not self.tm_crashed)
        self.tm_crashed = True

    @action(fair="weak", fair_per=("rm",), rm=TwoPhaseCommit.RM)
    def rm_prepare(self, rm):
        """A resource manager prepares, under weak fairness."""
        super().rm_prepare(rm)

    def tm_receive_prepared(self, m):
        """The transaction manager, if it is up, notes that a resource manager is prepared."""
        require(not self.tm_crashed)
        super().tm_receive_prepared(m)

    def tm_commit(self):
        """The transaction manager, if it is up, commits."""
        require(not self.tm_crashed)
        super().tm_commit()

    def tm_abort(self):
        """The transaction manager, if it is up, aborts."""
        require(not self.tm_crashed)
        super().tm_abort()
