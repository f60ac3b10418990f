"""The liveness properties that the proof rule covers, split into a goal and a premise."""

from dataclasses import dataclass
from typing import Literal

from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Formula, Predicate

ClaimShape = Literal["eventually", "always_eventually", "eventually_always", "leads_to"]


@dataclass(frozen=True)
class LivenessClaim:
    """A property as its class declares it, before a quantifier is expanded. Only `leads_to` has a `premise`."""

    prop: Property
    shape: ClaimShape
    goal: Predicate
    premise: Predicate | None = None

    @property
    def name(self) -> str:
        return self.prop.name

    def instances(self, model: Model) -> list[LivenessClaim]:
        """Return the claim for each value of its quantified arguments in `model`, or else the claim itself."""
        if not self.prop.each:
            return [self]
        expanded = (prop for prop in model._meta.model_properties() if prop.name.startswith(f"{self.name}("))
        return [claim for prop in expanded if (claim := as_claim(prop)) is not None]


def as_claim(prop: Property) -> LivenessClaim | None:
    """Return the claim of a property whose formula has one of the four shapes, and None for any other property."""
    if not prop.is_temporal or prop.kind in ("recoverable", "refines"):
        return None
    match prop.of_runs:
        case Formula("eventually", (Formula("is", (goal,)),)):
            return LivenessClaim(prop, "eventually", goal)
        case Formula("always", (Formula("eventually", (Formula("is", (goal,)),)),)):
            return LivenessClaim(prop, "always_eventually", goal)
        case Formula("eventually", (Formula("always", (Formula("is", (goal,)),)),)):
            return LivenessClaim(prop, "eventually_always", goal)
        case Formula(
            "always",
            (Formula("implies", (Formula("is", (premise,)), Formula("eventually", (Formula("is", (goal,)),)))),),
        ):
            return LivenessClaim(prop, "leads_to", goal, premise)
    return None


def declared_claims(model: Model) -> list[LivenessClaim]:
    """Return the claims of a model's class, in order of declaration."""
    return [claim for prop in type(model)._meta.model_properties() if (claim := as_claim(prop)) is not None]
