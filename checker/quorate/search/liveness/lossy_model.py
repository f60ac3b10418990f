"""The variant of a model in which each default network without `loss=` has `loss=True`, and the use of its verdicts."""

from collections.abc import Sequence
from dataclasses import replace

from quorate.compiler.build import ModelBuild
from quorate.compiler.losses import reads_networks
from quorate.data.errors import LoadError
from quorate.data.reasons.inconclusive import UndecidedUnderLoss
from quorate.data.reasons.trace_notes import NeedsLoss
from quorate.data.results import PropertyResult
from quorate.data.verdict import FairAction, Inconclusive, Proof, Violated, worst_verdict
from quorate.execution.explanation.explain_violation import with_notes
from quorate.execution.fairness_groups import to_fair_action
from quorate.language.fair_loss import implicitly_lossy_networks
from quorate.language.inspection.network_uses import is_read_in
from quorate.language.properties.base import Property


class NoLossyModel(Exception):  # noqa: N818 - an outcome, not an error
    """An `obstacle` that leaves it to the author whether a network loses messages."""

    def __init__(self, build: ModelBuild, obstacle: str) -> None:
        super().__init__(obstacle)
        self.reason = UndecidedUnderLoss(_network_name(build), obstacle)

    def undecided(self, item: PropertyResult) -> PropertyResult:
        proof = item.proof and Proof("unknown", why=self.reason)
        return PropertyResult(item.name, item.kind, Inconclusive(self.reason), item.doc, proof=proof)


def lossy_build(build: ModelBuild, selected: Sequence[Property]) -> ModelBuild:
    """Return the build with `loss=True` in place of each implicit loss. Raises NoLossyModel."""
    # Such code may take the network for a history of what was sent, in which a loss would be a false alarm.
    if _reads_lossy_network(build, selected):
        raise NoLossyModel(build, "the model reads that network")
    try:
        return build.with_loss_mode("added")
    except LoadError as error:
        obstacle = error.diagnostics[0].message if error.diagnostics else error.message
        raise NoLossyModel(build, obstacle) from None


def _reads_lossy_network(build: ModelBuild, selected: Sequence[Property]) -> bool:
    model = build.model
    networks = implicitly_lossy_networks(model)
    if build.fallback(selected) is None:
        return reads_networks(build.system(selected), networks)
    # A read that this misses cannot cause a false pass, since the lossy model is then searched.
    conditions = [function for prop in (*selected, *model._meta.constraints()) for function in prop.functions]
    return is_read_in(model, networks, [*(action.body for action in model._meta.actions), *conditions])


def under_loss(build: ModelBuild, lossless: PropertyResult, lossy: PropertyResult) -> PropertyResult:
    """Combine the results of a property without and with losses, of which the first is not a violation."""
    network = _network_name(build)
    match lossy.verdict:
        case Violated(trace):
            return replace(lossy, verdict=Violated(with_notes(trace, NeedsLoss(network))))
        case Inconclusive(why=why):
            reason = UndecidedUnderLoss(network, why)
            return replace(lossy, verdict=Inconclusive(reason), proof=lossy.proof and replace(lossy.proof, why=reason))
    verdict = worst_verdict((lossy.verdict, lossless.verdict))
    return replace(lossless, verdict=verdict, fairness=_declared_fairness(build, lossless, lossy))


def _declared_fairness(build: ModelBuild, lossless: PropertyResult, lossy: PropertyResult) -> tuple[FairAction, ...]:
    """Return the fairness that either result needs, as the author has declared it."""
    needed = {fair.action for fair in (*lossless.fairness, *lossy.fairness)}
    implied = build.with_loss_mode("added").model._meta.fairness
    actions = {name for spec in implied if spec.name in needed for name in spec.actions}
    declared = [spec for spec in build.model._meta.fairness if spec.name in needed or actions & set(spec.actions)]
    return tuple(to_fair_action(build.model, spec) for spec in declared)


def _network_name(build: ModelBuild) -> str:
    return " or ".join(implicitly_lossy_networks(build.model))
