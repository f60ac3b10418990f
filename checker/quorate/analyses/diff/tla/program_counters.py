"""Splitting of PlusCal's single `pc` variable into the model's program counters, one per kind of process."""

from collections.abc import Iterator, Mapping, Sequence

from quorate.analyses.diff.tla.tlc_values import TlaFunction, TlaValue
from quorate.analyses.diff.tla.to_tlc_values import Term
from quorate.analyses.diff.tla.value_paths import fold_name

PC = "pc"
DONE_LABEL = "done"
"""The normalized label at which every process terminates."""


def split_pc(
    spec: Sequence[Mapping[str, TlaValue]], model: Sequence[Mapping[str, Term]], unmatched: Sequence[str]
) -> dict[str, Sequence[TlaValue]]:
    """Split PlusCal's `pc` among the `unmatched` model variables, returning each one's part of `pc` in every
    specification state. Each process goes to the variable that shares the most labels with it. Return {} on a tie or no
    match."""
    if PC not in spec[0]:
        return {}
    counters = {value: _as_function(value) for value in {state[PC] for state in spec}}
    labels = dict[TlaValue, set[TlaValue]]()
    for process, label in (pair for value in counters.values() for pair in value):
        labels.setdefault(process, set()).add(label)
    model_pcs = {name: {fold_name(str(pc)) for state in model for pc in _labels_in(state[name])} for name in unmatched}
    owners = dict[TlaValue, str]()
    for process, used in labels.items():
        normalized = {fold_name(str(label)) for label in used} - {DONE_LABEL}
        common = {name: len(normalized & model_pcs[name]) for name in unmatched}
        best = [name for name, count in common.items() if count and count == max(common.values())]
        if len(best) != 1:
            return {}
        owners[process] = best[0]
    parts = dict[str, Sequence[TlaValue]]()
    for name in (key for key in unmatched if key in owners.values()):
        owned = frozenset(process for process, owner in owners.items() if owner == name)
        single = len(owned) == 1 and not isinstance(model[0][name], TlaFunction)
        part_of = {value: _project_pc(counter, owned, single=single) for value, counter in counters.items()}
        parts[name] = [part_of[state[PC]] for state in spec]
    return parts


def _as_function(value: TlaValue) -> TlaFunction:
    """Return the value of `pc` as a function. TLC prints a function on 1..n as a sequence."""
    if isinstance(value, tuple):
        return TlaFunction(frozenset(enumerate(value, 1)))
    return value if isinstance(value, TlaFunction) else TlaFunction(frozenset())


def _labels_in(term: Term) -> Iterator[Term]:
    """Yield a variable's possible PlusCal labels: the values of a map, or else the value itself."""
    yield from (item for _, item in term) if isinstance(term, TlaFunction) else (term,)


def _project_pc(pc: TlaFunction, processes: frozenset[TlaValue], *, single: bool) -> TlaValue:
    """Restrict `pc` to some processes. For a singleton process, return only its label."""
    pairs = frozenset((process, label) for process, label in pc if process in processes)
    if single:
        [(_, label)] = pairs
        return label  # type: ignore[no-any-return]
    return TlaFunction(pairs)
