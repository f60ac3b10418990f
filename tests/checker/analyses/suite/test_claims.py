"""A baseline notices every way in which a suite claims less than before, and ignores edits that change no meaning."""

import json
import os
from dataclasses import replace
from pathlib import Path

import pytest

from quorate import prove, run_suite
from quorate.analyses.suite import update
from quorate.analyses.suite.baseline.lock_file import CheckRecord, format_baseline, read_baseline
from quorate.analyses.suite.claim import ClaimScope, EvidenceKind, Fingerprinted, SuiteClaim
from quorate.analyses.suite.claims.comparison import find_lost_claims
from quorate.data.errors import Exit, UsageError
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.never_sampled, pytest.mark.usefixtures("without_hunts")]

MODEL = """\
from quorate import *

LIMIT = 1


def is_small(count, limit=LIMIT):
    return count <= limit


class Lock(Model):
    clients = Param(2, minimum=1)
    spare = Param(1, minimum=0)
    strict = Param(True)
    slack = clients - clients
    Client = Node(clients)
    holders = Set(Client, init=set())
    banned = Set(Client, init=set())

    @action(c=Client)
    def acquire(self, c):
        require(not self.holders)
        self.holders.add(c)

    @action(c=Client, fair="weak")
    def release(self, c):
        require(c in self.holders)
        self.holders.discard(c)
        assert c not in self.holders, "released"

    def held(self):
        return sum(c in self.holders for c in self.Client)

    @invariant
    def exclusive(self):
        return is_small(self.held() - self.slack)

    @invariant
    def unique(self):
        return all(a == b for a in self.holders for b in self.holders)

    @always_eventually
    def is_free(self):
        return not self.holders
"""
SEARCH = '[[check]]\nmodel = "lock.py"\n'
PROOF = SEARCH + 'engine = "prove"\nparameters = { clients = "any" }\nproperties = ["unique"]\n'
WALKS = SEARCH + 'engine = "simulate"\nwalks = 10\n'
SCENARIO = SEARCH + 'forbid = "acquire, acquire"\n'
SWEEP = SEARCH + 'name = "sizes"\nparameters = { clients = "2..3" }\n'
LOCK = Path("quorate.lock")
GUARD = "require(not self.holders)"


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("lock.py").write_text(MODEL)


def run(suite=None, **options):
    if suite is not None:
        Path("quorate.toml").write_text(suite)
    return run_suite("quorate.toml", **{"workers": 1, **options})


def edit(old, new, file="lock.py"):
    text = Path(file).read_text()
    assert old in text
    Path(file).write_text(text.replace(old, new))


def declare(line):
    return "    Client =", f"    {line}\n    Client ="


WEAKENINGS = {
    "constant": (SEARCH, "LIMIT = 1", "LIMIT = 2", "redefined", "exclusive"),
    "function": (WALKS, "count <= limit", "count <= limit + 1", "redefined", "exclusive"),
    "method": (SEARCH, "sum(c in self.holders", "sum(c in self.banned", "redefined", "exclusive"),
    "only at other sizes": (SEARCH, "clients - clients", "clients // 9", "redefined", "exclusive"),
    "proved": (PROOF, "a == b", "a == b or a in self.banned", "redefined", "unique"),
    "operator": (SEARCH, "@always_eventually", "@eventually", "redefined", "is_free"),
    "removed": (WALKS, "@invariant\n    def unique", "def unique", "removed", "unique"),
    "assertion": (
        SEARCH,
        'assert c not in self.holders, "released"',
        "",
        "removed",
        "the assertion 'released' in release",
    ),
    "default": (SEARCH, "Param(2,", "Param(1,", "narrower", "unique"),
    "flag": (PROOF, "Param(True)", "Param(False)", "narrower", "unique"),
    "minimum": (PROOF, "minimum=1", "minimum=2", "narrower", "unique"),
    "lower bound": (PROOF, *declare("some = Assume(spare, at_least=1)"), "narrower", "unique"),
    "relation": (PROOF, *declare("few = Assume(clients, greater_than=spare)"), "assumption", "unique"),
    "stronger fairness": (SEARCH, '"weak"', '"strong"', "assumption", "is_free"),
    "finer fairness": (SEARCH, '"weak"', '"weak", fair_per=("c",)', "assumption", "is_free"),
    "bounded proof": (PROOF, GUARD, "within(not self.holders)", "assumption", "unique"),
    "bounded scenario": (SCENARIO, GUARD, "within(not self.holders)", "assumption", "acquire, acquire"),
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("suite", "old", "new", "kind", "subject"), WEAKENINGS.values(), ids=WEAKENINGS)
def test_weaker_claim_fails_until_it_is_accepted(suite, old, new, kind, subject):
    run(suite, update=True).assert_verified()
    edit(old, new)
    result = run()
    # The project is not in git, so an edited property cannot be compared.
    is_edited = kind == "redefined"
    assert result.exit_code == (Exit.INCONCLUSIVE if is_edited else Exit.VACUOUS)
    losses = result.uncompared if is_edited else result.lost_claims
    assert (kind, subject) in {(loss.kind, loss.subject) for loss in losses}
    with pytest.raises(AssertionError, match="Undecided" if is_edited else "Claims were lost"):
        result.assert_verified()
    assert not run(update="behavior").updates
    assert "accepted: " in str(run(update=True))
    run().assert_verified()


