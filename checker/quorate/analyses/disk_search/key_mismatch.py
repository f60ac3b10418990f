"""The reason why a stored search cannot resume: it is another search, the model was edited, or Quorate changed."""

from typing import Any

from quorate.analyses.compatibility.corrections import CORRECTIONS, describe_corrections, missing_corrections
from quorate.data.errors import join_names

MODEL_SECTIONS = ("variables", "actions", "constraints", "properties")
UNLISTED_CORRECTIONS = "version 1.0.0 changed generated code and shipped models, as its changelog describes"


def describe_mismatch(old: dict[str, Any], wanted: dict[str, Any], *, is_before_1_0: bool = False) -> str | None:
    """Describe how the stored resume key `old` differs from the `wanted` one, or return None if the search can resume.

    Any difference from a search that `is_before_1_0` may be due to the upgrade, even if no correction is listed for it.
    """
    if (other_search := _describe_other_search(old, wanted)) is not None:
        return other_search
    if not set(old["corrections"]) <= {correction.name for correction in CORRECTIONS}:
        return "a newer version of Quorate began this search, and has corrected results for this model"
    corrections = missing_corrections(wanted["corrections"], old["corrections"])
    if invalidating := [correction for correction in corrections if correction.forces_restart]:
        return f"this search began before an upgrade and cannot continue: {describe_corrections(invalidating)}"
    # A correction that only needs revalidation changes no key, so it explains no difference.
    causes = [correction for correction in corrections if not correction.needs_revalidation]
    upgrade = describe_corrections(causes) if causes else None
    checked = [name for name, _ in old["properties"]]
    if checked != [name for name, _ in wanted["properties"]]:
        properties = f"the stored search checks {join_names(checked) or 'no property'}"
        return properties if upgrade is None else f"{properties}, and began before an upgrade: {upgrade}"
    if old["words"] == wanted["words"] and all(old[section] == wanted[section] for section in MODEL_SECTIONS):
        return None
    if upgrade is None and is_before_1_0:
        upgrade = UNLISTED_CORRECTIONS
    return _describe_changed_model(old, wanted, upgrade)


def _describe_other_search(old: dict[str, Any], wanted: dict[str, Any]) -> str | None:
    """Describe a difference in the model's name, its parameters or the options."""
    if old["model"] != wanted["model"]:
        return f"the stored search is of {old['model']}, not of {wanted['model']}"
    if old["parameters"] != wanted["parameters"]:
        return f"the stored search uses {', '.join(f'{name}={value}' for name, value in old['parameters'].items())}"
    options = [f"{name}={value}" for name, value in old["options"].items() if wanted["options"][name] != value]
    return f"the stored search uses {', '.join(options)}" if options else None


def _describe_changed_model(old: dict[str, Any], wanted: dict[str, Any], upgrade: str | None) -> str:
    """Name the parts of the model that differ. The key cannot show whether an edit or the `upgrade` changed them."""
    parts = [str(entry[0]) for section in MODEL_SECTIONS for entry in wanted[section] if entry not in old[section]]
    listed = f": {join_names(parts)}" if parts else ""
    if upgrade is None:
        return f"{wanted['model']} was edited since this search began{listed}"
    difference = f"{wanted['model']} differs from the stored search{listed}"
    return f"{difference}. Unless you edited the model, the cause is an upgrade: {upgrade}"
