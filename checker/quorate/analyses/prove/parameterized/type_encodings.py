"""The table of first-order encoding classes, by type. A subclass uses the row of its base class.

A scalar is a z3 term or a constant, a record a tuple of its fields, an option a `Maybe`, a network message a
`TaggedRecord`, and a sequence a `SymbolicSeq`. Maps, sets and bags are Python functions from a key to its value,
membership or multiplicity.
"""

from collections.abc import Callable
from typing import Any

from quorate.analyses.prove.parameterized.collection_encodings import (
    FirstOrderBag,
    FirstOrderMap,
    FirstOrderSeq,
    FirstOrderSet,
)
from quorate.analyses.prove.parameterized.scalar_encodings import (
    EncodingRegistry,
    FirstOrderBool,
    FirstOrderEncoding,
    FirstOrderEnum,
    FirstOrderInt,
    FirstOrderOption,
    FirstOrderRecord,
    FirstOrderUnion,
    OrderedNodeEncoding,
    SymmetricNodeEncoding,
)
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

ENCODING_BY_TYPE: dict[type[Type], Callable[[EncodingRegistry, Any], FirstOrderEncoding]] = {
    BoolType: FirstOrderBool,
    IntType: FirstOrderInt,
    EnumType: FirstOrderEnum,
    NodeType: lambda theory, kind: (SymmetricNodeEncoding if kind.symmetric else OrderedNodeEncoding)(theory, kind),
    OptionType: FirstOrderOption,
    RecordType: FirstOrderRecord,
    UnionType: FirstOrderUnion,
    MapType: FirstOrderMap,
    SetType: FirstOrderSet,
    BagType: FirstOrderBag,
    SeqType: FirstOrderSeq,
}
