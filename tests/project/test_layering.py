"""Who may import whom: models → invariants → checker, reports → checker, and each heavy library in one place only."""

import ast
import functools
import itertools
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest

from quorate.codegen.kernel import EMITTERS

# Each source root holds one package.
ROOTS = {
    "checker": "quorate",
    "invariants": "quorate_invariants",
    "models": "quorate_models",
    "reports": "quorate_reports",
}

# The packages of ours that a package may import beside itself.
MAY_IMPORT = {
    "quorate": set(),
    "quorate_invariants": {"quorate"},
    "quorate_models": {"quorate", "quorate_invariants"},
    "quorate_reports": {"quorate"},
}
PACKAGES = (
    "models use invariants and the checker; invariants and reports use the checker; the checker uses none of them"
)

# The folders of a package: each may import those before it. Those on one line do not know each other.
FLOORS = {
    "quorate": ["data", "host", "language", "compiler", "codegen, smt, execution", "search", "analyses"],
    "quorate_reports": ["text", "diagrams, formats", "html, cli", "commands", "agents"],
}

# The only places that may import a library: nobody else waits until it is loaded, or needs it to be installed.
CONFINED = {
    "z3": ("quorate.smt", "quorate.analyses", "quorate.search.symmetry"),
    "llvmlite": ("quorate.codegen",),
    "numba": ("quorate.codegen", "quorate.search"),
    "scipy": ("quorate.analyses.probabilistic",),
    "mcp": ("quorate_reports.agents",),
}


@dataclass(frozen=True)
class Import:
    """That a module of ours imports another module. `importer` and `imported` are dotted names."""

    importer: str
    imported: str
    place: str


def imported_names(node: ast.AST, importer_package: str) -> list[str]:
    """The dotted names that one syntax node imports: statements, and calls with a literal name."""
    match node:
        case ast.Import(names=names):
            return [alias.name for alias in names]
        case ast.ImportFrom(module=module, level=0, names=names):
            return [f"{module}.{alias.name}" for alias in names]
        case ast.ImportFrom(module=module, level=level):
            parts = importer_package.split(".")
            return [".".join([*parts[: len(parts) - level + 1], *([module] if module else [])])]
        case ast.Call(
            func=ast.Name(id="import_module" | "__import__") | ast.Attribute(attr="import_module"),
            args=[ast.Constant(value=str(name)), *_],
        ):
            return [name]
    return []


@functools.cache
def imports_of(text: bytes, importer_package: str) -> list[tuple[str, int, bool]]:
    """What a module imports: the dotted name, the line, and whether a statement does so that is not for type checking
    alone."""
    nodes = list(ast.walk(ast.parse(text)))
    guards = [node for node in nodes if isinstance(node, ast.If) and "TYPE_CHECKING" in ast.unparse(node.test)]
    guarded = {id(inner) for guard in guards for inner in ast.walk(guard)}
    return [
        (name, node.lineno, isinstance(node, ast.Import | ast.ImportFrom) and id(node) not in guarded)
        for node in nodes
        for name in imported_names(node, importer_package)
    ]


def all_imports(repository: Path) -> Iterator[Import]:
    """Every import in the four packages, also those inside functions and under TYPE_CHECKING.

    Raises AssertionError when a package is missing, so that nothing is checked vacuously.
    """
    for root, package in ROOTS.items():
        assert (repository / root / package / "__init__.py").is_file(), f"no package {root}/{package}"
        for path in sorted((repository / root).rglob("*.py")):
            parts = list(path.relative_to(repository / root).with_suffix("").parts)
            is_package = parts[-1] == "__init__"
            importer = ".".join(parts[:-1] if is_package else parts)
            importer_package = importer if is_package else ".".join(parts[:-1])
            for name, line, _ in imports_of(path.read_bytes(), importer_package):
                yield Import(importer, name, f"{path.relative_to(repository)}:{line}")


def within(module: str, package: str) -> bool:
    return module == package or module.startswith(f"{package}.")


