"""Tests for loading a model by bundled name, file path or dotted path, and for the errors when that fails."""

import importlib
import inspect
import io
import os
import py_compile
import sys
from pathlib import Path

import pytest

from quorate.data.errors import LoadError, ParameterError
from quorate.language.loading.finder import (
    find_function,
    find_invariant,
    find_model,
    find_variants,
    installed_model_names,
    load_installed_models,
    split_spec,
)

MODEL = """
from quorate import Int, Model

class {name}(Model):
    x = Int(0, {top}, init=0)
"""

VARIANT = """
from quorate import violates

class Broken({name}):
    expected = violates("p", found_at={{}}, hidden_at={{}})
"""


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Change to a temporary directory, and return a function that writes a file there and returns its path."""
    monkeypatch.chdir(tmp_path)

    def put(path, text):
        target = tmp_path / path
        target.parent.mkdir(parents=True, exist_ok=True)
        if isinstance(text, bytes):
            target.write_bytes(text)
        else:
            target.write_text(text)
        return path

    return put


def top(model):
    return model()._meta.types["x"].cardinality - 1


def test_shipped_names_match_shipped_models():
    assert {"two-phase-commit", "paxos", "raft", "gossip"} <= {*installed_model_names()}
    assert [name for name, _ in load_installed_models()] == list(installed_model_names())


@pytest.mark.parametrize(
    ("spec", "name"),
    [
        ("two-phase-commit", "TwoPhaseCommit"),
        ("paxos:Paxos", "Paxos"),
        ("paxos:ForgetfulAcceptor", "ForgetfulAcceptor"),
        ("quorate_models.paxos:Paxos", "Paxos"),
        ("quorate_models.paxos.Paxos", "Paxos"),
        ("quorate_models.paxos", "Paxos"),
    ],
)
def test_model_is_found_by_shipped_name_or_dotted_path(spec, name):
    assert find_model(spec).__name__ == name


def test_dotted_path_is_also_resolved_in_the_working_directory(write, monkeypatch, tmp_path):
    write("here_pkg/__init__.py", "")
    write("here_pkg/base.py", MODEL.format(name="Base", top=3))
    write("here_pkg/own.py", "from here_pkg.base import Base\n\nclass Own(Base):\n    pass\n")
    write("here_bare.py", MODEL.format(name="Bare", top=2))
    # Mimic the installed command, which does not have the working directory on sys.path.
    monkeypatch.setattr(sys, "path", [entry for entry in sys.path if entry not in ("", str(tmp_path))])
    path = list(sys.path)
    for spec in ("here_pkg.own:Own", "here_pkg.own.Own", "here_pkg.own"):
        assert find_model(spec).__name__ == "Own"
    assert top(find_model("here_bare:Bare")) == 2
    with pytest.raises(LoadError, match=r"here_pkg\.none"):
        find_model("here_pkg.none:Own")
    assert sys.path == path


def test_class_name_is_optional_for_a_file_with_one_model(write):
    write("one.py", MODEL.format(name="One", top=3) + VARIANT.format(name="One"))
    assert find_model("one.py").__name__ == "One"
    assert find_model("./one.py:Broken").__name__ == "Broken"
    assert [variant.__name__ for variant in find_variants(find_model("one.py"))] == ["Broken"]


def test_locally_defined_model_is_preferred_to_an_imported_one(write):
    write("base.py", MODEL.format(name="Base", top=3))
    write("own.py", "from base import Base\n\nclass Own(Base):\n    pass\n")
    assert find_model("own.py").__name__ == "Own"
    assert find_model("own.py:Base").__name__ == "Base"


def test_py_suffix_is_optional_unless_a_shipped_model_has_that_name(write):
    """Regression test: `quorate check fence2` did not find fence2.py."""
    for name in ("fence2", "paxos"):
        write(f"{name}.py", MODEL.format(name="Fence", top=4))
    assert find_model("fence2") is find_model("fence2:Fence") is find_model("fence2.py")
    assert find_model("paxos").__name__ == "Paxos"
    assert find_model("./paxos.py").__name__ == "Fence"


def test_error_for_a_file_with_several_models_lists_them(write):
    write("two.py", MODEL.format(name="First", top=1) + MODEL.format(name="Second", top=2))
    with pytest.raises(LoadError) as caught:
        find_model("two.py")
    assert {"First", "Second"} <= {*caught.value.message.replace(",", " ").split()}


def test_two_files_of_the_same_name_do_not_clash(write):
    for folder, limit in (("a", 1), ("b", 2)):
        write(f"{folder}/model.py", f"from helper import TOP\n{MODEL.format(name='M', top='TOP')}")
        write(f"{folder}/helper.py", f"TOP = {limit}\n")
    first, second, again = (find_model(f"{folder}/model.py") for folder in "aba")
    assert [top(first), top(second), top(again)] == [1, 2, 1]
    assert "helper" not in sys.modules
    assert "model" not in sys.modules


def test_loading_a_file_leaves_sys_path_unchanged(write):
    path = list(sys.path)
    find_model(write("m.py", MODEL.format(name="M", top=1)))
    with pytest.raises(LoadError):
        find_model(write("bad.py", "1 / 0"))
    assert sys.path == path


def test_a_file_is_read_again_when_it_has_changed(write):
    write("m.py", MODEL.format(name="M", top=1))
    assert top(find_model("m.py")) == 1
    write("m.py", MODEL.format(name="M", top=2))
    assert top(find_model("m.py")) == 2


COLOURS = """
from enum import Enum

