"""The comparison of states between versions that add, remove or rename message types.

Their packed states have different layouts. So each variable is replaced by a number that is equal for equal values, and
only the distinct values of the variables whose type differs are decoded.
"""

from collections import Counter
from collections.abc import Hashable, Mapping
from typing import Any

import numpy as np

from quorate.analyses.diff.explored_graph import ExploredModel
from quorate.analyses.diff.shared_numbering import assign_row_ids
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.codec import decode
from quorate.codegen.packing.layout import word_count
from quorate.execution.divergence.message_types import (
    message_types,
    renamed_messages,
    shape_key,
    type_key,
)
from quorate.host.deadline import Deadline
from quorate.language.types import NetworkType, Type
from quorate.search.liveness.mapped_states import PackedStates, copy_variables


def differs_only_in_message_types(old: ExploredModel, new: ExploredModel) -> bool:
    """Return True if the versions have other message types, but the same variables and the same shared messages."""
    variables = [side.model._meta.variables for side in (old, new)]
    before, after = (message_types(*kinds.values()) for kinds in variables)
    shared = before.keys() & after.keys()
    return (
        before.keys() != after.keys()
        and shape_key(variables[0]) == shape_key(variables[1])
        and all(shape_key(before[name].fields) == shape_key(after[name].fields) for name in shared)
    )


def aligned_states(old: ExploredModel, new: ExploredModel, deadline: Deadline) -> PackedStates:
    """Return the states of `old` and then those of `new`, as rows that are equal for corresponding states."""
    new_names = renamed_messages(old.model, new.model)
    columns = []
    for (name, before), (_, after) in zip(old.kernel.system.variables, new.kernel.system.variables, strict=True):
        old_values = _packed_values(old, name, before)
        new_values = _packed_values(new, name, after)
        if type_key(before) != type_key(after):
            numbers: dict[Hashable, int] = {}
            old_values = _number_values(old_values, old.model._meta.variables[name], new_names, numbers, deadline)
            new_values = _number_values(new_values, new.model._meta.variables[name], {}, numbers, deadline)
        columns.append(np.concatenate([old_values, new_values]))
    return np.hstack(columns)


def _packed_values(side: ExploredModel, name: str, kind: Type) -> PackedStates:
    """Return one variable's value in each state."""
    values = np.zeros((side.count, word_count(kind)), np.uint64)
    copy_variables([(kind, side.kernel.layout.offsets[name], 0)], side.states(), values)
    return values


def _number_values(
    values: PackedStates, kind: Type, names: Mapping[str, str], numbers: dict[Hashable, int], deadline: Deadline
) -> PackedStates:
    """Replace each value by its entry in `numbers`, which gains the missing ones. `names` renames message types."""
    stored = kind.contents if isinstance(kind, NetworkType) else kind
    ids = assign_row_ids(values)
    _, representatives = np.unique(ids, return_index=True)
    by_id = np.zeros((len(representatives), 1), np.uint64)
    for index, row in enumerate(values[representatives]):
        deadline.check()
        data = stored.to_data(decode(stored, join_words(row.tolist())))
        if isinstance(kind, NetworkType):
            data = _without_links(data)
        by_id[index] = numbers.setdefault(_freeze(data, names), len(numbers))
    return by_id[ids]


def _without_links(network: Any) -> Any:
    """Drop the keys of a FIFO network, and its empty queues. A message type can bring a link of its own."""
    return {"#set": [queue for _, queue in network["#map"] if queue]} if "#map" in network else network


def _freeze(data: Any, names: Mapping[str, str]) -> Hashable:
    """Return a key for a value's data that does not depend on the order in which message types are declared."""
    match data:
        case {"tag": str(tag), "value": dict(fields)}:
            return names.get(tag, tag), _freeze(fields, names)
        case {"#set": items} | {"#bag": items} | {"#map": items}:
            return frozenset(Counter(_freeze(item, names) for item in items).items())
        case dict():
            return tuple(_freeze(item, names) for item in data.values())
        case list():
            return tuple(_freeze(item, names) for item in data)
    scalar: Hashable = data
    return scalar
