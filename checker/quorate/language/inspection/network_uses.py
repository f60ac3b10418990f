"""How a model's source uses a default network: whether it reads the network, and whether it waits for an empty one.

A default network is a set that keeps each message after its delivery. Unless messages are lost or discarded, it is
never empty again after the first send, so a property that tests for that is refused (Q618).
"""

import ast
import operator
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from quorate.data.errors import Diagnostic, Span
from quorate.language.code_analysis.call_graph import definition_tree, named_functions, tree_nodes
from quorate.language.fair_loss import default_networks
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.locations import node_span
from quorate.language.types import MessageType, NetworkType

KEEPS_EMPTINESS = ("list", "set", "frozenset", "tuple", "sorted", "len", "sum")
"""The built-in functions whose result is false exactly if the network is empty."""
COMPARISONS: dict[type, Callable[[int, int], bool]] = {
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
}
EMPTINESS_HINT = (
    "declare the Network with loss=True, or with duplicates=False; "
    "to test whether a message was ever sent, look for its fields"
)


def is_read_in(model: Model, networks: Collection[str], roots: Iterable[Callable[..., Any]]) -> bool:
    """Return True if some functions, or their helpers, mention a network other than to send or discard a message."""
    source = _SyntaxTrees(model, roots)
    return any(source.methods_of(network) - {"send", "discard"} for network in networks)


def emptiness_errors(model: Model, prop: Property) -> Iterator[Diagnostic]:
    """Yield an error for each place where a property tests whether a network that only grows is empty."""
    networks = {name: kind for name, kind in default_networks(model._meta.variables).items() if not kind.loss}
    if not networks or not _is_goal(model, prop):
        return
    source = _SyntaxTrees(model, prop.functions)
    for name, kind in networks.items():
        uses = source.attributes(name)
        tests = [use for use in uses if source.tests_emptiness(use, len(kind.messages))]
        tests = [use for use in tests if prop.kind != "invariant" or not source.only_exempts_empty_network(use, prop)]
        if tests and not _discarded_types(model, name, kind).issuperset(kind.messages):
            message = f"{prop.name} tests whether {name} is empty, but the default network keeps every message"
            yield from (Diagnostic("Q618", message, source.span(use), EMPTINESS_HINT) for use in tests)


def _is_goal(model: Model, prop: Property) -> bool:
    """Return False for a lemma, which may describe the states before the first send, and for a witness."""
    goals = [declared for declared in type(model)._meta.model_properties() if declared not in model._selected_lemmas]
    return prop.kind != "reachable" and any(goal.name == prop.name.partition("(")[0] for goal in goals)


def _discarded_types(model: Model, network: str, kind: NetworkType) -> set[MessageType]:
    """Return the types of the messages that some action may remove from a network."""
    discarded: set[MessageType] = set()
    for action in model._meta.actions:
        source = _SyntaxTrees(model, [action.body])
        for call in (source.parents[method] for method in source.attributes("discard")):
            match call:
                case ast.Call(ast.Attribute(ast.Attribute(_, name)), [message]) if name == network:
                    is_received = action.message is not None and _is_name(message, action.arg_names[0])
                    discarded.update(action.message.options if action.message and is_received else kind.messages)
    return discarded


