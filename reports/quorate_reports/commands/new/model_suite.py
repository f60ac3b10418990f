"""The files of a first suite for the user's own model: its sources, searches at nearby sizes, and a proof."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path, PurePosixPath

import quorate
from quorate.analyses.cover.refusals import covering_applies
from quorate.analyses.suite.config import SUITE_FILENAME
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, LoadError, ParameterError, UsageError
from quorate.data.results import CheckResult, Strategy
from quorate.host import shell
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.loading.finder import find_model, split_spec
from quorate.language.loading.importer import loaded_files
from quorate.language.model import Model
from quorate_reports.commands.new.protocol_copy import GITIGNORE, SUITE_HEADER

MAX_NEARBY_STATES = 2_000_000
MAX_NEARBY_COVERING_STATES = 100_000
"""A nearby size with more states is left out, so that the suite stays fast."""


class SuiteDraft:
    """The suite for the model `spec`. `report` receives a line for each check that is tried and left out."""

    def __init__(self, spec: str, report: Callable[[str], None], interrupted: Callable[[], bool] | None) -> None:
        self.spec = spec
        self.report = report
        self.interrupted = interrupted or (lambda: False)
        self.model = find_model(spec)
        target, name = split_spec(spec)
        self.source = Path(target).resolve()
        self.copied_spec = f"{self.source.name}:{name or self.model.__name__}"

    def files(self) -> dict[PurePosixPath, str | bytes]:
        """Return the content of each file by relative path. Raises UsageError unless the model passes its check."""
        sources = self._sources()
        suite = "\n\n".join([SUITE_HEADER, *self._searches(), *self._proof()]) + "\n"
        if self.interrupted():
            raise KeyboardInterrupt
        return {**sources, PurePosixPath(SUITE_FILENAME): suite, PurePosixPath(".gitignore"): GITIGNORE}

    def _sources(self) -> dict[PurePosixPath, bytes]:
        """Return the model's file, and the modules beside or below it that it has imported."""
        folder = self.source.parent
        if (folder / "__init__.py").is_file():
            hint = f'write a {SUITE_FILENAME} beside the package, with a [[check]] that has model = "{self.spec}"'
            raise UsageError(f"{self.source.name} is part of a package, and cannot be copied alone", hint=hint)
        paths = {self.source, *(path for path in loaded_files() if path.is_relative_to(folder))}
        return {PurePosixPath(path.relative_to(folder).as_posix()): path.read_bytes() for path in sorted(paths)}

    def _searches(self) -> Iterator[str]:
        result = quorate.check(self.model, interrupted=self.interrupted)
        if result.exit_code != Exit.HOLDS and not self.interrupted():
            message = f"{self.model.__name__} does not pass its check, so it has no baseline to record"
            raise UsageError(message, hint=shell.join_command(["quorate", "check", self.spec]))
        yield self._check_table("default size", {}, result.strategy)
        prefers_covering = result.strategy == "cover"
        for name, value in _nearby_sizes(self.model()):
            try:
                result = self._check_nearby(ModelBuild(self.model(**{name: value})), prefers_covering=prefers_covering)
            except ParameterError, LoadError:
                # The model does not exist at this size.
                continue
            if result.exit_code == Exit.HOLDS:
                yield self._check_table(f"{name}={value}", {name: value}, result.strategy)
            elif not self.interrupted():
                command = shell.join_command(["quorate", "check", self.spec, "-p", f"{name}={value}"])
                self.report(f"{name}={value} is left out, because its verdict is {result.verdict.name}: {command}")

    def _check_nearby(self, build: ModelBuild, *, prefers_covering: bool) -> CheckResult:
        """Use covering where it reaches further. The baseline of an exact search notices more changes."""
        check = partial(quorate.check, build, interrupted=self.interrupted)
        exact = None if prefers_covering else check(max_states=MAX_NEARBY_STATES)
        is_too_large = exact is None or exact.is_stopped_by("states")
        if is_too_large and covering_applies(build, build.model._meta.model_properties()):
            # Some properties are refused only during the search.
            with suppress(UsageError):
                return check(strategy="cover", max_states=MAX_NEARBY_COVERING_STATES)
        return check(max_states=MAX_NEARBY_STATES) if exact is None else exact

    def _proof(self) -> Iterator[str]:
        goals = [prop.name for prop in self.model._meta.model_properties() if prop._is_provable]
        if not goals or self.interrupted():
            return
        result = quorate.prove(self.model, diagnosis_time=0, interrupted=self.interrupted)
        # The searches decide the properties that the proof leaves open, so its check names the others.
        only = f"\nproperties = {json.dumps(goals, ensure_ascii=False)}" if result.undecided else ""
        if (result or only) and result.unbounded:
            yield self._check_table("proof", dict.fromkeys(result.unbounded, "any")) + f'\nengine = "prove"{only}'
        elif not self.interrupted():
            self.report(f"there is no proof for any size yet: {shell.join_command(['quorate', 'prove', self.spec])}")

    def _check_table(self, name: str, parameters: Mapping[str, int | str], strategy: Strategy = "exact") -> str:
        lines = ["[[check]]", f"name = {_toml(name)}", f"model = {_toml(self.copied_spec)}"]
        if parameters:
            values = (f"{key if key.isascii() else _toml(key)} = {_toml(value)}" for key, value in parameters.items())
            lines.append(f"parameters = {{ {', '.join(values)} }}")
        if strategy != "exact":
            lines.append(f"strategy = {_toml(strategy)}")
        return "\n".join(lines)


def _nearby_sizes(model: Model) -> Iterator[tuple[str, int]]:
    """Yield each integer parameter and node count with its next higher value, and with its next lower one above 1."""
    for name, size in size_parameters(model).items():
        yield from ((name, other) for other in (size.value - 1, size.value + 1) if other > min(size.value, 1))


def _toml(value: int | str) -> str:
    return json.dumps(value, ensure_ascii=False)
