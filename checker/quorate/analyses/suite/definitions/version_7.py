"""The fingerprints of baseline versions 6 and 7, which are computed only to compare with such a baseline."""

import ast
import functools
from types import FunctionType
from typing import Any, Self

from quorate.analyses.compatibility.explicit_copies import released_form
from quorate.analyses.suite.definitions.meaning import ModelSource
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.language.model import Model

_OMITTED_MODULE = "quorate_models.raft_paper.history"
"""The module of a class that only records history, and that Quorate 1.6.0 left out of its fingerprints."""


class ReleasedSource(ModelSource):
    """The source of a model, with the code of the shipped models as earlier releases had it."""

    @classmethod
    def shared(cls, model: Model) -> Self:
        model_class: type = type(model)
        rebased = model_class if model._keeps_history else _without_omitted_class(model_class)
        return super().shared(model if rebased is model_class else rebased(**model._meta.parameters_in_use))

    def definition(self, function: FunctionType) -> ast.FunctionDef | None:
        tree = super().definition(function)
        return None if tree is None else released_form(function, tree, type(self.model))


class Version7Source(ReleasedSource, StepSource):
    """The source of a model, as Quorate 1.3.0 to 1.6.0 fingerprinted it."""

    covers_whole_enums = True
    covers_compared_values = False


@functools.lru_cache(maxsize=64)
def _without_omitted_class(cls: type) -> Any:
    if all(base.__module__ != _OMITTED_MODULE for base in cls.__mro__):
        return cls
    # A class that Quorate derives from the omitted one has the same module.
    if cls.__module__ == _OMITTED_MODULE != cls.__bases__[0].__module__:
        return cls.__bases__[0]
    members = {name: member for name, member in vars(cls).items() if name != "_class_with_history"}
    return type(cls.__name__, tuple(map(_without_omitted_class, cls.__bases__)), members)
