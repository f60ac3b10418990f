"""Repairs the shipped broken variants and prints Markdown: `python benchmarks/mending.py RESULTS [VARIANT …]`.

`benchmarks/repaired-variants.md` has the summary of one run. The file RESULTS stores one measurement per line, so
that an interrupted run can resume. Measurements of other code, or with other settings, are ignored.

Each variant is isolated: the correct methods that it overrides are removed from its base classes, unless it calls them
through `super()`. It is repaired at the parameters that expose its bug. Each proposed repair is then compared with the
correct model, to see whether both have the same states and transitions.
"""

from __future__ import annotations

import argparse
import ast
import functools
import hashlib
import json
import multiprocessing
import os
import platform
import sys
import time
from collections import Counter
from pathlib import Path
from types import FunctionType
from typing import Any

import quorate
import quorate_models
from quorate import check, compare
from quorate.data.errors import Exit, QuorateError
from quorate.extensions.repair.edits import STANDALONE_KINDS, Edit, find_accesses
from quorate.extensions.repair.patched_model import load_patched
from quorate.extensions.repair.ranking import ENVIRONMENT_ACTION
from quorate.extensions.repair.repair import DEFAULT_REPAIR_SECONDS, mend
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend
from quorate.language.actions import ActionDeclaration
from quorate.language.inspection.referenced_names import names_used_by_actions
from quorate.language.loading.finder import _base_model, find_model, find_models, installed_model_names
from quorate.language.model import Model, derive_model, user_classes
from quorate.language.params import BinaryExpression, Param
from quorate.language.processes.declarations import Process
from quorate.language.source.parse_cache import referenced_names

TEXT = (FunctionType, ActionDeclaration, Process, BinaryExpression, Param)
OUTCOMES = {
    "reference": "The first proposal has the same states and steps as the correct protocol.",
    "other": "The first proposal differs from the correct protocol and meets no criterion below. It may still be poor.",
    "silly": "The first proposal differs from the correct protocol and meets a criterion below.",
    "miss": "No repair was proposed.",
}
SILLY = {
    "environment": "It edits an action whose name denotes a fault or the passing of time, such as `crash`.",
    "assignment": "It adds, changes or removes an assignment to a variable that a property reads.",
    "behavior": "It loses an ordering of two actions, or a value of a variable, that violation-free executions had.",
    "size": "It fails when a parameter is raised by one.",
    "no reference": "Even the correct protocol fails the variant's properties, as in a demonstration of a known limit.",
}
PAGE = """\
# Automatic repair results

`quorate mend` ran on {coverage} broken variants of the shipped protocols, each as a standalone model.
It was developed on these variants, so expect a lower rate on other designs.

| outcome | variants | meaning |
|---|---:|---|
{summary}

Repairs were proposed for {proposed} of {measured} variants, and {late} of the misses reached the time limit.
For {among} variants, one of the first three proposals matches the correct protocol.

```sh
python benchmarks/mending.py results.jsonl --jobs {jobs} --seconds {limit:g}
```

This command prints the page. The time limit is wall-clock time per variant. Machine: {machine}.

## Silly proposals

The script decides mechanically; no proposal was labelled by reading it. The criteria are:

{criteria}

The count is an estimate in both directions. A sound alternative fix can meet a criterion. And `mend` ranks proposals by
similar signals, so the criteria miss the poor proposals that `mend` cannot recognize either.

## Results by variant

The *reference* is the variant with its overridden methods and parameters restored from the correct protocol. It keeps
the variant's properties and additions, such as a crash action. *Reference rank* is the position of the first proposal
with the same states and steps as the reference. The cell is empty if no proposal matches. It shows – if the reference
itself does not satisfy the variant's properties, so that a matching proposal would not be a repair.

| variant | CPU seconds | proposals | reference rank | outcome | first proposal |
|---|---:|---:|---:|---|---|
{rows}"""


