"""Compares Quorate with TLC on two-phase commit, as Markdown: `TLA2TOOLS=tla2tools.jar python benchmarks/tlc.py`.

`quorate diff two_phase_commit.tla two-phase-commit` confirms that both models have the same states and transitions.
Both tools use one thread, no symmetry reduction and one invariant. Each figure is the best CPU time of three runs,
minus the time for a tiny configuration, which removes Java and Python start-up.
"""

from __future__ import annotations

import os
import re
import sys
import tempfile
from pathlib import Path

from measuring import HERE, command, processor_seconds

TURNS = 2
SIZES = (7, 8)
MODEL = ["two-phase-commit", "--only", "consistent", "--threads", "1", "--no-z3"]


def by_tlc(jar: str, managers: int, folder: Path) -> tuple[float, int]:
    """Return TLC's CPU seconds and state count."""
    names = ", ".join(f"rm{number}" for number in range(managers))
    configuration = folder / f"{managers}.cfg"
    configuration.write_text(f"SPECIFICATION Spec\nINVARIANT Consistent\nCONSTANT RM = {{{names}}}\n")
    java = ["java", "-XX:+UseSerialGC", "-cp", jar, "tlc2.TLC", "-workers", "1", "-deadlock", "-metadir", str(folder)]
    seconds, told = processor_seconds(*java, "-config", configuration, HERE / "two_phase_commit.tla")
    states = re.search(r"(\d+) distinct states found, 0 states left", told)
    if states is None:
        sys.exit(f"TLC does not say how many states there are:\n{told}")
    return seconds, int(states[1])


def by_quorate(managers: int, cache: Path) -> tuple[float, int]:
    """Return Quorate's CPU seconds and state count."""
    run = command(*MODEL, "-p", f"resource_managers={managers}", cache=cache)
    return run.processor, run.report["states"]["distinct"]


def main() -> None:
    """Print the table."""
    jar = os.environ.get("TLA2TOOLS")
    if jar is None:
        sys.exit("TLA2TOOLS names no tla2tools.jar")
    print("| resource managers | states | TLC, seconds | Quorate, seconds | times |\n|---:|---:|---:|---:|---:|")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        by_quorate(1, folder)
        for managers in SIZES:
            least, states = {}, set()
            for size in (1, managers):
                for _ in range(TURNS):
                    for who, (seconds, found) in {
                        "tlc": by_tlc(jar, size, folder),
                        "quorate": by_quorate(size, folder),
                    }.items():
                        least[who, size] = min(seconds, least.get((who, size), seconds))
                        if size == managers:
                            states.add(found)
            (count,) = states
            tlc, quorate = (least[who, managers] - least[who, 1] for who in ("tlc", "quorate"))
            print(f"| {managers} | {count:,} | {tlc:.1f} | {quorate:.3f} | {tlc / quorate:.0f} |", flush=True)


if __name__ == "__main__":
    main()
