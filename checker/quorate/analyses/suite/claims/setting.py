"""The setting of a claim: what its model fixes apart from the parameters, and which actions fire.

A setting maps keys such as `range Term` to values such as `0..2`. A record from before version 7 has none.
"""

from collections.abc import Iterable, Iterator, Mapping

from quorate.analyses.suite.new_names import pair_renamings
from quorate.data.errors import join_names
from quorate.data.proof_scope import ScopeLimit
from quorate.data.search_statistics import ActionCoverage
from quorate.language.fair_loss import default_networks, implicitly_lossy_networks
from quorate.language.faults.interrupted_steps import InterruptedStep
from quorate.language.model import Model
from quorate.language.networks import DuplicatingNetworkType
from quorate.language.params import evaluate_constant
from quorate.language.transform.duplicating_networks import DuplicateDelivery
from quorate.language.types import MapType, NetworkType
from quorate.language.types.networks import loss_actions

KINDS = ("constant", "nodes", "range", "capacity", "faults", "durable", "loses", "fires")


def describe_setting(model: Model, limits: Iterable[ScopeLimit], actions: Iterable[ActionCoverage]) -> dict[str, str]:
    setting = {}
    for limit in limits:
        setting[f"{limit.kind} {limit.name}"] = (
            "{}..{}".format(*limit.value) if limit.kind == "range" else str(limit.value)
        )
    can_crash = "crash" in type(model).fault_actions.values()
    for name, kind in model._meta.variables.items():
        if isinstance(kind, NetworkType):
            setting[f"faults {name}"] = " ".join(_network_faults(kind))
        elif can_crash and isinstance(kind, MapType):
            is_durable = evaluate_constant(model._declared[name].durable, model._meta.parameters_in_use)
            setting[f"durable {name}"] = "yes" if is_durable or name in model._surviving_records else "no"
    # The steps of a transaction have generated names, which any edit can change.
    written = (action for action in actions if action.label == action.name)
    # The faults of a network are recorded above, whether or not they are steps.
    faults = {*loss_actions(model._meta.variables), *model._declarations(DuplicateDelivery)}
    # A crash inside a step disappears when the step saves before it sends.
    faults.update(model._declarations(InterruptedStep))
    own = (action for action in written if action.name not in faults)
    return setting | {f"fires {action.name}": "yes" if action.generated else "no" for action in own}


def describe_implicit_loss(model: Model) -> dict[str, str]:
    """Return the part of the setting that only a temporal claim has."""
    lossy = implicitly_lossy_networks(model)
    networks = (name for name, kind in default_networks(model._meta.variables).items() if not kind.loss)
    return {f"loses {name}": "yes" if name in lossy else "no" for name in networks}


def _network_faults(network: NetworkType) -> Iterator[str]:
    if network.form == "set" or network.loss:
        yield "loss"
    if network.form == "set" and network.loss:
        yield "loss=True"
    if network.form == "set" or isinstance(network, DuplicatingNetworkType):
        yield "duplication"
    if network.form != "fifo":
        yield "reordering"


def narrower_setting(
    old: Mapping[str, str], new: Mapping[str, str], *, has_other_parameters: bool = False
) -> list[str]:
    """Describe what `new` covers in place of `old`, wherever that is less."""
    found = {kind: list(_narrowings(kind, _entries(old, kind), _entries(new, kind))) for kind in KINDS}
    # Sizes follow from the parameters and constants, and the actions that fire follow from everything else.
    sizes = [] if has_other_parameters or found["constant"] else [*found["nodes"], *found["range"], *found["capacity"]]
    causes = [*found["constant"], *sizes, *found["faults"], *found["durable"], *found["loses"]]
    if causes or has_other_parameters or not found["fires"]:
        return causes
    return [f"only runs without {join_names(found['fires'])}"]


def _entries(setting: Mapping[str, str], kind: str) -> dict[str, str]:
    return {key.partition(" ")[2]: value for key, value in setting.items() if key.partition(" ")[0] == kind}


def _narrowings(kind: str, old: Mapping[str, str], new: Mapping[str, str]) -> Iterator[str]:
    renamed = pair_renamings(list(old), list(new))
    # An action that is gone may have been merged into a new one.
    has_replacement = not new or {new[name] for name in new.keys() - old.keys()} == {"yes"}
    for name, before in old.items():
        after = new.get(renamed.get(name, name), "no" if kind == "fires" and not has_replacement else before)
        if after != before and (text := _narrowing(kind, name, before, after)):
            yield text


def _narrowing(kind: str, name: str, before: str, after: str) -> str | None:
    match kind:
        case "constant" if not _is_at_most(before, after):
            return f"{name}={after} instead of {name}={before}"
        case "nodes":
            return f"{name}={after} instead of {name}={before}"
        case "range":
            old_low, _, old_high = before.partition("..")
            low, _, high = after.partition("..")
            if not (_is_at_most(low, old_low) and _is_at_most(old_high, high)):
                return f"{name} in {after} instead of {before}"
        case "capacity" if not _is_at_most(before, after):
            return f"a capacity of {after} instead of {before} for {name}"
        case "faults" if missing := [fault for fault in before.split() if fault not in after.split()]:
            return f"{name} without {join_names(missing)}"
        case "durable" if after == "yes":
            return f"only crashes that keep {name}"
        case "loses" if after == "no":
            return f"only runs in which {name} loses no message"
        case "fires" if after == "no":
            return name
    return None


def _is_at_most(left: str, right: str) -> bool:
    try:
        return int(left) <= int(right)
    except ValueError:
        return False
