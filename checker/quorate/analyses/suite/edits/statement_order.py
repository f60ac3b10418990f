"""The recognition of an edit that only swaps independent statements, and so weakens no assertion at any size."""

import ast
from collections.abc import Iterator, Sequence
from itertools import combinations

from quorate.analyses.suite.edits.functions import FunctionSource, ModelFunction, has_assertion, names_in
from quorate.language.source.writes import own_write, written_variable

BLOCKS = ("body", "orelse")
JUMPS = (ast.Return, ast.Break, ast.Continue)
GUARDS = frozenset({"require", "within"})


def swaps_independent_statements(source: FunctionSource, old: ModelFunction, new: ModelFunction) -> bool:
    """Return True if `new` has the statements of `old`, and no two that have changed places share what either writes.

    The caller must know that the steps are equivalent. That alone would allow an assertion to move before the update
    that it checks, where it can no longer fail.
    """
    if _unordered(old.tree) != _unordered(new.tree) or ast.dump(old.tree) == ast.dump(new.tree):
        return False
    swaps = _swaps(old.tree.body, new.tree.body)
    return not any(_affects(source, old, a, b) or _affects(source, old, b, a) for a, b in swaps)


def _unordered(statement: ast.stmt) -> str:
    """Serialize a statement, with the statements of each block sorted."""
    blocks = [sorted(map(_unordered, getattr(statement, name, ()))) for name in BLOCKS]
    others = [value for name, value in ast.iter_fields(statement) if name not in BLOCKS]
    return repr((type(statement), ast.dump(ast.Tuple(others)), blocks))


def _swaps(old: Sequence[ast.stmt], new: Sequence[ast.stmt]) -> Iterator[tuple[ast.stmt, ast.stmt]]:
    by_text = [sorted(block, key=_unordered) for block in (old, new)]
    counterparts = dict(zip(*by_text, strict=True))
    for first, second in combinations(old, 2):
        if new.index(counterparts[first]) > new.index(counterparts[second]):
            yield first, second
    for before, after in counterparts.items():
        for name in BLOCKS:
            yield from _swaps(getattr(before, name, ()), getattr(after, name, ()))


def _affects(source: FunctionSource, function: ModelFunction, writer: ast.stmt, reader: ast.stmt) -> bool:
    writing, reading = (_with_helpers(source, function, statement) for statement in (writer, reader))
    # A jump or a guard may skip the other statement only at sizes that were not compared.
    if any(isinstance(node, JUMPS) for node in ast.walk(writer)):
        return True
    if GUARDS & names_in(writing) and any(map(has_assertion, reading)):
        return True
    mentioned = names_in(reading)
    for node in (node for root in writing for node in ast.walk(root)):
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store) and node.id in mentioned:
            return True
        write = own_write(node)
        # A call of a helper is represented by the helper's own statements.
        if write is not None and ast.unparse(write.place) not in ("self", "super()"):
            variable = written_variable(node, "self")
            if variable is None or variable in mentioned:
                return True
    return False


def _with_helpers(source: FunctionSource, function: ModelFunction, statement: ast.stmt) -> list[ast.AST]:
    called = tuple(callee for callee in function.callees if callee.__name__ in names_in([statement]))
    return [statement, *(helper.tree for helper in source.reachable(called))]
