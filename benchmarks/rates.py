"""How far model-written drafts get: they run, compile, keep their symmetry and are proved."""

from __future__ import annotations

import argparse
import json
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from measuring import CORPUS, QUORATE, environment

from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, QuorateError
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits
from quorate.search.options import SearchOptions
from quorate.search.symmetry.permutations import count_permutations, symmetric_node_types
from quorate.search.symmetry.reduction import MIN_PERMUTATIONS, MIN_STATES_TO_REDUCE

PROOF_SECONDS = 180
"""The wall-clock time after which a proof counts as failed."""


def run(*arguments: str, seconds: float | None = None) -> subprocess.CompletedProcess[str]:
    """Run a command with an empty cache, in an empty folder."""
    with tempfile.TemporaryDirectory() as folder:
        env = environment(Path(folder, "cache"))
        return subprocess.run(
            [QUORATE, *arguments], cwd=folder, env=env, capture_output=True, text=True, timeout=seconds, check=False
        )


def load(path: Path) -> ModelBuild:
    return ModelBuild(find_model(str(path))(fixed=True))


def finds_bug(path: Path) -> bool:
    limits = "--max-states", "2M", "--max-time", "60"
    return run("check", str(path), "--no-z3", "--threads", "1", *limits).returncode == Exit.SAFETY


def compiles(path: Path) -> bool:
    try:
        load(path).system()
    except QuorateError:
        return False
    return True


def keeps_symmetry(path: Path) -> bool | None:
    """Return whether a search is reduced as soon as it is large enough, or None if it has no nodes to reduce."""
    if not compiles(path):
        return None
    build = load(path)
    nodes = {node for _, kind in build.system().variables for node in symmetric_node_types(kind)}
    if count_permutations(nodes) < MIN_PERMUTATIONS:
        return None
    options = SearchOptions(Limits(), lambda: False, symmetry=True)
    with Exploration(build, build.model._meta.model_properties(), options) as search:
        finder = search.new_symmetry_finder()
        return finder.build_canonicalizer(search.initial.states, MIN_STATES_TO_REDUCE, Deadline()) is not None


def is_proved_for_any_size(path: Path) -> bool:
    if not compiles(path):
        return False
    return bool(proof_report("prove", str(path), "-p", "fixed=True", "--workers", "1").get("unbounded"))


def proof_report(*arguments: str) -> dict[str, Any]:
    """Return the JSON report of a proof, which is empty unless the proof succeeds."""
    try:
        proof = run(*arguments, "--format", "json", seconds=PROOF_SECONDS)
    except subprocess.TimeoutExpired:
        return {}
    return json.loads(proof.stdout) if proof.returncode == Exit.HOLDS else {}


def is_proved_with_lemmas(path: Path) -> bool:
    """Run the command in a model's first line, and return True if it proves every goal for any size."""
    header = path.read_text(encoding="utf-8").splitlines()[0]
    target, *options = header.removeprefix("# Command: quorate prove ").split()
    report = proof_report("prove", str(path.parent / target), *options)
    return bool(report.get("unbounded")) and not report["tried"]


def rate(measure: Callable[[Path], bool | None], paths: list[Path]) -> str:
    outcomes = [outcome for outcome in map(measure, paths) if outcome is not None]
    return f"{sum(outcomes)} of {len(outcomes)}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--no-proofs", action="store_true", help="omit the proofs, which take most of the time")
    options = parser.parse_args()
    drafts = sorted((CORPUS.parent / "drafts").glob("*.py"))
    repaired = [CORPUS / draft.name for draft in drafts]
    measures: dict[str, Callable[[Path], bool | None]] = {
        "runs, and shows its bug": finds_bug,
        "compiles completely": compiles,
        "keeps its symmetry": keeps_symmetry,
    }
    if not options.no_proofs:
        measures["is proved for any size"] = is_proved_for_any_size
    print("| | as written | repaired |\n|---|--:|--:|")
    for name, measure in measures.items():
        print(f"| {name} | {rate(measure, drafts)} | {rate(measure, repaired)} |", flush=True)
    if not options.no_proofs:
        with_lemmas = sorted((CORPUS.parent / "lemmas").glob("*.py"))
        print(f"\nProved for any size with written lemmas: {rate(is_proved_with_lemmas, with_lemmas)}")


if __name__ == "__main__":
    main()
