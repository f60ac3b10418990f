"""Detection of transient states in which no message can be delivered, so that `late=` prunes every step."""

import ctypes
import re

from quorate.codegen.kernel_abi import Job, StateFlags
from quorate.codegen.packing.buffers import join_words
from quorate.codegen.packing.layout import occupied_bits
from quorate.language.late_messages import LateBound
from quorate.language.types import NetworkValue
from quorate.search.batches import ExpanderThread
from quorate.search.chains.stages import packed_network
from quorate.search.engine import ExactSearch

_ONLY_PRUNED = re.compile(bytes([StateFlags.PRUNED]))


def find_stuck_network(search: ExactSearch, bound: LateBound) -> NetworkValue | None:
    """Return the network of a stored transient state that has pruned steps and no others, if there is one."""
    if bound.kind.loss:
        return None
    kernel, words = search.kernel, search.kernel.layout.words
    expander = ExpanderThread(kernel, search.expander.store, 1, None)
    mask = (1 << occupied_bits(bound.kind.contents)) - 1 << kernel.layout.offsets[bound.network]
    seen = set[int]()
    for address, count in search.state_arrays():
        expander.job[Job.STORE] = address
        for batch in expander.expand(0, count):
            for match in _ONLY_PRUNED.finditer(batch.live):
                state = tuple(
                    (ctypes.c_uint64 * words).from_address(address + 8 * words * (batch.first + match.start()))
                )
                # Decoding is slow, and many states have the same messages.
                if (bits := join_words(state) & mask) not in seen:
                    seen.add(bits)
                    if len(network := packed_network(kernel, bound, state)) > bound.limit:
                        return network
    return None
