"""Instrumentation of the code that only CPython runs, which gives it the guarantees of compiled code.

The result of a step must not depend on the hash seed, a step must end, and a comparison that can never be true is a
mistake. The compiler establishes all this before a search. Here `runtime_hooks` does it while the code runs.

A *pick* is a choice of the next element of a set, and the search runs the step again for each outcome. Three passes
insert the calls of the hooks. `_PickSources` only saves runs, by avoiding the picks that cannot matter.
`_RuntimeChecks` hooks loops, calls, tests and writes. `SetSources` makes each Python set pick its order.
"""

import ast
import copy
import inspect
from types import FunctionType
from typing import Any

from quorate.language.code_analysis.call_graph import definition_tree, named_functions, named_objects
from quorate.language.objects.constant_sets import copy_constants
from quorate.language.python_types import data_members
from quorate.language.runtime.instrumentation import RUNTIME_CHECKS, instrument_function
from quorate.language.runtime.set_sources import SetSources
from quorate.language.source.bytecode import call_hook
from quorate.language.source.scopes import is_local, nonlocal_value

COMPARISON_HOOKS = {
    ast.Eq: "equal",
    ast.NotEq: "equal",
    ast.In: "contained",
    ast.NotIn: "contained",
    ast.Is: "identical",
    ast.IsNot: "identical",
}
NEGATED_COMPARISONS = (ast.NotEq, ast.NotIn, ast.IsNot)
TRUTH_TESTS = ("require", "within", "bool")
READ_ONLY_CALLS = {
    *("abs", "all", "any", "bool", "enumerate", "frozenset", "int", "isinstance", "len", "list", "max", "min"),
    *("range", "set", "sorted", "sum", "tuple", "zip"),
    *("count", "get", "index", "isdisjoint", "issubset", "issuperset", "items", "keys", "of", "values"),
    *("chain", "combinations", "from_iterable", "permutations", "product", "reversed"),
    *("copy", "difference", "intersection", "union"),
}
"""The names of the functions and methods that change none of their arguments."""
UNORDERED_CONSUMERS = ("all", "any", "frozenset", "len", "max", "min", "set", "sorted", "sum")
"""The functions whose result depends on the order of their items only through ties or errors, if at all."""
Items = ast.GeneratorExp | ast.ListComp | ast.SetComp


def add_runtime_checks(function: FunctionType, model: Any, *, is_predicate: bool) -> None:
    """Instrument a function of a model class. The result of a predicate is tested for truth."""

    def checks(function: FunctionType, model: Any) -> list[ast.NodeTransformer]:
        return [_PickSources(function, model), _RuntimeChecks(is_predicate=is_predicate), SetSources(function)]

    instrument_function(function, model, checks)


def prepare_picks(root: Any, model: Any) -> None:
    """Instrument a function and its helpers. A search has done so, but not a script."""
    copy_constants(named_objects(model, [root]))
    for function in named_functions(model, [root]):
        if function.__code__ not in RUNTIME_CHECKS:
            add_runtime_checks(function, model, is_predicate=False)


def _is_pick_syntax(node: ast.AST) -> bool:
    """Return True for code that may select one element by its position: `next`, `pop`, or a tie under `key=`."""
    match node:
        case ast.Name("next") | ast.Attribute(_, "next" | "pop" | "__next__") | ast.keyword("key"):
            return True
    return False


