"""The lines of a report about translation validation: a withdrawn proof, and what was compared only in part."""

from collections import Counter
from collections.abc import Iterator, Sequence

from quorate.data.errors import BUG_REPORT_HINT, join_names
from quorate.data.proof_results import ProofResult
from quorate.data.validation import InductionReach, Mistranslation


def describe_mistranslation(mistranslation: Mistranslation) -> str:
    withdrawn = "Every proof is" if mistranslation.is_shared else "The proof for any size is"
    return f"{withdrawn} withdrawn, because Quorate mistranslates {mistranslation.subject}: {BUG_REPORT_HINT}"


def validation_remarks(result: ProofResult, *, verbose: bool) -> Iterator[str]:
    """Yield the gaps in the validation of a proof. `verbose` adds the subjects that needed smaller sizes."""
    if verbose and result.mistranslation is not None:
        yield f"Validation of {result.mistranslation.subject} failed: {result.mistranslation.detail}"
    if undecided := result.validation.undecided:
        yield f"z3 could not validate the encoding of {_count(undecided)}{_listing(undecided, verbose=verbose)}"
    by_values: dict[str, list[str]] = {}
    for subject, values in result.validation.reduced if verbose else ():
        by_values.setdefault(values, []).append(subject)
    for values, subjects in by_values.items():
        yield f"z3 validated the encoding of {_count(subjects)} only with {values}{_listing(subjects, verbose=True)}"
    if result.uncompared:
        yield f"Validation could not compare {join_names(result.uncompared)} with Python"
    if verbose and (reach := result.validation.second_induction) is not None:
        yield describe_reach(reach)


def describe_reach(reach: InductionReach) -> str:
    if reach.instance is None:
        return "The second induction finished no instance"
    size = f" at {reach.nodes} node{'s' * (reach.nodes > 1)}," if reach.nodes else ""
    sampled = "" if reach.has_all_initial_states else ", on a sample of its initial states"
    return f"The second induction confirmed the proof{size} in {reach.instance}{sampled}"


def _count(subjects: Sequence[str]) -> str:
    """Count subjects by kind, as in "1 action and 2 properties"."""
    counts = Counter(subject.partition(" ")[0] for subject in subjects)
    plurals = {"action": "actions", "property": "properties"}
    return join_names([f"{count} {kind if count == 1 else plurals[kind]}" for kind, count in sorted(counts.items())])


def _listing(subjects: Sequence[str], *, verbose: bool) -> str:
    if not verbose:
        return " (-v lists them)" if len(subjects) > 1 else " (-v names it)"
    return f": {join_names([subject.partition(' ')[2] for subject in subjects])}"
