"""Translation validation of only those actions and properties that no earlier proof has compared with Python."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from quorate.analyses.prove.assumptions import ProofAssumptions
from quorate.analyses.prove.parameterized.known_answers import ProofDigests
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.validation.validate import action_label, validate_encoding
from quorate.compiler.build import ModelBuild
from quorate.compiler.fingerprint import Fingerprinter
from quorate.host.digest import digest


def validate_changes(
    solver: ParameterizedSolver,
    build: ModelBuild,
    goals: Sequence[int],
    assumptions: ProofAssumptions,
    digests: ProofDigests | None,
) -> Counter[str]:
    """Do what `validate_encoding` does, but count an earlier comparison of the same source and IR."""
    if digests is None:
        return validate_encoding(solver, build.model, goals, assumptions=assumptions)
    # Python runs the source, so equal IR is not enough.
    fingerprint = Fingerprinter(build.model).fingerprint
    sources = {action.name: fingerprint(action.body) for action in build.model._meta.actions}
    keys = {}
    for action, code in zip(solver.system.actions, digests.actions, strict=True):
        keys[action_label(action)] = digest(f"{code} {sources.get(action.name)}")
    step_invariants = []
    for goal in goals:
        prop = solver.properties[goal]
        key = keys[f"property {prop.name}"] = digest(f"{digests.properties[goal]} {fingerprint(prop.predicate)}")
        if prop.is_step_invariant:
            # It is compared on the steps of every action.
            step_invariants.append(key)

    entry = build.results.entry("validated", digests.context, digests.start, step_invariants)
    known = set(entry.read_json() or ())
    compared = {subject for subject, key in keys.items() if key in known}
    counts = validate_encoding(solver, build.model, goals, assumptions=assumptions, compared=compared)
    entry.write_json(sorted(known | {key for subject, key in keys.items() if counts[subject]}))
    return counts
