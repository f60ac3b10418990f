"""What mends a model in its declarations: what becomes of messages, and what a crash cannot reach."""

from __future__ import annotations

import copy
import linecache
import re
from collections.abc import Container, Iterator

from quorate.analyses.repair.candidates import Candidate
from quorate.analyses.repair.edits import Edit
from quorate.compiler.ir import Site
from quorate.language.collections import Map
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.types import NetworkType

ORDERED = 'order="fifo"'
ARRIVES = "loss=False"
KEPT = "duplicates=True, capacity=None"
"""As a network is by default: a message stays in it, and can be received any number of times."""
DURABLE = "durable=True"


def changed_declarations(model: type[Model], faults: Container[str], promised: Container[str]) -> Iterator[Candidate]:
    """The small changes of declarations, each with what it asks of the world. What is `promised` of messages on their
    way would mean something else where they are kept."""
    for name, declared in model._declarations(Declaration).items():
        if isinstance(declared, Network) and declared.form != "fifo" and declared.capacity is not None:
            yield Candidate((Edit(name, 0, "declared", ORDERED),), 3, cost="keeps order")
        if isinstance(declared, Network) and declared.loss:
            yield Candidate((Edit(name, 0, "declared", ARRIVES),), 3, cost="is sent again")
        elif (
            isinstance(declared, Network)
            and declared.form == "bag"
            and declared.order == "any"
            and name not in promised
        ):
            yield Candidate((Edit(name, 0, "declared", KEPT),), 3, cost="is kept")
        if isinstance(declared, Map) and "crash" in faults and not declared.durable:
            yield Candidate((Edit(name, 0, "declared", DURABLE),), 2, cost="is stored")


def full_network(site: Site | None, model: Model) -> str:
    """The name of the network that has no room for what is sent at a place where a step fails; empty if it is another
    failure."""
    if site is None or site.kind != "capacity":
        return ""
    sent = re.match(r"\w+\.(\w+)\.send", linecache.getline(site.span.path, site.span.line)[site.span.column :])
    return sent[1] if sent and isinstance(model.variables.get(sent[1]), NetworkType) else ""


def redeclared(declared: Declaration, new: str) -> Declaration:
    """A declaration that says one thing more."""
    made = copy.copy(declared)
    if new == DURABLE:
        made.durable = True
    elif isinstance(made, Network):
        if new == ORDERED:
            made.order = made.form = "fifo"
        elif new == ARRIVES:
            made.loss = False
        else:
            made.form, made.capacity = "set", None
    return made
