"""`quorate prove`: text and JSON reports, saved files, and exit codes."""

import json
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

import quorate as library
from quorate import Int, Model, Param
from quorate.data.errors import Exit
from quorate.data.reasons.inconclusive import describe_reason
from quorate.data.reasons.unproved import DependsOnUnproved, QueryTimedOut
from quorate.data.results import FoundLemma
from quorate.data.verdict import Inconclusive, Proved
from quorate.execution.trace_files.load_trace import read_trace
from quorate_reports.commands.prove.command import ProveCommand, ProveOptions
from quorate_reports.commands.prove.lemmas import write_lemma_search
from quorate_reports.commands.prove.text import proof_to_text
from quorate_reports.formats.proof_json import proof_result_to_data
from quorate_reports.text.console import TextPage

# The keys that the JSON output of `prove` guarantees.
KEYS = {"model", "parameters", "unbounded", "verdict", "properties", "lemmas", "seconds", "reproduce"}
PROPERTY = {"name", "kind", "verdict", "proof", "trace"}
PROOF = {"status", "k", "seconds", "lemmas", "cti", "actions", "reason"}
CTI = {"property", "action", "reachable", "contradicts", "finding", "trace"}


# -- handwritten results


@pytest.mark.parametrize("width", [40, 80, 120])
def test_proof_report_matches_golden_file(golden, proving, width):
    golden(f"proving-{width}.txt", proof_to_text(proving, reproduce="quorate prove raft -p servers=3", width=width))


def test_headline_lists_unproved_properties_by_progress(proving):
    safety, one_vote, *_ = proving.properties
    unproved = (safety, one_vote, *proving.lemmas, replace(safety, name="other"))
    text = proof_to_text(
        replace(proving, properties=unproved, verdict=Inconclusive(DependsOnUnproved())), reproduce="x", width=400
    )
    long = "leaders_have_a_majority_of_the_votes"
    assert text.splitlines()[0] == f"? Not proved, 4 of 6: election_safety, {long}, votes and other"
    assert f"votes (unknown: {describe_reason(QueryTimedOut())})" in text


@pytest.mark.parametrize("width", [40, 60, 80, 120, 200])
def test_proof_report_fits_page_width(proving, width):
    lines = proof_to_text(proving, reproduce="x", width=width).splitlines()
    assert len(lines) > 40
    assert max(map(len, lines)) <= width


@pytest.mark.parametrize(
    ("lemmas", "shown"),
    [
        (["log_matching", "terms_are_ordered"], "3, 6"),
        (["terms_are_ordered", "typed", "no_leader"], "4-6"),
        (["typed", "no_leader", "elsewhere"], "4, 5, elsewhere"),
    ],
)
def test_proof_dependencies_are_listed_by_number(proving, lemmas, shown):
    _, one_vote, *others = proving.properties
    first = replace(one_vote, proof=replace(one_vote.proof, lemmas=tuple(lemmas)))
    text = proof_to_text(replace(proving, properties=(proving.properties[0], first, *others)), reproduce="x", width=120)
    [row] = [line for line in text.splitlines() if " one_vote " in line]
    assert row.endswith(f" {shown}")


def test_proof_json_has_required_keys(proving):
    data = json.loads(json.dumps(proof_result_to_data(proving, reproduce="quorate prove raft")))
    assert data.keys() >= KEYS
    assert (data["verdict"], data["exit_code"], data["unbounded"]) == ("violated", 12, ["max_term"])
    items = [*data["properties"], *data["lemmas"]]
    assert all(item.keys() >= PROPERTY for item in items)
    assert all(item["proof"].keys() >= PROOF for item in items)
    by_name = {item["name"]: item for item in items}
    cti = by_name["election_safety"]["proof"]["cti"]
    assert cti.keys() >= CTI
    assert (cti["action"], cti["reachable"], cti["contradicts"]) == ("on_vote", False, ["votes_are_kept"])
    assert [step["action"] for step in cti["trace"]["steps"]] == [None, "on_vote"]
    assert [item["name"] for item in items if item["trace"]] == ["no_leader"]
    assert by_name["log_matching"]["proof"]["k"] == 2
    assert [part["status"] for part in by_name["election_safety"]["proof"]["actions"]] == [
        "preserved", "unknown", "broken",
    ]  # fmt: skip


