"""The `diagram_variables` declaration, a model's default choice of the state that sequence diagrams draw."""

from collections.abc import Mapping
from typing import Any

from quorate.data.errors import did_you_mean
from quorate.language.actions import ActionDeclaration
from quorate.language.declarations import Declaration
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.reserved_names import error_at

ATTRIBUTE = "diagram_variables"
USAGE = f'write {ATTRIBUTE} = ["role", "term"], or {{my_property: ["role", "term"]}}'


def diagram_variables(model: Any, property_name: str | None) -> tuple[str, ...]:
    """Return the variables that a model chooses for the diagrams of a property, or () if it makes no choice."""
    choices = declared_diagram_variables(model)
    return choices.get(property_name, choices.get(None, ()))


def declared_diagram_variables(model: Any) -> dict[str | None, tuple[str, ...]]:
    """Return a model's choices by property name, or under None for all. Raise LoadError if they are invalid."""
    cls = type(model)
    declared = getattr(cls, ATTRIBUTE, ())
    # Older models may use the name for a variable, a parameter, an action, a property or a method.
    if isinstance(declared, Declaration | Expression | ActionDeclaration | Property) or callable(declared):
        return {}
    if not isinstance(declared, Mapping):
        return {None: _variable_names(model, declared)}
    for key in declared:
        if not isinstance(key, Property):
            raise error_at(cls, "Q024", f"the key {key!r} in {ATTRIBUTE} is not a property", ATTRIBUTE, USAGE)
    return {prop.name: _variable_names(model, names) for prop, names in declared.items()}


def _variable_names(model: Any, names: Any) -> tuple[str, ...]:
    if not isinstance(names, list | tuple) or not all(isinstance(name, str) for name in names):
        raise error_at(type(model), "Q024", f"{ATTRIBUTE} must list variable names as strings", ATTRIBUTE, USAGE)
    # A subclass may remove a variable that its base class lists.
    inherited = (vars(base) for base in type(model).__mro__[1:] if ATTRIBUTE in vars(base))
    removed = {
        name
        for attributes in inherited
        for name, value in attributes.items()
        if isinstance(value, Declaration) and value.is_variable
    }
    for name in names:
        if name not in model._meta.variables and name not in removed:
            hint = (
                did_you_mean(name, list(model._meta.variables))
                or f"the variables are {', '.join(model._meta.variables)}"
            )
            message = f"{ATTRIBUTE} lists {name}, which is not a state variable"
            raise error_at(type(model), "Q024", message, ATTRIBUTE, hint)
    return tuple(name for name in dict.fromkeys(names) if name in model._meta.variables)
