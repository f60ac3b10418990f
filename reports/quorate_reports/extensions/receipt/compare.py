"""Comparison of a saved receipt with a recomputed one, claim by claim."""

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

FORMAT_VERSION = 3
"""The format of saved receipts. If a claim's keys or wording change, raise it and add a module like `format_1`."""
KEYS_SINCE_FORMAT_2 = {"format", "digest_method"}
CLAIM_LABELS = {
    "format": "format number",
    "clean": "overall result",
    "design.verdict": "verdict",
    "design.states": "state count",
    "design.proved_for_any": "scope of the proof",
    "design.proof_assumptions": "assumptions of the proof",
    "teeth": "mutation score",
    "code": "test results",
    "code.files": "code that ran",
    "rows": "list of rows",
    "rows.design": "design row",
    "rows.teeth": "mutation row",
    "rows.code": "code row",
    "doubts": "findings",
    "not_said": "list of what was not checked",
    "files": "covered files",
    "exit_code": "exit code",
}
CHANGED_SINCE_FORMAT_1 = {
    *("clean", "doubts", "exit_code", "teeth", "not_said", "files", "design.proof_assumptions"),
    *("design.proved_for_any", "rows", "rows.design", "rows.teeth", "rows.code"),
}
"""The claims that format 1 computed differently."""
MAX_VALUE_LENGTH = 200


@dataclass(frozen=True)
class ReceiptVerification:
    """The unconfirmed claims of a receipt. They are `outdated` if their method has changed, and otherwise `wrong`."""

    wrong: tuple[str, ...] = ()
    outdated: tuple[str, ...] = ()

    @property
    def passes(self) -> bool:
        return not self.wrong and not self.outdated


def is_format_1(data: Mapping[str, Any]) -> bool:
    """Return whether a saved receipt has format 1, which stored no format number."""
    return not KEYS_SINCE_FORMAT_2 & data.keys()


def compare_receipts(saved: Mapping[str, Any], current: Mapping[str, Any]) -> ReceiptVerification:
    """Compare every key of two receipts of one format, including unknown keys. The caller has compared the digests."""
    claimed = dict(_claims(saved))
    recomputed = dict(_claims(current))
    wrong: list[str] = []
    outdated: list[str] = []
    for key in recomputed | claimed:
        if _canonical(claimed, key) != _canonical(recomputed, key):
            is_outdated = is_format_1(saved) and key in CHANGED_SINCE_FORMAT_1
            (outdated if is_outdated else wrong).append(_describe(key, claimed, recomputed))
    return ReceiptVerification(tuple(wrong), tuple(outdated))


def _claims(receipt: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """Split a receipt into named claims, which together cover all of its content except the digests."""
    for key, value in receipt.items():
        match key:
            case "design":
                yield from ((f"design.{name}", item) for name, item in value.items())
            case "rows":
                yield key, [row.get("topic") for row in value]
                yield from ((f"rows.{row.get('topic')}", row) for row in value)
            case "code":
                yield key, [{name: item for name, item in test.items() if name != "files"} for test in value]
                if any("files" in test for test in value):
                    yield "code.files", [test.get("files") for test in value]
            case "files":
                yield key, sorted(name.replace("\\", "/") for name in value)
            case _:
                # Quoting keeps a key such as "design.states" from replacing the claim of that name.
                yield (repr(key) if "." in key else key), value


def _canonical(claims: Mapping[str, Any], key: str) -> str | None:
    """Serialize a claim, so that `true` differs from 1 and an absent claim from null."""
    return json.dumps(claims[key], sort_keys=True) if key in claims else None


def _describe(key: str, claimed: Mapping[str, Any], recomputed: Mapping[str, Any]) -> str:
    """Name a claim with its saved and recomputed values. For lists, show only the entries that differ."""
    label, old, new = CLAIM_LABELS.get(key, key), claimed.get(key), recomputed.get(key)
    if isinstance(old, list) and isinstance(new, list):
        extra, omitted = [item for item in old if item not in new], [item for item in new if item not in old]
        parts = [f"{verb} {_format(items)}" for verb, items in (("lists", extra), ("omits", omitted)) if items]
        if parts:
            return f"{label}: the receipt {' and '.join(parts)}"
    return f"{label}: the receipt has {_format(old)}; the new run has {_format(new)}"


def _format(value: Any) -> str:
    match value:
        case None | []:
            return "none"
        case list():
            return ", ".join(map(_format, value))
        case {"says": says, "good": good}:
            return f"{'✓' if good else '✗'} {_format(says)}"
        case {"says": says}:
            return _format(says)
        case {"noticed": killed, "tried": tried}:
            return f"{killed} of {tried} killed"
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= MAX_VALUE_LENGTH else f"{text[: MAX_VALUE_LENGTH - 1]}…"
