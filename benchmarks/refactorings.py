"""Whether `quorate test` accepts refactorings that preserve behavior.

    python benchmarks/refactorings.py [MODEL...]

Each refactoring in `refactorings/` is applied to a committed project with a baseline. They are model-written, by an
author who had not seen the checker's source, and who never ran `quorate test`.
"""

from __future__ import annotations

import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from measuring import QUORATE, environment

REFACTORINGS = Path(__file__).with_suffix("")
ROOT = Path(__file__).parents[1]


def run_refactorings(sample: dict[str, Any], folder: Path) -> Iterator[tuple[dict[str, Any], int, str]]:
    """Yield each refactoring of a model, with the exit code and the headline of `quorate test`."""
    project = folder / "project"
    project.mkdir()

    def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
        variables = environment(folder / "cache")
        return subprocess.run(command, cwd=project, env=variables, capture_output=True, text=True, check=False)

    def write(edits: list[list[str]]) -> None:
        texts = {"m.py": (ROOT / sample["model"]).read_text(encoding="utf-8"), "quorate.toml": sample["suite"]}
        for name, original in texts.items():
            text = original
            for old, new in edits:
                text = text.replace(old, new)
            (project / name).write_text(text, encoding="utf-8")

    write([])
    run(QUORATE, "test", "--update", "--workers=1").check_returncode()
    identity = ["-c", "user.name=Benchmark", "-c", "user.email=benchmark@example.org"]
    for arguments in (["init"], ["add", "."], ["commit", "--message", "Start"]):
        run("git", *identity, *arguments).check_returncode()
    for refactoring in sample["refactoring"]:
        write(refactoring["edits"])
        result = run(QUORATE, "test", "--workers=1", "--format=markdown")
        yield refactoring, result.returncode, result.stdout.partition("\n")[0].strip("# ")


def main(models: list[str]) -> None:
    print("| model | refactoring | exit code | answer |\n|---|---|--:|---|")
    for model in models or sorted(path.stem for path in REFACTORINGS.glob("*.toml")):
        sample = tomllib.loads((REFACTORINGS / f"{model}.toml").read_text(encoding="utf-8"))
        with tempfile.TemporaryDirectory() as folder:
            for refactoring, code, headline in run_refactorings(sample, Path(folder)):
                name = refactoring["name"] + (" (changes the variables)" if refactoring["changes_variables"] else "")
                print(f"| `{model}` | {name} | {code} | {headline} |", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
