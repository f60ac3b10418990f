"""The data model of a sequence diagram: a lane per node or shared variable, a row per step, an arrow per message."""

import re
from dataclasses import dataclass
from functools import cached_property
from typing import Literal

from quorate.data.divergence import VersionDivergence
from quorate_reports.diagrams.sequence.lane_state import LaneValue
from quorate_reports.diagrams.sequence.message_matching import (
    DeliveryStatus,
)
from quorate_reports.diagrams.sequence.tracked_variables import TrackedVariable
from quorate_reports.text.values import (
    Change,
    LabeledValue,
)

Highlight = Literal["plain", "here", "bad", "good"]
"""The emphasis of a row: none, the last step of a walk or an undecided run, a violation or a witness."""

IDLE_CALL = "call that changes nothing there"
PULL = "reads another node's state"


@dataclass(frozen=True)
class Lane:
    """A lifeline in a sequence diagram: for a node, another actor, a shared `variable`, or the remaining steps."""

    name: str
    is_node: bool
    variable: TrackedVariable | None = None
    roles: tuple[str, ...] = ()
    """The constant values that distinguish the lane's node from the others, such as "learner"."""

    @property
    def title(self) -> str:
        return ", ".join((self.name, *self.roles))


@dataclass(frozen=True)
class DiagramRow:
    """One step of a sequence diagram and its resulting state.

    `label` is the step number or "start". `lane` is a lane index, or None for the start and for network steps. `call`
    has all arguments, while `short_call` omits the node, partners and message, which are drawn. `fails` means that the
    step has no successor state. `partners` are lanes that take part without a message, and `writes` are the lanes of
    changed variables. `sent` holds the formatted outgoing messages and
    `state` the variables that are shown in full. `failure` and `is_guess` are as in `StepData`. `is_titled`
    means that `action` is the step's title, which is never truncated. `lane_values` holds the values on each lane after
    the step, including the single value of a variable lane; `changes` omits them.
    """

    label: str
    lane: int | None
    action: str
    call: str
    short_call: str
    highlight: Highlight
    fails: bool = False
    changes: tuple[Change, ...] = ()
    state: tuple[tuple[str, tuple[LabeledValue, ...]], ...] = ()
    partners: tuple[int, ...] = ()
    writes: tuple[int, ...] = ()
    failure: str | None = None
    sent: tuple[str, ...] = ()
    is_guess: bool = False
    is_titled: bool = False
    lane_values: tuple[tuple[LaneValue, ...], ...] = ()
    callee: int | None = None
    """The partner that the step calls, if any. A call is an arrow from `lane` to `callee` within the row."""
    is_idle_call: bool = False
    """True if the call changes no state of the `callee`."""
    is_pull: bool = False
    """True if the step reads the `callee` and changes its own node. The arrow then points from `callee` to `lane`."""
    milestones: tuple[str, ...] = ()
    is_last_write: bool = False
    """True if the step precedes the highlighted one, and is the last to change a value that decides the verdict."""
    is_new: bool = False
    """True if the model's previous version would not take the step."""
    remark: str = ""
    """The write that the step skips or the old value that it uses, if the violation depends on it."""


@dataclass(frozen=True)
class MessageArrow:
    """A message between the rows `start` and `end`, which, like `status`, are as in `MessageEdge`.

    `source` and `target` are lane indices, or None if unknown; an unreceived message targets its addressee. `tag` is
    the message type, `fields` omits the fields that the lanes already show, and `full_text` is the entire message.
    """

    status: DeliveryStatus
    start: int | None
    source: int | None
    end: int | None
    target: int | None
    tag: str
    fields: str
    full_text: str
    short_fields: str = ""
    """The fewest `fields` that distinguish the message from the others in its diagram. Never truncate them."""
    handler: str = ""
    """The handler that ignores the message or, if `is_rejected`, whose guard is false for it."""
    is_rejected: bool = False
    condition: str = ""
    """The false guard or, unless `is_rejected`, the true condition that makes the handler return."""
    is_deciding: bool = False
    """True if a new, violating or repeating step or a last write receives the message. All its fields are shown."""
    is_blamed: bool = False
    """True if the presence of the message in the last state decides the verdict."""
    after_step: int = 0
    """For a message that no step receives, the step after which it is ignored or rejected for the stated `cause`."""

    @property
    def last_row(self) -> int:
        """The row in which the arrow ends."""
        return max(self.start or 0, self.after_step) if self.end is None else self.end

    @property
    def outcome(self) -> str:
        """The `fate` of the message, and its `cause`."""
        return f"{self.fate} {self.cause}".rstrip()

    @property
    def cause(self) -> str:
        if not self.fate or not self.condition:
            return ""
        return f"because it needs {self.condition}" if self.is_rejected else f"because {self.condition}"

    @property
    def fate(self) -> str:
        """The fate of an ignored or rejected message, such as "ignored by on_vote()", or "" for any other."""
        if self.status == "in flight" and self.is_rejected:
            return f"never accepted by {self.handler}()"
        if self.status != "ignored":
            return ""
        return ("rejected" if self.is_rejected else "ignored") + (f" by {self.handler}()" if self.handler else "")

    @property
    def label(self) -> str:
        """The message without its sender and receiver fields: `Vote(term=1)`."""
        return f"{self.tag}({self.fields})" if self.fields else self.tag

    @property
    def is_delayed(self) -> bool:
        """True if other steps occur between the send and the receive or rejection."""
        if self.end is None:
            return self.last_row > (self.start or 0)
        return self.end - (self.start or 0) > 1


