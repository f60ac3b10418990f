"""The files of a first suite for the user's own model: its sources, searches at nearby sizes, and a proof."""

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Any

import quorate
from quorate.analyses.cover.refusals import covering_applies
from quorate.analyses.suite.config import SUITE_FILENAME
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, LoadError, ParameterError, UsageError
from quorate.data.results import CheckResult, Strategy
from quorate.data.search_statistics import ProofNotice
from quorate.host import shell
from quorate.host.deadline import Deadline
from quorate.host.processes import UsageMeter
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.loading.finder import find_model, split_spec
from quorate.language.loading.importer import loaded_files
from quorate.language.model import Model
from quorate_reports.cli.progress import ProgressLine
from quorate_reports.commands.new.protocol_copy import GITIGNORE, SUITE_HEADER

MAX_NEARBY_STATES = 2_000_000
MAX_NEARBY_COVERING_STATES = 100_000
"""A nearby size with more states is left out, so that the suite stays fast."""
MAX_TRIAL_SECONDS = 60.0
"""The CPU time of all trials together, including their child processes."""
MAX_TRIAL_BYTES = 2 * 10**9
MAX_SEARCH_BYTES = MAX_TRIAL_BYTES // 2
"""The memory for the states of one search, which leaves room for compilation and for the engines beside it."""


