"""The choice of a strategy for a check, and the conflicts between its options."""

import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, get_args

from quorate.data.errors import UsageError, join_names
from quorate.data.results import Strategy
from quorate.extension_table import BACK_ENDS
from quorate.language.loading.property_selection import non_temporal_properties, select_properties

if TYPE_CHECKING:
    from quorate.compiler.build import ModelBuild
    from quorate.language.properties.base import Property
    from quorate.search.options import SearchOptions


def default_strategy(
    *,
    max_states: object,
    max_depth: object,
    store: object,
    along: str | None,
    deadlock: bool,
    symmetry: bool,
    audit: bool,
    reduce: bool,
    with_digest: bool = False,
) -> Strategy:
    """Return `auto`, unless one of these options of `check` needs the exact search, or refers to its counts."""
    has_value = any(value is not None for value in (max_states, max_depth, store, along))
    has_flag = deadlock or audit or reduce or with_digest or not symmetry
    return "exact" if has_value or has_flag or sys.platform in BACK_ENDS else "auto"


def validate_strategy(
    build: ModelBuild, properties: Sequence[str] | None, options: SearchOptions, *, reduce: bool, along: str | None
) -> None:
    """Raise UsageError if the strategy cannot run with the other options, or on this model."""
    if options.strategy not in get_args(Strategy):
        raise UsageError(f"unknown strategy {options.strategy!r}", hint=f"use {' or '.join(get_args(Strategy))}")
    if options.strategy != "exact" and sys.platform in BACK_ENDS:
        raise UsageError(f"--strategy {options.strategy} does not run in a browser", hint="use --strategy exact")
    exact_only = {"--reduce": reduce, "--along": along, "--store": options.store, "--audit": options.audit}
    exact_only |= {"--max-depth": bool(options.limits.max_depth), "with_digest": options.with_digest}
    if options.strategy == "auto" and (names := [name for name, value in exact_only.items() if value]):
        raise UsageError(f"--strategy auto cannot be used with {join_names(names)}", hint="use --strategy exact")
    if options.strategy == "cover":
        from quorate.analyses.cover.refusals import validate_cover_model, validate_cover_options

        validate_cover_options(options, reduce=reduce, along=along)
        validate_cover_model(build, select_properties(build.model, properties))


def validate_store_options(options: SearchOptions, properties: Sequence[Property]) -> None:
    """Raise UsageError if `store` is required but missing, or is combined with an audit or a temporal property."""
    if options.store is None:
        if options.resume or options.executor is not None:
            raise UsageError("a resumed or distributed search needs a folder", hint="add --store FOLDER")
        return
    if options.audit:
        raise UsageError("--audit works only with an in-memory search", hint="leave out --store or --audit")
    temporal = [prop.name for prop in properties if prop.is_temporal]
    if temporal:
        only_flags = " ".join(f"--only {prop.name}" for prop in non_temporal_properties(properties))
        raise UsageError(
            f"{join_names(temporal)}: temporal properties can be checked only in memory",
            hint=f"with --store, use {only_flags}" if only_flags else "leave out --store",
        )
