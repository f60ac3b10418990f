"""A reimplementation of the sharded_kv_no_lost_keys protocol from the DuoAI benchmark suite."""

from sharded_kv import ShardedStore

from quorate import invariant


class NoLostKeys(ShardedStore):
    """The `sharded_kv` protocol with the invariant that every key has an owner when no transfer is in transit."""

    @invariant
    def none_lost(self):
        return len(self.network) > 0 or all(any(k in self.owned[n] for n in self.Shard) for k in self.Key)