class Colour(Enum):
    WHITE = 1
"""


@pytest.mark.slow
def test_all_import_routes_to_a_file_yield_the_same_module(write, monkeypatch, tmp_path):
    """Regression test: a mapping file imported a second copy of its model, so their enum members never matched."""
    write("model.py", f"from quorate import *\n{COLOURS}\nclass M(Model):\n    c = Var(Colour, init=Colour.WHITE)\n")
    write("colours.py", COLOURS)
    write("maps.py", "import colours\nimport model\n\ndef model_s(): return model\n\ndef colours_s(): return colours\n")
    write("inside/__init__.py", "from inside import rules\n")
    write("inside/rules.py", "from .more import Colour\n")
    write("inside/more.py", COLOURS)
    write("more.py", "import inside.more\n\ndef ours(): return inside.more\n")

    def module(spec, name):
        return sys.modules[find_model(spec).__module__] if name is None else find_function(f"{spec}:{name}")()

    modules = [
        module("model.py", None),
        module("maps.py", "model_s"),
        module("./model.py", None),
        module("maps", "model_s"),
    ]
    modules.append(module(str(tmp_path / "model.py"), None))
    assert len({id(loaded) for loaded in modules}) == 1
    assert find_model("model.py")().initial_states()[0]["c"] is module("maps.py", "model_s").Colour.WHITE
    write("lemmas.py", "from quorate import invariant\nimport colours\n\n@invariant\ndef white(m): return colours")
    assert find_invariant("lemmas.py", "white").predicate(None) is module("maps.py", "colours_s")
    write("again.py", "from inside.rules import Colour\n\ndef ours(): return Colour\n")
    assert module("again.py", "ours") is module("more.py", "ours").Colour
    # The same holds for a module that is already on sys.path, as in an editable install.
    monkeypatch.syspath_prepend(tmp_path / "installed")
    write("installed/placed/__init__.py", "")
    write("installed/placed/own.py", MODEL.format(name="Own", top=2))
    routes = ("placed.own:Own", "installed/placed/own.py")
    for first, second in (routes, routes[::-1]):
        write("uses.py", f"from placed.own import Own\n\ndef theirs(): return Own\n# {first} first")
        model = find_model(first)
        assert model is find_model(second) is module("uses.py", "theirs")
        for name in [name for name in sys.modules if name.startswith(("placed", "_quorate_own"))]:
            del sys.modules[name]


@pytest.mark.parametrize("spec", ["m.py", "m:M"])
def test_edit_with_the_same_size_and_mtime_is_detected(write, monkeypatch, spec):
    """Python reuses cached bytecode if the source has the same size and the same mtime in whole seconds."""
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    monkeypatch.delitem(sys.modules, "m", raising=False)
    write("m.py", "from limits import TOP\n" + MODEL.format(name="M", top="TOP"))
    for limit in (3, 7, 5):
        write("limits.py", f"TOP = {limit}\n")
        os.utime("limits.py", (1_700_000_000, 1_700_000_000))
        assert top(find_model(spec)) == limit
        # Leave bytecode behind, as another program might.
        py_compile.compile("limits.py")
    monkeypatch.delitem(sys.modules, "m", raising=False)
    monkeypatch.delitem(sys.modules, "limits", raising=False)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("source", [".sizes", "shop.sizes", "sizes", "."])
@pytest.mark.parametrize("here", [".", "shop", "elsewhere"])
def test_file_in_a_package_can_import_siblings_in_any_style(write, monkeypatch, tmp_path, source, here):
    """Regression test: `quorate check shop/orders.py` failed although `quorate check shop.orders` worked."""
    write("elsewhere/shop.py", "TOP = 1\n")
    write("shop/__init__.py", "from .sizes import TOP\n")
    write("shop/sizes.py", "TOP = 7\n")
    write("shop/orders.py", f"from {source} import TOP\n{MODEL.format(name='Orders', top='TOP')}")
    monkeypatch.chdir(tmp_path / here)
    spec = os.path.relpath(tmp_path / "shop/orders.py")
    before = set(sys.modules)
    model = find_model(spec)
    assert top(model) == 7
    assert find_model(str(tmp_path / "shop/orders.py")) is model
    assert not {"shop", "shop.sizes", "sizes"} & (set(sys.modules) - before)


def test_model_can_be_read_from_stdin(write, monkeypatch, tmp_path):
    write("limits.py", "TOP = 5\n")
    for ending, works in (("    p = 1\n", True), ("    p = 1 / 0\n", False)):
        text = f"from limits import TOP\n{MODEL.format(name='Piped', top='TOP')}{ending}"
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))
        if works:
            # Repeated loads return the same class, and its source stays available to the compiler and diagnostics.
            assert find_model("-") is find_model("-:Piped")
            assert top(find_model("-")) == 5
            assert inspect.getsource(find_model("-")).startswith("class Piped")
        else:
            with pytest.raises(LoadError) as raised:
                find_model("-")
            assert raised.value.diagnostics[0].span.source_line() == ending.rstrip()


def test_file_name_lookup_ignores_unicode_normalization(write):
    names = ["h\u00f6he.py", "ho\u0308he.py"]
    for name, other in (names, names[::-1]):
        write(name, MODEL.format(name="M", top=3))
        assert top(find_model(other)) == 3
        assert top(find_model(other.removesuffix(".py"))) == 3
        Path(name).unlink()


def test_sibling_module_wins_over_an_imported_module_of_the_same_name(write, monkeypatch, tmp_path):
    write("here/helper.py", "TOP = 1\n")
    write("there/helper.py", "TOP = 2\n")
    write("there/m.py", f"from helper import TOP\n{MODEL.format(name='M', top='TOP')}")
    monkeypatch.syspath_prepend(tmp_path / "here")
    helper = importlib.import_module("helper")
    try:
        assert top(find_model("there/m.py")) == 2
        assert sys.modules["helper"] is helper
    finally:
        del sys.modules["helper"]


def test_failed_load_leaves_no_entries_in_sys_modules(write):
    before = set(sys.modules)
    with pytest.raises(LoadError):
        find_model(write("bad.py", "import sibling\n" + "raise ValueError('no')"))
    assert {name for name in set(sys.modules) - before if "bad" in name or "sibling" in name} == set()


@pytest.mark.parametrize(
    ("spec", "near"),
    [
        ("raftt", "raft"),
        ("Two-Phase-Comit", "two-phase-commit"),
        ("paxos:ForgetfulAceptor", "ForgetfulAcceptor"),
        ("quorate_models.paxos:Paxoss", "Paxos"),
        ("modle.py", "model.py"),
        ("modle", "model"),
    ],
)
def test_misspelled_name_suggests_the_closest_match(write, spec, near):
    write("model.py", MODEL.format(name="M", top=1))
    with pytest.raises(LoadError) as caught:
        find_model(spec)
    assert near in caught.value.hint


def test_variants_include_those_exported_by_the_package(write, monkeypatch, tmp_path):
    monkeypatch.syspath_prepend(tmp_path)
    write("layered/__init__.py", "from layered.bugs import Broken, Other\nfrom layered.second import Second")
    write("layered/first.py", MODEL.format(name="First", top=1) + VARIANT.format(name="First").replace("Broken", "Own"))
    write("layered/second.py", "from layered.first import First\n\nclass Second(First):\n    pass\n")
    bugs = "from layered.first import First\nfrom layered.second import Second\n" + VARIANT.format(name="First")
    extra_variants = [
        VARIANT.format(name="First").replace("Broken", "Hidden"),
        VARIANT.format(name="Second").replace("Broken", "Other"),
    ]
    write("layered/bugs.py", bugs + "".join(extra_variants))
    try:
        assert [variant.__name__ for variant in find_variants(find_model("layered.first:First"))] == ["Own", "Broken"]
        # `Other` is a variant of the separate model `Second`, and not of its base class `First`.
        assert [variant.__name__ for variant in find_variants(find_model("layered:Second"))] == ["Other"]
    finally:
        for name in [name for name in sys.modules if name.split(".")[0] == "layered"]:
            del sys.modules[name]


@pytest.mark.parametrize(
    "spec",
    [
        "",
        " ",
        ":",
        "no-such-thing",
        "no.such.module",
        "quorate_models.nothing:X",
        "a b.c",
        "..",
        "os:path",
        "a:b:c",
        "/",
    ],
)
def test_spec_that_names_no_model_raises_load_error(spec):
    with pytest.raises(LoadError):
        find_model(spec)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("x = (\n", 1),
        ("x = 1\ny = = 2\n", 2),
        ("def f():\n    raise RuntimeError('boom')\n\nf()\n", 2),
        ("import no_such_module_anywhere\n", 1),
        ("from . import sibling\n", 1),
        ("\nimport sys\nsys.exit(3)\n", 3),
        ("from quorate import Int, Model\nclass M(Model):\n    x = Int(0, undefined)\n", 3),
        ("import json\njson.loads('{')\n", None),
        ("def f(): return f()\nf()\n", 1),
    ],
)
def test_load_failure_reports_file_and_line(write, text, line):
    with pytest.raises(LoadError) as caught:
        find_model(write("bad.py", text))
    [diagnostic] = caught.value.diagnostics
    if line is not None:
        assert diagnostic.span.path == "bad.py"
        assert diagnostic.span.line == line
    assert "Traceback" not in diagnostic.render()


@pytest.mark.parametrize("content", [b"\x00\x01\x02", b"\xff\xfe\xfa", b"# coding: nonsense\n", b"", b"x = 1\n"])
def test_file_without_a_model_raises_load_error(write, content):
    with pytest.raises(LoadError):
        find_model(write("bad.py", content))


def test_plain_directory_raises_load_error(tmp_path):
    (tmp_path / "folder.py").mkdir()
    for path in (tmp_path, tmp_path / "folder.py", tmp_path / "folder.py" / "missing.py"):
        with pytest.raises(LoadError):
            find_model(str(path))


@pytest.mark.parametrize(
    ("spec", "parts"),
    [
        ("raft", ("raft", "")),
        ("raft:Careless", ("raft", "Careless")),
        ("a/b.py:C", ("a/b.py", "C")),
        ("a:b.py", ("a:b.py", "")),
        ("a:", ("a:", "")),
    ],
)
def test_spec_splits_into_location_and_class_name(spec, parts):
    assert split_spec(spec) == parts


LEMMAS = """
from quorate import invariant, step_invariant

