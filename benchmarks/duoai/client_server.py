"""A reimplementation of the client_server_ae protocol from the DuoAI benchmark suite."""

from quorate import Map, Message, Model, Network, Node, Param, Set, action, init, invariant, receive, require


class ClientServer(Model):
    """A server answers requests, and every response matches a request from its client."""

    nodes = Param(2, minimum=1, maximum=64)
    requests = Param(2, minimum=1, maximum=64)
    responses = Param(2, minimum=1, maximum=64)

    Client = Node(nodes)
    Question = Node(requests)
    Answer = Node(responses)
    Request = Message(src=Client, question=Question)
    Response = Message(dst=Client, answer=Answer)

    fits = Map(Question, Set(Answer), init=...)
    received = Map(Client, Set(Answer), init=set())
    network = Network(Request, Response)

    @init(fits=Map(Question, Set(Answer)))
    def begin(self, fits):
        self.fits = fits

    @action(c=Client, q=Question)
    def ask(self, c, q):
        self.network.send(self.Request(src=c, question=q))

    @receive(Request, a=Answer)
    def respond(self, m, a):
        require(a in self.fits[m.question])
        self.network.send(self.Response(dst=m.src, answer=a))

    @receive(Response)
    def hear(self, m):
        self.received[m.dst].add(m.answer)

    @invariant
    def answers_fit(self):
        return all(
            any(self.Request(src=c, question=q) in self.network and a in self.fits[q] for q in self.Question)
            for c in self.Client
            for a in self.received[c]
        )
