"""The block of a proved model says no more than its rows do. A model that a block would misstate keeps its rows."""

from dataclasses import replace
from pathlib import Path

import pytest

from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.claim import ClaimScope, EvidenceKind, Fingerprinted, SuiteClaim
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import Exit
from quorate.data.proof_scope import ParameterRange
from quorate_reports.commands.suite.summary import summarize

DEFAULTS = {"lossy": True, "mode": "push"}
FACTS = ModelFacts(
    *("FastGossip", ("FastGossip",), (), "", "sites", {}, DEFAULTS, ()),
    boolean_docs={"lossy": "messages are lost"},
    node_sizes={"Site": "sites"},
    choice_counts={"lossy": 2, "mode": 3},
)
AT_DEFAULTS = ", with lossy=True, mode=push"
BOTH = ("safe", "live")
BOUND = (Fingerprinted.of_text("within(x < 3)"),)


def claims(evidence, names, scope, *, can_fail=True):
    return [SuiteClaim("m.py", Fingerprinted.of_text(name), evidence, scope, "invariant", can_fail) for name in names]


def proof(names=BOTH, assumptions=(), **options):
    free = (ParameterRange("sites", 1, None, is_node_count=True),)
    return claims(EvidenceKind.PROVED, names, ClaimScope(fixed=DEFAULTS | options, free=free, assumptions=assumptions))


def search(names=BOTH, evidence=EvidenceKind.SEARCHED, bounds=(), *, can_fail=True, **values):
    scope = ClaimScope(fixed={"sites": 3} | DEFAULTS | values, bounds=bounds)
    return claims(evidence, names, scope, can_fail=can_fail)


def short_summary(*checks, **notes):
    check = SearchCheck("m.py")
    check = replace(check, origin=replace(check.origin, notes=replace(check.origin.notes, **notes)))
    outcomes = [CheckOutcome(check, "holds", Exit.HOLDS, model=FACTS, claims=tuple(own)) for own in checks]
    return summarize([Suite(Path(), (check,))], outcomes, is_short=True)


def entries(*checks, **notes):
    """Return the entries of the only block, without the settings that all of its checks leave at their defaults."""
    return [(label, text.replace(AT_DEFAULTS, "")) for label, text in all_entries(*checks, **notes)]


def all_entries(*checks, **notes):
    summary = short_summary(*checks, **notes)
    [block] = summary.blocks
    assert not summary.rows
    return list(block.entries)


def test_a_block_lists_only_the_largest_searches():
    assert entries(proof(), search(sites=2), search(sites=4), search(crashes=1)) == [
        ("proved", "for any size"),
        ("searched", "4 sites"),
        ("", "3 sites, crashes=1"),
        ("unchecked", "progress"),
    ]


def test_an_assumption_of_some_properties_names_them():
    lines = entries(proof(["safe"], ("no crashes",)), proof(["live"], ("no crashes", "a stable leader")))
    assert ("assumes", "no crashes; for live, also a stable leader") in lines


def test_a_block_names_every_fixed_parameter():
    assert all_entries(proof(lossy=False), search(restarts=True, TTL=2))[:2] == [
        ("proved", "for any size, with lossy=False, mode=push"),
        ("searched", "3 sites, with restarts, with lossy=True, mode=push, TTL=2"),
    ]


WORDING = {"max_term": "term", "mode=push": "in push mode", "lossy=false, max_term=2": "if losses stop"}
WORDING |= {"lossy=False": "on reliable links"}


@pytest.mark.parametrize(
    ("values", "phrase"),
    [
        ({"max_term": 1}, "3 sites and 1 term, with lossy=True, in push mode"),
        ({"max_term": 2, "lossy": False}, "3 sites, in push mode, if losses stop"),
        ({"max_term": 3, "lossy": False, "mode": "pull"}, "3 sites and 3 terms, with mode=pull, on reliable links"),
    ],
)
def test_the_wording_of_a_suite_applies_only_to_its_exact_settings(values, phrase):
    assert ("searched", phrase) in all_entries(proof(), search(**values), wording=WORDING)