# -- the command line


def proved(quorate, *arguments):
    """Run `quorate prove` and return the exit code, the JSON, and the status of each property and lemma."""
    outcome = quorate("prove", *arguments, "--format", "json")
    data = json.loads(outcome.out)
    assert data["exit_code"] == outcome.code
    return outcome.code, data, {item["name"]: item["proof"]["status"] for item in data["properties"] + data["lemmas"]}


@pytest.mark.slow
def test_property_is_inductive_only_with_its_lemma(quorate, pairs):
    code, data, status = proved(quorate, f"{pairs}:Pair")
    assert (code, data["verdict"]) == (Exit.HOLDS, "proved")
    assert status == {"five_together": "inductive", "same": "inductive"}
    assert data["properties"][0]["proof"]["lemmas"] == ["same"]
    code, data, status = proved(quorate, f"{pairs}:Pair", "--without", "same")
    assert (code, data["verdict"]) == (Exit.INCONCLUSIVE, "inconclusive")
    assert status == {"five_together": "not inductive"}
    cti = data["properties"][0]["proof"]["cti"]
    # The CTI starts at x = 4, y != 4, an unreachable state that the omitted lemma excludes.
    before, after = (step["state"] for step in cti["trace"]["steps"])
    assert before["x"] == 4
    assert (after["x"], after["y"]) == (5, before["y"] + 1)
    assert before["y"] != 4
    assert (cti["action"], cti["reachable"], cti["contradicts"]) == ("both", False, ["same"])


@pytest.mark.slow
@pytest.mark.parametrize("spec", ["lemmas_of_pairs.py:equal", "lemmas_of_pairs:equal"])
def test_lemma_is_loaded_from_file_or_module(quorate, pairs, spec):
    lemma = "from quorate import invariant\n\n@invariant\ndef equal(m):\n    return m.x == m.y\n"
    Path("lemmas_of_pairs.py").write_text(lemma)
    code, data, status = proved(quorate, f"{pairs}:Pair", "--without", "same", "--with", spec)
    assert (code, status) == (Exit.HOLDS, {"five_together": "inductive", "equal": "inductive"})
    assert data["properties"][0]["proof"]["lemmas"] == ["equal"]


@pytest.mark.slow
def test_other_property_can_serve_as_lemma(quorate, pairs):
    code, data, status = proved(quorate, f"{pairs}:Two", "--only", "five_together", "--with", "same_pair")
    assert (code, status) == (Exit.HOLDS, {"five_together": "inductive", "same_pair": "inductive"})
    assert [item["name"] for item in data["lemmas"]] == ["same_pair"]


def test_property_implied_by_types_is_trivial(quorate, pairs):
    code, _, status = proved(quorate, f"{pairs}:Typed", "--without", "same")
    assert (code, status) == (Exit.HOLDS, {"five_together": "trivial"})


@pytest.mark.slow
def test_k_induction_proves_non_inductive_property(quorate, pairs):
    code, _, status = proved(quorate, f"{pairs}:Late")
    assert (code, status) == (Exit.INCONCLUSIVE, {"not_three": "not inductive"})
    code, data, status = proved(quorate, f"{pairs}:Late", "--k", "2")
    assert (code, status) == (Exit.HOLDS, {"not_three": "inductive"})
    assert data["properties"][0]["proof"]["k"] == 2
    assert "2-inductive" in quorate("prove", f"{pairs}:Late", "--k", "2").out


@pytest.mark.slow
def test_unbounded_parameter_is_reported(quorate, pairs):
    code, data, _ = proved(quorate, f"{pairs}:Climb", "-p", "most=any")
    assert (code, data["unbounded"]) == (Exit.HOLDS, ["most"])
    first = quorate("prove", f"{pairs}:Climb", "-p", "most=any").out.splitlines()[0]
    assert "any most" in first


