"""The trial of an edit: a copy of a model in which one declaration is replaced."""

from __future__ import annotations

import copy

from quorate.compiler.build import ModelBuild
from quorate.language.declarations import Declaration, Resolver
from quorate.language.late_messages import resolve_late_bound
from quorate.language.types import Type


class _ReplacingResolver(Resolver):
    def __init__(self, original: Resolver, old: Declaration, new: Declaration) -> None:
        super().__init__(original.values, original.growth)
        self.old = old
        self.new = new

    def type(self, declaration: Declaration) -> Type:
        return super().type(self.new if declaration is self.old else declaration)


def edited_build(build: ModelBuild, declaration: Declaration, **attributes: object) -> ModelBuild:
    """Return the build of a model in which `declaration` has other attributes."""
    edited = copy.copy(declaration)
    vars(edited).update(attributes)
    model = copy.copy(build.model)
    model._resolve_declarations(_ReplacingResolver(model._resolver, declaration, edited))
    # The bound `late=` is read from the declaration, and not from its type.
    vars(model)["_declared"] = {name: edited if old is declaration else old for name, old in model._declared.items()}
    model._meta.late_bound = resolve_late_bound(model)
    return ModelBuild(model, build.cache_dir)
