"""The parameter values of a stored search, which replace a model's defaults when that search resumes."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from quorate.analyses.disk_search.search_directory import FORMAT_VERSION, METADATA_FILE, read_json
from quorate.language.faults.injection import BUDGET_PARAMS
from quorate.language.model import Model, as_model_instance


def instance_to_resume(model: type[Model], folder: Path, given: Mapping[str, Any]) -> Model:
    """Instantiate a model with the `given` parameters, and with the others as the search in `folder` has them.

    This only selects an instance. The comparison of the resume keys still decides whether the search may continue.
    """
    metadata = read_json(folder / METADATA_FILE)
    if metadata is None or metadata.get("format", 1) > FORMAT_VERSION or metadata["model"] != model.__name__:
        return model(**given) if given else as_model_instance(model)
    restorable = model._meta.settable_parameters().keys() - given.keys() - _injected_budgets(model)
    stored = {name: value for name, value in metadata["parameters"].items() if name in restorable}
    # If two names set the size of one node type, the last one counts.
    return model(**stored, **given)


def _injected_budgets(model: type[Model]) -> set[str]:
    """Return the parameters whose defaults the caller gave as fault budgets."""
    injected = () if model._failing is None else model.fault_actions.values()
    return {name for fault, name in BUDGET_PARAMS.items() if fault in injected}
