"""The `explore` command: serves the interactive explorer to one user while a check runs in the background."""

import socket
import threading
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass

from starlette.applications import Starlette

import quorate
from quorate.data.errors import QuorateError, UsageError
from quorate.data.nouns import pluralize
from quorate.data.quantities import parse_bytes, parse_seconds
from quorate.data.results import CheckResult
from quorate.data.search_statistics import Progress
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.parameter_sweeps import parse_parameters
from quorate.language.model import Model
from quorate_reports.cli.options import (
    MODEL_HELP,
    argument,
    faults_option,
    int_range,
    max_time_option,
    option,
    parameters_option,
)
from quorate_reports.commands.check.html import collect_traces
from quorate_reports.commands.explore.page import CheckStatus
from quorate_reports.commands.explore.server import AllowedHosts, explorer_app
from quorate_reports.html.interactive_walk import ModelExplorer
from quorate_reports.text.console import BOLD, DIM, TextPage
from quorate_reports.text.values import printable

DEFAULT_CHECK_TIME = "60s"
MAX_REQUEST_HEAD_BYTES = 2**20
"""Enough for a URL that names every step of the longest path."""


@dataclass(frozen=True)
class ExploreOptions:
    """Step through a model interactively in a browser, until Ctrl-C.

    Exit code: 0; 2 the port is in use, 150 load error, 151 bad parameter.
    """

    model: str = argument("MODEL", MODEL_HELP)
    parameters: tuple[str, ...] = parameters_option()
    faults: FaultBudgets | None = faults_option()
    host: str = option("--host", "The address to listen on.  [default: 127.0.0.1]", default="127.0.0.1", metavar="HOST")
    port: int = option(
        "--port",
        "The port to listen on; 0 picks a free one.  [default: 8765]",
        default=8765,
        metavar="N",
        type=int_range(0, 65535),
    )
    max_time: str | None = max_time_option("Time limit for the background check.  [default: 60s]")
    max_memory: str = option(
        "--max-memory", "Memory limit for that check.  [default: 1GB]", default="1GB", metavar="SIZE"
    )
    no_check: bool = option("--no-check", "Do not check the model in the background.", default=False)


class BackgroundCheck:
    """A model check that runs in a daemon thread while the explorer is being served."""

    def __init__(self, model: Model, max_time: float, max_memory: int) -> None:
        self.model, self.max_time, self.max_memory = model, max_time, max_memory
        self.progress: Progress | None = None
        self.result: CheckResult | None = None
        self.error: QuorateError | None = None
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name="check", daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        """Interrupt the check, and wait for its thread to finish."""
        self._stopping.set()
        self._thread.join()

    def status(self) -> CheckStatus:
        """Return the check's current progress, or its verdict and traces once it has finished."""
        if self.result is not None:
            return CheckStatus.from_result(self.result, collect_traces(self.result))
        if self.error is not None:
            return CheckStatus(False, f"the background check could not run: {printable(self.error.message)}", "bad")
        if self.progress is None:
            return CheckStatus(True, "checking …")
        states = pluralize(self.progress.distinct, "distinct state")
        return CheckStatus(True, f"checking: {states}, depth {self.progress.depth} …")

    def _run(self) -> None:
        def record_progress(progress: Progress) -> None:
            self.progress = progress

        try:
            self.result = quorate.check(
                self.model,
                keep_going=True,
                max_time=self.max_time,
                max_memory=self.max_memory,
                on_progress=record_progress,
                interrupted=self._stopping.is_set,
            )
        except QuorateError as error:
            self.error = error


def serve_explorer(options: ExploreOptions, page: TextPage, interrupted: Callable[[], bool]) -> int:
    """Serve the explorer until Ctrl-C, and return the exit code. `interrupted` detects Ctrl-C during start-up.

    Raises UsageError if the port is unavailable, and LoadError or ParameterError if the model cannot be instantiated.
    """
    seconds = parse_seconds(options.max_time or DEFAULT_CHECK_TIME, "--max-time")
    memory = parse_bytes(options.max_memory, "--max-memory")
    model = load_with_faults(options.model, options.faults)
    grid = parse_parameters(model, options.parameters)
    if grid.swept:
        raise UsageError("explore does not support sweeps", hint="give each parameter one value")
    instance = model(**grid.points[0])
    explorer = ModelExplorer(instance)
    with ExitStack() as stack:
        listener = stack.enter_context(_open_listener(options.host, options.port))
        host, port = listener.getsockname()[:2]
        check = None if options.no_check else BackgroundCheck(instance, seconds, memory)
        get_status = (lambda: None) if check is None else check.status
        app = stack.enter_context(explorer_app(explorer, get_status, AllowedHosts.for_listener(host, options.host)))
        if check is not None:
            check.start()
            stack.callback(check.stop)
        url_host = f"[{host}]" if ":" in host else host
        page.line((type(instance).__name__, BOLD), f"  http://{url_host}:{port}/")
        page.line(("Press Ctrl-C to stop", DIM))
        page.flush()
        _run_uvicorn(app, listener, interrupted)
    return 0


def _open_listener(host: str, port: int) -> socket.socket:
    """Return a listening TCP socket. Raises UsageError if the host is unknown or the port is unavailable."""
    try:
        family, _, _, _, address = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0]
    except (OSError, UnicodeError) as error:
        raise UsageError(f"--host {host}: cannot resolve the address", hint="the default is 127.0.0.1") from error
    listener = socket.socket(family, socket.SOCK_STREAM)
    try:
        # Allow binding to a port whose previous connections are still in TIME_WAIT.
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(address)
        listener.listen(64)
    except OSError as error:
        listener.close()
        hint = "use --port 0 to pick a free port"
        raise UsageError(f"cannot listen on port {port} of {host}: {error.strerror}", hint=hint) from error
    return listener


def _run_uvicorn(app: Starlette, listener: socket.socket, interrupted: Callable[[], bool]) -> None:
    """Serve `app` until Ctrl-C or a termination signal, both of which uvicorn handles."""
    import uvicorn

    class ExplorerServer(uvicorn.Server):
        async def startup(self, sockets: list[socket.socket] | None = None) -> None:
            await super().startup(sockets)
            # Ctrl-C may have arrived before uvicorn installed its signal handlers.
            self.should_exit = self.should_exit or interrupted()

        async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
            app.state.stop_worker()
            await super().shutdown(sockets)

    config = uvicorn.Config(app, log_level="warning", access_log=False, lifespan="off", ws="none", server_header=False)
    config.h11_max_incomplete_event_size = MAX_REQUEST_HEAD_BYTES
    ExplorerServer(config).run(sockets=[listener])


def run(options: ExploreOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    return serve_explorer(options, page, interrupted or (lambda: False))