class _SyntaxTrees:
    """The syntax trees of some functions and of their helpers."""

    def __init__(self, model: Model, roots: Iterable[Callable[..., Any]]) -> None:
        functions = named_functions(type(model), roots)
        self.paths = {tree: item.__code__.co_filename for item in functions if (tree := definition_tree(item))}
        self.owners = {node: tree for tree in self.paths for node in tree_nodes(tree)}
        self.parents = {child: node for node in self.owners for child in ast.iter_child_nodes(node)}

    def span(self, node: ast.expr) -> Span | None:
        return node_span(node, self.paths[self.owners[node]])

    def attributes(self, name: str) -> list[ast.Attribute]:
        return [node for node in self.owners if isinstance(node, ast.Attribute) and node.attr == name]

    def methods_of(self, network: str) -> set[str | None]:
        """Return the names of the methods that are called on a network, and None for any other use of it."""
        parents = (self.parents[use] for use in self.attributes(network))
        return {parent.attr if isinstance(parent, ast.Attribute) else None for parent in parents}

    def tests_emptiness(self, use: ast.expr, message_types: int) -> bool:
        """Follow the network through copies, counts, variables and helpers. Return True if that leads to a test."""
        values: list[ast.AST] = [use]
        for value in values:  # the list grows
            if _is_tested(value, self.parents[value]):
                return True
            values += [item for item in self._derived_from(value, message_types) if item not in values]
        return False

    def only_exempts_empty_network(self, use: ast.expr, prop: Property) -> bool:
        """Return True for `return len(net) == 0 or ...`, which states something about every state after a send."""
        node: ast.AST = self.parents[use]
        if isinstance(node, ast.Call) and _is_name(node.func, "len"):
            node = self.parents[node]
        match node:
            case ast.UnaryOp(ast.Not()) | ast.Compare(ast.Call(), [ast.Eq()], [ast.Constant(0)]):
                while isinstance(self.parents[node], ast.BoolOp):
                    node = self.parents[node]
                is_root = self.owners[node].name == prop.predicate.__name__
                return is_root and isinstance(self.parents[node], ast.Return)
        return False

    def _derived_from(self, value: ast.AST, message_types: int) -> list[ast.AST]:
        """Return the expressions that are empty, or zero, exactly if `value` is."""
        match parent := self.parents[value]:
            case ast.Call(ast.Name(name), [_]) if name in KEEPS_EMPTINESS:
                return [parent]
            case ast.Call(function) if function is value:
                return [parent]
            case ast.Call(ast.Name(helper) | ast.Attribute(_, helper), arguments) if isinstance(value, ast.expr):
                position = arguments.index(value) - len(arguments)  # from the end, since a call omits `self`
                trees = (tree for tree in self.paths if tree.name == helper and len(tree.args.args) >= len(arguments))
                return [n for tree in trees for n in tree_nodes(tree) if _is_name(n, tree.args.args[position].arg)]
            case ast.Attribute(_, "of") if message_types == 1:
                return [parent]
            case ast.BinOp(op=ast.Add()):
                return [parent]
            case ast.comprehension(ast.Name(name), ifs=[]):
                whole: Any = self.parents[parent]
                element = getattr(whole, "elt", None)
                is_plain = isinstance(element, ast.Constant) or _is_name(element, name)
                return [whole] if is_plain and len(whole.generators) == 1 else []
            case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)) | ast.NamedExpr(ast.Name(name)):
                return [parent, *(node for node in tree_nodes(self.owners[value]) if _is_name(node, name))]
            case ast.Return():
                helper = self.owners[value].name
                return [*self.attributes(helper), *(node for node in self.owners if _is_name(node, helper))]
        return []


def _is_name(node: object, name: str) -> bool:
    return isinstance(node, ast.Name) and node.id == name and isinstance(node.ctx, ast.Load)


def _is_tested(value: ast.AST, parent: ast.AST) -> bool:
    """Return True if `parent` depends only on whether `value` is empty or zero."""
    match parent:
        case ast.UnaryOp(ast.Not()) | ast.BoolOp() | ast.Call(ast.Name("bool" | "any" | "all"), [_]):
            return True
        case ast.If(test) | ast.IfExp(test) | ast.While(test):
            return test is value
        case ast.comprehension(ifs=conditions):
            return value in conditions
        case ast.For(ast.Name(name), iterable) if iterable is value:
            return not any(_is_name(node, name) for node in ast.walk(parent))
        case ast.Compare(left, [comparison], [right]) if type(comparison) in COMPARISONS:
            return _separates_empty(COMPARISONS[type(comparison)], left, right, value)
    return False


def _separates_empty(compare: Callable[[int, int], bool], left: ast.expr, right: ast.expr, value: ast.AST) -> bool:
    match right if left is value else left:
        case ast.Constant(int(limit)):
            results = [compare(size, limit) if left is value else compare(limit, size) for size in (0, 1, 2)]
            return results[0] != results[1] == results[2]
        case ast.List([]) | ast.Tuple([]) | ast.Call(ast.Name("set" | "frozenset" | "list" | "tuple"), []):
            return True
    return False
