"""Import layering: models → invariants → checker, reports → checker, extensions → core, confined libraries."""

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

import quorate

pytestmark = pytest.mark.never_demoted

# Each source root holds one package.
ROOTS = {
    "checker": "quorate",
    "invariants": "quorate_invariants",
    "models": "quorate_models",
    "reports": "quorate_reports",
}

# The other Quorate packages that each package may import.
MAY_IMPORT = {
    "quorate": set(),
    "quorate_invariants": {"quorate"},
    "quorate_models": {"quorate", "quorate_invariants"},
    "quorate_reports": {"quorate"},
}
PACKAGES = (
    "models use invariants and the checker; invariants and reports use the checker; the checker uses none of them"
)

EXTENSIONS = ["database", "conformance", "logs", "probabilistic", "repair", "receipt", "agents", "playground"]
# The layers of a package. A folder may import earlier layers, but not other folders of its own layer. Modules that are
# not listed form the last layer.
FLOORS = {
    "quorate": [
        *("data", "extension_table", "host", "language", "compiler", "codegen, smt, execution", "search", "analyses"),
        "extensions",
    ],
    "quorate.analyses": [
        *("compatibility", "simulate", "diff", "reduce", "disk_search", "cover", "vacuity", "prove", "check"),
        "hunt",
        "suite",
        "show",
        "mutation",
    ],
    "quorate_reports": ["extension_table", "text", "diagrams, formats", "html, cli", "commands", "extensions"],
}
CORE_RULE = "the core reaches an extension only through `extension_table`"
SUITE_RULE = "the checker schedules and judges a suite's checks; the reports call `suite.run` and read its result"
SUITE_INTERFACE = [
    *("run", "result", "checks", "claim", "config", "config_schema", "shipped", "model_facts"),
    *("claims.loss_entries", "baseline.lock_file.COUNT_FIELDS"),
    *("answer.SuiteAnswer", "behavior.BehaviorChange", "vacuity.VacuousInvariant"),
    *("outcome.CheckOutcome", "outcome.RuleDeparture", "outcome.outcome_exit_code", "base_comparison.BaseComparison"),
]
# The only core files that may name a module of an extension. The first lists the public names.
TABLES = {
    "checker/quorate/__init__.py",
    "checker/quorate/extension_table.py",
    "reports/quorate_reports/extension_table.py",
}

# The only packages that may import each library, so that other code neither loads nor requires it.
CONFINED = {
    "z3": ("quorate.smt", "quorate.analyses", "quorate.search.symmetry"),
    "llvmlite": ("quorate.codegen",),
    "scipy": ("quorate.extensions.probabilistic",),
    "mcp": ("quorate_reports.extensions.agents",),
}


@dataclass(frozen=True)
class Import:
    """One import in a Quorate module. `importer` and `imported` are dotted names."""

    importer: str
    imported: str
    place: str
    runs: bool
    """False for an import that only type checkers read, and for a call of `import_module`."""


def imported_names(node: ast.AST, importer_package: str) -> list[str]:
    """Return the dotted names that an import statement, or an import call with a literal name, imports."""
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


def statements(node: ast.AST) -> Iterator[ast.AST]:
    """Yield a node and every statement nested in it."""
    yield node
    for field in ("body", "orelse", "finalbody", "handlers", "cases"):
        for child in getattr(node, field, ()):
            yield from statements(child)


def is_type_checking(test: ast.expr) -> bool:
    return "TYPE_CHECKING" in (getattr(test, "id", None), getattr(test, "attr", None))


@functools.cache
def imports_of(text: bytes, importer_package: str) -> list[tuple[str, int, bool]]:
    """Return (dotted name, line, is a statement outside TYPE_CHECKING) for each import in a module."""
    tree = ast.parse(text)
    # Most nodes are expressions, which matter only if one may be an import call.
    nodes = list(ast.walk(tree) if b"import_module" in text or b"__import__" in text else statements(tree))
    guards = [node for node in nodes if isinstance(node, ast.If) and is_type_checking(node.test)]
    guarded = {id(inner) for guard in guards for child in guard.body for inner in ast.walk(child)}
    return [
        (name, node.lineno, isinstance(node, ast.Import | ast.ImportFrom) and id(node) not in guarded)
        for node in nodes
        for name in imported_names(node, importer_package)
    ]


