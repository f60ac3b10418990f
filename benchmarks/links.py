"""Measures a plain `quorate check` of models with bags and FIFO networks, on one thread.

    python benchmarks/links.py OTHER_QUORATE [MODEL...]

Each model is checked with its bug and with `fixed=True`, by another installation and by this one. A row has the CPU
seconds and the verdict of each, and the side engines that answered here. The default models are the drafts in
`tests/corpus/fifo`.
"""

from __future__ import annotations

import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from measuring import HERE, QUORATE, Run, command

from quorate.data.errors import Exit

DRAFTS = sorted((HERE.parent / "tests/corpus/fifo").glob("*.py"))
MAX_SECONDS = 60


def check_model(program: Path, path: Path, cache: Path, *, is_fixed: bool) -> Run:
    options = ["-p", f"fixed={is_fixed}", "--strategy", "auto", "--threads", "1", "--no-z3"]
    options += ["--max-time", str(MAX_SECONDS), "--out", str(cache)]
    return command(str(path), *options, cache=cache, every_state=False, program=program, allow=tuple(Exit))


def compare(other: Path, paths: Sequence[Path]) -> None:
    with tempfile.TemporaryDirectory() as folder:
        for path in paths:
            for is_fixed in False, True:
                runs = [check_model(program, path, Path(folder), is_fixed=is_fixed) for program in (other, QUORATE)]
                cells = (f"{run.processor:6.1f} s, exit code {run.report['exit_code']:<3}" for run in runs)
                engines = {item["method"] for item in runs[1].report["properties"]} - {None}
                print(f"{path.stem:<28}", "fixed" if is_fixed else "buggy", *cells, *sorted(engines), flush=True)


if __name__ == "__main__":
    compare(Path(sys.argv[1]), list(map(Path, sys.argv[2:])) or DRAFTS)
