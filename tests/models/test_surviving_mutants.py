"""The explanations of surviving mutants refer to mutants that still exist."""

from pathlib import Path

import pytest

from quorate.analyses.mutation.mutants import generate_mutants
from quorate.language.loading.finder import find_model, installed_model_names
from quorate_reports.commands.mutation.survivors import mutant_key, read_survivors

ROOT = Path(__file__).parents[2]
FILES = sorted((ROOT / "benchmarks" / "survivors").glob("*.toml"))


@pytest.mark.slow_after_first
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_survivor_reasons_are_current(path):
    survivors = read_survivors(path)
    changes = {mutant_key(mutant) for mutant in generate_mutants(find_model(path.stem))}
    assert [change for change in survivors.reasons if change not in changes] == []


def test_survivor_files_name_shipped_models():
    assert FILES
    assert {path.stem for path in FILES} <= set(installed_model_names())
