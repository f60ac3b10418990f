"""The command `explore`: a server for one reader, who walks through a model while a check runs beside."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass

from starlette.applications import Starlette

import quorate
from quorate.data.errors import QuorateError, UsageError
from quorate.data.results import CheckResult, Progress
from quorate.language.model import Model
from quorate_reports.cli.faults import Faults, find_faulty
from quorate_reports.cli.options import MODEL, argument, faults, max_time, number, option, parameters
from quorate_reports.cli.parameter_sweeps import parse_points
from quorate_reports.cli.quantities import parse_seconds
from quorate_reports.commands.explore.page import Background
from quorate_reports.commands.explore.server import HostNames, explorer_app
from quorate_reports.html.interactive_walk import ModelExplorer
from quorate_reports.text.console import NEW, QUIET, TextPage
from quorate_reports.text.result import headline, violations
from quorate_reports.text.values import printable
from quorate_reports.text.wording import TONES, count, style_of

CHECK_TIME = "60s"
"""How long the check beside may take, if nothing else is said."""


@dataclass(frozen=True)
class ExploreOptions:
    """Walk through a model in a browser, step by step, until Ctrl-C.

    Exit code 0; 2 the port is taken, 150 the model does not load, 151 bad parameter.
    """

    model: str = argument("MODEL", MODEL)
    parameters: tuple[str, ...] = parameters()
    faults: Faults | None = faults()
    host: str = option("--host", "The address to listen on.  [default: 127.0.0.1]", default="127.0.0.1", metavar="HOST")
    port: int = option(
        "--port", "The port; 0 takes a free one.  [default: 8765]", default=8765, metavar="N", kind=number(0, 65535)
    )
    max_time: str | None = max_time("Time limit of the check in the background.  [default: 60s]")
    no_check: bool = option("--no-check", "Do not check the model in the background.", default=False)


class CheckBeside:
    """A check in a thread of its own."""

    def __init__(self, model: Model, seconds: float) -> None:
        self.model, self.seconds = model, seconds
        self.progress: Progress | None = None
        self.result: CheckResult | None = None
        self.failure: QuorateError | None = None
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name="check", daemon=True)

    def start(self) -> None:
        """Begin."""
        self._thread.start()

    def stop(self) -> None:
        """Have it end, and wait for that."""
        self._stopping.set()
        self._thread.join()

    def background(self) -> Background:
        """How it stands."""
        if self.result is not None:
            found = [*violations(self.result), *(p.witness for p in self.result.properties if p.witness is not None)]
            verdict = self.result.verdict
            return Background(False, headline(self.result), TONES[style_of(verdict)], tuple(found))
        if self.failure is not None:
            return Background(False, f"the check fails: {printable(self.failure.message)}", "bad")
        if self.progress is None:
            return Background(True, "checking …")
        states = count(self.progress.distinct, "distinct state")
        return Background(True, f"checking: {states}, depth {self.progress.depth} …")

    def _run(self) -> None:
        def note(progress: Progress) -> None:
            self.progress = progress

        try:
            self.result = quorate.check(
                self.model,
                keep_going=True,
                max_time=self.seconds,
                on_progress=note,
                interrupted=self._stopping.is_set,
            )
        except QuorateError as error:
            self.failure = error


def explore(options: ExploreOptions, page: TextPage, interrupted: Callable[[], bool]) -> int:
    """Serve until Ctrl-C; the exit code. `interrupted` says whether that was pressed before the server was there.

    Raises UsageError if the port cannot be had, and LoadError and ParameterError as the model says.
    """
    seconds = parse_seconds(options.max_time or CHECK_TIME, "--max-time")
    model = find_faulty(options.model, options.faults)
    points = parse_points(model, options.parameters)
    if points.swept:
        raise UsageError("explore looks at one model, and a sweep is several", hint="give each parameter one value")
    instance = model(**points.points[0])
    walker = ModelExplorer(instance)
    with ExitStack() as stack:
        listener = stack.enter_context(_listening(options.host, options.port))
        host, port = listener.getsockname()[:2]
        check = None if options.no_check else CheckBeside(instance, seconds)
        background = (lambda: None) if check is None else check.background
        app = stack.enter_context(explorer_app(walker, background, HostNames.of(host, options.host)))
        if check is not None:
            check.start()
            stack.callback(check.stop)
        shown = f"[{host}]" if ":" in host else host
        page.line((type(instance).__name__, NEW), f"  http://{shown}:{port}/")
        page.line(("Ctrl-C ends it", QUIET))
        page.flush()
        _serve(app, listener, interrupted)
    return 0


@contextlib.contextmanager
def _listening(host: str, port: int) -> Iterator[socket.socket]:
    """A socket that listens. Raises UsageError if there is none to be had."""
    try:
        family, _, _, _, place = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0]
    except (OSError, UnicodeError) as error:
        raise UsageError(f"--host {host}: no such address", hint="the default is 127.0.0.1") from error
    listener = socket.socket(family, socket.SOCK_STREAM)
    try:
        # a port whose last connections are only closing may be taken up again
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(place)
        listener.listen(64)
        yield listener
    except OSError as error:
        raise UsageError(f"port {port} of {host}: {error.strerror}", hint="--port 0 takes one that is free") from error
    finally:
        listener.close()


def _serve(app: Starlette, listener: socket.socket, interrupted: Callable[[], bool]) -> None:
    """Serve until Ctrl-C, which the server handles, or a termination."""
    import uvicorn

    class ExplorerServer(uvicorn.Server):
        async def startup(self, sockets: list[socket.socket] | None = None) -> None:
            await super().startup(sockets)
            # pressed before the server handled it
            self.should_exit = self.should_exit or interrupted()

        async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
            app.state.end_answers()
            await super().shutdown(sockets)

    config = uvicorn.Config(app, log_level="warning", access_log=False, lifespan="off", ws="none", server_header=False)
    ExplorerServer(config).run(sockets=[listener])


def run(options: ExploreOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Serve the model until Ctrl-C; the exit code."""
    return explore(options, page, interrupted or (lambda: False))
