"""The message that interprets a counterexample to induction (CTI)."""

from __future__ import annotations


def describe_cti(name: str, reachable: bool | None, contradicts: tuple[str, ...]) -> str:
    """Explain a CTI for `name`, given whether its first state is `reachable` and which invariants it `contradicts`."""
    invariants, verb = " and ".join(contradicts), "excludes" if len(contradicts) == 1 else "exclude"
    match reachable:
        case True:
            return f"The first state is reachable: {name} is false, or true only within the bounds."
        case False if contradicts:
            return f"The first state cannot be reached: {invariants} {verb} it, and would have to be proved along."
        case False:
            return "The first state cannot be reached, and an invariant is missing that says why."
    if contradicts:
        return f"Whether the first state is reachable is not known; {invariants} would exclude it."
    return "Whether the first state is reachable is not known: the search for it did not end within its budget."
