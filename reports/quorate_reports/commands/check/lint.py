"""`quorate check --only-read`: reports the diagnostics of models without exploring their state spaces."""

import json
from collections.abc import Sequence
from dataclasses import dataclass, fields, replace
from typing import Any

from quorate.compiler.compile_error import source_order
from quorate.compiler.lint import lint_model
from quorate.data.errors import Diagnostic, Exit, InternalError, LoadError, QuorateError, Span, UsageError, join_names
from quorate.data.nouns import pluralize
from quorate.language.loading.finder import NoModelError, find_models, resolve_model_file, split_spec
from quorate.language.source.locations import class_span
from quorate_reports.commands.check.model_files import may_define_model
from quorate_reports.commands.check.options import CheckOptions
from quorate_reports.formats.check_json import error_to_data, lint_to_data
from quorate_reports.text.console import TextPage
from quorate_reports.text.diagnostics import write_diagnostic, write_lint_report

HONORED_OPTIONS = {"only_read", "skip_non_models", "watch", "format", "quiet", "no_z3", "no_symmetry"}
"""The fields of the options that `--only-read` accepts. It never uses z3 or symmetry reduction."""


@dataclass(frozen=True)
class LintedFile:
    """The diagnostics of one argument. `failures` are the errors without a diagnostic code, with their locations."""

    spec: str
    diagnostics: tuple[Diagnostic, ...] = ()
    failures: tuple[tuple[QuorateError, Span | None], ...] = ()

    @property
    def exit_code(self) -> Exit:
        codes = [Exit.LOAD for item in self.diagnostics if item.severity == "error"]
        return Exit.of_all([*codes, *(error.exit_code for error, _ in self.failures)])

    def located_diagnostics(self) -> list[Diagnostic]:
        """Return the failures and diagnostics. Editors need a location, so the default is the start of the file."""
        failures = [Diagnostic("", error.message, span, error.hint) for error, span in self.failures]
        file = resolve_model_file(split_spec(self.spec)[0])
        start = None if file is None else Span(str(file), 1, 0, 1, 0)
        return [replace(item, span=item.span or start) for item in (*failures, *self.diagnostics)]

    def to_data(self) -> dict[str, Any]:
        errors = [error_to_data(error)["error"] for error, _ in self.failures]
        return lint_to_data(self.spec, self.diagnostics, self.exit_code) | {"errors": errors}


def validate_lint_options(options: CheckOptions) -> None:
    """Raise UsageError for the options that `--only-read` cannot honor."""
    if options.format == "junit":
        raise UsageError("--only-read does not support --format junit", hint="use text, json or github")
    refused = [
        field.metadata["flags"][-1]
        for field in fields(options)
        if "flags" in field.metadata
        and field.name not in HONORED_OPTIONS
        and getattr(options, field.name) != field.default
    ]
    if refused:
        message = (
            f"--only-read cannot be used with {join_names(refused)}: it compiles the model as written, without a search"
        )
        raise UsageError(message, hint=f"leave out --only-read, or {join_names(refused)}")


def run_lint(options: CheckOptions, page: TextPage, errors: TextPage) -> int:
    """Report the diagnostics of every model that the arguments name, and return the most severe exit code."""
    if options.more_models or options.skip_non_models:
        return _lint_several(options, page)
    linted = _lint_file(options.model)
    if linted.failures and options.format != "text":
        raise linted.failures[0][0]
    if options.is_json:
        page.verbatim(json.dumps(lint_to_data(linted.spec, linted.diagnostics, linted.exit_code), indent=2))
    elif linted.failures:
        for diagnostic in linted.located_diagnostics():
            write_diagnostic(errors, diagnostic, wraps=False)
    else:
        _write_report(options, page, linted.spec, linted.located_diagnostics())
    return linted.exit_code


def _lint_several(options: CheckOptions, page: TextPage) -> int:
    """Lint the files that define a model. Raises LoadError if there is none, unless `--skip-non-models` is given."""
    files, skipped = [], []
    for spec in dict.fromkeys(options.models):
        path = resolve_model_file(spec) if spec.endswith(".py") else None
        linted = _lint_file(spec) if path is None or may_define_model(path) else None
        if linted is None or (path and any(isinstance(error, NoModelError) for error, _ in linted.failures)):
            skipped.append(spec)
        else:
            files.append(linted)
    if not files and not options.skip_non_models:
        raise LoadError("none of these files defines a model", hint="add --skip-non-models if that is expected")
    code = Exit.of_all(file.exit_code for file in files)
    if options.is_json:
        data = {"files": [file.to_data() for file in files], "skipped": skipped, "exit_code": int(code)}
        page.verbatim(json.dumps(data, indent=2))
        return code
    # Files that share a base class or a helper module also share its diagnostics.
    diagnostics = dict.fromkeys(item for file in files for item in file.located_diagnostics())
    suffix = f" ({len(skipped)} without a model skipped)" if skipped else ""
    _write_report(options, page, pluralize(len(files), "file") + suffix, list(diagnostics))
    return code


def _lint_file(spec: str) -> LintedFile:
    """Lint every model that `spec` names, continuing after an error in one of them."""
    diagnostics: dict[Diagnostic, None] = {}
    failures: list[tuple[QuorateError, Span | None]] = []
    try:
        models = find_models(spec)
    except LoadError as error:
        return LintedFile(spec, error.diagnostics, () if error.diagnostics else ((error, None),))
    for model in models:
        try:
            diagnostics |= dict.fromkeys(lint_model(model))
        except InternalError:
            raise
        except QuorateError as error:
            failures.append((error, class_span(model)))
    return LintedFile(spec, tuple(sorted(diagnostics, key=source_order)), tuple(failures))


def _write_report(options: CheckOptions, page: TextPage, subject: str, diagnostics: Sequence[Diagnostic]) -> None:
    """Write the text report, followed by annotations for `--format github`."""
    if options.format == "text":
        write_lint_report(page, subject, diagnostics, quiet=options.quiet)
        return
    from quorate_reports.formats.github import diagnostic_annotations, suspend_workflow_commands

    with suspend_workflow_commands(page):
        write_lint_report(page, subject, diagnostics, quiet=options.quiet)
    for line in diagnostic_annotations(diagnostics):
        page.verbatim(line)