@pytest.mark.parametrize(
    ("proved", "scope"),
    [
        (["push"], "with lossy=True, mode=push"),
        (["push", "pull"], "with lossy=True, mode=pull and push"),
        (["push", "pull", "both"], "for every mode, with lossy=True"),
    ],
)
def test_searches_in_every_mode_do_not_pass_for_proofs(proved, scope):
    searches = [search(mode=mode) for mode in ("push", "pull", "both")]
    lines = all_entries(*(proof(mode=mode) for mode in proved), *searches)
    assert lines[:2] == [("proved", f"for any size, {scope}"), ("searched", "3 sites, for every mode, with lossy=True")]


def test_a_search_may_be_too_small_for_a_property_that_another_search_tests():
    wide = search(["safe"], sites=5) + search(["live"], sites=5, can_fail=False)
    assert ("searched", "5 sites") in entries(proof(), wide, search(crashes=1))


@pytest.mark.parametrize("late", [0, 1])
def test_an_omitted_network_option_is_not_zero(late):
    lines = entries(proof(), search(), search(**{"net.late": late}))
    assert ("searched", f"3 sites, net.late={late} and as declared") in lines


def test_a_search_without_a_network_option_does_not_name_it():
    assert ("searched", "4 sites") in entries(proof(), search(sites=4), search(**{"net.late": 1}))


def test_a_proof_names_its_network_option():
    [(_, scope), *_] = all_entries(proof(**{"net.when_full": "prune"}))
    assert scope == "for any size, with lossy=True, mode=push, net.when_full=prune"


@pytest.mark.parametrize(
    "checks",
    [
        pytest.param([proof(["safe"]), search()], id="one is not proved"),
        pytest.param([proof(), search(["safe"])], id="one is not searched"),
        pytest.param([proof(), search(), search(["safe"], crashes=1)], id="one is not searched with faults"),
        pytest.param([proof(), search(["safe"]), search(["live"], can_fail=False)], id="one cannot fail in a search"),
        pytest.param([proof(), search(evidence=EvidenceKind.SAMPLED)], id="sampled"),
        pytest.param([proof(["safe"]), proof(["live"], lossy=False)], id="different proofs"),
        pytest.param([proof(), proof(["safe"], mode="pull"), search(mode="pull")], id="one is proved in more modes"),
        pytest.param([proof(lossy=False), search(bounds=BOUND)], id="only a bounded search covers the defaults"),
    ],
)
def test_a_model_keeps_its_rows(checks):
    summary = short_summary(*checks)
    assert summary.rows
    assert not summary.blocks


@pytest.mark.parametrize(
    ("word", "heading"),
    [("Gossip", ("Gossip", "lost update, stale read")), ("No", ("FastGossip", "No lost update, No stale read"))],
)
def test_only_a_word_of_the_models_name_is_split_off_the_titles(word, heading):
    [block] = short_summary(proof(), titles={"safe": f"{word} lost update", "live": f"{word} stale read"}).blocks
    assert (block.subject, block.properties) == heading


SIZED = """\
from quorate import *


class Store(Model):
    k = Param(1, minimum=1)
    servers = Param(2, minimum=1)
    TTL = Param(5, minimum=5)
    Key = Node(k)
    Server = Node(servers)
    Client = Node(servers)
    Replica = Node(2 * k + 1)
    age = Map(Client, Int(0, TTL + 1), init=0)

    @action(c=Client)
    def wait(self, c):
        require(self.age[c] < self.TTL)
        self.age[c] += 1

    @invariant
    def fresh(self):
        return all(self.age[c] <= self.TTL for c in self.Client)
"""


@pytest.mark.slow
@pytest.mark.never_sampled
def test_a_block_names_dependent_sizes_minimums_and_the_role_that_crashes(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("m.py").write_text(SIZED)
    checks = 'engine = "prove"', 'faults = { "crash(Client)" = 1 }'
    Path("quorate.toml").write_text("".join(f'[[check]]\nmodel = "m.py"\n{check}\n' for check in checks))
    output = " ".join(quorate("test", "--workers", 1).out.split())
    assert "for any size (TTL >= 5, as many clients as servers, (2 * k) + 1 replicas)" in output
    assert "1 key, 2 servers and 2 clients, with TTL=5, crash(Client)=1" in output
