"""The options, properties and code that the covering search cannot decide."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from quorate.analyses.cover.local_plan import local_graph_plan
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.check_declarations import declaration_span
from quorate.data.errors import Span, UsageError, join_names
from quorate.host import shell
from quorate.language.fair_loss import fair_loss_networks
from quorate.language.inspection.sparse_networks import reject_sparse_networks, sparse_networks
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.transform.generated_steps import UNCAUGHT, step_label
from quorate.language.types import version_types
from quorate.search.cover.accesses import CellAccess
from quorate.search.cover.plan import CoverPlan, plan_covering
from quorate.search.options import SearchOptions

USE_EXACT = "use --strategy exact"
LIVENESS_KINDS = ("eventually", "always_eventually", "eventually_always", "leads_to")


def can_cover(build: ModelBuild, prop: Property) -> bool:
    return _obstacle(build, prop) is None


def _obstacle(build: ModelBuild, prop: Property) -> str | None:
    """Return why covering cannot decide a property, although it may decide others of the model."""
    if not prop.is_temporal:
        return None
    model = build.model
    if prop.kind not in LIVENESS_KINDS or any(spec.where is not None for spec in model._meta.fairness):
        return f"it decides only safety, and {join_names(LIVENESS_KINDS)} under fairness without where="
    if build.fallback([prop]) is not None:
        return "it decides liveness only if all code compiles"
    system = build.system([prop])
    if picking := [step_label(model, action.name) for action in system.actions if action.picks]:
        return f"it decides only safety, because {picking[0]} picks from a set"
    if fair_loss_networks(model._meta.variables):
        try:
            local_graph_plan(model, system)
        except UsageError as error:
            return f"under fair loss, {error.message}"
    return None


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
    if others := [prop.name for prop in selected if not can_cover(build, prop)]:
        only = [word for prop in selected if prop.name not in others for word in ("--only", prop.name)]
        hint = f"add {shell.join_command(only)}, or {USE_EXACT}" if only else USE_EXACT
        obstacle = next(filter(None, (_obstacle(build, prop) for prop in selected)))
        raise UsageError(f"--strategy cover cannot decide {join_names(others)}: {obstacle}", hint=hint)
    fallback = build.fallback(selected)
    if fallback is not None and fallback.system.temporal:
        raise refusal("liveness beside code that runs in CPython", None)
    # The warning about stuck messages needs the states of the exact search.
    if (late := build.model._meta.late_bound) is not None:
        raise refusal("late=", late.span)
    validate_cover_code(build.model, build.system(selected) if fallback is None else fallback.system)
    if sparse_networks(build.model):
        plan = first_plan(build, selected)
        validate_plan(build.model, plan)
        if plan.system.temporal:
            validate_plan(build.model, local_graph_plan(build.model, build.system(selected)))


def validate_cover_code(model: Model, system: ir.System) -> None:
    """Raise UsageError for a construct that neither covering nor joins support."""
    for name, kind in model._meta.variables.items():
        if version_types(kind):
            raise refusal(f"the Version in {name}", declaration_span(model, name))
    # The warning about such an error needs the condition coverage of the exact search.
    for site in system.sites:
        if site.kind.startswith(UNCAUGHT):
            raise refusal("a transaction that may end in an uncaught error", site.span)


def validate_plan(model: Model, plan: CoverPlan) -> None:
    """Raise an error if a plan keeps the messages of a network that has too many for that."""
    if not plan.reduces_whole(sparse := sparse_networks(model)):
        kept = plan.kept_of(sparse)
        reject_sparse_networks(model, f"covering cannot reduce {kept.name}: {kept.reason()}")


def valid_plan(model: Model, system: ir.System, footprints: Mapping[int, list[CellAccess]]) -> CoverPlan:
    plan = plan_covering(model, system, footprints)
    validate_plan(model, plan)
    return plan


def first_plan(build: ModelBuild, selected: Sequence[Property]) -> CoverPlan:
    """Return the plan with which a covering search starts. It assumes that code in CPython only sends."""
    if (fallback := build.fallback(selected)) is None:
        return plan_covering(build.model, build.system(selected))
    from quorate.search.cover.footprints import Footprints
    from quorate.search.python_parts.runs import Runs

    return plan_covering(build.model, *Footprints(Runs(build.model, fallback)).for_next_plan())


def covering_applies(build: ModelBuild, selected: Sequence[Property]) -> bool:
    """Return True if covering can decide the properties, and compares some messages by inclusion."""
    try:
        validate_cover_model(build, selected)
    except UsageError:
        return False
    return bool(first_plan(build, selected).channels)


def refusal(subject: str, span: Span | None) -> UsageError:
    location = "" if span is None else f" ({Path(span.path).name}:{span.line})"
    return UsageError(f"--strategy cover does not support {subject}{location}", hint=USE_EXACT)