def all_imports(repository: Path) -> Iterator[Import]:
    """Yield every import in the four packages, including those inside functions and under TYPE_CHECKING.

    Raises AssertionError if a package is missing, so that no test passes vacuously.
    """
    for root, package in ROOTS.items():
        assert (repository / root / package / "__init__.py").is_file(), f"no package {root}/{package}"
        for path in sorted((repository / root).rglob("*.py")):
            parts = list(path.relative_to(repository / root).with_suffix("").parts)
            is_package = parts[-1] == "__init__"
            importer = ".".join(parts[:-1] if is_package else parts)
            importer_package = importer if is_package else ".".join(parts[:-1])
            for name, line, runs in imports_of(path.read_bytes(), importer_package):
                yield Import(importer, name, f"{path.relative_to(repository)}:{line}", runs)


def within(module: str, package: str) -> bool:
    return module == package or module.startswith(f"{package}.")


def extension_of(name: str) -> str | None:
    """Return the extension that defines a module or a public name, "" for the folder of all, or None for the core."""
    package, _, rest = name.partition(".")
    if package == "quorate" and rest in quorate._lazy_exports():
        return extension_of(quorate._lazy_exports()[rest])
    folder, extension, *_ = f"{rest}.".split(".")
    return extension if package in ("quorate", "quorate_reports") and folder == "extensions" else None


def broken_rule(item: Import) -> str | None:
    """Describe the rule that an import breaks, or return None."""
    ours = item.importer.partition(".")[0]
    theirs = item.imported.partition(".")[0]
    if theirs in CONFINED:
        homes = CONFINED[theirs]
        is_home = any(within(item.importer, home) for home in homes)
        return None if is_home else f"only {', '.join(homes)} may import {theirs}"
    if theirs not in ROOTS.values():
        return None
    if theirs != ours and theirs not in MAY_IMPORT[ours]:
        return PACKAGES
    return broken_suite_rule(item) or broken_boundary(item) or broken_layers(item)


def broken_suite_rule(item: Import) -> str | None:
    if not within(item.importer, "quorate_reports"):
        return None
    if within(item.imported, "quorate.analyses.suite"):
        name = item.imported.removeprefix("quorate.analyses.suite.")
        return None if any(within(name, allowed) for allowed in SUITE_INTERFACE) else SUITE_RULE
    is_suite_report = within(item.importer, "quorate_reports.commands.suite")
    is_public_api = item.imported.split(".")[0] == "quorate" and item.imported.count(".") < 2
    is_engine = any(within(item.imported, f"quorate.{part}") for part in ("analyses", "search", "host.pool"))
    return SUITE_RULE if is_suite_report and (is_public_api or is_engine) else None


def broken_boundary(item: Import) -> str | None:
    ours = extension_of(item.importer)
    theirs = extension_of(item.imported)
    # Shipped models are users of Quorate, so they may use the public names of extensions.
    if theirs is None or not item.importer.startswith(("quorate.", "quorate_reports.")):
        is_eager_export = theirs is not None and item.importer in ("quorate", "quorate_reports") and item.runs
        return CORE_RULE if is_eager_export else None
    if ours is None:
        return CORE_RULE
    if ours == theirs or (ours in EXTENSIONS and theirs in EXTENSIONS[: EXTENSIONS.index(ours)]):
        return None
    return f"an extension imports only those before it: {', '.join(EXTENSIONS)}"


def broken_layers(item: Import) -> str | None:
    for package, floors in FLOORS.items():
        if not (within(item.importer, package) and within(item.imported, package)):
            continue
        height = {folder: number for number, floor in enumerate(floors) for folder in floor.split(", ")}
        ours, theirs = (f"{name}.".removeprefix(f"{package}.").split(".")[0] for name in (item.importer, item.imported))
        our_layer = height.get(ours, len(floors))
        their_layer = height.get(theirs, len(floors))
        if not (our_layer > their_layer or ours == theirs or our_layer == their_layer == len(floors)):
            return f"in {package} a folder imports only those before it: {'; '.join(floors)}"
    return None


def violations(repository: Path) -> list[str]:
    """Return a `place: importer imports imported: rule` line for each import that breaks a rule."""
    imports = [(item, broken_rule(item)) for item in all_imports(repository)]
    return [f"{item.place}: {item.importer} imports {item.imported}: {rule}" for item, rule in imports if rule]


def modules_imported(repository: Path, *, for_types: bool = False) -> dict[str, set[str]]:
    """Return the import graph of Quorate's modules. `for_types` adds type-checking and dynamic imports."""
    paths = {
        ".".join(path.relative_to(repository / root).with_suffix("").parts).removesuffix(".__init__"): path
        for root in ROOTS
        for path in (repository / root).rglob("*.py")
    }
    graph = {}
    for name, path in paths.items():
        package = name if path.stem == "__init__" else name.rpartition(".")[0]
        modules = [module for module, _, runs in imports_of(path.read_bytes(), package) if runs or for_types]
        named = {module if module in paths else module.rpartition(".")[0] for module in modules}
        graph[name] = named & paths.keys() - {name}
    return graph


