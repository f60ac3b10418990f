"""Code generation for recording condition coverage (see `quorate.codegen.coverage`).

A running function keeps the bits that are still unseen in registers, and merges the seen ones into the job on exit.
"""

from quorate.codegen.coverage import SITES_PER_WORD, CoveragePlan
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.module import I64, Value, i64


class CoverageRecorder:
    """Emitter of the code that records condition coverage in one generated function."""

    def __init__(self, builder: LLVMBuilder, plan: CoveragePlan) -> None:
        self.b, self.plan = builder, plan
        self.positions = {site: divmod(2 * k, 2 * SITES_PER_WORD) for k, site in enumerate(plan.sites)}
        self.unseen = [builder.variable(I64, i64(-1)) for _ in range(plan.words)]
        self.reached_sends = {word: builder.variable(I64, i64(0)) for word in plan.words_with_sends}
        """The first bit of each send that the current step has reached, by word."""

    def mark(self, site: int | None, outcome: int) -> None:
        """Emit code that records an outcome (0 for true, 1 for false) of a site. Untracked sites are ignored."""
        if site not in self.positions:
            return
        word, bit = self.positions[site]
        if site not in self.plan.sends:
            self.unseen[word].set(self.b.and_(self.unseen[word].get(), i64(~(1 << bit + outcome))))
        elif outcome == 0:
            # The outcome of a send is known only at the end of its step.
            self.reached_sends[word].set(self.b.or_(self.reached_sends[word].get(), i64(1 << bit)))

    def begin_step(self) -> None:
        for reached in self.reached_sends.values():
            reached.set(i64(0))

    def end_step(self, *, is_pruned: bool) -> None:
        """Emit code that records the sends of a step that is taken, or that a capacity prunes."""
        b = self.b
        for word, reached in self.reached_sends.items():
            seen = b.shl(reached.get(), i64(int(is_pruned)))
            self.unseen[word].set(b.and_(self.unseen[word].get(), b.not_(seen)))

    def is_covered(self, passed: tuple[int, ...], last: int) -> Value:
        """Emit a test that the sites in `passed` were seen both true and false, and that `last` was seen false."""
        masks = [0] * len(self.unseen)
        for site, bits in (*((site, 3) for site in passed), (last, 2)):
            if site in self.positions:
                word, bit = self.positions[site]
                masks[word] |= bits << bit
        missing = i64(0)
        for variable, bits in zip(self.unseen, masks, strict=True):
            missing = self.b.or_(missing, self.b.and_(variable.get(), i64(bits)))
        return self.b.icmp_unsigned("==", missing, i64(0))

    def load(self, array: Value) -> None:
        """Emit code that initializes the bits from the job's coverage array."""
        for offset, word in enumerate(self.unseen):
            word.set(self.b.not_(self.b.load_at(array, self.plan.first_word + offset)))

    def flush(self, array: Value) -> None:
        """Emit code that merges the recorded bits into the job's coverage array."""
        for offset, word in enumerate(self.unseen):
            index = self.plan.first_word + offset
            self.b.store_at(array, index, self.b.or_(self.b.load_at(array, index), self.b.not_(word.get())))
