"""Loading of a shipped model, or of a subclass of one, as an earlier release shipped it.

Stored searches and baselines identify a model by its code, so after an upgrade they need the earlier *text*, or source.
A package of models keeps the modules that have changed since a release in `earlier_texts/RELEASE/`, under their import
paths. Any other module is read from the folder of the next release that has it, or else from the current package.

A class is bound to its bases and helpers when its definition runs, so the current class cannot be converted. Instead,
its definition runs again while the earlier files stand in for the current modules (`_with_modules_swapped`). For a
class in a module, that is a fresh import. For one in the running script, it is `_rerun_definitions`.
"""

import ast
import contextlib
import functools
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate.data.errors import QuorateError
from quorate.language.code_analysis.members import method_function
from quorate.language.faults.injection import BUDGET_PARAMS, with_faults
from quorate.language.loading.finder import find_module, installed_model_location, installed_model_names
from quorate.language.loading.importer import QUORATE_PACKAGES, is_user_file
from quorate.language.model import Model, user_classes
from quorate.language.params import constant_to_data
from quorate.language.source.parse_cache import compile_source, parse_file

TEXTS_FOLDER = "earlier_texts"
SHARED_PACKAGES = ("quorate", "quorate_invariants")
"""The packages from which a shipped model gets members."""


def earlier_models(model: type[Model]) -> tuple[type[Model], ...]:
    """Return the model as loaded with each earlier text that fits it, newest first. `_earlier_text` names the text."""
    cls: type = model
    return () if model._earlier_text else _load_earlier_models(cls)


@functools.lru_cache(maxsize=8)
def _load_earlier_models(model: type[Model]) -> tuple[type[Model], ...]:
    # Quorate's generated subclasses, such as that with faults, have the name of the class that the user wrote.
    declared = next((cls for cls in model.__mro__ if _exporters(cls)), Model)
    if declared.__qualname__ != model.__qualname__:
        return ()
    models = []
    files: dict[str, Path] = {}
    for folder in _release_folders(model):
        # The releases go from newest to oldest, so each inherits the files that it lacks from the later ones.
        files |= {_module_name(file.relative_to(folder)): file for file in folder.rglob("*.py")}
        if files.keys().isdisjoint(sys.modules):
            continue  # No changed module is in use.
        label = f"{_shipped_name(model)} as Quorate {folder.name} shipped it"
        for module in _exporters(declared):
            target = module.__name__ if is_shipped(declared) else str(module.__file__)
            # A text does not fit if the module fails to load with it, or then lacks the class.
            with contextlib.suppress(QuorateError, KeyError), _with_modules_swapped(files, model):
                is_script = module.__name__ == "__main__"
                namespace = _rerun_definitions(module) if is_script else vars(find_module(target))
                earlier = _with_faults_of(model, declared, namespace[declared.__name__])
                earlier._earlier_text = label
                models.append(earlier)
    return tuple(models)


def kept_parameters(model: Model, earlier: type[Model]) -> dict[str, Any]:
    """Return the parameter values of a model, without the defaults of those that its `earlier` class lacks."""
    settable = earlier._meta.settable_parameters()
    defaults = {name: constant_to_data(param.default) for name, param in model._meta.parameters().items()}
    values = model._meta.parameter_values
    return {name: value for name, value in values.items() if name in settable or value != defaults.get(name)}


def is_shipped(cls: type) -> bool:
    """Return True for a class of a package that keeps its earlier texts."""
    return bool(_texts_folders(cls))


def members_by_origin(model: type[Model], *, shipped: bool) -> list[tuple[str, Any]]:
    """Return the members of a model's classes that are shipped, or else those that the user has defined or patched."""
    members = []
    for cls in user_classes(model):
        package = cls.__module__.partition(".")[0]
        for name, member in vars(cls).items():
            origin = str((method_function(member) or cls).__module__)
            is_patched = origin.partition(".")[0] not in (package, *SHARED_PACKAGES)
            if (is_shipped(cls) and not is_patched) == shipped:
                members.append((name, member))
    return members


def _texts_folders(cls: type) -> list[Path]:
    package = sys.modules.get(cls.__module__.partition(".")[0])
    return [folder for entry in getattr(package, "__path__", ()) if (folder := Path(entry, TEXTS_FOLDER)).is_dir()]


