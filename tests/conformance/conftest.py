"""Fixtures that load the helper modules of the conformance tests: model generators and oracles."""

import importlib.util
import sys
from pathlib import Path

import pytest

from quorate.language.runtime.interpreter import Interpreter


def module(name):
    """Import a module of this folder under its bare name, since test folders are not packages."""
    spec = importlib.util.spec_from_file_location(name, Path(__file__).with_name(f"{name}.py"))
    loaded = importlib.util.module_from_spec(spec)
    sys.modules[name] = loaded
    spec.loader.exec_module(loaded)
    return loaded


@pytest.fixture(scope="module", autouse=True)
def bounds_checks_in_random_tests(request):
    """Add bounds checks in the modules that import a source of random cases. The others test the unmodified code."""
    is_random = not {"given", "random", "Random"}.isdisjoint(vars(request.module))
    # The checks need LLVM, which the browser lacks.
    if not is_random or sys.platform == "emscripten":
        yield
        return
    from checked_builder import checking_bounds

    with checking_bounds():
        yield


@pytest.fixture(params=["compiled", "interpreted"])
def picks(request, monkeypatch):
    """Run a test with compiled picks, and again with all picks left to CPython."""
    if request.param == "interpreted":
        monkeypatch.setattr("quorate.compiler.lowering.bodies.with_picks_as_arguments", lambda ctx, action: action)
    return request.param


@pytest.fixture(scope="session", name="module")
def module_of_this_folder():
    """Return a function that imports a helper module of this folder."""
    return module


@pytest.fixture(scope="session")
def probe():
    """Load the helpers that compare the compiled kernel with native Python."""
    return module("probe")


@pytest.fixture(scope="session")
def programs():
    """Load the generator of random models."""
    module("phrases")
    module("statements")
    return module("programs")


@pytest.fixture(scope="session")
def sized(programs):
    """Load the generator of random models with size parameters."""
    return module("sized")


@pytest.fixture(scope="session")
def meetings():
    """Load the generator of random parameterized protocols."""
    return module("meetings")


@pytest.fixture(scope="session")
def naive():
    """Load the independent reference interpreter."""
    module("naive_values")
    module("naive_processes")
    module("naive_runs")
    return module("naive")


@pytest.fixture(scope="session")
def everything():
    """Load the generator of random values of every type."""
    return module("everything")


@pytest.fixture(scope="session")
def solved():
    """Load the helpers that compare the SMT encoding with native Python."""
    return module("solved")


@pytest.fixture(scope="session")
def folder(tmp_path_factory):
    """Return a temporary folder for generated model files."""
    return tmp_path_factory.mktemp("models")


@pytest.fixture
def every_optimization(monkeypatch, sweep_eagerly):
    """Lower the size thresholds, so that a small search uses the optimizations of a large one."""
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_STATES_FOR_SMT", 1)
    monkeypatch.setattr("quorate.search.symmetry.reduction.SMT_TIME_FRACTION", float("inf"))
    monkeypatch.setattr("quorate.search.symmetry.reduction.MIN_PERMUTATIONS", 2)
    monkeypatch.setattr("quorate.search.initial_states.MIN_CHOICES_TO_COMPILE", 1)
    monkeypatch.setattr("quorate.codegen.units.MIN_SITES_TO_SPLIT", 0)
    sweep_eagerly()
    monkeypatch.setattr("quorate.analyses.disk_search.results.MIN_TASK_BLOCKS", 1)
    monkeypatch.setattr("quorate.analyses.disk_search.results.TASKS_PER_LEVEL", 3)


@pytest.fixture(scope="module")
def injected_initial_states():
    """Make the search and the recheck start with the transitions in a model's attribute `_injected`, if it has one."""
    declared = Interpreter.initial_transitions

    def initial_transitions(self, *arguments):
        injected = vars(self.model).get("_injected")
        return declared(self, *arguments) if injected is None else iter(injected)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Interpreter, "initial_transitions", initial_transitions)
        yield