def broken_rule(importer: str, imported: str) -> str | None:
    """The rule that an import breaks, in words."""
    ours, theirs = importer.split("."), imported.split(".")
    if theirs[0] in CONFINED:
        homes = CONFINED[theirs[0]]
        return (
            None if any(within(importer, home) for home in homes) else f"only {', '.join(homes)} may import {theirs[0]}"
        )
    if theirs[0] not in ROOTS.values():
        return None
    if theirs[0] != ours[0]:
        return None if theirs[0] in MAY_IMPORT[ours[0]] else PACKAGES
    floors = FLOORS.get(ours[0], [])
    height = {folder: number for number, floor in enumerate(floors) for folder in floor.split(", ")}
    here, there = (height.get(".".join(name[1:2]), len(floors)) for name in (ours, theirs))
    if here > there or ours[1:2] == theirs[1:2] or here == there == len(floors):
        return None
    return f"in {ours[0]} a folder imports only what stands before it: {'; '.join(floors)}"


def violations(repository: Path) -> list[str]:
    """Each import that breaks a rule, as `place: importer imports imported: rule`."""
    imports = [(item, broken_rule(item.importer, item.imported)) for item in all_imports(repository)]
    return [f"{item.place}: {item.importer} imports {item.imported}: {rule}" for item, rule in imports if rule]


def modules_imported(repository: Path, *, for_types: bool = False) -> dict[str, set[str]]:
    """The modules of ours that each module imports when it runs, inside functions too, or also for type checkers."""
    paths = {
        ".".join(path.relative_to(repository / root).with_suffix("").parts).removesuffix(".__init__"): path
        for root in ROOTS
        for path in (repository / root).rglob("*.py")
    }
    found = {}
    for name, path in paths.items():
        package = name if path.stem == "__init__" else name.rpartition(".")[0]
        modules = [module for module, _, runs in imports_of(path.read_bytes(), package) if runs or for_types]
        named = {module if module in paths else module.rpartition(".")[0] for module in modules}
        found[name] = named & paths.keys() - {name}
    return found


def cycles(imports: dict[str, set[str]]) -> Iterator[list[str]]:
    """Modules that import each other, by whatever detour, as sorted lists."""
    reached = {}
    for start in imports:
        seen, todo = set(), [start]
        while todo:
            for module in imports[todo.pop()] - seen:
                seen.add(module)
                todo.append(module)
        reached[start] = seen
    tied = {frozenset({two for two in reached[one] if one in reached[two]}) for one in imports if one in reached[one]}
    yield from sorted(map(sorted, tied))


def canonical(distribution: str) -> str:
    """The name of a distribution as package indexes compare it."""
    return re.sub(r"[-_.]+", "-", distribution).lower()


def undeclared(repository: Path) -> set[str]:
    """Top-level modules that the four packages import and that no declared dependency provides."""
    project = tomllib.loads((repository / "pyproject.toml").read_text())["project"]
    # what only one command needs is an extra of that name; `dev` is for us
    extras = [wanted for name, wanted in project.get("optional-dependencies", {}).items() if name != "dev"]
    needed = itertools.chain(project["dependencies"], *extras)
    declared = {canonical(re.match(r"[\w.-]+", requirement)[0]) for requirement in needed}
    known = {*sys.stdlib_module_names, *ROOTS.values()}
    third_party = {item.imported.split(".")[0] for item in all_imports(repository)} - known
    providers = packages_distributions()
    return {name for name in third_party if not declared & {canonical(p) for p in providers.get(name, [name])}}


@pytest.mark.slow
def test_imports_keep_to_the_layers(repository):
    assert violations(repository) == []


def between_folders(imports: dict[str, set[str]], package: str) -> dict[str, set[str]]:
    """The same for what lies in a package: its folders and loose modules, and which of them each imports."""
    found: dict[str, set[str]] = {}
    inside = {name: name.removeprefix(f"{package}.").split(".")[0] for name in imports if within(name, package)}
    for module, folder in inside.items():
        if module != package:
            found.setdefault(folder, set()).update(inside[name] for name in imports[module] & inside.keys() - {package})
            found[folder].discard(folder)
    return found


