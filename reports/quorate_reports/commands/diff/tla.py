"""The command `diff` with a TLA+ specification as the old version."""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from quorate.analyses.diff.tla.dump_parser import SpecificationGraph
from quorate.analyses.diff.tla.specification import compare_with
from quorate.analyses.diff.tla.tlc import find_states
from quorate.analyses.diff.tla.value_paths import plain
from quorate.analyses.diff.tla.variable_matching import Counterparts
from quorate.data.errors import Exit, listed
from quorate.language.loading.finder import find_function
from quorate_reports.cli.git_revisions import model_at
from quorate_reports.cli.options import command_line
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.diff.options import DiffOptions, instances
from quorate_reports.commands.diff.report import difference_to_data
from quorate_reports.text.console import QUIET, WARN, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import count


def compare_specification(
    options: DiffOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool]
) -> int:
    """Compare a model with a specification. 0 if both do the same, 10 if they differ."""
    limits = options.limits
    mapping = find_function(options.mapping) if options.mapping else None
    with ExitStack() as stack:
        (model,) = instances([stack.enter_context(model_at(options.new, options.faults))], options)

        def find(model_states: int) -> SpecificationGraph:
            return find_states(
                Path(options.old),
                configuration=options.configuration,
                jar=options.tlc,
                max_time=limits["max_time"],
                model_states=model_states,
                interrupted=interrupted,
            )

        found, counterparts = compare_with(find, model, mapping=mapping, interrupted=interrupted, **limits)
    code = Exit.HOLDS if found.same and found.refines else Exit.VACUOUS
    if options.is_json:
        data = {
            "old": options.old,
            "new": options.new,
            **difference_to_data(found),
            "verdicts": [],
            "variables": dict(counterparts.variables),
            "names": dict(counterparts.names),
            "left_out": [*counterparts.only_there, *counterparts.only_here],
            "exit_code": int(code),
            "reproduce": command_line("diff", options),
        }
        page.verbatim(json.dumps(data, indent=2))
        return int(code)
    report = options.page(page, errors)
    report.head(options.old, options.new)
    _write_counterparts(page, counterparts)
    report.difference(found)
    report.first("gained", found.gained, source_of(options.new, options.faults), type(model))
    report.first("lost", found.lost, None, None)
    report.end()
    return int(code)


def _write_counterparts(page: TextPage, found: Counterparts) -> None:
    """Which variable and name is which, where they are not called the same; and what was left aside."""
    pairs = [*found.variables.items(), *found.names.items()]
    renamed = [f"{there} is {here}" for there, here in pairs if plain(there) != plain(str(here))]
    if renamed:
        page.line((printable(listed(renamed)), QUIET))
        page.blank()
    for names, whose in ((found.only_there, "the specification"), (found.only_here, "the model")):
        if names:
            page.line(("note: ", WARN), f"only {whose} has {printable(listed(names))}, which was not compared")
    if found.constant:
        first, *others = found.constant
        more = f" and {count(len(others), 'place')} like it" if others else ""
        page.line(("note: ", WARN), f"only the model has {printable(first)}{more}, where nothing ever changes")
    if found.unknown:
        cure = "choose as many nodes as there, call things as they are called there, or use --map"
        page.line(("note: ", WARN), f"the model has nothing for {printable(listed(found.unknown))}: {cure}")
