"""The assumption of a verdict with injected crashes that no crash strikes inside certain steps."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.data.errors import join_names


@dataclass(frozen=True)
class AtomicSteps:
    """The steps inside which a crash could matter, but was not explored. It is falsy if there are none.

    `names` are the actions that may write lasting state after a send, but stayed atomic. `is_all` is True on a reliable
    network, where a crash before a send differs from the loss of its message in any step.
    """

    names: tuple[str, ...] = ()
    is_all: bool = False

    def __bool__(self) -> bool:
        return self.is_all or bool(self.names)

    def describe(self) -> str:
        """Return a clause that follows "assumes that"."""
        if self.is_all:
            return "every step is atomic (the network is reliable)"
        return f"no crash interrupts {join_names(self.names)}"
