"""Atoms about the numbers and records inside options and messages, such as `m.latest[i].term < m.term[i]`."""

import itertools
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.lemmas.integer_sorts import is_same_sort
from quorate.analyses.prove.lemmas.type_atoms import BOUND_VARIABLE, Atom, AtomGenerator
from quorate.language.types import IntType, MessageType, NetworkType, NodeType, OptionType, RecordType, Type
from quorate.language.types.records import selector

WEIGHT = 1.5
MESSAGE_WEIGHT = 2.5
MAX_VARIABLES = 2
"""The bound variables in an atom that relates two cells."""


@dataclass(frozen=True)
class _Part:
    """A value that can be read if all `guards` hold."""

    text: str
    kind: Type
    guards: tuple[str, ...] = ()


def nested_atoms(atoms: AtomGenerator) -> Iterator[Atom]:
    """Yield the atoms that need a test for None first, and those that compare whole records."""
    parts = [part for text, kind in atoms.cells for part in _parts(_Part(text, kind)) if part.guards]
    integers = [_Part(text, kind) for text, kind in atoms.integers]
    records = [_Part(text, kind) for text, kind in atoms.cells if _record_in(kind) is not None]
    for position, part in enumerate(parts):
        # The basic atoms already compare an option itself with the values of its type.
        if not isinstance(part.kind, RecordType) and part.guards[-1] != f"{part.text} is not None":
            for condition in atoms.cell_conditions(part.text, part.kind):
                yield atoms.to_atom(_guarded(condition, part), WEIGHT)
        for other in (*integers, *parts[:position]):
            if is_same_sort(part.kind, other.kind) and _has_few_variables(part, other):
                for relation in ("{0} < {1}", "{1} < {0}"):
                    yield atoms.to_atom(_guarded(relation.format(part.text, other.text), part, other), WEIGHT)
    for a, b in itertools.combinations(records, 2):
        if a.kind == b.kind and _has_few_variables(a, b):
            yield atoms.to_atom(f"{a.text} == {b.text}", WEIGHT)
    for name, network in atoms.model._meta.variables.items():
        for message in network.messages if isinstance(network, NetworkType) else ():
            for test in _message_tests(atoms, message, records):
                yield atoms.to_atom(f"any({test} for one in m.{name}.of(m.{message.name}))", MESSAGE_WEIGHT)


def has_wide_option(atoms: AtomGenerator) -> bool:
    """Return True if the state has an optional record about which the basic atoms say only whether it is None."""
    return any(isinstance(kind, OptionType) and atoms.bound.is_wide(kind.of) for _, kind in atoms.cells)


def _message_tests(atoms: AtomGenerator, message: MessageType, records: Sequence[_Part]) -> Iterator[str]:
    """Yield conditions on the message `one`, each for the first node that one of its fields may name."""
    fields = list(_parts(_Part("one", message)))
    nodes = [(part, atoms.bound.terms(part.kind)) for part in fields if isinstance(part.kind, NodeType)]
    addresses = [(f"{part.text} == {names[0]} and ", {names[0]}) for part, names in nodes if names and not part.guards]
    for address, named in addresses or [("", set())]:
        for part in fields:
            if part.guards and isinstance(part.kind, IntType):
                for value in atoms.bound.terms(part.kind):
                    yield address + _guarded(f"{part.text} == {value}", part)
            if not isinstance(part.kind, RecordType) or part.kind is message:
                continue
            # A copy of a record that is older than the original, or else equal to it.
            for cell in records:
                if _record_in(cell.kind) == part.kind and {*BOUND_VARIABLE.findall(cell.text)} <= named:
                    yield from (address + test for test in _differences(part, cell))


def _differences(copy: _Part, cell: _Part) -> Iterator[str]:
    """Yield the conditions that a record differs from an optional cell, although one of its numbers is not lower."""
    assert isinstance(copy.kind, RecordType)
    for name, kind in copy.kind.fields.items():
        if isinstance(kind, IntType):
            is_not_older = f"{cell.text} is None or {cell.text}{selector(name)} <= {copy.text}{selector(name)}"
            yield _guarded(f"{copy.text} != {cell.text} and ({is_not_older})", copy)


def _parts(whole: _Part) -> Iterator[_Part]:
    """Yield a value, and everything inside its options and records."""
    yield whole
    match whole.kind:
        case OptionType():
            yield from _parts(_Part(whole.text, whole.kind.of, (*whole.guards, f"{whole.text} is not None")))
        case RecordType():
            for name, kind in whole.kind.fields.items():
                yield from _parts(_Part(whole.text + selector(name), kind, whole.guards))


def _record_in(kind: Type) -> RecordType | None:
    return kind.of if isinstance(kind, OptionType) and isinstance(kind.of, RecordType) else None


def _guarded(condition: str, *parts: _Part) -> str:
    guards = dict.fromkeys(guard for part in parts for guard in part.guards)
    return " and ".join([*guards, condition])


def _has_few_variables(a: _Part, b: _Part) -> bool:
    return len({*BOUND_VARIABLE.findall(f"{a.text} {b.text}")}) <= MAX_VARIABLES
