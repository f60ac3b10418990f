"""Textbook results on consistency levels, ZooKeeper clients and proof-of-work confirmations."""

import re
from itertools import combinations

import pytest

from quorate_models.consistency import Consistency
from quorate_models.nacos import Nacos
from quorate_models.proof_of_work import ProofOfWork

pytestmark = pytest.mark.never_sampled

# From the definitions: majority decisions are unavailable under a partition, single-replica decisions are inconsistent,
# and replicas that never propagate writes never converge.
TABLE = {
    (Consistency, "strong"): {"always_answers"},
    (Consistency, "eventual"): {"reads_the_last_write"},
    (Consistency, "weak"): {"reads_the_last_write", "agrees_in_the_end"},
    (Nacos, "cp"): {"always_answers"},
    (Nacos, "ap"): {"reads_the_last_write"},
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("model", "mode"), TABLE)
def test_no_mode_has_all_three_properties(model, mode, brute_force, violated_by_runs):
    small = model(mode=mode, writes=1)
    assert brute_force(small).violated.keys() | violated_by_runs(small) == TABLE[model, mode]


def second_text(crashes, servers=3, writes=2):
    """Count the states of a reference implementation of ZooKeeper without sync. A state is (applied per server,
    committed, leader, live servers, crashes left, the client's server, the latest write it has seen, its last read
    result, the commit count at that read)."""

    def majority(group):
        return 2 * len(group) > servers

    def steps(state):
        applied, committed, leader, up, left, home, seen, _, due = state
        if leader is None and majority(up):
            for s in up:
                if applied[s] == max(applied[other] for other in up):
                    yield applied, committed, s, up, left, home, seen, None, due
        if leader is not None:
            for size in range(servers + 1):
                for group in combinations(sorted(up), size):
                    if leader in group and majority(group) and {applied[s] for s in group} == {committed} != {writes}:
                        new = tuple(committed + (s in group) if s in group else applied[s] for s in range(servers))
                        yield new, committed + 1, leader, up, left, home, seen, None, due
            for s in up:
                if applied[s] < committed:
                    new = (*applied[:s], applied[s] + 1, *applied[s + 1 :])
                    yield new, committed, leader, up, left, home, seen, None, due
        for s in up:
            if left:
                rest = (None if leader == s else leader, up - {s}, left - 1, None if home == s else home)
                yield applied, committed, *rest, seen, None, due
            if home is None and applied[s] >= seen:
                yield applied, committed, leader, up, left, s, seen, None, due
        if home is not None:
            yield applied, committed, leader, up, left, home, applied[home], applied[home], committed

    start = ((0,) * servers, 0, None, frozenset(range(servers)), crashes, None, 0, None, 0)
    visited, todo = {start}, [start]
    while todo:
        new = set(steps(todo.pop())) - visited
        visited |= new
        todo += new
    return len(visited)


def test_pinned_zookeeper_counts_match_reference(pinned):
    counts = {
        entry["parameters"].get("crashes", 1): entry["distinct"]
        for entry in pinned
        if entry["model"] == "zookeeper" and not entry["parameters"]["syncs"] and "servers" not in entry["parameters"]
    }
    assert counts == {crashes: second_text(crashes) for crashes in (1, 2)}


@pytest.mark.parametrize("confirmations", [1, 2, 3])
@pytest.mark.parametrize("attack", range(5))
def test_double_spend_needs_more_blocks_than_confirmations(confirmations, attack, brute_force):
    space = brute_force(ProofOfWork(confirmations=confirmations, attack=attack))
    assert space.violated.keys() == ({"payment_stays"} if attack > confirmations else set())
    # One state per pair of chain lengths, plus the pairs at which the secret chain has been published.
    assert space.distinct == (confirmations + attack + 1) * (attack + 1) + attack * (attack + 1) // 2


COMMAND = re.compile(r"^    quorate check (\S+)((?: -p \w+=[\w-]+)*) +# (holds|violated)\b", re.MULTILINE)


@pytest.mark.slow
def test_verdicts_on_theory_page_match_pinned_verdicts(repository, pinned, model_of, variant_names):
    def at(name, parameters):
        return name, tuple(model_of(name)(**parameters)._meta.parameter_values.items())

    verdicts = {at(entry["model"], entry["parameters"]): entry["verdict"] for entry in pinned}
    for name in variant_names:
        verdicts[at(name, model_of(name).expected.found_at)] = "violated"
    page = (repository / "docs/explanation/theory.md").read_text()
    commands = COMMAND.findall(page)
    # Parameter sweeps are excluded, because they have several verdicts.
    assert len(commands) == len(re.findall(r"^    quorate check (?!.*\.\.)", page, re.MULTILINE)) > 20
    for name, options, verdict in commands:
        declared = model_of(name)._meta.parameters()
        values = dict(item.split("=") for item in options.split() if item != "-p")
        pinned_verdict = verdicts.get(at(name, {key: declared[key].parse(value) for key, value in values.items()}))
        assert (name, options, pinned_verdict) == (name, options, verdict)
