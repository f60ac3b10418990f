"""A model's file must use each property that it creates, and selects the model that has its faults.

Regression: version 2.0.0 ignored such a property, so the check passed.
"""

import subprocess

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_invariant, find_model, find_models
from quorate.language.loading.git_revisions import open_model

pytestmark = pytest.mark.never_sampled

SHOP = """
from quorate import *
from quorate_invariants import at_most_once
from library import make_small, spare

{before}

class Shop(Model):
    charges = Int(0, 3, init=0)

    def is_done(self):
        return self.charges == 3

    def is_new(self):
        return self.charges == 0

    starts = eventually(is_new)
    {inside}

{after}
"""
LIBRARY = """
from quorate import invariant

@invariant
def spare(m):
    return True

def make_small():
    return invariant(lambda m: m.charges < 3)
"""
SMALL = "@invariant\ndef small(m):\n    return m.charges < 3\n"


@pytest.fixture
def shop(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "library.py").write_text(LIBRARY)

    def write(before="", inside="", after=""):
        (tmp_path / "shop.py").write_text(SHOP.format(before=before, inside=inside, after=after))
        return "shop.py"

    return write


@pytest.mark.parametrize(
    "parts",
    [
        {"before": SMALL},
        {"after": SMALL},
        {"before": SMALL + "properties = [small]"},
        {"before": SMALL + SMALL, "inside": "properties = [small]"},
        {"before": SMALL + "def other(small):\n    return small"},
        {"before": SMALL.replace("invariant", "constraint")},
        {"before": SMALL.replace("invariant", "eventually")},
        {"before": "class Forgotten:\n    @invariant\n    def small(self):\n        return False"},
        {"inside": "invariants = [at_most_once(charges)]"},
        {"inside": "at_most_once(charges)"},
        {"inside": "leads_to(is_done, is_new)"},
        {"inside": "ends = leads_to(is_new, is_done),"},
        {"inside": "eventually(is_new)"},
        {"inside": "always(implies(is_done, eventually(is_new)))"},
        {"inside": "make_small()"},
        {"inside": "properties = [make_small()]; properties = []"},
        {"after": "class Copy(Shop):\n    refines(Shop)"},
    ],
    ids=str,
)
def test_an_unused_property_is_refused_where_it_is_created(shop, parts):
    spec = shop(**parts)
    for load in (find_models, lambda spec: find_model(f"{spec}:Shop")):
        with pytest.raises(LoadError) as refused:
            load(spec)
        assert [(error.code, error.span.path) for error in refused.value.diagnostics] == [("Q008", spec)]


@pytest.mark.parametrize(
    "parts",
    [
        {},
        {"before": SMALL, "inside": "lemmas = [small]"},
        {"before": SMALL, "inside": "bounded = small"},
        {"before": SMALL, "inside": "ends = always(implies(small, eventually(is_done)))"},
        {"before": SMALL, "inside": "odds = chance(small)"},
        {"before": SMALL, "inside": "properties = [invariant(small, uses=[])]"},
        {"before": SMALL, "inside": "done = invariant(is_done, uses=[small])"},
        {"before": SMALL, "inside": "limit = violates(small)"},
        {"before": SMALL, "inside": "def is_large(self): return not small(self)"},
        {"before": SMALL + "def no(p):\n    return invariant(lambda m: not p(m))", "inside": "large = no(small)"},
        {"before": SMALL + "SAFETY = [small]", "inside": "more = [at_most_once(charges)]; properties = SAFETY + more"},
        {"before": SMALL, "after": "class Strict(Shop):\n    properties = [small]"},
        {"before": SMALL, "after": "def strict():\n    class Strict(Shop):\n        properties = [small]"},
        {"before": SMALL, "inside": "properties = [small]", "after": "class Lax(Shop):\n    properties = []"},
        {"before": SMALL, "after": "Shop.properties = [small]"},
        {"before": SMALL + "HELP = [small]", "after": "if __name__ == '__main__':\n    prove(Shop, lemmas=HELP)"},
        {"before": SMALL + "GROUPS = {'a': [small]}", "after": "def main():\n    prove(Shop, lemmas=GROUPS['a'])"},
        {"inside": "ends = leads_to(is_new, is_done); settles = eventually_always(not_(is_new))"},
        {"after": "class Lax(Shop):\n    starts = None\n    def is_new(self): return True\nLax(); Shop()"},
    ],
    ids=str,
)
def test_a_property_that_is_used_in_any_way_is_accepted(shop, parts):
    assert find_model(f"{shop(**parts)}:Shop").__name__ == "Shop"
    assert find_invariant("library.py", "spare").name == "spare"


def test_the_file_of_a_base_model_is_checked_too(shop, tmp_path):
    shop(before=SMALL)
    (tmp_path / "outlet.py").write_text("from shop import Shop\nclass Outlet(Shop):\n    pass\n")
    with pytest.raises(LoadError, match=r"shop\.py does not load"):
        find_model("outlet.py")


@pytest.mark.slow
def test_a_version_from_git_loads_with_an_unused_property(shop):
    shop(before=SMALL)
    for command in ("init -q", "add .", "-c user.name=A -c user.email=a@example.com commit -qm Add"):
        subprocess.run(["git", *command.split()], check=True)
    assert open_model("HEAD:shop.py").__name__ == "Shop"
    with pytest.raises(LoadError):
        open_model("shop.py")


FAULTY = """
from quorate import *

class Voter(Model):
    Server = Node(2)
    voted = Map(Server, Bool(), init=False)

class Crashing(with_faults(Voter, crash=1)):
    pass
"""


@pytest.mark.parametrize(("body", "chosen"), [("pass", "Crashing"), ("expected = violates('x')", "Voter")])
def test_a_file_selects_its_subclass_with_faults_unless_that_is_a_broken_variant(tmp_path, body, chosen):
    (tmp_path / "voter.py").write_text(FAULTY.replace("pass", body))
    assert find_model(str(tmp_path / "voter.py")).__name__ == chosen


@pytest.mark.parametrize("base", ["Voter", "with_faults(Voter, partition=1)"])
def test_with_further_models_the_hint_names_one_with_faults(tmp_path, base):
    (tmp_path / "voter.py").write_text(f"{FAULTY}\nclass Other({base}):\n    pass\n")
    with pytest.raises(LoadError) as refused:
        find_model(str(tmp_path / "voter.py"))
    assert refused.value.hint.endswith(":Crashing")


def test_a_subclass_that_drops_a_property_is_not_selected(tmp_path):
    listed = "init=False)\n    properties = [invariant(lambda m: not any(m.voted.values()))]"
    (tmp_path / "voter.py").write_text(FAULTY.replace("init=False)", listed).replace("pass", "properties = []"))
    with pytest.raises(LoadError, match="several models"):
        find_model(str(tmp_path / "voter.py"))


def test_two_decorators_on_one_property_are_refused(tmp_path):
    stacked = "@invariant\n    @reachable\n    def has_voted(self):\n        return any(self.voted.values())"
    (tmp_path / "voter.py").write_text(FAULTY.replace("pass", stacked))
    with pytest.raises(LoadError) as refused:
        find_model(str(tmp_path / "voter.py"))
    assert [error.code for error in refused.value.diagnostics] == ["Q008"]
