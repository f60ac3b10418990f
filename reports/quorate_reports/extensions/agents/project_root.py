"""Validation that every path an agent passes to a tool is inside the project folder."""

import re
from dataclasses import dataclass
from pathlib import Path

from quorate.data.errors import UsageError, did_you_mean
from quorate.language.loading.finder import installed_model_names, split_spec

GIT_REVISION = re.compile(r"[\w./@^~][\w./@^~-]*")
"""A git revision. It cannot start with a dash, so git cannot mistake it for an option."""


@dataclass(frozen=True)
class ProjectRoot:
    """The folder that an agent may access. `root` must already have its symbolic links resolved."""

    root: Path

    def resolve_file(self, name: str) -> str:
        """Return a file's path relative to the project folder. Raises UsageError if the file is outside it."""
        path = (self.root / name.partition("\0")[0]).resolve()
        if not name.strip() or "\0" in name or not path.is_relative_to(self.root) or path == self.root:
            raise UsageError(f"{name!r} is not in the project folder", hint="pass a file inside it, such as jobs.py")
        # The ./ prefix prevents a file name from being parsed as an option.
        return f"./{path.relative_to(self.root).as_posix()}"

    def resolve_model(self, spec: str) -> str:
        """Resolve a `FILE[:CLASS]` in the project or a bundled model's name. Raises UsageError for anything else."""
        path, name = split_spec(spec)
        if path in installed_model_names():
            return spec
        if not path.endswith(".py"):
            hint = did_you_mean(path, installed_model_names()) or "pass a file in the project folder, such as jobs.py"
            raise UsageError(f"{spec!r} is neither a Python file nor a shipped protocol", hint=hint)
        return f"{self.resolve_file(path)}:{name}" if name else self.resolve_file(path)

    def resolve_versioned_model(self, spec: str) -> str:
        """Like `resolve_model`, but also accept a file at a git revision, such as `HEAD~1:jobs.py`."""
        revision, colon, rest = spec.partition(":")
        if colon and ".py" in rest and not revision.endswith(".py") and GIT_REVISION.fullmatch(revision):
            return f"{revision}:{self.resolve_model(rest).removeprefix('./')}"
        return self.resolve_model(spec)
