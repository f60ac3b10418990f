"""The steps of a trace, a line each: number, call, and what it assigned, beginning with what the property reads."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import islice

from quorate.data.trace import Data, Trace
from quorate_reports.text.console import BAD, NEW, QUIET, TextPage
from quorate_reports.text.styled import Part
from quorate_reports.text.values import Change, printable, show, show_brief_call, show_step
from quorate_reports.text.view import TIME, View
from quorate_reports.text.wording import count

NOTHING = ("nothing changes", QUIET)
NOTHING_SHOWN = ("only hidden variables change", QUIET)
NUMBER = 6
"""The columns before a call."""
WIDEST_CALL = 24
NARROW_CALL = 12
GAP = 2
MOST = 6_000
"""How many characters the steps may take; of a longer trace the start and the last steps are shown."""
LONGEST = 400
"""How much of a single value is shown."""


@dataclass(frozen=True)
class TraceLine:
    """A line of a trace: its mark, the call, and what it assigned, each with a style."""

    mark: str
    call: str
    values: tuple[Part, ...]


def write_steps(page: TextPage, trace: Trace, view: View | None = None) -> None:
    """The start, a line for each step, and where a run goes on for ever.

    With a view everything that it has is shown, else no more than a reader takes in.
    """
    start, *steps = list(_rows(trace, view or View.whole(trace)))
    room = _room([len(row.call) for row in (start, *steps) if row.values], page.width // 3)
    if view is None:
        start = replace(start, values=tuple(_first(start.values, MOST // 10)))
    _write(page, start, room)
    left, first = MOST - _size(page, start, room), len(steps)
    while first and (view is not None or (left := left - _size(page, steps[first - 1], room)) > 0):
        first -= 1
    # a line in place of one step would save nothing
    if first > 1:
        page.line((f"{'…':>4}  ", QUIET), f"{count(first, 'step')} more: quorate show --as list")
        steps = steps[first:]
    for row in steps:
        _write(page, row, room)
    if any(step.is_guess for step in trace.steps):
        page.line(("   ?  nobody reported it, and it may have happened then", QUIET))


def step_to_text(trace: Trace, number: int) -> str:
    """One of these steps as a line: `5  charge(w2)  charges = 2, busy[w2] = False`."""
    row = next(islice(_rows(trace, View.whole(trace)), number, None))
    return f"{number}  {row.call}  {', '.join(map(_text, row.values))}"


def _first(values: Sequence[Part], most: int) -> Iterator[Part]:
    """As many of the values as fit, and how many more there are."""
    for number, part in enumerate(values):
        most -= len(_text(part)) + GAP
        if most < 0 and number:
            yield f"and {count(len(values) - number, 'variable')} more", QUIET
            return
        yield part


def _size(page: TextPage, row: TraceLine, room: int) -> int:
    written = TextPage.in_memory(page.width)
    _write(written, row, room)
    return len(written.text())


def _room(widths: Sequence[int], most: int) -> int:
    """How wide the column of calls is; longer ones stand on a line of their own, and are not to be the rule."""
    fitting = [width for width in widths if width <= min(WIDEST_CALL, most)]
    few = 2 * len(fitting) < len(widths)
    return max((width for width in fitting if not few or width <= NARROW_CALL), default=NARROW_CALL)


def _rows(trace: Trace, view: View) -> Iterator[TraceLine]:
    first = trace.steps[0]
    call = "start" if first.action is None else show_brief_call(first.action, first.arguments)
    yield TraceLine("", call, tuple(_state(trace, view.states[0])))
    for number, step in enumerate(trace.steps[1:], start=1):
        state = view.states[number]
        if view.full:
            values = tuple(_state(trace, state))
        else:
            found = sorted(view.changes(number), key=lambda change: change.variable not in (TIME, *trace.reads))
            if step.received is not None:
                # the call names the message already, so its removal is listed only if there is no other change
                others = [change for change in found if (change.old, change.new) != (show(step.received), None)]
                found = others if others or step.title else found
            always = {name: value for name, value in state.items() if name in view.always}
            values = tuple(_styled(trace, change.variable, assigned(change)) for change in found)
            values += tuple(_state(trace, always))
        mark = f"{number}?" if step.is_guess else str(number)
        # what a step calls itself says what it does
        nothing = NOTHING if step.state == trace.steps[number - 1].state else NOTHING_SHOWN
        yield TraceLine(mark, show_step(step), values or (() if step.title else (nothing,)))
    failing = trace.failing()
    if trace.fault is not None and failing is not None and trace.property is None:
        call = show_step(failing)
        what = "forbidden" if trace.fault.kind == "forbidden" else "fails"
        yield TraceLine(str(len(trace.steps)), call, ((f"{what}: {printable(trace.fault.message)}", BAD),))
    if trace.returns():
        assert trace.loop is not None
        last = len(trace.steps) - 1
        again = (
            f"step {last} again and again" if trace.loop == last - 1 else f"again from step {trace.loop + 1}, for ever"
        )
        yield TraceLine("↺", again, ())


def _state(trace: Trace, state: Mapping[str, Data]) -> Iterator[Part]:
    """All variables of a state, first those that the property reads."""
    for name in sorted(state, key=lambda name: name not in trace.reads):
        yield _styled(trace, name, f"{printable(name)} = {_whole(state[name])}")


def assigned(change: Change) -> str:
    """A change as an assignment: `charges = 2`, `votes[s1] += s2`."""
    if change.new is None:
        return f"{change.place} -= {_cut(change.old or '')}"
    return f"{change.place} {'+=' if change.old is None else '='} {_cut(change.new)}"


def _whole(data: Data) -> str:
    """A value of the start; a map with one value for many keys names this once."""
    match data:
        case {"#map": [[_, first], _, _, *_] as pairs} if all(value == first for _, value in pairs):
            return _cut(f"{{{', '.join(show(key) for key, _ in pairs)}: {show(first)}}}")
    return _cut(show(data))


def _cut(text: str) -> str:
    return text if len(text) <= LONGEST else f"{text[:LONGEST]}…"


def _styled(trace: Trace, variable: str, text: str) -> Part:
    """What the property does not read steps back."""
    return text if variable in trace.reads or not trace.reads else (text, QUIET)


def _text(part: Part) -> str:
    return part if isinstance(part, str) else part[0]


def _write(page: TextPage, row: TraceLine, room: int) -> None:
    sign = "?" if row.mark.endswith("?") else " "
    mark: Part = (f"{row.mark.removesuffix('?'):>4}{sign} ", QUIET)
    if not row.values:
        page.line(mark, (row.call, NEW), hang=NUMBER)
        return
    indent = NUMBER + room + GAP
    lines = list(_filled(row.values, page.width - indent))
    if len(row.call) > room:
        page.line(mark, (row.call, NEW), hang=NUMBER + 4)
    else:
        page.line(mark, (f"{row.call:<{room}}  ", NEW), *lines.pop(0), wraps=False)
    for line in lines:
        page.line(*line, indent=indent, wraps=False)


def _filled(values: Sequence[Part], width: int) -> Iterator[list[Part]]:
    """The values, with commas between them, as lines: one breaks inside a value only if that is wider than a line."""
    line: list[Part] = []
    used = 0
    for number, part in enumerate(values):
        text, style = (part, "") if isinstance(part, str) else part
        text += "," if number < len(values) - 1 else ""
        if line and used + 1 + len(text) > width:
            yield line
            line, used = [], 0
        if line:
            line.append(" ")
            used += 1
        *whole, last = textwrap.wrap(text, width, subsequent_indent="  ", break_on_hyphens=False) or [""]
        for piece in whole:
            yield [*line, (piece, style)]
            line, used = [], 0
        line.append((last, style))
        used += len(last)
    if line:
        yield line
