"""The folder that an agent works in. What it names has to stand there."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import UsageError, nearest
from quorate.language.loading.finder import shipped_names, split_spec

OF_GIT = re.compile(r"[\w./@^~][\w./@^~-]*")
"""A revision, which is no option."""


@dataclass(frozen=True)
class Project:
    """The folder, without links in its path."""

    root: Path

    def file(self, name: str) -> str:
        """A file as seen from the folder. Raises UsageError for one that is not in it."""
        place = (self.root / name.partition("\0")[0]).resolve()
        if not name.strip() or "\0" in name or not place.is_relative_to(self.root) or place == self.root:
            raise UsageError(f"{name!r} is not in the project folder", hint="name a file in it, such as jobs.py")
        # so that none is taken for an option
        return f"./{place.relative_to(self.root).as_posix()}"

    def model(self, spec: str) -> str:
        """A model in a file of the folder, or one that comes with Quorate. Raises UsageError for any other."""
        place, name = split_spec(spec)
        if place in shipped_names():
            return spec
        if not place.endswith(".py"):
            hint = nearest(place, shipped_names()) or "name a file in the project folder, such as jobs.py"
            raise UsageError(f"{spec!r} is no Python file, and no protocol that comes with Quorate", hint=hint)
        return f"{self.file(place)}:{name}" if name else self.file(place)

    def version(self, spec: str) -> str:
        """The same, or a file as git has it: `HEAD~1:jobs.py`."""
        revision, colon, rest = spec.partition(":")
        if colon and ".py" in rest and not revision.endswith(".py") and OF_GIT.fullmatch(revision):
            return f"{revision}:{self.model(rest).removeprefix('./')}"
        return self.model(spec)