@invariant
def counts_agree(m):
    return True

@step_invariant
def never_back(old, new):
    return True
"""


def test_an_invariant_is_found_in_a_file_and_in_a_module(tmp_path, monkeypatch):
    (tmp_path / "lemmas_of_mine.py").write_text(LEMMAS)
    monkeypatch.chdir(tmp_path)
    assert find_invariant("lemmas_of_mine.py", "counts_agree").name == "counts_agree"
    assert find_invariant("lemmas_of_mine", "counts_agree").name == "counts_agree"
    assert find_invariant("quorate_invariants.raft", "log_matching").name == "log_matching"


@pytest.mark.parametrize(
    ("place", "name", "error", "hint"),
    [
        ("lemmas.py", "count_agrees", ParameterError, "counts_agree"),
        # A step invariant is not a state predicate, so it cannot serve as a lemma.
        ("lemmas.py", "never_back", ParameterError, "counts_agree"),
        ("lemmas.py", "invariant", ParameterError, "counts_agree"),
        ("lemma.py", "counts_agree", LoadError, "lemmas.py"),
        ("no_such_module", "counts_agree", LoadError, "pkg.mod:name"),
        ("not a module", "counts_agree", LoadError, "pkg.mod:name"),
    ],
)
def test_failed_invariant_lookup_suggests_an_alternative(tmp_path, monkeypatch, place, name, error, hint):
    (tmp_path / "lemmas.py").write_text(LEMMAS)
    monkeypatch.chdir(tmp_path)
    with pytest.raises(error) as caught:
        find_invariant(place, name)
    assert hint in caught.value.hint


def test_non_python_file_does_not_shadow_a_shipped_model(tmp_path, monkeypatch):
    """Regression test: an executable named `paxos` in the working directory made loading that model fail."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "paxos").write_bytes(b"\x7fELF")
    assert find_model("paxos").__name__ == "Paxos"
