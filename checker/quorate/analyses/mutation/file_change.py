"""A change to one source file, which is part of the results of `mutate` and `mend`."""

from dataclasses import dataclass
from pathlib import Path

from quorate.language.source.edits import FileText, TextEdit, short_diff


@dataclass(frozen=True)
class FileChange:
    """The text `edits` that a repair or a mutant makes to the file at `path`."""

    path: Path
    edits: tuple[TextEdit, ...]

    def after(self) -> str:
        """Return the text of the file with the edits applied."""
        return FileText(self.path).apply_edits(self.edits)

    def content(self) -> bytes:
        """Return the edited file as bytes, in its original encoding."""
        return FileText(self.path).encode(self.after())

    def diff(self) -> str:
        """Return the changed lines as a unified diff without context."""
        return short_diff(FileText(self.path).text, self.after())
