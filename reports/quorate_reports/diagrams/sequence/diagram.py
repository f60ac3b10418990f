"""Construction of the sequence diagram of a trace."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.compiler.ir_walk import once_per_object
from quorate.data.nouns import name_words
from quorate.data.trace import RECIPIENT_FIELDS, Data, Fault, StepData, Trace
from quorate_reports.diagrams.sequence.actor_lanes import (
    actor_key,
    actor_names,
    shared_lane_name,
    with_actors,
    with_inferred_actor,
    without_actor,
)
from quorate_reports.diagrams.sequence.diagram_data import (
    DiagramRow,
    Highlight,
    Lane,
    MessageArrow,
    Outage,
    SequenceDiagram,
)
from quorate_reports.diagrams.sequence.lane_state import LaneState
from quorate_reports.diagrams.sequence.message_labels import DrawnMessage, label_messages
from quorate_reports.diagrams.sequence.message_matching import (
    NETWORK_FAULTS,
    MessageEdge,
    failing_step,
    is_message,
    match_messages,
)
from quorate_reports.diagrams.sequence.rounds import round_starts
from quorate_reports.diagrams.sequence.tracked_variables import is_same_key, messages_in, node_state
from quorate_reports.text.nearest_state import describe_difference, unreachable_parts
from quorate_reports.text.values import (
    Change,
    LabeledValue,
    format_call,
    format_short_call,
    format_step,
    format_value,
    multiset_difference,
    printable,
    variable_rows,
)
from quorate_reports.text.view import StateView
from quorate_reports.text.wording import (
    WITNESS_KINDS,
    describe_blocked_steps,
    first_paragraph,
    format_model_call,
    has_false_condition,
    trace_headline,
)

MAX_NODE_LANES = 8
"""With more nodes and other actors than this, only the nodes that take part in the trace get a lane."""
STATE_LINE_CHARS = 60
"""A variable whose formatted value is longer than this is split into several lines."""

LINK_WORDS = frozenset({"cut", "heal", "partition", "link", "unlink", "sever", "disconnect", "reconnect", "isolate"})
"""The words that name a step of the environment. Its effect alone may equal that of a node that records a peer."""

HEAL_KEY = ""
"""The placeholder node name for steps that heal a partition, which run on no node."""


def build_diagram(trace: Trace, view: StateView | None = None) -> SequenceDiagram:
    """Build the sequence diagram of a trace, showing only the variables in `view` if it is given."""
    return _DiagramBuilder(with_actors(trace), view or StateView.default(trace)).build()


@once_per_object
def default_diagram(trace: Trace) -> SequenceDiagram:
    """Build a trace's diagram only once, for its own file and for a report."""
    return build_diagram(trace)


