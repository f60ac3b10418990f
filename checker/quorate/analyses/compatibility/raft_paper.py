"""`raft-paper` as release 1.5.0 had it, and as searches up to format 5 and baselines up to version 7 record it.

For its proof, two loops were rewritten, and a subclass with history variables was added. Neither changes a step.
"""

from __future__ import annotations

import ast
import copy
import functools
from types import FunctionType
from typing import Any, NamedTuple

from quorate.compiler.source import SourceCache
from quorate.language.model import Model


class _Rewrite(NamedTuple):
    """The `current` and the `released` body of a method. They are equivalent if its `helper` has the `helper_body`."""

    current: str
    released: str
    helper: str
    helper_body: str


_REWRITES = {
    "append_new_entries": _Rewrite(
        current="""
i, prev = m.dst, m.prev_log_index
for k in range(len(m.entries)):
    if prev + k >= len(self.log[i]) or self.log[i][prev + k].term != m.entries[k].term:
        self.log[i][prev + k :] = m.entries[k:]
        break
""",
        released="""
i = m.dst
for index, entry in enumerate(m.entries, start=m.prev_log_index + 1):
    if index > len(self.log[i]) or self.term_at(i, index) != entry.term:
        self.log[i][index - 1 :] = [entry]
""",
        helper="term_at",
        helper_body="return self.log[i][index - 1].term if index > 0 else 0",
    ),
    "advance_commit_index": _Rewrite(
        current="""
old, last = self.commit_index[i], len(self.log[i])
self.commit_index[i] = max((n for n in range(old + 1, last + 1) if self.may_commit(i, n)), default=old)
""",
        released="""
for n in range(self.commit_index[i] + 1, len(self.log[i]) + 1):
    replicas = {j for j in self.Server if j == i or self.match_index[i][j] >= n}
    if len(replicas) >= self.majority and self.may_count_replicas(i, n):
        self.commit_index[i] = n
""",
        helper="may_commit",
        helper_body="""
replicas = {j for j in self.Server if j == i or self.match_index[i][j] >= n}
return len(replicas) >= self.majority and self.may_count_replicas(i, n)
""",
    ),
}
_SHIPPED_MODULE = "quorate_models.raft_paper.model"
_HISTORY_MODULE = "quorate_models.raft_paper.history"


def is_history_subclass(model_class: type) -> bool:
    # A class that Quorate derives from it has the same module.
    return model_class.__module__ == _HISTORY_MODULE and model_class.__bases__[0].__module__ == _SHIPPED_MODULE


def without_history_subclass(model: Model) -> Model:
    """Return a model that inherits directly from Figure 2, unless it keeps its history. Only its source is of use."""
    model_class: type = type(model)
    model_class = model_class if model._keeps_history else _rebased(model_class)
    return model if model_class is type(model) else model_class(**model._meta.parameters_in_use)


@functools.lru_cache(maxsize=64)
def _rebased(model_class: type) -> Any:
    if not any(map(is_history_subclass, model_class.__mro__)):
        return model_class
    if is_history_subclass(model_class):
        return model_class.__bases__[0]
    members = {name: member for name, member in vars(model_class).items() if name != "_class_with_history"}
    return type(model_class.__name__, tuple(map(_rebased, model_class.__bases__)), members)


def with_released_loops(function: FunctionType, tree: ast.FunctionDef, model_class: Any) -> ast.FunctionDef:
    """Return the syntax tree of a model's function as release 1.5.0 had it."""
    rewrite = _REWRITES.get(tree.name)
    if rewrite is None or function.__module__ != _SHIPPED_MODULE or not _has_body(tree, rewrite.current):
        return tree
    helper = getattr(model_class, rewrite.helper, None)
    if not isinstance(helper, FunctionType) or helper.__module__ != _SHIPPED_MODULE:
        return tree
    if not _has_body(SourceCache().function(helper).tree, rewrite.helper_body):
        return tree
    restored = copy.copy(tree)
    restored.body = ast.parse(rewrite.released).body
    return restored


def _has_body(tree: ast.FunctionDef, source: str) -> bool:
    statements = tree.body[ast.get_docstring(tree) is not None :]
    return list(map(ast.dump, statements)) == list(map(ast.dump, ast.parse(source).body))
