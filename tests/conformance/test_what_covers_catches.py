"""Programs with a small mistake each, and how many of them the tests that `covers` makes catch.

The programs are mutants of a model, run step by step, and the tests are of the model itself.
"""

import importlib.util
import sys

import pytest

from quorate import Adapter, covers
from quorate.analyses.mutation.mutants import mutants
from quorate.data.trace_values import plain
from quorate.language.state import data_of
from quorate_models.two_phase_commit import TwoPhaseCommit


def program_of(model, broken):
    """An adapter for a program that does what another model does, and shows all its state."""

    class Program(Adapter):
        def __init__(self):
            self.at = broken.initial_states()[0]

        def state(self):
            return self.at.to_data()

    def taking(name):
        def take(self, **arguments):
            for step in broken.transitions(self.at, only=name):
                same = {key: plain(data_of(value)) for key, value in step.arguments.items()} == arguments
                if step.state is not None and same:
                    self.at = step.state
                    return
            raise RuntimeError("the program refuses")

        return take

    Program.model = model
    for action in model.actions:
        setattr(Program, action.name, taking(action.name))
    return Program


def is_caught(adapter):
    test = covers(adapter)
    for case in test.pytestmark[0].args[1]:
        try:
            test(*case.values)
        except pytest.skip.Exception:
            continue
        except Exception:  # noqa: BLE001 - any failure is a catch
            return True
    return False


def caught(kind, folder, **parameters):
    """Of the mutants of a model that load: how many are caught, and those that are not."""
    count, left = 0, []
    for number, mutant in enumerate(mutants(kind)):
        path = folder / f"mutant_{number}.py"
        path.write_text(mutant.source())
        spec = importlib.util.spec_from_file_location(path.stem, path)
        module = sys.modules[path.stem] = importlib.util.module_from_spec(spec)
        try:
            spec.loader.exec_module(module)
            broken = getattr(module, kind.__name__)(**parameters)
            broken.initial_states()
        except Exception:  # noqa: BLE001 - it is no program
            continue
        finally:
            del sys.modules[path.stem]
        if is_caught(program_of(kind(**parameters), broken)):
            count += 1
        else:
            left.append((mutant.method, mutant.operator))
    return count, left


@pytest.mark.slow
def test_of_31_broken_job_queues_28_are_caught(module, tmp_path):
    """The others charge again, and the idempotency key sees to it that nobody notices: they are right."""
    count, left = caught(module("lease_queue").JobQueue, tmp_path)
    assert (count, len(left)) == (28, 3)
    assert {method for method, _ in left} == {"charge_customer"}


@pytest.mark.full
def test_all_22_broken_two_phase_commits_are_caught(tmp_path):
    assert caught(TwoPhaseCommit, tmp_path, resource_managers=3) == (22, [])
