"""Behavior that etcd's Raft library adds to the dissertation, one subclass of `RaftFull` per feature."""
