"""The IR of earlier runs, so that an edit lowers only the actions and properties that may run an edited method.

The key of a part has the model's *frame*, which is everything that the instance reaches except the code of its methods,
and each function that the part may run. A stored part refers to the objects of the frame by their numbers, and to
source lines relative to those functions. A part with errors is never stored.
"""

import ast
import io
import linecache
import pickle
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from types import FunctionType
from typing import Any, NamedTuple

from quorate.compiler import ir
from quorate.compiler.ir_digest import mapped_sites, part_digest
from quorate.compiler.lowering.scope import LoweredPart, SharedScope
from quorate.data.errors import Span
from quorate.host.cache import ResultStore
from quorate.host.digest import digest
from quorate.host.question import UndescribableError
from quorate.language.code_analysis.call_graph import definition_tree, named_functions, tree_nodes
from quorate.language.loading.object_graph import ObjectGraph
from quorate.language.model import Model
from quorate.language.source.scopes import is_local
from quorate.language.transform.generated_functions import generated_tree


class _Definition(NamedTuple):
    """A function with its lines. The `digest` covers its code, the values that it reads, and the positions in it."""

    function: FunctionType
    digest: str
    path: str
    lines: range


class _ClassCode:
    """The part of the frame that all instances of a class share, and its functions. Raises UndescribableError."""

    def __init__(self, model: type[Model]) -> None:
        self._model = model
        self.frame = ObjectGraph(model, skips_methods=True)
        self._definitions: dict[FunctionType, _Definition] = {}
        self._closures: dict[object, list[_Definition]] = {}

    def closure(self, root: object) -> list[_Definition]:
        """Return the user's functions that `root` may run, including itself. Raises UndescribableError."""
        if root not in self._closures:
            definitions = [self._definition(function) for function in named_functions(self._model, [root])]
            by_digest = {definition.digest: definition for definition in definitions}
            if len(by_digest) < len(definitions):
                raise UndescribableError("the lines of two equal functions could be confused")
            self._closures[root] = [by_digest[key] for key in sorted(by_digest)]
        return self._closures[root]

    def _definition(self, function: FunctionType) -> _Definition:
        if function not in self._definitions:
            tree = definition_tree(function)
            if tree is None:
                raise UndescribableError(f"{function.__name__} has no source")
            path = function.__code__.co_filename
            lines = range(tree.lineno, (tree.end_lineno or tree.lineno) + 1)
            question = (
                function.__qualname__,
                ObjectGraph(function, self.frame).digest,
                # Here a method appears as its label.
                ObjectGraph((function, _mentioned_globals(function, tree)), self.frame).digest,
                linecache.getlines(path)[lines.start - 1 : lines.stop - 1],
                [] if generated_tree(function) is None else _relative_positions(tree),
            )
            self._definitions[function] = _Definition(function, digest(ascii(question)), path, lines)
        return self._definitions[function]


def _mentioned_globals(function: FunctionType, tree: ast.FunctionDef) -> dict[str, object]:
    """Return the globals that a body mentions. The compiler also reads dead code, which the bytecode omits."""
    nodes = [node for statement in tree.body for node in tree_nodes(statement)]
    annotations = (annotation for node in nodes if (annotation := getattr(node, "annotation", None)) is not None)
    in_annotations = {id(node) for annotation in annotations for node in tree_nodes(annotation)}
    names = {node.id for node in nodes if isinstance(node, ast.Name) and id(node) not in in_annotations}
    defined = (name for name in sorted(names) if not is_local(function, name) and name in function.__globals__)
    return {name: function.__globals__[name] for name in defined}


def _relative_positions(tree: ast.FunctionDef) -> list[tuple[int, ...]]:
    """Return the positions in a generated tree, whose nodes need not come from the text that it spans."""
    nodes: list[Any] = [node for node in tree_nodes(tree) if getattr(node, "end_lineno", None)]
    first = tree.lineno
    return [(node.lineno - first, node.col_offset, node.end_lineno - first, node.end_col_offset) for node in nodes]


def _class_code(model: type[Model]) -> _ClassCode | None:
    try:
        return _ClassCode(model)
    except UndescribableError:
        return None


@dataclass(frozen=True)
class _StoredPart:
    """A lowered part with what it added to the shared scope. Its sites were numbered from `first_site` on."""

    part: LoweredPart
    first_site: int
    sites: list[ir.Site]
    verified_history: set[Span]


