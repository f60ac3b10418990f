"""Finding models: by shipped name, by file, by dotted path."""

from __future__ import annotations

import functools
import importlib
import importlib.util
import os
import sys
from collections.abc import Callable
from pathlib import Path
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any

from quorate.data.errors import DeclarationError, Diagnostic, LoadError, ParameterError, Span, UsageError, nearest
from quorate.data.lenient_parsing import plain_letter
from quorate.host.files import portable
from quorate.host.input import STANDARD, called, content_of
from quorate.language.declaration_hints import declaration_error, name_cure
from quorate.language.loading.importer import Imports, load_file

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

    from quorate.language.model import Model
    from quorate.language.properties.base import Property

GROUP = "quorate.models"
"""The entry point group that names models: `my-protocol = "my_package.my_module:MyProtocol"`."""


def find_model(spec: str) -> type[Model]:
    """The model that `spec` means: a shipped name (`raft`), a variant of it (`raft:Careless`), a file (`my_raft.py`, or
    `my_raft`), a package by path (`./my_raft`), a class in either (`my_raft.py:Raft`), or a dotted path
    (`pkg.mod:Raft`, `pkg.mod.Raft`, `pkg.mod`).

    Raises LoadError if there is none, or several to choose from, or its module does not load.
    """
    place, name = split_spec(spec)
    if not place.strip():
        raise LoadError("no model is named", hint="`quorate examples` lists those that there are")
    file = file_meant(place)
    if file is not None:
        return _choose(_load_file(file), name, str(file))
    shipped = _entry_points()
    if place in shipped:
        with Imports():
            return _installed(shipped[place], name)
    if Path(spec).is_file():
        raise LoadError(f"{spec} is no Python file", hint="a model stands in a file that ends in .py")
    if "." in place or name:
        # the current folder comes first, as for `python -m`
        with Imports(""):
            found = _find_dotted(place, name)
        if found is not None:
            return found
    near = nearest(place, [*shipped, *(file.stem for file in Path().glob("*.py"))])
    raise LoadError(f"there is no model {spec!r}", hint=near or "`quorate examples` lists the models")


def find_models(spec: str) -> list[type[Model]]:
    """All models that `spec` means, in source order: of a file or name all, its variants too; of a class that one.

    Raises LoadError as `find_model` does, but not for several.
    """
    place, name = split_spec(spec)
    file = file_meant(place)
    if file is not None and not name:
        module = _load_file(file)
        return _models_in(module) or [_choose(module, name, str(file))]
    model = find_model(spec)
    return [model] if name else [model, *variants(model)]


def find_invariant(place: str, name: str) -> Property:
    """The invariant of that name in a file (`my_lemmas.py`) or a module (`pkg.mod`).

    Raises LoadError if there is no such module or it does not load, ParameterError if it has no such invariant.
    """
    from quorate.language.properties.base import Property

    module = find_module(place)
    found = getattr(module, name, None)
    if isinstance(found, Property) and found.kind == "invariant":
        return found
    names = [key for key, one in vars(module).items() if isinstance(one, Property) and one.kind == "invariant"]
    listing = f"its invariants are {', '.join(names)}" if names else "it has none"
    raise ParameterError(f"{place} has no invariant {name}", hint=nearest(name, names) or listing)


def find_function(spec: str) -> Callable[..., Any]:
    """The function that `FILE.py:NAME` or `pkg.mod:NAME` means.

    Raises LoadError if there is no such module or it does not load, ParameterError if it has no such function.
    """
    place, name = split_spec(spec)
    if not name:
        raise ParameterError(f"{spec} names no function", hint="write FILE.py:NAME, or pkg.mod:NAME")
    module = find_module(place)
    found = getattr(module, name, None)
    if isinstance(found, FunctionType):
        return found
    names = [key for key, one in vars(module).items() if isinstance(one, FunctionType)]
    raise ParameterError(f"{place} has no function {name}", hint=nearest(name, names) or "it is written with def")


def find_module(place: str) -> ModuleType:
    """The module in a file or of a dotted path. Raises LoadError."""
    file = file_meant(place)
    if file is not None:
        return _load_file(file)
    with Imports(""):
        if not all(part.isidentifier() for part in place.split(".")) or not _exists(place):
            raise LoadError(f"there is no module {place}", hint="name it as pkg.mod:name or file.py:name")
        return _import(place)


def split_spec(spec: str) -> tuple[str, str]:
    """Where a model stands, and the name of the class there: `("my_raft.py", "Raft")`; the name may be empty."""
    place, colon, name = spec.rpartition(":")
    return (place, name) if colon and name.isidentifier() else (spec, "")


def names_a_model(spec: str) -> bool:
    """True if a text is a shipped name, or names a Python file."""
    place, _ = split_spec(spec)
    file = file_meant(place)
    return place in _entry_points() if file is None else file.suffix == ".py"


def shipped_names() -> tuple[str, ...]:
    """The names of the installed models, sorted."""
    return tuple(sorted(_entry_points()))


def shipped_place(name: str) -> tuple[str, str] | None:
    """The module and the class that an installed model stands in."""
    entry = _entry_points().get(name)
    return None if entry is None else (entry.module, entry.attr or "")


