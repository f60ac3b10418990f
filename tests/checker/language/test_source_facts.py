"""The facts that all readers of a model's source share: its writes, its closure and the functions of its attributes."""

import ast
import re
import textwrap
from pathlib import Path

import pytest

from quorate import Int, Model, action, check, invariant, require
from quorate.analyses.mutation.mutants import generate_mutants
from quorate.compiler.fingerprint import Fingerprinter
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model
from quorate.language.source.scopes import nonlocal_value, visible_names
from quorate.language.source.writes import MUTATING_METHODS, writes_in, written_variable
from quorate.language.types import BagValue, MapValue, NetworkValue, SeqValue, SetValue

CHANGES = [
    *(f"self.group.{method}({{n}})" for method in MUTATING_METHODS if method.endswith("update")),
    *(f"self.group.{method}(n)" for method in ("add", "discard", "remove")),
    *(f"self.log.{call}" for call in ("append(1)", "extend([1])", "insert(0, 1)", "remove(1)", "pop()")),
    *(f"self.log.{method}()" for method in ("clear", "reverse", "sort")),
    *("del self.log[0]", "del self.log[1:]", "self.log[:1] = []", "self.log[0] = 1", "self.log += (1,)"),
]
MODEL = """
from quorate import *

class M(Model):
    N = Node(2)
    group = Set(N, init=set())
    log = Seq(Int(0, 1), 2, init=())

    @action(n=N)
    def change(self, n):
        {change}
"""


@pytest.mark.parametrize("change", sorted(CHANGES))
def test_every_change_in_place_is_a_write_and_has_a_mutant_that_skips_it(change, tmp_path):
    """`mutate` had its own list of methods, without `remove`, `insert` and `sort`, and scored 100% without them."""
    variable = re.search(r"self\.(\w+)", change)[1]
    assert variable in set(map(written_variable, ast.walk(ast.parse(change))))
    (tmp_path / "m.py").write_text(MODEL.format(change=change))
    mutants = generate_mutants(find_model(str(tmp_path / "m.py")))
    assert [mutant.hunks() for mutant in mutants if mutant.operator.endswith("skipped")] == [
        [([f"        {change}"], ["        pass"])]
    ]


@pytest.mark.parametrize("kind", [BagValue, MapValue, NetworkValue, SeqValue, SetValue])
def test_every_public_method_of_a_value_is_classified(kind):
    reading = {
        *("copy", "count", "get", "index", "items", "keys", "of", "values"),
        *("difference", "intersection", "symmetric_difference", "union", "isdisjoint", "issubset", "issuperset"),
    }
    assert {name for name in dir(kind) if not name.startswith("_")} - reading <= MUTATING_METHODS


def test_the_python_examples_change_the_state_only_by_known_writes(repository: Path):
    page = (repository / "tests/conformance/python_examples.md").read_text()
    section = page.partition("### Methods of the state")[2].split("```")[1].removeprefix("py")
    statements = ast.parse(textwrap.dedent(section)).body
    assert len(statements) > 10
    assert all(map(writes_in, statements))


def make(strict, reads_limit):
    if strict:
        limit = 1

    class Counter(Model):
        n = Int(0, 3, init=0)

        @action
        def count(self):
            require(self.n < (limit if reads_limit else 2))
            self.n += 1

        @invariant
        def small(self):
            return self.n < (limit if reads_limit else 2)

    return Counter


def test_an_unassigned_closure_variable_is_harmless_where_it_is_not_read():
    """Five readers of a closure failed with "Cell is empty"."""
    model = make(strict=False, reads_limit=False)
    result = check(model)
    assert len(result.verdict.trace.steps) == 3
    assert Fingerprinter(model()).fingerprint(model.count.body)


def test_reading_an_unassigned_closure_variable_is_an_error_that_names_it():
    with pytest.raises(LoadError) as raised:
        check(make(strict=False, reads_limit=True))
    assert {(error.code, error.message.split()[0]) for error in raised.value.diagnostics} == {("Q201", "limit")}


def test_an_unassigned_closure_variable_hides_the_global_of_that_name():
    def outer(is_assigned):
        if is_assigned:
            MODEL = 1  # noqa: N806
        return lambda: MODEL

    assert nonlocal_value(outer(True), "MODEL") == 1
    assert nonlocal_value(outer(False), "MODEL") is None
    assert "MODEL" not in visible_names(outer(False))
