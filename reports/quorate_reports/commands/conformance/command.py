"""The command `check-log`: is the log of a program a behaviour of its model?"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit, listed
from quorate.data.reasons.conformance import in_words
from quorate.host.files import portable
from quorate.host.input import Lines
from quorate.language.model import instance
from quorate.language.state import data_of
from quorate_reports.cli.options import TextOrJson, argument, command_line, is_json, option, quiet, report_format
from quorate_reports.cli.progress import LIVE_INTERVAL, PLAIN_INTERVAL, LiveLine
from quorate_reports.text.console import BAD, GOOD, QUIET, WARN, TextPage
from quorate_reports.text.values import in_lines, printable, show_call
from quorate_reports.text.wording import count, duration

if TYPE_CHECKING:
    from quorate.analyses.conformance.adapter import Adapter
    from quorate.analyses.conformance.event import Diverges, Event
    from quorate.analyses.conformance.inferred_steps import Story
    from quorate.analyses.conformance.logs.reader import LogReader
    from quorate.analyses.conformance.logs.trace_validation import Answer, Conforms
    from quorate.language.state import Transition

LONGEST = 200
"""The characters of a line of the log that are shown."""
SHORT = 100
"""Those of a line that was skipped."""


@dataclass(frozen=True)
class CheckLogOptions:
    """Check whether a program's log is a behaviour of the model; if not, show the first line that does not fit.

    Exit code: 0 it is, 12 it is not, 2 the log cannot be read, 150 the adapter or its model does not load, 151 a line
    speaks of actions, variables or values that the model does not have, 255 internal.
    """

    adapter: str = argument("ADAPTER", "FILE.py, FILE.py:NAME or pkg.mod:NAME: names the model, and reads the log.")
    log: Path = argument("LOG", "What a program logged, line by line; also .gz, and - for standard input.", kind=Path)
    from_the_middle: bool = option(
        "--from-the-middle", "The log begins in the middle: the model may be in any state at first.", default=False
    )
    follow: bool = option("--follow", "Wait for more lines, until the log does not fit, or Ctrl-C.", default=False)
    explain: bool = option(
        "--explain", "Where the log does not fit, say what must have happened that nobody reported.", default=False
    )
    format: TextOrJson = report_format()
    quiet: bool = quiet()

    @property
    def is_json(self) -> bool:
        """True if the report is for a program."""
        return is_json(self.format)


class CheckLogCommand:
    """Follows a log as an `adapter` reads it. The report goes to `page`, progress to `errors`; `reproduce` is the
    command that does it again."""

    def __init__(
        self,
        options: CheckLogOptions,
        adapter: type[Adapter],
        reproduce: str,
        page: TextPage,
        errors: TextPage,
        interrupted: Callable[[], bool] | None = None,
    ) -> None:
        self.options, self.adapter, self.reproduce, self.page, self.errors = options, adapter, reproduce, page, errors
        from quorate.analyses.conformance.logs.step_statistics import Timekeeper

        self.interrupted = interrupted or (lambda: False)
        self.reader: LogReader | None = None
        self.times = Timekeeper()

    def run(self) -> int:
        """Follow the log; 0 if it is a behaviour of the model, otherwise 12."""
        from quorate.analyses.conformance.logs.delayed_lines import with_beginnings
        from quorate.analyses.conformance.logs.id_mapping import NodeNames
        from quorate.analyses.conformance.logs.reader import LogReader
        from quorate.analyses.conformance.logs.trace_validation import Conforms, follow
        from quorate.analyses.conformance.logs.unknown_start import reachable_states

        options, adapter = self.options, self.adapter
        model = instance(adapter.model)
        line, lines = LiveLine(sys.stderr, width=self.errors.width), self._lines()
        self.reader = reader = LogReader(adapter(), lines, str(options.log), NodeNames(model, adapter.per))
        start = reachable_states(model, self.interrupted) if options.from_the_middle else ()
        progress = None if options.quiet else LogProgress(line)

        def hear(event: Event, possible: int) -> None:
            self.times.hear(event)
            self.followed(possible)
            if progress is not None:
                progress(event)

        try:
            answer = follow(
                model,
                with_beginnings(reader),
                hidden=adapter.hidden,
                start=start,
                explain=options.explain,
                interrupted=self.interrupted,
                on_event=hear,
            )
        finally:
            line.clear()
        if lines.guessed is not None:
            text = f"line {lines.guessed} of the log is not in UTF-8, and was read as Windows-1252"
            self.errors.line(("note: ", WARN), text)
        if options.is_json:
            data = {**self.to_data(type(model).__name__, answer), "reproduce": self.reproduce}
            self.page.verbatim(json.dumps(data, indent=2, ensure_ascii=False))
        else:
            if isinstance(answer, Conforms):
                self._write_conforms(answer)
            else:
                self._write_diverges(answer)
            self._write_each(answer)
            self._write_lines()
            self.page.verbatim(f"reproduce: {self.reproduce}")
        return int(Exit.HOLDS if isinstance(answer, Conforms) else Exit.SAFETY)

    def _lines(self) -> Lines:
        """The lines of the log. Of one that grows, Ctrl-C is the end."""
        if not self.options.follow:
            return Lines(self.options.log)
        until, self.interrupted = self.interrupted, lambda: False
        return Lines(self.options.log, until)

    def followed(self, possible: int) -> None:
        """An event fits, and the model may be in so many states after it."""

    def to_data(self, model: str, answer: Answer) -> dict[str, Any]:
        """The answer about a model of this name, as JSON objects."""
        from quorate.analyses.conformance.logs.trace_validation import Conforms

        conforms = isinstance(answer, Conforms)
        found = self._conforms(answer) if isinstance(answer, Conforms) else self._diverges(answer)
        return {"model": model, "log": str(self.options.log), "conforms": conforms, **found, **self._read(answer)}

    def _read(self, answer: Answer) -> dict[str, Any]:
        """What became of the lines of the log, and which of its ids stand for which nodes."""
        assert self.reader is not None, "it was read"
        skipped = [{"line": line.number, "text": line.text} for line in self.reader.skipped]
        return {
            "lines": self.reader.lines,
            "silent": self.reader.silent,
            "skips": self.reader.skips,
            "skipped": skipped,
            "names": self._names(answer),
            "seen": {name: {"count": one.count, "seconds": one.seconds} for name, one in self.times.steps.items()},
        }

    def _names(self, answer: Answer) -> dict[str, str]:
        """The ids of the log by the nodes that stand for them."""
        assert self.reader is not None
        assert self.reader.names is not None
        names, own = self.reader.names, getattr(answer, "own", None)
        return names.strangers | ({} if names.per is None or own is None else {names.per.label(0): own})

    @staticmethod
    def _conforms(answer: Conforms) -> dict[str, Any]:
        return {
            "events": answer.events,
            "possible": answer.possible,
            "most_possible": answer.most,
            "never": list(answer.never),
            "nodes": answer.nodes,
        }

    @staticmethod
    def _diverges(answer: Diverges) -> dict[str, Any]:
        near = answer.nearest
        return {
            "events": answer.events,
            "line": answer.event.line,
            "event": answer.event.text,
            "action": answer.event.action,
            "possible": answer.count,
            "states": [dict(state) for state in answer.possible],
            "enabled": list(answer.enabled),
            "nearest": None if near is None else str(near),
            "blocked": None if near is None or near.blocked is None else near.blocked.line(),
            "place": None if near is None or near.span is None else f"{portable(near.span.path)}:{near.span.line}",
            "unlike": list(answer.unlike),
            "own": answer.own,
            "story": None if answer.story is None else _story_to_data(answer.story),
        }

    def _write_conforms(self, answer: Conforms) -> None:
        self.page.line(("the log is a behaviour of the model", GOOD), f": {count(answer.events, 'event')}")
        if answer.most > 1:
            most = f"{count(answer.most, 'state')} at most at once, {answer.possible} at the end"
            self.page.line(f"it does not tell the state: {most}")
        for name, one in self.times.steps.items():
            took = "" if one.seconds is None else f", half of them within {duration(one.seconds)}"
            self.page.line(printable(f"{name}: {one.count:,}{took}"), indent=4)
        if answer.never:
            self.page.line(("not tried, since they are not in the log: ", QUIET), ", ".join(answer.never))

    def _write_each(self, answer: Answer) -> None:
        """What it means that each node was judged by itself."""
        from quorate.analyses.conformance.logs.trace_slicing import competed_for
        from quorate.analyses.conformance.logs.trace_validation import Conforms

        names = self.reader.names if self.reader is not None else None
        if names is not None and names.per is not None:
            kind, model = names.per.describe(), instance(self.adapter.model)
            several = f": {answer.nodes:,}" if isinstance(answer, Conforms) else ""
            self.page.line(f"each {kind} was judged by itself{several}")
            shared = competed_for(model, names.per)
            if shared:
                self.page.line((f"not judged: what one {kind} does to another through {listed(shared)}", WARN))

    def _write_lines(self) -> None:
        """What was not an event."""
        assert self.reader is not None
        reader = self.reader
        if reader.silent:
            self.page.line((f"the adapter ignores {count(reader.silent, reader.part)} of {reader.lines:,}", QUIET))
        if reader.skips:
            shown = f", the first {len(reader.skipped)}" if reader.skips > len(reader.skipped) else ""
            self.page.line((f"skipped {count(reader.skips, 'line')} that the adapter cannot read{shown}:", WARN))
            for line in reader.skipped:
                self.page.verbatim(printable(f"{line.number}: {line.text[:SHORT]}"), indent=4)

    def _write_diverges(self, answer: Diverges) -> None:
        assert self.reader is not None
        page, event, own, part = self.page, answer.event, answer.own, self.reader.part
        after = f", after {count(answer.events, 'event')}"
        page.line((f"{part} {event.line} is no step of the model", BAD), after if own is None else f" for {own}{after}")
        page.verbatim(printable(event.text[:LONGEST]), indent=4)
        self._write_nearest(answer)
        shown = f", {len(answer.possible)} of which are shown" if answer.count > len(answer.possible) else ""
        page.blank()
        page.line(f"before it the model is in one of {count(answer.count, 'state')}{shown}")
        for state in answer.possible:
            for name, value in state.items():
                for line in in_lines(name, value, page.width - 4):
                    page.verbatim(line, indent=4)
            page.blank()
        page.line(("possible there: ", QUIET), ", ".join(printable(step) for step in answer.enabled) or "nothing")
        names = self._names(answer)
        if names:
            page.line(
                ("in the log: ", QUIET), printable(", ".join(f"{node} is {name}" for node, name in names.items()))
            )
        if answer.story is not None:
            self._write_story(answer.story, part)
        if not answer.events and not self.options.from_the_middle:
            page.line("if the log has older lines elsewhere, add --from-the-middle")
        page.blank()

    def _write_story(self, story: Story, part: str) -> None:
        """Writes the steps that may have happened between the lines, or the spans."""
        page = self.page
        page.blank()
        if story.ends is None:
            page.line(("The log is possible if this has happened, which nobody reported:", GOOD))
        else:
            more = " Up to there this may have happened:" if story.steps else ""
            page.line((f"No missing step explains {part} {story.ends}.", BAD), more)
        for one in story.steps:
            where = f"between {part}s {one.after} and {one.before}" if one.after else f"before {part} {one.before}"
            page.line(printable(f"{where}: {show_call(one.step.action, _plain(one.step))}"), indent=4)

    def _write_nearest(self, answer: Diverges) -> None:
        page, near = self.page, answer.nearest
        if near is None and answer.event.action is not None:
            page.line(f"{answer.event.action} is not possible: {in_words(answer.why)}", indent=4)
        elif near is not None and near.blocked is not None:
            where = "" if near.span is None else f" ({Path(near.span.path).name}:{near.span.line})"
            page.line(printable(f"{near} is blocked: {near.blocked.line()}{where}"), indent=4)
        elif near is not None and near.fault is not None:
            page.line(printable(f"{near} fails: {near.fault.message}"), indent=4)
        if answer.unlike:
            after = f"after {near}" if near is not None else "in the model"
            state = dict(near.state.to_data()) if near is not None and near.state is not None else answer.possible[0]
            page.line(printable(f"{after} it is another {', '.join(answer.unlike)}:"), indent=4)
            for name in answer.unlike:
                for line in in_lines(name, state[name], page.width - 8):
                    page.verbatim(line, indent=8)
                page.verbatim(printable(f"the log has {answer.event.state[name]!r}"), indent=8)


def _plain(step: Transition) -> dict[str, Any]:
    return {name: data_of(value) for name, value in step.arguments.items()}


def _story_to_data(story: Story) -> dict[str, Any]:
    """What may have happened, as JSON objects."""
    steps = [
        {"action": one.step.action, "arguments": _plain(one.step), "after": one.after, "before": one.before}
        for one in story.steps
    ]
    return {"steps": steps, "events": story.events, "ends": story.ends}


class LogProgress:
    """Shows how far a log has been followed."""

    def __init__(self, line: LiveLine) -> None:
        self.line, self.interval = line, LIVE_INTERVAL if line.is_live else PLAIN_INTERVAL
        self.due, self.events = time.monotonic() + self.interval, 0

    def __call__(self, event: Event) -> None:
        """The next event was followed."""
        self.events += 1
        if self.events % 256 == 0 and time.monotonic() >= self.due:
            self.due = time.monotonic() + self.interval
            self.line.show(f"line {event.line:,}: {count(self.events, 'event')}")


def run(options: CheckLogOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Follow the log; the exit code."""
    from quorate.analyses.conformance.adapter import find_adapter

    adapter, reproduce = find_adapter(options.adapter), command_line("check-log", options)
    return CheckLogCommand(options, adapter, reproduce, page, errors, interrupted).run()