class _PickSources(ast.NodeTransformer):
    """A transformer that spares a loop or a comprehension the orders of its sources that cannot matter."""

    def __init__(self, function: FunctionType, model: Any) -> None:
        self.function = function
        self.model = model

    def visit_Call(self, node: ast.Call) -> ast.AST:
        match node:
            case ast.Call(ast.Name(name), [ast.GeneratorExp() | ast.ListComp() as items], options):
                is_pure = self._is_builtin(name) and self._only_reads([items])
            case _:
                return self.generic_visit(node)
        keywords = {option.arg for option in options}
        if name in ("min", "max") and "key" in keywords and is_pure:
            # Only the elements that tie for the best key need a pick.
            first = items.generators[0]
            first.iter = call_hook("ranked", first.iter, first.iter)
            node.args = [ast.copy_location(ast.GeneratorExp(items.elt, items.generators), items)]
        elif is_pure and name in UNORDERED_CONSUMERS and keywords <= {"default", "reverse"}:
            self._visit_parts(items)
            node.keywords = list(map(self.visit, options))
            return _for_unordered_consumer(node, name, items)
        return self.generic_visit(node)

    def visit_SetComp(self, node: ast.SetComp) -> ast.AST:
        if not self._only_reads([node]):
            return self.generic_visit(node)
        self._visit_parts(node)
        # The result is `{*set_elements(...)}`, which picks only if equal elements are distinguishable.
        elements = ast.copy_location(ast.Starred(_collected("set_elements", node), ast.Load()), node)
        return ast.copy_location(ast.Set([elements]), node)

    def _visit_parts(self, items: Items) -> None:
        """Visit the expressions in a comprehension, but not its clauses."""
        items.elt = self.visit(items.elt)
        for loop in items.generators:
            self.generic_visit(loop)

    def visit_comprehension(self, node: ast.comprehension) -> ast.AST:
        has_filter = node.ifs and self._only_reads(node.ifs)
        self.generic_visit(node)
        if has_filter:
            node.iter = _filtered(node.target, node.iter, node.ifs)
        return node

    def visit_For(self, node: ast.For) -> ast.AST:
        has_filter = (test := _loop_filter(node)) is not None and self._only_reads([test])
        # An omitted iteration does not assign the loop variables.
        has_filter = has_filter and not _is_target_read_outside(node, definition_tree(self.function))
        self.generic_visit(node)
        if has_filter and (test := _loop_filter(node)) is not None:
            node.iter = _filtered(node.target, node.iter, [test])
        return node

    def _is_builtin(self, name: str) -> bool:
        return not is_local(self.function, name) and nonlocal_value(self.function, name) is None

    def _only_reads(self, conditions: list[ast.expr]) -> bool:
        """Return True if evaluating the conditions for more elements than Python would has no effect, and no pick."""
        nodes = [node for condition in conditions for node in ast.walk(condition)]
        if any(isinstance(node, ast.NamedExpr) for node in nodes):
            return False
        roots = [nonlocal_value(self.function, node.id) for node in nodes if isinstance(node, ast.Name)]
        for name in (node.attr for node in nodes if isinstance(node, ast.Attribute)):
            roots += [inspect.getattr_static(self.model, name, None), *data_members(self.model, name)]
        helpers = {helper: definition_tree(helper) for helper in named_functions(self.model, roots)}
        callable_names = READ_ONLY_CALLS | {helper.__name__ for helper, tree in helpers.items() if tree is not None}
        nodes += [
            node for tree in helpers.values() if tree is not None for line in tree.body for node in ast.walk(line)
        ]
        return not any(_is_pick_syntax(node) or _may_write(node, callable_names) for node in nodes)


def _may_write(node: ast.AST, callable_names: set[str]) -> bool:
    match node:
        case ast.Call(ast.Name(name) | ast.Attribute(_, name)):
            # A capitalized name is a class or a message type.
            return name not in callable_names and not name[0].isupper()
        case ast.Attribute() | ast.Subscript():
            return not isinstance(node.ctx, ast.Load)
    return isinstance(node, ast.Call | ast.AugAssign)


