"""The invariants that cannot fail in any configuration of a suite, and that therefore pass for lack of scope."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.defaults import free_parameters
from quorate.analyses.suite.checks import ProofCheck, PropertyCheck, SearchCheck, SuiteCheck
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.known_violations import checks_of_correct_models
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.errors import Exit, QuorateError
from quorate.host.bug_log import log_if_bug
from quorate.host.cache import default_cache_dir
from quorate.language.loading.finder import find_model
from quorate.language.loading.property_selection import select_properties, with_selected_lemmas
from quorate.language.model import Model, user_classes
from quorate.language.properties.base import Property

type InvariantKey = tuple[type, str]
"""The class that defines an invariant, and its name. Subclasses share the key of an inherited invariant."""


@dataclass(frozen=True)
class VacuousInvariant:
    """An invariant that every type-correct state satisfies, in each configuration in which the `suite` checks it.

    `model` is the model of the last such check. `unless` lists parameter values at which that check could fail.
    `label` is the name, preceded by its class if the suite has another invariant of that name.
    """

    suite: Suite
    model: str
    name: str
    label: str
    unless: tuple[tuple[str, int], ...]


@dataclass(frozen=True)
class _CheckConfiguration:
    """The model instance of a check, with the invariants that it checks. A proof can cover further parameter values."""

    check: SuiteCheck
    model: Model
    invariants: Mapping[InvariantKey, Property]
    has_free_parameters: bool


def find_vacuous_invariants(
    suites: Sequence[Suite], outcomes: Sequence[CheckOutcome], interrupted: Callable[[], bool]
) -> tuple[VacuousInvariant, ...] | None:
    """Return the invariants that are proved vacuous throughout their suite, including its big checks.

    Return None if the run was interrupted, found a violation, or has a check that cannot run.
    """
    if interrupted():
        return None
    if any(not outcome.has_run or outcome.error or outcome.is_unexpected_violation for outcome in outcomes):
        return None
    try:
        vacuous = tuple(item for suite in suites for item in _find_in_suite(suite, outcomes, interrupted))
    except QuorateError as error:
        log_if_bug(error)
        # A big check that did not run may be invalid, which must not change the answer.
        return None
    return None if interrupted() else vacuous


def _find_in_suite(
    suite: Suite, outcomes: Sequence[CheckOutcome], interrupted: Callable[[], bool]
) -> list[VacuousInvariant]:
    # Imported lazily because it loads the compiler.
    from quorate.analyses.vacuity.compiled_invariant import compile_invariants
    from quorate.analyses.vacuity.validity import check_validity

    configurations = [
        _configure(check) for check in checks_of_correct_models(suite) if isinstance(check, PropertyCheck)
    ]
    may_fail = {key for configuration in configurations for key in _known_to_be_fallible(configuration, outcomes)}
    last_vacuous: dict[InvariantKey, _CheckConfiguration] = {}
    for configuration in configurations:
        undecided = {key: prop for key, prop in configuration.invariants.items() if key not in may_fail}
        if not undecided or interrupted():
            continue
        conditions = compile_invariants(configuration.model, list(undecided.values()))
        for key, is_valid in zip(undecided, check_validity(conditions, default_cache_dir(), interrupted), strict=True):
            if is_valid:
                last_vacuous[key] = configuration
            else:
                # If z3 cannot decide one configuration, the others cannot complete the proof.
                may_fail.add(key)
    uses = Counter(name for _, name in {*may_fail, *last_vacuous})
    vacuous = []
    for (owner, name), last in last_vacuous.items():
        if (owner, name) not in may_fail:
            label = name if uses[name] == 1 else f"{owner.__name__}.{name}"
            unless = _suggest_parameters(last.model, name, interrupted)
            vacuous.append(VacuousInvariant(suite, last.check.model, name, label, unless))
    return vacuous


def _configure(check: PropertyCheck) -> _CheckConfiguration:
    model_class = check.load_class()
    unbounded, points = check.expand_parameters(model_class)
    model = with_selected_lemmas(model_class(**points[0]), check.properties)
    classes = user_classes(find_model(check.spec))
    invariants = {
        (_defining_class(classes, prop.name), prop.name): prop
        for prop in select_properties(model, check.properties or None)
        if prop.is_any_invariant
    }
    has_free_parameters = isinstance(check, ProofCheck) and bool(unbounded or free_parameters(model, check.assignments))
    return _CheckConfiguration(check, model, invariants, has_free_parameters)


def _defining_class(classes: Sequence[type], name: str) -> type:
    """Return the class that introduces a model's invariant, given the model's `classes` in MRO order."""
    for cls in classes:
        if name in vars(cls):
            return cls
        if (prop := _declared_properties(cls).get(name)) is not None:
            # A subclass repeats the entries of a list in order to extend it.
            return next(base for base in reversed(classes) if _declared_properties(base).get(name) == prop)
    # No class declares a generated invariant.
    return next(base for base in reversed(classes) if issubclass(base, Model))


def _declared_properties(cls: type) -> dict[str, Property]:
    """Return, by name, the properties in a class's own body: its attributes and the entries of its lists."""
    groups = (value if isinstance(value, list | tuple) else [value] for value in vars(cls).values())
    return {entry.name: entry for group in groups for entry in group if isinstance(entry, Property)}


def _known_to_be_fallible(configuration: _CheckConfiguration, outcomes: Sequence[CheckOutcome]) -> list[InvariantKey]:
    """Return the invariants of a configuration for which a proof of vacuity is known to be out of reach."""
    check = configuration.check
    passed = [
        outcome
        for outcome in outcomes
        if outcome.check.name == check.name
        and outcome.check.origin.suite == check.origin.suite
        and outcome.exit_code == Exit.HOLDS
    ]
    if configuration.has_free_parameters and not any(map(_is_proof_at_fixed_values, passed)):
        trivial = {claim.subject.name for outcome in passed for claim in outcome.claims if not claim.can_fail}
        return [key for key, prop in configuration.invariants.items() if prop.name not in trivial]
    # A passing search has already examined its highlighted invariants.
    names = {
        item.name
        for outcome in passed
        if isinstance(check, SearchCheck)
        for item in outcome.properties
        if item.name in check.origin.highlight and item.cannot_fail is None
    }
    return [key for key, prop in configuration.invariants.items() if prop.name in names]


def _is_proof_at_fixed_values(outcome: CheckOutcome) -> bool:
    """Return True for a proof that did not generalize over any parameter."""
    return outcome.proof is not None and not outcome.proof.unbounded and not outcome.proof.scope.free


def _suggest_parameters(model: Model, name: str, interrupted: Callable[[], bool]) -> tuple[tuple[str, int], ...]:
    from quorate.analyses.vacuity.vacuity import vacuous_invariants

    finding = vacuous_invariants(model, [name], interrupted=interrupted).get(name)
    return () if finding is None else finding.unless
