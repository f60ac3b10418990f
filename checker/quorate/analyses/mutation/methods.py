"""The source of a model's user-written methods, which mutants and repairs edit."""

import ast
import inspect
from collections.abc import Container, Iterable, Iterator
from pathlib import Path
from types import FunctionType

from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import LoadError
from quorate.language.code_analysis.call_graph import is_library_function
from quorate.language.code_analysis.members import member_functions
from quorate.language.model import Model, user_classes
from quorate.language.python_types import data_members
from quorate.language.transform.generated_functions import as_written, generated_tree


def find_methods(model: type[Model], names: Container[str]) -> Iterator[tuple[type, str, SourceFunction]]:
    """Yield the class, name and source of each user-written definition of the named methods, in MRO order. Overridden
    definitions are included, but generated ones, such as faults, timers and the steps of a process, are not."""
    sources = SourceCache()
    for owner in user_classes(model):
        for name, member in vars(owner).items():
            if name not in names or name.startswith("__"):
                continue
            # Unwrap an action or transaction, a property, or a cached property.
            function = next((getattr(member, key) for key in ("body", "fget", "func") if hasattr(member, key)), member)
            function = function if isinstance(function, FunctionType) else inspect.unwrap(function)
            if isinstance(function, FunctionType) and generated_tree(as_written(function)) is None:
                try:
                    source = sources.function(as_written(function))
                except LoadError:
                    continue
                if not source.path.startswith("<") or source.path.startswith("<ipython"):
                    yield owner, name, source


def find_data_methods(model: type[Model], names: Iterable[str]) -> Iterator[SourceFunction]:
    """Yield the source of the named methods and properties of the dataclasses and named tuples in a model's types."""
    members = (member for name in sorted(names) for member in data_members(model, name))
    for function in dict.fromkeys(function for member in members for function in member_functions(member)):
        if not is_library_function(function) and Path(function.__code__.co_filename).is_file():
            yield SourceCache().function(function)


def mentions_name(tree: ast.AST, name: str) -> bool:
    return any(isinstance(node, ast.Name) and node.id == name for node in ast.walk(tree))
