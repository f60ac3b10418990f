"""The model checker works without its extensions, and the tables through which they attach are correct."""

import ast
import os
import re
import shutil
import subprocess
import sys

import pytest

from quorate import extension_table as checker_table
from quorate.data.errors import Exit
from quorate.extension_table import load_hook
from quorate_reports import extension_table as reports_table

pytestmark = pytest.mark.never_demoted


@pytest.fixture(scope="module")
def core(repository, tmp_path_factory):
    """A function that runs Python in a copy of the checker and the reports, with both `extensions` folders deleted."""
    folder = tmp_path_factory.mktemp("core")
    for package in (repository / "checker/quorate", repository / "reports/quorate_reports"):
        # The copy keeps modification times, so the cached bytecode stays valid.
        shutil.copytree(package, folder / "lib" / package.name, ignore=shutil.ignore_patterns("extensions"))

    def python(*words):
        environment = {**os.environ, "PYTHONPATH": str(folder / "lib")}
        return subprocess.run([sys.executable, *words], cwd=folder, env=environment, capture_output=True, text=True)

    return python


def test_the_core_checks_and_prints_the_starter_model(core):
    assert core("-m", "quorate", "new", "jobs.py").returncode == 0
    checked = core("-m", "quorate", "check", "jobs.py", "--no-z3")
    assert checked.returncode == Exit.SAFETY, checked.stderr
    printed = core("-c", "import jobs, quorate; print(quorate.check(jobs.JobQueue, z3_time=0))")
    assert "charged_once" in printed.stdout, printed.stderr


@pytest.mark.slow_after_first
@pytest.mark.parametrize("protocol", ["lock-server", "gossip"])
def test_the_core_runs_a_suite_with_its_proof(core, protocol):
    done = core("-m", "quorate", "test", protocol)
    assert done.returncode == Exit.HOLDS, done.stdout + done.stderr


def test_a_command_of_a_missing_extension_is_a_usage_error(core):
    """This test also shows that the other tests run the copy, and not the installed package."""
    done = core("-m", "quorate", "mend", "jobs.py")
    assert done.returncode == Exit.USAGE
    assert "lacks its extensions" in done.stderr


@pytest.mark.slow
def test_the_pytest_plugin_loads_without_extensions(core):
    done = core("-m", "pytest", "--help")
    assert "--quorate-big" in done.stdout, done.stderr
    assert "--quorate-seed" not in done.stdout


def test_every_hook_can_be_loaded():
    values = [
        value for table in (checker_table, reports_table) for name, value in vars(table).items() if name.isupper()
    ]
    hooks = [value for value in values if isinstance(value, str)]
    hooks += [*checker_table.DIAGNOSTICS.values(), *checker_table.BACK_ENDS.values(), *reports_table.PYTEST_PLUGINS]
    hooks += reports_table.RENDERERS
    hooks += [f"{module}:{name}" for module in reports_table.RENDERERS.values() for name in ("line", "text", "html")]
    assert len(hooks) > 10
    assert all(map(load_hook, hooks))


def test_a_missing_module_inside_an_extension_is_not_disguised():
    with pytest.raises(ModuleNotFoundError):
        load_hook("quorate.extensions.database.misspelled")


def private_names(path):
    """Return the private names that a module uses as attributes or in strings, and those that it defines."""
    used, defined = set(), set()
    for node in ast.walk(ast.parse(path.read_bytes())):
        match node:
            case ast.FunctionDef(name) | ast.Name(name, ast.Store()) | ast.Attribute(_, name, ast.Store()):
                defined.add(name)
            case ast.Call(ast.Name("declare" | "setattr"), [_, ast.Constant(str(name)), *_]):
                defined.add(name)
            case ast.Call(ast.Attribute(_, "declare" | "method"), [ast.Constant(str(name)), *_]):
                defined.add(name)
            case ast.Attribute(_, name) | ast.Constant(str(name)):
                used.add(name)
    return [{name for name in names if re.fullmatch(r"_[A-Za-z]\w*", name)} for names in (used, defined)]


@pytest.mark.slow
def test_one_core_module_reads_the_members_that_the_database_generates(repository):
    """Regression: fault injection looked up `_end_session` by name."""
    database = repository / "checker/quorate/extensions/database"
    generated = {name for path in database.rglob("*.py") for name in private_names(path)[1]}
    own, uses = set(), {}
    for path in (*repository.glob("checker/quorate/**/*.py"), *repository.glob("reports/quorate_reports/**/*.py")):
        is_core = "extensions" not in path.relative_to(repository).parts
        if is_core and generated.intersection(re.findall(r"\b_\w+", path.read_text(encoding="utf-8"))):
            uses[path], defined = private_names(path)
            own |= defined
    assert {"_end_session", "_rollback", "_Client", "_made_steps", "_doing"} <= generated - own
    readers = {path.name: names for path, used in uses.items() if (names := used & generated - own)}
    assert list(readers) == ["generated_steps.py"], readers