@pytest.mark.slow
def test_no_modules_import_each_other(repository):
    """Nobody can read one of them alone."""
    imports = modules_imported(repository, for_types=True)
    assert list(cycles(imports)) == []
    packages = {name.rpartition(".")[0] for name in imports} - {""}
    assert {"quorate.analyses", "quorate.search"} <= packages
    assert {package: tied for package in packages if (tied := [*cycles(between_folders(imports, package))])} == {}


def test_each_folder_has_its_floor(repository):
    for root, package in ROOTS.items():
        if package in FLOORS:
            folders = {path.parent.name for path in (repository / root / package).glob("*/__init__.py")}
            assert folders == {folder for floor in FLOORS[package] for folder in floor.split(", ")}


def test_a_question_has_one_name(repository):
    """Whoever changes `chance` opens the two folders of that name. Only `explore` and `new` have no engine of their
    own."""
    answered, worded = (
        {path.name for path in (repository / root).iterdir() if (path / "__init__.py").is_file()}
        for root in ("checker/quorate/analyses", "reports/quorate_reports/commands")
    )
    assert worded - answered == {"explore", "new"}
    assert answered <= worded


def test_a_test_lies_where_its_source_does(repository):
    """Whoever changes a folder runs the tests in the folder of the same name."""
    own = {"conformance", "models", "packaging", "project", "released", "robustness"}
    folders = {path.parent.relative_to(repository / "tests") for path in (repository / "tests").rglob("test_*.py")}
    mirrored = {folder for folder in folders if folder.parts[0] not in own}
    assert len(mirrored) > 20
    assert [
        f"tests/{folder}"
        for folder in sorted(mirrored)
        if not (repository / folder.parts[0] / ROOTS.get(folder.parts[0], "") / Path(*folder.parts[1:])).is_dir()
    ] == []


@pytest.mark.slow
def test_kept_code_is_not_used_when_what_it_was_made_by_has_changed(repository):
    """The order of values is that of `quorate.language`. Machine code that was kept did not depend on that package, so
    a mistake that was mended there would have stayed in the caches of users."""
    imports = modules_imported(repository)
    makers = {}
    for path in (repository / "checker/quorate").rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_bytes())):
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "emitter_digest":
                module = ".".join(path.relative_to(repository / "checker").with_suffix("").parts)
                makers[module] = {*EMITTERS, *(ast.literal_eval(argument) for argument in node.args)}
    assert makers.keys() >= {name for name in imports if "quorate.codegen.llvm.jit" in imports[name]} - {
        "quorate.codegen.llvm.lookup_tables"  # it has the name of a function from there
    }
    for maker, folders in makers.items():
        needed, todo = {maker}, [maker]
        while todo:
            more = imports[todo.pop()] - needed
            needed |= more
            todo += more
        covered = tuple(f"quorate.{folder.replace('/', '.')}." for folder in folders)
        assert [name for name in sorted(needed) if name.count(".") > 1 and not name.startswith(covered)] == []


def test_a_cycle_is_found():
    assert list(cycles({"a": {"b"}, "b": {"c"}, "c": {"b"}, "d": {"a", "d"}})) == [["b", "c"], ["d"]]


@pytest.mark.slow
def test_every_import_is_of_a_declared_dependency(repository):
    assert undeclared(repository) == set()


def test_each_source_root_holds_its_package_and_nothing_else_python_sees(repository):
    for root, package in ROOTS.items():
        children = {path.name for path in (repository / root).iterdir() if path.is_dir() or path.suffix == ".py"}
        assert children - {"__pycache__"} == {package}, root


@pytest.fixture
def tree(tmp_path):
    """A checkout with four empty packages."""
    for root, package in ROOTS.items():
        (tmp_path / root / package).mkdir(parents=True)
        (tmp_path / root / package / "__init__.py").touch()
    (tmp_path / "pyproject.toml").write_text('[project]\ndependencies = ["llvmlite>=0.50"]\n')
    return tmp_path


