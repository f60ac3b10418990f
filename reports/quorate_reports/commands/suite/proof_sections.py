"""The lemmas behind each proof of a suite, for its HTML report."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.nouns import pluralize
from quorate.data.verdict import Proved
from quorate_reports.text.values import printable
from quorate_reports.text.wording import first_paragraph


@dataclass(frozen=True)
class ProofSection:
    """Template data for a check: the lemmas that its proved `goals` use, and the statements of those `lemmas`."""

    title: str
    totals: str
    goals: tuple[tuple[str, tuple[str, ...]], ...]
    lemmas: tuple[tuple[str, str], ...]


def proof_sections(outcomes: Sequence[CheckOutcome]) -> Iterator[ProofSection]:
    for outcome in outcomes:
        if (result := outcome.proof) is None:
            continue
        goals: dict[tuple[str, ...], list[str]] = {}
        for goal in result.properties:
            if isinstance(goal.verdict, Proved) and goal.proof is not None:
                goals.setdefault(goal.proof.lemmas, []).append(goal.name)
        statements = {item.name: first_paragraph(item.doc) for item in (*result.properties, *result.lemmas)}
        statements |= {lemma.name: f"(inferred) {lemma.condition}" for lemma in result.found}
        used = dict.fromkeys(name for names in goals for name in names)
        if goals:
            yield ProofSection(
                printable(outcome.check.label),
                pluralize(len(used), "lemma"),
                tuple((", ".join(names), lemmas) for lemmas, names in goals.items()),
                tuple((name, printable(statements.get(name, ""))) for name in used),
            )
