"""The tables that lemmas are found in say what Python says, and the clauses are those that brute force finds."""

import itertools

import numpy as np
import pytest

from quorate import Bool, Bound, Int, Map, Model, Node, Param, Seq, Set, action, invariant, require, within
from quorate.analyses.prove.lemmas.bound_variables import BoundNames
from quorate.analyses.prove.lemmas.clauses import ClauseFinder
from quorate.analyses.prove.lemmas.samples import Sample
from quorate.analyses.prove.lemmas.source_atoms import phrases_of
from quorate.analyses.prove.lemmas.truth_table import AllTruths, Truths
from quorate.analyses.prove.lemmas.type_atoms import Atom, TypedAtoms
from quorate.analyses.prove.lemmas.vocabulary import atoms_of, vocabulary_of
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.analyses.prove.reachability import Spaces
from quorate.compiler.build import Build
from quorate.host.deadline import Patience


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
    build, effort = Build(Diary(days=1)), Effort(600, Patience(None, lambda: False))
    typed = TypedAtoms(BoundNames(build.model, 2), rich=False)
    atoms = [*atoms_of(typed, phrases_of(build.model)), typed.atom("m.diary[i][0] == t"), Atom("m.locked == 1", ())]
    with Spaces((), lambda: False) as spaces:
        sample = Sample(build, spaces, 10_000, effort)
        return sample, Truths(sample, vocabulary_of(build, typed.bound, atoms, {}), effort), effort


def native_rows(sample, truths, numbers, most=None):
    """The rows of all states, or of the first ones, by Python."""
    names, conditions = truths.instances.bound, truths.vocabulary.conditions
    tell = eval(f"lambda m, {', '.join(names)}: ({', '.join(conditions[n].text for n in numbers)},)")
    values = [list(sample.build.model.Writer) if name in "ij" else range(kind.hi + 1) for name, kind in names.items()]
    return [tell(view, *form) for view in list(sample.views(10_000))[:most] for form in itertools.product(*values)]


def test_a_day_is_no_page_though_both_end_at_two():
    texts = {one.text for one in TypedAtoms(BoundNames(Diary(), 2), rich=False).all()}
    assert {"m.today < t", "n < len(m.diary[i]) and m.diary[i][n] == t"} <= texts
    assert not {"m.today < n", "t < len(m.diary[i])", "m.today < len(m.diary[i])"} & texts


def test_what_fails_or_does_not_compile_is_left_out(table):
    """A phrase lost its parentheses, did not compile, and ended the search for all lemmas without a word."""
    _, truths, _ = table
    texts = [one.text for one in truths.vocabulary.conditions]
    assert "any((one in m.locked) == (i in m.locked) for one in m.Writer)" in texts
    assert "m.locked == 1" not in texts
    assert [texts[number] for number in truths.failing] == ["m.diary[i][0] == t"]


@pytest.mark.slow
def test_rows_are_what_python_says(table):
    sample, truths, _ = table
    usable = AllTruths([truths], ()).usable
    rows = np.concatenate([truths.rows_of(tuple(state), truths.all_forms) for state in sample.states[:40].tolist()])
    assert rows[:, usable].tolist() == [list(row) for row in native_rows(sample, truths, usable, 40)]


@pytest.mark.slow
def test_short_clauses_are_those_of_brute_force(table):
    sample, truths, effort = table
    tables, random = AllTruths([truths], ()), np.random.default_rng(0)
    finder, usable = ClauseFinder(tables, truths.vocabulary, effort), tables.usable
    reached = np.unique(np.array(native_rows(sample, truths, usable), dtype=np.uint8), axis=0)
    compared = 0
    for _ in range(5):
        odd = random.integers(2, size=(1, len(truths.vocabulary.conditions)), dtype=np.uint8)
        unlike = reached != odd[0, usable]
        alone = [(n,) for n in range(len(usable)) if unlike[:, n].all()]
        others = itertools.combinations((n for n in range(len(usable)) if (n,) not in alone), 2)
        pairs = [(a, b) for a, b in others if (unlike[:, a] | unlike[:, b]).all()]
        clauses = (tuple(sorted((usable[n], not odd[0, usable[n]]) for n in one)) for one in (*alone, *pairs))
        expected = set(map(finder.canonical, clauses))
        found = finder.clauses(odd, usable, most=len(alone) + len(pairs) + 500, steps=200_000)
        assert {one for one in found if len(one) <= 2 and finder.is_true(one)} == expected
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
def test_of_many_states_deep_ones_are_looked_at_too():
    with Spaces((), lambda: False) as spaces:
        sample = Sample(Build(Climb()), spaces, 2_000, Effort(600, Patience(None, lambda: False)))
    assert {view.rung for view in sample.views(100_000)} == set(range(41))
