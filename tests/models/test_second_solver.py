"""cvc5 confirms z3's answers to the queries of the shipped proofs, as `prove --save-queries` writes them."""

import re
import sys
import tempfile
from collections import Counter

import cvc5
import pytest

from quorate import prove
from quorate.analyses.suite.checks import ProofCheck
from quorate.analyses.suite.shipped import resolve_suite
from quorate.language.loading.finder import find_model

# cvc5's resource limits do not depend on the machine's load. Each strategy proves queries that the others do not.
STRATEGIES = [
    {"rlimit-per": "100000"},
    {"rlimit-per": "500000", "cbqi": "false", "user-pat": "strict"},
    {"rlimit-per": "500000", "cbqi": "false", "term-db-mode": "all"},
    {"rlimit-per": "1000000"},
]


def solve(script, options):
    solver = cvc5.Solver(cvc5.TermManager())
    for name, value in {"enum-inst": "true", "incremental": "false", **options}.items():
        solver.setOption(name, value)
    parser = cvc5.InputParser(solver)
    parser.setStringInput(cvc5.InputLanguage.SMT_LIB_2_6, script, "query")
    output = ""
    while not (command := parser.nextCommand()).isNull():
        output += command.invoke(solver, parser.getSymbolManager())
    return output.split()[0]


def second_opinion(script, strategies=STRATEGIES):
    answers = (solve(script, options) for options in strategies)
    return next((answer for answer in answers if answer != "unknown"), "unknown")


def refuted_queries(suite, folder):
    """Run the proofs of a shipped suite, and return the text of each distinct query that z3 found unsatisfiable."""
    checks = [check for check in resolve_suite(suite).checks if check.expects_to_hold and not check.is_big]
    for proof in (check for check in checks if isinstance(check, ProofCheck)):
        unbounded, points = proof.expand_parameters(find_model(proof.spec))
        for values in points:
            model = find_model(proof.spec)(**values)
            target = tempfile.mkdtemp(dir=folder)
            prove(
                model, unbounded=unbounded, properties=proof.properties or None, save_queries=target, generalize=False
            ).assert_proved()
    return {path.name: path.read_text() for path in sorted(folder.glob("*/*.unsat.smt2"))}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("suite", "at_least"), [("paxos", 20), ("gossip", 20), pytest.param("raft", 200, marks=pytest.mark.full)]
)
def test_cvc5_confirms_every_query(suite, at_least, tmp_path):
    queries = refuted_queries(suite, tmp_path)
    assert len(queries) >= at_least
    answers = {name: second_opinion(script) for name, script in queries.items()}
    assert {name: answer for name, answer in answers.items() if answer != "unsat"} == {}


@pytest.mark.slow
def test_cvc5_does_not_confirm_a_step_without_its_hypotheses(tmp_path):
    steps = [script for name, script in refuted_queries("paxos", tmp_path).items() if name.startswith("step")]
    bare = [re.sub(r"\(check-sat-assuming .*", "(check-sat)", script) for script in steps]
    assert len(bare) >= 10
    assert "unsat" not in {second_opinion(script, STRATEGIES[:1]) for script in bare}


@pytest.mark.slow
def test_the_queries_of_a_fixed_size_proof_are_saved_and_never_overwritten(quorate, tmp_path):
    command = ["prove", "paxos", "-pacceptors=2", "-pballots=2", "-pvalues=2", "--only=agreement"]
    assert quorate(*command, "--save-queries", tmp_path).code == 0
    answers = {(path.suffixes[0], second_opinion(path.read_text())) for path in tmp_path.iterdir()}
    assert answers == {(".sat", "sat"), (".unsat", "unsat")}
    assert "already contains queries" in quorate(*command, "--save-queries", tmp_path).err


@pytest.mark.full
def test_cvc5_contradicts_no_query_of_raft_full(tmp_path, capsys):
    queries = refuted_queries("raft-full", tmp_path)
    answers = Counter(second_opinion(script, STRATEGIES[:2]) for script in queries.values())
    with capsys.disabled():
        sys.stderr.write(f"\ncvc5 on raft-full: {answers['unsat']} confirmed, {answers['unknown']} timeouts\n")
    assert answers.keys() <= {"unsat", "unknown"}
    assert answers["unknown"] <= len(queries) // 10
