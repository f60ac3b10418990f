"""The choice of fingerprints by the version of a baseline's record."""

from quorate.analyses.suite.definitions.steps import StepSource
from quorate.language.model import Model


def step_source(model: Model, version: int) -> StepSource:
    """Return the source whose fingerprints a record with `code` has, given its `fingerprint_version`."""
    if version == 7:
        from quorate.analyses.suite.definitions.version_7 import Version7Source

        return Version7Source.shared(model)
    return StepSource.shared(model)
