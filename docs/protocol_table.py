"""Generator of the tables in the protocol index (`make docs`), from the catalog and the suites."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from quorate import Node, Param, Party
from quorate.analyses.suite.checks import ProofCheck, SearchCheck, SuiteCheck
from quorate.analyses.suite.preparation import prepare_suite
from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.data.nouns import is_abbreviation, plural_node_noun, pluralize
from quorate.language.loading.finder import find_model
from quorate_reports.cli.catalog import ShippedModel, group_by_family, load_shipped_models
from quorate_reports.text.properties import LIVENESS_KINDS

FOLDER = Path(__file__).parent / "reference" / "protocols"
SPECIFICATIONS_HEADER = "| model | searched exhaustively | proved for any size |\n|---|---|---|\n"
ILLUSTRATIONS_HEADER = "| family | models |\n|---|---|\n"
MAX_NAMED_PROPERTIES = 3


def index_text() -> str:
    """Return the text of the index page, with current tables."""
    specifications: list[str] = []
    illustrations: list[str] = []
    for idea, family in group_by_family(load_shipped_models()).items():
        rows = [_row(item) for item in family if item.kind == "specification"]
        if rows:
            specifications += [f"| **{idea}** | | |\n", *rows]
        links = [_link(item.name) for item in family if item.kind != "specification"]
        if links:
            illustrations.append(f"| {idea} | {', '.join(links)} |\n")
    text = (FOLDER / "index.md").read_text(encoding="utf-8")
    text = _replace_rows(text, SPECIFICATIONS_HEADER, specifications)
    return _replace_rows(text, ILLUSTRATIONS_HEADER, illustrations)


def _replace_rows(text: str, header: str, rows: Sequence[str]) -> str:
    before, rest = text.split(header)
    _, _, after = rest.partition("\n\n")
    return f"{before}{header}{''.join(rows)}\n{after}"


def _row(item: ShippedModel) -> str:
    passing = [
        check
        for check in prepare_suite(read_shipped_suite(item.name)).checks
        if check.verdict in ("holds", "holds within bounds", "proved") and find_model(check.spec).expected is None
    ]
    searches = [check for check in passing if isinstance(check, SearchCheck) and not check.is_big]
    proofs = [check for check in passing if isinstance(check, ProofCheck) and "any" in check.parameters.values()]
    cells = [_link(item.name), _searched(searches), _proved(proofs)]
    return f"| {' | '.join(cells)} |\n"


def _link(name: str) -> str:
    """Link to the page that is named after a model, or else to the one that mentions it most."""
    pages = [page for page in sorted(FOLDER.glob("*.md")) if page.stem != "index"]
    page = max(pages, key=lambda page: (page.stem == name, page.read_text(encoding="utf-8").count(f"`{name}`")))
    assert f"`{name}`" in page.read_text(encoding="utf-8"), f"no page describes {name}"
    return f"[`{name}`]({page.name})"


def _searched(searches: Sequence[SuiteCheck]) -> str:
    """Describe the searches, as in `up to 4 servers, liveness`."""
    sizes: dict[str, set[int]] = {}
    has_liveness = False
    for check in searches:
        instance = check.load_instance()
        for name, node in instance._declared.items():
            if isinstance(node, Node) and not isinstance(node, Party):
                sizes.setdefault(str(node.n) if isinstance(node.n, Param) else name, set()).add(
                    len(getattr(instance, name))
                )
        properties = instance._meta.model_properties()
        liveness = {prop.name.partition("(")[0] for prop in properties if prop.kind in LIVENESS_KINDS}
        has_liveness |= bool(liveness.intersection(check.properties or liveness))
    parts = []
    for nodes, values in list(sizes.items())[:1]:
        noun = "nodes" if is_abbreviation(nodes) else plural_node_noun(nodes)
        parts.append(f"{'up to ' if len(values) > 1 else ''}{max(values)} {noun}")
    if not parts:
        parts.append(pluralize(len(searches), "configuration"))
    if has_liveness:
        parts.append("liveness")
    return ", ".join(parts)


def _proved(proofs: Sequence[SuiteCheck]) -> str:
    """Name the proved properties, the highlighted ones first, and the numbers that every proof fixes."""
    names = list(dict.fromkeys(name for check in proofs for name in check.properties or _invariants(check)))
    names.sort(key=lambda name: name not in proofs[0].origin.highlight)
    named = [f"`{name}`" for name in names]
    if len(named) > MAX_NAMED_PROPERTIES:
        named[MAX_NAMED_PROPERTIES - 1 :] = [f"{len(named) - MAX_NAMED_PROPERTIES + 1} more"]
    values = [{item for item in check.parameters.items() if str(item[1]).isdigit()} for check in proofs]
    named += [f"with `{name}={value}`" for name, value in sorted(set.intersection(*values or [set()]))]
    return ", ".join(named) or "–"


def _invariants(check: SuiteCheck) -> list[str]:
    return [prop.name for prop in find_model(check.spec)._meta.model_properties() if prop.is_any_invariant]


if __name__ == "__main__":
    (FOLDER / "index.md").write_text(index_text(), encoding="utf-8")
