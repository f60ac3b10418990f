"""The covering search on whole protocols: it finds their bugs, verifies their fixes, and matches the exact search."""

from pathlib import Path

import pytest
from covering_oracle import QUICK, check_cover, fired_actions, verdicts

from quorate import check
from quorate.data.errors import Exit, UsageError
from quorate.language.loading.finder import find_model, find_variants, load_installed_models

CORPUS = Path(__file__).parent
FIGURE_2 = "repaired/c06_raft_figure2.py"
MAX_STATES = 300_000
MAX_MEMORY = 2 * 2**30

REFUSED = (
    "idempotency-key:",
    "kafka:",
    "lease:",
    "membership:Membership",
    "optimistic-versions:",
    "outbox:",
    "raft-full:",
    "rumour-backup:BackedUpRumours",
    "rumour-mongering:Rumour",
    "repaired/c06_raft_figure2_finishes.py",
)
"""The prefixes of the cases that covering does not support: `late=`, `Version`, transactions and refinements."""
TOO_LARGE = [
    "etcd-raft:CampaignsWithOldVoters",
    "etcd-raft:EtcdRaft",
    "etcd-raft:OverlooksJointChanges",
    "etcd-raft:TransfersToOldVoters",
    "full/abd.py-True",
    "full/c5_heartbeat.py-False",
    "full/c5_heartbeat.py-True",
    "full/ccf_rollback.py-False",
    "full/ccf_rollback.py-True",
    "full/heartbeat_conflict.py-False",
    "full/heartbeat_conflict.py-True",
    "full/missed_prepare.py-False",
    "full/missed_prepare.py-True",
    "full/multi_paxos.py-True",
    "full/paxos_single.py-False",
    "full/paxos_single.py-True",
    "full/prevote_counted.py-True",
    "full/priority_veto.py-False",
    "full/priority_veto.py-True",
    "full/raft_faults.py-False",
    "full/raft_faults.py-True",
    "full/raft_replication.py-False",
    "full/raft_replication.py-True",
    "full/unstreamed_paxos.py-False",
    "full/unstreamed_paxos.py-True",
    "full/watermark.py-False",
    "full/watermark.py-True",
    "gossip-paper:GossipPaper",
    "gossip-paper:NeverRetries",
    "gossip-paper:TiedTimestamps",
    "multi-paxos-smr:MultiPaxosSMR",
    "multi-paxos:MultiPaxos",
    "paxos-paper:AcceptsWithoutPromising",
    "paxos-paper:AdoptsLastReport",
    "paxos-paper:ForgetsPromiseOnRestart",
    "paxos-paper:PaxosPaper",
    "paxos-paper:PromisesBeforeSaving",
    "raft-membership:ChangesBeforeItCommits",
    "raft-paper:CommitStopsAtOlderTerm",
    "raft-paper:CommitsEarlierTerms",
    "raft-paper:IgnoresPrevLogTerm",
    "raft-paper:RaftPaper",
    "raft-paper:WaitsAfterRestart",
    "raft:CommitsOlderTerms",
    "repaired/c05_bracha.py-True",
    "repaired/c06_raft_figure2.py-False",
    "repaired/c06_raft_figure2.py-True",
    "repaired/c08_ben_or.py-False",
    "repaired/c08_ben_or.py-True",
]
"""The cases in which a search may reach its limit."""


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


def full(*values):
    return pytest.param(*values, marks=pytest.mark.full)


def resized(servers, terms, entries):
    return {"MAX_LOG = 3, 2, 1": f"MAX_LOG = {servers}, {terms}, {entries}"}


def edited_model(spec, edits, folder):
    name = spec.partition(":")[0]
    source = (CORPUS / name).read_text("utf-8")
    for old, new in edits.items():
        assert source.count(old) == 1
        source = source.replace(old, new)
    (folder / Path(name).name).write_text(source, encoding="utf-8")
    return find_model(str(folder / Path(spec).name))


@pytest.mark.parametrize(
    "name",
    [
        *map(slow, ["raft_election", "raft_replication", "paxos_single", "multi_paxos"]),
        *map(full, ["unstreamed_paxos", "abd", "heartbeat_conflict"]),
    ],
)
def test_cover_finds_the_safety_bug(name):
    assert check_cover(find_model(f"{CORPUS}/full/{name}.py"), max_memory=MAX_MEMORY).exit_code == Exit.SAFETY


@pytest.mark.slow
def test_cover_verifies_the_fixed_election():
    assert check_cover(find_model(f"{CORPUS}/full/raft_election.py")(fixed=True)).exit_code == Exit.HOLDS


