"""Master election and cluster state publication in Elasticsearch, with a fixed voting configuration.

Source: the ZenWithTerms specification in Elastic's formal models of Elasticsearch cluster coordination.
A cluster state is the list of the updates applied so far, each represented by the term that made it.
"""

from quorate import (
    Bound,
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Seq,
    Set,
    action,
    invariant,
    reachable,
    receive,
    require,
    within,
)


class Elasticsearch(Model):
    nodes = Param(3, minimum=2)
    max_term = Bound(2, minimum=1)
    max_version = Bound(1, minimum=1)

    Server = Node(nodes)
    Term = Int(0, max_term)
    Revision = Int(0, max_version)
    ClusterState = Seq(Term, max_version)

    Join = Message(src=Server, dst=Server, term=Term, accepted_term=Term, accepted_version=Revision)
    PublishRequest = Message(src=Server, term=Term, state=ClusterState)
    PublishResponse = Message(src=Server, dst=Server, term=Term, version=Revision)
    Commit = Message(term=Term, version=Revision)
    network = Network(Join, PublishRequest, PublishResponse, Commit)

    term = Map(Server, Term, init=0)
    accepted_term = Map(Server, Term, init=0)
    accepted = Map(Server, ClusterState, init=())
    applied = Map(Server, ClusterState, init=())
    join_votes = Map(Server, Set(Server), init=set())
    published_version = Map(Server, Revision | None, init=None)
    publish_votes = Map(Server, Set(Server), init=set())

    def is_quorum(self, votes):
        return 2 * len(votes) > self.nodes

    @action(n=Server, candidate=Server, term=Term)
    def on_start_join(self, n, candidate, term):
        require(term > self.term[n])
        self.term[n] = term
        self.join_votes[n] = set()
        self.publish_votes[n] = set()
        self.published_version[n] = None
        version = len(self.accepted[n])
        self.network.send(
            self.Join(src=n, dst=candidate, term=term, accepted_term=self.accepted_term[n], accepted_version=version)
        )

    @receive(Join)
    def on_join(self, m):
        n = m.dst
        require(m.term == self.term[n])
        require((m.accepted_term, m.accepted_version) <= (self.accepted_term[n], len(self.accepted[n])))
        self.join_votes[n].add(m.src)

    @action(n=Server)
    def publish(self, n):
        require(self.is_quorum(self.join_votes[n]))
        require(self.published_version[n] is None or self.published_version[n] == len(self.accepted[n]))
        within(len(self.accepted[n]) < self.max_version)
        self.published_version[n] = len(self.accepted[n]) + 1
        self.publish_votes[n] = set()
        self.network.send(self.PublishRequest(src=n, term=self.term[n], state=[*self.accepted[n], self.term[n]]))

    @receive(PublishRequest, n=Server)
    def on_publish_request(self, m, n):
        require(m.term == self.term[n])
        require(m.term > self.accepted_term[n] or len(m.state) > len(self.accepted[n]))
        self.accepted_term[n] = m.term
        self.accepted[n] = list(m.state)
        self.network.send(self.PublishResponse(src=n, dst=m.src, term=m.term, version=len(m.state)))

    @receive(PublishResponse)
    def on_publish_response(self, m):
        n = m.dst
        require(m.term == self.term[n] and m.version == self.published_version[n])
        self.publish_votes[n].add(m.src)
        if self.is_quorum(self.publish_votes[n]):
            self.network.send(self.Commit(term=m.term, version=m.version))

    @receive(Commit, n=Server)
    def on_commit(self, m, n):
        require(m.term == self.term[n] == self.accepted_term[n] and m.version == len(self.accepted[n]))
        self.applied[n] = list(self.accepted[n])

    @invariant
    def one_master_per_term(self):
        """No two nodes win the same term."""
        return all(
            self.term[a] != self.term[b]
            for a in self.Server
            for b in self.Server
            if a != b and self.is_quorum(self.join_votes[a]) and self.is_quorum(self.join_votes[b])
        )

    @invariant
    def committed_states_descend(self):
        """Of any two applied cluster states, one descends from the other."""
        return all(
            self.applied[a] == self.applied[b][: len(self.applied[a])]
            for a in self.Server
            for b in self.Server
            if len(self.applied[a]) <= len(self.applied[b])
        )

    @reachable
    def update_of_last_term_applied(self):
        return any(self.max_term in self.applied[n] for n in self.Server)
