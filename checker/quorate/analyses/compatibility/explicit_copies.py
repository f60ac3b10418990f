"""The explicit copies in the shipped models, which searches up to format 5 and baselines up to version 7 omit.

Earlier releases shipped these statements without the copy, and compiled code made it anyway. Omitting it keeps the
stored searches and baselines of those releases valid. Quote no further model source here.
"""

import ast
import copy
from collections.abc import Container
from types import FunctionType
from typing import Any

from quorate.language.collections import Map, Set
from quorate.language.runtime.references import name_bindings, source_name, written_objects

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
"""For the name of a method, its statements with a copy, and each of them without the copy, as up to 1.3.0."""
SHARING_STORES = {
    "answer": ["self.acknowledged = list(self.machine[i])"],
    "append_entry": ["self.leader_log[self.current_term[i]] = list(self.log[i])"],
    "become": ["self.leader_log[self.current_term[i]] = list(self.log[i])"],
    "commit_history": ["self.committed = list(self.history[i])"],
    "end_period": ["self.due = set(self.alive)"],
    "meet": ["self.had[s] = set(both)"],
    "next_round": ["self.knew = set(self.knows)"],
    "replicate": ["self.data[i] = set(self.data[self.owner[i]])"],
    "take_over": ["self.history[f] = list(self.history[i])", "self.received[f] = list(self.history[i])"],
}
"""For the name of a method, its stores that had no copy up to 1.6.0. Without the copy, they now get error Q510."""


def released_form(
    function: FunctionType, tree: ast.FunctionDef, model_class: Any, *, shares_stores: bool = True
) -> ast.FunctionDef:
    """Return the syntax tree of a model's function as earlier releases had it."""
    tree = _without_explicit_copies(function, tree, model_class)
    return _with_sharing_stores(tree) if shares_stores and tree.name in SHARING_STORES else tree


def _with_sharing_stores(tree: ast.FunctionDef) -> ast.FunctionDef:
    # A user's model may give the copy another effect, such as an error for None. A resumed search therefore rechecks
    # its states, and a suite runs its checks again.
    stores = {ast.dump(ast.parse(store).body[0]) for store in SHARING_STORES[tree.name]}
    restored = copy.deepcopy(tree)
    for node in ast.walk(restored):
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Call) and ast.dump(node) in stores:
            [node.value] = node.value.args
    return restored


def _without_explicit_copies(function: FunctionType, tree: ast.FunctionDef, model_class: Any) -> ast.FunctionDef:
    forms = IMPLICIT_FORMS.get(tree.name, {})
    if not forms:
        return tree
    written = _written_names(function, tree, model_class)
    restored = copy.copy(tree)
    restored.body = [
        _implicit_form(statement, forms) if _has_only_copies(statement, written, model_class) else statement
        for statement in tree.body
    ]
    return restored


def _written_names(function: FunctionType, tree: ast.FunctionDef, model_class: Any) -> list[str | None]:
    """Return the locals whose objects a function, or a helper, may change in place."""
    nodes = list(ast.walk(tree))
    bindings = [binding for node in nodes for binding in name_bindings(node)]
    local_names = {name for name, _ in bindings}
    paths = (path for node in nodes for path in written_objects(node, function, model_class, local_names))
    names = list(map(source_name, paths))
    for name in names:  # the list grows
        names += {source_name(value) for target, value in bindings if target == name}.difference(names)
    return names


def _has_only_copies(statement: ast.stmt, written: Container[str | None], model_class: Any) -> bool:
    """Return False if a user's model gives a call a further effect: it converts the value, or protects the state from
    a write to one of the `written` locals."""
    for node in ast.walk(statement):
        match node:
            case ast.Name(name, ast.Store()) if name in written:
                return False
            case ast.Call(ast.Name("set" | "dict" as copier), [ast.Subscript(ast.Attribute(_, variable))]):
                entry = getattr(model_class._meta.lookup(variable), "value_type", None)
                if not isinstance(entry, Set if copier == "set" else Map):
                    return False
    return True


def _implicit_form(statement: ast.stmt, forms: dict[str, str]) -> ast.stmt:
    for explicit, implicit in forms.items():
        if ast.dump(statement) == ast.dump(ast.parse(explicit).body[0]):
            [restored] = ast.parse(implicit).body
            for node in ast.walk(restored):
                ast.copy_location(node, statement)
            return restored
    return statement
