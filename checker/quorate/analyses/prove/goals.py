"""The selection of a proof's goals, and of the invariants and lemmas that may serve as its hypotheses."""

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from quorate.analyses.prove.lemmas.vocabulary import load_lemmas
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, ParameterError, did_you_mean
from quorate.data.proof_results import SkippedProperty
from quorate.data.results import FoundLemma
from quorate.language.construction.lemma_uses import check_uses
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.reserved_names import error_at


@dataclass(frozen=True)
class GoalSelection:
    """The `goals` of a proof, and its `candidates`: the goals and all possible hypotheses."""

    goals: Sequence[Property]
    candidates: Sequence[Property]
    is_cacheable: bool
    """True for the model's own properties and lemmas, whose proofs `check` reads from the cache."""
    inferred: tuple[FoundLemma, ...] = ()


def select_goals(
    model: Model, properties: Sequence[str] | None, lemmas: Sequence[Property] | None, without: Sequence[str]
) -> GoalSelection:
    """Apply the arguments of `prove` that have these names. Raises ParameterError for an unknown name."""
    goals = [prop for prop in select_properties(model, properties, temporal=False) if prop._is_provable]
    helpers = list(model._meta.model_lemmas() if lemmas is None else lemmas)
    # Invariants that are not goals can still serve as hypotheses.
    invariants = [prop for prop in model._meta.model_properties() if prop.kind == "invariant" and prop._is_provable]
    # A shared property gets its `uses` for this model from an equal entry of `lemmas`.
    listed = model._meta.property_list("lemmas")
    with_uses = {prop: prop for prop in listed if prop.uses is not None}
    goals, invariants = ([with_uses.get(prop, prop) for prop in group] for group in (goals, invariants))
    # It also keeps its place there, because an invariant can be derived only from the candidates after it.
    placed = [*helpers, *(prop for prop in invariants if prop in with_uses)]
    hypotheses = [prop for prop in listed if prop in placed] if lemmas is None else []
    candidates = list(dict.fromkeys([*goals, *hypotheses, *helpers, *invariants]))
    _require_distinct_names(model, candidates)
    _check_lemma_names(model, without, candidates)
    check_uses(type(model), candidates)
    goals = [prop for prop in goals if prop.name not in without]
    candidates = [prop for prop in candidates if prop.name not in without]
    return GoalSelection(
        goals, candidates, is_cacheable=bool(goals) and properties is None and lemmas is None and not without
    )


def usable_hypotheses(build: ModelBuild, candidates: Sequence[Property], goals: Sequence[Property]) -> list[Property]:
    """Omit the model's properties that are no goals and do not compile, since the user has not asked for them."""
    usable = list(candidates)
    for prop in candidates:
        if prop not in goals and prop in build.model._meta.model_properties():
            try:
                build.system([prop])
            except LoadError:
                usable.remove(prop)
    return usable


def with_cached_lemmas(selection: GoalSelection, build: ModelBuild, *, infers_lemmas: bool) -> GoalSelection:
    """Add the lemmas that an earlier proof of the same goals inferred, if this proof may infer lemmas too."""
    if not selection.is_cacheable:
        return selection
    # Compile in the same order as `check`, because the cache key includes the site numbers.
    with suppress(LoadError):
        build.system()
    if not infers_lemmas:
        return selection
    inferred = ProofCache(build, build.model._meta.model_properties()).read().found
    return replace(
        selection, candidates=[*selection.candidates, *load_lemmas(build.model, inferred)], inferred=inferred
    )


def skipped_properties(model: Model, names: Sequence[str] | None) -> tuple[SkippedProperty, ...]:
    """Return the named properties (all by default) that induction cannot decide, such as temporal ones."""
    requested = select_properties(model, names)
    return tuple(SkippedProperty(p.name, p.kind) for p in requested if not p._is_provable)


def _require_distinct_names(model: Model, candidates: Sequence[Property]) -> None:
    """Raise LoadError for a shared name, because searches, `uses` and results identify a lemma by its name."""
    for name, count in Counter(prop.name for prop in candidates).items():
        if count > 1:
            message = f"there are two properties or lemmas named {name}"
            raise error_at(type(model), "Q607", message, "lemmas", "rename one of them")


def _check_lemma_names(model: Model, names: Sequence[str], props: Sequence[Property]) -> None:
    for name in names:
        if name not in {prop.name for prop in props}:
            raise ParameterError(
                f"{type(model).__name__} has no lemma {name}",
                hint=did_you_mean(name, [p.name for p in props]) or f"choose from {', '.join(p.name for p in props)}",
            )
