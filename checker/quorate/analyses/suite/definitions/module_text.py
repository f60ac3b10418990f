"""The digest of a model's files without its methods, on which all code that runs in CPython depends.

Such code can read any part of any constant, such as the bases of a class, and a fingerprint covers only some parts.
The methods have fingerprints of their own. Comments, layout and docstrings do not count.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Collection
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
    texts = []
    for file in files:  # the list grows
        tree = ast.parse(file.text)
        imported = _imported_names(tree)
        files += [loaded.pop(name) for name in list(loaded) if _module_name(loaded[name].path) in imported]
        texts.append(_without_methods(tree, {cls.__name__ for cls in classes}))
    code = "\0".join(sorted(set(texts)))
    data = {str(content) for record in records for path, content in record.data.items() if path.stem in code}
    return digest(ascii([code, sorted(data)]))[:16]


def _imported_names(tree: ast.Module) -> set[str]:
    names = [node.name for node in ast.walk(tree) if isinstance(node, ast.alias)]
    names += [node.module or "" for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
    return {part for name in names for part in name.split(".")}


def _module_name(path: Path) -> str:
    return path.parent.name if path.stem == "__init__" else path.stem


def _without_methods(tree: ast.Module, classes: Collection[str]) -> str:
    for node in ast.walk(tree):
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef):
            is_model = isinstance(node, ast.ClassDef) and node.name in classes
            code = (line for line in node.body if not (is_model and isinstance(line, ast.FunctionDef)))
            node.body = [
                line for line in code if not isinstance(line, ast.Expr) or type(line.value) is not ast.Constant
            ]
    return ast.unparse(tree)