class _DiagramBuilder:
    def __init__(self, trace: Trace, view: StateView) -> None:
        self.trace, self.view = trace, view
        failing = failing_step(trace)
        self.steps = trace.steps if failing is None else (*trace.steps, with_inferred_actor(failing, trace.steps))
        self.node_lanes = {name: index for index, name in enumerate(self._visible_nodes())}
        self.actor_lanes = {name: index for index, name in enumerate(actor_names(self.steps), len(self.node_lanes))}
        self.owner_lanes = {actor_key(name): lane for name, lane in self.actor_lanes.items()} | self.node_lanes
        self.lane_state = LaneState(trace, view, self.owner_lanes)
        self.lanes = self._build_lanes()

    def build(self) -> SequenceDiagram:
        trace = self.trace
        fault = [] if trace.fault is None else [printable(trace.fault.message)]
        return SequenceDiagram(
            headline=trace_headline(trace),
            doc=first_paragraph(trace.doc),
            model_call=format_model_call(trace.model, trace.parameters),
            lanes=tuple(self.lanes),
            rows=tuple(self._build_row(number, step) for number, step in enumerate(self.steps)),
            arrows=tuple(self._build_arrows()),
            outages=tuple(self._find_outages()),
            reasons=(*fault, *map(printable, trace.reasons), *describe_blocked_steps(trace)),
            is_witness=trace.kind in WITNESS_KINDS,
            is_false=has_false_condition(trace),
            shows_initial_state=trace.kind == "induction" or trace.steps[0].action is not None or len(self.steps) == 1,
            marks_difference=trace.nearest_state is not None,
            loop=trace.loop,
            returns=trace.returns(),
            divergence=trace.divergence,
            is_undecided=trace.is_undecided,
            round_starts=round_starts(trace, self.lane_state.node_variables),
            fault_context=() if trace.fault is None else tuple(map(printable, _fault_context(trace.fault))),
        )

    def _build_lanes(self) -> list[Lane]:
        """Return a lane per node and actor, one for the messages of no node, and the variable lanes."""
        roles = self.lane_state.roles()
        lanes = [Lane(printable(name), True, roles=roles[name]) for name in self.node_lanes]
        lanes += [Lane(printable(name), False) for name in self.actor_lanes]
        variables = [Lane(tracked.name, False, tracked) for tracked in self.lane_state.shared]
        if not lanes:
            return [Lane(printable(self.trace.model), False), *variables]
        if any(self._is_nodeless(step) and (_has_messages(step) or step.read) for step in self.steps[1:]):
            name = shared_lane_name(self.trace, [lane.name for lane in (*lanes, *variables)])
            lanes.append(Lane(printable(name), False))
        return [*lanes, *variables]

    @staticmethod
    def _written_lanes(number: int, lanes: Sequence[Lane]) -> list[int]:
        """Return the indices of the variable lanes that step `number` changes."""
        changed = [lane.variable is not None and lane.variable.changes_at(number) for lane in lanes]
        return [index for index, is_changed in enumerate(changed) if is_changed]

    def _visible_nodes(self) -> list[str]:
        """Return the nodes that get a lane: all of them or, if there are too many, those involved in the trace."""
        if len(self.trace.lanes) + len(actor_names(self.steps)) <= MAX_NODE_LANES:
            return list(self.trace.lanes)
        involved = {step.node for step in self.steps}
        for step in self.steps:
            messages = [value["value"] for value in [*step.sent, *step.arguments.values()] if is_message(value)]
            records = [step.arguments, *messages]
            involved |= {value for fields in records for value in fields.values() if isinstance(value, str)}
        return [name for name in self.trace.lanes if name in involved] or list(self.trace.lanes[:1])

    def _is_nodeless(self, step: StepData) -> bool:
        return step.node not in self.trace.lanes and not step.actor and not _is_network_fault(step)

    def _step_lane(self, number: int) -> int | None:
        """Return the lane index of step `number`, or None for the initial state and for a step of no node."""
        step, first_extra = self.steps[number], len(self.node_lanes) + len(self.actor_lanes)
        if step.node in self.node_lanes:
            return self.node_lanes[step.node]
        if step.actor:
            return self.actor_lanes[step.actor]
        if number == 0 or _is_network_fault(step) or first_extra == len(self.lanes):
            return None
        # A clock tick is drawn on the lane of the time.
        if self.lanes[first_extra].variable is None and not step.is_tick:
            return first_extra
        return next(iter(self._written_lanes(number, self.lanes)), None) if step.is_tick else None

    def _node_lane(self, value: Data) -> int | None:
        """Return the lane index of the node that `value` names, or None."""
        return self.node_lanes.get(value) if isinstance(value, str) else None

    def _build_row(self, number: int, step: StepData) -> DiagramRow:
        fails = number == len(self.trace.steps)
        state = () if fails else tuple(self._full_variable_values(number))
        values = self.lane_state.values_at(number, len(self.lanes), is_last=number == len(self.steps) - 1)
        if number == 0:
            call = "start" if step.action is None else format_short_call(step.action, step.arguments)
            row = DiagramRow("start", None, "", call, "", self._row_highlight(0), state=state, lane_values=values)
            return replace(row, milestones=tuple(map(describe_difference, unreachable_parts(self.trace))))
        lane = self._step_lane(number)
        involved = [value for value in step.arguments.values() if value not in step.bystanders]
        if self.lane_state.only_observes(number):
            involved = []
        partners = [] if _has_messages(step) else [self._node_lane(value) for value in involved]
        implied = [step.received, *(self.lanes[index].name for index in (lane, *partners) if index is not None)]
        arguments = {name: value for name, value in step.arguments.items() if value not in implied}
        if step.actor:
            arguments = without_actor(arguments, step.actor)
        others = tuple(partner for partner in dict.fromkeys(partners) if partner is not None and partner != lane)
        if not others and step.node in self.node_lanes and not (_has_messages(step) or step.failure or step.title):
            others = tuple(other for other in self.lane_state.written_lanes(number) if other != lane)
            if not others and step.copied_from in self.node_lanes and self._pulls(number, step.copied_from):
                others = (self.node_lanes[step.copied_from],)
        # The nodes in a titled step, such as a database statement, are usually keys rather than callees.
        is_call = len(others) == 1 and step.node in self.node_lanes and not (step.failure or step.title)
        partner = list(self.node_lanes)[others[0]] if is_call else ""
        is_call = is_call and not self._changes_link(number, partner)
        is_pull = is_call and self._pulls(number, partner)
        name = printable(step.full_title or step.action or "?")
        return DiagramRow(
            label=str(number),
            lane=lane,
            action=name,
            call=format_step(step),
            short_call=format_call(step.action or "?", arguments) if arguments and not step.title else name,
            highlight=self._row_highlight(number),
            fails=fails,
            changes=() if fails or self.view.full else self._visible_changes(number),
            state=state,
            partners=others,
            callee=others[0] if is_call else None,
            is_idle_call=is_call and not (fails or is_pull) and self._leaves_unchanged(number, partner),
            is_pull=is_pull,
            writes=tuple(self._written_lanes(number, self.lanes)),
            failure=step.failure,
            sent=() if lane is None else tuple(format_value(message) for message in step.sent),
            is_guess=step.is_guess,
            milestones=tuple(printable(text) for text in step.milestones if not self.lane_state.repeats(text, number)),
            is_titled=bool(step.title),
            lane_values=values,
            remark=printable(self.trace.remark(number)),
            is_new=self.trace.is_new_step(number),
            is_last_write=number in self.lane_state.last_writes and self._row_highlight(number) == "plain",
        )

    def _node_states(self, number: int, node: str) -> list[list[tuple[str, Data]]]:
        return [node_state(step.state, node) for step in self.steps[number - 1 : number + 1]]

    def _leaves_unchanged(self, number: int, node: str) -> bool:
        """Return True if a node has state of its own, and step `number` changes none of it."""
        before, after = self._node_states(number, node)
        return bool(before) and before == after

    def _pulls(self, number: int, source: str) -> bool:
        """Return True if step `number` copies from the node `source`, and changes only its own node."""
        before, after = self._node_states(number, self.steps[number].node or "")
        return before != after and self._leaves_unchanged(number, source) and source == self.steps[number].copied_from

    def _changes_link(self, number: int, partner: str) -> bool:
        """Return True if step `number` changes only the relation between its node and `partner`, as a cut link does."""
        step = self.steps[number]
        pair = {step.node, partner}
        changes = self.view.changes_at(number) if number < len(self.trace.steps) else ()
        named = [pair.intersection(re.findall(r"\w+", change.describe())) for change in changes]
        if pair not in named or any(len(nodes) == 1 for nodes in named):
            return False
        variables = [change.variable for change, nodes in zip(changes, named, strict=True) if nodes]
        is_mutual = len(variables) == 2 and variables[0] == variables[1] and not self._leaves_unchanged(number, partner)
        return is_mutual or not LINK_WORDS.isdisjoint(name_words(step.action or ""))

    def _full_variable_values(self, number: int) -> Iterator[tuple[str, tuple[LabeledValue, ...]]]:
        """Yield the variables that a row shows in full: all in the first row, later those that the view selects."""
        for name, value in self.view.states[number].items():
            if number == 0 or self.view.full or name in self.view.pinned:
                yield name, tuple(variable_rows(name, value, STATE_LINE_CHARS))

    def _visible_changes(self, number: int) -> tuple[Change, ...]:
        """Return a step's changes, omitting those that the lanes or the arrows already show."""
        before, after = self.steps[number - 1], self.steps[number]
        drawn = {
            name
            for name, value in after.state.items()
            if name in before.state and _is_shown_by_arrows(before.state[name], value, after)
        }
        changes = self.view.changes_at(number)
        return tuple(change for change in changes if change.variable not in drawn and not self.lane_state.shows(change))

    def _row_highlight(self, number: int) -> Highlight:
        if number < len(self.steps) - 1 or self.trace.returns():
            return "plain"
        if self.trace.is_undecided:
            return "here"
        return "good" if self.trace.kind in WITNESS_KINDS else "bad"

    def _build_arrows(self) -> Iterator[MessageArrow]:
        edges = match_messages(self.trace)
        ends = [self._arrow_ends(edge) for edge in edges]
        nodes: dict[int | None, str] = {lane: name for name, lane in self.node_lanes.items()}
        drawn = [
            DrawnMessage(edge.message, nodes.get(a), nodes.get(b)) for edge, (a, b) in zip(edges, ends, strict=True)
        ]
        ongoing = {(outage.lane, outage.kind) for outage in self._find_outages() if outage.end is None}
        for edge, (source, target), label in zip(edges, ends, label_messages(drawn), strict=True):
            status, response = edge.status, edge.unhandled
            # A crash or a partition disables the handlers, but the message never reaches the node.
            is_cut_off = (target, "down") in ongoing or ((source, "apart") in ongoing) != ((target, "apart") in ongoing)
            if response is not None and response.is_rejected and is_cut_off:
                status, response = "in flight", None
            # A rejection is a fact about the last state, and without an addressee there is no lane to draw it on.
            if response is not None and response.is_rejected and target is None:
                status = "in flight"
            after_step = (response.after_step or 0) if response is not None and status == "ignored" else 0
            yield MessageArrow(
                status,
                edge.start,
                source,
                edge.end,
                target,
                label.tag,
                label.fields,
                format_value(edge.message),
                short_fields=label.short_fields,
                handler="" if response is None else printable(response.handler),
                condition="" if response is None else printable(response.condition),
                is_deciding=edge.end is not None and self._is_deciding(edge.end),
                is_blamed=self._is_blamed(edge),
                is_rejected=response is not None and response.is_rejected,
                after_step=min(after_step, len(self.steps) - 1),
            )

    def _is_blamed(self, edge: MessageEdge) -> bool:
        last = self.trace.steps[-1].state
        for name, *keys in self.trace.decided_by:
            value = last.get(name)
            if len(keys) == 1 and edge.message in (messages_in(value) or ()):
                # An earlier copy that a handler consumed is no longer in the state.
                is_present = edge.end is None or edge.status == "read" or bool(_set_elements(value))
                if is_present and is_same_key(keys[0], format_value(edge.message)):
                    return True
        return False

    def _is_deciding(self, number: int) -> bool:
        is_marked = self.trace.is_new_step(number) or number in self.lane_state.last_writes
        repeats = self.trace.returns() and number > (self.trace.loop or 0)
        return is_marked or repeats or self._row_highlight(number) != "plain"

    def _arrow_ends(self, edge: MessageEdge) -> tuple[int | None, int | None]:
        """Return the lanes of a message's sender and of its receiver or addressee, each None if unknown."""
        fields = edge.message["value"] if is_message(edge.message) else {}
        source = self._step_lane(edge.start) if edge.start is not None else self._node_lane(fields.get("src"))
        if edge.end and edge.status != "lost":
            return source, self._step_lane(edge.end)
        addressees = [edge.unhandled and edge.unhandled.node, *map(fields.get, RECIPIENT_FIELDS)]
        return source, next((self.owner_lanes[name] for name in map(str, addressees) if name in self.owner_lanes), None)

    def _find_outages(self) -> Iterator[Outage]:
        for number, end in self._recovery_steps().items():
            step, lane = self.steps[number], self._step_lane(number)
            if step.failure == "crash" and lane is not None:
                yield Outage(lane, "down", number, end)
            if step.failure == "partition":
                for value in step.arguments.values():
                    for name in _set_elements(value):
                        if (isolated := self._node_lane(name)) is not None:
                            yield Outage(isolated, "apart", number, end)

    def _recovery_steps(self) -> dict[int, int | None]:
        """Map each crash or partition step to the restart or heal step that ends it, or to None."""
        recoveries, next_recovery = dict[int, int | None](), dict[str | None, int]()
        for number, step in reversed(list(enumerate(self.steps))):
            if step.failure in ("restart", "heal"):
                next_recovery[step.node if step.failure == "restart" else HEAL_KEY] = number
            elif step.failure in ("crash", "partition"):
                recoveries[number] = next_recovery.get(step.node if step.failure == "crash" else HEAL_KEY)
        return dict(reversed(recoveries.items()))


def _fault_context(fault: Fault) -> Iterator[str]:
    if fault.span is not None and (statement := fault.span.source_line().strip()):
        yield f"line {fault.span.line}: {statement}"
    if fault.values:
        yield "where " + ", ".join(f"{name} = {value}" for name, value in fault.values)


def _is_network_fault(step: StepData) -> bool:
    return step.node is None and step.failure in NETWORK_FAULTS


def _has_messages(step: StepData) -> bool:
    return step.received is not None or bool(step.sent)


def _set_elements(value: Data) -> list[Data]:
    """Return the elements of a serialized set, or [] for any other value."""
    return value["#set"] if isinstance(value, dict) and isinstance(value.get("#set"), list) else []


def _is_shown_by_arrows(old: Data, new: Data, step: StepData) -> bool:
    """Return True if a variable changed only by gaining the step's sent messages and losing the received one."""
    before, after = messages_in(old), messages_in(new)
    if before is None or after is None:
        return False
    added, removed = multiset_difference(after, before), multiset_difference(before, after)
    return not multiset_difference(added, list(step.sent)) and not multiset_difference(removed, [step.received])
