"""Truth tables and clause enumeration for lemma inference, checked against Python evaluation and brute force."""

import itertools

import numpy as np
import pytest

from quorate import Bool, Bound, Int, Map, Model, Node, Param, Seq, Set, action, invariant, require, within
from quorate.analyses.prove.lemmas.bound_variables import BoundVariables
from quorate.analyses.prove.lemmas.clauses import ClauseFinder
from quorate.analyses.prove.lemmas.samples import StateSample
from quorate.analyses.prove.lemmas.source_atoms import extract_templates
from quorate.analyses.prove.lemmas.truth_table import MultiSizeTruthTable, TruthTable
from quorate.analyses.prove.lemmas.type_atoms import Atom, AtomGenerator
from quorate.analyses.prove.lemmas.vocabulary import build_vocabulary, collect_atoms
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline


class Diary(Model):
    """Writers note the day, which goes on; who has written may lock its diary."""

    writers = Param(2, minimum=1)
    days = Bound(2, minimum=1)
    pages = Bound(2, minimum=1)
    Writer = Node(writers)
    Day = Int(0, days)
    today = Int(0, days, init=0)
    diary = Map(Writer, Seq(Day, pages), init=())
    locked = Set(Writer, init=set())

    @action
    def sleep(self):
        within(self.today < self.days)
        self.today += 1

    @action(w=Writer)
    def write(self, w):
        require(w not in self.locked)
        within(len(self.diary[w]) < self.pages)
        self.diary[w].append(self.today)

    @action(w=Writer)
    def lock(self, w):
        require(any((k in self.locked) == (w in self.locked) for k in self.Writer) and len(self.diary[w]) > 0)
        self.locked.add(w)


@pytest.fixture(scope="module")
def table():
    build, effort = ModelBuild(Diary(days=1)), WorkBudget(600, Deadline(None, lambda: False))
    typed = AtomGenerator(BoundVariables(build.model, 2), rich=False)
    atoms = [
        *collect_atoms(typed, extract_templates(build.model)),
        typed.to_atom("m.diary[i][0] == t"),
        Atom("m.locked == 1", ()),
    ]
    with StateSpaceCache(()) as spaces:
        sample = StateSample(build, spaces, 10_000, effort)
        return sample, TruthTable(sample, build_vocabulary(build, typed.bound, atoms, {}), effort), effort


def native_rows(sample, truths, numbers, most=None):
    """Evaluate the numbered atoms in Python, giving one row per sampled state and binding of the variables."""
    names, conditions = truths.compiled.bound, truths.vocabulary.atoms
    tell = eval(f"lambda m, {', '.join(names)}: ({', '.join(conditions[n].text for n in numbers)},)")
    values = [list(sample.build.model.Writer) if name in "ij" else range(kind.hi + 1) for name, kind in names.items()]
    return [tell(view, *form) for view in list(sample.views(10_000))[:most] for form in itertools.product(*values)]


def test_atoms_do_not_mix_integer_types_with_equal_ranges():
    texts = {atom.text for atom in AtomGenerator(BoundVariables(Diary(), 2), rich=False).all_atoms()}
    assert {"m.today < t", "n < len(m.diary[i]) and m.diary[i][n] == t"} <= texts
    assert not {"m.today < n", "t < len(m.diary[i])", "m.today < len(m.diary[i])"} & texts


def test_atoms_that_fail_or_do_not_compile_are_excluded(table):
    """Regression: an atom lost its parentheses and did not compile, which silently ended lemma inference."""
    _, truths, _ = table
    texts = [condition.text for condition in truths.vocabulary.atoms]
    assert "any((one in m.locked) == (i in m.locked) for one in m.Writer)" in texts
    assert "m.locked == 1" not in texts
    assert [texts[number] for number in truths.failing] == ["m.diary[i][0] == t"]


@pytest.mark.slow
def test_truth_table_rows_match_python_evaluation(table):
    sample, truths, _ = table
    usable = MultiSizeTruthTable([truths], ()).usable
    rows = np.concatenate(
        [truths.state_rows(tuple(state), truths.assignments) for state in sample.states[:40].tolist()]
    )
    assert rows[:, usable].tolist() == [list(row) for row in native_rows(sample, truths, usable, 40)]


@pytest.mark.slow
def test_clauses_of_up_to_two_literals_match_brute_force(table):
    sample, truths, effort = table
    tables, random = MultiSizeTruthTable([truths], ()), np.random.default_rng(0)
    finder, usable = ClauseFinder(tables, truths.vocabulary, effort), tables.usable
    reached = np.unique(np.array(native_rows(sample, truths, usable), dtype=np.uint8), axis=0)
    compared = 0
    for _ in range(5):
        bad_row = random.integers(2, size=(1, len(truths.vocabulary.atoms)), dtype=np.uint8)
        differs = reached != bad_row[0, usable]
        units = [(n,) for n in range(len(usable)) if differs[:, n].all()]
        others = itertools.combinations((n for n in range(len(usable)) if (n,) not in units), 2)
        pairs = [(a, b) for a, b in others if (differs[:, a] | differs[:, b]).all()]
        clauses = (tuple(sorted((usable[n], not bad_row[0, usable[n]]) for n in one)) for one in (*units, *pairs))
        expected = set(map(finder.canonicalize, clauses))
        actual = finder.blocking_clauses(bad_row, usable, max_count=len(units) + len(pairs) + 500, steps=200_000)
        assert {one for one in actual if len(one) <= 2 and finder.holds(one)} == expected
        compared += len(expected)
    assert compared


class Climb(Model):
    """Switches that are always possible to turn, and a ladder whose top is far from the start."""

    Switch = Node(14)
    on = Map(Switch, Bool(), init=False)
    rung = Int(0, 40, init=0)

    @action(s=Switch)
    def turn(self, s):
        self.on[s] = not self.on[s]

    @action
    def climb(self):
        require(self.rung < 40)
        self.rung += 1

    @invariant
    def is_on_the_ladder(self):
        return self.rung <= 40


@pytest.mark.slow
def test_sample_of_large_state_space_includes_deep_states():
    with StateSpaceCache(()) as spaces:
        sample = StateSample(ModelBuild(Climb()), spaces, 2_000, WorkBudget(600, Deadline(None, lambda: False)))
    assert {view.rung for view in sample.views(100_000)} == set(range(41))