def cycles(imports: dict[str, set[str]]) -> Iterator[list[str]]:
    """Yield each strongly connected component that contains a cycle, as a sorted list."""
    reached = {}
    for start in imports:
        seen, todo = set(), [start]
        while todo:
            for module in imports[todo.pop()] - seen:
                seen.add(module)
                todo.append(module)
        reached[start] = seen
    components = {
        frozenset({two for two in reached[one] if one in reached[two]}) for one in imports if one in reached[one]
    }
    yield from sorted(map(sorted, components))


def canonical(distribution: str) -> str:
    """Normalize a distribution name as package indexes do (PEP 503)."""
    return re.sub(r"[-_.]+", "-", distribution).lower()


def undeclared(repository: Path) -> set[str]:
    """Return the imported top-level modules that no declared dependency provides."""
    project = tomllib.loads((repository / "pyproject.toml").read_text())["project"]
    # A dependency of a single command is an extra named after it; `dev` is for development only.
    extras = [wanted for name, wanted in project.get("optional-dependencies", {}).items() if name != "dev"]
    needed = itertools.chain(project["dependencies"], *extras)
    declared = {canonical(re.match(r"[\w.-]+", requirement)[0]) for requirement in needed}
    known = {*sys.stdlib_module_names, *ROOTS.values()}
    third_party = {item.imported.split(".")[0] for item in all_imports(repository)} - known
    providers = packages_distributions()
    return {name for name in third_party if not declared & {canonical(p) for p in providers.get(name, [name])}}


def test_imports_respect_layering(repository):
    assert violations(repository) == []


def test_only_the_tables_name_modules_of_extensions(repository):
    """A module path in a string is an import that the other tests cannot see."""
    core = [path for root in ("checker", "reports") for path in (repository / root).rglob("*.py")]
    sources = {path.relative_to(repository): path.read_bytes() for path in core}
    mention = re.compile(rb"""["'.]extensions\.\w""")
    naming = {
        path.as_posix()
        for path, text in sources.items()
        if path.parts[2] != "extensions" and b"extensions." in text and mention.search(text)
    }
    assert naming == TABLES


def between_folders(imports: dict[str, set[str]], package: str) -> dict[str, set[str]]:
    """Collapse the import graph to the direct subpackages and modules of `package`."""
    graph: dict[str, set[str]] = {}
    inside = {name: name.removeprefix(f"{package}.").split(".")[0] for name in imports if within(name, package)}
    for module, folder in inside.items():
        if module != package:
            graph.setdefault(folder, set()).update(inside[name] for name in imports[module] & inside.keys() - {package})
            graph[folder].discard(folder)
    return graph


def test_no_import_cycles(repository):
    """A module in an import cycle cannot be understood in isolation."""
    imports = modules_imported(repository, for_types=True)
    assert list(cycles(imports)) == []
    packages = {name.rpartition(".")[0] for name in imports} - {""}
    assert {"quorate.analyses", "quorate.search"} <= packages
    assert {
        package: components for package in packages if (components := [*cycles(between_folders(imports, package))])
    } == {}


def subpackages(repository: Path, package: str) -> set[str]:
    root = next(root for root, name in ROOTS.items() if within(package, name))
    return {path.parent.name for path in (repository / root).joinpath(*package.split(".")).glob("*/__init__.py")}


def layered_names(package: str) -> list[str]:
    return [folder for floor in FLOORS[package] for folder in floor.split(", ")]


def test_every_folder_is_assigned_a_layer(repository):
    for package in FLOORS:
        assert subpackages(repository, package) == set(layered_names(package)) - {"extension_table"}
    extensions = subpackages(repository, "quorate.extensions") | subpackages(repository, "quorate_reports.extensions")
    assert extensions == set(EXTENSIONS)


def test_the_architecture_page_lists_the_enforced_order(repository):
    section = (repository / "docs/architecture.md").read_text(encoding="utf-8").partition("\n## Packages\n")[2]
    listed = re.findall(r"^ +(\w+)(?:/|\.py)", section.partition("\n## ")[0], re.MULTILINE)
    *core, extensions = layered_names("quorate")
    assert listed == [
        *core,
        *layered_names("quorate.analyses"),
        extensions,
        *EXTENSIONS,
        *layered_names("quorate_reports"),
    ]


def test_analysis_and_command_folders_have_matching_names(repository):
    """Only `explore` and `new` have no analysis of their own, and only five shared packages have no command."""
    analyses, commands = (
        {path.name for path in (repository / root).iterdir() if (path / "__init__.py").is_file()}
        for root in ("checker/quorate/analyses", "reports/quorate_reports/commands")
    )
    assert commands - analyses == {"explore", "new"}
    assert analyses - commands == {"compatibility", "cover", "reduce", "hunt", "vacuity"}