def _for_unordered_consumer(call: ast.Call, name: str, items: ast.GeneratorExp | ast.ListComp) -> ast.expr:
    """Rewrite a call of one of the `UNORDERED_CONSUMERS` on a comprehension without effects."""
    if name in ("any", "all") and isinstance(items, ast.GeneratorExp):
        # Each `for` clause becomes one nested `quantify`, which picks only if an element raises.
        result = items.elt
        for loop in reversed(items.generators):
            source, loop.iter = loop.iter, _name("__items__", loop.iter)
            generator = ast.copy_location(ast.GeneratorExp(result, [loop]), items)
            test = ast.copy_location(ast.Call(_name(name, call), [generator], []), call)
            result = call_hook("quantify", call, source, _function(test, "__items__"), ast.Constant(name == "any"))
        return result
    if name in ("min", "max", "sorted"):
        call.args = [_collected("comparands", items)]
    elif name in ("set", "frozenset"):
        call.args = [_collected("set_elements", items)]
    else:
        # `len`, `sum`, and `any` or `all` of a complete list, use every item, so one order is enough.
        for loop in items.generators:
            loop.iter = call_hook("ascending", loop.iter, loop.iter)
    return call


def _collected(hook: str, items: Items) -> ast.expr:
    """Return the call of a hook that lists the items of a comprehension, and picks their order only if it matters."""
    for loop in items.generators:
        loop.iter = ast.copy_location(ast.Call(_name("__order__", loop.iter), [loop.iter], []), loop.iter)
    collected = ast.copy_location(ast.ListComp(items.elt, items.generators), items)
    return call_hook(hook, items, _function(collected, "__order__"))


def _loop_filter(loop: ast.For) -> ast.expr | None:
    """Return the condition without which an iteration does nothing, if the body starts with one."""
    match loop.body:
        case [ast.If(test, [ast.Continue()], []), *_]:
            return ast.copy_location(ast.UnaryOp(ast.Not(), test), test)
        case [ast.If(test, _, [])]:
            return test
    return None


def _is_target_read_outside(loop: ast.For, function: ast.AST | None) -> bool:
    """Return True if a function may read a variable of a loop outside every loop that binds that variable."""

    def encloses(node: ast.For) -> bool:
        return node.lineno < loop.lineno <= (node.end_lineno or node.lineno)

    def is_read(node: ast.AST, name: str) -> bool:
        match node:
            # A loop around this one binds the name too early to hide a read.
            case ast.For(target, source, _, otherwise) if name in _names(target) and not encloses(node):
                return any(is_read(part, name) for part in (source, *otherwise))
            case ast.GeneratorExp(_, loops) | ast.ListComp(_, loops) | ast.SetComp(_, loops):
                if name in _names(loops[0].target):
                    return is_read(loops[0].iter, name)
        return getattr(node, "id", None) == name or any(is_read(part, name) for part in ast.iter_child_nodes(node))

    return function is None or any(is_read(function, name) for name in _names(loop.target))


def _names(target: ast.expr) -> set[str]:
    return {node.id for node in ast.walk(target) if isinstance(node, ast.Name)}


def _filtered(target: ast.expr, source: ast.expr, tests: list[ast.expr]) -> ast.expr:
    """Return the source of a loop that picks only among the elements that pass its `tests`."""
    loop = ast.comprehension(copy.deepcopy(target), _name("__items__", source), copy.deepcopy(tests), 0)
    passing = ast.copy_location(ast.ListComp(ast.copy_location(ast.Constant(True), source), [loop]), source)
    return call_hook("iterable", source, source, _function(passing, "__items__"))


def _function(body: ast.expr, *parameters: str) -> ast.expr:
    arguments = ast.arguments(args=[ast.copy_location(ast.arg(name), body) for name in parameters])
    return ast.copy_location(ast.Lambda(arguments, body), body)


def _name(name: str, location: ast.expr) -> ast.expr:
    return ast.copy_location(ast.Name(name, ast.Load()), location)


