"""The `diff` command: compare the behaviors of two versions of a model."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

import quorate
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import exit_code, worst_verdict
from quorate.host import shell
from quorate.language.loading.finder import find_function
from quorate_reports.cli.git_revisions import open_model
from quorate_reports.cli.options import (
    shell_command,
)
from quorate_reports.cli.trace_model_lookup import trace_source
from quorate_reports.commands.diff.options import DiffOptions, instantiate
from quorate_reports.commands.diff.report import difference_to_data
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import verdict_style

if TYPE_CHECKING:
    pass

VerdictChanges: TypeAlias = Mapping[str, tuple[str, str]]
"""The old and new verdict names, keyed by property name."""


class DiffCommand:
    """One invocation of `quorate diff` on two models. Reports go to `page`, error messages to `errors`."""

    def __init__(
        self, options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Compare the models and return the exit code: 0 if they have the same nontrivial behavior, the new version's
        code if a changed property fails, and otherwise 10."""
        options = self.options
        limits = {**options.limits, "interrupted": self.interrupted}
        mapping = find_function(options.mapping) if options.mapping else None
        with ExitStack() as stack:
            specs = (options.old, options.new)
            old, new = instantiate([stack.enter_context(open_model(spec, options.faults)) for spec in specs], options)
            builds = [stack.enter_context(ModelBuild(model)) for model in (old, new)]
            # The states are compared too, so symmetry reduction and early exit must not skip any.
            checks = [quorate.check(build, keep_going=True, symmetry=False, **limits) for build in builds]
            diff = quorate.compare(*builds, mapping=mapping, **limits)
        verdicts = changed_verdicts(*checks)
        code = Exit.HOLDS if diff.same and diff.refines and not verdicts else Exit.VACUOUS
        if verdicts and exit_code(checks[1].verdict) != Exit.HOLDS:
            code = exit_code(
                worst_verdict(tuple(item.verdict for item in checks[1].properties if item.name in verdicts))
            )
        if options.is_json:
            data = {
                "old": options.old,
                "new": options.new,
                **difference_to_data(diff),
                "verdicts": [{"property": name, "old": a, "new": b} for name, (a, b) in verdicts.items()],
                "exit_code": int(code),
                "reproduce": shell_command("diff", options),
            }
            self.page.verbatim(json.dumps(data, indent=2))
            return int(code)
        report = options.make_report(self.page, self.errors)
        report.write_header(options.old, options.new)
        self._write_verdicts(verdicts, checks[1])
        report.write_summary(diff)
        # Gained behavior comes from the new version, and lost behavior from the old one.
        report.write_example("gained", diff.gained, trace_source(options.new, options.faults), type(new))
        report.write_example("lost", diff.lost, trace_source(options.old, options.faults), type(old))
        report.write_footer()
        return int(code)

    def _write_verdicts(self, verdicts: VerdictChanges, check: CheckResult) -> None:
        for name, (before, after) in verdicts.items():
            last = next((item.verdict for item in check.properties if item.name == name), check.verdict)
            self.page.line(f"{printable(name)} was {before}, and is ", (after, verdict_style(last)))


def changed_verdicts(old: CheckResult, new: CheckResult) -> VerdictChanges:
    """Return the properties whose verdict changed. A property that one version lacks is "absent" there."""
    before, after = ({item.name: item.verdict.name for item in result.properties} for result in (old, new))
    names = dict.fromkeys((*before, *after))
    pairs = {name: (before.get(name, "absent"), after.get(name, "absent")) for name in names}
    return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}


def run(options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate diff` and return the exit code."""
    if Path(options.new).suffix == ".tla":
        raise UsageError(
            "the specification comes first",
            hint=shell.join_command(["quorate", "diff", str(options.new), str(options.old)]),
        )
    if {".tla", ".dot"}.intersection(Path(options.old).suffixes):
        from quorate_reports.commands.diff.tla import compare_specification

        return compare_specification(options, page, errors, interrupted or (lambda: False))
    return DiffCommand(options, page, errors, interrupted).run()
