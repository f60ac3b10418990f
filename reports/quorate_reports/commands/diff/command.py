"""The command `diff`: how the behaviours of two versions of a model differ."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

import quorate
from quorate.compiler.build import Build
from quorate.data.errors import Exit, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import exit_code, worst
from quorate.host import shell
from quorate.language.loading.finder import find_function
from quorate_reports.cli.git_revisions import model_at
from quorate_reports.cli.options import (
    command_line,
)
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.diff.options import DiffOptions, instances
from quorate_reports.commands.diff.report import difference_to_data
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import style_of

if TYPE_CHECKING:
    pass

Verdicts: TypeAlias = Mapping[str, tuple[str, str]]
"""By the names of properties: the name of the verdict before and after."""


class DiffCommand:
    """Compares two versions as asked for. Reports go to `page`, complaints to `errors`."""

    def __init__(
        self, options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Compare. 0 if both do the same, and do anything; the new one's code if a property is not what it was;
        otherwise 10."""
        options = self.options
        limits = {**options.limits, "interrupted": self.interrupted}
        mapping = find_function(options.mapping) if options.mapping else None
        with ExitStack() as stack:
            specs = (options.old, options.new)
            old, new = instances([stack.enter_context(model_at(spec, options.faults)) for spec in specs], options)
            builds = [stack.enter_context(Build(model)) for model in (old, new)]
            # the states of each are compared, too, so that no search may leave one out
            checks = [quorate.check(build, keep_going=True, symmetry=False, **limits) for build in builds]
            found = quorate.compare(*builds, mapping=mapping, **limits)
        verdicts = changed_verdicts(*checks)
        code = Exit.HOLDS if found.same and found.refines and not verdicts else Exit.VACUOUS
        if verdicts and exit_code(checks[1].verdict) != Exit.HOLDS:
            code = exit_code(worst(tuple(item.verdict for item in checks[1].properties if item.name in verdicts)))
        if options.is_json:
            data = {
                "old": options.old,
                "new": options.new,
                **difference_to_data(found),
                "verdicts": [{"property": name, "old": a, "new": b} for name, (a, b) in verdicts.items()],
                "exit_code": int(code),
                "reproduce": command_line("diff", options),
            }
            self.page.verbatim(json.dumps(data, indent=2))
            return int(code)
        page = options.page(self.page, self.errors)
        page.head(options.old, options.new)
        self._write_verdicts(verdicts, checks[1])
        page.difference(found)
        # what is gained the new version does, what is lost the old one did
        page.first("gained", found.gained, source_of(options.new, options.faults), type(new))
        page.first("lost", found.lost, source_of(options.old, options.faults), type(old))
        page.end()
        return int(code)

    def _write_verdicts(self, verdicts: Verdicts, check: CheckResult) -> None:
        for name, (before, after) in verdicts.items():
            last = next((item.verdict for item in check.properties if item.name == name), check.verdict)
            self.page.line(f"{printable(name)} was {before}, and is ", (after, style_of(last)))


def changed_verdicts(old: CheckResult, new: CheckResult) -> Verdicts:
    """The names of verdicts before and after, by the properties whose verdict is another, or that only one has."""
    before, after = ({item.name: item.verdict.name for item in result.properties} for result in (old, new))
    names = dict.fromkeys((*before, *after))
    pairs = {name: (before.get(name, "absent"), after.get(name, "absent")) for name in names}
    return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}


def run(options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Compare the two versions; the exit code."""
    if Path(options.new).suffix == ".tla":
        raise UsageError(
            "the specification comes first", hint=shell.join(["quorate", "diff", str(options.new), str(options.old)])
        )
    if {".tla", ".dot"}.intersection(Path(options.old).suffixes):
        from quorate_reports.commands.diff.tla import compare_specification

        return compare_specification(options, page, errors, interrupted or (lambda: False))
    return DiffCommand(options, page, errors, interrupted).run()