class StoredIR:
    """The stored parts of one model instance."""

    def __init__(self, model: Model, code: _ClassCode, results: ResultStore) -> None:
        """Raises UndescribableError."""
        meta = model._meta
        self._resolver = meta.resolver
        self._code = code
        self._results = results
        resolved = meta.parameters_in_use, meta.types, meta.variables, meta.actions, meta.late_bound
        self._frame = ObjectGraph(resolved, code.frame)

    @classmethod
    def for_model(cls, model: Model, results: ResultStore) -> StoredIR | None:
        """Return None if `results` stores nothing, or if the model's data may not determine its behavior."""
        code = None if results.folder is None else results.once(_class_code, type(model))
        with suppress(UndescribableError):
            return None if code is None else cls(model, code, results)
        return None

    def reuse(
        self, shared: SharedScope, lower: Callable[..., LoweredPart], root: object, *inputs: object
    ) -> LoweredPart:
        """Have the effect of `lower(shared, *inputs)`, which lowers the function `root`."""
        try:
            closure = self._code.closure(root)
            question = lower, ObjectGraph(inputs, self._frame).digest, [definition.digest for definition in closure]
        except UndescribableError:
            return lower(shared, *inputs)
        generalization = self._resolver.generalization
        entry = self._results.entry("ir", question, generalization)
        if (content := entry.read()) is not None:
            return _restore(shared, _PartUnpickler(content, self._frame, closure))
        stored = _lower_and_record(shared, lower, inputs)
        # The compiler also reads functions that it derives, such as the guard in `enabled`.
        is_covered = shared.sources.read <= {definition.function for definition in closure}
        if is_covered and not stored.part.errors and self._resolver.generalization == generalization:
            with suppress(TypeError, pickle.PicklingError, RecursionError):
                entry.write(_PartPickler(self._frame, closure).serialize(stored))
        return stored.part


def _lower_and_record(
    shared: SharedScope, lower: Callable[..., LoweredPart], inputs: tuple[object, ...]
) -> _StoredPart:
    first_site = len(shared.sites)
    earlier_history, shared.verified_history = shared.verified_history, set()
    shared.sources.read.clear()
    try:
        part = lower(shared, *inputs)
        return _StoredPart(part, first_site, shared.sites[first_site:], set(shared.verified_history))
    finally:
        shared.verified_history |= earlier_history


def _restore(shared: SharedScope, unpickler: _PartUnpickler) -> LoweredPart:
    stored, code = unpickler.load()
    assert isinstance(stored, _StoredPart)
    if offset := len(shared.sites) - stored.first_site:
        # Nothing else refers to these nodes yet, so they can still change.
        for node in unpickler.load():
            vars(node).update(mapped_sites(node, offset.__add__))
    if code is not None:
        part_digest.remember(stored.part.node, code._replace(sites=tuple(map(offset.__add__, code.sites))))
    shared.sites += stored.sites
    shared.verified_history |= stored.verified_history
    return stored.part


def _frame_reference(*_: object) -> None:
    """Stand for `_resolve` in a pickle."""


class _PartPickler(pickle.Pickler):
    def __init__(self, frame: ObjectGraph, closure: list[_Definition]) -> None:
        self._output = io.BytesIO()
        super().__init__(self._output)
        self._frame = frame
        self._closure = closure
        self._nodes_with_sites: list[object] = []

    def serialize(self, stored: _StoredPart) -> bytes:
        """Return the pickles of a part with its digest, and of its nodes that have site numbers. Raises
        UndescribableError."""
        code = None if stored.part.node is None else part_digest(stored.part.node)
        self.dump((stored, code))
        own_sites = range(stored.first_site, stored.first_site + len(stored.sites))
        if code is not None and any(site not in own_sites for site in code.sites):
            raise UndescribableError("a part refers to a site of another")
        self.dump(self._nodes_with_sites)
        return self._output.getvalue()

    def reducer_override(self, value: Any) -> Any:
        if type(value).__module__ == ir.__name__:
            if mapped_sites(value, int):
                self._nodes_with_sites.append(value)
        elif isinstance(value, Span):
            return _frame_reference, self._locate(value)
        elif id(value) in self._frame.numbers:
            return _frame_reference, ("object", self._frame.numbers[id(value)])
        elif isinstance(value, type | FunctionType):
            # The name of a user's class may denote another version of it by the time the part is read.
            package = (value.__module__ or "").partition(".")[0]
            if package not in ("quorate", "builtins", "copyreg") or "<" in value.__qualname__:
                raise UndescribableError(f"{value.__qualname__} is not in the frame")
        return NotImplemented

    def _locate(self, span: Span) -> tuple[object, ...]:
        for number, definition in enumerate(self._closure):
            if span.path == definition.path and span.line in definition.lines:
                first = definition.lines.start
                return "line", number, span.line - first, span.column, span.end_line - first, span.end_column
        if span not in self._frame.spans:
            raise UndescribableError("a site is outside the functions")
        return "span", self._frame.spans.index(span)


class _PartUnpickler(pickle.Unpickler):
    """A reader of stored parts. The cache also holds machine code, so unpickling from it needs no further trust."""

    def __init__(self, content: bytes, frame: ObjectGraph, closure: list[_Definition]) -> None:
        super().__init__(io.BytesIO(content))
        self._resolve = partial(_resolve, frame, closure)

    def find_class(self, module: str, name: str) -> Any:
        found = super().find_class(module, name)
        return self._resolve if found is _frame_reference else found


def _resolve(frame: ObjectGraph, closure: list[_Definition], kind: str, number: int, *position: int) -> object:
    if kind != "line":
        return (frame.objects if kind == "object" else frame.spans)[number]
    line, column, end_line, end_column = position
    first = closure[number].lines.start
    return Span(closure[number].path, first + line, column, first + end_line, end_column)
