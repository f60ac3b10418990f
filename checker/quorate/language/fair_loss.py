"""Fair-loss links: the default network with `loss=True`, or without the keyword.

Such a link may lose any message, but delivers one that is sent infinitely often. With `loss=True`, an unfair step
discards any message, and a fair handler is fair for each message. A strong handler must receive a message that it can
receive infinitely often. So must a weak one, unless it also *refuses* that message infinitely often: the message is
present, and no step of the handler's fairness group would change the state by receiving it.

Without the keyword the loss is *implicit*, and concerns only temporal properties. They must hold twice: in the model as
it is, which loses no message, and in the model with `loss=True`. The second does not imply the first, because there a
handler cannot neglect one message in favor of others.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Literal

from quorate.data.errors import DeclarationError
from quorate.data.trace import Trace
from quorate.language.actions import Action
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.state import State
from quorate.language.types import MessageType, NetworkType, Type, loss_actions

LossMode = Literal["declared", "omitted", "idle", "added"]
"""How a model's default networks lose messages. An analysis derives the last three from the author's model.

With "omitted" they lose none. With "idle" the loss step remains, but changes nothing. With "added" each implicit
loss becomes `loss=True`.
"""


def default_networks(variables: Mapping[str, Type]) -> dict[str, NetworkType]:
    return {name: kind for name, kind in variables.items() if isinstance(kind, NetworkType) and kind.form == "set"}


def fair_loss_networks(variables: Mapping[str, Type]) -> dict[str, NetworkType]:
    return {name: kind for name, kind in default_networks(variables).items() if kind.loss}


def implicitly_lossy_networks(model: Any) -> list[str]:
    """Return the names of the default networks that have no loss step, although they do not declare `loss=False`."""
    lossless = (name for name, kind in default_networks(model._meta.variables).items() if not kind.loss)
    return [name for name in lossless if model._declared[name]._allows_loss(model._resolver)]


def assumes_delivery(model: Any) -> bool:
    """Return True if a default network declares `loss=False`. That matters not only to a fair handler: a fair send is
    disabled once its message is present, which can force another step of its group."""
    networks = default_networks(model._meta.variables)
    return not all(model._declared[name]._allows_loss(model._resolver) for name in networks)


def has_implicit_loss(model: Any, trace: Trace) -> bool:
    """Return True if a trace loses a message in a network for which `model` has no loss step."""
    steps = {f"lose_{name}" for name in implicitly_lossy_networks(model)}
    steps -= {action.name for action in model._meta.actions}
    return any(step.action in steps for step in trace.steps)


def is_idle_loss(model: Any, trace: Trace | None) -> bool:
    """Return True if a trace ends in a loss that changes nothing, and so is no run of the author's model."""
    losses = loss_actions(fair_loss_networks(model._meta.variables))
    return model._loss_mode == "idle" and trace is not None and trace.steps[-1].action in losses


def apply_loss_mode(model: Any) -> None:
    mode: LossMode = model._loss_mode
    for name, network in default_networks(model._meta.variables).items():
        if mode == "idle":
            network.is_loss_idle = True
        elif mode == "omitted":
            network.loss = False
        elif mode == "added":
            network.loss = model._declared[name]._allows_loss(model._resolver)


def fairness_under_loss(
    declared: Sequence[FairnessSpec], actions: Sequence[Action], variables: Mapping[str, Type]
) -> tuple[FairnessSpec, ...]:
    """Return the constraints that the declared ones stand for. Raises DeclarationError if their meaning is unclear."""
    by_name = {action.name: action for action in actions}
    constraints: list[FairnessSpec] = []
    for spec in declared:
        handlers = [by_name[name] for name in spec.actions if _receives_under_loss(by_name[name], variables)]
        constraints += _fairness_per_message(spec, handlers)
        # A weak handler may refuse each message now and then, and yet have one to receive at all times.
        is_implied = spec.strength == "strong" or all(handler.arg_names[0] in spec.per for handler in handlers)
        if len(handlers) < len(spec.actions) or not is_implied:
            constraints.append(spec)
    return tuple(dict.fromkeys(constraints))


def without_whole_handlers(fairness: Sequence[FairnessSpec]) -> list[FairnessSpec]:
    """Omit the constraints on weak handlers that are also fair for each message. That only admits more runs."""
    handlers = {name for spec in fairness if spec.is_weak_under_loss for name in spec.actions}
    return [spec for spec in fairness if spec.is_weak_under_loss or not handlers.issuperset(spec.actions)]


def messages_in_transit(state: State) -> set[Any]:
    """Return the messages that are present in the fair-loss links of a state."""
    return {message for name in fair_loss_networks(state._types) for message in state[name]}


def _receives_under_loss(action: Action, variables: Mapping[str, Type]) -> bool:
    if action.message is None or not action.arg_names:
        return False
    networks = {name: kind for name, kind in variables.items() if isinstance(kind, NetworkType)}
    sources = {name for name, kind in networks.items() if kind.carried_types(action.message)}
    lossy = sources & fair_loss_networks(variables).keys()
    if lossy and lossy != sources:
        problem = f"{action.name} is fair, and receives from both {min(lossy)} (fair loss) and {min(sources - lossy)}"
        raise DeclarationError("Q011", problem, "give each network its own message types and handlers")
    return bool(lossy)


def _fairness_per_message(spec: FairnessSpec, handlers: Sequence[Action]) -> Iterator[FairnessSpec]:
    """Yield the constraints by which one of a group's handlers receives each message that keeps arriving."""
    by_parameter = defaultdict[str, list[str]](list)
    parameters: dict[MessageType, str] = {}
    for handler in handlers:
        assert handler.message is not None
        parameter = handler.arg_names[0]
        by_parameter[parameter].append(handler.name)
        for message in handler.message.options:
            if parameters.setdefault(message, parameter) != parameter:
                problem = f"{spec.name} share their fairness, but name the {message.name} message differently"
                raise DeclarationError("Q011", problem, f"call it {parameters[message]} in {handler.name} too")
    for parameter, names in by_parameter.items():
        per = tuple(dict.fromkeys((parameter, *spec.per)))
        yield FairnessSpec(spec.strength, tuple(names), per, spec.where, is_weak_under_loss=spec.strength == "weak")