class _RuntimeChecks(ast.NodeTransformer):
    """A transformer that inserts the hooks. A *claim* is a condition that must be true, and has stricter checks."""

    def __init__(self, *, is_predicate: bool) -> None:
        self.is_predicate = is_predicate
        self.function_depth = 0
        self.optional_parameters: set[str] = set()

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.AST:
        self.optional_parameters |= _optional_parameters(node.args)
        self.function_depth += 1
        self.generic_visit(node)
        self.function_depth -= 1
        return node

    def visit_Return(self, node: ast.Return) -> ast.AST:
        self.generic_visit(node)
        # The result of a predicate is a claim, but that of a function nested in it is not.
        if self.is_predicate and self.function_depth == 1 and node.value is not None:
            node.value = self._condition(node.value, "claim")
        return node

    def visit_While(self, node: ast.While) -> list[ast.stmt]:
        """Count the iterations, so that an endless loop becomes an error."""
        self.generic_visit(node)
        node.test = self._condition(node.test)
        counter = f"__iterations_{node.lineno}__"
        node.body.insert(0, _assign(counter, call_hook("count_iteration", node.test, ast.Name(counter, ast.Load()))))
        return [_assign(counter, ast.copy_location(ast.Constant(0), node.test)), node]

    def visit_AugAssign(self, node: ast.AugAssign) -> ast.AST | list[ast.stmt]:
        is_literal = isinstance(node.value, ast.Constant)
        self.generic_visit(node)
        return node if is_literal or isinstance(node.target, ast.Name) else _through_local(node)

    def visit_Compare(self, node: ast.Compare) -> ast.AST:
        """Replace `==`, `in` and `is` by hooks that reject operands which can never match."""
        if (conjunction := _as_conjunction(node)) is not None:
            return self.generic_visit(conjunction)
        self.generic_visit(node)
        [operator, *others] = node.ops
        if others or type(operator) not in COMPARISON_HOOKS:
            return node
        result = call_hook(COMPARISON_HOOKS[type(operator)], node, node.left, node.comparators[0])
        is_negated = isinstance(operator, NEGATED_COMPARISONS)
        return ast.copy_location(ast.UnaryOp(ast.Not(), result), node) if is_negated else result

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        match node:
            case ast.Call(ast.Name(name), [argument]) if name in TRUTH_TESTS:
                node.args = [self._condition(argument, "condition" if name == "bool" else "claim")]
            case ast.Call(ast.Name("super")):
                pass  # It inspects the frame of its caller, so no substitute may call it.
            case ast.Call(ast.Attribute(owner, "pop"), [], []):
                # The owner may be a set, from which `pop` picks.
                return call_hook("pop", node, owner)
            case _:
                # A library function is not instrumented, so it may need a substitute.
                node.func = call_hook("callee", node.func, node.func)
        return node

    def generic_visit(self, node: ast.AST) -> ast.AST:
        super().generic_visit(node)
        self._hook_iteration(node)
        self._hook_write(node)
        self._hook_test(node)
        return node

    def _hook_iteration(self, node: ast.AST) -> None:
        """Make an iteration pick the order of a set, and poll the time limit."""
        match node:
            case ast.For() | ast.comprehension():
                node.iter = call_hook("iterable", node.iter, node.iter)
            case ast.Starred(ctx=ast.Load()) | ast.YieldFrom():
                node.value = call_hook("iterable", node.value, node.value)

    def _hook_write(self, node: ast.AST) -> None:
        """Announce each write. It may undo an earlier change, which a comparison after the step would then miss."""
        match node:
            case ast.AugAssign(ast.Name(name)):
                # This hook also rejects `name += ...` on a part of the state, which may or may not be meant in place.
                target = ast.copy_location(ast.Name(name, ast.Load()), node.target)
                node.value = call_hook("augment", node, target, node.value, ast.Constant(name))
            case ast.AugAssign():
                node.value = call_hook("before_change", node, node.value)
            case ast.Attribute(ctx=ast.Store() | ast.Del()) | ast.Subscript(ctx=ast.Store() | ast.Del()):
                node.value = call_hook("before_write", node.value, node.value)

    def _hook_test(self, node: ast.AST) -> None:
        """Reject a test with a fixed result, such as that of an uncalled method, or a `match` that no case can fit."""
        match node:
            case ast.comprehension():
                node.ifs = list(map(self._condition, node.ifs))
            case ast.Match(subject, cases) if values := _value_patterns(cases):
                node.subject = call_hook("subject", subject, subject, *values)
            case ast.match_case(_, ast.expr() as guard):
                node.guard = self._condition(guard)
            case ast.Assert():
                node.test = self._condition(node.test, "claim")
                node.msg = node.msg and _error_message(node.msg)
            case ast.If() | ast.IfExp():
                node.test = self._condition(node.test)
            case ast.UnaryOp(ast.Not()):
                node.operand = self._condition(node.operand)
            case ast.BoolOp(_, [*tested, last]):
                # The last operand is only passed on, as in `key or default_key`.
                node.values = [*map(self._condition, tested), last]

    def _condition(self, node: ast.expr, hook: str = "condition") -> ast.expr:
        # A parameter such as `key=None` may hold a function, and is tested to see whether it was passed.
        is_optional = isinstance(node, ast.Name) and node.id in self.optional_parameters
        return node if is_optional else call_hook(hook, node, node)


