"""The report entry for a check that ended with an error instead of a verdict."""

from collections.abc import Mapping
from dataclasses import dataclass

from quorate.data.errors import QuorateError
from quorate.data.trace import Data


@dataclass(frozen=True)
class ErroredCheck:
    """A model and parameter values that could not be checked, with the error that prevented the check."""

    model: str
    parameters: Mapping[str, Data]
    error: QuorateError
