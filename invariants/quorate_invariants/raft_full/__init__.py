"""The properties of `raft-full`. Read `safety` first."""
