"""The result types of `mend`."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal

from quorate.analyses.mutation.file_change import FileChange
from quorate.data.renderer_hook import Renderable

if TYPE_CHECKING:
    from quorate.extensions.repair.edits import Edit

type Tradeoff = Literal[
    "", "happens", "waits", "misses", "fails", "keeps order", "is sent again", "is kept", "is stored",
    "lasts longer", "locks less",
]  # fmt: skip
"""The requirement that a repair places on the real system: fairness ("happens"); a competing transaction blocks on a
lock ("waits"), updates no row ("misses") or must retry ("fails"); FIFO delivery ("keeps order"); retransmission ("is
sent again"); messages are retained until answered and may arrive twice ("is kept"); a durable write before the step
ends ("is stored"); a transaction holds its locks for more statements ("lasts longer") or excludes fewer concurrent
changes ("locks less")."""
Rejection = Literal["monitor", "remote write", "service", "bound", "text", "size", "time"]
"""The reason why a candidate was discarded without a counterexample at the given parameters: it changes code that only
feeds a property ("monitor"), overwrites the state of all nodes ("remote write"), disables behavior ("service"), reads
a `Bound` or fails at a larger one ("bound"), fails as written to the file ("text"), or could not be checked ("size",
"time")."""


@dataclass(frozen=True)
class MendPlace:
    """The location of a repair's edit: a `method` and `line`. `text` is the new code, or "without <removed code>"."""

    method: str
    line: int
    text: str

    @property
    def is_gone(self) -> bool:
        """True if the edit removes the whole method."""
        return self.text == f"without {self.method}"

    def __str__(self) -> str:
        return f"{self.text}, line {self.line}" if self.is_gone else f"in {self.method}, line {self.line}: {self.text}"


@dataclass(frozen=True)
class Mend:
    """A repair: a small change to a model's source after which all of its properties hold.

    `places` are its one or two locations, `files` its text edits, and `edits` the same change as AST edits. The
    repaired model has `states` states. `runs` counts the pairs (action, later action) in the original model's
    violation-free executions, and `lost` lists the pairs that are now impossible. `never` lists the (variable, value)
    pairs that are no longer reached. `cost` is the requirement that the repair places on the real system, if any.
    `is_whole` is True if no good behavior is known to be lost. `fails_at` lists the next larger parameter values, as
    `name=value`, at which the repair fails, and `unchecked_at` the next larger bounds whose search did not finish.
    `introduces_deadlock` is True if the repaired model has a kind of deadlock that the original model does not have.
    """

    places: tuple[MendPlace, ...]
    files: tuple[FileChange, ...]
    states: int
    lost: tuple[tuple[str, str], ...] = ()
    runs: int = 0
    never: tuple[tuple[str, str], ...] = ()
    edits: tuple[Edit, ...] = ()
    cost: Tradeoff = ""
    is_whole: bool = False
    fails_at: tuple[str, ...] = ()
    unchecked_at: tuple[str, ...] = ()
    introduces_deadlock: bool = False

    @property
    def text(self) -> str:
        """The new source text at each location, joined by semicolons."""
        return "; ".join(location.text for location in self.places)


@dataclass(frozen=True, repr=False)
class MendResult(Renderable):
    """The result of `mend` for `model` at `parameters`. `changes` lists the repairs, best first. `broken` names the
    violated property or the error. `tried` counts the candidates considered, and `stopped` is the reason why the search
    ended early, or "". `shared` lists the actions that every counterexample needs. `rejected` counts the
    candidates that were discarded for a reason other than a counterexample at these parameters."""

    model: str
    parameters: Mapping[str, Any]
    broken: str
    changes: tuple[Mend, ...]
    tried: int
    stopped: str = ""
    shared: tuple[str, ...] = ()
    rejected: tuple[tuple[Rejection, int], ...] = ()
