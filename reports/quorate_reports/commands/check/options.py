"""The options of the `check` command."""

from dataclasses import dataclass
from pathlib import Path
from typing import Literal, get_args

from quorate.data.results import Strategy
from quorate.language.loading.fault_budgets import FaultBudgets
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
    variadic_argument,
)

CheckFormat = Literal["text", "json", "junit", "github"]


@dataclass(frozen=True)
class CheckOptions:
    """Check a model's properties in every reachable state.

    A violation is shown as a counterexample, and saved with its sequence diagram.

    Exit code: 0 holds, 10 vacuous, 11 deadlock, 12 safety, 13 liveness, 14 assertion, 20 inconclusive,
    75 runtime error in the model, 150 load error, 151 bad parameter, 2 usage, 255 internal.
    """

    model: str = argument("MODEL", MODEL_HELP)
    more_models: tuple[str, ...] = variadic_argument("MODEL", "More models or files, with --only-read.")
    parameters: tuple[str, ...] = parameters_option("Set a model parameter, or sweep it with low..high or a,b.")
    only: tuple[str, ...] = option(
        "--only",
        "Check only this property, and save its witness if it has one; repeatable.",
        default=(),
        metavar="PROPERTY",
    )
    along: str | None = along_option()
    watch: bool = option("--watch", "Rerun the check whenever the model is saved.", default=False, rerun=False)
    only_read: bool = option(
        "--only-read",
        "Report errors and warnings in the source without exploring any states.",
        default=False,
        group=ENGINE,
    )
    skip_non_models: bool = option(
        "--skip-non-models",
        "With --only-read, succeed even if no file defines a model.",
        default=False,
        group=ENGINE,
    )
    format: CheckFormat = report_format(CheckFormat)
    faults: FaultBudgets | None = faults_option()
    folder: Path | None = folder_option()
    report: Path | None = option("--report", "Also write an HTML report.", metavar="FILE", type=Path, rerun=False)
    strategy: Strategy | None = option(
        "--strategy",
        "exact lists every state. cover stores only the states with the most messages. auto starts as exact, "
        "and adds covering, joins and random walks to a long search.  "
        "[default: auto, unless another option needs exact]",
        metavar="NAME",
        choices=get_args(Strategy),
        group=ENGINE,
    )
    deadlock: bool = option(
        "--deadlock", "Report database deadlocks and states with no enabled step.", default=False, group=ENGINE
    )
    max_states: str | None = option("--max-states", "Stop at N distinct states (e.g. 10M).", metavar="N", group=LIMITS)
    max_depth: str | None = option("--max-depth", "Stop at search depth N.", metavar="N", group=LIMITS)
    max_time: str | None = max_time_option()
    max_memory: str | None = option(
        "--max-memory", "Limit memory to SIZE (512MB, 2GB, 1GiB).", metavar="SIZE", group=LIMITS
    )
    z3_time: str | None = option(
        "--z3-time",
        "Time to wait for z3 after the search.  [default: 2s; sweeps skip z3]",
        metavar="TIME",
        group=LIMITS,
    )
    no_z3: bool = option(
        "--no-z3", "Do not use z3 to prove invariants or label vacuous ones.", default=False, group=ENGINE
    )
    no_symmetry: bool = option("--no-symmetry", "Disable symmetry reduction.", default=False, group=ENGINE)
    reduce: bool = option(
        "--reduce",
        "Search only what each invariant depends on. Assertions outside that part are not checked.",
        default=False,
        group=ENGINE,
    )
    audit: bool = option(
        "--audit", "Cross-check the compiled search against plain Python and z3.", default=False, group=ENGINE
    )
    threads: str | None = option(
        "--threads", "Number of search threads.  [default: one per CPU]", metavar="N", group=ENGINE, rerun=False
    )
    store: Path | None = option(
        "--store",
        "Store the search on disk, for state spaces that do not fit in memory.",
        metavar="DIR",
        type=Path,
        group=ENGINE,
        rerun=False,
    )
    resume: bool = option("--resume", "Resume the search saved in --store.", default=False, group=ENGINE, rerun=False)
    cluster: str | None = option(
        "--cluster",
        "Distribute the search over a Dask cluster (tcp://host:8786).",
        metavar="ADDRESS",
        group=ENGINE,
        rerun=False,
    )
    show_layout: bool = option(
        "--show-layout", "Print the bit layout of a state.", default=False, group=OUTPUT, rerun=False
    )
    coverage: bool = option(
        "--coverage",
        "Print the source, annotated with condition coverage.",
        default=False,
        group=OUTPUT,
        rerun=False,
    )
    keep_going: bool = option(
        "--keep-going",
        "Continue after an invariant violation or deadlock. A violated step invariant, failed assertion "
        "or runtime error still ends the search.",
        default=False,
        group=ENGINE,
    )
    verbose: bool = option(
        "-v --verbose", "Also print docstrings, z3 results and coverage.", default=False, rerun=False
    )
    quiet: bool = quiet_option()

    @property
    def models(self) -> tuple[str, ...]:
        return (self.model, *self.more_models)

    @property
    def is_json(self) -> bool:
        return self.format == "json"