class SuiteDraft:
    """The suite for the model `spec`. `report` receives a line for each check that is tried and left out."""

    def __init__(
        self, spec: str, report: Callable[[str], None], status: ProgressLine, interrupted: Callable[[], bool] | None
    ) -> None:
        self.spec = spec
        self.report = report
        self.status = status
        self.interrupted = status.with_heartbeat(interrupted or (lambda: False))
        self.meter = UsageMeter()
        self.budget = Deadline(MAX_TRIAL_SECONDS, self.interrupted, self.meter.cpu_seconds)
        self.is_too_large = False
        """True if the check at the default size has exceeded the budget."""
        self.model = find_model(spec)
        target, name = split_spec(spec)
        self.source = Path(target).resolve()
        self.copied_spec = f"{self.source.name}:{name or self.model.__name__}"

    def files(self) -> dict[PurePosixPath, str | bytes]:
        """Return the content of each file by relative path. Raises UsageError if the model fails its check."""
        sources = self._sources()
        suite = "\n\n".join([SUITE_HEADER, *self._checks()]) + "\n"
        return {**sources, PurePosixPath(SUITE_FILENAME): suite, PurePosixPath(".gitignore"): GITIGNORE}

    def _sources(self) -> dict[PurePosixPath, bytes]:
        """Return the model's file, and the modules beside or below it that it has imported."""
        folder = self.source.parent
        if (folder / "__init__.py").is_file():
            hint = f'write a {SUITE_FILENAME} beside the package, with a [[check]] that has model = "{self.spec}"'
            raise UsageError(f"{self.source.name} is part of a package, and cannot be copied alone", hint=hint)
        paths = {self.source, *(path for path in loaded_files() if path.is_relative_to(folder))}
        return {PurePosixPath(path.relative_to(folder).as_posix()): path.read_bytes() for path in sorted(paths)}

    def _checks(self) -> list[str]:
        """Return the table of each check that passes within its share of the budget."""
        result = self._trial("the default size", 1.0, partial(self._check, self.model))
        if result is None or result.is_stopped_by("memory"):
            self.is_too_large = True
            strategy: Strategy = "cover" if _is_coverable(ModelBuild(self.model())) else "exact"
            return [self._check_table("default size", {}, strategy)]
        if result.exit_code != Exit.HOLDS:
            message = f"{self.model.__name__} does not pass its check, so it has no baseline to record"
            raise UsageError(message, hint=shell.join_command(["quorate", "check", self.spec]))
        # The proof runs first, because it covers more than the nearby sizes that could use up the budget.
        proof = list(self._proof())
        nearby = self._nearby_searches(prefers_covering=result.strategy == "cover")
        return [self._check_table("default size", {}, result.strategy), *nearby, *proof]

    def _trial[T](self, subject: str, share: float, run: Callable[[Callable[[], bool]], T]) -> T | None:
        """Return the result of `run`, which takes a stop signal, or None if it needs more than a `share` of the
        remaining time, or too much memory. Raises KeyboardInterrupt after Ctrl-C."""
        deadline = self.budget.share(share)
        is_stopped = False

        def should_stop() -> bool:
            nonlocal is_stopped
            # The signal must stay on after a stage has freed its memory.
            is_stopped = is_stopped or deadline.is_over() or self.meter.memory_bytes > MAX_TRIAL_BYTES
            return is_stopped

        self.status.show(ProofNotice(f"trying {subject}"))
        result = None
        # Some stages raise the stop signal as Ctrl-C.
        with suppress(KeyboardInterrupt):
            result = None if self.budget.is_over() else run(should_stop)
        self.status.clear()
        if self.interrupted():
            raise KeyboardInterrupt
        return None if is_stopped else result

    def _check(self, model: ModelBuild | type[Model], stop: Callable[[], bool], **options: Any) -> CheckResult:
        return quorate.check(model, interrupted=stop, on_progress=self.status, max_memory=MAX_SEARCH_BYTES, **options)

    def _nearby_searches(self, *, prefers_covering: bool) -> Iterator[str]:
        sizes = list(_nearby_sizes(self.model()))
        for position, (name, value) in enumerate(sizes):
            # Twice an equal share, since about half of the sizes are smaller and end early.
            share = min(1.0, 2 / (len(sizes) - position))
            try:
                build = ModelBuild(self.model(**{name: value}))
                search = partial(self._check_nearby, build, prefers_covering=prefers_covering)
                result = self._trial(f"{name}={value}", share, search)
            except ParameterError, LoadError:
                # The model does not exist at this size.
                continue
            if result is not None and result.exit_code == Exit.HOLDS:
                yield self._check_table(f"{name}={value}", {name: value}, result.strategy)
            else:
                command = shell.join_command(["quorate", "check", self.spec, "-p", f"{name}={value}"])
                reason = "it needs more time or memory" if result is None else f"its verdict is {result.verdict.name}"
                self.report(f"{name}={value} is left out, because {reason}: {command}")

    def _check_nearby(self, build: ModelBuild, stop: Callable[[], bool], *, prefers_covering: bool) -> CheckResult:
        """Use covering where it reaches further. The baseline of an exact search notices more changes."""
        check = partial(self._check, build, stop)
        exact = None if prefers_covering else check(max_states=MAX_NEARBY_STATES)
        is_too_large = exact is None or exact.is_stopped_by("states", "memory")
        if is_too_large and _is_coverable(build):
            # Some properties are refused only during the search.
            with suppress(UsageError):
                return check(strategy="cover", max_states=MAX_NEARBY_COVERING_STATES)
        return check(max_states=MAX_NEARBY_STATES) if exact is None else exact

    def _proof(self) -> Iterator[str]:
        goals = [prop.name for prop in self.model._meta.model_properties() if prop._is_provable]
        if not goals:
            return
        # Each further worker would need memory of its own.
        prove = partial(quorate.prove, self.model, diagnosis_time=0, workers=1)
        result = self._trial("a proof", 0.5, lambda stop: prove(interrupted=stop, on_progress=self.status.show))
        if result is None or not (result or result.undecided) or not result.unbounded:
            self.report(f"there is no proof for any size yet: {shell.join_command(['quorate', 'prove', self.spec])}")
            return
        # The searches decide the properties that the proof leaves open, so its check names the others.
        only = f"\nproperties = {json.dumps(goals, ensure_ascii=False)}" if result.undecided else ""
        yield self._check_table("proof", dict.fromkeys(result.unbounded, "any")) + f'\nengine = "prove"{only}'

    def _check_table(self, name: str, parameters: Mapping[str, int | str], strategy: Strategy = "exact") -> str:
        lines = ["[[check]]", f"name = {_toml(name)}", f"model = {_toml(self.copied_spec)}"]
        if parameters:
            values = (f"{key if key.isascii() else _toml(key)} = {_toml(value)}" for key, value in parameters.items())
            lines.append(f"parameters = {{ {', '.join(values)} }}")
        if strategy != "exact":
            lines.append(f"strategy = {_toml(strategy)}")
        return "\n".join(lines)


def _is_coverable(build: ModelBuild) -> bool:
    return covering_applies(build, build.model._meta.model_properties())


def _nearby_sizes(model: Model) -> Iterator[tuple[str, int]]:
    """Yield each integer parameter and node count with its next higher value, and with its next lower one above 1."""
    for name, size in size_parameters(model).items():
        yield from ((name, other) for other in (size.value - 1, size.value + 1) if other > min(size.value, 1))


def _toml(value: int | str) -> str:
    return json.dumps(value, ensure_ascii=False)