def plant(tree: Path, path: str, text: str) -> None:
    (tree / path).parent.mkdir(parents=True, exist_ok=True)
    (tree / path).write_text(text)


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("checker/quorate/bad.py", "import quorate_models"),
        ("checker/quorate/bad.py", "from quorate_models import paxos"),
        ("checker/quorate/bad.py", "from quorate_reports.cli.main import main"),
        ("checker/quorate/__init__.py", "import quorate_invariants.raft as raft"),
        ("checker/quorate/bad.py", "def late():\n    import quorate_models.raft"),
        ("checker/quorate/bad.py", "import importlib\nimportlib.import_module('quorate_models.raft')"),
        ("checker/quorate/bad.py", "from importlib import import_module\nimport_module('quorate_models')"),
        ("checker/quorate/bad.py", "__import__('quorate_models')"),
        ("invariants/quorate_invariants/bad.py", "from quorate_models.raft import Raft"),
        ("invariants/quorate_invariants/bad.py", "import quorate_reports"),
        ("models/quorate_models/bad.py", "import quorate_reports"),
        ("reports/quorate_reports/bad.py", "from quorate_models.raft import Raft"),
        ("reports/quorate_reports/bad.py", "import quorate_invariants"),
        ("checker/quorate/search/bad.py", "import z3"),
        ("checker/quorate/prover.py", "import z3"),
        ("reports/quorate_reports/bad.py", "from z3 import Solver"),
        ("checker/quorate/compiler/bad.py", "if TYPE_CHECKING:\n    from llvmlite import ir"),
        ("checker/quorate/search/bad.py", "import os, llvmlite.ir"),
        ("checker/quorate/smt/bad.py", "import numba"),
        ("checker/quorate/search/bad.py", "from quorate.analyses.check.check import check"),
        ("checker/quorate/execution/bad.py", "from quorate.smt import terms"),
        ("checker/quorate/data/bad.py", "if TYPE_CHECKING:\n    from quorate.language.model import Model"),
        ("checker/quorate/compiler/bad.py", "import quorate"),
        ("reports/quorate_reports/text/bad.py", "from quorate_reports.renderer import draw"),
    ],
)
def test_a_planted_violation_is_caught(tree, path, text):
    plant(tree, path, text)
    [line] = violations(tree)
    assert line.startswith(f"{path}:")


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("models/quorate_models/good.py", "from quorate_invariants.raft import election_safety"),
        ("models/quorate_models/good.py", "from quorate import Model"),
        ("invariants/quorate_invariants/good.py", "from quorate import invariant"),
        ("reports/quorate_reports/good.py", "from quorate.data.verdict import Verdict"),
        ("checker/quorate/smt/good.py", "import z3"),
        ("checker/quorate/smt.py", "import z3"),
        ("checker/quorate/codegen/deep/good.py", "from llvmlite import binding, ir"),
        ("checker/quorate/search/__init__.py", "import numba"),
        ("checker/quorate/search/good.py", "from . import store\nfrom .store import Store"),
        ("checker/quorate/good.py", "import quorate_models_of_someone_else"),
    ],
)
def test_what_is_allowed_is_not_caught(tree, path, text):
    plant(tree, path, text)
    assert violations(tree) == []


def test_a_missing_package_is_no_success(tree):
    (tree / "reports/quorate_reports/__init__.py").unlink()
    with pytest.raises(AssertionError, match="quorate_reports"):
        violations(tree)


def test_an_undeclared_dependency_is_caught(tree):
    plant(
        tree,
        "checker/quorate/codegen/emit.py",
        "import llvmlite.ir\nimport os\nimport hypothesis, not_to_be_found",
    )
    assert undeclared(tree) == {"hypothesis", "not_to_be_found"}


def test_a_star_import_loads_no_engine():
    """`from quorate import *`, which stands above many a model, once took half a second, for z3 and Hypothesis."""
    heavy = {"z3", "numpy", "hypothesis", "llvmlite", "pytest", "asyncio", "multiprocessing"}
    code = f"from quorate import *; import sys; print(Model.__name__, *{heavy} & set(sys.modules))"
    done = subprocess.run([sys.executable, "-c", code], check=True, capture_output=True, text=True)
    assert done.stdout.split() == ["Model"]
