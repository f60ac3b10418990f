"""Facts about a check's model instance that reports need, in a form that a worker process can return."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from dataclasses import dataclass

from quorate.analyses.suite.checks import SuiteCheck
from quorate.language.declarations import Node, Party
from quorate.language.loading.finder import find_model
from quorate.language.model import Model, user_classes
from quorate.language.params import Param


@dataclass(frozen=True)
class ModelFacts:
    """A description of a model instance.

    `lineage` identifies the model's class, followed by its base classes. `doc` is the class's
    own docstring, which for a broken variant describes the bug. `nodes` names the first node type, or the parameter
    that sets its size, and `size` is that size. `numbers` has the other sizes and integer parameters.
    """

    name: str
    lineage: tuple[str, ...]
    doc: str
    nodes: str | None
    size: int
    numbers: Mapping[str, int]


def describe_model(check: SuiteCheck, instance: Model) -> ModelFacts:
    """Describe the instance that a check checks."""
    # With injected faults, the instance belongs to a generated subclass.
    model = find_model(check.spec) if check.faults else type(instance)
    sizes = {
        str(declared.n) if isinstance(declared.n, Param) else name: len(getattr(instance, name))
        for name, declared in instance._declared.items()
        if isinstance(declared, Node) and not isinstance(declared, Party)
    }
    numbers = {name: value for name, value in instance._meta.parameter_values.items() if type(value) is int} | sizes
    nodes = next(iter(sizes), None)
    size = 0 if nodes is None else numbers.pop(nodes)
    lineage = tuple(map(_class_identity, user_classes(model)))
    return ModelFacts(model.__name__, lineage, model.__doc__ or "", nodes, size, numbers)


def _class_identity(cls: type) -> str:
    """Identify a class by its file, because a module's name depends on how it was loaded."""
    file = getattr(sys.modules.get(cls.__module__), "__file__", cls.__module__)
    return f"{file}:{cls.__qualname__}"
