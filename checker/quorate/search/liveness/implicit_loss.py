"""The second search of a temporal property, in which the default network loses messages.

A default network without `loss=` has *implicit* loss. The first search has no losses, and alone gives the counts and
the safety verdicts. A temporal property must hold in both, because the lossy model also makes the handlers fair for
each message, and so does not include every fair run of the first (see `language/fair_loss.py`).
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from quorate.compiler.build import ModelBuild
from quorate.data.errors import UsageError
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.trace import TEMPORAL_KINDS
from quorate.data.verdict import Holds, HoldsWithinBounds, worst_verdict
from quorate.language.fair_loss import assumes_delivery, implicitly_lossy_networks
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.refinement import Refinement
from quorate.search.liveness.lossy_model import NoLossyModel, lossy_build, under_loss

NEED_DECLARED_FAIRNESS = ("eventually", "always_eventually", "eventually_always", "leads_to")
Search = Callable[[ModelBuild, Sequence[str]], CheckResult]


def with_implicit_loss(result: CheckResult, build: ModelBuild, search: Search) -> CheckResult:
    """Repeat each pass that may need a message to arrive under fair loss, or mark it as resting on `loss=False`."""
    passes = [item for item in result.properties if _claims_progress(item, build.model)]
    if not passes:
        return result
    passes = [replace(item, assumes_delivery=assumes_delivery(build.model)) for item in passes]
    if implicitly_lossy_networks(build.model):
        passes = list(_decide_under_loss(build, passes, search))
    by_name = {item.name: item for item in passes}
    properties = PropertyResults(by_name.get(item.name, item) for item in result.properties)
    verdict = worst_verdict((result.verdict, *(item.verdict for item in passes)))
    return replace(result, properties=properties, verdict=verdict)


def _claims_progress(item: PropertyResult, model: Model) -> bool:
    """Return True for a pass that says that something will or can happen. One that needs no fairness also holds for
    runs that stop anywhere, so it is a safety verdict."""
    if not isinstance(item.verdict, Holds | HoldsWithinBounds):
        return False
    if item.kind == "refines":
        [prop] = select_properties(model, [item.name])
        assert isinstance(prop, Refinement)
        return bool(prop.abstract_model(model)._meta.fairness)
    # A formula may state its own fairness, with `enabled`.
    return bool(item.fairness) or (item.kind in TEMPORAL_KINDS and item.kind not in NEED_DECLARED_FAIRNESS)


def _decide_under_loss(build: ModelBuild, passes: Sequence[PropertyResult], search: Search) -> Iterator[PropertyResult]:
    lossy = None
    searchable = []
    for item in passes:
        try:
            lossy = lossy_build(build, select_properties(build.model, [item.name]))
            searchable.append(item)
        except NoLossyModel as obstacle:
            yield obstacle.undecided(item)
    if lossy is None:
        return
    try:
        second = search(lossy, [item.name for item in searchable])
    except UsageError as error:
        # The requested strategy may not support the losses.
        yield from map(NoLossyModel(build, error.message).undecided, searchable)
        return
    for item in searchable:
        yield under_loss(build, item, second.properties[item.name])
