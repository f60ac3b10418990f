"""A reimplementation of the client_server_db_ae protocol from the DuoAI benchmark suite."""

from quorate import Map, Message, Model, Network, Node, Option, Param, Set, action, init, invariant, receive, require


class ClientServerDatabase(Model):
    """The `client_server` protocol with a database behind the server."""

    nodes = Param(2, minimum=1, maximum=64)
    requests = Param(2, minimum=1, maximum=64)
    responses = Param(1, minimum=1, maximum=64)
    queries = Param(2, minimum=1, maximum=64)

    Client = Node(nodes)
    Question = Node(requests)
    Answer = Node(responses)
    Id = Node(queries)
    Request = Message(src=Client, question=Question)
    Response = Message(dst=Client, answer=Answer)
    Query = Message(id=Id, question=Question)
    Result = Message(id=Id, answer=Answer)

    fits = Map(Question, Set(Answer), init=...)
    asked_by = Map(Id, Option(Client), init=None)
    received = Map(Client, Set(Answer), init=set())
    network = Network(Request, Response, Query, Result)

    @init(fits=Map(Question, Set(Answer)))
    def begin(self, fits):
        self.fits = fits

    @action(c=Client, q=Question)
    def ask(self, c, q):
        self.network.send(self.Request(src=c, question=q))

    @receive(Request, i=Id)
    def forward(self, m, i):
        require(self.asked_by[i] is None)
        self.asked_by[i] = m.src
        self.network.send(self.Query(id=i, question=m.question))

    @receive(Query, a=Answer)
    def look_up(self, m, a):
        require(a in self.fits[m.question])
        self.network.send(self.Result(id=m.id, answer=a))

    @receive(Result)
    def respond(self, m):
        client = self.asked_by[m.id]
        require(client is not None)
        self.network.send(self.Response(dst=client, answer=m.answer))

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