def shipped_models() -> list[tuple[str, type[Model]]]:
    """The installed models by name. Raises LoadError if one does not load."""
    with Imports():
        return [(name, _installed(entry)) for name, entry in sorted(_entry_points().items())]


def variants(model: type[Model]) -> list[type[Model]]:
    """The broken variants of a model: subclasses that say what is expected of them, in its module, in source order,
    then in the packages around it, among the names that their `__init__.py` brings together.

    A subclass of a subclass that is a model of its own is a variant of that one.
    """
    parts = model.__module__.split(".")
    around = [".".join(parts[:length]) for length in range(len(parts) - 1, 0, -1)]
    found = _models_in(sys.modules[model.__module__]) if model.__module__ in sys.modules else []
    for package in filter(sys.modules.__contains__, around):
        found += [c for c in vars(sys.modules[package]).values() if isinstance(c, type) and issubclass(c, model)]
    return [c for c in dict.fromkeys(found) if c is not model and issubclass(c, model) and _varied_by(c) is model]


def _varied_by(variant: type[Model]) -> type[Model] | None:
    """The model that a class varies: the first of its bases that is no variant itself; None if it is none either."""
    from quorate.language.model import Model

    if variant.expected is None:
        return None
    return next(base for base in variant.__mro__ if issubclass(base, Model) and base.expected is None)


# -- names


def _installed(entry: EntryPoint, name: str = "") -> type[Model]:
    """The model of an entry point, or the class of that name beside it."""
    return _choose(_import(entry.module), name or entry.attr or "", entry.name)


@functools.cache
def _entry_points() -> dict[str, EntryPoint]:
    # slow to import, and not needed for a model in a file
    from importlib.metadata import entry_points

    found: dict[str, EntryPoint] = {}
    for entry in entry_points(group=GROUP):
        found.setdefault(entry.name, entry)
    return found


def file_meant(place: str) -> Path | None:
    """The file that a place names, if it names one: `my_raft` is `my_raft.py` if that is there, and no shipped name."""
    if place.endswith(".py") or "/" in portable(place) or place == str(STANDARD):
        path = called(Path(place))
        return path / "__init__.py" if os.path.isfile(path / "__init__.py") else path  # noqa: PTH113
    return None if place in _entry_points() else local_module(place)


def local_module(name: str) -> Path | None:
    """Return `NAME.py` or `NAME/__init__.py` if the current folder has it."""
    files = (called(Path(f"{name}.py")), called(Path(name, "__init__.py")))
    # unlike Path.is_file, this accepts a name that is too long for a file
    return next((file for file in files if os.path.isfile(file)), None)  # noqa: PTH113


def _find_dotted(place: str, name: str) -> type[Model] | None:
    """The model at a dotted path, or None if not even the first part of the path is a module."""
    parts = place.split(".")
    if not all(part.isidentifier() for part in parts) or not _exists(parts[0]):
        return None
    if _exists(place):
        return _choose(_import(place), name, place)
    parent, _, last = place.rpartition(".")
    if parent and not name and _exists(parent):
        return _choose(_import(parent), last, parent)
    raise LoadError(f"there is no module {place}", hint="a dotted path is pkg.mod:Class or pkg.mod.Class")


def _exists(module: str) -> bool:
    try:
        return importlib.util.find_spec(module) is not None
    except ModuleNotFoundError:
        return False
    except Exception as error:
        # finding a submodule imports its package, which runs its code
        raise _failure(error, module) from error


# -- modules to models


def _models_in(module: ModuleType) -> list[type[Model]]:
    """List the models that a module defines, in source order; for a package without any, those it re-exports."""
    visible = _visible_models(module)
    own = [model for model in visible if model.__module__ == module.__name__]
    return own or [model for model in visible if _is_inside(sys.modules.get(model.__module__), module)]


def _visible_models(module: ModuleType) -> list[type[Model]]:
    """List the models that a module defines or imports."""
    from quorate.language.model import Model

    return [
        value
        for key, value in vars(module).items()
        if isinstance(value, type) and issubclass(value, Model) and value is not Model and value.__name__ == key
    ]


def _is_inside(module: ModuleType | None, package: ModuleType) -> bool:
    """Return True if `package` is a package and the file of `module` is in its folder."""
    inner, outer = getattr(module, "__file__", None), Path(getattr(package, "__file__", None) or "")
    return inner is not None and outer.name == "__init__.py" and outer.resolve().parent in Path(inner).resolve().parents


def _choose(module: ModuleType, name: str, place: str) -> type[Model]:
    """The model of that name in a module; without a name the only one that is no variant."""
    from quorate.language.model import Model

    own = _models_in(module)
    if name:
        chosen = getattr(module, name, None)
        if isinstance(chosen, type) and issubclass(chosen, Model) and chosen is not Model:
            return chosen
        names = [model.__name__ for model in _visible_models(module)]
        listing = f"its models are {', '.join(names)}" if names else "it defines no model"
        raise LoadError(f"{place} has no model {name}", hint=nearest(name, names) or listing)
    mains = [model for model in own if model.expected is None] or own
    if len(mains) > 1:
        # a module with a model that is installed by name means that model
        named = [entry.attr for entry in _entry_points().values() if entry.module == module.__name__]
        mains = [model for model in mains if [model.__name__] == named] or mains
    if len(mains) == 1:
        return mains[0]
    if not mains:
        raise LoadError(f"{place} defines no model", hint=_nearly_a_model(module))
    raise LoadError(
        f"{place} has several models: {', '.join(model.__name__ for model in mains)}",
        hint=f"name one: {place}:{mains[0].__name__}",
    )


