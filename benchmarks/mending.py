"""Repairs the shipped broken variants and prints Markdown: `python benchmarks/mending.py RESULTS [VARIANT …]`.

`benchmarks/repaired-variants.md` is the output for all variants. The file RESULTS stores one measurement per line. A
stored variant is measured again only if it is named, and `--table` measures nothing.

Each variant is isolated: the correct methods that it overrides are removed from its base classes, unless it calls them
through `super()`. It is repaired at the parameters that expose its bug. Each proposed repair is then compared with the
correct model, to see whether both have the same states and transitions.
"""

from __future__ import annotations

import json
import multiprocessing
import sys
import time
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate import check, compare
from quorate.analyses.repair.repair import mend
from quorate.analyses.repair.repair_target import RepairTarget
from quorate.data.errors import Exit, QuorateError
from quorate.language.actions import ActionDeclaration
from quorate.language.loading.finder import _base_model, find_model, find_models, installed_model_names
from quorate.language.model import Model, derive_model, user_classes
from quorate.language.params import BinaryExpression, Param
from quorate.language.processes.declarations import Process
from quorate.language.referenced_names import names_used_by_actions
from quorate.language.source.parse_cache import referenced_names

SECONDS = 60.0
TEXT = (FunctionType, ActionDeclaration, Process, BinaryExpression, Param)
HEAD = f"""\
# Automatic repair results

`quorate mend` ran on each broken variant of the shipped protocols as a standalone model, with a limit of {SECONDS:.0f}
seconds of CPU time. The table shows the number of proposed repairs and the first proposal.

The *reference* is the variant with its overridden methods and parameters restored from the correct protocol. It keeps
the variant's properties and additions, such as a crash action. *Reference rank* is the position of the first proposal
with the same states and steps as the reference. The cell is empty if no proposal matches. It shows – if the reference
itself does not satisfy the variant's properties, so that a matching proposal would not be a repair.

`python benchmarks/mending.py results.jsonl` prints this page. The hardware was not recorded."""


def alone(variant: type[Model]) -> type[Model]:
    """Rebuild a variant on base classes without the members that it overrides and does not need. Transactions are
    handled individually, so that the repair cannot borrow from a correct one."""
    if variant._has_database:
        return variant
    functions = [getattr(variant.lookup(name), "body", variant.lookup(name)) for name in names_used_by_actions(variant)]
    if any("super" in referenced_names(one.__code__) for one in functions if hasattr(one, "__code__")):
        return variant
    classes, made = user_classes(variant), Model
    for owner in reversed(classes):
        last = {name for name in vars(owner) if next(one for one in classes if name in vars(one)) is owner}
        own = {name: owner.lookup(name) for name in vars(owner) if name in last - {"__dict__", "__weakref__"}}
        made = type(owner.__name__, (made,), {**own, "__module__": owner.__module__})
    return made


def unbroken(variant: type[Model], model: type[Model], point: dict[str, Any]) -> Model:
    """Return `model`, the variant under repair, with its overrides restored to the correct protocol's definitions."""
    sound = _base_model(variant)
    assert sound is not None
    if variant._has_database:
        return sound(**point)
    overridden = {name for owner in user_classes(variant) if not issubclass(sound, owner) for name in vars(owner)}
    names = [name for name in overridden if isinstance(variant.lookup(name), TEXT) and not name.startswith("__")]
    old = {name: sound.lookup(name) for name in names if isinstance(sound.lookup(name), TEXT)}
    values = {name: value for name, value in point.items() if not isinstance(old.get(name), Param)}
    return derive_model(model, old)(**values)


def mended(spec: str) -> dict[str, Any]:
    """Repair one variant. In the result, `place` is the rank of the proposal equivalent to the correct model."""
    variant = find_model(spec)
    assert variant.expected is not None
    point = dict(variant.expected.found_at)
    row: dict[str, Any] = {"spec": spec, "proposals": [], "place": None, "why_not": "", "keeps": False}
    began = time.process_time()
    try:
        model = alone(variant)
        result = mend(model(**point), max_time=3600, interrupted=lambda: time.process_time() - began > SECONDS)
    except QuorateError as error:
        return {**row, "seconds": time.process_time() - began, "why_not": error.message}
    row["seconds"], row["why_not"] = time.process_time() - began, result.stopped and "time limit reached"
    row["proposals"] = [f"{one.places[0].method}: `{one.text}`" for one in result.changes]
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
            if compare(sound, RepairTarget(model, point, {}).with_edits(one.edits), max_time=60).same:
                return {**row, "place": place}
        except QuorateError as error:
            row["why_not"] = error.message
    return row


def table_row(one: dict[str, Any]) -> str:
    """Return a variant's table row."""
    first = one["proposals"][0].replace("|", "\\|") if one["proposals"] else f"– {one['why_not']}"
    place = one["place"] or ("" if one["keeps"] else "–")
    return f"| `{one['spec']}` | {one['seconds']:.0f} | {len(one['proposals']) or ''} | {place} | {first} |"


def table(rows: list[dict[str, Any]]) -> str:
    """Return the Markdown page."""
    found = [one for one in rows if one["proposals"]]
    among = [one for one in found if one["place"] is not None and one["place"] <= 3]
    possible = [one for one in found if one["keeps"]]
    lines = [
        HEAD,
        "",
        "| variant | seconds | proposals | reference rank | first proposal |",
        "|---|---:|---:|---:|---|",
    ]
    lines += [table_row(one) for one in sorted(rows, key=lambda one: one["spec"])]
    said = (
        f"Repairs were proposed for {len(found)} of {len(rows)} variants. For {len(among)} of these, one of the first "
        "three proposals matches the reference. "
        f"The reference satisfies the properties of {len(possible)} of the {len(found)}."
    )
    return "\n".join([*lines, "", said])


def main(results: str, *specs: str) -> None:
    """Measure each variant sequentially in a separate process, and print the page."""
    file = Path(results)
    lines = file.read_text(encoding="utf-8").splitlines() if file.exists() else []
    known = {one["spec"]: one for one in map(json.loads, lines)}
    every = [f"{n}:{m.__name__}" for n in installed_model_names() for m in find_models(n) if m.expected is not None]
    chosen = [] if specs == ("--table",) else specs or [spec for spec in every if spec not in known]
    with (
        multiprocessing.get_context("spawn").Pool(1, maxtasksperchild=1) as pool,
        file.open("a", encoding="utf-8") as out,
    ):
        for one in pool.imap(mended, chosen):
            known[one["spec"]] = one
            print(json.dumps(one), file=out, flush=True)
            print(table_row(one), file=sys.stderr, flush=True)
    print(table(list(known.values())))


if __name__ == "__main__":
    main(*sys.argv[1:])
