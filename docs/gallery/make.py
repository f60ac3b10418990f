"""Generator of the gallery (`make gallery`): a counterexample diagram for each broken variant, and README.md.

The model tests compare their counterexamples with these diagrams, so a stale diagram fails a test.
"""

from __future__ import annotations

import sys
from pathlib import Path

from quorate import check
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_variants, load_installed_models
from quorate.language.model import Model
from quorate.language.params import constant_to_data
from quorate_models.gossip import Convergence
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.text.values import format_parameters

FOLDER = Path(__file__).parent
HEAD = """\
# Counterexample gallery

`quorate check` drew these counterexamples for the broken variants of the
[protocol models](../reference/protocols/index.md). `make gallery` generates this page.

**Two-phase commit**, when the coordinator commits early:

![One resource manager commits and the other aborts](two-phase-commit-EagerCommit.svg)

**Gossip**, when a node accepts older versions:

![A node returns from version 1 to version 0](gossip-OverwritingGossip.svg)

**Paxos**, when an acceptor forgets its promise:

![Two values are chosen](paxos-ForgetfulAcceptor.svg)

## All broken variants

| Variant | Parameters | Violated property |
|---|---|---|
"""
TAIL = """
## HTML report and state explorer

These screenshots show `quorate check MODEL --report out.html` and `quorate explore MODEL`.

![The report](report-1280-light.png)

![The explorer](explore-1280-light.png)
"""


def picture_name(name: str, variant: type[Model]) -> str:
    """Return the file name of a variant's diagram."""
    return f"{name}-{variant.__name__}.svg"


def broken_variants() -> list[tuple[str, type[Model]]]:
    """Return (model name, variant) for every broken variant, sorted by model name."""
    models = sorted([*load_installed_models(), ("gossip", Convergence)], key=lambda pair: pair[0])
    return [(name, variant) for name, model in models for variant in find_variants(model)]


def page_text() -> str:
    """Return the text of README.md."""
    rows = []
    for name, variant in broken_variants():
        assert variant.expected is not None
        link = f"[`{name}:{variant.__name__}`]({picture_name(name, variant)})"
        found_at = variant.expected.found_at
        parameters = format_parameters({key: constant_to_data(value) for key, value in found_at.items()})
        rows.append(f"| {link} | {parameters} | `{variant.expected.property}` |\n")
    return HEAD + "".join(rows) + TAIL


def main(protocols: list[str]) -> None:
    """Generate the diagrams of some protocols (by default, all) and the page, and delete obsolete diagrams."""
    current = set()
    for name, variant in broken_variants():
        assert variant.expected is not None
        file = picture_name(name, variant)
        current.add(file)
        if protocols and name not in protocols:
            continue
        result = check(variant(**variant.expected.found_at), strategy="cover" if name == "raft-paper" else "exact")
        if not isinstance(result.verdict, Violated):
            sys.exit(f"{name}:{variant.__name__} has no counterexample at its `found_at` parameters")
        (FOLDER / file).write_text(sequence_to_svg(build_diagram(result.verdict.trace)), encoding="utf-8")
    for old in FOLDER.glob("*.svg"):
        if old.name not in current:
            old.unlink()
    (FOLDER / "README.md").write_text(page_text(), encoding="utf-8")


if __name__ == "__main__":
    main(sys.argv[1:])
