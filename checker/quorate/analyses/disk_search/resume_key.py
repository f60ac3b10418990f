"""The resume key, which must be unchanged for a stored search to continue.

Stored states keep their meaning if the variables have the same types and bit layout. They remain correct if the
parameters and the fingerprints of all actions, constraints and properties are the same. Initial states are compared
separately. The key does not depend on how Quorate compiles or searches, except that it lists the corrected results
that concern the model.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from quorate.analyses.compatibility.corrections import correction_names
from quorate.codegen.packing.layout import state_layout
from quorate.compiler import ir
from quorate.compiler.fingerprint import Fingerprinter, canonical_type
from quorate.language.capacity_bounds import capacity_bounds
from quorate.language.model import Model
from quorate.language.params import Param
from quorate.language.properties.base import Property


class ResumeFingerprinter(Fingerprinter):
    """The fingerprints of the current format. They cover the value of a parameter, but not its default."""

    def _model_attributes(self, name: str) -> Iterator[tuple[str, Any]]:
        definitions = list(super()._model_attributes(name))
        # A subclass redeclares a parameter to change its default. All these declarations have the same value.
        is_parameter = all(isinstance(value, Param) and value.name == name for _, value in definitions)
        return iter(definitions[:1] if is_parameter else definitions)


def compute_resume_key(
    model: Model,
    system: ir.System,
    chosen: Sequence[Property],
    options: dict[str, bool],
    method: type[Fingerprinter] = ResumeFingerprinter,
) -> dict[str, Any]:
    """Return the JSON resume key for a search of the `chosen` properties. A `Checkpoint` numbers actions and properties
    by their positions in this key."""
    fingerprints, layout = method(model), state_layout(system.variables)
    declared = {action.name: action for action in model._meta.actions}

    def action_fingerprint(name: str) -> str:
        action = declared.get(name)
        if action is None:
            # A message loss action has no source code.
            return ""
        received = () if action.message is None else (action.message,)
        body = fingerprints.fingerprint(action.body, types=(*received, *fingerprints.argument_types(action)))
        domains = [f"{argument} in {source}" for argument, source in action.contents.items()]
        # The bound `late=` guards the action, but is not in its source.
        bound = model._meta.late_bound
        guards = [f"late={bound.limit}"] if bound is not None and action.message is None else []
        guards += [f"{network} prunes" for network in capacity_bounds(model)]
        return " ".join([body, *domains, *guards])

    def property_fingerprints(props: Sequence[Property]) -> list[list[str]]:
        return [[prop.name, f"{prop.kind} {fingerprints.fingerprint(*prop.conditions)}"] for prop in props]

    return {
        "model": type(model).__name__,
        "parameters": dict(model._meta.parameter_values),
        "options": options,
        "words": layout.words,
        "variables": [[name, canonical_type(kind), layout.offsets[name]] for name, kind in system.variables],
        "actions": [[action.name, action_fingerprint(action.name)] for action in system.actions],
        "constraints": property_fingerprints(model._meta.constraints()),
        "properties": property_fingerprints(chosen),
        "corrections": list(correction_names(model)),
    }
