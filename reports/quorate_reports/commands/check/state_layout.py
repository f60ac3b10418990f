"""Output of `--show-layout`: the bit layout of a packed state, as text and as JSON."""

from typing import TYPE_CHECKING, Any

from quorate.data.nouns import pluralize
from quorate.language.transform.generated_steps import type_label, variable_label
from quorate_reports.text.console import TextPage
from quorate_reports.text.styled import Segment
from quorate_reports.text.values import printable

if TYPE_CHECKING:
    from quorate import LayoutReport, Model


def layout_to_data(layout: LayoutReport) -> dict[str, Any]:
    """Convert a layout to JSON-compatible data. Sizes and offsets are in bits; 64-bit words are numbered from 0."""
    return {
        "words": layout.words,
        "fields": [
            {
                "name": field.name,
                "type": field.type_text,
                "bits": field.bits,
                "word": field.word,
                "offset": field.offset,
            }
            for field in layout.fields
        ],
    }


def write_layout(page: TextPage, layout: LayoutReport, model: Model) -> None:
    used = sum(field.bits for field in layout.fields)
    page.line(f"a state takes {pluralize(layout.words, 'word')} of 64 bits, of which {pluralize(used, 'bit')} are used")
    rows: list[list[Segment]] = [
        [
            f"{field.word}",
            f"{field.offset}",
            f"{field.bits}",
            variable_label(model, field.name),
            printable(type_label(model, field.type_text)),
        ]
        for field in layout.fields
    ]
    page.table(["word", "offset", "bits", "field", "type"], rows, indent=2, align="rrrll")
