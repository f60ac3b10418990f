"""The results of the checks on the unmutated models, with which mutants are compared."""

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import replace
from typing import Any

from quorate.analyses.mutation.checks import CheckObservation, MutationCheck
from quorate.compiler.build import ModelBuild
from quorate.data.errors import UsageError
from quorate.data.verdict import Inconclusive

TIMEOUT_FACTOR = 10.0
"""A mutant's time limit in a check, as a multiple of the time that the original model took."""
MAX_RETAINED_STATES = 5_000_000
"""The total size up to which further searches stay in memory. A comparison repeats a search that was released."""


class OriginalRun:
    """One check of an unmutated model: its `fingerprint` and `cost`, and the `limits` that follow for a mutant.

    `unreached` names the reachability properties that the check left undecided.
    """

    def __init__(
        self, check: MutationCheck, build: ModelBuild, observation: CheckObservation, seconds: float, min_seconds: float
    ) -> None:
        self.check = replace(check, setup=check.setup.with_enum_values())
        self._build: ModelBuild | None = build
        self.fingerprint, self.cost = observation.fingerprint, observation.cost
        result = observation.result
        self.parameters: Mapping[str, Any] = {} if result is None else result.parameters
        self.states = observation.cost if result is None else result.states.distinct
        properties = () if result is None else result.properties
        self.unreached = {p.name for p in properties if p.kind == "reachable" and isinstance(p.verdict, Inconclusive)}
        self.limits: dict[str, Any] = dict(check.definition.limits)
        derived = {"max_time": max(min_seconds, TIMEOUT_FACTOR * seconds), "max_states": 20 * self.states + 1_000_000}
        for name, limit in derived.items():
            self.limits[name] = min(limit, self.limits.get(name, limit))

    def __getstate__(self) -> dict[str, Any]:
        # A spawned process reloads the model, and explores it only if a comparison needs its states.
        return vars(self) | {"_build": None, "parameters": {}}

    def load(self) -> ModelBuild:
        """Return the original's build. The first call in a spawned process must precede the import of a mutant."""
        if self._build is None:
            self._build = self.check.setup.build()
        return self._build


def run_originals(
    checks: Sequence[MutationCheck], stack: ExitStack, min_seconds: float, interrupted: Callable[[], bool]
) -> list[OriginalRun]:
    """Run each check on its unmutated model. `stack` releases the searches that stay in memory.

    Raises UsageError if a check does not have its expected result, and KeyboardInterrupt once `interrupted`.
    """
    originals, retained = [], 0
    for check in checks:
        with ExitStack() as search:
            build = search.enter_context(check.setup.build())
            start = time.perf_counter()
            observation = check.run(build, check.definition.limits, interrupted)
            if interrupted():
                raise KeyboardInterrupt
            _require_expected_result(check, observation)
            original = OriginalRun(check, build, observation, time.perf_counter() - start, min_seconds)
            if build.space is not None and (not retained or retained + original.states <= MAX_RETAINED_STATES):
                build.space.search.store.inherit_on_fork()
                retained += original.states
                stack.push(search.pop_all())
        originals.append(original)
    return originals


def _require_expected_result(check: MutationCheck, observation: CheckObservation) -> None:
    has_passed = not observation.failure and not observation.stopped
    if not (has_passed if check.expected is None else observation.verdict == check.expected):
        message = f"{check.name or check.setup.spec} does not pass unmutated (verdict: {observation.verdict})"
        raise UsageError(message, hint="mutation testing needs a model whose properties hold; fix the model first")
