"""The test that runs, as pytest knows it: its name on the command line, its options, and its part of the report."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate.analyses.conformance.simulation.fixtures import OF_RUNS, FixtureOfRun
from quorate.host import shell
from quorate.host.files import allowed_name, relative

REPLAY = "QUORATE_SCHEDULE"
"""The environment variable with the accidents of the one run that is wanted."""
SEED = "QUORATE_SEED"
"""The one with a seed for all tests, so that a nightly build tries new schedules. `--quorate-seed` is the same."""
NOTED = "for a receipt"
"""What is kept of a test that passes, if somebody makes a receipt."""
NEVER = "actions that the code never took"
"""What is said in the report of a test that passes."""


@dataclass(frozen=True)
class RunningTest:
    """`request` is pytest's fixture of that name; None if somebody calls the test as a function."""

    request: Any = None

    @property
    def name(self) -> str:
        """Its name in its file, for the names of other files."""
        return allowed_name(re.sub(r"\W+", "-", self._id().rpartition("::")[2]).strip("-") or "schedule")

    @property
    def command(self) -> str:
        """The command that runs it, from the folder that pytest was started in."""
        place = self._id()
        if self.request is not None:
            file, _, rest = place.partition("::")
            file = relative(self.request.node.path, self.request.config.invocation_params.dir)
            place = f"{file}::{rest}"
        return shell.join(["pytest", place])

    @property
    def fixtures(self) -> list[FixtureOfRun]:
        """Those that each run makes for itself."""
        return [] if self.request is None else getattr(self.request.node, OF_RUNS, [])

    @property
    def outside_seed(self) -> str | None:
        """The seed that is given from outside."""
        option: str | None = None if self.request is None else self.request.config.getoption("quorate_seed", None)
        return option or os.environ.get(SEED) or None

    @property
    def whole(self) -> str:
        """The command for all its schedules."""
        seed = self.outside_seed
        return self.command if seed is None else shell.with_variable(SEED, seed, self.command)

    @property
    def is_noted(self) -> bool:
        """True if somebody makes a receipt of this."""
        return self.request is not None and bool(self.request.config.getoption("quorate_receipt", None))

    def report(self, actions: list[str], noted: Mapping[str, Any] | None) -> None:
        """Say what the code never did, and what was noted for a receipt."""
        if self.request is not None and actions:
            self.request.node.user_properties.append((NEVER, ", ".join(actions)))
        if noted is not None:
            self.request.node.user_properties.append((NOTED, noted))

    def _id(self) -> str:
        if self.request is not None:
            return str(self.request.node.nodeid)
        return os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" (")[0]
