"""How the values of each kind are told over any number of nodes: a class for each kind, which `of` finds.

A scalar is a z3 term or a constant, a record the tuple of its fields, an option a `Maybe`, a message in a network a
`SentMessage`, a sequence an `AnySequence`. Maps, sets and bags are Python functions: from a key to its value, from an
element to whether it is there, or to how often.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from quorate.analyses.prove.parameterized.collection_encodings import AnyBag, AnyMap, AnySeq, AnySet
from quorate.analyses.prove.parameterized.scalar_encodings import (
    AnyBool,
    AnyEnum,
    AnyInt,
    AnyKind,
    AnyNode,
    AnyOption,
    AnyOrderedNode,
    AnyRecord,
    AnyUnion,
    FactsOfKinds,
)
from quorate.language.types import (
    BagType,
    BoolType,
    EndlessType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

OF_KIND: dict[type[Type], Callable[[FactsOfKinds, Any], AnyKind]] = {
    BoolType: AnyBool,
    IntType: AnyInt,
    EndlessType: AnyInt,
    EnumType: AnyEnum,
    NodeType: lambda world, kind: (AnyNode if kind.symmetric else AnyOrderedNode)(world, kind),
    OptionType: AnyOption,
    RecordType: AnyRecord,
    MessageType: AnyRecord,
    UnionType: AnyUnion,
    MapType: AnyMap,
    SetType: AnySet,
    BagType: AnyBag,
    SeqType: AnySeq,
}
