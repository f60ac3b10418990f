"""The interface between the engine and a model's machine code, which `steps_codegen.py` emits."""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, new_words

# The code of a message is its packed value, followed by the number of its channel. The code 0 is no message.
CHANNEL_BITS = 8
MAX_CHANNELS = (1 << CHANNEL_BITS) - 1
MAX_MESSAGE_BITS = 62 - CHANNEL_BITS
DISCARD = 1 << 62
"""The flag of a message that a step discards instead of sending."""
COVERAGE = 1 << 63
"""The flag of a coverage word, with the sends that a step has reached. On request, these end the record of a step."""

# The words of a step's record. The successor is followed by the codes of the sent and discarded messages, in order.
LENGTH, OUTCOME, ACTION, GROUP, SITE, SUCCESSOR = range(6)
TAKEN, PRUNED, FAILED = range(3)
# The values of a condition. A runtime error is FIRST_SITE plus its site.
FALSE, TRUE, FIRST_SITE = range(3)
# The sections of the coverage array. The code adds its bits to SEEN, and to NEW unless they are among the TAKEN_BITS.
# The last section is one word, which is zero while NEW is empty.
SEEN, TAKEN_BITS, NEW, HAS_NEW = range(4)


@dataclass
class ModelCode:
    """The functions of a model, on local states of `words` words.

    * `run_steps(state, actor, message, output, room, coverage)` writes a record for each step in which an actor
      receives the message, or receives none. It returns the length of all records, even if they exceed the room.
    * `may_receive(actor, message)` is false if there is no such step in any state.
    * `evaluate(number, old, new)` evaluates a property or a constraint.
    * `transpose_state(state, swap)` and `transpose_message(message, swap)` swap two adjacent nodes.
    * `poll()` enforces the limits, and returns the work until its next call.
    """

    words: int
    swaps: int
    coverage_words: int
    coverage: Words
    poll: Callable[[], int]
    run_steps: Callable[[Words, int, int, Words, int, Words], int]
    may_receive: Callable[[int, int], bool]
    evaluate: Callable[[int, Words, Words], int]
    transpose_state: Callable[[Words, int], None]
    transpose_message: Callable[[int, int], int]
    output: Words = field(default_factory=lambda: Words([0]))
    room: int = 0
    calls: int = 0
    work: int = 0
    next_poll: int = 0

    def list_steps(self, state: Words, actor: int, message: int) -> int:
        """Write the records of the steps to `output`, and return their total length."""
        length = self.run_steps(state, actor, message, self.output, self.room, self.coverage)
        if length > self.room:
            self.output = new_words(2 * length + 1)
            self.room = 2 * length
            self.run_steps(state, actor, message, self.output, self.room, self.coverage)
        self.calls += 1
        self.spend(1 + length // 8)
        return length

    def spend(self, work: int) -> None:
        self.work += work
        if self.work >= self.next_poll:
            self.next_poll = self.work + self.poll()


FUNCTION_NAMES = ("run_steps", "may_receive", "evaluate", "transpose_state", "transpose_message")
