"""No step differs from plain Python silently, however the code gives an object a second name and changes it.

Version 1.3.0 lost writes and read stale locals without a warning. The expected values come from a plain class with the
same methods.
"""

import dataclasses
import itertools
import random
import runpy
from collections import Counter

import pytest
from aliasing_programs import VARIABLES, model_source, plain_source, programs

from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import ModelCompiler
from quorate.execution.plain_python import in_plain_python
from quorate.language.loading.finder import find_model
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions

pytestmark = pytest.mark.never_sampled

BATCH = 40
ARGUMENTS = [{"i": i, "j": j} for i, j in itertools.product(range(2), repeat=2)]
FAILS = "fails"


def as_data(item):
    """Convert an object to the form that `State.to_data` gives its value."""
    if dataclasses.is_dataclass(item) or hasattr(item, "_fields"):
        return {
            name: as_data(part) for name, part in (vars(item) if hasattr(item, "__dict__") else item._asdict()).items()
        }
    if isinstance(item, set | frozenset):
        return {"#set": sorted(item)}
    if isinstance(item, dict):
        return {"#map": [[key, as_data(part)] for key, part in sorted(item.items())]}
    return list(map(as_data, item)) if isinstance(item, list) else item


def python_outcome(cls, name, arguments):
    instance = cls()
    try:
        getattr(instance, name)(**arguments)
    except Exception:  # noqa: BLE001 - any error ends the step
        return FAILS
    return {variable: as_data(getattr(instance, variable)) for variable in ("which", *VARIABLES)}


def valid_programs(folder, bodies):
    """Return the programs in which Python raises no error, and stays within the types."""
    (folder / "plain.py").write_text(plain_source(bodies))
    cls = runpy.run_path(str(folder / "plain.py"))["Programs"]
    interpreter = load(folder / "types.py", [])._interpreter

    def is_valid(outcome):
        try:
            return outcome is not FAILS and interpreter.state_from_data(outcome | {"which": 0})
        except Exception:  # noqa: BLE001 - a value is out of range
            return False

    names = (f"step_{number}" for number in range(len(bodies)))
    pairs = zip(names, bodies, strict=True)
    return [body for name, body in pairs if all(is_valid(python_outcome(cls, name, chosen)) for chosen in ARGUMENTS)]


@pytest.fixture(autouse=True)
def _single_steps(monkeypatch):
    """Each program is one step from the initial state, so an object that it leaves shared cannot matter."""
    for module in ("compiler.compile", "language.objects.interpreted"):
        monkeypatch.setattr(f"quorate.{module}.sharing_errors", lambda model: [])


def load(path, bodies):
    path.write_text(model_source(bodies))
    return find_model(f"{path}:Programs")()


def refused_actions(model):
    compiler = ModelCompiler(model)
    compiler.object_warnings()
    return {name for name, errors in compiler._shared.refused_actions.items() if not all(e.is_limit for e in errors)}


def outcomes(model, name):
    [start] = model._interpreter.initial_states()
    steps = model._interpreter.transitions(start, only=name)
    return [FAILS if step.state is None else step.state.to_data() for step in steps]


def compiled_successors(build):
    """Return the successors that the search's kernel gives the initial state, or None if a step fails."""
    options = SearchOptions(Limits(max_depth=2), lambda: False, threads=1)
    with Exploration(build, (), options, may_interpret=True) as run:
        run.run()
        states = (run.search.store.state(number) for number in range(1, run.search.store.count))
        decoded = [run.kernel.codec.decode(words, build.model._meta.variables) for words in states]
        return None if run.search.stats.violations else set(decoded)


def compare(folder, bodies, *, runs_kernel):
    """Return how many programs have each outcome. Fail for one that differs from Python."""
    folder.mkdir()
    bodies = valid_programs(folder, bodies)
    refused = refused_actions(load(folder / "all.py", bodies))
    bodies = [body for number, body in enumerate(bodies) if f"step_{number}" not in refused]
    model = load(folder / "accepted.py", bodies)
    (folder / "plain.py").write_text(plain_source(bodies))
    cls = runpy.run_path(str(folder / "plain.py"))["Programs"]
    build = ModelBuild(model)
    build.fallback()
    findings = model._object_findings
    counts = Counter(refused=len(refused))
    for number, body in enumerate(bodies):
        name = f"step_{number}"
        expected = [python_outcome(cls, name, chosen) for chosen in ARGUMENTS]
        assert outcomes(in_plain_python(model), name) == expected, f"the recheck differs in\n{body}"
        assert outcomes(model, name) == expected, f"silently wrong:\n{body}"
        counts["interpreted" if findings.on_objects[name] else "compiled"] += 1
    if runs_kernel and (successors := compiled_successors(build)) is not None:
        [start] = model._interpreter.initial_states()
        assert successors == {step.state for step in model._interpreter.successors(start)}
        counts["kernels"] += 1
    return counts


def shuffled_programs():
    bodies = programs()
    random.Random(0).shuffle(bodies)
    return bodies


@pytest.mark.parametrize(
    "part",
    [
        pytest.param(slice(BATCH), id="first"),
        pytest.param(slice(BATCH, 16 * BATCH), id="sample", marks=pytest.mark.slow),
        *(pytest.param(slice(16 * BATCH + k, None, 8), id=f"rest{k}", marks=pytest.mark.full) for k in range(8)),
    ],
)
def test_no_program_is_silently_wrong(tmp_path, part):
    bodies = shuffled_programs()[part]
    counts = Counter()
    for number, first in enumerate(range(0, len(bodies), BATCH)):
        counts += compare(tmp_path / str(number), bodies[first : first + BATCH], runs_kernel=number % 4 == 0)
    assert min(counts["compiled"], counts["interpreted"]) > 0
    if len(bodies) > BATCH:
        assert counts["kernels"] > 0
        assert counts["refused"] <= 0.02 * (counts["compiled"] + counts["interpreted"])
