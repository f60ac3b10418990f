"""The mutation score of the tests that `covers` generates.

The tests are generated from a model, and each program under test is a mutant of that model, run step by step.
"""

import importlib.util
import sys

import pytest

from quorate import Adapter, covers
from quorate.analyses.mutation.mutants import generate_mutants
from quorate.data.trace_values import to_python
from quorate.language.state import value_to_data
from quorate_models.two_phase_commit import TwoPhaseCommit


def program_of(model, broken):
    """Return an adapter for `model` whose program behaves like `broken` and exposes its full state."""

    class Program(Adapter):
        def __init__(self):
            self.at = broken.initial_states()[0]

        def state(self):
            return self.at.to_data()

    def taking(name):
        def take(self, **arguments):
            for step in broken._interpreter.transitions(self.at, only=name):
                same = {key: to_python(value_to_data(value)) for key, value in step.arguments.items()} == arguments
                if step.state is not None and same:
                    self.at = step.state
                    return
            raise RuntimeError("the program refuses")

        return take

    Program.model = model
    for action in model._meta.actions:
        setattr(Program, action.name, taking(action.name))
    return Program


def is_caught(adapter):
    test = covers(adapter)
    for case in test.pytestmark[0].args[1]:
        try:
            test(*case.values)
        except pytest.skip.Exception:
            continue
        except Exception:  # noqa: BLE001 - any failure kills the mutant
            return True
    return False


def caught(kind, folder, **parameters):
    """Return the number of killed mutants and a list of the survivors, skipping mutants that do not load."""
    count, survivors = 0, []
    for number, mutant in enumerate(generate_mutants(kind)):
        path = folder / f"mutant_{number}.py"
        path.write_text(mutant.after())
        spec = importlib.util.spec_from_file_location(path.stem, path)
        module = sys.modules[path.stem] = importlib.util.module_from_spec(spec)
        try:
            spec.loader.exec_module(module)
            broken = getattr(module, kind.__name__)(**parameters)
            broken.initial_states()
        except Exception:  # noqa: BLE001 - the mutant does not load
            continue
        finally:
            del sys.modules[path.stem]
        if is_caught(program_of(kind(**parameters), broken)):
            count += 1
        else:
            survivors.append((mutant.method, mutant.operator))
    return count, survivors


@pytest.mark.slow
def test_covers_kills_28_of_31_job_queue_mutants(module, tmp_path):
    """The three survivors are correct: they charge again, but the idempotency key makes that unobservable."""
    killed, survivors = caught(module("lease_queue").JobQueue, tmp_path)
    assert (killed, len(survivors)) == (28, 3)
    assert {method for method, _ in survivors} == {"charge_customer"}


@pytest.mark.full
def test_covers_kills_all_22_two_phase_commit_mutants(tmp_path):
    assert caught(TwoPhaseCommit, tmp_path, resource_managers=3) == (22, [])