def test_test_folders_mirror_source_folders(repository):
    standalone = {"conformance", "corpus", "etcd", "models", "packaging", "planted"}
    standalone |= {"project", "released", "robustness"}
    folders = {path.parent.relative_to(repository / "tests") for path in (repository / "tests").rglob("test_*.py")}
    mirrored = {folder for folder in folders if folder.parts[0] not in standalone}
    assert len(mirrored) > 20
    assert [
        f"tests/{folder}"
        for folder in sorted(mirrored)
        if not (repository / folder.parts[0] / ROOTS.get(folder.parts[0], "") / Path(*folder.parts[1:])).is_dir()
    ] == []


def test_cycle_finder_detects_cycles():
    assert list(cycles({"a": {"b"}, "b": {"c"}, "c": {"b"}, "d": {"a", "d"}})) == [["b", "c"], ["d"]]


@pytest.mark.slow
def test_every_imported_library_is_declared(repository):
    assert undeclared(repository) == set()


def test_each_source_root_contains_only_its_package(repository):
    for root, package in ROOTS.items():
        children = {path.name for path in (repository / root).iterdir() if path.is_dir() or path.suffix == ".py"}
        assert children - {"__pycache__"} == {package}, root


@pytest.fixture
def tree(tmp_path):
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
        ("reports/quorate_reports/bad.py", "from quorate.analyses.suite.scheduler import run_checks"),
        ("reports/quorate_reports/bad.py", "from quorate.analyses.suite.runner import run_check"),
        ("reports/quorate_reports/bad.py", "from quorate.analyses.suite.answer import decide_answer"),
        ("reports/quorate_reports/bad.py", "from quorate.analyses.suite import outcome"),
        ("reports/quorate_reports/commands/suite/bad.py", "from quorate import check"),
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
        ("checker/quorate/smt/bad.py", "import scipy"),
        ("checker/quorate/search/bad.py", "from quorate.analyses.check.check import check"),
        ("checker/quorate/execution/bad.py", "from quorate.smt import terms"),
        ("checker/quorate/data/bad.py", "if TYPE_CHECKING:\n    from quorate.language.model import Model"),
        ("checker/quorate/compiler/bad.py", "import quorate"),
        ("reports/quorate_reports/text/bad.py", "from quorate_reports.renderer import draw"),
        ("checker/quorate/search/bad.py", "from quorate.extensions.database.build import build_database"),
        ("checker/quorate/search/bad.py", "try:\n    pass\nexcept OSError:\n    from quorate import extensions"),
        ("checker/quorate/bad.py", "if TYPE_CHECKING:\n    from quorate.extensions.repair.results import Mend"),
        ("checker/quorate/__init__.py", "from quorate.extensions.repair.repair import mend"),
        ("checker/quorate/__init__.py", "if TYPE_CHECKING:\n    pass\nelse:\n    import quorate.extensions.logs"),
        ("reports/quorate_reports/bad.py", "from quorate_reports.extensions.repair import text"),
        ("reports/quorate_reports/commands/bad.py", "from quorate.extensions.repair.repair import mend"),
        ("reports/quorate_reports/commands/bad.py", "from quorate import mend"),
        ("checker/quorate/extensions/database/bad.py", "from quorate.extensions.repair import edits"),
        ("checker/quorate/analyses/prove/bad.py", "from quorate.analyses.check.check import check"),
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
        ("checker/quorate/codegen/__init__.py", "import llvmlite"),
        ("checker/quorate/search/good.py", "from . import store\nfrom .store import Store"),
        ("checker/quorate/good.py", "import quorate_models_of_someone_else"),
        ("checker/quorate/__init__.py", "if TYPE_CHECKING:\n    from quorate.extensions.repair.repair import mend"),
        ("checker/quorate/extensions/repair/good.py", "from quorate.extensions.database import build"),
        ("models/quorate_models/good.py", "from quorate import transaction"),
    ],
)
def test_allowed_import_is_not_reported(tree, path, text):
    plant(tree, path, text)
    assert violations(tree) == []


def test_missing_package_fails_the_layering_check(tree):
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
    """Regression: `from quorate import *` was slow, because it loaded z3 and Hypothesis."""
    heavy = {"z3", "numpy", "hypothesis", "llvmlite", "pytest", "asyncio", "multiprocessing"}
    code = f"from quorate import *; import sys; print(Model.__name__, *{heavy} & set(sys.modules))"
    done = subprocess.run([sys.executable, "-c", code], check=True, capture_output=True, text=True)
    assert done.stdout.split() == ["Model"]
