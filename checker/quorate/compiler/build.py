"""`Build`: a model and what is made of it, for all that is asked about it in one go."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Self, TypeVar

from quorate.compiler import ir
from quorate.compiler.compile import Compilation
from quorate.host.cache import default_cache_dir
from quorate.language.model import Model, instance
from quorate.language.properties.base import Property

T = TypeVar("T")


class Build:
    """A model at its parameter values, and what is made of it: each thing once, when it is first asked for.

    Whoever asks several questions makes one and hands it on. It is good for as long as the class stays as it is, so no
    build outlives the call that made it. While it is open as a context it keeps a search that found all states.
    """

    def __init__(self, model: Model | type[Model], cache_dir: Path | None = None) -> None:
        """What is kept for later calls lies in `cache_dir`, by default in the user's cache folder."""
        self.model, self.cache_dir = instance(model), cache_dir or default_cache_dir()
        self._compilation = Compilation(self.model)
        self._made: dict[tuple[Hashable, ...], Any] = {}
        self._others = {_point(self.model): self}
        self._closing: ExitStack | None = None
        self.space: Any = None
        """The search that found all states, a `quorate.search.exploration.Exploration`; None if none is kept."""

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """A spawned process compiles the model again: see `quorate.host.pickler`."""
        return (self.model, self.cache_dir), {}

    def __enter__(self) -> Self:
        self._closing = ExitStack()
        return self

    def __exit__(self, *_: object) -> None:
        assert self._closing is not None
        self._closing.close()
        self._closing = self.space = None

    def keep(self, space: Any, close: Callable[[], None]) -> bool:
        """Keep a search that found all states, and `close` it at the end. False if nothing is kept here."""
        if self._closing is None:
            return False
        self.space = space
        self._closing.callback(close)
        return True

    def system(self, chosen: Sequence[Property] | None = None) -> ir.System:
        """The IR with all properties of the model, or only the chosen ones. Raises LoadError as `Compilation` does."""
        return self._compilation.system(chosen)

    def once(self, make: Callable[..., T], *arguments: Hashable) -> T:
        """What `make(self, *arguments)` gives. It is called the first time."""
        key = (make, *arguments)
        if key not in self._made:
            self._made[key] = make(self, *arguments)
        made: T = self._made[key]
        return made

    def at(self, values: Mapping[str, Any]) -> Build:
        """The build of the model with other values of some parameters. Raises ParameterError or LoadError for those at
        which it is no model."""
        model = type(self.model)(**(dict(self.model.parameters_in_use) | dict(values)))
        other = self._others.get(_point(model))
        if other is None:
            other = self._others[_point(model)] = Build(model, self.cache_dir)
            other._others = self._others
        return other


def _point(model: Model) -> tuple[tuple[str, Any], ...]:
    return tuple(model.parameter_values.items())


def build_of(model: Model | type[Model] | Build, cache_dir: Path | None) -> Build:
    """The build that a question is about: the one it is given, or a new one."""
    return model if isinstance(model, Build) else Build(model, cache_dir)
