"""What a caller and the emitted code of a model tell each other: the cells of a job, and what some of them hold."""

from __future__ import annotations

import enum

STRIP = 128
"""How many states all actions go through before the next are taken."""
STRIP_CELLS = STRIP // 64
"""The cells that have a bit for each of them."""
ALLOWED_BITS = 11
"""Index bits of the cache of values that satisfy a constraint."""


class Job(enum.IntEnum):
    """The cells of a job."""

    STORE = 0  # address of the state store
    FIRST = 1  # in: the first state to expand; out: the first that has not been
    END = 2  # the state after the last to expand
    BLOCK = 3  # the first state of the block, to which LIVE[0] belongs
    LIVE = 4  # address of a byte for each state of the block: bits of `Live`
    BUFFER = 5  # address of the successors' words
    ORIGINS = 6  # address of the successors' origins, u64: the parent, and from bit 32 the action
    FILLED = 7  # in and out: successors in the buffer
    ROOM = 8  # successors the buffer holds
    ENABLED = 9  # added to: states in which the action is enabled
    GENERATED = 10  # added to: its steps
    CUTS = 11  # address of a u64 for each site, counting the steps a `within` cut
    DROPPED = 12  # address of a u64 for each constraint, counting the states it dropped
    FINDING = 13  # out: 0, or what was found in state FIRST (`Finding`)
    DETAIL = 14  # out: the site of a fault, or the property a step violates
    STILL = 15  # address of a byte for each state of a strip and each step invariant: whether it holds of no change
    STRIP = 16  # in and out of `expand`: the first state of the strip that is being expanded
    ACTION = 17  # in and out of `expand`: the action that comes next; FIRST is the state it has come to
    LIMIT = 18  # the state after the last that `expand` goes to
    COUNTS = 19  # address of two u64 for each action: states it is enabled in, and its steps
    COVERAGE = 20  # address of the words of `quorate.codegen.coverage`
    OFFSETS = 21  # of `quorate.search.liveness.edges_codegen`: address of a u64 for each state, and one more
    BEFORE = 22  # of `quorate.search.liveness.edges_codegen`: the edges handed over before those in the buffer
    OTHERS = 23  # how many more states the one that is being expanded stands for; what is counted counts for them too
    SIZES = 24  # of `expand_canonical`: address of a u64 for each state of the block: how many it stands for
    KNOWN_ARGUMENTS = 25  # of `conformance.matching_steps_codegen`: address of what is known of the arguments
    KNOWN_STATE = 26  # and of the new state
    RULED_OUT = 27  # a bit for each state of the strip in which the action need not be tried, and a cell of zeros
    ALLOWED = RULED_OUT + STRIP_CELLS + 1  # from here on: the cache of `quorate.codegen.constraints`
    CELLS = ALLOWED + (1 << ALLOWED_BITS)


class Live(enum.IntFlag):
    """What is known of the steps from a state; nothing: it is terminal."""

    STEP = 1  # some step leaves it
    CUT = 2  # a bound cut a step
    COUNTED = 4  # only while it is expanded: it was counted for the current action, which has a part per message type


class Finding(enum.IntEnum):
    """Why an expansion stopped at a state."""

    NONE = 0
    FAULT = 1  # the step fails at site DETAIL
    STEP = 2  # the step violates property DETAIL; the new state is the first behind FILLED in the buffer


class TooManyOrders(Exception):  # noqa: N818 - a limit that is reached, not an error
    """A state has nodes that look alike in more orders than `quorate.search.symmetry.canonical` tries."""
