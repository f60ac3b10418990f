"""Measures the throughput of the conformance monitor: `python benchmarks/real_code.py`.

The events come from random executions of the model that the monitor has not seen. *Repeated* replays them,
as schedule exploration does, and so hits the monitor's cache; a program whose states are always new does not benefit.
Times are CPU time, the best of five runs.
"""

from __future__ import annotations

import random
import time
from typing import Any

from rich.console import Console
from rich.table import Table

from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.language.model import Model
from quorate.language.state import value_to_data
from quorate_models.lock_server import LockServer
from quorate_models.raft_tla import RaftTla
from quorate_models.two_phase_commit import TwoPhaseCommit

Said = tuple[str, dict[str, Any]]
"""An action, and its arguments."""

STEPS = 5_000
RUNS = 5
MODELS = [
    LockServer(clients=3),
    TwoPhaseCommit(resource_managers=3),
    RaftTla(values=4, max_term=1_000, max_log=12, max_messages=20),
]


def runs_of(model: Model, seed: int) -> list[list[Said]]:
    """Generate executions up to the required total number of steps. Each ends when no action is enabled."""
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
    """Return the CPU time that the monitor takes to check the executions."""
    began = time.process_time()
    for said in runs:
        judge = RuntimeMonitor(rules)
        for number, (action, arguments) in enumerate(said, start=1):
            judge.observe(Event(number, action, arguments))
        assert judge.failure is None
    return time.process_time() - began


def main() -> None:
    """Print the table."""
    table = Table("model", "steps per second", "repeated")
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
