"""A reimplementation of the two_phase_commit protocol from the DuoAI benchmark suite."""

from enum import Enum

from quorate import Bool, Map, Model, Node, Param, Var, action, invariant, require


class Vote(Enum):
    """A participant's vote."""

    NONE, YES, NO = range(3)


class Order(Enum):
    """The coordinator's decision."""

    NONE, COMMIT, ABORT = range(3)


class TwoPhase(Model):
    """Two-phase commit in which participants may fail."""

    nodes = Param(3, minimum=1, maximum=64)
    Participant = Node(nodes)

    vote = Map(Participant, Vote, init=Vote.NONE)
    alive = Map(Participant, Bool(), init=True)
    order = Var(Order, init=Order.NONE)
    committed = Map(Participant, Bool(), init=False)
    aborted = Map(Participant, Bool(), init=False)
    trouble = Bool(init=False)

    @action(n=Participant)
    def vote_yes(self, n):
        require(self.alive[n] and self.vote[n] != Vote.NO and not self.committed[n] and not self.aborted[n])
        self.vote[n] = Vote.YES

    @action(n=Participant)
    def vote_no(self, n):
        require(self.alive[n] and self.vote[n] != Vote.YES and not self.committed[n] and not self.aborted[n])
        self.vote[n] = Vote.NO
        self.trouble = True
        self.aborted[n] = True

    @action(n=Participant)
    def fail(self, n):
        require(self.alive[n])
        self.alive[n] = False
        self.trouble = True

    @action()
    def order_commit(self):
        require(self.order == Order.NONE and all(self.vote[n] == Vote.YES for n in self.Participant))
        self.order = Order.COMMIT

    @action()
    def order_abort(self):
        require(
            self.order == Order.NONE and any(self.vote[n] == Vote.NO or not self.alive[n] for n in self.Participant)
        )
        self.order = Order.ABORT

    @action(n=Participant)
    def commit(self, n):
        require(self.alive[n] and self.order == Order.COMMIT)
        self.committed[n] = True

    @action(n=Participant)
    def abort(self, n):
        require(self.alive[n] and self.order == Order.ABORT)
        self.aborted[n] = True

    @invariant
    def all_or_nothing(self):
        return not (any(self.committed[n] for n in self.Participant) and any(self.aborted[n] for n in self.Participant))

    @invariant
    def commits_are_wanted(self):
        return all(self.vote[j] == Vote.YES for i in self.Participant if self.committed[i] for j in self.Participant)

    @invariant
    def aborts_have_a_reason(self):
        return all(self.trouble for n in self.Participant if self.aborted[n])
