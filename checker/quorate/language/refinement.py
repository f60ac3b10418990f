"""Refinement mappings (Abadi and Lamport 1991): `implements = refines(Voting, as_voting)`."""

import enum
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError, UsageError
from quorate.language.actions import ActionDeclaration
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Predicate
from quorate.language.state import State, value_to_data
from quorate.language.types import Compound, NodeValue, Type


@dataclass(frozen=True)
class Refinement(Property):
    """The property that every behavior maps to a behavior of the `abstract` model. `predicate` is the mapping."""

    abstract: Any = None

    def __set_name__(self, owner: type, name: str) -> None:
        object.__setattr__(self, "given", name)

    @property
    def conditions(self) -> tuple[Predicate, ...]:
        """Empty, because the mapping is not a Boolean predicate."""
        return ()

    @property
    def functions(self) -> tuple[Callable[..., Any], ...]:
        abstract = _model_class(self.abstract)
        members = (getattr(abstract, name) for name in dir(abstract))
        return (self.predicate, *(member.body for member in members if isinstance(member, ActionDeclaration)))

    @property
    def doc(self) -> str:
        return f"Every step maps to a step of {_model_class(self.abstract).__name__} or to stuttering."

    def abstract_model(self, model: Model) -> Model:
        """Instantiate the abstract model, copying the values of same-named parameters from the concrete `model`."""
        if isinstance(self.abstract, Model):
            return self.abstract
        names = {*self.abstract._meta.parameters(), *self.abstract._meta.node_counts()}
        spec: Model = self.abstract(
            **{name: value for name, value in model._meta.parameters_in_use.items() if name in names}
        )
        return spec

    def abstract_state(self, view: Any, abstract: Model) -> State:
        """Map `view`, the model bound to a state, to a state of `abstract`. Raise UsageError on failure."""
        return map_state(self.mapping, view, abstract)

    def state_mapper(self, abstract: Model) -> Callable[[Any], State]:
        """Return a function from concrete to abstract states. Exceptions from the user's mapping propagate."""

        def mapper(view: Any) -> State:
            return apply_mapping(self.mapping, view, abstract)

        mapper.__name__ = self.predicate.__name__
        return mapper

    @property
    def mapping(self) -> Callable[..., Any] | None:
        """The refinement mapping, or None if variables map to those of the same name."""
        return None if self.predicate is _identity_mapping else self.predicate


def refines(above: Any, mapping: Callable[..., Any] | None = None, *, name: str = "") -> Refinement:
    """Declare that this model refines the abstract model `above`, given as a class or an instance.

    Initial states must map to initial states of `above`, each step must map to one of its steps or to stuttering, and
    its fairness must hold. `mapping` takes this model and returns a dict of the abstract variables. By default,
    variables map to those of the same name. `name` is the property's name when it is not assigned to an attribute.
    """
    if not (isinstance(above, Model) or (isinstance(above, type) and issubclass(above, Model))):
        hint = "write refines(Voting, as_voting), with Voting another model"
        raise DeclarationError("Q022", f"refines needs a model, not {above!r}", hint)
    if mapping is not None and not isinstance(mapping, FunctionType):
        hint = "write def as_voting(self): return {...}, and refines(Voting, as_voting)"
        raise DeclarationError("Q022", f"refines needs a function as its mapping, not {mapping!r}", hint)
    return Refinement(
        "refines", mapping or _identity_mapping, given=name or f"refines_{_model_class(above).__name__}", abstract=above
    )


def _identity_mapping(model: Any) -> Any:
    return {name: getattr(model, name) for name in model._meta.variables}


def _model_class(model: Any) -> type:
    return model if isinstance(model, type) else type(model)


def apply_mapping(mapping: Callable[..., Any] | None, view: Any, abstract: Model) -> State:
    """Map `view` to a state of `abstract`. Raise UsageError for a bad result; the mapping's exceptions propagate."""
    result: Mapping[str, Any] = dict((mapping or _identity_mapping)(view))
    values = {name: result[name] for name in abstract._meta.variables if name in result} if mapping is None else result
    mismatched = [
        name for name in (*abstract._meta.variables, *values) if (name in abstract._meta.variables) != (name in values)
    ]
    if mismatched:
        names = ", ".join(abstract._meta.variables)
        raise UsageError(f"the mapping must return the variables {names}; missing or extra: {mismatched[0]}")
    return abstract._interpreter.state_from_data(
        {name: _to_data(kind, values[name]) for name, kind in abstract._meta.variables.items()}
    )


def map_state(mapping: Callable[..., Any] | None, view: Any, abstract: Model) -> State:
    """Call `apply_mapping`, converting any exception to UsageError."""
    try:
        return apply_mapping(mapping, view, abstract)
    except UsageError:
        raise
    except Exception as error:  # noqa: BLE001 - report any exception from the user's function
        raise UsageError(f"the refinement mapping raised {type(error).__name__}: {error}") from None


def _to_data(kind: Type, value: Any) -> Any:
    """Convert a mapping's result, either a model value or a plain Python value, to JSON-compatible data."""
    return value_to_data(value if isinstance(value, Compound | enum.Enum | NodeValue) else kind.check(value))
