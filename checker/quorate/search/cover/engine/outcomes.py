"""The outcomes of conditions, true or false, that a covering search has seen and that it may have skipped.

The model's code also runs in *probes*, which no run need contain, so its coverage bits alone would claim too much. A
probe that changes the state needs no record: if a run has that step, the search takes it, or one with the same effect.
That leaves three ways to miss an outcome, and each is probed:

* a step without an effect of its own, which a dead message or the order of rounds omits;
* a message that takes other branches than an equivalent one;
* a frozen actor that takes other branches because its cells were reset.

Decision 32 explains dead and equivalent messages, and `rounds.py` rounds and frozen actors. `coverage_bounds` in
`cover/search.py` combines the sets: an outcome is *taken* if it is in TAKEN_BITS, or `frozen` but not
`reset_dependent`. It is *possible* if it is taken, `skipped`, or both `reset_dependent` and `before_freezing`.
"""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, words_from
from quorate.codegen.native.tables import WordTable, add_bits
from quorate.search.cover.engine.model_code import HAS_NEW, NEW, TAKEN_BITS, ModelCode


@dataclass
class OutcomeLog:
    """Sets of coverage bits, besides the TAKEN_BITS of the `code`.

    `skipped` may occur in steps that the search omits. `frozen` occurred in the steps of frozen actors, and are real
    unless they are also `reset_dependent`. Every real outcome of such a step is in `before_freezing`, which has those
    of all messages in the states in which an actor can freeze. `empty` has no bits. `sets` interns the results of
    `pop`, so that equal ones are identical.
    """

    code: ModelCode
    skipped: Words
    frozen: Words
    reset_dependent: Words
    before_freezing: Words
    empty: Words
    sets: WordTable[Words] = field(default_factory=WordTable)

    def pop(self) -> Words:
        """Return the bits that the latest `list_steps` has set, and that are not known to be taken."""
        code = self.code
        if not code.coverage[HAS_NEW * code.coverage_words]:
            return self.empty
        new = words_from(code.coverage, NEW * code.coverage_words)
        bits = self.sets.item(new, code.coverage_words).key()
        # The further word is the flag HAS_NEW.
        clear_words(new, code.coverage_words + 1)
        return bits

    def note_delivery(self, is_frozen: bool) -> None:
        if is_frozen:
            self.add(self.frozen, self.pop())
        else:
            self.add(words_from(self.code.coverage, TAKEN_BITS * self.code.coverage_words), self.pop())

    def note_idle_probe(self, bits: Words, is_frozen: bool) -> None:
        # A frozen actor was probed before its cells were reset.
        if not is_frozen:
            self.add(self.skipped, bits)

    def add(self, target: Words, bits: Words) -> None:
        if bits is not self.empty:
            add_bits(target, bits, self.code.coverage_words)

    def add_difference(self, target: Words, first: Words, second: Words) -> None:
        if first is not second:
            for word in range(self.code.coverage_words):
                target[word] |= first[word] ^ second[word]
