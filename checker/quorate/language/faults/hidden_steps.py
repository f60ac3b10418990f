"""The refusal of models in which injected crashes would hide behavior (Q619), judged by the syntax of their actions.

Fault injection guards each action so that its nodes must be up. That hides behavior in two ways:

* The action tests whether such a node is down, which is then never true.
* A crash disables the actions that handle a timer. Time cannot advance while a timer is *due* (at 0), so it stops.

A *paused* timer is a map by node, whose entry does not count down while that node is down.

Fault injection records the nodes that each guard requires to be up (`UP_NODES`), as access paths such as `m.dst`. This
module follows those paths through aliases and into helpers. It recognizes only the common forms of a test and ignores
control flow, so it is a heuristic: a model that passes may still hide behavior.
"""

import ast
from collections.abc import Collection, Iterator
from types import FunctionType
from typing import Any, NamedTuple

from quorate.data.errors import Diagnostic, join_names
from quorate.language.actions import Action, written_body
from quorate.language.code_analysis.call_graph import CallGraph, function_tree, tree_nodes
from quorate.language.faults.guards import UP_NODES, AccessPath
from quorate.language.model import Model
from quorate.language.source.locations import find_declaration, node_span
from quorate.language.source.writes import root_name, writes_in, written_variable
from quorate.language.timers import TICK, timer_variables


def hidden_step_errors(model: Model) -> Iterator[Diagnostic]:
    """Yield the errors of a model with injected crashes."""
    actions = [action for action in model._meta.actions if action.name not in (TICK, *model.fault_actions)]
    steps = [_StepSyntax(model, action) for action in actions if action.kind != "init"]
    for step in steps:
        yield from _down_test_errors(step)
    for name in timer_variables(type(model)):
        if (problem := _timer_problem(model, name, steps)) is not None:
            message, hint = problem
            declared = find_declaration(type(model), name)
            yield Diagnostic("Q619", message, None if declared is None else declared.span(), hint)


class _SyntaxUse(NamedTuple):
    """A syntax node in a function, where the nodes `up` must be up, and the locals `from_down` depend on `down`."""

    function: Any
    node: ast.AST
    up: Collection[AccessPath]
    from_down: Collection[str]


class _StepSyntax:
    """The source of an action and of its helpers, and the nodes that its fault guards require to be up."""

    def __init__(self, model: Model, action: Action) -> None:
        self.action = action
        self.graph = CallGraph(type(model))
        # An `@after_step` method cannot disable the step, and also runs for a node that is down.
        body = written_body(action.body)
        self.up_nodes = {node for function in self.graph.reachable([body]) for node in getattr(function, UP_NODES, ())}
        # The guard of a handler may branch on the message, but each branch tests only the receiver.
        self.up_count = len(self.up_nodes) if action.message is None else min(len(self.up_nodes), 1)
        uses = self._uses_in(body, up=self.up_nodes, from_down=(), callers=())
        # The injected guards test `down` on purpose.
        self.uses = [use for use in uses if not hasattr(use.function, UP_NODES)]

    def _uses_in(
        self, function: Any, up: Collection[AccessPath], from_down: Collection[str], callers: tuple[Any, ...]
    ) -> Iterator[_SyntaxUse]:
        """Yield each syntax node of a function and of its helpers, for which the arguments are renamed at each call."""
        tree = function_tree(function)
        if tree is None or function in callers:
            return
        nodes = tree_nodes(tree)
        up = {*up, *_aliases(nodes, up)}
        from_down = set(from_down)
        for node in sorted(nodes, key=lambda node: getattr(node, "lineno", 0)):
            if (names := _assigned_locals(node)) and self.reads_down(node, function, from_down):
                # A write to `self.x` must not mark all of `self`.
                from_down |= names - {parameter.arg for parameter in tree.args.args[:1]}
        comprehensions = (node for node in nodes if hasattr(node, "generators"))
        shadowed = {node: _loop_variables(outer) for outer in comprehensions for node in ast.walk(outer)}
        for node in nodes:
            visible = up - shadowed.get(node, set())
            yield _SyntaxUse(function, node, visible, from_down)
            for callee, arguments in self.graph.bound_callees(node, function) if isinstance(node, ast.Call) else ():
                up_paths = [path for name, value in arguments.items() for path in _renamed(visible, value, name)]
                down_args = [name for name, value in arguments.items() if self.reads_down(value, function, from_down)]
                yield from self._uses_in(callee, up_paths, down_args, (*callers, function))

    def reads_down(self, node: ast.AST, function: FunctionType, from_down: Collection[str]) -> bool:
        """Return True if code computes a value from `down`. The entry of a map is not computed from its key."""
        helpers = self.graph.callees(node, function) if isinstance(node, ast.Name | ast.Attribute) else []
        if (
            getattr(node, "attr", "") == "down"
            or getattr(node, "id", "") in from_down
            or "down" in self.graph.names(helpers)
        ):
            return True
        parts = [node.value] if isinstance(node, ast.Subscript) else ast.iter_child_nodes(node)
        return any(self.reads_down(part, function, from_down) for part in parts)

    def writes(self, timer: str) -> bool:
        return any(written_variable(node) == timer for _, node in self.graph.nodes([self.action.body]))

    def reads(self, timer: str) -> list[tuple[_SyntaxUse, ast.AST]]:
        """Return the places that read the ticks left in a timer, each with the node around it."""
        reads = []
        for use in self.uses:
            # Only the outermost subscript of `self.timer[a][b]` is the timer.
            for child in () if _is_timer(use.node, timer) else ast.iter_child_nodes(use.node):
                is_read = _is_timer(child, timer) and isinstance(getattr(child, "ctx", None), ast.Load)
                if is_read and not _tests_if_off(use.node):
                    reads.append((use._replace(node=child), use.node))
        return reads

    def always_handles(self, timer: str) -> bool:
        """Return True if a due timer alone enables the step, which then sets that timer."""
        conditions = filter(None, (_condition_of(use.node) for use in self.uses))
        return self.writes(timer) and all(_is_expiry(condition, timer) for condition in conditions)


