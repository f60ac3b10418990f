"""Generator of the tables in models/README.md and invariants/README.md (`make docs`)."""

from __future__ import annotations

import inspect
import os
from collections.abc import Iterable
from pathlib import Path

import quorate_models.raft
from quorate.analyses.suite.shipped import read_shipped_suite, shipped_suite_file
from quorate.language.loading.finder import find_model
from quorate.language.properties.base import Property
from quorate_reports.cli.catalog import model_kinds

ROOT = Path(__file__).resolve().parents[1]
COLUMNS = {"models": ("model", "suite"), "invariants": ("properties", "lemmas")}


def readme_text(folder: str) -> str:
    """Return the README of `models` or `invariants`, with a current table at its end."""
    header = f"| protocol | {' | '.join(COLUMNS[folder])} |\n|---|---|---|\n"
    rows = []
    for name in model_kinds():
        sources = _sources(name)
        cells = (_links(sources[column], ROOT / folder) for column in COLUMNS[folder])
        rows.append(f"| `{name}` | {' | '.join(cells)} |\n")
    introduction = (ROOT / folder / "README.md").read_text(encoding="utf-8").partition(header)[0]
    return introduction + header + "".join(rows)


def _sources(name: str) -> dict[str, list[Path]]:
    checked = dict.fromkeys(find_model(check.spec) for check in read_shipped_suite(name).checks)
    models = [find_model(name), *(model for model in checked if model.expected is None)]
    # A subclass of the same name only adds what a proof needs.
    protocol = [base for base in models[0].__mro__ if base.__name__ == models[0].__name__][-1]
    return {
        # The package of `raft` gives the order in which to read its layers.
        "model": [Path(inspect.getfile(quorate_models.raft if name == "raft" else protocol))],
        "suite": [Path(str(shipped_suite_file(name)))],
        "properties": _files_of(prop for model in models for prop in model._meta.model_properties()),
        "lemmas": _files_of(lemma for model in models for lemma in model._meta.model_lemmas()),
    }


def _files_of(properties: Iterable[Property]) -> list[Path]:
    paths = (Path(inspect.getfile(condition)) for prop in properties for condition in prop.functions)
    # The conditions that a template generates are in the checker, or in no file.
    return [path for path in dict.fromkeys(paths) if any(path.is_relative_to(ROOT / folder) for folder in COLUMNS)]


def _links(paths: list[Path], start: Path) -> str:
    return ", ".join(f"[`{path.name}`]({Path(os.path.relpath(path, start)).as_posix()})" for path in paths) or "–"


if __name__ == "__main__":
    for package in COLUMNS:
        (ROOT / package / "README.md").write_text(readme_text(package), encoding="utf-8")
