"""Fixtures and settings shared by all tests: Hypothesis profiles, the compilation cache, and the command line."""

import contextlib
import functools
import gc
import io
import json
import os
import time
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

pytest_plugins = ["durations", "hidden_bugs", "tiers"]

# The quick profile is deterministic and has no deadlines, so neither a new example nor a slow machine fails an
# unrelated change. The random profile draws many new examples.
untimed = settings(deadline=None, suppress_health_check=[HealthCheck.too_slow], print_blob=True)
settings.register_profile("quick", untimed, derandomize=True, max_examples=20, database=None)
settings.register_profile("random", untimed, derandomize=False, max_examples=2_000)
settings.load_profile("quick")

WEEK = 7 * 24 * 3600


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers() -> int | None:
    """Count the workers of `-n auto`. xdist counts physical cores, and ignores CPU affinity and container quotas."""
    from quorate.host.processes import default_workers

    return None if "PYTEST_XDIST_AUTO_NUM_WORKERS" in os.environ else default_workers()


def pytest_collection() -> None:
    """Pause the garbage collector. Collection builds millions of objects, and nearly all of them stay alive."""
    gc.disable()


def pytest_collection_finish() -> None:
    """Run the garbage collector less often. Collected tests stay alive, and scanning them took 5% of the time."""
    gc.enable()
    gc.collect()
    gc.set_threshold(20_000, 20, 20)


@pytest.fixture(scope="session")
def repository() -> Path:
    """The root of the checkout that these tests belong to."""
    return Path(__file__).resolve().parents[1]


def cache_home(config) -> Path | None:
    """Return the directory that caches compiled models across runs, or None if pytest's cache is disabled."""
    return config.cache.mkdir("quorate") if hasattr(config, "cache") else None


def pytest_sessionstart(session) -> None:
    """Keep only recent object code. A cached proof or sample would let a test skip the code under test."""
    home = cache_home(session.config)
    if home is not None and not hasattr(session.config, "workerinput"):
        for path in (path for path in home.rglob("*") if path.is_file()):
            if path.suffix != ".object" or path.stat().st_mtime < time.time() - WEEK:
                path.unlink(missing_ok=True)


@pytest.fixture(scope="session", autouse=True)
def cache(request, tmp_path_factory) -> Iterator[Path]:
    """The cache directory for compiled models, shared by all tests and workers and separate from the user's."""
    home = cache_home(request.config) or tmp_path_factory.mktemp("cache")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_CACHE_HOME", str(home))
        # In a pull request, this would make `quorate test` compare with the target branch.
        patch.delenv("GITHUB_BASE_REF", raising=False)
        # Options for this run, such as -vv, would change the output of the runs of pytest that tests start.
        patch.delenv("PYTEST_ADDOPTS", raising=False)
        yield home / "quorate"


@pytest.fixture(autouse=True)
def own_results(cache):
    """Keep a suite from reusing the results of another test, which would skip the code under test."""
    with pytest.MonkeyPatch.context() as patch:
        folder = cache / "results" / uuid.uuid4().hex
        patch.setattr("quorate.host.result_folder.default_cache_dir", lambda: folder)
        yield


@dataclass(frozen=True)
class Outcome:
    """The exit code and output of a command."""

    code: int
    out: str
    err: str


@pytest.fixture(scope="session")
def quorate():
    """The command line, run in-process: `quorate("check", "paxos")`. JSON output is validated against its schema."""
    return _run


def _run(*words: object) -> Outcome:
    # Imported here because the packaging tests run with only the wheel installed.
    from quorate_reports.cli.app import run

    streams = [io.TextIOWrapper(io.BytesIO(), encoding="utf-8", write_through=True) for _ in range(2)]
    with contextlib.redirect_stdout(streams[0]), contextlib.redirect_stderr(streams[1]):
        try:
            code = run([str(word) for word in words])
        except SystemExit as ended:
            code = int(ended.code or 0)
    out, err = (stream.buffer.getvalue().decode() for stream in streams)
    _as_published(words, out)
    return Outcome(code, out, err)


@pytest.fixture(scope="session")
def as_published():
    """A function that validates a command's JSON output against its schema, allowing no missing or extra keys."""
    return _as_published


def _as_published(arguments, output: str) -> None:
    written = " ".join(map(str, arguments)).replace("--format=", "--format ")
    if "--format json" in written and output.strip():
        _validator(str(arguments[0])).validate(json.loads(output))


@functools.cache
def _validator(name: str):
    # Imported here because the packaging tests run without these packages.
    from jsonschema import Draft202012Validator

    from quorate_reports.formats.schemas import bundled_schema

    return Draft202012Validator(_closed(bundled_schema(name)))


def _closed(part):
    """Return the schema with additional properties forbidden, so that every new key must be published."""
    if isinstance(part, list):
        return [_closed(item) for item in part]
    if not isinstance(part, dict):
        return part
    inner = {name: _closed(item) for name, item in part.items()}
    is_open = isinstance(part.get("properties"), dict) and part.get("type") == "object"
    return {"additionalProperties": False, **inner} if is_open else inner


def pytest_collection_modifyitems(items):
    """Run the tests of real code first.

    Deterministic simulation scans all objects in the process, and each test leaves some behind.
    """
    items.sort(key=lambda item: "checker/extensions/conformance" not in item.path.as_posix())


@pytest.fixture
def sweep_eagerly(monkeypatch):
    """A function that makes reduced searches finish the dead-cell analysis at once, whatever their size and speed."""

    def enable():
        monkeypatch.setattr("quorate.analyses.reduce.group_search.MIN_STATES_TO_SWEEP", 2)
        monkeypatch.setattr("quorate.analyses.reduce.schedule.FREE_SECONDS", float("inf"))
        monkeypatch.setattr("quorate.analyses.reduce.schedule.RESTART_SECONDS", float("-inf"))

    return enable


@pytest.fixture
def bounds_checks():
    """Fail the test if the code that it compiles accesses a table or a stack array out of bounds."""
    from checked_builder import checking_bounds

    with checking_bounds():
        yield


@pytest.fixture(scope="module")
def ascending_sets():
    """Compile loops over the sets, bags and networks of the state in ascending order, whatever depends on that order.

    A test of an engine can then observe the order, and the early stops, of the code that the engine generates.
    """
    from quorate.compiler.lowering import bodies, collections, dict_assignments, next_call

    is_unordered = collections.is_unordered

    def is_python_set(domain):
        return is_unordered(domain) and bool(getattr(domain, "container", domain).type.made_as)

    with pytest.MonkeyPatch.context() as patch:
        for module in (collections, dict_assignments, next_call):
            patch.setattr(module, "is_unordered", is_python_set)
        patch.setattr(bodies, "is_unordered", lambda domain: False)
        yield


@pytest.fixture
def slow_python(monkeypatch):
    """Let any time in CPython count as enough for the note Q911."""
    monkeypatch.setattr("quorate.data.search_statistics.MIN_NOTED_SECONDS", 1e-9)
    monkeypatch.setattr("quorate.data.search_statistics.MIN_NOTED_SHARE", 0)
