"""Whether the proofs of the paper models survive correct changes from real systems.

    python benchmarks/correct_edits.py [PROTOCOL...]

Each change in `correct_edits/` is applied to a copy of its protocol, whose proof then runs as in the suite. The changes
are model-written, by an author who saw only `model.py`. Those marked `guided` were known when the lemmas were written.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import time
import tomllib
from pathlib import Path
from typing import Any

from measuring import QUORATE, environment

CHANGES = Path(__file__).with_suffix("")
PROOF = ("test", "--only", "proof for any size", "--workers", "1", "--format", "json")


def run_quorate(folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    cache = environment(folder / "cache")
    return subprocess.run([QUORATE, *arguments], cwd=folder, env=cache, capture_output=True, text=True, check=False)


def edited_copy(protocol: str, change: dict[str, Any], parent: Path) -> Path:
    run_quorate(parent, "new", "copy", "--like", protocol).check_returncode()
    copy = parent / "copy"
    # Without a baseline, the report is only about the proof.
    (copy / "quorate.lock").unlink()
    model = copy / protocol.replace("-", "_") / "model.py"
    text = model.read_text(encoding="utf-8")
    for old, new in change["replace"]:
        assert text.count(old) == 1, f"{change['name']}: {old}"
        text = text.replace(old, new)
    model.write_text(text, encoding="utf-8")
    return copy


def describe_proof(copy: Path) -> str:
    report = run_quorate(copy, *PROOF).stdout
    proof = json.loads(report)["checks"][0]
    if proof["verdict"] != "proved" or proof["problems"]:
        return "restored by the printed edit" if "Replace these lines" in report else "lost"
    return "weaker" if any(claim["scope"]["possible_failures"] for claim in proof["claims"]) else "kept"


def main(protocols: list[str]) -> None:
    print("| model | change | proof | seconds |\n|---|---|---|--:|")
    for protocol in protocols or sorted(path.stem for path in CHANGES.glob("*.toml")):
        for change in tomllib.loads((CHANGES / f"{protocol}.toml").read_text(encoding="utf-8"))["change"]:
            with tempfile.TemporaryDirectory() as folder:
                copy = edited_copy(protocol, change, Path(folder))
                start = time.perf_counter()
                outcome = describe_proof(copy)
            name = change["name"] + (" (guided)" if change.get("guided") else "")
            print(f"| `{protocol}` | {name} | {outcome} | {time.perf_counter() - start:.0f} |", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
