"""The options of the `check` command."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Literal, TypeAlias

from quorate_reports.cli.faults import FaultBudgets
from quorate_reports.cli.options import (
    ENGINE,
    LIMITS,
    MODEL_HELP,
    OUTPUT,
    along_option,
    argument,
    faults_option,
    folder_option,
    max_time_option,
    option,
    parameters_option,
    quiet_option,
    report_format,
)

CheckFormat: TypeAlias = Literal["text", "json", "junit", "github"]


@dataclass(frozen=True)
class CheckOptions:
    """Explore every reachable state of a model.

    A violation is shown as a shortest counterexample, and saved with its sequence diagram.

    Exit code: 0 holds, 10 vacuous, 11 deadlock, 12 safety, 13 liveness, 14 assertion, 20 inconclusive,
    75 runtime error in the model, 150 load error, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option("Set a parameter; low..high or a,b sweeps.")
    only: tuple[str, ...] = option("--only", "Check this property only; repeatable.", default=(), metavar="PROPERTY")
    along: str | None = along_option()
    watch: bool = option("--watch", "Check again whenever the model is saved.", default=False, rerun=False)
    only_read: bool = option(
        "--only-read", "Find mistakes in the text, and explore nothing.", default=False, group=ENGINE
    )
    format: CheckFormat = report_format(CheckFormat)
    faults: FaultBudgets | None = faults_option()
    folder: Path | None = folder_option()
    report: Path | None = option("--report", "Write a page for a browser too.", metavar="FILE", type=Path, rerun=False)
    deadlock: bool = option("--deadlock", "A state without any step is a violation.", default=False, group=ENGINE)
    max_states: str | None = option("--max-states", "Stop at N distinct states (as 10M).", metavar="N", group=LIMITS)
    max_depth: str | None = option("--max-depth", "Stop at depth N.", metavar="N", group=LIMITS)
    max_time: str | None = max_time_option()
    max_memory: str | None = option("--max-memory", "Stop at SIZE (512MB, 2GB, 1GiB).", metavar="SIZE", group=LIMITS)
    z3_time: str | None = option(
        "--z3-time",
        "How long to wait for z3 after the search.  [default: 2s; in a sweep no z3]",
        metavar="TIME",
        group=LIMITS,
    )
    no_z3: bool = option(
        "--no-z3", "Do not use z3 to prove invariants or to find vacuous ones.", default=False, group=ENGINE
    )
    no_symmetry: bool = option(
        "--no-symmetry", "Keep every state, also where nodes are interchangeable.", default=False, group=ENGINE
    )
    audit: bool = option(
        "--audit", "Look at the states again, with native Python and with z3.", default=False, group=ENGINE
    )
    threads: str | None = option(
        "--threads", "Threads that expand states.  [default: one per processor]", metavar="N", group=ENGINE, rerun=False
    )
    store: Path | None = option(
        "--store",
        "Keep the search in a folder: for more states than fit into memory.",
        metavar="DIR",
        type=Path,
        group=ENGINE,
        rerun=False,
    )
    resume: bool = option("--resume", "Go on with the search in --store.", default=False, group=ENGINE, rerun=False)
    cluster: str | None = option(
        "--cluster",
        "Search on the Dask workers of a scheduler (tcp://host:8786).",
        metavar="ADDRESS",
        group=ENGINE,
        rerun=False,
    )
    show_layout: bool = option("--show-layout", "Show how a state is packed.", default=False, group=OUTPUT, rerun=False)
    coverage: bool = option(
        "--coverage",
        "Show the source, with which conditions were ever true and false.",
        default=False,
        group=OUTPUT,
        rerun=False,
    )
    keep_going: bool = option(
        "--keep-going",
        "Go on after a violated invariant or a deadlock; a step invariant, an assert or a fault ends it.",
        default=False,
        group=ENGINE,
    )
    verbose: bool = option("-v --verbose", "Add docstrings, z3 details and coverage.", default=False, rerun=False)
    quiet: bool = quiet_option()

    @property
    def is_json(self) -> bool:
        return self.format == "json"
