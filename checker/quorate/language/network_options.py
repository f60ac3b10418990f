"""The keywords of a `Network` that parameters can override, as in `-p net.late=1`."""

import copy
import enum
from collections.abc import Iterable, Mapping
from typing import Any

from quorate.data.errors import LabeledSpan, ParameterError, Span
from quorate.language.networks import Network
from quorate.language.params import Constant, Param, ScaledCapacity
from quorate.language.reserved_names import error_at
from quorate.language.source.locations import find_declaration

KEYWORDS = ("late", "capacity", "when_full")


class WhenFull(enum.Enum):
    ERROR = "error"
    PRUNE = "prune"


def option_parameters(networks: Iterable[str]) -> dict[str, Param]:
    """Return the options of some networks by name. Their defaults only give the type: the declaration has the value."""
    options = {}
    for network in networks:
        options[f"{network}.late"] = Param(0, minimum=0)
        options[f"{network}.capacity"] = Param(1, minimum=1)
        options[f"{network}.when_full"] = Param(WhenFull.ERROR)
    for name, option in options.items():
        option.name = name
    return options


def given_options(values: Mapping[str, Constant], network: str) -> dict[str, Any]:
    """Return the options of a network that are among the parameter `values`, by keyword."""
    return {keyword: values[f"{network}.{keyword}"] for keyword in KEYWORDS if f"{network}.{keyword}" in values}


def option_error(model: Any, network: str, keyword: str) -> ParameterError | None:
    """Return the reason why an option does not apply to a network of a model, or None if it does."""
    networks = model._declarations(Network)
    prefix = f"parameter {network}.{keyword}"
    if keyword != "capacity" and networks[network]._may_be_set:
        hint = f"declare {network} with duplicates=False and loss=True"
        return ParameterError(f"{prefix} does not apply to the default network, which keeps every message", hint=hint)
    if keyword == "late" and len(networks) > 1:
        hint = "carry all message types in one network"
        return ParameterError(f"{prefix} requires a model with a single network", hint=hint)
    # The steps that `faults/injection.py` generates compare with the declared capacity.
    if keyword == "capacity" and model._meta.lookup(f"room_of_{network}") is not None:
        hint = f"change the capacity in the declaration of {network}"
        return ParameterError(f"{prefix} cannot be combined with injected duplicates", hint=hint)
    return None


def apply_network_options(model: Any) -> None:
    """Replace each network in `model._declared` that has options by an edited copy. Raises ParameterError."""
    for name, declared in model._declared.items():
        options = given_options(model._meta.parameters_in_use, name)
        # A generated subclass may declare such a copy, with further edits.
        if not options or declared._has_options:
            continue
        for keyword in options:
            if (error := option_error(model, name, keyword)) is not None:
                raise error
        network = model._declared[name] = copy.copy(declared)
        network._has_options = True
        if "late" in options:
            network.late = options["late"]
        if "capacity" in options:
            # Unlike a literal, it does not grow with the numbers of nodes.
            network.capacity = ScaledCapacity(options["capacity"], counts={})
        if "when_full" in options:
            network._prunes_when_full = options["when_full"] is WhenFull.PRUNE
            network._stops_when_full = not network._prunes_when_full


def prune_overflows(model: Any) -> None:
    """Replace each network in `model._declared` by a copy that prunes, unless it has `when_full="error"`."""
    for name, declared in model._declared.items():
        if isinstance(declared, Network) and not declared._stops_when_full:
            network = model._declared[name] = copy.copy(declared)
            network._prunes_when_full = True


def bound_span(model: Any, network: str, keyword: str, value: int) -> Span:
    """Return the span whose text names the bound `late=` or `capacity=` in results. Raises LoadError without source."""
    # A generated subclass may hold an edited copy of the declaration.
    statements = (find_declaration(base, network) for base in type(model).__mro__)
    statement = next(filter(None, statements), None)
    if statement is None:
        problem = f"the source of {network}, whose {keyword}= is a bound, cannot be read"
        raise error_at(type(model), "Q009", problem, network, f"declare {network} in the class body")
    span = statement.keyword_span(keyword, with_name=True)
    is_given = keyword in given_options(model._meta.parameters_in_use, network)
    # As in `Network(Ping, **options)`, both bounds may lack a keyword. Only their labels then distinguish them.
    if is_given or span == statement.span():
        return LabeledSpan(**vars(span), label=f"{network}.{keyword}={value}")
    return span
