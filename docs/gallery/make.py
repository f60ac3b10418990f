"""Draws the counterexample of every broken variant, and the table in README.md: `make gallery`.

The model tests compare their counterexamples with these diagrams, so a stale diagram fails a test.
"""

from __future__ import annotations

import sys
from pathlib import Path

from quorate import check
from quorate.data.verdict import Violated
from quorate.language.loading.finder import find_variants, load_installed_models
from quorate.language.model import Model
from quorate_models.gossip import Convergence
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.svg import sequence_to_svg
from quorate_reports.text.values import format_parameters

FOLDER = Path(__file__).parent
HEAD = """\
# Gallery

The shortest counterexample of every broken variant of the library, at the smallest bounds that find it, as
`quorate check` draws it. `make gallery` makes this page; what each protocol promises is told in
[protocols.md](../reference/protocols/index.md). The report and the explorer are shown at the end.

**Two-phase commit**, if the coordinator does not wait for all:

![One resource manager commits, and the other aborts](two-phase-commit-EagerCommit.svg)

**Gossip**, if a node takes whatever it hears last:

![A node that knew version 1 knows version 0 again](gossip-OverwritingGossip.svg)

**Paxos**, if an acceptor forgets what it promised:

![Two values are chosen](paxos-ForgetfulAcceptor.svg)

## All of them

| variant | at | violates | what is wrong |
|---|---|---|---|
"""
TAIL = """
## The report of a check, and the explorer

`quorate check MODEL --report out.html` and `quorate explore MODEL`; made by [make_screenshots.py](make_screenshots.py).

![The report](report-1280-light.png)

![The explorer](explore-1280-light.png)
"""


def picture_name(name: str, variant: type[Model]) -> str:
    """Return the file name of a variant's diagram."""
    return f"{name}-{variant.__name__}.svg"


def main() -> None:
    """Generate all diagrams and the page, and delete obsolete diagrams."""
    rows, made = [], set()
    for name, model in sorted([*load_installed_models(), ("gossip", Convergence)], key=lambda pair: pair[0]):
        for variant in find_variants(model):
            assert variant.expected is not None
            result = check(variant(**variant.expected.found_at))
            if not isinstance(result.verdict, Violated):
                sys.exit(f"{name}:{variant.__name__} is not violated where it says")
            file = picture_name(name, variant)
            (FOLDER / file).write_text(sequence_to_svg(build_diagram(result.verdict.trace)), encoding="utf-8")
            made.add(file)
            story = " ".join((variant.__doc__ or "").strip().split("\n\n")[0].split())
            at = format_parameters({key: str(value) for key, value in variant.expected.found_at.items()})
            rows.append(f"| [`{name}:{variant.__name__}`]({file}) | {at} | {variant.expected.property} | {story} |")
    for old in FOLDER.glob("*.svg"):
        if old.name not in made:
            old.unlink()
    (FOLDER / "README.md").write_text(HEAD + "\n".join(rows) + "\n" + TAIL, encoding="utf-8")


if __name__ == "__main__":
    main()
