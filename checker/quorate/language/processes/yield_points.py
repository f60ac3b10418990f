"""Parsing of the yield points of a process: `yield "take"`, or `j = yield "take", self.Job`."""

import ast
import keyword
from dataclasses import dataclass

from quorate.language.transform.continuations import Continuation
from quorate.language.transform.errors import TransformError

LABEL_HINT = 'write yield "waiting", with the name of the step that resumes there'


@dataclass(frozen=True)
class YieldPoint:
    """A labeled `yield` at which a process pauses, with the continuation that resumes it.

    `choices` pairs each target name with the expression it is chosen from. An unassigned message has an empty name.
    """

    label: str
    node: ast.stmt
    choices: tuple[tuple[str, ast.expr], ...]
    rest: Continuation


def as_yield(node: ast.stmt) -> ast.Yield | None:
    """Return the `yield` that is the entire value of a statement, or None."""
    value = node.value if isinstance(node, ast.Expr | ast.Assign | ast.AnnAssign) else None
    return value if isinstance(value, ast.Yield) else None


def parse_yield_point(node: ast.stmt, rest: Continuation, path: str) -> YieldPoint:
    """Parse the label and choices of a `yield` statement. Raises TransformError if they are malformed."""
    yield_expr = as_yield(node)
    assert yield_expr is not None
    label, domains = yield_expr.value, list[ast.expr]()
    if isinstance(label, ast.Tuple) and label.elts:
        label, *domains = label.elts
    if not isinstance(label, ast.Constant) or not isinstance(label.value, str):
        raise TransformError("Q611", "this yield has no label", node, path, LABEL_HINT)
    name = label.value
    if not name.isidentifier() or keyword.iskeyword(name) or name.startswith("_"):
        hint = "use an identifier that does not start with _"
        raise TransformError("Q611", f"{name!r} is not a valid step name", label, path, hint)
    names = _target_names(node, path) or [""] * (len(domains) == 1)
    if len(names) != len(domains):
        hint = f'write j = yield "{name}", self.Job'
        if len(names) < len(domains):
            message = "the chosen value is not assigned to a name"
        else:
            message = f"the yield has no domain to choose {names[-1]} from"
            if len(domains) == 1:
                hint = f'write pair = yield "{name}", {ast.unparse(domains[0])}, and {", ".join(names)} = pair below it'
        raise TransformError("Q611", message, node, path, hint)
    return YieldPoint(name, node, tuple(zip(names, domains, strict=True)), rest)


def _target_names(node: ast.stmt, path: str) -> list[str]:
    """Return the names to which a `yield` statement assigns its choices."""
    targets = node.targets if isinstance(node, ast.Assign) else [node.target] if isinstance(node, ast.AnnAssign) else []
    if not targets:
        return []
    if len(targets) > 1:
        hint = "write j = yield ..., and assign the other names below it"
        raise TransformError("Q611", "a yield cannot be part of a chained assignment", targets[1], path, hint)
    elements = targets[0].elts if isinstance(targets[0], ast.Tuple) else targets
    for target in elements:
        if not isinstance(target, ast.Name):
            hint = f"write j = yield ..., and {ast.unparse(target)} = j below it"
            raise TransformError("Q611", "a yield cannot be assigned to the state directly", target, path, hint)
    names = [target.id for target in elements if isinstance(target, ast.Name)]
    if len(set(names)) < len(names):
        raise TransformError("Q611", "two choices have the same name", targets[0], path, "give each its own name")
    return names
