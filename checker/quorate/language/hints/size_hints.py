"""Hints for a missing capacity or bound: the user's own declaration with the number added, and what the number means.

Quorate never chooses a size, because the size is part of the model. The number in a hint is only an example.
"""

import ast
import copy
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from quorate.data.errors import Span
from quorate.language.source.locations import calling_span, find_declaration, node_span
from quorate.language.source.parse_cache import parse_file

EXAMPLE_SIZE = 4
SIZE_KEYWORDS = {
    "Seq": ("max_len", "the most elements that the sequence can hold"),
    "Bag": ("capacity", "the most elements that the bag can hold"),
    "Set": ("capacity", "the most elements that the set can hold"),
    "Timer": ("most", "the most ticks that the timer can be set to"),
    "Version": ("slots", "the most versions that can be in use at once"),
}
"""The keyword that sets the size of each declaration, and its meaning."""


def hint_for_running_call(declaration: str) -> str:
    """Suggest a size for the `declaration` that the user's code is calling."""
    span = calling_span()
    source = None if span is None else _sized_source_at(span, declaration)
    return _hint(declaration, source)


def _sized_source_at(span: Span, declaration: str) -> str | None:
    """Return the call at `span` with a size added, within its assignment if it has one, or None without its source."""
    try:
        tree = parse_file(span.path).tree
    except SyntaxError:
        return None
    call = next((call for call in _calls_of(tree, declaration) if node_span(call, span.path) == span), None)
    if call is None:
        return None
    assignments = (node for node in ast.walk(tree) if isinstance(node, ast.Assign | ast.AnnAssign))
    root = next((node for node in assignments if call in ast.walk(node)), call)
    return _with_size(root, call, declaration)


def hint_for_large_set(model: type, name: str) -> str | None:
    """Suggest a capacity for the only set without one in the declaration of `name`, or return None."""
    declared = find_declaration(model, name)
    if declared is None:
        return None
    candidates = [call for call in _calls_of(declared.node, "Set") if _keyword_value(call, "capacity") is None]
    if len(candidates) != 1:
        return None
    return _hint("Set", _with_size(declared.node, candidates[0], "Set"))


def hint_for_unbounded_int(model: type, name: str) -> str:
    """Suggest bounds for each `Int()` in the declaration of the variable `name`, or else in a type that it uses."""
    meaning = "the lowest and the highest value; only `quorate prove` supports Int()"
    variable = find_declaration(model, name)
    if variable is None:
        return f"write Int(lo, hi), with {meaning}"
    initial = [0, *_initial_integers(variable.node)]
    bounds: list[ast.expr] = [ast.Constant(min(initial)), ast.Constant(max(*initial, EXAMPLE_SIZE))]
    for statement in _declarations_used_by(model, name):
        unbounded = [call for call in _calls_of(statement, "Int") if not call.args and not _keyword_value(call, "lo")]
        if unbounded:
            source = unparse_with(statement, {call: ast.Call(call.func, bounds, call.keywords) for call in unbounded})
            return f"write {source}, with your own numbers for {meaning}"
    return f"write Int(lo, hi), with {meaning}"


def link_length(model: type, network: str, messages: Iterable[Any], src: str, dst: str) -> str:
    """Return the source of the number of messages on a link of a network that carries the types `messages`."""
    names = [f"self.{kind.name}" if hasattr(model, kind.name) else kind.name for kind in messages]
    is_on_link = f"queued.src == {src} and queued.dst == {dst}"
    return " + ".join(f"sum({is_on_link} for queued in {network}.of({name}))" for name in names)


def _hint(declaration: str, source: str | None) -> str:
    keyword, meaning = SIZE_KEYWORDS[declaration]
    edit = f"add {keyword}={EXAMPLE_SIZE}" if source is None else f"write {source}"
    return f"{edit}, with your own number: {keyword} is {meaning}"


def _with_size(root: ast.AST, call: ast.Call, declaration: str) -> str:
    """Return the source of `root` with a size added to `call`. The example is large enough for the initial value."""
    keyword, _ = SIZE_KEYWORDS[declaration]
    lengths = [len(node.elts) for node in _initial_nodes(root) if isinstance(node, ast.Tuple | ast.List | ast.Set)]
    needed = _initial_integers(root) if declaration == "Timer" else lengths
    size = ast.keyword(keyword, ast.Constant(max([EXAMPLE_SIZE, *needed])))
    others = [other for other in call.keywords if other.arg != keyword]
    return unparse_with(root, {call: ast.Call(call.func, call.args, [*others, size])})


def unparse_with(root: ast.AST, replacements: Mapping[Any, ast.expr]) -> str:
    """Return the source of `root` on one line, with some nodes replaced."""
    # The tree is shared, so it is copied. `deepcopy` takes an entry of its memo for the finished copy of a node.
    source = ast.unparse(copy.deepcopy(root, {id(old): new for old, new in replacements.items()}))
    # Unlike most users, `unparse` prefers single quotes.
    return source if '"' in source else source.replace("'", '"')


def _declarations_used_by(model: type, name: str) -> Iterator[ast.stmt]:
    """Yield the statement that declares `name`, and then the declarations that it refers to, directly or not."""
    names = [name]
    for current in names:
        declared = find_declaration(model, current)
        if declared is not None and declared.value is not None:
            yield declared.node
            used = [node.id for node in ast.walk(declared.value) if isinstance(node, ast.Name)]
            names += [other for other in used if other not in names]


def _initial_nodes(root: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes of the `init=` values in a declaration."""
    for node in ast.walk(root):
        if isinstance(node, ast.keyword) and node.arg == "init":
            yield from ast.walk(node.value)


def _initial_integers(root: ast.AST) -> Iterator[int]:
    return integers_in(_initial_nodes(root))


def integers_in(nodes: Iterable[ast.AST]) -> Iterator[int]:
    for node in nodes:
        match node:
            case ast.Constant(int(value)):
                yield int(value)
            case ast.UnaryOp(ast.USub(), ast.Constant(int(value))):
                yield -value


def _calls_of(root: ast.AST, declaration: str) -> list[ast.Call]:
    calls = (node for node in ast.walk(root) if isinstance(node, ast.Call))
    return [call for call in calls if ast.unparse(call.func).rpartition(".")[2] == declaration]


def _keyword_value(call: ast.Call, name: str) -> ast.expr | None:
    return next((keyword.value for keyword in call.keywords if keyword.arg == name), None)