def _access_path(node: ast.AST) -> AccessPath:
    if isinstance(node, ast.Attribute):
        return *_access_path(node.value), node.attr
    return (node.id if isinstance(node, ast.Name) else "",)


def _renamed(paths: Collection[AccessPath], value: ast.expr, name: str) -> list[AccessPath]:
    """Return the `paths` that start with a value, given its new `name`."""
    prefix = _access_path(value)
    return [(name, *path[len(prefix) :]) for path in paths if path[: len(prefix)] == prefix]


def _aliases(nodes: Collection[ast.AST], paths: Collection[AccessPath]) -> Iterator[AccessPath]:
    for node in nodes:
        match node:
            case ast.Assign([ast.Name() | ast.Tuple() as target], value):
                for name, part in zip(getattr(target, "elts", [target]), getattr(value, "elts", [value]), strict=False):
                    yield from _renamed(paths, part, name.id) if isinstance(name, ast.Name) else ()


def _assigned_locals(node: ast.AST) -> set[str]:
    """Return the names that an assignment binds, or whose collections a statement or a loop changes in place."""
    places: list[Any] = (
        [write.place for write in writes_in(node)]
        if isinstance(node, ast.stmt) and not isinstance(node, ast.FunctionDef)
        else []
    )
    if isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign | ast.NamedExpr):
        places += [name for name in ast.walk(node) if isinstance(name, ast.Name) and isinstance(name.ctx, ast.Store)]
    return {name.id for name in map(root_name, places) if name is not None}


def _loop_variables(comprehension: Any) -> set[AccessPath]:
    return {_access_path(name) for loop in comprehension.generators for name in ast.walk(loop.target)}


def _lookups(node: ast.AST) -> list[tuple[ast.expr, ast.expr]]:
    """Return each value that code looks up in a collection, with that collection: `in`, an index, a search with
    `==` in a generator or a loop, or a comparison or an intersection with a display such as `{a, b}`."""
    match node:
        case ast.Compare(value, [ast.In() | ast.NotIn()], [collection]) | ast.Subscript(collection, value, ast.Load()):
            return [(value, collection)]
        case ast.GeneratorExp(ast.Compare(left, [ast.Eq()], [right]), [ast.comprehension(_, collection)]):
            return [(left, collection), (right, collection)]
        case ast.For(ast.Name(name), ast.Attribute(_, "down") as collection):
            tests = (
                part for part in ast.walk(node) if isinstance(part, ast.Compare) and isinstance(part.ops[0], ast.Eq)
            )
            sides = [(test.left, test.comparators[0]) for test in tests]
            return [(side, collection) for pair in sides if (name,) in map(_access_path, pair) for side in pair]
        case (
            ast.Compare(left, [_], [right])
            | ast.BinOp(left, ast.BitAnd(), right)
            | ast.Call(ast.Attribute(left, "intersection" | "isdisjoint" | "issubset" | "issuperset"), [right])
        ):
            return [
                (value, other) for side, other in ((left, right), (right, left)) for value in getattr(side, "elts", ())
            ]
    return []