@pytest.mark.slow
def test_violation_is_reported_and_saved(quorate, pairs):
    outcome = quorate("prove", f"{pairs}:Small")
    assert outcome.code == Exit.SAFETY
    assert outcome.out.startswith("✗ small fails after 5 steps")
    trace = read_trace(Path("quorate-out/pairs-Small/small.trace.json"))
    # 5 + 5 is the first sum above 8.
    assert [step.state["x"] for step in trace.steps] == [0, 1, 2, 3, 4, 5]


@pytest.mark.slow
def test_cti_is_saved_and_can_be_shown(quorate, pairs):
    outcome = quorate("prove", f"{pairs}:Pair", "--without", "same", "--out", "here")
    saved = Path("here/five_together-induction.trace.json")
    assert saved.name in outcome.out
    assert Path("here/five_together-induction.svg").exists()
    trace = read_trace(saved)
    assert trace.kind == "induction"
    assert outcome.out.splitlines()[-1] == f"reproduce: {trace.reproduce}"
    shown = quorate("show", saved)
    assert shown.code == 0
    assert "may not be reachable" in shown.out
    assert "initial" not in shown.out
    assert "may not be reachable" in quorate("show", saved, "--format", "svg").out
    assert quorate("show", saved, "--model", f"{pairs}:Pair", "--why", "both", "--at", "0").code == 0


def test_reproduce_command_keeps_all_options(quorate, pairs):
    arguments = ["--with", f"{pairs}:small", "--without", "same", "--k", "2", "--query-time", "5s", "--max-time", "1h"]
    out = quorate("prove", f"{pairs}:Pair", "-p", "top=7", "--only", "five_together", *arguments).out
    *_, line = out.splitlines()
    wanted = f"quorate prove {pairs}:Pair -p top=7 --only five_together {' '.join(arguments)}"
    assert line == f"reproduce: {wanted}"


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        (["Pair", "--with", "sam"], Exit.PARAMETER, "same"),
        (["Pair", "--with", "pairs.py:smal"], Exit.PARAMETER, "small"),
        (["Pair", "--with", "pears.py:small"], Exit.LOAD, "pairs.py"),
        (["Pair", "--with", "full"], Exit.PARAMETER, "five_together"),
        (["Pair", "--without", "sam"], Exit.PARAMETER, "same"),
        (["Pair", "--only", "six_together"], Exit.PARAMETER, "five_together"),
        (["Climb", "-p", "mast=any"], Exit.PARAMETER, "most"),
        (["Pair", "-p", "top=1..3"], Exit.USAGE, "sweep"),
        (["Pair", "--k", "0"], Exit.USAGE, "--k"),
        (["Pair", "--workers", "few"], Exit.USAGE, "--workers"),
        (["Pair", "--query-time", "soon"], Exit.USAGE, "--query-time"),
        (["Pair", "--max-depth", "3"], Exit.USAGE, "bmc"),
        (["Pair", "--engine", "bmc", "--k", "3"], Exit.USAGE, "--k"),
        (["Pair", "--find-lemmas", "--with", "same"], Exit.USAGE, "--with"),
        (["Pair", "--find-lemmas", "--engine", "bmc"], Exit.USAGE, "bmc"),
        (["Pair", "--engine", "smt"], Exit.USAGE, "bmc"),
        (["Pear"], Exit.LOAD, "Pair"),
        (["Nothing"], Exit.VACUOUS, ""),
    ],
)
def test_invalid_prove_arguments_are_rejected_with_hint(quorate, pairs, arguments, code, text):
    name, *options = arguments
    outcome = quorate("prove", f"{pairs}:{name}", *options)
    assert outcome.code == code
    assert text in outcome.err
    assert "Traceback" not in outcome.out + outcome.err


def test_quiet_proof_prints_one_line(quorate, pairs):
    outcome = quorate("prove", f"{pairs}:Pair", "--quiet")
    assert len(outcome.out.splitlines()) == 1
    assert outcome.err == ""


