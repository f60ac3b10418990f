"""The `diff` command for comparing a model with a TLA+ specification."""

from collections.abc import Callable
from pathlib import Path

from quorate.analyses.diff.tla.dump_parser import SpecificationGraph
from quorate.analyses.diff.tla.specification import compare_with
from quorate.analyses.diff.tla.tlc import dump_state_graph
from quorate.analyses.diff.tla.value_paths import fold_name
from quorate.analyses.diff.tla.variable_matching import SpecCorrespondence
from quorate.data.errors import Exit, join_names
from quorate.data.nouns import pluralize
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_function
from quorate.language.loading.git_revisions import open_model
from quorate_reports.commands.diff.options import DiffOptions, instantiate_models
from quorate_reports.commands.diff.report import DiffReportWriter
from quorate_reports.text.console import DIM, WARN, TextPage
from quorate_reports.text.values import printable


def compare_specification(
    options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool]
) -> int:
    """Compare a model with a TLA+ specification. Return exit code 0 if they behave the same, otherwise 10."""
    limits = options.limits
    mapping = find_function(options.mapping) if options.mapping else None
    model_class = open_model(options.new, options.faults)
    (model,) = instantiate_models([model_class], options)

    def explore_spec(model_states: int) -> SpecificationGraph:
        return dump_state_graph(
            Path(options.old),
            configuration=options.configuration,
            jar=options.tlc,
            model_states=model_states,
            deadline=Deadline(limits["max_time"], interrupted),
        )

    diff, matching = compare_with(explore_spec, model, mapping=mapping, interrupted=interrupted, **limits)
    code = Exit.HOLDS if diff.same and diff.refines else Exit.VACUOUS
    report = DiffReportWriter(options, page, errors)
    if options.is_json:
        details = {
            "verdicts": [],
            "variables": dict(matching.variables),
            "names": dict(matching.names),
            "left_out": [*matching.spec_only, *matching.model_only],
        }
        report.write_json(diff, details, code)
    else:
        report.write_text(diff, lambda: _write_name_matching(page, matching), None, model)
    return int(code)


def _write_name_matching(page: TextPage, matching: SpecCorrespondence) -> None:
    """Write the variables and values that were matched under different names, and those that were not compared."""
    pairs = [*matching.variables.items(), *matching.names.items()]
    renamed = [f"{tla} with {ours}" for tla, ours in pairs if fold_name(tla) != fold_name(str(ours))]
    if renamed:
        page.line((f"matched {printable(', '.join(renamed))}", DIM))
        page.blank()
    for names, owner in ((matching.spec_only, "the specification"), (matching.model_only, "the model")):
        if names:
            page.line(("note: ", WARN), f"only {owner} has {printable(join_names(names))}, which was not compared")
    if matching.constant:
        first, *others = matching.constant
        rest = f" and {pluralize(len(others), 'other location')}" if others else ""
        page.line(("note: ", WARN), f"only the model has {printable(first)}{rest}, where the value is constant")
    if matching.unknown:
        hint = "use the specification's names and number of nodes, or use --map"
        page.line(("note: ", WARN), f"no model value matches {printable(join_names(matching.unknown))}: {hint}")
