"""The fingerprints that differ from a baseline's record only because a release has changed a shipped model.

The model is loaded again with each earlier release's text of the shipped modules. If a *part* (an action, property,
bound and so on) then has its recorded fingerprint, the user has not edited it, and it counts as unchanged.
"""

import functools
from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import Fingerprinted
from quorate.analyses.suite.definitions.catalog import bound_fingerprints, property_fingerprints
from quorate.analyses.suite.definitions.versions import step_source
from quorate.data.errors import QuorateError
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.loading.earlier_texts import earlier_models, kept_parameters, members_by_origin
from quorate.language.loading.finder import find_model
from quorate.language.model import Model


def as_recorded(current: CheckRecord, record: CheckRecord, check: SuiteCheck) -> CheckRecord:
    """Give each part of a check's model its recorded fingerprint, if an earlier text reproduces it."""
    recorded = _fingerprints(record)
    if record.code is None or current.code is None or recorded <= _fingerprints(current):
        return current
    former = {}
    with suppress(QuorateError):
        if not earlier_models(find_model(check.spec)):
            return current
        model = replace(check, waived=()).load_instance()
        cls: type = type(model)
        pairs = _pair_fingerprints(cls, tuple(model._meta.parameter_values.items()), record.fingerprint_version)
        former = {new: old for new, old in pairs if old in recorded and new not in recorded}

    def restore(parts: Collection[Fingerprinted]) -> tuple[Fingerprinted, ...]:
        return tuple(former.get(part, part) for part in parts)

    claims = []
    for claim in current.claims or ():
        scope = replace(claim.scope, bounds=restore(claim.scope.bounds), fairness=restore(claim.scope.fairness))
        claims.append(replace(claim, subject=former.get(claim.subject, claim.subject), scope=scope))
    code = replace(current.code, actions=restore(current.code.actions), detectors=restore(current.code.detectors))
    return replace(current, claims=tuple(claims), code=code)


def _fingerprints(record: CheckRecord) -> set[Fingerprinted]:
    parts = {
        part for claim in record.claims or () for part in (claim.subject, *claim.scope.bounds, *claim.scope.fairness)
    }
    return parts if record.code is None else {*parts, *record.code.actions, *record.code.detectors}


@functools.lru_cache(maxsize=64)
def _pair_fingerprints(
    cls: type[Model], parameters: tuple[tuple[str, object], ...], version: int
) -> list[tuple[Fingerprinted, Fingerprinted]]:
    """Pair the fingerprint of each part of a model with those that the part has with the earlier texts."""
    pairs = []
    own_names = dict(members_by_origin(cls, shipped=False)).keys() - vars(Model).keys()
    for earlier in earlier_models(cls):
        with suppress(QuorateError):
            model = cls(**dict(parameters))
            old_parts = _parts(earlier(**kept_parameters(model, earlier)), version)
            for key, (new, used) in _parts(model, version).items():
                if key in old_parts:
                    old, formerly_used = old_parts[key]
                    # An old fingerprint cannot show an edit of an override that only the current text uses.
                    if used & own_names <= formerly_used:
                        pairs.append((new, old))
    return pairs


def _parts(model: Model, version: int) -> dict[object, tuple[Fingerprinted, set[str]]]:
    """Return each fingerprint that a record may have, with the names that the code of its part uses."""
    source = step_source(model, version)
    properties = (*model._meta.model_properties(), *model._meta.model_lemmas())
    functions = {prop.name: prop.functions for prop in properties}
    functions |= {action.name: (action.body,) for action in model._meta.actions}
    code = source.step_code()
    subjects = property_fingerprints(source, [prop.name for prop in properties]).values()
    calls = CallGraph(type(model), is_conservative=True)
    parts: dict[object, tuple[Fingerprinted, set[str]]] = {}
    groups = code.actions, code.detectors, subjects, source.assertions(), source.fairness(), bound_fingerprints(source)
    for group, members in enumerate(groups):
        for part in members:
            owners = [step.partition("/")[0] for step in part.steps] or [part.name]
            used = calls.names(function for owner in owners for function in functions.get(owner, ()))
            parts[group, part.name, part.steps] = part, used
    return parts
