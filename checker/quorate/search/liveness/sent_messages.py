"""The messages that a handler can receive in the explored states, which are usually few of its type's values."""

from collections.abc import Callable, Iterator
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.codegen.kernel import Kernel
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.codec import decode_at, encode
from quorate.codegen.packing.layout import WORD, cell_layout, occupied_bits, word_masks
from quorate.compiler import ir
from quorate.language.types import MapType, RecordType, RecordValue, Type

_CHUNK_STATES = 1 << 16


def sent_messages(
    kernel: Kernel, handler: ir.ActionIR, states: NDArray[np.uint64], poll: Callable[[], None]
) -> tuple[int, ...]:
    """Return the sorted packed encodings of the messages that can be delivered to `handler` in the packed `states`."""
    message_type = handler.choices[0].domain.type
    assert isinstance(message_type, RecordType)
    assert handler.receives is not None
    name, network = kernel.system.variables[handler.receives]
    codes = set()
    for first in range(0, len(states), _CHUNK_STATES):
        poll()
        chunk = states[first : first + _CHUNK_STATES]
        for message in _deliverable(network, kernel.layout.offsets[name], chunk):
            if message._type.name == message_type.name:
                codes.add(encode(message_type, message))
    # An unused label is harmless, and spares the generated code a search in an empty table.
    return tuple(sorted(codes)) or (0,)


def _deliverable(network: Type, offset: int, states: NDArray[np.uint64]) -> Iterator[RecordValue]:
    if network.has_bits:
        union = np.bitwise_or.reduce(states, axis=0)
        yield from decode_at(network, join_words(union.tolist()), offset)
        return
    # A single queue or slot has far fewer distinct values to decode than the whole network.
    cells = cell_layout(network)
    for index in range(cells.count):
        for cell in _distinct_values(cells.kind, offset + cells.offset(index), states):
            if isinstance(network, MapType):
                yield from cell._items[:1]
            elif cell is not None:
                yield cell


def _distinct_values(kind: Type, offset: int, states: NDArray[np.uint64]) -> Iterator[Any]:
    masks = word_masks(offset, occupied_bits(kind))
    rows = states[:, list(masks)] & np.array(list(masks.values()), np.uint64)
    for row in set(map(tuple, rows.tolist())):
        yield decode_at(kind, join_words(row), offset % WORD)
