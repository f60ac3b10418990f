"""The searches that each release stored for its shipped models still resume, unless a listed correction prevents it.

`shipped_searches.py` records a release. A failure here means that a change to a model, a template, the fingerprints or
the compiler makes users restart their searches. If that is intended, add a row to `compatibility/corrections.py`, and
list the searches in `REFUSED`. Regression: adding `@milestone` to Raft and Paxos made their searches count as edited.
"""

import collections
import fnmatch
import functools
import itertools
import json
import re
import runpy
import tarfile
from pathlib import Path

import pytest

import quorate
import quorate_models
from quorate.analyses.disk_search.checkpoint import CheckpointCodec
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.analyses.disk_search.search_directory import SearchDirectory
from quorate.analyses.disk_search.stored_parameters import instance_to_resume
from quorate.analyses.disk_search.stored_text import as_stored
from quorate.codegen.coverage import plan_coverage
from quorate.compiler.compile import compile_model
from quorate.data.errors import QuorateError
from quorate.language.loading.earlier_texts import TEXTS_FOLDER
from quorate.language.transform.generated_steps import with_lock_cycle_check

HERE = Path(__file__).parent
RECORDER = runpy.run_path(str(HERE / "shipped_searches.py"))
RELEASES = sorted(path.parent.name for path in HERE.glob(f"*/{RECORDER['ARCHIVE']}"))
BEFORE_RAFT_FULL = ("b837b05", "86bd0b6", "78f4786d")
LATEST = max(name for name in RELEASES if "." in name)
"""The release check selects the cases of this release by the word "latest"."""
PARTS = 12
"""The number of tests among which the searches are dealt out, so that each takes about a minute."""
CHANGED_MODULES = {
    ".".join(path.relative_to(release).with_suffix("").parts)
    for release in (Path(quorate_models.__file__).parent / TEXTS_FOLDER).iterdir()
    for path in release.rglob("*.py")
}

TRANSACTIONS = "corrected the transaction rules"
TIMERS = "corrected the timers of crashed nodes"
WATCHES = "corrected the model zookeeper-watches"
REWRITTEN = "changed generated code and shipped models"
REFUSED = {
    "b837b05": {
        "lock-server*": REWRITTEN,
        "raft": REWRITTEN,
        "raft.RetriesNoMore": None,
        "raft.StandsUnasked": None,
        "raft.*": REWRITTEN,
        "raft-disks": REWRITTEN,
        "raft-membership": REWRITTEN,
        "raft-reads": REWRITTEN,
        "zookeeper-watches.*": WATCHES,
    },
    "86bd0b6": {
        "heartbeats+crash": TIMERS,
        "idempotency-key*": TRANSACTIONS,
        "lease*": TRANSACTIONS,
        "optimistic-versions*": TRANSACTIONS,
        "outbox*": TRANSACTIONS,
        "zookeeper-watches.*": WATCHES,
    },
    "78f4786d": {"heartbeats+crash": TIMERS},
}
"""For each release, patterns of the searches that must not resume, with a part of the message that explains why.
The first matching pattern counts."""


def unpack(release, target, pattern="*"):
    """Extract the matching searches of a release, and return their folders."""
    with tarfile.open(HERE / release / RECORDER["ARCHIVE"]) as archive:
        for member in archive:
            path = target / member.name
            if fnmatch.fnmatchcase(path.parent.name, pattern):
                path.parent.mkdir(exist_ok=True)
                path.write_bytes(archive.extractfile(member).read())
    folders = sorted(target.iterdir())
    assert folders
    return folders


def expected_refusal(release, search):
    patterns = REFUSED.get(release, {}).items()
    return next((reason for pattern, reason in patterns if fnmatch.fnmatchcase(search, pattern)), None)


def stored_request(folder):
    """Return the property names and the options of a stored search. Format 1 has no fingerprints beside the names."""
    metadata = json.loads((folder / "search.json").read_text())
    names = [entry if isinstance(entry, str) else entry[0] for entry in metadata["properties"]]
    return names, metadata["options"]


@functools.cache
def model_class(search):
    return type(RECORDER["load_model"](search))


def stored_model(folder):
    """Return the model of a search with the stored parameters, and with the text of its release if that has changed."""
    model = model_class(folder.name)
    # `as_stored` compiles the model, which would take minutes for each release.
    if any(cls.__module__ in CHANGED_MODULES for cls in model.__mro__):
        return as_stored(model, folder)
    return instance_to_resume(model, folder, {})


