"""Reasons why a check or a proof is wholly or partly vacuous."""

from dataclasses import dataclass
from typing import assert_never

from quorate.data.errors import NOTHING_CHECKED, join_names
from quorate.data.fieldless import Fieldless

# -- partly vacuous


@dataclass(frozen=True)
class NeverReached:
    """A `@reachable` property that no explored state satisfies. `within_bounds` is True if bounds pruned states."""

    within_bounds: bool


@dataclass(frozen=True)
class PremiseNeverTrue:
    """A temporal property whose premise, named by `condition`, is never true."""

    condition: str


@dataclass(frozen=True)
class PremiseNotReached:
    """A proved `leads_to` whose premise, named by `condition`, no search has found to be true."""

    condition: str


@dataclass(frozen=True)
class ActionsProvedDead:
    """A parameterized proof whose invariants also imply that these actions are never enabled."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class NothingCanFail:
    """A check whose properties all pass vacuously. `causes` pairs the name of each with the cause and its remedy."""

    causes: tuple[tuple[str, str], ...]


# -- nothing was checked


class NoVerdicts(Fieldless):
    """There were no property verdicts from which to derive an overall verdict."""


class NoInitialState(Fieldless):
    """A model whose set of initial states is empty."""


@dataclass(frozen=True)
class NoEnabledStep:
    """A model that can never take a step. `is_cut` means that bounds prune every step."""

    is_cut: bool = False


@dataclass(frozen=True)
class OnlyStutteringSteps:
    """A model whose only enabled actions leave the state unchanged."""

    actions: tuple[str, ...]


@dataclass(frozen=True)
class ScenarioStepImpossible:
    """A scenario step (1-based `number`) that can never follow the preceding steps."""

    number: int
    step: str


class NoPropertyChosen(Fieldless):
    """A check for which none of the model's properties was selected."""


@dataclass(frozen=True)
class OnlyTemporalProperties:
    """A model whose properties are all temporal, so that only `check` can decide them."""

    model: str


@dataclass(frozen=True)
class NoProperty:
    """A model without properties. The `forgotten` methods look like invariants without a decorator."""

    model: str
    forgotten: tuple[str, ...] = ()


class NoInvariant(Fieldless):
    """A proof attempt on a model without invariants."""


type VacuityReason = (
    NeverReached
    | PremiseNeverTrue
    | PremiseNotReached
    | ActionsProvedDead
    | NothingCanFail
    | NoVerdicts
    | NoInitialState
    | NoEnabledStep
    | OnlyStutteringSteps
    | ScenarioStepImpossible
    | NoPropertyChosen
    | OnlyTemporalProperties
    | NoProperty
    | NoInvariant
)


def is_fully_vacuous(reason: VacuityReason) -> bool:
    partly = NeverReached | PremiseNeverTrue | PremiseNotReached | ActionsProvedDead | NothingCanFail
    return not isinstance(reason, partly)


def describe_reason(reason: VacuityReason) -> str:
    match reason:
        case NeverReached(within_bounds):
            return f"no reachable state{' within the bounds' if within_bounds else ''} satisfies it"
        case PremiseNeverTrue(condition):
            return f"{condition} is never true"
        case PremiseNotReached(condition):
            return f"the proof is vacuous: {condition} is never true in the instances that were searched"
        case ActionsProvedDead(actions):
            return f"the proof is vacuous: {join_names(actions)} can never be taken"
        case NothingCanFail(causes):
            names: dict[str, list[str]] = {}
            for name, cause in causes:
                names.setdefault(cause, []).append(name)
            findings = (f"{join_names(group)} cannot fail ({cause})" for cause, group in names.items())
            return f"the check is vacuous: {'; '.join(findings)}"
        case NoVerdicts():
            return NOTHING_CHECKED
        case NoInitialState():
            return f"{NOTHING_CHECKED}: there is no initial state"
        case NoEnabledStep(is_cut):
            return f"{NOTHING_CHECKED}: {'bounds prune every step' if is_cut else 'no action is ever enabled'}"
        case OnlyStutteringSteps(actions):
            verb = "changes" if len(actions) == 1 else "change"
            return f"{NOTHING_CHECKED}: {join_names(actions)} never {verb} the state, and no other action is enabled"
        case ScenarioStepImpossible(number, step):
            return f"{NOTHING_CHECKED}: step {number} of the scenario, {step}, cannot follow the preceding steps"
        case NoPropertyChosen():
            return f"{NOTHING_CHECKED}: no property was selected"
        case OnlyTemporalProperties(model):
            return f"{NOTHING_CHECKED}: {model} has only temporal properties, which need `quorate check`"
        case NoProperty(model, forgotten):
            hint = f"; is @invariant missing above {' and '.join(forgotten)}?" if forgotten else ""
            return f"{NOTHING_CHECKED}: {model} has no property{hint}"
        case NoInvariant():
            return f"{NOTHING_CHECKED}: there is no invariant to prove"
        case _:
            assert_never(reason)
