"""The handling of errors in work that only illustrates or extends an answer, such as drawing a counterexample."""

from collections.abc import Callable
from dataclasses import dataclass

from quorate.data.errors import InternalError, QuorateError
from quorate.host.bug_log import log_if_bug
from quorate.host.step_polling import StepBudget


@dataclass
class OptionalStep(StepBudget):
    """A `with` block whose failure must not replace the answer. Any error goes to `report`, as `subject: cause`."""

    subject: str
    report: Callable[[str], object]

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> bool:
        if super().__exit__(kind, error, traceback):
            self.report(f"{self.subject}: the model's code runs for too long")
            return True
        # Even a bug in Quorate must not hide a verdict, but Ctrl-C still ends the command.
        if not isinstance(error, Exception):
            return False
        log_if_bug(error)
        self.report(f"{self.subject}: {_describe_cause(error)}")
        return True


def _describe_cause(error: Exception) -> str:
    match error:
        case InternalError():
            return f"internal error ({error.message})"
        case QuorateError():
            return error.message
        case OSError():
            return error.strerror or str(error)
        case MemoryError():
            return "out of memory"
        case _:
            return f"internal error ({error!r})"
