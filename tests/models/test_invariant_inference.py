"""Invariant inference proves protocols for all sizes without handwritten lemmas, and the proofs do not grow.

The DuoAI benchmarks and their timings are in `benchmarks/duoai/`; other protocols are in `benchmarks/textbook/`.
"""

import json
import subprocess
import sys

import pytest

# The maximum number of inferred lemmas in each proof.
FACTS = {
    "toy_consensus": 1, "lock_server_sync": 1, "client_server": 1, "decentralized_lock": 3, "consensus_wo_decide": 4,
    "sharded_kv": 5, "ticket_lock": 5, "two_phase_commit": 5, "client_server_db": 4, "consensus": 5,
    "sharded_kv_no_lost_keys": 6, "ring_election": 7, "distributed_lock": 7, "lock_server_async": 8,
    "raft-election": 5, "two-phase-commit": 7, "lock-server": 10, "three-phase-commit": 4,
    "paxos": 13,
}  # fmt: skip
# Each of these needs atoms that the others do not.
TEXTBOOK = (
    "barrier", "bakery", "broadcast", "chain", "fencing", "fifo_lock", "german", "in_order", "learning_switch",
    "philosophers", "primary_backup", "raft_appends", "raft_logs", "refcount", "register", "ricart_agrawala", "stock",
    "termination", "token_ring",
)  # fmt: skip
SHIPPED = ("dijkstra", "dubbo", "raft-liveness", "tombstones", "zookeeper", "zookeeper-versions")
QUICK = ("toy_consensus", "lock_server_sync", "stock", "termination")
CASES = [
    pytest.param(name, marks=[] if name in QUICK else [pytest.mark.full]) for name in (*FACTS, *TEXTBOOK, *SHIPPED)
]

# Earlier proofs in a process change z3's search, and with it the lemmas. Like the command, each proof gets its own.
INFER = """
import json, sys
import quorate
from quorate.analyses.prove.defaults import free_parameters
from quorate.language.loading.finder import find_model

model = find_model(sys.argv[1])()
free = free_parameters(model, ())
result = quorate.prove(model, lemmas=[], for_any=free, lemma_time=120)
print(json.dumps([free, result.verdict.name, result.unbounded, result.tried, len(result.found)]))
"""


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_inferred_lemmas_prove_protocol_for_all_sizes(name, repository):
    model = str(next(repository.glob(f"benchmarks/*/{name}.py"), name))
    output = subprocess.check_output([sys.executable, "-c", INFER, model], text=True)
    free, verdict, unbounded, tried, lemma_count = json.loads(output)
    assert (verdict, unbounded, tried) == ("proved", free, [])
    assert 0 < lemma_count <= FACTS.get(name, 20)
