"""What the page in a browser asks for: the text of a model goes in; what the commands show, and a drawing, come out.

It runs where Python itself is WebAssembly, and the page is not to trust a model that somebody else wrote: so an answer
has texts with the names of their styles, and no HTML but the explorer's, which the page runs no script of.
"""

from __future__ import annotations

import io
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias, TypedDict
from urllib.parse import parse_qs

import quorate
from quorate.data.errors import LoadError, QuorateError, UsageError, listed
from quorate.data.results import CheckResult, Progress
from quorate.data.trace import Trace
from quorate.language.loading.finder import find_models
from quorate.language.model import Model
from quorate_reports.cli.error_handling import write_error
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.commands.check.notes import never_called, never_happened, variant_note
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.svg import sequence_svg
from quorate_reports.text.console import BAD, NEW, TextPage
from quorate_reports.text.result import headline, violations, write_check
from quorate_reports.text.styled import StyledText
from quorate_reports.text.values import printable
from quorate_reports.text.wording import TONES, count, duration, style_of

if TYPE_CHECKING:
    from quorate_reports.html.interactive_walk import ModelExplorer

FILE = Path("model.py")
EXPLORE_SECONDS = 5.0
"""How long a state that breaks a proof is looked up among the reachable ones."""
CLASSES = {**TONES, NEW: "new"}
"""How the page calls each style."""
Told: TypeAlias = Callable[[str], None]


class PlaygroundAnswer(TypedDict):
    """What the page shows: `lines` of pieces, each a text and its style; a failure as SVG; which lines of the model are
    wrong; how much was done; a page of the explorer as HTML. What there is none of is empty."""

    lines: list[list[tuple[str, str]]]
    drawing: str
    wrong: list[int]
    done: str
    explorer: str


class Pieces(TextPage):
    """A page of which the pieces are kept with their styles."""

    def __init__(self, width: int) -> None:
        super().__init__(io.StringIO(), width)
        self.lines: list[list[tuple[str, str]]] = []

    def _put(self, indent: int, text: StyledText) -> None:
        whole = StyledText.of(" " * indent).joined(text).stripped()
        self.lines.append([(piece, CLASSES.get(style, "")) for piece, style in whole.pieces()])

    def verbatim(self, text: str, *, indent: int = 0, style: str = "") -> None:
        """Text that is never wrapped."""
        for line in text.splitlines():
            self._put(indent, StyledText.of((line, style)))

    def blank(self) -> None:
        """An empty line."""
        self.lines.append([])


class Playground:
    """Answers about one model after the other. `width` is how many characters fit into a line; `told` is called with
    how it goes on.

    A reader waits for Python to load what the first answer needs. So each method loads what only it needs.
    """

    def __init__(self) -> None:
        self._checked: tuple[str, CheckResult] | None = None
        self._walked: tuple[str, ModelExplorer] | None = None

    def checked(self, text: str, width: int, told: Told) -> PlaygroundAnswer:
        """What `quorate check` shows, and the first failure drawn."""

        def check(page: Pieces, model: Model) -> PlaygroundAnswer:
            result = quorate.check(model, threads=1, on_progress=lambda now: told(_progress(now)))
            notes = [
                note for note in (variant_note(result, model), never_happened(result), never_called(result)) if note
            ]
            write_check(page, result, notes=notes)
            failures = violations(result)
            self._checked = text, result
            return _answer(page, failures, done=f"{count(result.states.distinct, 'state')} in ")

        return _answered(text, width, check)

    def proved(self, text: str, width: int, told: Told) -> PlaygroundAnswer:
        """What `quorate prove` shows, and the first step drawn that is in the way."""

        def prove(page: Pieces, model: Model) -> PlaygroundAnswer:
            from quorate_reports.commands.prove.command import LEMMA_SECONDS, free_numbers, shown_traces
            from quorate_reports.commands.prove.text import write_proof

            numbers = free_numbers(model, ())
            # the browser has too little of NumPy to look for lemmas
            seconds = 0.0 if sys.platform == "emscripten" else LEMMA_SECONDS
            result = quorate.prove(
                model, for_any=numbers, explore_time=EXPLORE_SECONDS, lemma_time=seconds, on_progress=told
            )
            write_proof(page, result)
            return _answer(page, shown_traces(result))

        return _answered(text, width, prove)

    def walked(self, text: str, width: int, asked: str, told: Told) -> PlaygroundAnswer:
        """A page of `quorate explore`; `asked` is what stands behind the question mark of its address."""

        def walk(page: Pieces, model: Model) -> PlaygroundAnswer:
            from quorate_reports.commands.explore.page import Background, PageRequest, answered
            from quorate_reports.html.interactive_walk import ModelExplorer

            if self._walked is None or self._walked[0] != text:
                self._walked = text, ModelExplorer(model)
            words = {name: values[0].strip() for name, values in parse_qs(asked).items()}
            background = None
            if self._checked is not None and self._checked[0] == text:
                result = self._checked[1]
                tone = TONES[style_of(result.verdict)]
                background = Background(False, headline(result), tone, violations(result))
            _, html = answered(
                self._walked[1], PageRequest(True, words.get("path", ""), words.get("eval", ""), background)
            )
            return {**_answer(page), "explorer": html}

        return _answered(text, width, walk)


def _answered(text: str, width: int, ask: Callable[[Pieces, Model], PlaygroundAnswer]) -> PlaygroundAnswer:
    """Ask something of the model that a text defines; of a broken variant, where its bug shows."""
    page, began = Pieces(width), time.perf_counter()
    FILE.write_text(text, encoding="utf-8")
    try:
        model = _model()
        answer = ask(page, model(**parse_points(model, ()).points[0]))
    except QuorateError as error:
        write_error(page, error)
        found = error.diagnostics if isinstance(error, LoadError) else ()
        wrong = [one.span.line for one in found if one.span is not None and one.span.path == str(FILE)]
        return {**_answer(page), "wrong": wrong}
    except Exception as error:  # noqa: BLE001 - no traceback reaches the page
        said = printable(" ".join(f"{type(error).__name__}: {error}".split()))
        page.line(("internal error: ", BAD), f"{said}. Please report this, with the model.")
        return _answer(page)
    answer["done"] += duration(time.perf_counter() - began)
    return answer


def _model() -> type[Model]:
    """The model that is no variant; the only variant, if there is no other."""
    found = find_models(str(FILE))
    mains = [model for model in found if model.expected is None] or found
    if len(mains) > 1:
        names = listed([model.__name__ for model in mains])
        raise UsageError(f"there are several models: {names}", hint="keep one; this page checks one at a time")
    return mains[0]


def _answer(page: Pieces, traces: tuple[Trace, ...] | list[Trace] = (), done: str = "") -> PlaygroundAnswer:
    drawing = sequence_svg(sequence(traces[0])) if traces else ""
    return PlaygroundAnswer(lines=page.lines, drawing=drawing, wrong=[], done=done, explorer="")


def _progress(now: Progress) -> str:
    return f"{count(now.distinct, 'state')}, {count(now.depth - 1, 'step')} deep"
