"""A step on plain Python objects. Each variable is built on first use, and saved by value when the step ends.

Nothing here decides what an alias means: Python does.
"""

import copy
import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from quorate.language.actions import Action
from quorate.language.collection_arguments import StateDomain
from quorate.language.declarations import Declaration
from quorate.language.objects.builders import Builder, Entries, MapBuilder, builder_for
from quorate.language.objects.cells import immutable_depth
from quorate.language.objects.declared_types import object_type
from quorate.language.objects.sharing import ObjectHistory
from quorate.language.types import UNSET, ModelFault, NetworkType, Type, VersionType
from quorate.language.types.networks import ComparableNetwork


def variable_builders(model: Any) -> dict[str, Builder]:
    """Return the builder of each variable that holds objects."""
    stored = {name: kind for name, kind in model._meta.variables.items() if not isinstance(kind, NetworkType)}
    builders = {name: builder_for(kind, immutable_depth(model, name)) for name, kind in stored.items()}
    return {name: builder for name, builder in builders.items() if builder.has_objects}


class ObjectStep:
    """The objects of a view, which is a model bound to a state. It takes the place of the view's interpreter, and
    leaves scalars, versions and networks to that.

    With `is_lazy`, the entries of a map variable are also built on first use. `history` receives each built object.
    """

    def __init__(self, view: Any, *, is_lazy: bool, history: ObjectHistory | None = None) -> None:
        self._history = history
        self._view = view
        self._base = view._interpreter
        self._builders = self._base.builders
        self._types = self._base.object_types
        self._is_lazy = is_lazy
        self._originals: dict[str, Any] = {}
        self._lazy_maps: dict[str, Entries] = {}
        self.objects: dict[str, Any] = {}
        vars(view)["_interpreter"] = self

    def __getattr__(self, name: str) -> Any:
        return getattr(self._base, name)

    def close(self) -> None:
        """Give the view its own interpreter back."""
        vars(self._view)["_interpreter"] = self._base

    def read(self, view: Any, declared: Declaration) -> Any:
        name = declared.name or ""
        builder = self._builders.get(name)
        if builder is None:
            if name in self._types:
                return self._types[name]
            kind = self._base.meta.variables.get(name)
            if isinstance(kind, NetworkType):
                return _PlainNetwork(kind, lambda: self._base.read(view, declared))
            value = self._base.read(view, declared)
            if kind is not None or not isinstance(value, Type):
                return value
            visible = object_type(value)
            # Whether a version type can allocate depends on the view.
            return visible if isinstance(value, VersionType) else self._types.setdefault(name, visible)
        if name not in self.objects:
            self.objects[name] = self._build(name, builder)
        elif builder.has_collections and not view._frozen:
            builder.adopt(self.objects, name)
        return self.objects[name]

    def _build(self, name: str, builder: Builder) -> Any:
        value = self._originals[name] = self._view._working[name]
        if value is UNSET:
            raise ModelFault("none", f"{name} has no value yet")
        if self._is_lazy and isinstance(builder, MapBuilder):
            built = self._lazy_maps[name] = Entries(builder, value)
            if self._history is not None:
                built.on_build = functools.partial(self._history.note, (name, None))
        else:
            built = builder.build_lazily(value)
        if self._history is not None:
            self._history.note((name,), built)
        return built

    def write(self, view: Any, declared: Declaration, value: Any) -> None:
        if declared.name in self._builders and not view._frozen:
            self.objects[declared.name or ""] = value
        else:
            self._base.write(view, declared, value)

    def visible_type(self, kind: Type) -> Any:
        return object_type(kind)

    def visible_value(self, kind: Type, value: Any) -> Any:
        return builder_for(kind).build(value)

    def arguments(self, action: Action, values: Mapping[str, Any]) -> dict[str, Any]:
        """Return the objects for the arguments of a step."""
        kinds = action.arg_types
        objects = {name: builder_for(kinds[name]).build(value) for name, value in values.items()}
        for name, domain in action.contents.items():
            if isinstance(domain, StateDomain) and kinds[name].is_mutable:
                # The argument is an element of the collection, and not a copy of one.
                collection = getattr(self._view, domain.name)
                for key in domain.keys:
                    collection = collection[objects[key]]
                objects[name] = next((item for item in collection if item == objects[name]), objects[name])
        return objects

    def changes(self) -> dict[str, Any]:
        """Return the values of the variables whose objects have changed. Raise ModelFault for one outside its type."""
        changed = {}
        for name, item in self.objects.items():
            original = self._originals.get(name, UNSET)
            try:
                if name not in self._lazy_maps:
                    value = self._builders[name].save(item, original)
                else:
                    # Comparing with a lazy map would read all its entries.
                    value = item.value() if item is self._lazy_maps[name] else self._builders[name].kind.check(item)
            except ModelFault as fault:
                raise ModelFault(fault.kind, f"when the step ends, {name} does not fit its type: {fault}") from None
            if value is not original:
                changed[name] = value
        return changed


class _PlainNetwork(ComparableNetwork):
    """A network during a step. Sending and reading copy a message, as a real network does."""

    def __init__(self, kind: NetworkType, read: Callable[[], Any]) -> None:
        self._kind = kind
        self._read = read

    def _value(self, message: Any) -> Any:
        return self._kind.union.check(message) if message in self._kind.union else None

    def _objects(self, messages: Iterable[Any]) -> Iterator[Any]:
        return map(builder_for(self._kind.union).build, messages)

    def send(self, message: Any) -> None:
        self._read().send(message)

    def _put_back(self, message: Any) -> None:
        self._read()._put_back(self._kind.union.check(message))

    def discard(self, message: Any) -> None:
        if (value := self._value(message)) is not None:
            self._read().discard(value)

    def clear(self, **ends: Any) -> None:
        self._read().clear(**ends)

    def count(self, message: Any) -> int:
        return int(self._read().count(self._value(message)))

    def of(self, kind: Any) -> Iterator[Any]:
        return self._objects(self._read().of(kind))

    def _ascending(self) -> list[Any]:
        return list(self._objects(self._read()._ascending()))

    def __contains__(self, message: object) -> bool:
        return self._value(message) in self._read()

    def __len__(self) -> int:
        return len(self._read())

    def _current(self) -> Any:
        return self._read()

    def __hash__(self) -> int:
        return hash(self._read())

    def __deepcopy__(self, memo: Any) -> _PlainNetwork:
        snapshot = copy.deepcopy(self._read())
        return _PlainNetwork(self._kind, lambda: snapshot)

    def __repr__(self) -> str:
        return repr(self._read())