@pytest.mark.slow
def test_comments_formatting_and_names_change_nothing():
    run(SEARCH + PROOF + WALKS + SCENARIO, update=True)
    edit("return count <= limit", '"""A docstring."""\n    return (  # a comment\n        count<=limit)')
    edit("(c in self.holders for c in", "(client in self.holders for client in")
    for old, new in {"count": "number", "LIMIT": "MOST", "holders": "owners", "is_small": "fits"}.items():
        edit(old, new)
    run().assert_verified()


@pytest.mark.slow
def test_stronger_claim_passes():
    edit('"weak"', '"strong"')
    edit("minimum=1", "minimum=2")
    run(SEARCH + PROOF, update=True)
    Path("lock.py").write_text(MODEL)
    run().assert_verified()


@pytest.mark.slow
@pytest.mark.parametrize("check", [PROOF, WALKS, SCENARIO], ids=["proof", "walks", "scenario"])
def test_removed_check_of_any_kind_is_named_in_the_headline(check):
    run(SEARCH + check + 'name = "second opinion"', update=True)
    result = run(SEARCH)
    assert result.exit_code == Exit.VACUOUS
    assert "second opinion" in repr(result)


def test_old_baseline_passes_with_one_note():
    run(SEARCH, update=True)
    records = {name: replace(record, claims=None, code=None) for name, record in read_baseline(LOCK).records.items()}
    LOCK.write_text(format_baseline(records).replace("version = 8", "version = 4"))
    [note] = (note for note in run(SEARCH + WALKS).assert_verified().notes if "banned" not in note)
    assert "--update" in note


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "answer"),
    [
        ("copy = Int(0, 3, init=clients)", "undecided"),
        ("cap = Assume(9, at_least=clients)", "undecided"),
        ("cap = Assume(9, at_least=clients + spare)", "undecided"),
        ("floor = Assume(clients, at_least=2)", "verified"),
        ("relation = Assume(spare + 1, at_least=clients)", "verified"),
    ],
)
def test_any_allows_lower_bounds_and_relations_but_no_cap(line, answer):
    edit(*declare(line))
    assert run(PROOF).answer == answer


@pytest.mark.slow
def test_proved_invariant_that_cannot_fail_is_vacuous():
    edit("a == b", "a == a")
    result = run(PROOF)
    assert (result.exit_code, result.outcomes[0].verdict) == (Exit.VACUOUS, "vacuous")
    assert "proved" not in str(result)


@pytest.mark.slow
def test_second_violation_is_not_hidden_by_a_known_one():
    edit(
        "    @always_ev",
        "    @eventually\n    def is_used(self):\n        return len(self.holders) > 0\n\n    @always_ev",
    )
    run(SEARCH + 'verdict = "violated"\nproperty = "is_used"\n' + WALKS, update=True).assert_verified()
    edit(', fair="weak"', "")
    result = run()
    assert (result.exit_code, result.outcomes[0].counterexample.property) == (Exit.LIVENESS, "is_free")
    known = [f'{SEARCH}verdict = "violated"\nproperty = "{name}"\n' for name in ("is_used", "is_free")]
    assert run("".join(known) + WALKS).answer == "verified"


@pytest.mark.slow
@pytest.mark.parametrize(("guard", "answer"), [("(", "failed"), ("require(False)", "failed"), ("pass", "broken")])
def test_update_of_an_unverified_run_writes_nothing(guard, answer):
    run(SWEEP, update=True)
    before = LOCK.read_bytes()
    edit(GUARD, guard)
    assert run(SWEEP + WALKS, update=True).answer == answer
    assert LOCK.read_bytes() == before


@pytest.mark.slow
def test_update_keeps_the_record_of_a_concurrent_run(monkeypatch):
    write = update.write_user_file

    def write_second(*arguments, **options):
        monkeypatch.setattr(update, "write_user_file", write)
        run(update=True, only="sizes (clients=3)")
        return write(*arguments, **options)

    monkeypatch.setattr(update, "write_user_file", write_second)
    assert run(SWEEP, update=True, only="*clients=2").is_partial
    assert len(read_baseline(LOCK).records) == 2


