"""The message that interprets a counterexample to induction (CTI)."""


def describe_cti(name: str, reachable: bool | None, contradicts: tuple[str, ...]) -> str:
    """Explain a counterexample to induction for the property `name`. `reachable` and `contradicts` say whether its
    first state is reachable and which invariants that state violates."""
    invariants, verb = " and ".join(contradicts), "excludes" if len(contradicts) == 1 else "exclude"
    start = "The counterexample to induction starts in"
    match reachable:
        case True:
            return f"{start} a reachable state: {name} is violated, or holds only within the bounds."
        case False if contradicts:
            return f"{start} an unreachable state: {invariants} {verb} it, but must be proved too."
        case False:
            return f"{start} an unreachable state; a lemma that excludes it is missing."
    if contradicts:
        return f"{start} a state that may be unreachable; {invariants} would exclude it."
    return f"{start} a state that may be unreachable; the search for it stopped at a limit."