@pytest.mark.parametrize(
    ("spec", "edits", "reference"),
    [
        pytest.param(FIGURE_2, {}, 702, marks=[pytest.mark.slow, pytest.mark.never_sampled]),
        slow(FIGURE_2, resized(3, 2, 2), 14_331),
        full(FIGURE_2, resized(3, 4, 1), 123_336),
        full(FIGURE_2, resized(5, 2, 1), 166_652),
        full("full/raft_replication.py", {}, 54_150),
        slow("full/raft_replication.py", {", capacity=96": ""}, 12_538),
        slow("full/raft_faults.py:Crash", {}, 5_454),
        slow("full/paxos_single.py", {}, 13_335),
        full("full/multi_paxos.py", {}, 85_926),
        slow("repaired/c05_bracha.py", {}, 139),
    ],
)
def test_cover_verifies_the_fix_in_few_states(spec, edits, reference, tmp_path):
    """`reference` is a regression pin: the count of a prototype in C++, which is not in this repository."""
    model = edited_model(spec, edits, tmp_path)(fixed=True)
    assert check_cover(model, max_states=2 * reference, max_memory=MAX_MEMORY).exit_code == Exit.HOLDS


@pytest.mark.full
def test_cover_finds_the_bug_of_figure_8_in_the_raft_paper(tmp_path):
    model = edited_model(FIGURE_2, resized(3, 4, 1) | {" and s.term_at(n) == s.currentTerm": ""}, tmp_path)
    assert check_cover(model(fixed=True), max_states=2 * 188_236, max_memory=MAX_MEMORY).exit_code == Exit.SAFETY


def assert_same_safety_verdict(model, case):
    names = [rule.name for rule in model._meta.model_properties() if not rule.is_temporal]
    if not names:
        pytest.skip("the model has no safety property")
    options = QUICK | {"properties": names, "max_states": MAX_STATES, "max_memory": MAX_MEMORY}
    try:
        cover = check(model, strategy="cover", **options)
    except UsageError as refusal:
        if "--strategy cover" not in str(refusal) or not case.startswith(REFUSED):
            raise
        pytest.skip(str(refusal))
    exact = check(model, strategy="exact", **options)
    if Exit.INCONCLUSIVE in (cover.exit_code, exact.exit_code):
        assert case in TOO_LARGE, f"covering: {cover.verdict}; exact search: {exact.verdict}"
        pytest.skip("a search reached its limit")
    assert (cover.trace is None) == (exact.trace is None)
    if exact.trace is None:
        assert (cover.exit_code, verdicts(cover)) == (exact.exit_code, verdicts(exact))
        assert fired_actions(cover) == fired_actions(exact)
    elif exact.trace.property and cover.trace.property != exact.trace.property:
        # Either of several failures may come first.
        alone = check(model, strategy="cover", **options | {"properties": [exact.trace.property]})
        assert alone.exit_code in (exact.exit_code, Exit.INCONCLUSIVE)
    else:
        assert cover.exit_code == exact.exit_code


def shipped_models():
    names = {
        variant: f"{name}:{variant.__name__}"
        for name, model in load_installed_models()
        for variant in (model, *find_variants(model))
    }
    return [pytest.param(model, id=name) for model, name in names.items()]


@pytest.mark.full
@pytest.mark.parametrize("model", shipped_models())
def test_a_shipped_model_gets_the_exact_verdict(model, request):
    assert_same_safety_verdict(model(), request.node.callspec.id)


@pytest.mark.full
@pytest.mark.parametrize("fixed", [False, True])
@pytest.mark.parametrize(
    "name",
    sorted(f"{folder}/{path.name}" for folder in ("full", "repaired") for path in (CORPUS / folder).glob("*.py")),
)
def test_a_corpus_model_gets_the_exact_verdict(name, fixed):
    spec = f"{name}:Crash" if name == "full/raft_faults.py" else name
    assert_same_safety_verdict(find_model(f"{CORPUS}/{spec}")(fixed=fixed), f"{name}-{fixed}")


@pytest.mark.full
@pytest.mark.parametrize("name", ["c5_heartbeat", "ccf_rollback"])
def test_auto_verifies_a_fix_over_tcp_on_the_default_network(name):
    model = find_model(f"{CORPUS}/full/{name}.py")(fixed=True)
    names = [prop.name for prop in model._meta.model_properties() if not prop.is_temporal]
    result = check(model, properties=names, strategy="auto", z3_time=None, threads=1, max_memory=MAX_MEMORY)
    assert result.exit_code == Exit.HOLDS
    assert result.properties[names[0]].method == "covering on the default network"


@pytest.mark.parametrize(
    ("name", "fixed", "code"),
    [
        full("missed_prepare", False, Exit.LIVENESS),
        full("missed_prepare", True, Exit.HOLDS),
        slow("priority_veto", False, Exit.LIVENESS),
        slow("priority_veto", True, Exit.INCONCLUSIVE),
    ],
)
def test_cover_decides_liveness_unless_a_fair_step_is_pruned(name, fixed, code):
    result = check_cover(find_model(f"{CORPUS}/full/{name}.py")(fixed=fixed), max_memory=MAX_MEMORY)
    assert result.exit_code == code
    assert ("prunes timeout" in " ".join(str(result).split())) == (code == Exit.INCONCLUSIVE)


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(
    ("name", "code"),
    [("ack_before_flush", Exit.SAFETY), ("merge_misaligned", Exit.SAFETY), ("snapshot_pause", Exit.LIVENESS)],
)
def test_auto_finds_the_bug_beyond_a_full_queue(name, code):
    assert check(find_model(f"{CORPUS}/full/{name}.py"), threads=1, max_memory=MAX_MEMORY).exit_code == code
