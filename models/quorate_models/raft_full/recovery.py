"""The progress model that the suite checks: `Progress`, with fewer assumptions about the stable period."""

from __future__ import annotations

from quorate import require
from quorate_models.raft_full.progress import Progress
from quorate_models.raft_full.protocol import Protocol


class Recovery(Progress):
    """The cluster recovers with batches of any size, and after a new leader retires at once."""

    # The protocol's own action. That of `Progress` demands the whole log, which a batch limit rules out.
    send_batch = vars(Protocol)["append_entries"].body

    def append_entries(self, i, j, last):
        """The leader sends entries from nextIndex: in the stable period at least one, if there are any."""
        require(not self.is_stable or last >= min(self.next_index[i][j], len(self.log[i])))
        self.send_batch(i, j, last)

    def retire(self, i):
        """A leader that has removed itself steps down, and every server gets another turn to succeed it."""
        super().retire(i)
        # A leader that retires too early may be elected again and again, which must count as a stall.
        if self.is_config_committed(i):
            self.turn = None
            self.attempted = 0
            self.timed_out = set()
