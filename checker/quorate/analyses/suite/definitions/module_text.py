"""The digest of a model's files without its methods, on which all code that runs in CPython depends.

Such code can read any part of any constant, such as the bases of a class, and a fingerprint covers only some parts.
The methods have fingerprints of their own. Comments, layout and docstrings do not count.
"""

import ast
import os
import sys
from collections.abc import Collection, Iterable
from pathlib import Path

from quorate.host.digest import digest
from quorate.language.code_analysis.call_graph import model_functions
from quorate.language.model import Model, user_classes
from quorate.language.source.parse_cache import SOURCES_KEY

INTERPRETED = "interpreted "
"""The prefix of the keys under which a claim's setting has the digest. The name of an action or a property follows."""
SHIPPED_PACKAGES = frozenset({"quorate_models", "quorate_invariants"})
"""A release's change to these is no edit."""


def describe_interpreted_parts(model: Model) -> dict[str, str]:
    """Return the part of the setting that names the code which a check has run in CPython."""
    findings = model._object_findings
    on_objects = {name for name, is_on_objects in findings.on_objects.items() if is_on_objects}
    names = list(on_objects - findings.with_compiled_picks)
    properties = (*model._meta.model_properties(), *model._meta.constraints())
    names += [prop.name for prop in properties if not findings.conditions_on_objects.isdisjoint(prop.conditions)]
    return dict.fromkeys((INTERPRETED + name for name in sorted(names)), module_digest(model)) if names else {}


def module_digest(model: Model) -> str:
    """Return the digest of the files that define a model, of those that they import, and of their data files."""
    classes = user_classes(type(model))
    modules = [function.__globals__ for function in model_functions(model)]
    modules += [getattr(sys.modules.get(cls.__module__), "__dict__", {}) for cls in classes]
    records = [module[SOURCES_KEY] for module in modules if SOURCES_KEY in module]
    # A record also has the files of any other model that was loaded first.
    loaded = {name: file for record in records for name, file in record.files.items()}
    loaded = {name: file for name, file in loaded.items() if SHIPPED_PACKAGES.isdisjoint(file.path.parts)}
    files = [loaded.pop(name) for module in modules if (name := module.get("__file__")) in loaded]
    trees = {}
    for file in files:  # the list grows
        tree = trees[file.path] = ast.parse(file.text)
        imported = _imported_names(tree)
        files += [loaded.pop(name) for name in list(loaded) if _module_name(loaded[name].path) in imported]
    _remove_methods(trees.values(), {cls.__name__ for cls in classes}, _fingerprinted_names(model))
    contents = {path: ast.unparse(tree) for path, tree in trees.items()}
    code = "\0".join(contents.values())
    # A record also has the data of other models, so only a file whose stem occurs in the code counts.
    contents |= {path: str(data) for record in records for path, data in record.data.items() if path.stem in code}
    # The names count, since two files may exchange their contents, but the project may move.
    named = sorted((os.path.relpath(path, files[0].path.parent), text) for path, text in contents.items())
    return digest(ascii(named))[:16]


def _fingerprinted_names(model: Model) -> set[str]:
    properties = (*model._meta.model_properties(), *model._meta.constraints())
    functions = [action.body for action in model._meta.actions] + [f for prop in properties for f in prop.functions]
    return {function.__name__ for function in functions}


def _imported_names(tree: ast.Module) -> set[str]:
    names = [node.name for node in ast.walk(tree) if isinstance(node, ast.alias)]
    names += [node.module or "" for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
    return {part for name in names for part in name.split(".")}


def _module_name(path: Path) -> str:
    return path.parent.name if path.stem == "__init__" else path.stem


def _remove_methods(trees: Iterable[ast.Module], classes: Collection[str], fingerprinted: Collection[str]) -> None:
    """Remove the docstrings, and the methods of the model's `classes` that cannot compute a constant."""
    nodes = [node for tree in trees for node in ast.walk(tree)]
    bodies = [node.body for node in nodes if isinstance(node, ast.ClassDef) and node.name in classes]
    methods = {line for body in bodies for line in body if isinstance(line, ast.FunctionDef)}
    remaining = set(nodes).difference(*map(ast.walk, methods))
    while remaining:
        names = {getattr(node, "id", None) or getattr(node, "attr", None) for node in remaining}
        named = {method for method in methods if method.name in names and method.name not in fingerprinted}
        methods -= named
        remaining = {node for method in named for node in ast.walk(method)}
    for node in nodes:
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef):
            node.body = [line for line in node.body if line not in methods and not _is_docstring(line)]


def _is_docstring(line: ast.stmt) -> bool:
    return isinstance(line, ast.Expr) and isinstance(line.value, ast.Constant)
