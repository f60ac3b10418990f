"""The step listing of a trace: one line per step, with its number, action call and assignments."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate, groupby, islice, takewhile

from quorate.data.nouns import pluralize
from quorate.data.trace import Data, Trace
from quorate_reports.text.columns import text_width
from quorate_reports.text.console import BAD, BOLD, DIM, WARN, TextPage
from quorate_reports.text.styled import Segment, StyledText, segment_text, wrap_words
from quorate_reports.text.values import Change, diff_states, format_short_call, format_step, format_value, printable
from quorate_reports.text.view import TIME_VAR, StateView

NO_CHANGE = ("nothing changes", DIM)
NO_VISIBLE_CHANGE = ("only hidden variables change", DIM)
REDELIVERY = ("delivered again", WARN)
MILESTONE_MARK = "◆"
REMARK_MARK = "!"
NEW_STEP_LABEL = "▲ new step"
NUMBER_WIDTH = 6
MAX_CALL_WIDTH = 24
NARROW_CALL_WIDTH = 12
COLUMN_GAP = 2
MAX_TRACE_CHARS = 6_000
"""A longer listing is abbreviated to the initial state, the first new step, and the last steps or a lasso's stem."""
MIN_TAIL_ROWS, MAX_TAIL_ROWS = 4, 20
"""The rows that an abbreviated loop keeps, however long or short the stem is."""
MIN_FOLDED_LOSSES = 3
MAX_LOST_MESSAGE_CHARS = 240
MAX_VALUE_CHARS = 400


@dataclass(frozen=True)
class TraceLine:
    """One row of a step listing: the step number or loop symbol, the action call, and the styled assignments."""

    label: str
    call: str
    values: tuple[Segment, ...]
    milestones: tuple[str, ...] = ()
    is_new: bool = False
    step_count: int = 1
    remark: str = ""
    is_kept: bool = False
    """True if an abbreviated listing must show the row."""