def _release_folders(model: type[Model]) -> list[Path]:
    folders = {folder for cls in user_classes(model) for texts in _texts_folders(cls) for folder in texts.glob("*.*.*")}
    return sorted(folders, key=lambda folder: list(map(int, folder.name.split("."))), reverse=True)


def _module_name(file: Path) -> str:
    return ".".join(file.with_suffix("").parts).removesuffix(".__init__")


def _exporters(cls: type) -> list[ModuleType]:
    """Return the modules that have a class under its name. Its package is first, because the class may have moved."""
    names = (cls.__module__.rpartition(".")[0], cls.__module__) if is_shipped(cls) else (cls.__module__,)
    return [sys.modules[name] for name in names if getattr(sys.modules.get(name), cls.__qualname__, None) is cls]


def _shipped_name(model: type[Model]) -> str:
    names = {installed_model_location(name): name for name in installed_model_names()}
    places = [(module.__name__, cls.__name__) for cls in user_classes(model) for module in _exporters(cls)]
    return next((names[place] for place in places if place in names), model.__name__)


def _rerun_definitions(script: ModuleType) -> dict[str, Any]:
    """Return a copy of a script's globals, in which its imports, functions and classes have been defined again.

    Its classes then derive from the earlier text. Importing the script would also repeat its effects, including the
    check that is running. Its other globals keep their present values.
    """
    file = str(script.__file__)
    namespace = dict(vars(script))
    definitions = list(filter(_is_definition, parse_file(file).tree.body))
    try:
        exec(compile_source(ast.Module(definitions, []), file), namespace)
    except ImportError, AttributeError:
        # The script uses a name that the earlier text lacks.
        return {}
    return namespace


def _is_definition(statement: ast.stmt) -> bool:
    match statement:
        case ast.Assign(value=ast.Attribute(value=ast.Name())):
            # An alias, such as `Role = RaftPaper.Role`, would otherwise still refer to the current text.
            return True
    return isinstance(statement, ast.Import | ast.ImportFrom | ast.FunctionDef | ast.ClassDef)


def _with_faults_of(model: type[Model], declared: Any, earlier: type[Model]) -> type[Model]:
    """Inject the faults into `earlier` that `model` adds to its `declared` class."""
    budgets = {}
    for fault in model.fault_actions.values():
        if fault in BUDGET_PARAMS and fault not in declared.fault_actions.values():
            name = f"{fault}({model._failing})" if fault in ("crash", "partition") else fault
            budgets[name] = model._meta.parameters()[BUDGET_PARAMS[fault]].default
    return with_faults(earlier, **budgets)


@contextlib.contextmanager
def _with_modules_swapped(files: Mapping[str, Path], model: type[Model]) -> Iterator[None]:
    """Make imports load the shipped and the user's modules anew, from `files` where it has them.

    Python would reuse a module in `sys.modules`, and even an unchanged one may refer to classes of the current text.
    So all are unloaded. They are restored on exit, because the rest of the process uses the current classes.
    """

    def unload() -> dict[str, ModuleType]:
        names = [*files, *(cls.__module__ for cls in user_classes(model))]
        loaded = dict(sys.modules)
        names += [name for name in loaded if is_user_file(getattr(loaded[name], "__dict__", {}).get("__file__"))]
        # A package refers to its submodules, so it is unloaded whole. Quorate stays: both texts share its `Model`.
        packages = {name.partition(".")[0] for name in names} - {*QUORATE_PACKAGES, "__main__"}
        return {name: sys.modules.pop(name) for name in loaded if name.partition(".")[0] in packages}

    finder = _EarlierTextFinder(files)
    current_modules = unload()
    sys.meta_path.insert(0, finder)
    try:
        yield
    finally:
        sys.meta_path.remove(finder)
        unload()
        sys.modules.update(current_modules)


@dataclass(frozen=True)
class _EarlierTextFinder:
    """A meta path finder for `files`, by module name. A package keeps its current folder, for its other modules."""

    files: Mapping[str, Path]

    def find_spec(self, name: str, path: Any = None, target: object = None) -> ModuleSpec | None:
        if name not in self.files:
            return None
        current = PathFinder.find_spec(name, path)
        folders = (current and current.submodule_search_locations) or []
        is_package = self.files[name].name == "__init__.py"
        return spec_from_file_location(
            name, self.files[name], submodule_search_locations=folders if is_package else None
        )
