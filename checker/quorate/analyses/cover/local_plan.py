"""The plan of the search that decides liveness, and the conditions under which it can do so."""

from contextlib import nullcontext, suppress
from dataclasses import replace

from quorate.compiler import ir
from quorate.data.errors import UsageError
from quorate.language.fair_loss import fair_loss_networks, without_whole_handlers
from quorate.language.model import Model
from quorate.search.cover.accesses import AccessedCell
from quorate.search.cover.fairness_groups import number_groups
from quorate.search.cover.plan import CoverPlan, plan_covering


def local_graph_plan(model: Model, system: ir.System) -> CoverPlan:
    """Return a plan whose properties are the conditions of the temporal ones. Raises UsageError, with only the
    obstacle as its message, for a model with fair-loss links to which the rule for them does not apply."""
    goals = tuple(replace(condition, kind="reachable") for prop in system.temporal for condition in prop.conditions)
    plan = plan_covering(model, replace(system, properties=goals))
    plan.tallies.clear()
    plan.dead_fields.clear()
    has_loss = bool(fair_loss_networks(model._meta.variables))
    if has_loss:
        _validate_networks(model, plan)
    # Without loss, groups only serve to rule out cycles.
    with nullcontext() if has_loss else suppress(UsageError):
        handlers = [_receives_from_channel(action, plan) for action in system.actions]
        plan.groups = number_groups(system.actions, without_whole_handlers(model._meta.fairness), handlers)
    return plan


def _validate_networks(model: Model, plan: CoverPlan) -> None:
    lossy = fair_loss_networks(model._meta.variables)
    if not plan.reduces_whole(lossy):
        kept = plan.kept_of(lossy)
        raise UsageError(f"it cannot reduce {kept.name}: {kept.reason()}")
    if lossless := plan.channel_types().keys() - lossy.keys():
        raise UsageError(f"{min(lossy)} has loss=True, but {min(lossless)} does not")
    carried = [message.name for network in lossy.values() for message in network.messages]
    if shared := [name for name in carried if carried.count(name) > 1]:
        raise UsageError(f"two networks carry {shared[0]}")


def _receives_from_channel(action: ir.ActionIR, plan: CoverPlan) -> bool:
    if action.receives is None:
        return False
    return AccessedCell(action.receives, getattr(action.choices[0].domain, "option", None)) in plan.channels
