"""A reimplementation of the sharded_key_value_store protocol from the DuoAI benchmark suite."""

from quorate import Map, Message, Model, Network, Node, Option, Param, Set, action, init, invariant, receive, require


class ShardedStore(Model):
    """A key-value store whose keys move between shards."""

    nodes = Param(3, minimum=1, maximum=64)
    keys = Param(1, minimum=1, maximum=64)
    values = Param(2, minimum=1, maximum=64)

    Shard = Node(nodes)
    Key = Node(keys)
    Value = Node(values)
    Transfer = Message(dst=Shard, key=Key, value=Value)

    table = Map(Shard, Map(Key, Option(Value)), init=None)
    owned = Map(Shard, Set(Key), init=set())
    network = Network(Transfer)

    @init(owner=Map(Key, Shard))
    def begin(self, owner):
        self.owned = {n: {k for k in self.Key if owner[k] == n} for n in self.Shard}

    @action(n=Shard, to=Shard, k=Key)
    def reshard(self, n, to, k):
        value = self.table[n][k]
        require(value is not None)
        self.network.send(self.Transfer(dst=to, key=k, value=value))
        self.table[n][k] = None
        self.owned[n].discard(k)

    @receive(Transfer)
    def take_over(self, m):
        self.network.discard(m)
        self.table[m.dst][m.key] = m.value
        self.owned[m.dst].add(m.key)

    @action(n=Shard, k=Key, v=Value)
    def put(self, n, k, v):
        require(k in self.owned[n])
        self.table[n][k] = v

    @invariant
    def one_place(self):
        """No two shards have a value for a key."""
        return all(
            i == j
            for k in self.Key
            for i in self.Shard
            for j in self.Shard
            if self.table[i][k] is not None and self.table[j][k] is not None
        )
