"""The findings of translation validation, which compares the formulas of a proof for any size with the model."""

from dataclasses import dataclass

from quorate.data.errors import BUG_REPORT_HINT


@dataclass(frozen=True)
class InductionReach:
    """The largest `instance` in which the second induction confirmed a proof, or None if it finished none.

    `nodes` is the size of that instance's largest node type, or 0. Its initial states may have been only sampled.
    """

    instance: str | None = None
    nodes: int = 0
    has_all_initial_states: bool = False


@dataclass(frozen=True)
class ValidationCoverage:
    """The subjects of a proof, such as "action send" or "property agreement", that validation covered only in part.

    The solver could not decide the `undecided` ones, which were compared with Python on samples. It decided the
    `reduced` ones only in instances that are smaller than usual; each is paired with the values that were lowered, such
    as "max_log=1". Only a safety proof for any size has a `second_induction`.
    """

    undecided: tuple[str, ...] = ()
    reduced: tuple[tuple[str, str], ...] = ()
    second_induction: InductionReach | None = None

    def __or__(self, other: ValidationCoverage) -> ValidationCoverage:
        undecided = dict.fromkeys((*self.undecided, *other.undecided))
        reduced = dict.fromkeys(pair for pair in (*self.reduced, *other.reduced) if pair[0] not in undecided)
        return ValidationCoverage(tuple(undecided), tuple(reduced), self.second_induction or other.second_induction)


@dataclass(frozen=True)
class Mistranslation:
    """A `subject` whose encoding for any size is wrong, which withdraws the proof. `detail` has the evidence.

    If `is_shared`, the encoding for a fixed size has the same fault, so its proofs do not count either.
    """

    subject: str
    detail: str
    is_shared: bool = False

    def __str__(self) -> str:
        return f"Quorate mistranslates {self.subject}; {BUG_REPORT_HINT}"
