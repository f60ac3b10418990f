"""Recording of the searches that a release stores for its shipped models.

    PYTHON tests/released/shipped_searches.py tests/released/RELEASE

`PYTHON` must import the release to record. The script begins a search of every shipped model and variant, and of some
with faults, and packs the folders into `searches.tar.xz`. Record only new releases.
"""

import importlib
import io
import os
import sys
import tarfile
import tempfile
from importlib.metadata import entry_points
from pathlib import Path

import quorate

ARCHIVE = "searches.tar.xz"
ENTRY_POINTS = entry_points(group="quorate.models")
FAULTS = {
    "gossip": ("crash", "partition"),
    "heartbeats": ("crash",),
    "lock-server": ("crash", "partition", "loss", "duplication"),
    "paxos": ("crash",),
    "two-phase-commit": ("crash",),
}
"""The faults to inject, one at a time. Their generated code is part of the resume key."""


def shipped_searches():
    """Yield the name of each search: `paxos`, `paxos.IgnoresVotes` for a variant, or `paxos+crash` with a fault."""
    entries = sorted(ENTRY_POINTS, key=lambda entry: entry.name)
    seen = {entry.load() for entry in entries}
    for entry in entries:
        yield entry.name
        yield from filter(accepts_fault, (f"{entry.name}+{fault}" for fault in FAULTS.get(entry.name, ())))
        # The module can gain names while the caller checks its models.
        for name, value in list(vars(importlib.import_module(entry.module)).items()):
            is_model = isinstance(value, type) and issubclass(value, quorate.Model)
            if is_model and value.__module__.startswith("quorate_models") and value not in seen:
                seen.add(value)
                yield f"{entry.name}.{name}"


def accepts_fault(search):
    """Return False if the release cannot inject the fault. Release b837b05 required `durable=` declarations."""
    try:
        load_model(search)
    except Exception:  # noqa: BLE001 - that release did not export its error classes
        return False
    return True


def load_model(search):
    """Return the model of a search, with its default parameters or those that expose its bug."""
    name, _, fault = search.partition("+")
    name, _, variant = name.partition(".")
    entry = ENTRY_POINTS[name]
    model = getattr(importlib.import_module(entry.module), variant) if variant else entry.load()
    if fault:
        model = quorate.with_faults(model, **{fault: 1})
    return model(**(model.expected.found_at if model.expected else {}))


def store(search, folder):
    """Store the first two levels of a search. A disk search cannot check temporal properties."""
    model = load_model(search)
    names = [prop.name for prop in model._meta.model_properties() if not prop.is_temporal]
    quorate.check(model, properties=names, deadlock=not names, symmetry=False, max_depth=2, threads=1, store=folder)


def without_paths(content):
    """Blank the installation's path, which format 1 pickled. A pickle requires the length to stay the same."""
    installation = os.fsencode(Path(quorate.__file__).parents[1])
    return content.replace(installation, b"_" * len(installation))


def record(release):
    """Write the archive of a release."""
    with tempfile.TemporaryDirectory() as temporary, tarfile.open(release / ARCHIVE, "w:xz", preset=9) as archive:
        for search in shipped_searches():
            folder = Path(temporary) / search
            store(search, folder)
            for path in sorted(folder.iterdir()):
                content = without_paths(path.read_bytes())
                member = tarfile.TarInfo(f"{search}/{path.name}")
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))


if __name__ == "__main__":
    record(Path(sys.argv[1]))
