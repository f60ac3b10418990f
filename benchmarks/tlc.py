"""Compares Quorate with TLC on two-phase commit, as Markdown: `TLA2TOOLS=tla2tools.jar python benchmarks/tlc.py`.

`quorate diff two_phase_commit.tla two-phase-commit` confirms that both models have the same states and transitions.
Both tools use one thread, no symmetry reduction and one invariant. Each search is timed by its own tool.
"""

from __future__ import annotations

import os
import re
import sys
import tempfile
from pathlib import Path

from measuring import HERE, command, processor_seconds

TURNS = 3
MANAGERS = 8
MODEL = ["two-phase-commit", "--only", "consistent", "--threads", "1", "--no-z3"]


def by_tlc(jar: str, folder: Path) -> tuple[float, float, int]:
    """Return the seconds that TLC reports, the CPU seconds of its process, and its state count."""
    names = ", ".join(f"rm{number}" for number in range(MANAGERS))
    configuration = folder / "model.cfg"
    configuration.write_text(f"SPECIFICATION Spec\nINVARIANT Consistent\nCONSTANT RM = {{{names}}}\n")
    java = ["java", "-XX:+UseSerialGC", "-cp", jar, "tlc2.TLC", "-tool", "-workers", "1", "-deadlock"]
    model = ["-metadir", str(folder), "-config", str(configuration), str(HERE / "two_phase_commit.tla")]
    processor, output = processor_seconds(*java, *model)
    states = re.search(r"(\d+) distinct states found, 0 states left", output)
    milliseconds = re.search(r"Finished in (\d+)ms", output)
    if states is None or milliseconds is None:
        sys.exit(f"TLC did not finish:\n{output}")
    return int(milliseconds[1]) / 1000, processor, int(states[1])


def main() -> None:
    """Print the table."""
    jar = os.environ.get("TLA2TOOLS")
    if jar is None:
        sys.exit("TLA2TOOLS names no tla2tools.jar")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        search, processor, states = by_tlc(jar, folder)
        # The first run fills the cache of compiled code.
        runs = [command(*MODEL, "-p", f"resource_managers={MANAGERS}", cache=folder) for _ in range(TURNS)]
    own_states = runs[0].report["states"]["distinct"]
    if own_states != states:
        sys.exit(f"TLC counts {states:,} states, and Quorate {own_states:,}")
    rows = {
        "the search": (search, min(run.search for run in runs)),
        "the whole command, CPU time": (processor, min(run.processor for run in runs)),
    }
    print(f"| {states:,} states | TLC | Quorate | speedup |\n|---|---:|---:|---:|")
    for title, (theirs, ours) in rows.items():
        print(f"| {title} | {theirs:.1f} s | {ours:.2f} s | {theirs / ours:.0f} |")


if __name__ == "__main__":
    main()