def _through_local(node: ast.AugAssign) -> list[ast.stmt]:
    """Split `owner[key] += value` into a read, an update and a write, so that a hook sees both operands.

    As in Python, the owner, the key and the old value are each evaluated once, before the right side.
    """
    place = node.target
    assert not isinstance(place, ast.Name)
    statements = [_assign("__owner__", place.value)]
    place.value = _name("__owner__", place)
    if isinstance(place, ast.Subscript):
        statements.append(_assign("__key__", place.slice))
        place.slice = _name("__key__", place)
    read = copy.copy(place)
    read.ctx = ast.Load()
    node.target = ast.copy_location(ast.Name("__target__", ast.Store()), place)
    node.value = call_hook("in_place_operand", node, _name("__target__", place), node.value)
    write = ast.copy_location(ast.Assign([place], _name("__target__", place)), node)
    return [*statements, _assign("__target__", read), node, write]


def _error_message(message: ast.expr) -> ast.expr:
    """Let the message of a failed `assert`, which no model can catch, show a set in any one order."""
    # `super()` does not work inside a lambda.
    return message if "super" in _names(message) else call_hook("without_picks", message, _function(message))


def _optional_parameters(parameters: ast.arguments) -> set[str]:
    positional = zip(reversed(parameters.args), reversed(parameters.defaults), strict=False)
    defaults = [*positional, *zip(parameters.kwonlyargs, parameters.kw_defaults, strict=True)]
    return {name.arg for name, value in defaults if isinstance(value, ast.Constant) and value.value is None}


def _as_conjunction(chain: ast.Compare) -> ast.BoolOp | None:
    """Rewrite `a == b == c` as `a == b and b == c`. Return None if evaluating `b` twice may have an effect."""
    inner = [part for operand in chain.comparators[:-1] for part in ast.walk(operand)]
    if not inner or any(isinstance(part, ast.Call | ast.NamedExpr) for part in inner):
        return None
    lefts = copy.deepcopy([chain.left, *chain.comparators[:-1]])
    links = zip(lefts, chain.ops, chain.comparators, strict=True)
    tests: list[ast.expr] = [ast.copy_location(ast.Compare(left, [op], [right]), chain) for left, op, right in links]
    return ast.copy_location(ast.BoolOp(ast.And(), tests), chain)


def _value_patterns(cases: list[ast.match_case]) -> list[ast.expr]:
    """Return the values of a `match` whose patterns, apart from a default and None, are all values."""
    patterns = [part for case in cases for part in getattr(case.pattern, "patterns", None) or [case.pattern]]
    is_flat = all(
        isinstance(case.pattern, ast.MatchValue | ast.MatchOr | ast.MatchAs | ast.MatchSingleton) for case in cases
    )
    if not is_flat or not all(isinstance(part, ast.MatchValue | ast.MatchAs | ast.MatchSingleton) for part in patterns):
        return []
    if any(isinstance(part, ast.MatchAs) and part.pattern is not None for part in patterns):
        return []  # `case Vote() as m` is no default.
    return [copy.deepcopy(part.value) for part in patterns if isinstance(part, ast.MatchValue)]


def _assign(name: str, value: ast.expr) -> ast.stmt:
    return ast.copy_location(ast.Assign([ast.Name(name, ast.Store())], value), value)
