"""What `mend` answers."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, TypeAlias

from quorate.data.renderer_hook import Shown
from quorate.language.source.edits import FileText, TextEdit, short_diff

if TYPE_CHECKING:
    from quorate.analyses.repair.edits import Edit

Cost: TypeAlias = Literal[
    "", "happens", "waits", "misses", "fails", "keeps order", "is sent again", "is kept", "is stored"
]  # fmt: skip
"""What a change asks of the world: a step that stays possible happens at last; whoever comes second waits for a lock,
or finds no row to change; a transaction fails, and is tried again; messages arrive in the order in which they were
sent; what is lost is sent again; a message is kept until it is answered, and may come twice; something is on the disk
before the step ends."""


@dataclass(frozen=True)
class FileChange:
    """What a change does to one file."""

    path: Path
    edits: tuple[TextEdit, ...]

    def after(self) -> str:
        """The text of the file with the change."""
        return FileText(self.path).changed(self.edits)

    def content(self) -> bytes:
        """The file with the change."""
        return FileText(self.path).content(self.after())

    def diff(self) -> str:
        """The lines that change, as a unified diff without context."""
        return short_diff(FileText(self.path).text, self.after())


@dataclass(frozen=True)
class MendPlace:
    """Where a change is: in `method`, at `line` of its file, there is `text` then; or `without` the method."""

    method: str
    line: int
    text: str

    @property
    def is_gone(self) -> bool:
        """True if the whole method is taken away."""
        return self.text == f"without {self.method}"

    def __str__(self) -> str:
        return f"{self.text}, line {self.line}" if self.is_gone else f"in {self.method}, line {self.line}: {self.text}"


@dataclass(frozen=True)
class Mend:
    """A small change of a model after which it keeps every promise.

    It is in one place or in two. Of the `runs` that went well before, in pairs of one action and a later one, those
    that are `lost` are no more possible; `never` are the values that variables took in them, and take no more. `edits`
    are the same change as one of syntax trees.
    `cost` is what it asks of the world. It `is_whole` if nothing is known that went well and is lost.
    """

    places: tuple[MendPlace, ...]
    files: tuple[FileChange, ...]
    states: int
    lost: tuple[tuple[str, str], ...] = ()
    runs: int = 0
    never: tuple[tuple[str, str], ...] = ()
    edits: tuple[Edit, ...] = ()
    cost: Cost = ""
    is_whole: bool = False

    @property
    def text(self) -> str:
        """What stands there then, at each place."""
        return "; ".join(place.text for place in self.places)


@dataclass(frozen=True, repr=False)
class MendResult(Shown):
    """The changes that mend a model, the best first. `broken` names the promise that it breaks, or what else is wrong;
    `tried` counts the changes that were looked at, and `stopped` says why not all were, or is empty.
    `shared` are the actions that every failure needs."""

    model: str
    parameters: Mapping[str, Any]
    broken: str
    changes: tuple[Mend, ...]
    tried: int
    stopped: str = ""
    shared: tuple[str, ...] = ()
