"""Facts about a check's model instance that reports need, in a form that a worker process can return."""

import sys
from collections.abc import Mapping
from dataclasses import dataclass, field

from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import ParameterValue
from quorate.analyses.suite.definitions.observers import only_observes
from quorate.language.declarations import Declaration
from quorate.language.loading.finder import find_model
from quorate.language.model import Model, user_classes
from quorate.language.node_declarations import Node, Party
from quorate.language.params import Param, constant_to_data


@dataclass(frozen=True)
class ModelFacts:
    """A description of a model instance."""

    name: str
    lineage: tuple[str, ...]
    """The identities of the model's class and its base classes."""
    observed: tuple[str, ...]
    """The base classes whose steps are shown to be the same as the model's."""
    doc: str
    """The class's own docstring, which for a broken variant describes the bug."""
    nodes: str | None
    """The parameter that sets the size of the first node type."""
    values: Mapping[str, ParameterValue]
    """The value of every parameter, including node counts and fault budgets."""
    defaults: Mapping[str, ParameterValue]
    """The default of every Boolean and enum parameter."""
    variable_names: tuple[str, ...]
    boolean_docs: Mapping[str, str] = field(default_factory=dict)
    """The `doc` of each Boolean parameter that has one."""
    choice_counts: Mapping[str, int] = field(default_factory=dict)
    """The number of values of each Boolean and enum parameter."""
    node_sizes: Mapping[str, str] = field(default_factory=dict)
    """The parameter, or the expression, that gives the size of each node type."""
    fault_budgets: tuple[str, ...] = ()
    """The parameters that the check's faults have added."""


def describe_model(check: SuiteCheck, instance: Model) -> ModelFacts:
    """Describe the instance on which a check runs."""
    # With injected faults, the instance belongs to a generated subclass.
    model = find_model(check.spec) if check.faults else type(instance)
    classes = user_classes(model)
    parameters = {**instance._meta.parameters(), **instance._meta.literal_counts()}
    values = {name: param.resolve(instance._meta.parameters_in_use) for name, param in parameters.items()}
    options = {name: param for name, param in parameters.items() if param.choices is not None}
    declared = instance._declarations(Declaration)
    nodes = {name: node for name, node in declared.items() if isinstance(node, Node) and not isinstance(node, Party)}
    sizes = [node.n for node in nodes.values()]
    return ModelFacts(
        name=model.__name__,
        lineage=tuple(map(_class_identity, classes)),
        observed=tuple(
            _class_identity(base) for base in classes[1:] if issubclass(base, Model) and only_observes(model, base)
        ),
        doc=model.__doc__ or "",
        nodes=str(sizes[0]) if sizes and isinstance(sizes[0], Param) else None,
        values={name: constant_to_data(value) for name, value in (values | instance._meta.given_options).items()},
        defaults={name: constant_to_data(param.default) for name, param in options.items()},
        variable_names=tuple(name for name, declaration in declared.items() if declaration.is_variable),
        boolean_docs={name: param.doc for name, param in options.items() if type(param.default) is bool and param.doc},
        choice_counts={name: len(param.choices or ()) for name, param in options.items()},
        node_sizes={name: str(node.n) for name, node in nodes.items()},
        fault_budgets=tuple(name for name in values if hasattr(type(instance), name) and not hasattr(model, name)),
    )


def _class_identity(cls: type) -> str:
    """Identify a class by its file, because a module's name depends on how it was loaded."""
    file = getattr(sys.modules.get(cls.__module__), "__file__", cls.__module__)
    return f"{file}:{cls.__qualname__}"
