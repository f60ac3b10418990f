"""Measures how fast a model follows real code: `python benchmarks/real_code.py`.

The events are those of random runs of the model, each of which the judge has never seen. *Again* is the same program
run once more, as schedules do it: what was asked before is known. A program whose states are always new has no use for
that. Processor time, the best of five runs.
"""

from __future__ import annotations

import random
import time
from typing import Any, TypeAlias

from rich.console import Console
from rich.table import Table

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.monitor import MonitorAutomaton, RuntimeMonitor
from quorate.language.model import Model
from quorate.language.state import value_to_data
from quorate_models.lock_server import LockServer
from quorate_models.raft_tla import RaftTla
from quorate_models.two_phase_commit import TwoPhaseCommit

Said: TypeAlias = tuple[str, dict[str, Any]]
"""An action, and its arguments."""

STEPS = 5_000
RUNS = 5
MODELS = [
    LockServer(clients=3),
    TwoPhaseCommit(resource_managers=3),
    RaftTla(values=4, max_term=1_000, max_log=12, max_messages=20),
]


def runs_of(model: Model, seed: int) -> list[list[Said]]:
    """Runs of a model, with as many steps together as are wanted; each ends where nothing more can happen."""
    chosen, runs, left = random.Random(seed), list[list[Said]](), STEPS
    while left > 0:
        state, said = model.initial_states()[0], list[Said]()
        while left > 0 and (steps := model.successors(state)):
            step = chosen.choice(steps)
            assert step.state is not None
            state, left = step.state, left - 1
            said.append((step.action, {name: value_to_data(value) for name, value in step.arguments.items()}))
        runs.append(said)
    return runs


def seconds(rules: MonitorAutomaton, runs: list[list[Said]]) -> float:
    """The processor time that the model takes to follow them."""
    began = time.process_time()
    for said in runs:
        judge = RuntimeMonitor(rules)
        for number, (action, arguments) in enumerate(said, start=1):
            judge.observe(Event(number, action, arguments))
        assert judge.failure is None
    return time.process_time() - began


def main() -> None:
    """Print the table."""
    table = Table("model", "steps a second", "again")
    for model in MODELS:
        rules, new, again = MonitorAutomaton(model), [], []
        rules.compile()
        for seed in range(RUNS):
            runs = runs_of(model, seed)
            rules.clear_caches()
            new.append(seconds(rules, runs))
            again.append(seconds(rules, runs))
        table.add_row(type(model).__name__, *(f"{STEPS / min(times):,.0f}" for times in (new, again)))
    Console().print(table)


if __name__ == "__main__":
    main()
