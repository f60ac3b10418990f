"""A model that does nothing but what another one does: `implements = refines(Voting, as_voting)`."""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError, UsageError
from quorate.language.actions import ActionDeclaration
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Condition
from quorate.language.state import State, data_of
from quorate.language.types import Compound, NodeValue, Type


@dataclass(frozen=True)
class Refinement(Property):
    """Each run is one of the model `above`, seen through a mapping: the predicate."""

    above: Any = None

    def __set_name__(self, owner: type, name: str) -> None:
        object.__setattr__(self, "given", name)

    @property
    def conditions(self) -> tuple[Condition, ...]:
        """It has none that are true or false."""
        return ()

    @property
    def functions(self) -> tuple[Callable[..., Any], ...]:
        above = _class_of(self.above)
        steps = (getattr(above, name) for name in dir(above))
        return (self.predicate, *(one.body for one in steps if isinstance(one, ActionDeclaration)))

    @property
    def doc(self) -> str:
        return f"Each step is one of {_class_of(self.above).__name__}, or changes nothing there."

    def model_above(self, model: Model) -> Model:
        """The other model, with the values that this one has for parameters of the same name."""
        if isinstance(self.above, Model):
            return self.above
        names = {*self.above.parameters(), *self.above._node_counts()}
        made: Model = self.above(**{name: value for name, value in model.parameters_in_use.items() if name in names})
        return made

    def image(self, view: Any, above: Model) -> State:
        """The state of the model above for a state of this one, given as a view of it. Raises UsageError."""
        return image(self.mapping, view, above)

    def raw_image(self, above: Model) -> Callable[[Any], State]:
        """The mapping as a function that raises what it raises."""

        def made(view: Any) -> State:
            return mapped(self.mapping, view, above)

        made.__name__ = self.predicate.__name__
        return made

    @property
    def mapping(self) -> Callable[..., Any] | None:
        """The function from states to states; None if each variable is the one of its name."""
        return None if self.predicate is _as_it_is else self.predicate


def refines(above: Any, mapping: Callable[..., Any] | None = None, *, name: str = "") -> Refinement:
    """Each step of this model is a step of another one, or changes nothing there; it starts where that one does, and is
    as fair.

    `mapping` is a function of this model that returns a dict with the other one's variables. Without it they are
    variables of the same names here.
    """
    if not (isinstance(above, Model) or (isinstance(above, type) and issubclass(above, Model))):
        cure = "write refines(Voting, as_voting), with Voting another model"
        raise DeclarationError("Q022", f"refines takes a model, and {above!r} is none", cure)
    if mapping is not None and not isinstance(mapping, FunctionType):
        cure = "write def as_voting(self): return {...}, and refines(Voting, as_voting)"
        raise DeclarationError("Q022", f"refines takes a function, and {mapping!r} is none", cure)
    return Refinement(
        "refines", mapping or _as_it_is, given=name or f"refines_{_class_of(above).__name__}", above=above
    )


def _as_it_is(model: Any) -> Any:
    """The mapping that changes nothing."""
    return {name: getattr(model, name) for name in model.variables}


def _class_of(above: Any) -> type:
    return above if isinstance(above, type) else type(above)


def mapped(mapping: Callable[..., Any] | None, view: Any, above: Model) -> State:
    """The state above that a mapping makes of a view of the model. Raises UsageError, and what the mapping raises."""
    found: Mapping[str, Any] = dict((mapping or _as_it_is)(view))
    values = {name: found[name] for name in above.variables if name in found} if mapping is None else found
    wrong = [name for name in (*above.variables, *values) if (name in above.variables) != (name in values)]
    if wrong:
        raise UsageError(f"the mapping must give the variables {', '.join(above.variables)}; see {wrong[0]}")
    return above.state_from_data({name: _plain(kind, values[name]) for name, kind in above.variables.items()})


def image(mapping: Callable[..., Any] | None, view: Any, above: Model) -> State:
    """The same. Raises UsageError for whatever goes wrong."""
    try:
        return mapped(mapping, view, above)
    except UsageError:
        raise
    except Exception as error:  # noqa: BLE001 - whatever the user's function raises is what is reported
        raise UsageError(f"the mapping fails: {type(error).__name__}: {error}") from None


def _plain(kind: Type, value: Any) -> Any:
    """A value that a mapping gives, in data form; one of the model that is mapped, or a plain one of Python."""
    return data_of(value if isinstance(value, Compound | enum.Enum | NodeValue) else kind.check(value))
