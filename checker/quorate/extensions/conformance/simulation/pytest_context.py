"""Access to the running pytest test: its node ID, its options and its entries in the report."""

import os
import re
import threading
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate.extensions.conformance.simulation.fixtures import DEFERRED_FIXTURES_ATTR, DeferredFixture
from quorate.host import shell
from quorate.host.files import relative_path, safe_file_name

REPLAY_VAR = "QUORATE_SCHEDULE"
"""The environment variable that holds a single schedule to replay."""
SEED_VAR = "QUORATE_SEED"
"""Overrides the seed of every test, like `--quorate-seed`, so that nightly builds can try new schedules."""
RECEIPT_PROPERTY = "for a receipt"
"""The pytest user property that holds a passing test's statistics for `quorate receipt`."""
UNCOVERED_ACTIONS_PROPERTY = "actions that the code never took"
"""The pytest user property that lists the model actions that a passing test never exercised."""
PREEMPTED_MODULES_PROPERTY = "modules in which threads were preempted"
"""The pytest user property that lists those modules for a passing test."""


@dataclass(frozen=True)
class RunningTest:
    """The current test. `request` is pytest's `request` fixture, or None if the test is called directly."""

    request: Any = None

    @property
    def file_stem(self) -> str:
        return safe_file_name(re.sub(r"\W+", "-", self._node_id().rpartition("::")[2]).strip("-") or "schedule")

    @property
    def command(self) -> str:
        """The shell command that runs this test from pytest's invocation directory."""
        node_id = self._node_id()
        if self.request is not None:
            file, _, rest = node_id.partition("::")
            file = relative_path(self.request.node.path, self.request.config.invocation_params.dir)
            node_id = f"{file}::{rest}"
        return shell.join_command(["pytest", node_id])

    @property
    def deferred_fixtures(self) -> list[DeferredFixture]:
        return [] if self.request is None else getattr(self.request.node, DEFERRED_FIXTURES_ATTR, [])

    @property
    def seed_override(self) -> str | None:
        """The seed from `--quorate-seed` or the environment, if any."""
        option: str | None = None if self.request is None else self.request.config.getoption("quorate_seed", None)
        return option or os.environ.get(SEED_VAR) or None

    @property
    def seeded_command(self) -> str:
        """The shell command that repeats the whole search with the same seed."""
        seed = self.seed_override
        return self.command if seed is None else shell.with_env_var(SEED_VAR, seed, self.command)

    @property
    def wants_receipt(self) -> bool:
        return self.request is not None and bool(self.request.config.getoption("quorate_receipt", None))

    @property
    def is_killed_on_timeout(self) -> bool:
        """True if pytest-timeout uses its thread method, as it does on Windows, which ends the whole process."""
        return any(thread.name.startswith("pytest_timeout ") for thread in threading.enumerate())

    def stop_session(self) -> bool:
        """Make pytest stop after this test, as Ctrl-C does. Return False if pytest is not running the test."""
        if self.request is not None:
            self.request.session.shouldstop = "KeyboardInterrupt"
        return self.request is not None

    def report(self, uncovered: list[str], statistics: Mapping[str, Any] | None) -> None:
        """Attach the actions never exercised, and the statistics for `quorate receipt`, to the pytest report."""
        if self.request is not None and uncovered:
            self.request.node.user_properties.append((UNCOVERED_ACTIONS_PROPERTY, ", ".join(uncovered)))
        if statistics is not None:
            self.request.node.user_properties.append((RECEIPT_PROPERTY, statistics))

    def report_preempted(self, modules: str) -> None:
        if self.request is not None and modules:
            self.request.node.user_properties.append((PREEMPTED_MODULES_PROPERTY, modules))

    def _node_id(self) -> str:
        if self.request is not None:
            return str(self.request.node.nodeid)
        return os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" (")[0]
