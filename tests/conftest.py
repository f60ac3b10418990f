"""What every tier shares: how Hypothesis draws its examples, and where the checkout is."""

import contextlib
import functools
import gc
import io
import json
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

# A change must not fail for an example that another change drew, nor for a slow machine: the fast tests draw the same
# examples each time, and nothing is timed. The full run draws new ones, and more of them.
untimed = settings(deadline=None, suppress_health_check=[HealthCheck.too_slow], print_blob=True)
settings.register_profile("quick", untimed, derandomize=True, max_examples=20, database=None)
settings.register_profile("full", untimed, derandomize=False, max_examples=2_000)
settings.load_profile("quick")

WEEK = 7 * 24 * 3600


def pytest_collection_finish() -> None:
    """All that was collected stays to the end, so the garbage collector may come less often. It took a twentieth of the
    time."""
    gc.collect()
    gc.set_threshold(20_000, 20, 20)


@pytest.fixture(scope="session")
def repository() -> Path:
    """The root of the checkout that these tests belong to."""
    return Path(__file__).resolve().parents[1]


def cache_home(config) -> Path | None:
    """The folder that keeps compiled models between runs; None if pytest's own cache is switched off."""
    return config.cache.mkdir("quorate") if hasattr(config, "cache") else None


def pytest_sessionstart(session) -> None:
    """Keep only recent object code. A cached proof or sample would let a test skip the code that it is about."""
    home = cache_home(session.config)
    if home is not None and not hasattr(session.config, "workerinput"):
        for path in (path for path in home.rglob("*") if path.is_file()):
            if path.suffix != ".object" or path.stat().st_mtime < time.time() - WEEK:
                path.unlink(missing_ok=True)


@pytest.fixture(scope="session", autouse=True)
def cache(request, tmp_path_factory) -> Iterator[Path]:
    """The folder where compiled models are kept: one for all tests and their workers, and never the user's."""
    home = cache_home(request.config) or tmp_path_factory.mktemp("cache")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_CACHE_HOME", str(home))
        yield home / "quorate"


@dataclass(frozen=True)
class Outcome:
    """What a command came to: its exit code, and what it wrote."""

    code: int
    out: str
    err: str


@pytest.fixture(scope="session")
def quorate():
    """The command line, run in this process: `quorate("check", "paxos")`. All JSON that it writes is held against the
    schema of the command."""
    return _run


def _run(*words: object) -> Outcome:
    # the packaging tests run where only the wheel is installed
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
    """Hold what a command wrote as JSON, if that was asked for, against its schema: it has every key and no other."""
    return _as_published


def _as_published(arguments, output: str) -> None:
    written = " ".join(map(str, arguments)).replace("--format=", "--format ")
    if "--format json" in written and output.strip():
        from quorate_reports.cli.deprecated_aliases import SCHEMAS

        data, command = json.loads(output), str(arguments[0])
        _validator(SCHEMAS.get(command, command)).validate(data)


@functools.cache
def _validator(name: str):
    # the packaging tests run where these are not installed
    from jsonschema import Draft202012Validator

    from quorate_reports.formats.schemas import schema

    return Draft202012Validator(_closed(schema(name)))


def _closed(part):
    """A schema whose objects have no keys but those it names: a new key has to be published."""
    if isinstance(part, list):
        return [_closed(item) for item in part]
    if not isinstance(part, dict):
        return part
    inner = {name: _closed(item) for name, item in part.items()}
    is_open = isinstance(part.get("properties"), dict) and part.get("type") == "object"
    return {"additionalProperties": False, **inner} if is_open else inner


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Expand `slow_after_first` before pytest selects by markers, and run the tests of real code first.

    A schedule scans all objects in the process, and each test leaves some behind.
    """
    seen = set()
    for item in items:
        if item.get_closest_marker("slow_after_first") and not item.get_closest_marker("full"):
            function = item.nodeid.partition("[")[0]
            if function in seen:
                item.add_marker("slow")
            seen.add(function)
    items.sort(key=lambda item: "real_code" not in item.path.parts)