def _nearly_a_model(module: ModuleType) -> str:
    """How a file gets a model: perhaps one class has all but its base."""
    from quorate.language.actions import ActionDeclaration

    classes = [
        value for value in vars(module).values() if isinstance(value, type) and value.__module__ == module.__name__
    ]
    steps = [one for one in classes if any(isinstance(value, ActionDeclaration) for value in vars(one).values())]
    return f"write class {steps[0].__name__ if steps else 'MyProtocol'}(Model), with Model from quorate"


# -- loading


def _import(module: str) -> ModuleType:
    try:
        return importlib.import_module(module)
    except (Exception, SystemExit) as error:
        raise _failure(error, module) from error


def _load_file(path: Path) -> ModuleType:
    """The module that a file is, outside any package. Raises LoadError."""
    _refuse_unreadable(path)
    try:
        return load_file(path)
    except (Exception, SystemExit) as error:
        raise _failure(error, str(path)) from error


def _refuse_unreadable(path: Path) -> None:
    try:
        content_of(path)
    except UsageError as error:
        folder, hint = path.parent, error.hint
        if path.is_dir():
            hint = "name the file in it that holds the model"
        elif folder.is_dir() and not path.exists():
            hint = nearest(path.name, [entry.name for entry in folder.glob("*.py")])
        raise LoadError(error.message, hint=hint) from None


# -- failures while loading


def _failure(error: BaseException, what: str) -> LoadError:
    """What went wrong while a module ran, with the place in the user's text that it came from."""
    if isinstance(error, LoadError):
        return error
    if isinstance(error, SyntaxError) and error.filename:
        line, start = error.lineno or 1, max(0, (error.offset or 1) - 1)
        # Python says 0 for an end that it does not know
        end = error.end_offset - 1 if error.end_offset and error.end_lineno == line else start + 1
        # it counts letters here, and a span has bytes
        written = (error.text or "").rstrip("\n")
        column, end_column = (len(written[:number].encode()) for number in (start, max(end, start + 1)))
        span = Span(error.filename, line, column, line, max(end_column, column + 1))
        cure = plain_letter(written[start : start + 1]) or _saved(error.msg)
        diagnostic = Diagnostic("Q001", f"Python cannot read this: {error.msg}", span, cure)
    elif isinstance(error, SyntaxError | ValueError) and _is_unreadable(error):
        return LoadError(f"{what} is not Python source: {error}", hint=_saved(str(error)))
    elif isinstance(error, MemoryError | RecursionError) and _place_of(error) is None:
        return LoadError(f"{what} is nested too deeply for Python", hint="give the parts of long expressions names")
    else:
        text = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
        diagnostic = Diagnostic("Q002", text, _place_of(error), _cure(error))
        mistake = error if isinstance(error, DeclarationError) else declaration_error(error)
        if mistake is not None:
            diagnostic = Diagnostic(mistake.code, str(mistake), _place_of(error), mistake.hint)
    return LoadError(f"{what} does not load", diagnostics=(diagnostic,))


def _saved(reason: str) -> str | None:
    """How a file is to be saved that Python cannot read for its encoding."""
    is_encoding = "codec can't decode" in reason or "null byte" in reason
    return "save it as UTF-8; a model is a text file of Python" if is_encoding else None


def _is_unreadable(error: BaseException) -> bool:
    """True if Python gave up before it had any line to point to: null bytes, a wrong encoding."""
    return isinstance(error, UnicodeDecodeError | SyntaxError) or "null bytes" in str(error)


def _place_of(error: BaseException) -> Span | None:
    """The innermost stretch of text outside Quorate and the import system that the exception passed through."""
    import traceback

    own = str(Path(__file__).parents[2])
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        if not frame.filename.startswith((own, "<")) and frame.lineno is not None:
            start = frame.colno or 0
            end_line = frame.end_lineno or frame.lineno
            return Span(frame.filename, frame.lineno, start, end_line, frame.end_colno or start + 1)
    return None


def _cure(error: BaseException) -> str | None:
    hint = getattr(error, "hint", None)
    if isinstance(hint, str):
        return hint
    if isinstance(error, NameError):
        return name_cure(error)
    if isinstance(error, ModuleNotFoundError):
        return f"install the package that has {error.name}, or put {error.name}.py beside the model"
    if isinstance(error, ImportError) and "relative import" in str(error):
        return "a folder is a package if it has a file __init__.py; or import its neighbours by their plain names"
    if isinstance(error, SystemExit):
        return 'keep what only a script does under `if __name__ == "__main__":`'
    return None
