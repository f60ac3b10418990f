"""The functions that differ between two versions of a model, with their diffs."""

from __future__ import annotations

import difflib
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.suite.edits.findings import FunctionEdit
from quorate.analyses.suite.edits.functions import FunctionSource, ModelFunction

CONTEXT_LINES = 2
HEADER_LINES = 3
"""The names of both files, and the position of the first change."""


@dataclass(frozen=True)
class EditedFunction:
    """The two versions of a function. A side is empty if it lacks the function, and has several only for lambdas."""

    old: tuple[ModelFunction, ...]
    new: tuple[ModelFunction, ...]
    diff: tuple[str, ...]

    @property
    def versions(self) -> tuple[ModelFunction, ...]:
        return *self.old, *self.new

    @property
    def names(self) -> set[str]:
        return {name for function in self.versions for name in function.names}

    def as_finding(self, detectors: set[str]) -> FunctionEdit:
        return FunctionEdit(self.versions[0].code.__name__, self.diff, frozenset(self.names & detectors))


@dataclass(frozen=True)
class SourcePair:
    """The sources of two versions. `renamed` maps old names of variables to new ones."""

    old: FunctionSource
    new: FunctionSource
    renamed: Mapping[str, str]

    def edited_functions(self, old_root: Any, new_root: Any) -> list[EditedFunction]:
        """Return the functions of an action's body or of a property that were edited, added or dropped."""
        by_key: dict[object, tuple[list[ModelFunction], list[ModelFunction]]] = defaultdict(lambda: ([], []))
        reachable = self.old.reachable(old_root), self.new.reachable(new_root)
        for side, root in enumerate((old_root, new_root)):
            for function in reachable[side]:
                # An action may have been renamed.
                by_key["root" if function.code is root else function.key][side].append(function)
        pairs = [(old, new) for old, new in by_key.values() if not self._have_same_code(old, new)]
        return [EditedFunction(tuple(old), tuple(new), self._diff(old, new, reachable)) for old, new in pairs]

    def _have_same_code(self, old: list[ModelFunction], new: list[ModelFunction]) -> bool:
        def meanings(functions: list[ModelFunction], names: Mapping[str, str]) -> list[tuple[str, ...]]:
            prints = (function.fingerprint for function in functions)
            return [(item.digest, *(names.get(name, name) for name in item.variables)) for item in prints]

        return meanings(old, self.renamed) == meanings(new, {})

    def _diff(
        self, old: list[ModelFunction], new: list[ModelFunction], reachable: Sequence[list[ModelFunction]]
    ) -> tuple[str, ...]:
        """Return the heading and the changed lines of a function and of the constants that it reads, if any."""
        # A constant that only one version reads has not changed for that reason.
        names = {name for function in (*old, *new) for name in function.names}
        old_texts = [*self.old.definitions(names, reachable[0]), *(function.text for function in old)]
        new_texts = [*self.new.definitions(names, reachable[1]), *(function.text for function in new)]
        before = [line for text in old_texts if text not in new_texts for line in text.splitlines()]
        after = [line for text in new_texts if text not in old_texts for line in text.splitlines()]
        lines = list(difflib.unified_diff(before, after, n=CONTEXT_LINES, lineterm=""))[HEADER_LINES:]
        code = (new or old)[0].code
        heading = f"{code.__qualname__} ({Path(code.__code__.co_filename).name}:{code.__code__.co_firstlineno}):"
        marked = ("  …" if line.startswith("@@") else f"{line[0]} {line[1:]}".rstrip() for line in lines)
        return (heading, *marked) if lines else ()
