"""Measures the mutation scores of the shipped models: `python benchmarks/mutation.py [MODEL …]`, as Markdown.

Each model is tested on a sample of mutants spread over its source, at the parameters in its `survivors/` file or else
its defaults. That file also explains the instructive survivors. `quorate mutate MODEL` tests every mutant.
"""

from __future__ import annotations

import sys
from pathlib import Path

from quorate.analyses.mutation.checks import CheckSetup
from quorate.analyses.mutation.mutation_testing import MutationScore, run_mutation_tests
from quorate.host.processes import default_workers
from quorate.language.loading.finder import find_model, installed_model_names
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate_reports.commands.mutation.survivors import AcceptedSurvivors, read_survivors

FATES = ("killed", "survived", "unknown", "equivalent", "invalid")
FOLDER = Path(__file__).parent / "survivors"
HEAD = """\
| model | score | mutants | parameters |
|---|---:|---|---|"""
SAMPLE = 15


def known_of(name: str) -> AcceptedSurvivors:
    """Load a model's parameters and its explained survivors."""
    path = FOLDER / f"{name}.toml"
    return read_survivors(path) if path.is_file() else AcceptedSurvivors()


def judged(name: str, known: AcceptedSurvivors) -> MutationScore:
    """Compute one model's mutation score."""
    given = [f"{parameter}={value}" for parameter, value in known.parameters.items()]
    (point,) = parse_parameters(find_model(name), given).points
    return run_mutation_tests(
        CheckSetup(name, point, {}), workers=default_workers(), max_mutants=known.max_mutants or SAMPLE
    )


def row(score: MutationScore, known: AcceptedSurvivors) -> str:
    """Return a model's table row."""
    share = "" if score.kill_ratio is None else f"{100 * score.kill_ratio:.0f} %"
    counts = ", ".join(f"{score.count(fate)} {fate}" for fate in FATES if score.count(fate))
    left_out = f", {score.skipped} not tried" if score.skipped else ""
    given = ", ".join(f"`{parameter}={value}`" for parameter, value in known.parameters.items())
    return f"| `{score.model}` | {share} | {counts}{left_out} | {given} |"


def main(names: list[str]) -> None:
    """Print the table of scores."""
    print(HEAD, flush=True)
    for name in names:
        known = known_of(name)
        print(row(judged(name, known), known), flush=True)


if __name__ == "__main__":
    main(sys.argv[1:] or list(installed_model_names()))
