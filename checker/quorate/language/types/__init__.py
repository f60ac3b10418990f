"""Concrete finite types and their Python values, with one module per kind of type.

Read `base.py` and `compound.py` first. Models create these types through `quorate.language.declarations`.
"""

from quorate.language.types.bags import BagType, BagValue
from quorate.language.types.base import UNBOUNDED, UNSET, ModelFault, Type
from quorate.language.types.compound import Compound, is_initialized
from quorate.language.types.locations import StatePath, WorkingState
from quorate.language.types.maps import MapType, MapValue
from quorate.language.types.networks import NetworkType, NetworkValue, loss_actions
from quorate.language.types.options import NothingType, OptionType
from quorate.language.types.record_values import RecordValue
from quorate.language.types.records import (
    MessageType,
    RecordType,
    UnionType,
    as_pattern_class,
    check_field_names,
)
from quorate.language.types.scalars import (
    WIDE_INT,
    BoolType,
    EndlessType,
    EnumType,
    IntType,
    NodeType,
    NodeValue,
    node_types,
)
from quorate.language.types.sequences import SeqType, SeqValue
from quorate.language.types.sets import SetType, SetValue, UntypedSetType, to_hashable, untyped_sort_key
from quorate.language.types.versions import GivenType, LaterType, VersionType, version_types

__all__ = [
    "UNBOUNDED",
    "UNSET",
    "WIDE_INT",
    "BagType",
    "BagValue",
    "BoolType",
    "Compound",
    "EndlessType",
    "EnumType",
    "GivenType",
    "IntType",
    "LaterType",
    "MapType",
    "MapValue",
    "MessageType",
    "ModelFault",
    "NetworkType",
    "NetworkValue",
    "NodeType",
    "NodeValue",
    "NothingType",
    "OptionType",
    "RecordType",
    "RecordValue",
    "SeqType",
    "SeqValue",
    "SetType",
    "SetValue",
    "StatePath",
    "Type",
    "UnionType",
    "UntypedSetType",
    "VersionType",
    "WorkingState",
    "as_pattern_class",
    "check_field_names",
    "is_initialized",
    "loss_actions",
    "node_types",
    "to_hashable",
    "untyped_sort_key",
    "version_types",
]
