"""Emission of the bits of `quorate.codegen.coverage`.

While a function runs, those that are still missing are in registers; at its end the others are added to the job's.
"""

from __future__ import annotations

from quorate.codegen.coverage import SITES_PER_WORD, Plan
from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.module import I64, Value, i64


class Observer:
    """Emits the setting of the bits in one entry point."""

    def __init__(self, builder: Builder, plan: Plan) -> None:
        self.b, self.plan = builder, plan
        self.places = {site: divmod(2 * k, 2 * SITES_PER_WORD) for k, site in enumerate(plan.sites)}
        self.words = [builder.variable(I64, i64(-1)) for _ in range(plan.words)]

    def mark(self, site: int | None, which: int) -> None:
        """Set the first (0: true) or second (1: false) bit of a site, where the code comes by."""
        if site in self.places:
            word, bit = self.places[site]
            self.words[word].set(self.b.and_(self.words[word].get(), i64(~(1 << bit + which))))

    def complete(self, passed: tuple[int, ...], last: int) -> Value:
        """Whether the sites `passed` have been seen true and false, and `last` false."""
        wanted = [0] * len(self.words)
        for site, bits in (*((site, 3) for site in passed), (last, 2)):
            if site in self.places:
                word, bit = self.places[site]
                wanted[word] |= bits << bit
        missing = i64(0)
        for variable, bits in zip(self.words, wanted, strict=True):
            missing = self.b.or_(missing, self.b.and_(variable.get(), i64(bits)))
        return self.b.icmp_unsigned("==", missing, i64(0))

    def resume(self, array: Value) -> None:
        """Begin with the bits of the job."""
        for offset, word in enumerate(self.words):
            word.set(self.b.not_(self.b.load_at(array, self.plan.first + offset)))

    def flush(self, array: Value) -> None:
        """Add the bits to those of the job."""
        for offset, word in enumerate(self.words):
            at = self.plan.first + offset
            self.b.store_at(array, at, self.b.or_(self.b.load_at(array, at), self.b.not_(word.get())))
