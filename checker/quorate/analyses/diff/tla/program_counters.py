"""The variable `pc` of PlusCal, which says where each process is: a model has one for each kind of process."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from quorate.analyses.diff.tla.tlc_values import TlaFunction, Value
from quorate.analyses.diff.tla.to_tlc_values import Term
from quorate.analyses.diff.tla.value_paths import plain

PC = "pc"
DONE = "done"
"""Where all processes end."""


def parted(
    theirs: Sequence[Mapping[str, Value]], ours: Sequence[Mapping[str, Term]], free: Sequence[str]
) -> dict[str, Sequence[Value]]:
    """By variables of the model, out of the `free` ones: what `pc` says of their processes, in each state of the
    specification. Empty unless each process is one of theirs."""
    if PC not in theirs[0]:
        return {}
    counters = {value: _function(value) for value in {state[PC] for state in theirs}}
    labels = dict[Value, set[Value]]()
    for process, label in (pair for value in counters.values() for pair in value):
        labels.setdefault(process, set()).add(label)
    places = {name: {plain(str(one)) for state in ours for one in _places(state[name])} for name in free}
    owners = dict[Value, str]()
    for process, some in labels.items():
        known = {plain(str(label)) for label in some} - {DONE}
        common = {name: len(known & places[name]) for name in free}
        fitting = [name for name, many in common.items() if many and many == max(common.values())]
        if len(fitting) != 1:
            return {}
        owners[process] = fitting[0]
    parts = dict[str, Sequence[Value]]()
    for name in (one for one in free if one in owners.values()):
        own = frozenset(process for process, owner in owners.items() if owner == name)
        is_one = len(own) == 1 and not isinstance(ours[0][name], TlaFunction)
        made = {value: _part(counter, own, is_one=is_one) for value, counter in counters.items()}
        parts[name] = [made[state[PC]] for state in theirs]
    return parts


def _function(value: Value) -> TlaFunction:
    """What `pc` is: TLC prints a function of 1..n as a sequence."""
    if isinstance(value, tuple):
        return TlaFunction(frozenset(enumerate(value, 1)))
    return value if isinstance(value, TlaFunction) else TlaFunction(frozenset())


def _places(term: Term) -> Iterator[Term]:
    """The names in a variable that says where processes are; those of others have no labels among them."""
    yield from (item for _, item in term) if isinstance(term, TlaFunction) else (term,)


def _part(value: TlaFunction, processes: frozenset[Value], *, is_one: bool) -> Value:
    """What `pc` says of some processes; of a single one, that is its label."""
    pairs = frozenset((process, label) for process, label in value if process in processes)
    if is_one:
        [(_, label)] = pairs
        return label  # type: ignore[no-any-return]
    return TlaFunction(pairs)
