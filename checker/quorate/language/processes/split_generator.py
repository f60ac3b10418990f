"""Splitting of a generator method into atomic steps, each running from one `yield` to the next.

A step executes the same statements, at the same source lines, as CPython does when it resumes the generator.
"""

import ast
from collections.abc import Iterable, Iterator

from quorate.language.processes.declarations import DONE
from quorate.language.processes.yield_points import YieldPoint, as_yield, parse_yield_point
from quorate.language.transform import process_templates as templates
from quorate.language.transform.continuations import Continuation
from quorate.language.transform.errors import TransformError
from quorate.language.transform.splitter import Jump, MethodSplitter, StepFragment, is_while_true

BOUNDARY_NODES = ast.Yield | ast.YieldFrom | ast.Return | ast.While
LOOP_HINT = "begin the loop with a yield, so that other steps can interleave between iterations"


class GeneratorSplitter(MethodSplitter):
    """A splitter for one `@process` method. `steps` maps each yield label to the body of the step starting there."""

    joins_branches = True

    def __init__(self, tree: ast.FunctionDef, path: str, name: str) -> None:
        """Split `tree`, whose program counter is the variable `name`. Raises TransformError for unsupported code."""
        self.tree, self.path, self.name = tree, path, name
        self.points: dict[str, YieldPoint] = {}
        self.can_terminate = False
        self.steps: dict[str, list[ast.stmt]] = {}
        body = Continuation(tuple(tree.body[ast.get_docstring(tree) is not None :]), "method", tree)
        self.initial_label = self._register_first_yield(body)
        while missing := [label for label in self.points if label not in self.steps]:
            self.steps[missing[0]] = self.lower_step_from(self.points[missing[0]].rest)
        if self.can_terminate and DONE in self.points:
            message = f"{DONE} is reserved for a process that has terminated"
            raise self.error("Q611", message, self.points[DONE].node, "choose another label")

    def error(self, code: str, message: str, node: ast.expr | ast.stmt, hint: str) -> TransformError:
        return TransformError(code, message, node, self.path, hint)

    def _register_first_yield(self, body: Continuation) -> str:
        """Check that the method starts with a `yield`, register that yield point, and return its label."""
        node: ast.stmt | None = next(iter(body.body), None)
        while isinstance(node, ast.While) and is_while_true(node):
            node = node.body[0]
        if node is None or as_yield(node) is None:
            hint = "begin with a yield; put initial values in init="
            message = f"{self.tree.name} does not begin with a yield"
            raise self.error("Q612", message, node or self.tree, hint)
        self.lower_step_from(body)
        return next(iter(self.points))

    # -- splitting

    def lower_statement(self, node: ast.stmt, block: Continuation) -> StepFragment:
        if as_yield(node) is not None:
            return StepFragment(self.lower_yield(node, block.skip(1)), False)
        if self.has_step_boundary(node):
            raise self.unsupported_error(node)
        return StepFragment([node], True)

    def has_step_boundary(self, node: ast.stmt) -> bool:
        return any(isinstance(child, BOUNDARY_NODES) for child in ast.walk(node)) or _exits_outer_loop(node)

    def emit_method_exit(self) -> list[ast.stmt]:
        self.can_terminate = True
        return self.emit_suspend(DONE, self.tree.body[-1])

    def lower_condition(self, test: ast.expr) -> ast.expr:
        if any(isinstance(child, BOUNDARY_NODES) for child in ast.walk(test)):
            raise self.unsupported_error(ast.Expr(test))
        return test

    def lower_loop_head(self, loop: Continuation) -> StepFragment:
        if as_yield(loop.node.body[0]) is None:
            msg = "a step would run from one iteration of this loop into the next"
            raise self.error("Q612", msg, loop.node, LOOP_HINT)
        return super().lower_loop_head(loop)

    def lower_jump(self, node: Jump, block: Continuation) -> list[ast.stmt]:
        if isinstance(node, ast.Return) and node.value is not None:
            raise self.unsupported_error(node)
        return super().lower_jump(node, block)

    def lower_yield(self, node: ast.stmt, rest: Continuation) -> list[ast.stmt]:
        """Register a yield point, and return the statements that end the step there."""
        point = parse_yield_point(node, rest, self.path)
        registered = self.points.setdefault(point.label, point)
        if registered.node is not node:
            message = f"{point.label} already labels another yield"
            raise self.error("Q611", message, node, "give each yield a unique label")
        return self.emit_suspend(point.label, node)

    def emit_suspend(self, label: str, node: ast.stmt) -> list[ast.stmt]:
        """Emit the statements that set the program counter to `label` and end the step."""
        return templates.suspend_at.statements(node, LOCATION=self.pc_expr(node), PLACE=label_variable(label))

    def pc_expr(self, origin: ast.stmt) -> ast.expr:
        """Return the AST of the program counter, with the source position of the given statement."""
        self_name, *node = (parameter.arg for parameter in self.tree.args.args)
        if node:
            return templates.node_pc.expression(origin, SELF=self_name, PROCESS=self.name, NODE=node[0])
        return templates.singleton_pc.expression(origin, SELF=self_name, PROCESS=self.name)

    def unsupported_error(self, node: ast.stmt) -> TransformError:
        """Return the error for a statement that contains a `yield` or jump at which it cannot be split."""
        culprit = next(n for n in ast.walk(node) if isinstance(n, BOUNDARY_NODES | ast.Break | ast.Continue))
        match node:
            case ast.For() if isinstance(culprit, ast.Return):
                message, hint = (
                    "a process cannot return inside a for loop",
                    "write break there, and return after the loop",
                )
            case ast.For():
                hint = "keep the remaining items in a Set variable, and write while self.left[i]: with a yield"
                message = "a process cannot yield inside a for loop"
            case ast.Return():
                message, hint = "a process cannot return a value", "store the result in a state variable"
            case ast.Expr(ast.YieldFrom()):
                message, hint = "yield from is not supported", "write the yields of the other generator here"
            case ast.Assign() | ast.AugAssign() | ast.AnnAssign() | ast.Expr():
                message, hint = ("a yield must be a separate statement", "write yield ... or j = yield ... alone")
            case _:
                message = f"a process cannot yield inside this {type(node).__name__.lower()} statement"
                hint = "use yield only inside if and while"
        return self.error("Q613", message, culprit, hint)

    # -- local variables

    def check_locals(self) -> Iterator[TransformError]:
        """Yield an error for each reassigned parameter, and for each local that is read across a `yield`."""
        parameters = [arg.arg for arg in self.tree.args.args]
        assigned = {use.id: use for use, is_read in _name_uses(self.tree.body) if not is_read}
        for name in parameters:
            if name in assigned:
                hint = "assign to a different name"
                yield self.error("Q614", f"the process parameter {name} cannot be reassigned", assigned[name], hint)
        stale: dict[str, ast.Name] = {}
        for label, body in self.steps.items():
            defined = {*parameters, *(name for name, _ in self.points[label].choices)}
            for use, is_read in _name_uses(body):
                if not is_read:
                    defined.add(use.id)
                elif use.id in assigned and use.id not in defined:
                    earliest = stale.get(use.id, use)
                    stale[use.id] = min(use, earliest, key=lambda node: (node.lineno, node.col_offset))
        for use in stale.values():
            key = f"[{parameters[1]}]" if len(parameters) > 1 else ""
            hint = f"make it a state variable: self.{use.id}{key}"
            yield self.error("Q614", f"the local {use.id} does not keep its value across a yield", use, hint)