@dataclass(frozen=True)
class Outage:
    """The rows in which a node is crashed ("down") or partitioned ("apart"). `end` is None if it never recovers."""

    lane: int
    kind: Literal["down", "apart"]
    start: int
    end: int | None


@dataclass(frozen=True)
class SequenceDiagram:
    """The content of a sequence diagram, independent of layout and output format.

    `doc` is the property's docstring and `model_call` the model with its parameters. `reasons` explain the outcome; the
    first is a false condition (if `is_false`) or the message of a failed step. A lasso's repeated state is at row
    `loop`: the last row leads back to it if `returns`, otherwise the execution stops there. `shows_initial_state` is
    set if the start is not implied by the model.
    """

    headline: str
    doc: str
    model_call: str
    lanes: tuple[Lane, ...]
    rows: tuple[DiagramRow, ...]
    arrows: tuple[MessageArrow, ...]
    outages: tuple[Outage, ...]
    reasons: tuple[str, ...]
    is_witness: bool
    is_false: bool
    marks_difference: bool = False
    """True if the milestones of the first row say how it differs from the nearest reachable state."""
    shows_initial_state: bool = False
    loop: int | None = None
    returns: bool = False
    fault_context: tuple[str, ...] = ()
    """The failing statement, to which the message of a failed step refers, and the values that it reads."""
    divergence: VersionDivergence | None = None
    is_undecided: bool = False
    round_starts: tuple[int, ...] = ()
    """The steps that start a new term, ballot or other round."""

    @property
    def node_lane_count(self) -> int:
        """The number of lanes that precede the variable lanes."""
        return sum(lane.variable is None for lane in self.lanes)

    @cached_property
    def incoming_arrows(self) -> dict[int, tuple[MessageArrow, ...]]:
        """The arrows that end at each row, by row index: the received message first, then those that are read."""
        by_row = dict[int, tuple[MessageArrow, ...]]()
        for arrow in self.arrows:
            if arrow.end is not None:
                by_row[arrow.end] = (*by_row.get(arrow.end, ()), arrow)
        return by_row

    @cached_property
    def undelivered_arrows(self) -> dict[int, list[MessageArrow]]:
        """The messages that are never received, by the index of the row in which their arrows end."""
        by_row = dict[int, list[MessageArrow]]()
        for arrow in self.arrows:
            if arrow.end is None:
                by_row.setdefault(arrow.last_row, []).append(arrow)
        return by_row

    def named_lane(self, text: str) -> int | None:
        """Return the node or actor that a milestone is about: the only one it names, or the one it starts with."""
        names = [lane.name for lane in self.lanes[: self.node_lane_count]]
        found = {lane: re.search(rf"(?<!\w){re.escape(name)}(?!\w)", text) for lane, name in enumerate(names)}
        starts = {lane: match.start() for lane, match in found.items() if match}
        nodes = [lane for lane in starts if self.lanes[lane].is_node]
        leading = (lane for lane, start in starts.items() if start == 0)
        return next(leading, nodes[0] if len(nodes) == 1 else None)

    def linked_lanes(self, index: int) -> tuple[int, ...]:
        """Return the lanes of a step's partner nodes and, unless a message arrives from the right, of the variables
        that it writes."""
        row, arrows = self.rows[index], self.incoming_arrows.get(index, ())
        is_blocked = any(arrow.status != "kept" and (arrow.source or 0) >= (row.lane or 0) for arrow in arrows)
        return (*row.partners, *(lane for lane in row.writes if lane != row.lane and not is_blocked))
