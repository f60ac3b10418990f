"""Repairs that change declarations: the delivery guarantees of networks and the durability of variables."""

import copy
import linecache
import re
from collections.abc import Container, Iterator

from quorate.compiler.ir import Site
from quorate.extensions.repair.candidates import Candidate
from quorate.extensions.repair.edits import Edit
from quorate.language.collections import Map
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.types import NetworkType

FIFO_ORDER = 'order="fifo"'
NO_LOSS = "loss=False"
KEEP_MESSAGES = "duplicates=True, loss=False, capacity=None"
"""A message stays in the network and can be received any number of times."""
DURABLE = "durable=True"


def declaration_repairs(model: type[Model], faults: Container[str], observed: Container[str]) -> Iterator[Candidate]:
    """Yield candidates that change one declaration, each with its tradeoff. A network that is `observed` by a property
    is never made to keep its messages, because that would change the property's meaning."""
    for name, declared in model._declarations(Declaration).items():
        if (
            isinstance(declared, Network)
            and declared.form != "fifo"
            and (declared.capacity is not None or declared._is_unbounded)
        ):
            yield Candidate((Edit(name, 0, "declared", FIFO_ORDER),), 3, tradeoff="keeps order")
        if isinstance(declared, Network) and declared.loss is True:
            yield Candidate((Edit(name, 0, "declared", NO_LOSS),), 3, tradeoff="is sent again")
        elif (
            isinstance(declared, Network)
            and declared.form == "bag"
            and declared.loss is False
            and declared.order == "any"
            and name not in observed
        ):
            yield Candidate((Edit(name, 0, "declared", KEEP_MESSAGES),), 3, tradeoff="is kept")
        if isinstance(declared, Map) and "crash" in faults and not declared._may_be_durable:
            yield Candidate((Edit(name, 0, "declared", DURABLE),), 2, tradeoff="is stored")


def find_full_network(site: Site | None, model: Model) -> str:
    """Return the name of the network whose capacity is exceeded by the `send` at `site`, or "" for any other error."""
    if site is None or site.kind != "capacity":
        return ""
    send = re.match(r"\w+\.(\w+)\.send", linecache.getline(site.span.path, site.span.line)[site.span.column :])
    return send[1] if send and isinstance(model._meta.variables.get(send[1]), NetworkType) else ""


def apply_keywords(declared: Declaration, keywords: str) -> Declaration:
    """Return a copy of a declaration with `keywords` applied. It must be a constant of this module, like `DURABLE`."""
    result = copy.copy(declared)
    if keywords == DURABLE:
        result.durable = True
    elif isinstance(result, Network):
        if keywords == FIFO_ORDER:
            result.order = result.form = "fifo"
            return result
        result.loss, result._declares_loss = False, True
        if keywords == KEEP_MESSAGES:
            result.form, result.capacity = "set", None
    return result
