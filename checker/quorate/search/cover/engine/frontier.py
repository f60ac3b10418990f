"""The order in which states are expanded. Any order is sound, but a good one stores far fewer states.

A state that is expanded before all its predecessors have arrived is soon covered by a larger one, and so are its
descendants. The search therefore finishes one key before it starts on those that the key leads to. A *key* is
a state without its messages and private collections, and its *antichain* has the stored states with that key.
"""

from dataclasses import dataclass, field

from quorate.search.cover.engine.antichains import Antichain, StoredState


@dataclass
class Frontier:
    """The `size` states that wait for expansion. `heap` is a binary min-heap of their antichains by `priority`: the
    earliest round, and then the oldest key. Each antichain links its `waiting` states in a stack."""

    heap: list[Antichain] = field(default_factory=list)
    size: int = 0

    def push(self, state: StoredState) -> None:
        antichain = state.antichain
        if antichain.waiting is None:
            self._insert(antichain)
        state.next_waiting = antichain.waiting
        antichain.waiting = state
        self.size += 1

    def pop(self) -> StoredState:
        antichain = self.heap[0]
        state = antichain.waiting
        assert state is not None
        antichain.waiting = state.next_waiting
        if antichain.waiting is None:
            self._remove_first()
        self.size -= 1
        return state

    def _insert(self, antichain: Antichain) -> None:
        position = len(self.heap)
        self.heap.append(antichain)
        while position and self.heap[(position - 1) // 2].priority > antichain.priority:
            self.heap[position] = self.heap[(position - 1) // 2]
            position = (position - 1) // 2
        self.heap[position] = antichain

    def _remove_first(self) -> None:
        last = self.heap.pop()
        position = 0
        while 2 * position + 1 < len(self.heap):
            child = 2 * position + 1
            if child + 1 < len(self.heap) and self.heap[child + 1].priority < self.heap[child].priority:
                child += 1
            if self.heap[child].priority >= last.priority:
                break
            self.heap[position] = self.heap[child]
            position = child
        if self.heap:
            self.heap[position] = last