def write_steps(page: TextPage, trace: Trace, view: StateView | None = None) -> None:
    """Write the initial state, one line per step and a lasso's loop. Abbreviate a long trace unless given a `view`."""
    rows = enumerate(_trace_lines(trace, view or StateView.default(trace)))
    start, *steps = (
        replace(row, is_new=trace.is_new_step(number), is_kept=bool(row.remark) or _may_refuse_in_loop(trace, number))
        for number, row in rows
    )
    if view is None:
        steps = list(_fold_losses(trace, steps))
    call_width = _call_column_width([text_width(row.call) for row in (start, *steps) if row.values], page.width // 3)
    shown = set(range(len(steps)))
    if view is None:
        start = replace(start, values=tuple(_limit_values(start.values, MAX_TRACE_CHARS // 10)))
        budget = MAX_TRACE_CHARS - _rendered_length(page, start, call_width)
        essential, optional = _rank_rows(trace, steps)
        lengths = accumulate(_rendered_length(page, steps[index], call_width) for index in essential + optional)
        fitting = len(list(takewhile(lambda length: length < budget, lengths)))
        if fitting < len(steps):
            shown = set(essential[:fitting])
    shown.update(index for index, row in enumerate(steps) if row.is_kept)
    _write_trace_line(page, start, call_width)
    first_new = next((index for index, row in enumerate(steps) if row.is_new), None)
    for is_shown, group in groupby(range(len(steps)), key=lambda index: index in shown or index == first_new):
        indices = list(group)
        # Replacing a single step with an ellipsis line would save no space.
        if not is_shown and len(indices) > 1:
            count = sum(steps[index].step_count for index in indices)
            page.line((f"{'…':>4}  ", DIM), f"{pluralize(count, 'step')} omitted; see quorate show --as list")
            continue
        for index in indices:
            _write_trace_line(page, steps[index], call_width)
    if any(step.is_guess for step in trace.steps):
        page.line(("   ?  inferred step: not reported, but it may have happened here", DIM))


def step_to_text(trace: Trace, number: int) -> str:
    """Format step `number` of a trace as one line: `5  charge(w2)  charges = 2, busy[w2] = False`."""
    row = next(islice(_trace_lines(trace, StateView.default(trace)), number, None))
    return f"{number}  {row.call}  {', '.join(map(segment_text, row.values))}"


def _rank_rows(trace: Trace, rows: Sequence[TraceLine]) -> tuple[list[int], list[int]]:
    """Return the row indices for an abbreviated listing, most informative first, and the remaining indices."""
    indices = range(len(rows))
    if trace.loop is None:
        return list(reversed(indices)), []
    # The tail is the loop, or the sends that fairness forces before a run may stutter. The stem holds the cause.
    stem_steps = trace.loop
    while stem_steps and not trace.returns() and _only_sends(trace, stem_steps):
        stem_steps -= 1
    split = sum(number <= stem_steps for number in accumulate(row.step_count for row in rows))
    stem, tail = _ends_first(indices[:split]), _ends_first(indices[split:])
    return [*tail[:MIN_TAIL_ROWS], *stem, *tail[MIN_TAIL_ROWS:MAX_TAIL_ROWS]], tail[MAX_TAIL_ROWS:]


def _may_refuse_in_loop(trace: Trace, number: int) -> bool:
    """Return True for a delivery in a lasso's loop that changes only networks, or whose reply may be a refusal."""
    if trace.loop is None or not trace.loop < number < len(trace.steps):
        return False
    step = trace.steps[number]
    if step.received is None or step.failure == "loss":
        return False
    changes = diff_states(trace.shown(number - 1), trace.shown(number))
    return bool(step.sent) or all(format_value(step.received) in (change.old or "") for change in changes)


def _only_sends(trace: Trace, number: int) -> bool:
    sent = {format_value(message) for message in trace.steps[number].sent}
    changes = diff_states(trace.shown(number - 1), trace.shown(number))
    return bool(sent) and all(change.old is None and change.new in sent for change in changes)


def _ends_first(indices: range) -> list[int]:
    return sorted(indices, key=lambda index: min(index - indices[0], indices[-1] - index))


def _fold_losses(trace: Trace, rows: Sequence[TraceLine]) -> Iterator[TraceLine]:
    """Yield the rows of the steps from 1 on, with one row for each long sequence of generated loss steps."""
    # A model's own loss handler and an injected fault are not named after the network, and may change variables.
    generated = {f"lose_{name}" for name in trace.steps[0].state}
    losses = {number for number, step in enumerate(trace.steps) if step.failure == "loss" and step.action in generated}

    def classify(number: int) -> tuple[bool, bool]:
        row = rows[number - 1]
        has_mark = row.is_new or bool(row.milestones) or row.label.endswith("?")
        return number in losses and not has_mark, trace.loop is not None and number > trace.loop

    for (is_foldable, is_in_loop), group in groupby(range(1, len(rows) + 1), key=classify):
        numbers = list(group)
        if not is_foldable or len(numbers) < MIN_FOLDED_LOSSES:
            yield from (rows[number - 1] for number in numbers)
            continue
        values = [f"{len(numbers)} messages are lost"]
        messages = [format_value(trace.steps[number].received) for number in numbers]
        # A message that is lost before the loop is often the cause.
        if not is_in_loop and sum(map(len, messages)) <= MAX_LOST_MESSAGE_CHARS:
            values = [f"{values[0]}: {messages[0]}", *messages[1:]]
        yield TraceLine("…", f"steps {numbers[0]} to {numbers[-1]}", tuple(values), step_count=len(numbers))


def _limit_values(values: Sequence[Segment], budget: int) -> Iterator[Segment]:
    """Yield the values that fit in `budget` characters (at least one), then the number omitted."""
    for index, value in enumerate(values):
        budget -= len(segment_text(value)) + COLUMN_GAP
        if budget < 0 and index:
            yield f"and {pluralize(len(values) - index, 'more variable')}", DIM
            return
        yield value


def _rendered_length(page: TextPage, row: TraceLine, call_width: int) -> int:
    scratch = TextPage.in_memory(page.width)
    _write_trace_line(scratch, row, call_width)
    return len(scratch.text())


def _call_column_width(widths: Sequence[int], max_width: int) -> int:
    """Return the width of the column of action calls, which stays narrow if most calls need their own line anyway."""
    fitting = [width for width in widths if width <= min(MAX_CALL_WIDTH, max_width)]
    few_fit = 2 * len(fitting) < len(widths)
    return max((width for width in fitting if not few_fit or width <= NARROW_CALL_WIDTH), default=NARROW_CALL_WIDTH)


def _trace_lines(trace: Trace, view: StateView) -> Iterator[TraceLine]:
    first = trace.steps[0]
    call = "start" if first.action is None else format_short_call(first.action, first.arguments)
    yield TraceLine("", call, tuple(_format_state(trace, view.states[0])))
    repeated = _repeated_deliveries(trace)
    for number, step in enumerate(trace.steps[1:], start=1):
        state = view.states[number]
        if view.full:
            values = tuple(_format_state(trace, state))
        else:
            changes = sorted(
                view.changes_at(number), key=lambda change: change.variable not in (TIME_VAR, *trace.reads)
            )
            if step.received is not None:
                # The call already names the received message, so list its removal only if nothing else changed.
                rest = [change for change in changes if (change.old, change.new) != (format_value(step.received), None)]
                changes = rest if rest or step.title else changes
            always = {name: value for name, value in state.items() if name in view.pinned}
            values = tuple(_dim_if_unread(trace, change.variable, format_assignment(change)) for change in changes)
            values += tuple(_format_state(trace, always))
        label = f"{number}?" if step.is_guess else str(number)
        # A step with a custom title describes its own effect and needs no placeholder.
        placeholder = NO_CHANGE if step.state == trace.steps[number - 1].state else NO_VISIBLE_CHANGE
        values = values or (() if step.title else (placeholder,))
        values += (REDELIVERY,) if number in repeated else ()
        if step.ignored_because:
            values += (f"ignored because {printable(step.ignored_because)}",)
        yield TraceLine(label, format_step(step), values, step.milestones, remark=trace.remark(number))
    failing = trace.failing()
    if trace.fault is not None and failing is not None and trace.property is None:
        call = format_step(failing)
        outcome = "forbidden" if trace.fault.kind == "forbidden" else "fails"
        yield TraceLine(str(len(trace.steps)), call, ((f"{outcome}: {printable(trace.fault.message)}", BAD),))
    if trace.returns():
        assert trace.loop is not None
        last = len(trace.steps) - 1
        cycle = f"step {last} repeats" if trace.loop == last - 1 else f"steps {trace.loop + 1} to {last} repeat"
        yield TraceLine("↺", f"{cycle} forever", ())


def _repeated_deliveries(trace: Trace) -> set[int]:
    """Return the steps in which a node receives a message more often than it has been sent."""
    sends = Counter[str]()
    deliveries = Counter[tuple[str, str | None, str | None]]()
    repeated = set()
    for number, step in enumerate(trace.steps):
        if step.received is not None and step.failure is None:
            message = format_value(step.received)
            deliveries[message, step.node, step.action] += 1
            if deliveries[message, step.node, step.action] > max(1, sends[message]):
                repeated.add(number)
        sends.update(map(format_value, step.sent))
    return repeated


def _format_state(trace: Trace, state: Mapping[str, Data]) -> Iterator[Segment]:
    """Yield an assignment for every variable, starting with the variables that the property reads."""
    for name in sorted(state, key=lambda name: name not in trace.reads):
        yield _dim_if_unread(trace, name, f"{printable(name)} = {_format_compact_value(state[name])}")


def format_assignment(change: Change) -> str:
    """Format a change as an assignment: `charges = 2`, `votes[s1] += s2`."""
    if change.new is None:
        return f"{change.path} -= {_truncate_value(change.old or '')}"
    return f"{change.path} {'+=' if change.old is None else '='} {_truncate_value(change.new)}"


def _format_compact_value(data: Data) -> str:
    """Format a value, printing the common value only once for a constant map with three or more keys."""
    match data:
        case {"#map": [[_, first], _, _, *_] as pairs} if all(value == first for _, value in pairs):
            return _truncate_value(f"{{{', '.join(format_value(key) for key, _ in pairs)}: {format_value(first)}}}")
    return _truncate_value(format_value(data))


def _truncate_value(text: str) -> str:
    return text if len(text) <= MAX_VALUE_CHARS else f"{text[:MAX_VALUE_CHARS]}…"


def _dim_if_unread(trace: Trace, variable: str, text: str) -> Segment:
    """Dim `text` if the property is known to read other variables but not `variable`."""
    return text if variable in trace.reads or not trace.reads else (text, DIM)


def _write_trace_line(page: TextPage, row: TraceLine, call_width: int) -> None:
    _write_call_and_values(page, row, call_width)
    if row.is_new:
        page.line((NEW_STEP_LABEL, WARN), indent=NUMBER_WIDTH)
    if row.remark:
        page.line((f"{REMARK_MARK} {printable(row.remark)}", WARN), indent=NUMBER_WIDTH, hang=2)
    for milestone in row.milestones:
        page.line((f"{MILESTONE_MARK} {printable(milestone)}", BOLD), indent=NUMBER_WIDTH, hang=2)


def _write_call_and_values(page: TextPage, row: TraceLine, call_width: int) -> None:
    guess_mark = "?" if row.label.endswith("?") else " "
    label: Segment = (f"{row.label.removesuffix('?'):>4}{guess_mark} ", DIM)
    if not row.values:
        page.line(label, (row.call, BOLD), hang=NUMBER_WIDTH)
        return
    indent = NUMBER_WIDTH + call_width + COLUMN_GAP
    lines = [line.segments() for line in _value_lines(row.values, page.width - indent)]
    padding = call_width - text_width(row.call)
    if padding < 0:
        page.line(label, (row.call, BOLD), hang=NUMBER_WIDTH + 4)
    else:
        page.line(label, (row.call + " " * (padding + COLUMN_GAP), BOLD), *lines.pop(0), wraps=False)
    for line in lines:
        page.line(*line, indent=indent, wraps=False)


def _value_lines(values: Sequence[Segment], width: int) -> Iterator[StyledText]:
    """Yield lines of comma-separated values. A value that is wider than a line starts a new one."""
    words: list[StyledText] = []
    for number, value in enumerate(values, start=1):
        text, style = (value, "") if isinstance(value, str) else value
        comma = "," if number < len(values) else ""
        pieces = list(StyledText.of((text + comma, style)).wrap(width, hang=2))
        if words and len(pieces) > 1:
            yield from wrap_words(words, width)
            words = []
        words += [piece.concat(StyledText.of(" ")) for piece in pieces]
    yield from wrap_words(words, width)