@pytest.mark.slow
def test_update_resolves_a_merge_conflict_only_in_a_check_that_runs():
    run(SWEEP, update=True)
    before = LOCK.read_text()
    edit("distinct = 3\n", "<<<<<<< ours\ndistinct = 8\n=======\ndistinct = 9\n>>>>>>> theirs\n", LOCK)
    for options in ({}, {"update": True, "only": "*=3"}):
        with pytest.raises(UsageError, match="merge conflict"):
            run(**options)
    run(update=True, only="*=2").assert_verified()
    assert LOCK.read_text() == before


@pytest.mark.slow
def test_killed_worker_costs_one_check():
    Path("fatal.py").write_text(f"import os\nif os.getpid() != {os.getpid()}:\n    os._exit(9)\n{MODEL}")
    edit(GUARD, "pass")
    result = run(SEARCH.replace("lock", "fatal") + SEARCH, workers=2)
    assert [outcome.verdict for outcome in result.outcomes] == ["inconclusive", "violated"]


@pytest.mark.slow
def test_check_that_exceeds_its_share_of_memory_is_retried_alone(monkeypatch):
    limits = [None, None, 2]
    monkeypatch.setattr("quorate.analyses.suite.scheduler.default_memory_limit", limits.pop)
    assert run(SWEEP + "max_memory = 1").answer == "undecided"
    run(SWEEP, workers=2).assert_verified()


@pytest.mark.slow
def test_names_select_checks_and_folders_and_leave_json_names_alone(quorate):
    Path("quorate.toml").write_text(SWEEP + WALKS)
    edit(GUARD, "pass")
    quorate("test", "--workers", "1", "--only", "sizes")
    assert sorted(path.name for path in Path("quorate-out").iterdir()) == [
        "sizes-clients=2",
        "sizes-clients=3",
        "test-report.html",
    ]
    report = json.loads(quorate("test", "--only", "lock.py -p clients=2", "--format", "json").out)
    assert [(check["name"], check["label"]) for check in report["checks"]] == [
        ("lock.py -p clients=2", "sizes (clients=2)")
    ]
    assert report["partial"]
    assert not Path("quorate-out/test-report.html").exists()


@pytest.mark.slow
@pytest.mark.parametrize("title", ["", 'name = "lock"\n'])
@pytest.mark.parametrize(("clients", "is_lost"), [(2, False), (3, True)])
def test_check_may_name_a_former_default(title, clients, is_lost):
    run(SEARCH + title, update=True).assert_verified()
    edit("Param(2,", "Param(3,")
    result = run(SEARCH + title + f"parameters = {{ clients = {clients} }}\n")
    assert bool(result.lost_claims) == is_lost
    assert result.exit_code == (Exit.VACUOUS if is_lost else Exit.HOLDS)
    run(update=True)
    assert list(read_baseline(LOCK).records) == [f"lock.py -p clients={clients}"]


@pytest.mark.slow
def test_python_proof_generalizes_the_parameters_that_are_not_given():
    options = {"properties": ["unique"], "workers": 1}
    lock = find_model("lock.py")
    assert not prove(lock, generalize=False, **options).assert_proved().scope.free
    assert not prove(lock(**lock()._meta.parameters_in_use), **options).assert_proved().scope.free
    assert prove(find_model("lock.py"), **options).assert_proved().scope.is_any_size


@pytest.mark.slow
def test_scenario_reports_a_failing_assertion():
    edit("c not in", "c in")
    assert run(SEARCH + 'forbid = "..., release, release"').exit_code == Exit.ASSERTION


@pytest.mark.slow
def test_interrupted_check_is_not_the_expected_inconclusive_one():
    answers = iter([False])
    result = run(
        SEARCH + 'max_depth = 1\nverdict = "inconclusive"', update=True, interrupted=lambda: next(answers, True)
    )
    assert (result.answer, LOCK.exists()) == ("undecided", False)


@pytest.mark.slow
@pytest.mark.parametrize(("body", "lines"), [("pass", 1), ("def acquire(self, c):\n        self.holders = {c}", 2)])
def test_subclass_shares_the_line_of_a_proof_only_with_the_same_steps(body, lines):
    Path("sub.py").write_text(f"from lock import Lock\n\n\nclass Sub(Lock):\n    {body}\n")
    result = run(PROOF + '[[check]]\nmodel = "sub.py:Sub"\nproperties = ["unique"]')
    assert str(result).split().count("unique") == lines


@pytest.mark.parametrize(("recorded", "is_lost"), [(("range",), False), (("none",), False), (("index",), True)])
def test_use_of_none_is_no_new_assumption_if_it_was_recorded_as_a_range_error(recorded, is_lost):
    def record(failures):
        scope = ClaimScope(possible_failures=failures)
        return CheckRecord(claims=(SuiteClaim("m.py", Fingerprinted.of_text("safe"), EvidenceKind.PROVED, scope),))

    assert bool(find_lost_claims("m.py", record(recorded), record(("none",)), has_same_states=False)) == is_lost