def label_variable(label: str) -> str:
    """Return the name by which generated code refers to the enum member of a label."""
    return f"place_{label}_"


def _exits_outer_loop(node: ast.AST) -> bool:
    """Return True if `node` contains a `break` or `continue` that targets a loop outside it."""
    if isinstance(node, ast.For | ast.While):
        return any(map(_exits_outer_loop, node.orelse))
    return isinstance(node, ast.Break | ast.Continue) or any(map(_exits_outer_loop, ast.iter_child_nodes(node)))


def _name_uses(body: Iterable[ast.AST], bound: frozenset[str] = frozenset()) -> Iterator[tuple[ast.Name, bool]]:
    """Yield (name, is_read) in evaluation order, skipping the names `bound` by comprehensions and lambdas."""
    for node in body:
        match node:
            case ast.Name():
                if node.id not in bound:
                    yield node, isinstance(node.ctx, ast.Load)
            case ast.AugAssign(target=ast.Name() as target):
                yield target, True
                yield from _name_uses([node.value, target], bound)
            case ast.Assign():
                yield from _name_uses([node.value, *node.targets], bound)
            case ast.AnnAssign(value=ast.expr() as value):
                yield from _name_uses([value, node.target], bound)
            case ast.For():
                yield from _name_uses([node.iter, node.target, *node.body, *node.orelse], bound)
            case ast.NamedExpr():
                yield from _name_uses([node.value, node.target], bound)
            case ast.MatchAs(name=str(name)) | ast.MatchStar(name=str(name)):
                yield from _name_uses(ast.iter_child_nodes(node), bound)
                yield ast.copy_location(ast.Name(name, ast.Store()), node), False
            case ast.Lambda():
                yield from _name_uses([node.body], bound | {arg.arg for arg in node.args.args})
            case ast.GeneratorExp() | ast.ListComp() | ast.SetComp() | ast.DictComp():
                targets = (child for part in node.generators for child in ast.walk(part.target))
                scope = bound | {child.id for child in targets if isinstance(child, ast.Name)}
                elements = [node.key, node.value] if isinstance(node, ast.DictComp) else [node.elt]
                yield from _name_uses([*node.generators, *filter(None, elements)], scope)
            case _:
                yield from _name_uses(ast.iter_child_nodes(node), bound)