def test_options_are_forwarded_to_prove(quorate, pairs, proving, monkeypatch):
    seen = []
    monkeypatch.setattr("quorate.analyses.prove.prove._prove_properties", lambda *given: seen.extend(given) or proving)
    times = ["--query-time", "5s", "--max-time", "2m", "--workers", "3", "--k", "2"]
    quorate("prove", f"{pairs}:Pair", "--without", "small", "-p", "top=any", *times, "--only", "full")
    _, options, properties, without, _, save_queries = seen
    assert (properties, without, save_queries) == (("full",), ("small",), None)
    expected = {
        "lemmas": None, "unbounded": ("top",), "for_any": (),
        "query_time": 5, "max_time": 120, "workers": 3, "k": 2, "lemma_time": 0, "liveness_time": 1,
    }  # fmt: skip
    assert {name: getattr(options, name) for name in expected} == expected


def test_interrupted_proof_is_inconclusive_with_partial_result(pairs):
    page, errors = TextPage.in_memory(80), TextPage.in_memory(80)
    options = ProveOptions(model=f"{pairs}:Pair", format="json")
    assert ProveCommand(options, page, errors, interrupted=lambda: True).run() == Exit.INCONCLUSIVE
    data = json.loads(page.text())
    assert [item["proof"]["status"] for item in data["properties"]] == ["unknown"]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("format", ["text", "json"])
def test_unwritable_default_folder_keeps_verdict(quorate, pairs, format):
    Path("quorate-out").write_text("in the way")
    outcome = quorate("prove", f"{pairs}:Pair", "--without", "same", "--format", format)
    assert outcome.code == Exit.INCONCLUSIVE
    assert {"text": "not proved", "json": "not inductive"}[format] in outcome.out
    assert len(outcome.err.strip().splitlines()) == 1


# -- bounded model checking


def test_bmc_finds_shortest_counterexample(quorate, pairs):
    outcome = quorate("prove", f"{pairs}:Small", "--engine", "bmc", "--format", "json")
    data = json.loads(outcome.out)
    assert outcome.code == data["exit_code"] == Exit.SAFETY
    [small] = [item for item in data["properties"] if item["name"] == "small"]
    assert [step["state"]["x"] for step in small["trace"]["steps"]] == [0, 1, 2, 3, 4, 5]
    text = quorate("prove", f"{pairs}:Small", "--engine", "bmc")
    assert text.code == Exit.SAFETY
    assert text.out.startswith("✗ small fails after 5 steps")


def test_bmc_without_violation_is_inconclusive(quorate, pairs):
    outcome = quorate("prove", f"{pairs}:Small", "--engine", "bmc", "--max-depth", "5")
    assert outcome.code == Exit.INCONCLUSIVE
    assert outcome.out.startswith("? No violation in runs of up to 4 steps")
    assert "distinct" not in outcome.out
    assert outcome.out.splitlines()[-1].endswith("--engine bmc --max-depth 5")


# -- lemma inference


@pytest.fixture
def search(proving):
    """A fake result of successful lemma inference."""
    sources = {
        "at_most_one_vote": "@invariant\ndef at_most_one_vote(m):\n    return len(m.votes) < 2\n",
        "terms_are_ordered": "@invariant\ndef terms_are_ordered(m):\n    return True\n",
    }
    lemmas = tuple(FoundLemma(name, source) for name, source in sources.items())
    return SimpleNamespace(
        found=True, lemmas=lemmas, candidates=1_234, survived=321, inductive=40, rounds=3, seconds=12.5, reason="",
        proof=replace(proving, properties=proving.properties[1:3], lemmas=proving.lemmas[:1], verdict=Proved()),
    )  # fmt: skip


@pytest.mark.parametrize("width", [40, 80, 120])
def test_lemma_inference_report_matches_golden_file(golden, search, width):
    class Votes(Model):
        servers = Param(3)
        votes = Int(0, 3, init=0)

    page = TextPage.in_memory(width)
    write_lemma_search(page, Votes(), search, reproduce="quorate prove raft --find-lemmas")
    golden(f"search-{width}.txt", page.text())


