"""The point at which a counterexample departs from the previous version of its model."""

from dataclasses import dataclass
from typing import Literal

from quorate.data.errors import Span

type DivergenceKind = Literal["new step", "missing step", "property", "none", "unknown"]
OMITTED_LINES = "…"
"""The text of an `EditedLine` that stands for the edited lines that are not quoted."""


@dataclass(frozen=True)
class EditedLine:
    """A source line that only one of two versions has. `file` is a name without its folder."""

    file: str
    number: int
    text: str
    is_removed: bool

    def __str__(self) -> str:
        place = "" if self.text == OMITTED_LINES else f"  ({self.file}:{self.number})"
        return f"{'-' if self.is_removed else '+'} {self.text}{place}"


@dataclass(frozen=True)
class VersionDivergence:
    """The comparison of a trace with the previous version of its model, which `summary` states in one sentence.

    `steps` are the numbers of the steps that the previous version would not take. `lines` quote the edit behind the
    step that the summary names, and `span` locates it in the current version. `cells` are the parts of the state that
    disable that step in one version, or that the versions write differently.
    """

    kind: DivergenceKind
    summary: str
    steps: tuple[int, ...] = ()
    lines: tuple[EditedLine, ...] = ()
    span: Span | None = None
    cells: tuple[tuple[str, ...], ...] = ()

    @property
    def names_a_step(self) -> bool:
        return self.kind in ("new step", "missing step")
