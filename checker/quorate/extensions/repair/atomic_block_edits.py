"""Edits that move statements into a transaction."""

import ast
from collections.abc import Iterator

from quorate.extensions.repair.body_text import BodyText, find_blocks, quote_statements
from quorate.extensions.repair.edits import Edit, is_require
from quorate.extensions.repair.lock_edits import FOR_UPDATE
from quorate.extensions.repair.sql_method import SqlMethod, is_atomic_block


def move_into_transaction(sql: SqlMethod, *, lock: bool) -> Iterator[Edit]:
    """Yield edits that extend an `atomic()` block over adjacent statements, fewest first, or else start a new block.
    With `lock`, the SELECTs among those statements also lock their rows."""
    if not sql.text.is_editable or (sql.transaction is not None and sql.transaction.is_atomic):
        return
    for run, block in _movable_runs(sql):
        nodes = {node for statement in run for node in ast.walk(statement)}
        reads = [(table, FOR_UPDATE) for table in sql.lockable_reads if lock and table in nodes]
        if lock and not reads:
            continue
        text, moved = BodyText(sql.method, reads), quote_statements(run)
        suffix = f", and read with {FOR_UPDATE[1:]}" if lock else ""
        if block is None:
            header = f"with {sql.db}.atomic():"
            yield text.replace([], header, run, f"put {moved} into `{header}`{suffix}")
        else:
            after = run[0].lineno > block.lineno
            summary = f"move {moved} into the transaction{suffix}"
            yield text.move(run, block.body[-1 if after else 0], summary, after=after)


def _movable_runs(sql: SqlMethod) -> Iterator[tuple[list[ast.stmt], ast.With | None]]:
    """Yield consecutive statements, each time with the block that could receive them, or None for a new block."""
    for statements in find_blocks(sql.method):
        for index, node in enumerate(statements):
            block = node.body[0] if isinstance(node, ast.Try) and len(node.body) == 1 else node
            if isinstance(block, ast.With) and is_atomic_block(block):
                for other in sorted(range(len(statements)), key=lambda other: abs(other - index)):
                    run = statements[other:index] or statements[index + 1 : other + 1]
                    if run and sql.runs_sql(statements[other]):
                        yield run, block
    body = sql.method.body
    first = next((index for index, node in enumerate(body) if sql.runs_sql(node) and not is_require(node)), None)
    if first is not None and not any(map(is_atomic_block, sql.method.nodes)):
        yield body[first:], None
