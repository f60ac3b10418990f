"""Measures the mutation scores of the shipped models: `python benchmarks/mutation.py [MODEL …]`, as Markdown.

`benchmarks/mutation-scores.md` is the output for all models. Each model is tested on a sample of mutants spread over
its source, at the parameters in its `survivors/` file or else its defaults. That file also explains the instructive
survivors. `quorate mutate MODEL` tests every mutant.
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
# Mutation scores of the shipped models

[Mutation testing](../docs/how-to/mutation-testing.md) makes small changes to a model and checks whether its properties
detect them. The score is the share of valid, non-equivalent mutants that are killed, in a sample of at most 15 mutants
per model.

The shipped models state the properties from their papers and do not specify every step. A surviving mutant can be
another correct protocol, or a bug that needs larger bounds. A score below 100 % therefore does not imply a defect.

The files in `survivors/` explain instructive survivors, with model-written arguments that are not proofs.
For `raft`, `paxos` and `gossip`, they list the survivors of a run of all mutants against the shipped suites.

`python benchmarks/mutation.py` prints this page. The hardware was not recorded.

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
    """Print the page."""
    print(HEAD, flush=True)
    for name in names:
        known = known_of(name)
        print(row(judged(name, known), known), flush=True)


if __name__ == "__main__":
    main(sys.argv[1:] or list(installed_model_names()))
