"""The fingerprints of baseline versions 6 and 7, which are computed only to compare with such a baseline."""

from __future__ import annotations

import ast
from types import FunctionType
from typing import Self

from quorate.analyses.compatibility.explicit_copies import released_form
from quorate.analyses.compatibility.raft_paper import without_history_subclass
from quorate.analyses.suite.definitions.meaning import ModelSource
from quorate.analyses.suite.definitions.steps import StepSource
from quorate.language.model import Model


class ReleasedSource(ModelSource):
    """The source of a model, with the code of the shipped models as earlier releases had it."""

    @classmethod
    def shared(cls, model: Model) -> Self:
        return super().shared(without_history_subclass(model))

    def definition(self, function: FunctionType) -> ast.FunctionDef | None:
        tree = super().definition(function)
        return None if tree is None else released_form(function, tree, type(self.model))


class Version7Source(ReleasedSource, StepSource):
    """The source of a model, as Quorate 1.3.0 to 1.6.0 fingerprinted it."""

    covers_whole_enums = True
