"""Finds the variables and names of a model that stand for those of a specification."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

import numpy as np

from quorate.analyses.diff.shared_numbering import Ids, numbered
from quorate.analyses.diff.tla.function_reshaping import alike, never_changing, without
from quorate.analyses.diff.tla.program_counters import PC, parted
from quorate.analyses.diff.tla.tlc_values import Value
from quorate.analyses.diff.tla.to_tlc_values import Term, printed
from quorate.analyses.diff.tla.value_paths import NOTHING, Position, natural, plain
from quorate.data.errors import UsageError, listed


@dataclass(frozen=True)
class Counterparts:
    """The variables and names of a specification, with those of a model that were taken for the same.

    `variables` and `names` lead from the specification's to the model's; a name that leads to None stands for the
    absence of a value. `only_there` and `only_here` are variables that have no counterpart, and were left aside;
    `unknown` are names of the specification without one. `constant` has places of the model that never change, such as
    `parent[L]`, and that the specification does not have.
    """

    variables: Mapping[str, str]
    names: Mapping[str, str | None]
    only_there: tuple[str, ...]
    only_here: tuple[str, ...]
    unknown: tuple[str, ...]
    constant: tuple[str, ...]


def matched(
    theirs: Sequence[Mapping[str, Value]], ours: Sequence[Mapping[str, Term]]
) -> tuple[Counterparts, tuple[Ids, Ids]]:
    """The counterparts of a specification's states and a model's, and the states of both numbered together.

    Raises UsageError if they have no variable in common.
    """
    variables = _variables(list(theirs[0]), list(ours[0]))
    free = [name for name in ours[0] if name not in variables.values()]
    processes = {} if PC in variables else parted(theirs, ours, free)
    if not variables and not processes:
        both = f"the specification has {listed([*theirs[0]])}, and the model {listed([*ours[0]])}"
        hint = "--map FILE.py:FUNCTION names a function from a state of the model to the specification's variables"
        raise UsageError(f"{both}: no two have the same name", hint=hint)
    pairs = [_Pair(here, [state[there] for state in theirs], ours) for there, here in variables.items()]
    pairs += [_Pair(here, values, ours) for here, values in processes.items()]
    names, unknown = dict[str, str | None](), list[str]()
    for family in _families([one for pair in pairs for one in pair.position.all()]):
        found, left = _names(family)
        names |= found
        unknown += left
        for position in family:
            position.known = found
    columns, constant = [], list[str]()
    for pair in pairs:
        column, idle = pair.numbered()
        columns.append(column)
        constant += idle
    joint = numbered(np.array(columns, np.uint64).T)
    counterparts = Counterparts(
        variables | ({PC: listed([*processes])} if processes else {}),
        {name: names[name] for name in sorted(names, key=natural)},
        tuple(name for name in theirs[0] if name not in variables and not (name == PC and processes)),
        tuple(name for name in free if name not in processes),
        tuple(dict.fromkeys(unknown)),
        tuple(constant),
    )
    return counterparts, (joint[: len(theirs)], joint[len(theirs) :])


class _Pair:
    """A variable of the model, with the values that the specification has for it, in the order of the states."""

    def __init__(self, name: str, values: Sequence[Value], ours: Sequence[Mapping[str, Term]]) -> None:
        self.name, self.values, self.ours = name, values, [state[name] for state in ours]
        self.position = Position()
        self.shaped = alike(set(values), set(self.ours))
        for term in self.shaped.values():
            self.position.learn(term)
        self._read()
        while sum(one.decide() for one in self.position.all()):
            self._read()

    def _read(self) -> dict[Value, Term]:
        return {value: self.position.read(value) for value in set(self.values)}

    def numbered(self) -> tuple[list[int], list[str]]:
        """The values in the specification's states, and then in the model's, as numbers: the same for what is the same.
        And the parts that never change, and that the specification does not have."""
        read, numbers = self._read(), dict[Term, int]()
        idle = never_changing(read.values(), self.shaped.values())
        own = {term: without(shape, idle) for term, shape in self.shaped.items()}
        terms = [*(read[value] for value in self.values), *(own[term] for term in self.ours)]
        column = [numbers.setdefault(term, len(numbers)) for term in terms]
        return column, sorted(f"{self.name}[{printed(key)}]" for key in idle)


def _variables(theirs: list[str], ours: list[str]) -> dict[str, str]:
    """The variables of the same names; and where each side has one more, these two."""
    by_name = {plain(name): name for name in ours}
    found = {name: by_name[plain(name)] for name in theirs if plain(name) in by_name}
    left = [name for name in theirs if name not in found]
    free = [name for name in ours if name not in found.values()]
    if len(left) == len(free) == 1:
        found[left[0]] = free[0]
    return {name: found[name] for name in theirs if name in found}


def _families(positions: Iterable[Position]) -> Iterator[list[Position]]:
    """The positions, those together that have a name of the model in common."""
    families = list[list[Position]]()
    for position in positions:
        related = [one for one in families if any(position.names & other.names for other in one)]
        families = [one for one in families if one not in related]
        families.append([position, *(other for one in related for other in one)])
    yield from families


def _in_order(theirs: Iterable[str], ours: Iterable[str]) -> dict[str, str]:
    return dict(zip(sorted(theirs, key=natural), sorted(ours, key=natural), strict=True))


def _names(family: Sequence[Position]) -> tuple[dict[str, str | None], list[str]]:
    """The names of the specification at some positions, with those of the model; and names that have none.

    The same names go together, and nodes, of which the model has numbers, in their order.
    """
    ours = {name for position in family for name in position.names}
    theirs = {name for position in family for name in position.theirs}
    by_name = {plain(name): name for name in ours}
    same = {name: by_name[plain(name)] for name in theirs if plain(name) in by_name}
    found: dict[str, str | None] = dict(same)
    left, free = theirs - same.keys(), ours - set(same.values())
    certain = {name for position in family if type(None) not in position.kinds for name in position.theirs}
    absent = left - certain
    named = {name for name in absent if plain(name) in NOTHING}
    if len(named) == 1 or (len(absent) == 1 and len(left) != len(free)):
        found[(named or absent).pop()] = None
        left = left - found.keys()
    if (len(left) == len(free) and all(re.search(r"\d$", name) for name in free)) or len(left) == len(free) == 1:
        found |= _in_order(left, free)
        left = set()
    elif all(re.search(r"\d$", name) for name in free):
        # the node `n1` may have processes, `l1` and `q1`, with names of their own
        kinds = dict[str, set[str]]()
        for name in left:
            kinds.setdefault(re.sub(r"\d+$", "", name), set()).add(name)
        for some in kinds.values():
            if len(some) == len(free) and all(
                some >= one.theirs - found.keys() or not some & one.theirs for one in family
            ):
                found |= _in_order(some, free)
                left = left - some
    return found, sorted(left, key=natural)