def _down_test_errors(step: _StepSyntax) -> Iterator[Diagnostic]:
    """Yield an error for each lookup of a node that must be up in a collection that is computed from `down`."""
    for use in step.uses:
        for tested, collection in _lookups(use.node):
            if _access_path(tested) in use.up and step.reads_down(collection, use.function, use.from_down):
                message = f"a crash of this node disables {step.action.name}, so the test never finds it down"
                hint = (
                    "if a Party takes the step, make it the first argument: @action(s=service, ...); or omit the test"
                )
                yield Diagnostic("Q619", message, node_span(tested, use.function.__code__.co_filename), hint)


# -- timers


def _timer_problem(model: Model, timer: str, steps: list[_StepSyntax]) -> tuple[str, str] | None:
    """Return the message and the hint if a crash can keep a timer from being handled."""
    is_paused = timer in model._paused_timers
    # These steps read an entry whose node may be down, so they would observe the pause.
    observers = [step for step in steps if any(_first_key(use.node) not in use.up for use, _ in step.reads(timer))]
    if is_paused and observers:
        message = f"{timer} pauses while its node is down, although {_names(observers)} can still run"
        return message, f"make its keeper, a node or a Party, the first key: Map(keeper, Map({model._failing}, ...))"
    # The node of a paused timer is up whenever that timer stops time.
    blocked = _blocked_handlers(steps, timer, nodes_known_up=int(is_paused))
    if not blocked:
        return None
    if is_paused:
        message = f"time stops if {timer} is due while the other node of {_names(blocked)} is down"
        return message, "handle the timeout in an action whose only node argument is the timer's own node"
    message = f"time stops if {timer} is due while a crash disables {_names(blocked)}"
    return message, f"declare it as Map({model._failing}, Timer(...)), or handle it in an action without that node type"


def _blocked_handlers(steps: list[_StepSyntax], timer: str, *, nodes_known_up: int) -> list[_StepSyntax]:
    """Return the steps that may be needed to handle a timeout, and that a crash can disable."""
    involved = [step for step in steps if step.writes(timer) or step.reads(timer)]
    blocked = [step for step in involved if step.up_count > nodes_known_up]
    others = [step for step in involved if step not in blocked]
    # One step that survives the crash and always handles the timeout is enough, unless it also needs a message.
    if any(step.action.message is None and step.always_handles(timer) for step in others):
        return []
    # The surviving steps can handle a timeout only if they both test the timer and set it.
    if not any(step.reads(timer) for step in others) or not any(step.writes(timer) for step in others):
        return blocked
    # A step that only starts or cancels the timer, or that needs time to be left, handles no timeout.
    return [step for step in blocked if not all(_is_not_due(test) for _, test in step.reads(timer))]


def _is_timer(node: ast.AST, timer: str) -> bool:
    while isinstance(node, ast.Subscript):
        node = node.value
    return isinstance(node, ast.Attribute) and node.attr == timer


def _first_key(node: ast.AST) -> AccessPath | None:
    while isinstance(node, ast.Subscript) and isinstance(node.value, ast.Subscript):
        node = node.value
    return _access_path(node.slice) if isinstance(node, ast.Subscript) else None


def _tests_if_off(node: ast.AST) -> bool:
    match node:
        case ast.Compare(_, [_], [ast.Constant(None)]):
            return True
    return False


def _is_not_due(test: ast.AST) -> bool:
    match test:
        case ast.Compare(_, [ast.Gt() | ast.NotEq()], [ast.Constant(0)]):
            return True
        case ast.Compare(_, [ast.Gt() | ast.GtE() | ast.Eq()], [ast.Constant(int(ticks))]):
            return ticks > 0
    return False


def _condition_of(node: ast.AST) -> ast.expr | None:
    match node:
        case ast.Call(ast.Name("require" | "within"), [condition, *_]) | ast.If(condition):
            return condition
    return None


def _is_expiry(test: ast.AST, timer: str) -> bool:
    match test:
        case ast.Compare(left, [ast.Eq() | ast.LtE()], [ast.Constant(0)]):
            return _is_timer(left, timer)
    return False


def _names(steps: list[_StepSyntax]) -> str:
    return join_names(list(dict.fromkeys(step.action.name for step in steps)))
