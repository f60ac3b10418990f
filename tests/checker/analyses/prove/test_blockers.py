"""Every construct that prevents a proof for any size is reported at its line, with a rewrite that can be encoded."""

import textwrap

import pytest

from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized import prover, refusals
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.usefixtures("ascending_sets")

MODEL = """\
from itertools import combinations, permutations

from quorate import *


class Cluster(Model):
    nodes = Param(3)
    N = Node(nodes)
    Term = Int(0, 2)
    Vote = Message(src=N, term=Term)
    network = Network(Vote, duplicates=False, capacity=2)
    term = Map(N, Term, init=0)
    log = Map(N, Seq(Term, 2), init=[])
    seen = Map(N, Set(N), init=set())
    up = Set(N, init=set())
    highest = Int(0, 2, init=0)
    order = Seq(Term, nodes, init=[])
    Terms = Map(N, Term)
    Report = Record(node=N, ok=Bool())
    reports = Set(Report, init=set())
    few = Map(N, Set(Int(0, 9), capacity=1), init=set())
    Batch = Record(terms=Set(Int(0, 9), capacity=1))
    batches = Map(N, Batch, init=Batch(terms=set()))

    def others(self, n):
        everyone = set(self.N)
        return everyone if self.term[n] else everyone - {{n}}

    def listed(self):
        result = []
        for n in self.up:
            result.append(n)
        return result

    @invariant
    def is_low(self):
        return self.highest <= 2

    @action
    def step(self):
{body}
"""
FIRST_LINE = MODEL.splitlines().index("{body}") + 1
REFUSED = {
    "LIST_POSITION": "self.highest = [self.term[n] for n in self.up][-1]",
    "LIST_ORDER": "self.highest = next(term for term in sorted(self.order) if term > 0)",
    "SORTED_INDEX": "self.highest = sorted(self.order)[2]",
    "SORT_BY_COMPARISON": "self.term[sorted(self.N, key=lambda n: self.term[n])[0]] = 0",
    "STORED_LIST": "self.order = [self.term[n] for n in self.up]",
    "ORDER_IN_PAIR": "self.highest = int(all(self.term[a] <= self.term[b] for a, b in combinations(self.up, 2)))",
    "SEQUENCE_EXTREMUM": "self.highest = len(max(tuple(self.log[n]) for n in self.N))",
    "DEPENDENT_ITERATIONS": "best = 0\nfor n in self.N:\n    best = 2 - max(best, self.term[n])\nself.highest = best",
    "EARLY_EXIT": "for n in self.N:\n    self.term[n] = 0\n    if n in self.up:\n        break",
    "SHARED_LOCATIONS": "for n in self.N:\n    self.highest = self.term[n]",
    "LOOP_OVER_BAG": "for m in self.network.of(self.Vote):\n    self.term[m.src] = m.term",
    "LOOP_OVER_CASES": "for report in self.reports:\n    self.term[report.node] = 0",
    "LOOP_OVER_COLLECTIONS": "self.highest = int(any(terms == self.term for terms in self.Terms))",
    "COUNT_AS_NUMBER": "self.highest = min(2, max(len(self.seen[n]) for n in self.N))",
    "VARYING_THRESHOLD": "self.highest = int(all(len(self.seen[n]) > self.term[n] for n in self.N))",
}
"""Code with each refused construct. A loop is reported at its `for`."""
CATALOG = {name: entry for name, entry in vars(refusals).items() if isinstance(entry, refusals.Refusal)}


def model_with(body, tmp_path):
    (tmp_path / "cluster.py").write_text(MODEL.format(body=textwrap.indent(body, " " * 8)))
    return find_model(str(tmp_path / "cluster.py"))()


def blockers(model):
    announced = []
    result = prover.prove_parameterized(
        ModelBuild(model),
        model._meta.model_properties(),
        (),
        ["nodes"],
        ProofOptions(),
        Deadline(0),
        on_blocker=announced.append,
    ).validated()
    assert tuple(announced) == result.unsupported
    return [(diagnostic.span.line - FIRST_LINE, diagnostic.hint) for diagnostic in result.unsupported]


def expected(name, start=0):
    lines = REFUSED[name].splitlines()
    line = next((number for number, text in enumerate(lines) if text.startswith("for ")), 0)
    return start + line, CATALOG[name].hint


def test_every_refusal_has_a_case():
    tested_apart = {"COUNT_OF_MESSAGES", "NO_DUPLICATES", "SUM_OVER_BAG", "LOOP_IN_PROPERTY"}
    assert REFUSED.keys() == CATALOG.keys() - tested_apart


