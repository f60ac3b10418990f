"""Protocols that are correct in small clusters and broken in larger ones, each with a fault that proves it anyway.

The faults are in the trusted code that the comparison of formulas does not cover: axioms, Skolemization and Houdini.
"""

from encoder_faults import Fault, fault

from quorate import Assume, Bool, Int, Model, Node, Param, Set, action, init, invariant, require


def twins(broken_from):
    """Return the protocols whose invariant `goal` is false from `broken_from` nodes on, by name."""

    class Cluster(Model):
        n = Param(3)
        N = Node(n)
        yes = Set(N, init=set())

        def slack(self):
            return min(1, self.n // broken_from)

    class Votes(Cluster):
        no = Set(Cluster.N, init=set())

        @action(i=Cluster.N, in_favor=Bool())
        def vote(self, i, in_favor):
            require(i not in self.yes and i not in self.no)
            if in_favor:
                self.yes.add(i)
            else:
                self.no.add(i)

        @invariant
        def votes_once(self):
            return not self.yes & self.no

    class ReadWrite(Votes):
        r = Param((broken_from + 1) // 2, minimum=(broken_from + 1) // 2)
        q = Param(broken_from // 2, minimum=broken_from // 2)
        w = Param(2)
        r_meets_w = Assume(r + w, greater_than=Cluster.n)
        q_meets_w = Assume(q + w, greater_than=Cluster.n)

        @invariant
        def goal(self):
            return not (len(self.yes) >= self.r and len(self.no) >= self.q)

    class Counts(Votes):
        @invariant
        def goal(self):
            return len(self.yes) + len(self.no) + self.slack() <= self.n

    class QuorumAndCount(Votes):
        need = Int(0, Cluster.n, init=0)

        @action
        def note(self):
            self.need = len(self.no)

        @invariant
        def noted(self):
            return len(self.no) >= self.need

        @invariant
        def goal(self):
            return not (2 * len(self.yes) > self.n and self.need + self.slack() >= (self.n + 1) // 2)

    class Tally(Cluster):
        votes = Int(0, Cluster.n, init=0)
        won = Bool(init=False)

        @action(i=Cluster.N)
        def vote(self, i):
            require(i not in self.yes)
            self.yes.add(i)
            self.votes += 1

        @action
        def win(self):
            require(self.votes + self.slack() > self.n // 2)
            self.won = True

        @invariant
        def tallied(self):
            return self.votes == len(self.yes)

        @invariant
        def goal(self):
            return not self.won or 2 * len(self.yes) > self.n

    class AddTwo(Votes):
        old = Set(Cluster.N, init=set())
        new = Set(Cluster.N, init=set())

        @action(i=Cluster.N, j=Cluster.N)
        def propose(self, i, j):
            require(i == j or self.slack() == 1)
            self.new = self.old | {i, j}

        @action
        def adopt(self):
            self.old = self.new

        @invariant
        def differ_in_two(self):
            changed = self.old ^ self.new
            return all(a in (b, c) or b == c for a in changed for b in changed for c in changed)

        @invariant
        def goal(self):
            old_accepts = 2 * len(self.yes & self.old) > len(self.old)
            new_rejects = 2 * len(self.no & self.new) > len(self.new)
            return not (old_accepts and new_rejects)

    class TwoLeaders(Cluster):
        @action(i=Cluster.N)
        def lead(self, i):
            require(not self.yes or self.slack() == 1)
            self.yes.add(i)

        @invariant
        def goal(self):
            return all(a == b for a in self.yes for b in self.yes)

    @invariant
    def one_leader(model):
        return all(a == b for a in model.yes for b in model.yes)

    class FalseLemma(TwoLeaders):
        clashed = Bool(init=False)
        lemmas = (one_leader,)

        @action(i=Cluster.N, j=Cluster.N)
        def clash(self, i, j):
            self.clashed = i != j and i in self.yes and j in self.yes

        @invariant
        def goal(self):
            return not self.clashed

    class BadStart(Cluster):
        x = Int(0, 1, init=0)

        @init
        def start(self):
            self.x = self.slack()

        @action(i=Cluster.N)
        def join(self, i):
            self.yes.add(i)

        @invariant
        def goal(self):
            return self.x == 0

    models = (ReadWrite, Counts, QuorumAndCount, Tally, AddTwo, TwoLeaders, FalseLemma, BadStart)
    return {model.__name__: model for model in models}


def twin_faults(broken_from):
    """Return the fault that proves each of the `twins`, by the twin's name."""
    faults = [
        fault(
            "all quorums intersect",
            "signature",
            "self.params.is_valid(int_lt(self.params.node_count(node), threshold + other_min))",
            "True",
            on="ReadWrite",
        ),
        fault(
            "two large counts intersect one node too early",
            "sum_abstraction",
            "a.constant + b.constant)",
            f"a.constant + b.constant + z3.If(a.constant + b.constant >= {broken_from}, 1, 0))",
            on="Counts",
        ),
        fault(
            "a count and a large quorum intersect one node too early",
            "sum_abstraction",
            "count.constant + threshold)",
            f"count.constant + threshold + z3.If(threshold > {broken_from // 2}, 1, 0))",
            on="QuorumAndCount",
        ),
        fault(
            "the counting axiom of a quorum is off by one",
            "cardinality",
            "count_nodes(node, predicate), k)))",
            "count_nodes(node, predicate), k - 1)))",
            on="Tally",
        ),
        fault(
            "majorities intersect although their sets differ in two nodes",
            "node_sets",
            "exists([y], and_(self._differ_at(a, b, y), not_(x == y)))",
            "exists([y, z := fresh_var('third', x.sort())],"
            " and_(self._differ_at(a, b, y), self._differ_at(a, b, z), z3.Distinct(x, y, z)))",
            on="AddTwo",
        ),
        fault(
            "all Skolem witnesses share a name",
            "instantiation_hints",
            "self.witness_count += 1",
            "pass",
            on="TwoLeaders",
        ),
        Fault(
            "Houdini keeps a proof whose lemma failed",
            "quorate.analyses.prove.induction",
            "if stale:",
            "if False:",
            "FalseLemma",
        ),
        fault(
            "the base case uses a wrong state",
            "query_solver",
            "encode_property(query.goal, init.after)",
            "encode_property(query.goal, [value if callable(value) else 0 for value in init.after])",
            on="BadStart",
        ),
    ]
    return {planted.models: planted for planted in faults}
