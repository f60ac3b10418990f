"""The strategy and the properties that a command line selects."""

from typing import TYPE_CHECKING

from quorate.analyses.check.strategy import default_strategy
from quorate.data.results import Strategy

if TYPE_CHECKING:
    from collections.abc import Sequence

    from quorate.language.model import Model
    from quorate.language.properties.base import Property
    from quorate_reports.commands.check.options import CheckOptions


def chosen_strategy(options: CheckOptions) -> Strategy:
    if options.strategy is not None:
        return options.strategy
    return default_strategy(
        max_states=options.max_states,
        max_depth=options.max_depth,
        store=options.store,
        along=options.along,
        deadlock=options.deadlock,
        symmetry=not options.no_symmetry,
        audit=options.audit,
        reduce=options.reduce,
    )


def selected_properties(model: Model, only: Sequence[str]) -> list[Property]:
    """Return the properties that `--only` selects, or all of them if `only` is empty."""
    return [prop for prop in model._meta.model_properties() if not only or prop.name in only]
