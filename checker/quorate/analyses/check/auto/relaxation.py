"""A model without the code that removes messages, and without the conjuncts of guards that read its networks.

The relaxed model omits each `discard`, and each `clear` unless the queues stay, but evaluates their arguments. It also
omits each conjunct of a `require`, a `within` or a constraint that may read a network. If such a conjunct has no
effect, cannot raise an error, and serves only as that guard, each step and each error of the declared model remains. A
later conjunct or statement may now raise further errors, which count only if they replay.

The source is rewritten, because covering replays its paths in CPython. The conditions are checked on the IR of a
*probe*, in which each omitted conjunct `c` is `all(c for _ in range(len(self.net)))`. The compiler accepts no effect
in such a loop, so a probe that compiles has none. Any other use of the guard, such as `enabled`, reads the network.
"""

import ast
import copy
from collections import defaultdict
from collections.abc import Collection, Iterator
from types import FunctionType
from typing import Any

from quorate.analyses.check.auto.related_models import with_members, without_bounds
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.compile import compile_inits
from quorate.compiler.ir_walk import child_nodes
from quorate.compiler.speculation_safety import may_fail
from quorate.data.errors import Span
from quorate.language.actions import ActionDeclaration, require, within
from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.properties.base import Property
from quorate.language.source.locations import node_span
from quorate.language.source.scopes import nonlocal_value
from quorate.language.transform.generated_functions import compile_function


def relaxed_build(
    build: ModelBuild, networks: tuple[str, ...], selected: Collection[str], *, keeps_clear: bool = False
) -> ModelBuild | None:
    """Return the relaxed model, or None if nothing is omitted or a run may be lost. The caller must check that no
    read of the `networks` remains. `selected` names properties. Raises LoadError if the probe does not compile."""
    # Faults and scenarios wrap the actions as declared, and would not wrap an override.
    if build.model._action_rewrites:
        return None
    probe = _Rewriter(build, networks, is_probe=True, keeps_clear=keeps_clear)
    if not probe.overrides or not _keeps_every_run(probe, selected):
        return None
    return with_members(build, _Rewriter(build, networks, is_probe=False, keeps_clear=keeps_clear).overrides)


def _keeps_every_run(probe: _Rewriter, selected: Collection[str]) -> bool:
    """Return True if the probe reads the networks only to receive, and in omitted conjuncts that cannot fail."""
    build = without_bounds(with_members(probe.build, probe.overrides), probe.networks, as_default=False)
    properties = [prop for prop in build.model._meta.model_properties() if prop.name in selected]
    for system in build.system(properties), compile_inits(build.model):
        steps = tuple((action.body, action.choices[action.receives is not None :]) for action in system.actions)
        if not _reads_only_in(ir.Guard, probe.guards, (steps, system.properties), system, probe.networks):
            return False
        # A constraint may negate the guard of an action, or another constraint, so only its own conjuncts count.
        for constraint in system.constraints:
            if not _reads_only_in(ir.Fold, probe.returns[constraint.name], constraint, system, probe.networks):
                return False
    return True


def _reads_only_in(
    kind: type[ir.Guard | ir.Fold], spans: Collection[Span], code: Any, system: ir.System, networks: Collection[str]
) -> bool:
    """Return True if `code` reads the networks only in the nodes of a `kind` at `spans`, and those cannot fail."""
    sites = {number for number, site in enumerate(system.sites) if site.span in spans}
    pending = [code]
    while pending:
        node = pending.pop()
        if isinstance(node, kind) and node.site in sites:
            if may_fail(node):
                return False
        elif isinstance(node, ir.Variable) and system.variables[node.index][0] in networks:
            return False
        else:
            pending += child_nodes(node)
    return True


