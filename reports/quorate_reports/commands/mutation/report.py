"""The text and JSON reports of `quorate mutate`."""

from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.mutation.mutant_task import MutantStatus
from quorate.analyses.mutation.mutation_testing import MutantResult, MutationScore
from quorate.analyses.mutation.suite_checks import SuiteChecks
from quorate.analyses.suite.checks import ProofCheck, ReplayCheck, SuiteCheck
from quorate.data.errors import NOTHING_CHECKED, Exit
from quorate.data.nouns import pluralize
from quorate.host.files import relative_path
from quorate_reports.commands.mutation.survivors import AcceptedSurvivors
from quorate_reports.text.console import BAD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import format_parameters, printable


@dataclass(frozen=True)
class MutationReport:
    """The `score` of a model or a `suite`, with the requirements of `--least` and of the `survivors_file`."""

    score: MutationScore
    suite: SuiteChecks | None
    min_score: float | None
    survivors_file: Path | None
    accepted: AcceptedSurvivors
    reproduce: str

    @property
    def exit_code(self) -> Exit:
        """10 if no mutant counts toward the score, the score is too low or a survivor is unexplained, or else 0."""
        ratio = self.score.kill_ratio
        has_passed = ratio is not None and ratio >= (self.min_score or 0) and not self._count_unexplained_mutants()
        return Exit.HOLDS if has_passed else Exit.VACUOUS

    def _survival_reason(self, result: MutantResult) -> str | None:
        """Return the documented reason why a mutant survives, or None if there is none or it did not survive."""
        return self.accepted.reason_for(result.mutant) if result.status in ("survived", "unknown") else None

    def _count_unexplained_mutants(self) -> int:
        if self.survivors_file is None:
            return 0
        return sum(r.status in ("survived", "unknown") and self._survival_reason(r) is None for r in self.score.results)

    def _kills_by_check(self) -> dict[str, int]:
        """Return the number of mutants that each check of the suite was the first to kill."""
        kills = Counter(result.check for result in self.score.results if result.status == "killed")
        checks = () if self.suite is None else self.suite.checks
        return {check.name: kills[check.name] for check in checks if check.can_kill}

    def to_data(self) -> dict[str, Any]:
        score, suite = self.score, self.suite
        return {
            "model": score.model,
            "parameters": dict(score.parameters),
            "suite": None if suite is None else str(suite.path),
            "checks": [{"name": name, "killed": kills} for name, kills in self._kills_by_check().items()],
            "not_run": [] if suite is None else [entry.name for entry in suite.not_run],
            "not_mutated": [] if suite is None else list(suite.not_mutated),
            "score": score.kill_ratio,
            "killed": score.count("killed"),
            "survived": score.count("survived"),
            "unknown": score.count("unknown"),
            "equivalent": score.count("equivalent"),
            "invalid": score.count("invalid"),
            "left_out": score.skipped,
            "stale": [dict(zip(("method", "was", "now"), key, strict=True)) for key in self.accepted.find_stale(score)],
            "mutants": [
                {
                    "file": relative_path(result.mutant.path),
                    "line": result.mutant.line,
                    "method": result.mutant.method,
                    "operator": result.mutant.operator,
                    "diff": result.mutant.diff(),
                    "fate": result.status,
                    "by": result.reason,
                    "check": result.check or None,
                    "why": self._survival_reason(result),
                    "seconds": result.seconds,
                }
                for result in score.results
            ],
            "exit_code": int(self.exit_code),
            "reproduce": self.reproduce,
        }

    def write(self, page: TextPage, *, quiet: bool) -> None:
        score, min_score = self.score, self.min_score
        if self.suite is None:
            page.line((printable(score.model), GOOD), f"  {format_parameters(score.parameters)}")
        else:
            page.line((printable(str(self.suite.path)), GOOD), f"  {pluralize(len(self.suite.checks), 'check')}")
        if not quiet:
            for status in ("survived", "unknown", "equivalent"):
                for result in score.results:
                    if result.status == status:
                        self._write_mutant(page, result)
            self._write_kill_counts(page)
        page.blank()
        title = f"{NOTHING_CHECKED}: every mutant is equivalent or invalid"
        if score.kill_ratio is not None:
            title = f"mutation score {100 * score.kill_ratio:.0f} %"
        style = GOOD if self.exit_code == Exit.HOLDS else BAD
        page.line((title, style), f": {score.count('killed')} killed, {self._format_counts()}")
        if self.suite is not None and (kinds := Counter(map(_describe_kind, self.suite.not_run))):
            page.line(f"not run on mutants: {', '.join(pluralize(count, kind) for kind, count in kinds.items())}")
        if self.suite is not None and self.suite.not_mutated:
            page.line(("not mutated: ", WARN), printable(", ".join(self.suite.not_mutated)))
        if min_score is not None and score.kill_ratio is not None and score.kill_ratio < min_score:
            page.line(f"--least requires {100 * min_score:g} %: add a property that kills a survivor")
        self._write_survivor_mismatches(page)
        page.verbatim(f"reproduce: {self.reproduce}")

    def _format_counts(self) -> str:
        score = self.score
        labels: dict[MutantStatus, str] = {
            "survived": "survived",
            "unknown": "unknown",
            "equivalent": "equivalent (same states and transitions)",
            "invalid": "invalid (failed to load)",
        }
        parts = [f"{score.count(status)} {label}" for status, label in labels.items() if score.count(status)]
        parts += [f"{score.skipped} not sampled"] if score.skipped else []
        return ", ".join(parts) or "none survived"

    def _write_mutant(self, page: TextPage, result: MutantResult) -> None:
        style = {"survived": BAD, "unknown": WARN}.get(result.status, DIM)
        mutant = result.mutant
        page.blank()
        cause = ": ".join(filter(None, [result.check, result.reason]))
        reason = f" ({printable(cause)})" if cause else ""
        location = f"{Path(mutant.path).name}:{mutant.line}"
        page.line((result.status, style), f"  {location}  {mutant.method}: {mutant.operator}{reason}")
        page.verbatim("\n".join(printable(line) for line in mutant.diff().split("\n")), indent=4)
        explanation = self._survival_reason(result)
        if explanation is not None:
            page.line(("why: ", DIM), printable(explanation), indent=4)

    def _write_survivor_mismatches(self, page: TextPage) -> None:
        """Report surviving mutants that the `--survivors` file omits, and entries in it that match no survivor."""
        path = self.survivors_file
        if path is None:
            return
        unexplained = self._count_unexplained_mutants()
        if unexplained:
            message = f"{pluralize(unexplained, 'survivor')} without a reason in {path}"
            page.line(("unexplained: ", BAD), message, wraps=False)
        for method, was, now in self.accepted.find_stale(self.score):
            message = f"{path} lists a mutant of {method} that is not a survivor: {was} -> {now}"
            page.line(("stale: ", WARN), printable(message.replace("\n", " ")))

    def _write_kill_counts(self, page: TextPage) -> None:
        """Write the number of mutants that each property and each check killed."""
        by_property = Counter(result.reason for result in self.score.results if result.status == "killed")
        for heading, kills in (("by", by_property.most_common()), ("by check", list(self._kills_by_check().items()))):
            rows: list[list[Segment]] = [[str(number), printable(name)] for name, number in kills]
            if rows:
                page.blank()
                page.table(["killed", heading], rows, indent=2, align="r ")


def _describe_kind(entry: SuiteCheck) -> str:
    """Return the kind of a check that does not run on mutants."""
    if isinstance(entry, ProofCheck):
        return "proof"
    if isinstance(entry, ReplayCheck):
        return "saved trace"
    return "big check" if entry.is_big else "failing simulation"
