"""Prints the stored states and CPU time of the covering and the exact search, on model-written protocols.

    python benchmarks/covering.py [--max-time TIME]

Each time is that of a whole `quorate check` on one thread, with the machine code of the engines already cached.
"""

from __future__ import annotations

import argparse
import tempfile
from pathlib import Path

from measuring import command

CORPUS = Path(__file__).parents[1] / "tests/corpus"
FIGURE_2 = "repaired/c06_raft_figure2.py"
MODELS: dict[str, tuple[str, dict[str, str]]] = {
    "Raft: 3 servers, 2 terms, 2 entries": (FIGURE_2, {"= 3, 2, 1": "= 3, 2, 2"}),
    "Raft: 3 servers, 4 terms, 1 entry": (FIGURE_2, {"= 3, 2, 1": "= 3, 4, 1"}),
    "Raft: 5 servers, 2 terms, 1 entry": (FIGURE_2, {"= 3, 2, 1": "= 5, 2, 1"}),
    "`raft_replication`": ("full/raft_replication.py", {}),
    "`raft_replication` without its capacity": ("full/raft_replication.py", {", capacity=96": ""}),
    "`paxos_single`": ("full/paxos_single.py", {}),
    "`multi_paxos`": ("full/multi_paxos.py", {}),
    "Bracha's broadcast": ("repaired/c05_bracha.py", {}),
}
"""Each model's file, and the edits that give it its size."""


def measure(path: Path, strategy: str, max_time: str) -> list[str]:
    options = ["-p", "fixed=true", "--strategy", strategy, "--threads", "1", "--no-z3", "--max-time", max_time]
    run = command(str(path), *options, cache=path.parent / "cache", every_state=False)
    stored = f"{run.report['symmetry']['kept']:,}"
    if run.report["verdict"] == "inconclusive":
        return [f"over {stored}", "stopped"]
    return [stored, f"{run.processor:.1f}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--max-time", default="20s", metavar="TIME", help="default: %(default)s")
    max_time = parser.parse_args().max_time
    print("| model | states, covering | CPU seconds | states, exact | CPU seconds |")
    print("|---|---:|---:|---:|---:|")
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "model.py")
        path.write_text((CORPUS / "full/unstreamed_paxos.py").read_text("utf-8"), "utf-8")
        measure(path, "cover", "10s")  # This caches the optimized engine.
        for title, (name, edits) in MODELS.items():
            source = (CORPUS / name).read_text("utf-8")
            for old, new in edits.items():
                source = source.replace(old, new)
            path.write_text(source, "utf-8")
            cells = [title, *measure(path, "cover", max_time), *measure(path, "exact", max_time)]
            print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
