"""A generator method as steps: what it does between one place and the next.

CPython runs such a method from `yield` to `yield`. So does each step, with the same statements at the same lines.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator

from quorate.language.processes.declarations import DONE
from quorate.language.processes.yield_points import YieldPlace, place_of, yielded
from quorate.language.transform import process_templates as templates
from quorate.language.transform.continuations import BlockLeft
from quorate.language.transform.errors import StatementMistake
from quorate.language.transform.splitter import Fragment, Jump, MethodSplitter, is_endless

LEADS = ast.Yield | ast.YieldFrom | ast.Return | ast.While
LOOP = "begin the loop with a yield, so that others may come between two rounds"


class GeneratorCutter(MethodSplitter):
    """Cuts one method at its yields. `steps` has the statements of the step that begins at each place."""

    rejoins = True

    def __init__(self, tree: ast.FunctionDef, path: str, name: str) -> None:
        """`name` is the variable of the process. Raises StatementMistake for what a process cannot have."""
        self.tree, self.path, self.name = tree, path, name
        self.places: dict[str, YieldPlace] = {}
        self.ends = False
        """True if the process can come to its end."""
        self.steps: dict[str, list[ast.stmt]] = {}
        whole = BlockLeft(tuple(tree.body[ast.get_docstring(tree) is not None :]), "method", tree)
        self.first = self._first_place(whole)
        while missing := [label for label in self.places if label not in self.steps]:
            self.steps[missing[0]] = self.continuation(self.places[missing[0]].after)
        if self.ends and DONE in self.places:
            what = f"{DONE} is the place of a process that has finished"
            raise self.mistake("Q611", what, self.places[DONE].node, "choose another name")

    def mistake(self, code: str, what: str, node: ast.expr | ast.stmt, cure: str) -> StatementMistake:
        """A mistake at a place of the text."""
        return StatementMistake(code, what, node, self.path, cure)

    def _first_place(self, whole: BlockLeft) -> str:
        """The place in which a process begins."""
        node: ast.stmt | None = next(iter(whole.body), None)
        while isinstance(node, ast.While) and is_endless(node):
            node = node.body[0]
        if node is None or yielded(node) is None:
            cure = "begin with a yield; initial values belong into an init="
            what = f"{self.tree.name} does something before it first waits"
            raise self.mistake("Q612", what, node or self.tree, cure)
        self.continuation(whole)
        return next(iter(self.places))

    # -- splitting

    def statement(self, node: ast.stmt, block: BlockLeft) -> Fragment:
        if yielded(node) is not None:
            return Fragment(self.arrive(node, block.after(1)), False)
        if self.has_boundary(node):
            raise self.not_here(node)
        return Fragment([node], True)

    def has_boundary(self, node: ast.stmt) -> bool:
        return any(isinstance(child, LEADS) for child in ast.walk(node)) or _leaves(node)

    def finish(self) -> list[ast.stmt]:
        self.ends = True
        return self.wait(DONE, self.tree.body[-1])

    def condition(self, test: ast.expr) -> ast.expr:
        if any(isinstance(child, LEADS) for child in ast.walk(test)):
            raise self.not_here(ast.Expr(test))
        return test

    def loop_head(self, loop: BlockLeft) -> Fragment:
        if yielded(loop.node.body[0]) is None:
            raise self.mistake("Q612", "a step would run from one round of this loop into the next", loop.node, LOOP)
        return super().loop_head(loop)

    def jump(self, node: Jump, block: BlockLeft) -> list[ast.stmt]:
        if isinstance(node, ast.Return) and node.value is not None:
            raise self.not_here(node)
        return super().jump(node, block)

    def arrive(self, node: ast.stmt, after: BlockLeft) -> list[ast.stmt]:
        """The step is over: the process waits at a `yield`."""
        place = place_of(node, after, self.path)
        known = self.places.setdefault(place.label, place)
        if known.node is not node:
            what = f"{place.label} is the name of another yield already"
            raise self.mistake("Q611", what, node, "give each place a name of its own")
        return self.wait(place.label, node)

    def wait(self, label: str, node: ast.stmt) -> list[ast.stmt]:
        """The end of a step, at the line that it leads to."""
        return templates.wait_at.statements(node, LOCATION=self.location(node), PLACE=place_name(label))

    def location(self, where: ast.stmt) -> ast.expr:
        """Return the expression for the program counter, attributed to a statement."""
        me, *node = (parameter.arg for parameter in self.tree.args.args)
        if node:
            return templates.own_location.expression(where, SELF=me, PROCESS=self.name, NODE=node[0])
        return templates.only_location.expression(where, SELF=me, PROCESS=self.name)

    def not_here(self, node: ast.stmt) -> StatementMistake:
        """The mistake of waiting inside of a statement, or of leaving it."""
        inner = next(one for one in ast.walk(node) if isinstance(one, LEADS | ast.Break | ast.Continue))
        match node:
            case ast.For() if isinstance(inner, ast.Return):
                what, cure = "a process cannot end inside of a for", "write break there, and return after the for"
            case ast.For():
                cure = "keep what is left to do in a Set of the model, and write while self.left[i]: with a yield"
                what = "a process cannot wait inside of a for"
            case ast.Return():
                what, cure = "a process cannot return a value", "put the result into a variable of the model"
            case ast.Expr(ast.YieldFrom()):
                what, cure = "yield from is not supported", "write the yields of the other generator here"
            case ast.Assign() | ast.AugAssign() | ast.AnnAssign() | ast.Expr():
                what, cure = (
                    "a yield is a statement of its own",
                    "write yield ..., or j = yield ..., on a line of its own",
                )
            case _:
                what = f"a process cannot wait inside of a {type(node).__name__.lower()}"
                cure = "only if and while may have a yield in them"
        return self.mistake("Q613", what, inner, cure)

    # -- names

    def forgotten(self) -> Iterator[StatementMistake]:
        """The names that a step reads and another one gave a value: nothing but the state outlives a yield."""
        index = [one.arg for one in self.tree.args.args]
        given = {one.id: one for one, is_read in _names(self.tree.body) if not is_read}
        for name in index:
            if name in given:
                cure = "take another name for it"
                yield self.mistake("Q614", f"{name} is the same in each step of a process", given[name], cure)
        gone: dict[str, ast.Name] = {}
        for label, body in self.steps.items():
            own = {*index, *(name for name, _ in self.places[label].chosen)}
            for one, is_read in _names(body):
                if not is_read:
                    own.add(one.id)
                elif one.id in given and one.id not in own:
                    known = gone.get(one.id, one)
                    gone[one.id] = min(one, known, key=lambda node: (node.lineno, node.col_offset))
        for one in gone.values():
            key = f"[{index[1]}]" if len(index) > 1 else ""
            cure = f"make it a variable of the model: self.{one.id}{key}"
            yield self.mistake("Q614", f"{one.id} got its value before a yield, and is gone", one, cure)


def place_name(label: str) -> str:
    """Return the name by which generated code refers to a place."""
    return f"place_{label}_"


def _leaves(node: ast.AST) -> bool:
    """True for a `break` or `continue` of a loop around a statement."""
    if isinstance(node, ast.For | ast.While):
        return any(map(_leaves, node.orelse))
    return isinstance(node, ast.Break | ast.Continue) or any(map(_leaves, ast.iter_child_nodes(node)))


def _names(body: Iterable[ast.AST], inner: frozenset[str] = frozenset()) -> Iterator[tuple[ast.Name, bool]]:
    """The names of a function itself in the order in which Python comes to them, and whether it reads them there; those
    of comprehensions, which are `inner`, are not."""
    for node in body:
        match node:
            case ast.Name():
                if node.id not in inner:
                    yield node, isinstance(node.ctx, ast.Load)
            case ast.AugAssign(target=ast.Name() as target):
                yield target, True
                yield from _names([node.value, target], inner)
            case ast.Assign():
                yield from _names([node.value, *node.targets], inner)
            case ast.AnnAssign(value=ast.expr() as value):
                yield from _names([value, node.target], inner)
            case ast.For():
                yield from _names([node.iter, node.target, *node.body, *node.orelse], inner)
            case ast.NamedExpr():
                yield from _names([node.value, node.target], inner)
            case ast.MatchAs(name=str(name)) | ast.MatchStar(name=str(name)):
                yield from _names(ast.iter_child_nodes(node), inner)
                yield ast.copy_location(ast.Name(name, ast.Store()), node), False
            case ast.Lambda():
                yield from _names([node.body], inner | {one.arg for one in node.args.args})
            case ast.GeneratorExp() | ast.ListComp() | ast.SetComp() | ast.DictComp():
                parts = (one for part in node.generators for one in ast.walk(part.target))
                own = inner | {one.id for one in parts if isinstance(one, ast.Name)}
                yield from _names(ast.iter_child_nodes(node), own)
            case _:
                yield from _names(ast.iter_child_nodes(node), inner)
