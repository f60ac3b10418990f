"""What a search is a search of: a stored one goes on only where all of this is the same.

The states of the files mean the same if the variables have the same types and bits. They are right if each action,
constraint and property says the same, with the same parameters; the initial states are compared by themselves. How
Quorate compiles or searches plays no part.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from quorate.codegen.packing.layout import state_layout
from quorate.compiler import ir
from quorate.compiler.fingerprint import Fingerprints, spelled
from quorate.data.errors import listed
from quorate.language.model import Model
from quorate.language.properties.base import Property


def identity(
    model: Model,
    system: ir.System,
    chosen: Sequence[Property],
    options: dict[str, bool],
    method: type[Fingerprints] = Fingerprints,
) -> dict[str, Any]:
    """What a search of the `chosen` properties of a compiled model is of, as plain data. The numbers of actions and
    properties in a `Checkpoint` are their positions here."""
    prints, layout = method(model), state_layout(system.variables)
    declared = {action.name: action for action in model.actions}

    def said(name: str) -> str:
        action = declared.get(name)
        if action is None:
            # a step in which a network loses a message has no text
            return ""
        received = () if action.message is None else (action.message,)
        what = prints.of(action.body, types=(*received, *prints.argument_types(action)))
        return " ".join([what, *(f"{argument} in {place}" for argument, place in action.contents.items())])

    def properties(some: Sequence[Property]) -> list[list[str]]:
        return [[prop.name, f"{prop.kind} {prints.of(*prop.conditions)}"] for prop in some]

    return {
        "model": type(model).__name__,
        "parameters": dict(model.parameter_values),
        "options": options,
        "words": layout.words,
        "variables": [[name, spelled(kind), layout.firsts[name]] for name, kind in system.variables],
        "actions": [[action.name, said(action.name)] for action in system.actions],
        "constraints": properties(model.constraints()),
        "properties": properties(chosen),
    }


def difference(there: dict[str, Any], wanted: dict[str, Any]) -> str | None:
    """The difference between a stored search and the one that is wanted, in words; None if there is none."""
    if there["model"] != wanted["model"]:
        return f"this is a search of {there['model']}, not of {wanted['model']}"
    if there["parameters"] != wanted["parameters"]:
        return f"this search has {', '.join(f'{name}={value}' for name, value in there['parameters'].items())}"
    if [name for name, _ in there["properties"]] != [name for name, _ in wanted["properties"]]:
        return f"this search is about {listed([name for name, _ in there['properties']]) or 'no property'}"
    if there["options"] != wanted["options"]:
        there, wanted = there["options"], wanted["options"]
        return f"this search has {', '.join(f'{name}={there[name]}' for name in wanted if there[name] != wanted[name])}"
    edited = [
        str(one[0])
        for part in ("variables", "actions", "constraints", "properties")
        for one in wanted[part]
        if one not in there[part]
    ]
    if edited:
        return f"{wanted['model']} was edited since this search began: {listed(edited)}"
    if there != wanted:
        return f"{wanted['model']} was edited since this search began"
    return None