def test_inferred_lemmas_are_printed_as_valid_python(quorate, pairs, search, monkeypatch):
    monkeypatch.setattr(library, "find_lemmas", lambda model, **options: search, raising=False)
    outcome = quorate("prove", f"{pairs}:Pair", "--find-lemmas", "--quiet")
    assert outcome.code == Exit.HOLDS
    pasted = "\n".join(outcome.out.splitlines()[:-1])
    names = {}
    exec("from quorate import invariant\n" + pasted, names)
    assert names["at_most_one_vote"].kind == "invariant"
    data = json.loads(quorate("prove", f"{pairs}:Pair", "--find-lemmas", "--format", "json").out)
    assert data["found"] is True
    assert [lemma["name"] for lemma in data["lemmas"]] == ["at_most_one_vote", "terms_are_ordered"]
    assert data["proof"]["verdict"] == "proved"
    assert data["reproduce"].endswith(" --find-lemmas")


QUEUE = """
from enum import Enum

from quorate import Int, Map, Bool, Model, Node, Var, action, invariant, require

{more}class Job(Enum):
    WAITING, TAKEN, DONE = range(3)


class Queue(Model):
    Worker = Node(2)
    job = Var(Job, init=Job.WAITING)
    busy = Map(Worker, Bool(), init=False)
    charges = Int(0, 2, init=0)
    lemmas = {lemmas}

    @action(w=Worker)
    def take(self, w):
        require(self.job == Job.WAITING)
        self.job = Job.TAKEN
        self.busy[w] = True

    @action(w=Worker)
    def charge(self, w):
        require(self.busy[w])
        self.charges += 1
        self.busy[w] = False
        self.job = Job.DONE

    @invariant
    def charged_once(self):
        return self.charges <= 1
"""


@pytest.mark.slow
def test_needed_lemmas_are_inferred_cached_and_saved(quorate):
    """One command proves a model that declares no lemmas."""
    Path("queue_of_jobs.py").write_text(QUEUE.format(more="", lemmas="[]"))
    code, data, _ = proved(quorate, "queue_of_jobs.py", "--save", "facts.py")
    assert (code, data["unbounded"]) == (Exit.HOLDS, ["Worker"])
    assert data["found"]
    names = [lemma["name"] for lemma in data["found"]]
    assert [item["name"] for item in data["lemmas"]] == names
    # The next proof reuses the cached lemmas, and `check` reports the cached proof.
    second_proof = quorate("prove", "queue_of_jobs.py")
    assert second_proof.err == ""
    [prop] = json.loads(quorate("check", "queue_of_jobs.py", "--format", "json").out)["properties"]
    assert prop["proof"]["for_any"]
    # The model can import the saved lemmas even though they refer to its enum.
    Path("queue_of_jobs.py").write_text(QUEUE.format(more="from facts import found\n\n\n", lemmas="found"))
    code, data, status = proved(quorate, "queue_of_jobs.py")
    assert (code, data["found"]) == (Exit.HOLDS, [])
    assert {*names} <= status.keys()
    # --save does not overwrite an unrelated file.
    assert quorate("prove", "queue_of_jobs.py", "--save", "queue_of_jobs.py").code == Exit.USAGE
    assert "class Queue" in Path("queue_of_jobs.py").read_text()


def test_failed_lemma_inference_is_inconclusive_with_statistics(quorate, pairs, search, monkeypatch):
    seen = {}
    vars(search).update(found=False, lemmas=(), proof=None, reason="no candidate excludes x = 4")
    monkeypatch.setattr(library, "find_lemmas", lambda model, **options: seen.update(options) or search, raising=False)
    outcome = quorate("prove", f"{pairs}:Pair", "--find-lemmas", "--max-time", "1m", "--only", "five_together")
    assert outcome.code == Exit.INCONCLUSIVE
    assert "no candidate excludes x = 4" in outcome.out
    assert "1,234 candidates" in outcome.out
    assert (seen["max_time"], seen["properties"]) == (60, ("five_together",))
