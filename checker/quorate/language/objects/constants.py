"""The mutable objects outside the state that a model's code names, such as a module-level set.

After `self.acks = NOBODY`, Python's `self.acks.add(n)` changes that constant. The next step must not see this.
"""

import copy
import operator
from collections.abc import Iterator, Mapping
from types import ModuleType
from typing import Any

from quorate.language.code_analysis.call_graph import model_functions
from quorate.language.code_analysis.containers import contained_values, reachable
from quorate.language.objects.cells import Cell
from quorate.language.objects.constant_sets import copy_constants, copy_of
from quorate.language.objects.sharing import walk_objects
from quorate.language.python_types import class_records
from quorate.language.source.locations import is_library_module
from quorate.language.source.parse_cache import referenced_names
from quorate.language.source.scopes import closure_values
from quorate.language.types.python_classes import field_defaults, fields_of, is_data_object, is_mutable_class


class Constants:
    """The mutable constants of a model instance, each with a shallow copy of its contents."""

    def __init__(self, model: Any) -> None:
        self._saved: list[tuple[Any, Any]] = []
        named = list(_named_objects(model))
        copy_constants(named)
        for item in reachable([*named, *map(copy_of, named)], lambda item: contained_values(_contents(item)) or ()):
            if isinstance(item, list | set | dict) or is_mutable_class(type(item)):
                self._saved.append((item, copy.copy(_contents(item))))

    @property
    def objects(self) -> list[Any]:
        return [item for item, _ in self._saved]

    def restore(self) -> None:
        """Undo any changes to the constants."""
        for item, saved in self._changed():
            _restore(item, saved)

    def restore_stored(self, variables: Mapping[str, Any]) -> list[Cell]:
        """Undo the changes to those constants that a step has stored in `variables`, and return their cells."""
        changed = self._changed()
        stored = {id(item): cell for cell, item in walk_objects(variables)} if changed else {}
        for item, saved in changed:
            if id(item) in stored:
                _restore(item, saved)
        return [stored[id(item)] for item, _ in changed if id(item) in stored]

    def _changed(self) -> list[tuple[Any, Any]]:
        return [(item, saved) for item, saved in self._saved if _has_changed(item, saved)]


def _contents(item: Any) -> Any:
    return fields_of(item) if is_data_object(item) else item


def _restore(item: Any, saved: Any) -> None:
    if is_data_object(item):
        for name, value in saved.items():
            setattr(item, name, value)
    else:
        item.clear()
        (item.extend if isinstance(item, list) else item.update)(saved)


def _has_changed(item: Any, saved: Any) -> bool:
    item = _contents(item)
    if isinstance(item, set) or len(item) != len(saved):
        return bool(item != saved)
    present, earlier = (item.values(), saved.values()) if isinstance(item, dict) else (item, saved)
    return any(map(operator.is_not, present, earlier))


def _named_objects(model: Any) -> Iterator[Any]:
    names: set[str] = set()
    namespaces: list[Any] = [*type(model)._declaring_classes()]
    for function in model_functions(model):
        used = referenced_names(function.__code__)
        names |= used
        values = [function.__globals__[name] for name in used if name in function.__globals__]
        namespaces += (value for value in values if isinstance(value, ModuleType) and not is_library_module(value))
        yield from (*values, *closure_values(function).values())
        yield from (*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values())
    for record in class_records(type(model)):
        namespaces.append(record.python_class)
        yield from field_defaults(record.python_class).values()
    for namespace in namespaces:
        yield from (value for name, value in vars(namespace).items() if name in names)
