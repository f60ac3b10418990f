"""The part of the `check-log` report that describes the input: how files were merged, and which lines were not used."""

from typing import TYPE_CHECKING, Any

from quorate.data.nouns import pluralize
from quorate_reports.text.console import DIM, WARN, TextPage
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate.extensions.logs.log_check import LogCheck
    from quorate.extensions.logs.reader import LogReader

MAX_SKIPPED_LINE_CHARS = 100


def log_summary_data(check: LogCheck) -> dict[str, Any]:
    """Return the keys of the JSON report that describe the files."""
    readers = check.readers
    return {
        "logs": [reader.name for reader in readers],
        "clock_skew": check.clock_skew,
        "reordered": 0 if check.merged is None else check.merged.reordered,
        "lines": sum(reader.line_count for reader in readers),
        "silent": sum(reader.ignored for reader in readers),
        "duplicates": sum(reader.duplicates for reader in readers),
        "other_signals": sum(reader.other_signals for reader in readers),
        "skips": sum(reader.skipped.count for reader in readers),
        "skipped": [
            {"line": line.number, "text": line.text, "file": reader.name}
            for reader in readers
            for line in reader.skipped.shown
        ],
    }


def write_log_summary(page: TextPage, check: LogCheck, *, conforms: bool) -> None:
    from quorate.extensions.logs.timestamps import format_seconds

    skew = format_seconds(check.clock_skew)
    if check.merged is not None:
        page.line(f"merged {len(check.readers)} files by timestamp, allowing a clock skew of {skew}")
        if conforms and check.merged.reordered:
            moved = pluralize(check.merged.reordered, "event")
            page.line((f"the log conforms only with {moved} out of timestamp order, within that skew", WARN))
    for reader in check.readers:
        prefix = "" if len(check.readers) == 1 else printable(f"{reader.name}: ")
        if check.merged is not None and not reader.event_count:
            page.line((f"{prefix}no events", WARN))
        if reader.clock.first_inversion is not None:
            place = f"{reader.unit} {reader.clock.first_inversion}"
            page.line(
                (f"{prefix}time runs backwards by at most {skew}, first at {place}; the file's order was kept", WARN)
            )
        _write_unused_lines(page, reader, prefix)


def _write_unused_lines(page: TextPage, reader: LogReader, prefix: str) -> None:
    if reader.ignored:
        page.line(
            (f"{prefix}the adapter ignored {pluralize(reader.ignored, reader.unit)} of {reader.line_count:,}", DIM)
        )
    if reader.duplicates:
        noun = "duplicate log record" if reader.unit == "log record" else "duplicate span"
        page.line((f"{prefix}dropped {pluralize(reader.duplicates, noun)}", DIM))
    if reader.other_signals:
        page.line(
            (f"{prefix}skipped {pluralize(reader.other_signals, 'record')} of other signals, such as metrics", DIM)
        )
    count, shown = reader.skipped.count, reader.skipped.shown
    if count:
        limit = f" (first {len(shown)} shown)" if count > len(shown) else ""
        page.line((f"{prefix}skipped {pluralize(count, 'line')} that the adapter cannot read{limit}:", WARN))
        for line in shown:
            page.verbatim(printable(f"{line.number}: {line.text[:MAX_SKIPPED_LINE_CHARS]}"), indent=4)