def alone(variant: type[Model]) -> type[Model]:
    """Rebuild a variant on base classes without the members that it overrides and does not need. Transactions are
    handled individually, so that the repair cannot borrow from a correct one."""
    if variant._has_database:
        return variant
    functions = [
        getattr(variant._meta.lookup(name), "body", variant._meta.lookup(name))
        for name in names_used_by_actions(variant)
    ]
    if any("super" in referenced_names(one.__code__) for one in functions if hasattr(one, "__code__")):
        return variant
    classes, made = user_classes(variant), Model
    for owner in reversed(classes):
        last = {name for name in vars(owner) if next(one for one in classes if name in vars(one)) is owner}
        own = {name: owner._meta.lookup(name) for name in vars(owner) if name in last - {"__dict__", "__weakref__"}}
        made = type(owner.__name__, (made,), {**own, "__module__": owner.__module__})
    return made


def unbroken(variant: type[Model], model: type[Model], point: dict[str, Any]) -> Model:
    """Return `model`, the variant under repair, with its overrides restored to the correct protocol's definitions."""
    sound = _base_model(variant)
    assert sound is not None
    if variant._has_database:
        return sound(**point)
    overridden = {name for owner in user_classes(variant) if not issubclass(sound, owner) for name in vars(owner)}
    names = [name for name in overridden if isinstance(variant._meta.lookup(name), TEXT) and not name.startswith("__")]
    old = {name: sound._meta.lookup(name) for name in names if isinstance(sound._meta.lookup(name), TEXT)}
    values = {name: value for name, value in point.items() if not isinstance(old.get(name), Param)}
    return derive_model(model, old)(**values)


def mended(spec: str, seconds: float) -> dict[str, Any]:
    """Repair one variant. In the result, `place` is the rank of the proposal equivalent to the correct model."""
    variant = find_model(spec)
    assert variant.expected is not None
    point = dict(variant.expected.found_at)
    row: dict[str, Any] = {"spec": spec, "proposals": [], "place": None, "why_not": "", "keeps": False, "silly": []}
    began = time.process_time()
    try:
        model = alone(variant)
        result = mend(model(**point), max_time=seconds)
    except Exception as error:  # noqa: BLE001 - a crash counts as a miss, and must not end the run
        reason = error.message if isinstance(error, QuorateError) else f"crashed with {type(error).__name__}"
        return {**row, "seconds": time.process_time() - began, "why_not": reason}
    row["seconds"], row["why_not"] = time.process_time() - began, result.stopped
    row["proposals"] = [f"{one.places[0].method}: `{one.text}`" for one in result.changes]
    target = RepairTarget(model, point, {})
    row["silly"] = silly_reasons(result.changes[0], target) if result.changes else []
    try:
        sound = unbroken(variant, model, point)
        known = check(sound, max_time=30, z3_time=0)
        row["keeps"] = known.exit_code in (Exit.HOLDS, Exit.INCONCLUSIVE)
    except QuorateError:
        # For example, quorums for a different number of nodes.
        return row
    for place, one in enumerate(result.changes, 1):
        if row["keeps"] and one.states != known.states.distinct:
            continue
        try:
            if compare(sound, load_patched(target, one).with_edits(()), max_time=60).same:
                return {**row, "place": place}
        except QuorateError as error:
            row["why_not"] = error.message
    return row


def silly_reasons(repair: Mend, target: RepairTarget) -> list[str]:
    """Return the criteria of `SILLY` that a proposal meets, apart from the one about the reference."""
    names = [ENVIRONMENT_ACTION.search(edit.method) for edit in repair.edits if edit.kind not in STANDALONE_KINDS]
    written = {name for edit in repair.edits for name in assigned_variables(edit, target)}
    criteria = {
        "environment": any(name is not None and name[1] is None for name in names),
        "assignment": bool(written & target.names_used_by_properties),
        "behavior": bool(repair.lost or repair.never),
        "size": bool(repair.fails_at),
    }
    return [name for name, is_met in criteria.items() if is_met]


def assigned_variables(edit: Edit, target: RepairTarget) -> set[str]:
    """Return the model attributes in the targets of the assignments that an edit adds, changes or removes."""
    method = target.source_methods.get(edit.method)
    if method is None or edit.kind in STANDALONE_KINDS:
        return set()
    if edit.kind in ("before", "after"):
        statements = list(ast.walk(ast.parse(edit.code)))
    else:
        statements = [node for node in method.nodes if method.nodes[edit.node_index] in ast.walk(node)]
    targets = [part for node in statements if isinstance(node, ast.Assign) for part in node.targets]
    targets += [node.target for node in statements if isinstance(node, ast.AugAssign)]
    return {name for part in targets for name, _ in find_accesses(part, method.self_name)}