@pytest.fixture(scope="module")
def prepare():
    """A function that returns the key factory and the codec of a search. All releases share its results."""

    @functools.cache
    def compile_search(cls, parameters, names, deadlock):
        model = cls(**dict(parameters))
        chosen = tuple(prop for prop in model._meta.model_properties() if prop.name in names)
        chosen = with_lock_cycle_check(model, chosen, deadlock=deadlock)
        system = compile_model(model, chosen)
        options = {"deadlock": deadlock, "keep_going": False, "symmetry": False}
        make_key = functools.cache(functools.partial(compute_resume_key, model, system, chosen, options))
        return make_key, CheckpointCodec(system, plan_coverage(system))

    return compile_search


def refusal(folder, prepare):
    """Open a search as `--resume` does, but without generating machine code. Return the error message, if any."""
    names, options = stored_request(folder)
    model = stored_model(folder)
    parameters = tuple(model._meta.parameter_values.items())
    make_key, codec = prepare(type(model), parameters, frozenset(names), options["deadlock"])
    try:
        with SearchDirectory(folder, make_key, codec, resume=True) as directory:
            assert directory.load_checkpoint() is not None
    except QuorateError as error:
        return error.message
    return None


def unexpected_results(release, folders, prepare):
    unexpected = {}
    for folder in folders:
        expected = expected_refusal(release, folder.name)
        message = refusal(folder, prepare)
        if expected is None and message is not None:
            unexpected[folder.name] = message
        elif expected is not None and expected not in (message or ""):
            unexpected[folder.name] = message or "resumes"
    return unexpected


def test_every_release_with_disk_search_is_recorded():
    projects = {path.parent.name for path in HERE.glob("*/answers.json")}
    assert set(RELEASES) == projects - {"8754821"}


def test_a_recording_has_every_search_of_the_release_before():
    """A recorder that fails leaves a valid but incomplete archive."""
    earlier = set()
    for release in (name for name in RELEASES if name not in BEFORE_RAFT_FULL):
        with tarfile.open(HERE / release / RECORDER["ARCHIVE"]) as archive:
            searches = {Path(name).parent for name in archive.getnames()}
        assert earlier <= searches, release
        earlier = searches
    assert earlier


@pytest.mark.parametrize("release", ["86bd0b6", "78f4786d"])
def test_stored_paxos_search_opens(release, tmp_path, prepare):
    assert unexpected_results(release, unpack(release, tmp_path, "paxos"), prepare) == {}


# From 1.1.0 on, the searches include the variants of `raft-full`, which are slow to compile.
@pytest.mark.parametrize(
    "release",
    [pytest.param(name, marks=pytest.mark.slow if name in BEFORE_RAFT_FULL else pytest.mark.full) for name in RELEASES],
    ids=lambda name: "latest" if name == LATEST else name,
)
def test_stored_searches_of_all_shipped_models_open(release, tmp_path, prepare):
    assert unexpected_results(release, unpack(release, tmp_path), prepare) == {}


def contents(folder):
    """Return the files of a search, without what differs between two recordings: random names and the duration."""
    files = {path.name: path.read_bytes() for path in folder.iterdir()}
    if "levels.json" in files:
        files["levels.json"] = re.sub(rb'(level-\d+-\d+)-\w+|"seconds": [\d.e-]+', rb"\1", files["levels.json"])
    return frozenset((re.sub(r"(level-\d+-\d+)-\w+", r"\1", name), content) for name, content in files.items())


@pytest.fixture(scope="module", params=[[LATEST], sorted({*RELEASES} - {LATEST})], ids=["latest", "earlier"])
def resumable(request, tmp_path_factory):
    """For each search, the folders that must resume. What several releases stored alike is listed once."""
    distinct = {}
    for release in request.param:
        for folder in unpack(release, tmp_path_factory.mktemp(f"{release}-")):
            if expected_refusal(release, folder.name) is None:
                distinct.setdefault((folder.name, contents(folder)), folder)
    by_search = collections.defaultdict(list)
    for folder in distinct.values():
        by_search[folder.name].append(folder)
    return [by_search[name] for name in sorted(by_search)]


@pytest.mark.full
@pytest.mark.parametrize("part", range(PARTS))
def test_stored_searches_continue_like_fresh_ones(part, resumable, tmp_path_factory):
    fresh_results = {}
    for folder in itertools.chain.from_iterable(resumable[part::PARTS]):
        names, options = stored_request(folder)
        model = stored_model(folder)
        check = functools.partial(quorate.check, model, properties=names, max_depth=4, threads=1, **options)
        resumed = check(store=folder, resume=True)
        request = type(model), repr((model._meta.parameter_values, names, options))
        if request not in fresh_results:
            # In memory, a search with `late=` skips the transient states, which a search on disk counts.
            store = None if model._meta.late_bound is None else tmp_path_factory.mktemp("fresh")
            fresh_results[request] = check(store=store)
        fresh = fresh_results[request]
        assert resumed.verdict.name == fresh.verdict.name, folder
        assert resumed.verdict.name == "violated" or resumed.levels == fresh.levels, folder
    assert fresh_results
