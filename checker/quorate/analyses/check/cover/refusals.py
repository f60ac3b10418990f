"""The options, properties and code that the covering search cannot decide."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from quorate.compiler.build import ModelBuild
from quorate.compiler.check_declarations import declaration_span
from quorate.data.errors import Span, UsageError, join_names
from quorate.host import shell
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.transform.generated_steps import UNCAUGHT
from quorate.language.types import version_types
from quorate.search.cover.plan import CoverPlan
from quorate.search.options import SearchOptions

USE_EXACT = "use --strategy exact"
LIVENESS_KINDS = ("eventually", "always_eventually", "eventually_always", "leads_to")


def can_cover(model: Model, prop: Property) -> bool:
    has_plain_fairness = all(spec.where is None for spec in model._meta.fairness)
    return not prop.is_temporal or (prop.kind in LIVENESS_KINDS and has_plain_fairness)


def validate_cover_options(options: SearchOptions, *, reduce: bool, along: str | None) -> None:
    conflicts = (
        (options.deadlock, "--deadlock", "a state with more messages can hide a deadlock"),
        (options.limits.max_depth is not None, "--max-depth", "it takes many steps at once"),
        (options.store is not None, "--store", "it runs in memory"),
        (reduce, "--reduce", "it has its own reductions"),
        (along is not None, "--along", "it takes many steps at once"),
    )
    for is_set, name, cause in conflicts:
        if is_set:
            raise UsageError(
                f"--strategy cover cannot be used with {name}: {cause}", hint=f"leave out {name}, or {USE_EXACT}"
            )


def validate_cover_model(build: ModelBuild, selected: Sequence[Property]) -> None:
    """Raise UsageError unless the covering search can decide the selected properties of a model."""
    if others := [prop.name for prop in selected if not can_cover(build.model, prop)]:
        only = [word for prop in selected if prop.name not in others for word in ("--only", prop.name)]
        hint = f"add {shell.join_command(only)}, or {USE_EXACT}" if only else USE_EXACT
        supported = f"safety, and {join_names(LIVENESS_KINDS)} under fairness without where="
        raise UsageError(f"--strategy cover cannot decide {join_names(others)}: it decides only {supported}", hint=hint)
    for name, kind in build.model._meta.variables.items():
        if version_types(kind):
            raise refusal(f"the Version in {name}", declaration_span(build.model, name))
    if (fallback := build.fallback(selected)) is not None:
        detail = "" if fallback.note is None else f": {fallback.note.message}"
        raise UsageError(f"--strategy cover needs compiled code{detail}", hint=f"rewrite that code, or {USE_EXACT}")
    # The warnings about these two need the states and the condition coverage of the exact search.
    if (late := build.model._meta.late_bound) is not None:
        raise refusal("late=", late.span)
    for site in build.system(selected).sites:
        if site.kind.startswith(UNCAUGHT):
            raise refusal("a transaction that may end in an uncaught error", site.span)


def covering_applies(build: ModelBuild, selected: Sequence[Property]) -> bool:
    """Return True if covering can decide the properties, and compares some messages by inclusion."""
    try:
        validate_cover_model(build, selected)
    except UsageError:
        return False
    return bool(CoverPlan(build.system(selected), build.model._meta.variables, lambda name: None).channels)


def refusal(subject: str, span: Span | None) -> UsageError:
    location = "" if span is None else f" ({Path(span.path).name}:{span.line})"
    return UsageError(f"--strategy cover does not support {subject}{location}", hint=USE_EXACT)