def outcome(row: dict[str, Any]) -> str:
    """Classify a variant by its first proposal."""
    if not row["proposals"]:
        return "miss"
    if row["place"] == 1 and row["keeps"]:
        return "reference"
    return "silly" if row["silly"] or not row["keeps"] else "other"


def table_row(row: dict[str, Any]) -> str:
    """Return a variant's table row."""
    first = row["proposals"][0].replace("|", "\\|") if row["proposals"] else f"– {row['why_not']}".strip()
    place = row["place"] or ("" if row["keeps"] else "–")
    reasons = row["silly"] + ([] if row["keeps"] else ["no reference"])
    label = f"silly ({', '.join(reasons)})" if outcome(row) == "silly" else outcome(row)
    return f"| `{row['spec']}` | {row['seconds']:.0f} | {len(row['proposals']) or ''} | {place} | {label} | {first} |"


def page(rows: list[dict[str, Any]], total: int, settings: dict[str, Any]) -> str:
    """Return the Markdown page for the measured `rows` of `total` variants."""
    counts = Counter(map(outcome, rows))
    late = sum(outcome(row) == "miss" and "time limit" in row["why_not"] for row in rows)
    among = sum(row["keeps"] and row["place"] in (1, 2, 3) for row in rows)
    return PAGE.format(
        **settings,
        coverage=f"all {total}" if len(rows) == total else f"only {len(rows)} of the {total}",
        summary="\n".join(f"| {name} | {counts[name]} | {meaning} |" for name, meaning in OUTCOMES.items()),
        proposed=len(rows) - counts["miss"],
        measured=len(rows),
        late=late,
        among=among,
        criteria="\n".join(f"* *{name}*: {meaning}" for name, meaning in SILLY.items()),
        rows="\n".join(table_row(row) for row in sorted(rows, key=lambda row: row["spec"])),
    )


def code_digest() -> str:
    """Return a digest of the checker, the shipped models and this script."""
    packages = [Path(str(package.__file__)).parent for package in (quorate, quorate_models)]
    files = [Path(__file__), *(file for package in packages for file in sorted(package.rglob("*.py")))]
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()[:12]


def main() -> None:
    """Measure each variant in a process of its own, and print the page."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("results", type=Path, help="the file that stores the measurements")
    parser.add_argument("variants", nargs="*", help="variants to measure, even if stored (default: all missing ones)")
    parser.add_argument("--jobs", type=int, default=1, help="worker processes, at most one per free core (default: 1)")
    parser.add_argument("--seconds", type=float, default=DEFAULT_REPAIR_SECONDS, help="the time limit per variant")
    parser.add_argument("--table", action="store_true", help="print the stored measurements without measuring")
    options = parser.parse_intermixed_args()
    every = [f"{n}:{m.__name__}" for n in installed_model_names() for m in find_models(n) if m.expected is not None]
    if unknown := sorted(set(options.variants) - set(every)):
        parser.error(f"not a shipped broken variant: {', '.join(unknown)}")
    if options.jobs < 1 or options.seconds <= 0:
        parser.error("--jobs and --seconds must be positive")
    machine = f"{platform.system()} {platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}"
    settings = {"code": code_digest(), "machine": machine, "jobs": options.jobs, "limit": options.seconds}
    lines = options.results.read_text(encoding="utf-8").splitlines() if options.results.exists() else []
    stored = [json.loads(line) for line in lines]
    if options.table and stored:
        settings = stored[-1].get("settings", settings)
    known = {row["spec"]: row for row in stored if row.get("settings") == settings}
    chosen = [] if options.table else options.variants or [spec for spec in every if spec not in known]
    with (
        multiprocessing.get_context("spawn").Pool(options.jobs, maxtasksperchild=1) as pool,
        options.results.open("a", encoding="utf-8") as out,
    ):
        for row in pool.imap_unordered(functools.partial(mended, seconds=options.seconds), chosen):
            known[row["spec"]] = row
            print(json.dumps({**row, "settings": settings}), file=out, flush=True)
            print(table_row(row), file=sys.stderr, flush=True)
    print(page(list(known.values()), len(every), settings))


if __name__ == "__main__":
    main()
