"""The explicit copies in the shipped models, which fingerprints omit.

Releases up to 1.3.0 shipped these statements without the copy, and compiled code made it anyway. Omitting it keeps the
stored searches and baselines of those releases valid.
"""

from __future__ import annotations

import ast
import copy
from types import FunctionType
from typing import Any

from quorate.language.references import reference_names

IMPLICIT_FORMS = {
    "resolve_difference": {"theirs = dict(self.known[j])": "theirs = self.known[j]"},
    "lose_exchange": {
        "mine = dict(self.known[i])": "mine = self.known[i]",
        "theirs = dict(self.known[j])": "theirs = self.known[j]",
    },
    "exchange": {"theirs = dict(self.view[j])": "theirs = self.view[j]"},
    "install_snapshot": {"self.persistent[s] = set(self.persistent[t])": "self.persistent[s] = self.persistent[t]"},
    "handle_heartbeat_reply": {
        "term, acks = self.current_term[i], set(self.read_acks[i])": (
            "term, acks = self.current_term[i], self.read_acks[i]"
        ),
    },
}
"""For the name of a method, its statements with a copy, and each of them without the copy."""


def without_explicit_copies(function: FunctionType, tree: ast.FunctionDef, model_class: Any) -> ast.FunctionDef:
    """Return the syntax tree of a model's function as those releases had it."""
    forms = IMPLICIT_FORMS.get(tree.name, {})
    if not forms:
        return tree
    # If a user's edit writes through the local, the copy matters.
    written = reference_names(function, model_class)
    restored = copy.copy(tree)
    restored.body = [
        statement if written & _bound_names(statement) else _implicit_form(statement, forms) for statement in tree.body
    ]
    return restored


def _bound_names(statement: ast.stmt) -> set[str]:
    return {node.id for node in ast.walk(statement) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}


def _implicit_form(statement: ast.stmt, forms: dict[str, str]) -> ast.stmt:
    for explicit, implicit in forms.items():
        if ast.dump(statement) == ast.dump(ast.parse(explicit).body[0]):
            [restored] = ast.parse(implicit).body
            for node in ast.walk(restored):
                ast.copy_location(node, statement)
            return restored
    return statement