@pytest.mark.parametrize("name", REFUSED)
def test_a_construct_is_reported_at_its_line(name, tmp_path):
    assert blockers(model_with(REFUSED[name], tmp_path)) == [expected(name)]


@pytest.mark.parametrize(
    ("condition", "weak"),
    [
        ("len({self.term[n] for n in self.up}) == len(self.up)", []),
        ("len({self.term[n] for n in self.N}) == len(self.up)", [refusals.NO_DUPLICATES]),
        ("len(set(terms)) == len(terms)", []),
        ("len([n for n in self.N if self.term[n]]) == len(self.up)", []),
        ("len(self.up) + len([n for n in self.N if self.term[n]]) == len([n for n in self.N if self.log[n]])", []),
        ("sum(m.term for m in self.network.of(self.Vote)) <= self.highest", [refusals.SUM_OVER_BAG]),
    ],
)
def test_a_weak_encoding_is_recorded(condition, weak, tmp_path):
    model = model_with(f"terms = [self.term[n] for n in self.up]\nself.highest = int({condition})", tmp_path)
    solver = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])
    solver.transition(0)
    assert list(dict.fromkeys(solver.theory.weak_encodings)) == weak


def test_a_filtered_list_is_not_unrolled_in_its_unsorted_order(tmp_path):
    body = "for term in sorted(t for t in [self.highest, 1] if t > 0):\n    self.highest = term"
    assert blockers(model_with(body, tmp_path)) == [(0, refusals.LIST_ORDER.hint)]


@pytest.mark.parametrize(
    ("body", "refusal"),
    [
        ("self.highest = len(max(self.log[n] for n in self.N))", refusals.SEQUENCE_EXTREMUM),
        ("self.highest = sorted((term, 1) for term in self.order)[0][0]", refusals.SORT_BY_COMPARISON),
    ],
)
def test_generated_loops_and_counts_are_reported_as_the_call_that_the_model_makes(body, refusal, tmp_path):
    assert blockers(model_with(body, tmp_path)) == [(0, refusal.hint)]


def property_error(body, tmp_path):
    declaration = f"        pass\n\n    @invariant\n    def checks(self):\n{textwrap.indent(body, ' ' * 8)}"
    (tmp_path / "cluster.py").write_text(MODEL.format(body=declaration))
    model = find_model(str(tmp_path / "cluster.py"))()
    return ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"]).property_error(1)


def test_a_capacity_check_is_not_reported_as_a_count(tmp_path):
    error = property_error("return all(self.batches[n] == self.Batch(terms=self.few[n]) for n in self.N)", tmp_path)
    assert "unsupported construction of Batch" in error.message


def test_a_loop_without_locals_in_a_property_is_not_said_to_assign_one(tmp_path):
    error = property_error("for n in self.N:\n    assert self.term[n] < 2\nreturn True", tmp_path)
    assert error.hint == refusals.LOOP_IN_PROPERTY.hint


@pytest.mark.parametrize(
    "body",
    [
        "for n in self.others(next(iter(self.up))):\n    self.term[n] = 0",
        "if self.highest:\n    for n in self.listed():\n        self.term[n] = 0",
        "for _ in (0, 1):\n    for n in self.listed():\n        self.term[n] = 0",
    ],
)
def test_the_locals_of_a_helper_that_computes_the_iterable_do_not_belong_to_the_loop(body, tmp_path):
    assert blockers(model_with(body, tmp_path)) == []


def test_one_run_reports_every_construct(tmp_path):
    starts = [sum(len(code.splitlines()) for code in list(REFUSED.values())[:n]) for n in range(len(REFUSED))]
    assert blockers(model_with("\n".join(REFUSED.values()), tmp_path)) == list(map(expected, REFUSED, starts))


@pytest.mark.parametrize("name", CATALOG)
def test_the_example_of_a_rewrite_has_an_exact_encoding(name, tmp_path):
    example = textwrap.dedent(CATALOG[name].hint.partition("\n")[2])
    is_statement = example.startswith(("for ", "self."))
    model = model_with(example if is_statement else f"_result = {example}", tmp_path)
    solver = ParameterizedSolver(ModelBuild(model), model._meta.model_properties(), ["nodes"])
    assert not any(solver.step_errors())
    assert solver.transition(0).is_exact
    assert not solver.theory.weak_encodings
