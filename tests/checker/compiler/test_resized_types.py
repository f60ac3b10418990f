"""A subclass that resizes a type is checked at the new size, or does not load. Version 1.4.0 kept the old size."""

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

SOURCE = """\
from quorate import *
{module}
class Base(Model):
    {base}
    seen = Set(T, init=set())

    @action(x=T)
    def see(self, x):
        self.seen.add(x)

class Sub(Base):
    {sub}
"""
NEW_ACTION = "\n    @action(x=T)\n    def see(self, x): self.seen.add(x)"
NEW_VARIABLE = "; seen = Set(T, init=set())"


@pytest.fixture(params=["module", "base"])
def subclass(request, tmp_path):
    def load(original, sub):
        path = tmp_path / "resized.py"
        path.write_text(SOURCE.format_map({"module": "", "base": "", "sub": sub, request.param: original}))
        return find_model(f"{path}:Sub")

    return load


@pytest.mark.parametrize(
    ("original", "sub", "users"),
    [
        ("T = Node(2)", "T = Node(3)", "seen and see"),
        ("T = Node(2)", "T = Node(1)", "seen and see"),
        ("n = Param(2); T = Node(n)", "T = Node(3)", "seen and see"),
        ("T = Int(0, 1)", "T = Int(1, 2)", "seen and see"),
        ("T = Int(0, 1)", "T = Int(0, 2)" + NEW_VARIABLE, "see"),
        ("T = Int(0, 1)", "T = Int(0, 0)", "see"),
        ("T = Seq(Bool(), 1)", "T = Seq(Bool(), 2)", "seen and see"),
        ("T = Record(n=Int(0, 1))", "T = Record(n=Int(0, 2))", "seen and see"),
    ],
)
def test_a_type_that_is_inherited_at_its_old_size_is_rejected(subclass, original, sub, users):
    with pytest.raises(LoadError) as refused:
        check(subclass(original, sub))
    [error] = refused.value.diagnostics
    assert (error.code, error.span.line) == ("Q029", 12)
    assert error.message.endswith(f"inherited {users}")


@pytest.mark.parametrize(
    ("original", "sub"),
    [
        ("T = Node(3)", "T = Node(3)"),
        ("T = Node(2)", "T = Node(3)" + NEW_VARIABLE + NEW_ACTION),
        ("n = Param(2); T = Node(n)", "n = Param(3)"),
        ("n = Param(2); T = Int(1, n)", "n = Param(3)"),
        ("T = Int(0, 5)", "T = Int(0, 2)" + NEW_ACTION),
        ("T = Node(3); Unused = Int(0, 1); Group = Set(Unused)", "Unused = Int(0, 2)"),
        ("T = Node(3); Alias = T", "Alias = Node(2)"),
    ],
)
def test_harmless_redeclarations_and_the_hinted_fixes_have_three_values(subclass, original, sub):
    assert check(subclass(original, sub)).states.distinct == 8


def test_a_node_count_parameter_resizes_both_types(subclass):
    assert check(subclass("T = Node(2)", "T = Node(3)")(T=3)).states.distinct == 8
