"""The checks and properties that a revision declares, but that its baseline lacks because it was not updated.

The revision's checks are not run again. They are assumed to have passed, with the evidence that they have now.
"""

import os
from dataclasses import replace

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import CheckOrigin, PropertyCheck
from quorate.analyses.suite.claim import StepCode, rule_of
from quorate.analyses.suite.claims.comparison import claims_record
from quorate.analyses.suite.config import Suite, read_suite
from quorate.analyses.suite.definitions.catalog import property_fingerprints
from quorate.analyses.suite.definitions.versions import step_source
from quorate.analyses.suite.model_facts import describe_model
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.preparation import prepare_suite
from quorate.host.lazy_checkout import lazy_checkout
from quorate.host.revision import GitRevision
from quorate.language.model import Model


def declared_checks(suite: Suite, revision: GitRevision) -> dict[str, CheckRecord]:
    """Return an empty record for each check that a suite has in a revision. Raises QuorateError."""
    former = revision.former_path(suite.path)
    if former is None:
        return {}
    with lazy_checkout(revision) as checkout:
        old = read_suite(checkout.copy_of(former))
    checks = []
    for check in old.checks:
        # The working models expand the sweeps, so that equal checks get equal names.
        folder = suite.path.parent / os.path.relpath(check.origin.folder, old.path.parent)
        checks.append(replace(check, origin=CheckOrigin(suite.path, folder)))
    prepared = prepare_suite(Suite(suite.path, tuple(checks)))
    return {check.name: CheckRecord(title=check.label if check.title else "") for check in prepared.checks}


def unrecorded_claims(outcome: CheckOutcome, old: Model, record: CheckRecord) -> CheckRecord:
    """Return the claims of a passing check about the `old` version of its model that its `record` lacks."""
    # The result needs `code`, which the fingerprints of version 5 lack.
    new = claims_record(outcome, CheckRecord() if record.code is None else record)
    assert new.claims
    source = step_source(old, new.fingerprint_version)
    recorded = [claim.subject for claim in record.claims or ()]
    current = {claim.subject.name: claim for claim in new.claims}
    declared = _property_names(old)
    removed = declared - _property_names(outcome.check.load_instance())
    removed -= {rule_of(subject.name) for subject in recorded}
    if isinstance(outcome.check, PropertyCheck) and outcome.check.properties:
        removed.intersection_update(outcome.check.properties)
    kept = [name for name in current if rule_of(name) in declared]
    subjects = list(property_fingerprints(source, [*kept, *sorted(removed)]).values())
    # A reduced search may omit assertions.
    if outcome.counts is None or not outcome.counts.is_reduced:
        subjects += [subject for subject in source.assertions() if rule_of(subject.name) not in outcome.check.waived]
    claims = tuple(
        replace(current.get(subject.name, new.claims[-1]), subject=subject)
        for subject in subjects
        if subject not in recorded
    )
    variables = describe_model(outcome.check, old).variable_names
    code = StepCode(source.step_code().actions)
    return CheckRecord(None, claims, variables, code=code, fingerprint_version=new.fingerprint_version)


def _property_names(model: Model) -> set[str]:
    return {prop.name for prop in model._meta.model_properties()}
