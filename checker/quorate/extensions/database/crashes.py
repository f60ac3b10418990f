"""The effect of an injected crash on a node that is a client of the database."""

import ast
from collections.abc import Iterable

from quorate.extensions.database import transaction_templates as templates
from quorate.language.model import Model
from quorate.language.transform.generated_steps import client_types
from quorate.language.transform.syntax import load
from quorate.language.types import NodeType


def crash_client(model: Model, node_type: NodeType, maps: Iterable[str]) -> tuple[list[ast.stmt], dict[str, ast.expr]]:
    """Return the statements that end the session of node `i`, and its key in each of `maps` that clients index.

    Both are empty if nodes of this type are not clients.
    """
    types = client_types(model)
    if node_type not in types:
        return [], {}
    client: ast.expr = load("i")
    if len(types) > 1:
        client = templates.client_number.expression(FIRST=f"_first_client{types.index(node_type)}")
    lookup = type(model)._meta.lookup
    # Clients of several types are numbered, and an unrelated map may happen to have the same key range.
    keys = {name: client for name in maps if getattr(lookup(name), "key_type", None) is lookup("_Client")}
    abort = "_end_session" if callable(lookup("_end_session")) else "_rollback"
    return templates.abort_session.statements(CLIENT=client, ABORT=abort), keys
