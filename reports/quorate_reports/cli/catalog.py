"""The installed models, by family and with their kind, as `quorate examples` and the protocol index list them."""

import functools
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib.resources import files
from typing import TYPE_CHECKING, Any

from quorate.data.errors import QuorateError
from quorate.language.loading.finder import find_model, installed_model_names

if TYPE_CHECKING:
    from quorate.language.model import Model

MAX_RECOMMENDED = 4
"""The number of models that the short list shows for one family."""


@dataclass(frozen=True)
class ShippedModel:
    """A shipped model's name, with its class or the error that prevented loading it."""

    name: str
    model: type[Model] | None
    error: str | None = None

    @property
    def idea(self) -> str:
        """The family under which the model's author lists it, or ""."""
        # `idea` could also be one of the model's state variables.
        idea: object = getattr(self.model, "idea", "")
        return idea if isinstance(idea, str) else ""

    @property
    def kind(self) -> str | None:
        """Either "specification" or "illustration", or None for a model of another package."""
        return model_kinds().get(self.name)

    @property
    def job(self) -> str | None:
        """When to pick the model, or None if the catalog does not recommend it."""
        jobs: Mapping[str, str] = _catalog()["jobs"]
        return jobs.get(self.name)


@functools.cache
def _catalog() -> Mapping[str, Any]:
    return tomllib.loads(files("quorate_models").joinpath("catalog.toml").read_text(encoding="utf-8"))


def model_kinds() -> Mapping[str, str]:
    """Return the kind of each model that comes with Quorate, in the order in which lists show the models."""
    return dict(_catalog()["kinds"])


def needs_covering(name: str) -> bool:
    """Return True if only the covering search finishes on a shipped protocol, given by its name or its module."""
    protocol = name.removeprefix("quorate_models.").partition(".")[0].partition(":")[0]
    return protocol.replace("_", "-") in _catalog()["needs_covering"]


def load_shipped_models() -> tuple[ShippedModel, ...]:
    models = []
    for name in installed_model_names():
        try:
            models.append(ShippedModel(name, find_model(name)))
        except QuorateError as error:
            models.append(ShippedModel(name, None, error.message))
    return tuple(models)


def group_by_family(models: Sequence[ShippedModel]) -> dict[str, list[ShippedModel]]:
    """Group models in the catalog's order, so that each family leads with the model to start from.

    The models of other packages follow by name, and those without a family come last.
    """
    position = {name: index for index, name in enumerate(model_kinds())}
    families: dict[str, list[ShippedModel]] = {}
    for item in sorted(models, key=lambda item: (not item.idea, position.get(item.name, len(position)), item.name)):
        families.setdefault(item.idea, []).append(item)
    return families


def recommended_models(family: Sequence[ShippedModel]) -> list[ShippedModel]:
    """Return the models of a family that the short list shows: those with a job, then those of other packages."""
    return [item for item in family if item.job is not None or item.kind is None][:MAX_RECOMMENDED]


def starting_points(models: Sequence[ShippedModel]) -> set[str]:
    """Return the name of the model to start from in each of Quorate's own families."""
    return {family[0].name for idea, family in group_by_family(models).items() if idea and family[0].kind}