class _Rewriter(ast.NodeTransformer):
    """The `overrides` of the methods that change in the relaxed model or in its probe."""

    def __init__(self, build: ModelBuild, networks: tuple[str, ...], *, is_probe: bool, keeps_clear: bool) -> None:
        self.build = build
        self.networks = networks
        self.is_probe = is_probe
        self.removals = ("discard",) if keeps_clear else ("clear", "discard")
        self.overrides: dict[str, FunctionType] = {}
        self.guards: set[Span] = set()
        """The locations of the probe's conditions for the omitted conjuncts."""
        self.returns: defaultdict[str, set[Span]] = defaultdict(set)
        """The same locations for each constraint, by its name."""
        model = type(build.model)
        self._calls = CallGraph(model, is_conservative=True)
        for name, member in model._declarations((FunctionType, ActionDeclaration, Property)).items():
            match member:
                case Property(kind="constraint", predicate=FunctionType() as method):
                    self._rewrite(name, method, is_constraint=True)
                case ActionDeclaration(body=FunctionType() as method) | (FunctionType() as method):
                    self._rewrite(name, method, is_constraint=False)

    def _rewrite(self, name: str, method: FunctionType, *, is_constraint: bool) -> None:
        original = function_tree(method)
        if original is None or not method.__code__.co_argcount:
            return
        self._method = method
        self._receiver = method.__code__.co_varnames[0]
        self._constraint = name if is_constraint else None
        tree = copy.deepcopy(original)
        self.generic_visit(tree)
        if ast.dump(tree) != ast.dump(original):
            override = self.overrides[name] = compile_function(tree, method, {})
            override.__name__ = method.__name__
            override.__defaults__ = method.__defaults__

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.AST:
        return node

    def visit_Return(self, node: ast.Return) -> ast.AST:
        if self._constraint is None or node.value is None or not self._may_read(node.value):
            return node
        self.returns[self._constraint].add(node_span(node, self._method.__code__.co_filename))
        parts = [self._stand_in(part, node) if self._may_read(part) else part for part in _conjuncts(node.value)]
        node.value = ast.copy_location(ast.BoolOp(ast.And(), parts), node.value) if parts[1:] else parts[0]
        return node

    def visit_Expr(self, node: ast.Expr) -> ast.AST | list[ast.stmt]:
        if any(isinstance(part, ast.NamedExpr | ast.Starred) for part in ast.walk(node)):
            return node
        match node.value:
            case ast.Call(ast.Attribute(ast.Attribute(ast.Name(owner), name), method)) as call:
                if owner == self._receiver and name in self.networks and method in self.removals:
                    arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
                    return [*map(_evaluation_of, arguments), ast.copy_location(ast.Pass(), node)]
            case ast.Call(ast.Name(name) as guard, [condition], []):
                callee = nonlocal_value(self._method, name)
                if (callee is require or callee is within) and self._may_read(condition):
                    return [self._guard(guard, part, node) for part in _conjuncts(condition)]
        return node

    def _guard(self, guard: ast.Name, conjunct: ast.expr, statement: ast.stmt) -> ast.stmt:
        if self._may_read(conjunct):
            # No written condition has the location of a whole statement.
            self.guards.add(node_span(statement, self._method.__code__.co_filename))
            conjunct = self._stand_in(conjunct, statement)
        call = ast.copy_location(ast.Call(guard, [conjunct], []), statement)
        return ast.copy_location(ast.Expr(call), statement)

    def _stand_in(self, conjunct: ast.expr, statement: ast.stmt) -> ast.expr:
        if not self.is_probe:
            return ast.copy_location(ast.Constant(True), statement)
        source = f"all(... for probed_ in range(len({self._receiver}.{self.networks[0]})))"
        loop: Any = ast.parse(source, mode="eval").body
        for node in ast.walk(loop):
            ast.copy_location(node, statement)
        loop.args[0].elt = conjunct
        return loop  # type: ignore[no-any-return]

    def _may_read(self, condition: ast.expr) -> bool:
        """Return True if a condition or its helpers name a network, and it assigns no local."""
        nodes = list(ast.walk(condition))
        references = [node for node in nodes if isinstance(node, ast.Name | ast.Attribute)]
        names = self._calls.names(callee for node in references for callee in self._calls.callees(node, self._method))
        names |= {node.attr for node in references if isinstance(node, ast.Attribute)}
        return not names.isdisjoint(self.networks) and not any(isinstance(node, ast.NamedExpr) for node in nodes)


def _conjuncts(condition: ast.expr) -> Iterator[ast.expr]:
    if isinstance(condition, ast.BoolOp) and isinstance(condition.op, ast.And):
        for operand in condition.values:
            yield from _conjuncts(operand)
    else:
        yield condition


def _evaluation_of(argument: ast.expr) -> ast.stmt:
    unused = ast.Name(f"unused_{argument.lineno}_{argument.col_offset}_", ast.Store())
    return ast.copy_location(ast.Assign([unused], argument), argument)
