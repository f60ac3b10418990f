"""Source locations of a model's declarations, and syntactic queries on its class body."""

import ast
import enum
import linecache
import os
import re
import sys
import types
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from quorate.data.errors import Span
from quorate.language.source.parse_cache import parse_file

_PACKAGE_DIR = f"{Path(__file__).parents[2]}{os.sep}"
_STANDARD_DIR = f"{Path(linecache.__file__).parent}{os.sep}"


@dataclass(frozen=True)
class DeclaringStatement:
    """The statement in a class body that binds a name."""

    path: str
    node: ast.stmt

    @property
    def value(self) -> ast.expr | None:
        """The assigned expression, or None for a method or a nested class."""
        return self.node.value if isinstance(self.node, ast.Assign | ast.AnnAssign) else None

    def span(self) -> Span:
        """Return the span of the assigned expression, or of the name of a method or class."""
        if self.value is not None:
            return node_span(self.value, self.path)
        assert isinstance(self.node, ast.FunctionDef | ast.ClassDef)
        return name_span(self.node, self.path)

    def keyword_span(self, keyword: str, *, with_name: bool = False) -> Span:
        """Return the span of a keyword argument's value, or of the whole declaration if it has no such keyword.
        `with_name` includes the keyword itself."""
        if isinstance(self.value, ast.Call):
            for argument in self.value.keywords:
                if argument.arg == keyword:
                    return node_span(argument if with_name else argument.value, self.path)
        return self.span()


def node_span(node: ast.expr | ast.stmt | ast.keyword | ast.alias, path: str) -> Span:
    end_line, end_column = node.end_lineno, node.end_col_offset
    return Span(path, node.lineno, node.col_offset, end_line or node.lineno, end_column or node.col_offset + 1)


def name_span(node: ast.FunctionDef | ast.ClassDef, path: str) -> Span:
    """Return the span of the name in a `def` or `class` header."""
    keyword = "def " if isinstance(node, ast.FunctionDef) else "class "
    start = node.col_offset + len(keyword)
    return Span(path, node.lineno, start, node.lineno, start + len(node.name.encode()))


def find_declaration(model: type, name: str) -> DeclaringStatement | None:
    """Find the statement that binds `name` in a class or its bases. Return None if its source is unavailable."""
    owner = next((base for base in model.__mro__ if name in vars(base)), None)
    located = None if owner is None else find_class_def(owner)
    if located is None:
        return None
    path, body = located
    for statement in reversed(body.body):
        match statement:
            case ast.Assign(targets=[ast.Name(id=target)]) | ast.AnnAssign(target=ast.Name(id=target)):
                matches = target == name
            case ast.FunctionDef(name=defined) | ast.ClassDef(name=defined):
                matches = defined == name
            case _:
                matches = False
        if matches:
            return DeclaringStatement(path, statement)
    return None


def action_line(model: type, name: str) -> str:
    """Return the line at which an action starts, as in `def take(self, w):  (jobs.py:20)`, or "" if it is generated."""
    # Injected faults wrap an action in a generated subclass, so the user's method may belong to a base class.
    members = (vars(base).get(name) for base in model.__mro__)
    codes = (getattr(getattr(member, "body", member), "__code__", None) for member in members)
    code = next((code for code in codes if code and not is_generated_path(code.co_filename)), None)
    if code is None or is_library_path(code.co_filename):
        return ""
    first = code.co_firstlineno
    for number, line in enumerate(map(str.strip, linecache.getlines(code.co_filename)[first - 1 :]), first):
        # A method's code starts at its decorators. A step of a process or transaction starts at a statement.
        if line.startswith("def ") or (number == first and not line.startswith("@")):
            return f"{line}  ({Path(code.co_filename).name}:{number})"
    return ""


def assigned_expressions(model: type) -> Iterator[tuple[str, ast.expr]]:
    """Yield (path, right-hand side) for each assignment in a class body and at the top level of its module."""
    path, body = find_class_def(model) or ("", None)
    for statement in (*parse_file(path).tree.body, *body.body) if body is not None else ():
        if isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value is not None:
            yield path, statement.value


def redefined_methods(model: type) -> Iterator[tuple[str, Span]]:
    """Yield the name and span of each method that a later `def` replaces, unless that `def`'s decorator uses it."""
    path, body = find_class_def(model) or ("", None)
    methods: dict[str, ast.FunctionDef] = {}
    for statement in body.body if body is not None else ():
        if not isinstance(statement, ast.FunctionDef):
            continue
        name = statement.name
        used = {node.id for part in statement.decorator_list for node in ast.walk(part) if isinstance(node, ast.Name)}
        if name in methods and name not in used:
            yield name, name_span(methods[name], path)
        methods[name] = statement


def find_redefined_class(model: type) -> Span | None:
    """Return the span of an unused class in the model's file that a later class of the same name replaces."""
    path, body = find_class_def(model) or ("", None)
    earlier = None
    for statement in parse_file(path).tree.body if body is not None else ():
        if earlier is not None and any(
            isinstance(node, ast.Name) and node.id == earlier.name for node in ast.walk(statement)
        ):
            # The earlier class survives under another name or as a base class.
            return None
        if isinstance(statement, ast.ClassDef) and statement.name == model.__name__:
            if earlier is not None:
                return name_span(earlier, path)
            earlier = statement
    return None


def attributes_in_conditions(model: type) -> set[str]:
    """Return the attribute names that appear in the `if` conditions of a class body."""
    path, body = find_class_def(model) or ("", None)
    inside = {id(node) for node in ast.walk(body)} if body is not None else set()
    tests = [test for test, _ in parse_file(path).branches if id(test) in inside] if body is not None else []
    return {node.attr for test in tests for node in ast.walk(test) if isinstance(node, ast.Attribute)}


def names_read_in_classes(classes: Iterable[type]) -> set[str]:
    """Return the bare names that the class bodies read, mostly in declarations and decorators."""
    bodies = [find_class_def(cls) for cls in classes]
    walked = (node for body in bodies if body is not None for node in ast.walk(body[1]))
    return {node.id for node in walked if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)}


def attributes_used_in_classes(classes: Iterable[type]) -> set[str]:
    """Return the attribute names that the class bodies read or write, mostly in methods."""
    bodies = [find_class_def(cls) for cls in classes]
    walked = (node for body in bodies if body is not None for node in ast.walk(body[1]))
    return {node.attr for node in walked if isinstance(node, ast.Attribute)}


def class_span(model: type) -> Span | None:
    """Return the span of the name in a class header, or None if the source is unavailable."""
    located = find_class_def(model)
    return None if located is None else name_span(located[1], located[0])


def find_class_def(model: type) -> tuple[str, ast.ClassDef] | None:
    """Return the file and the syntax tree of a class, or None if its source is unavailable."""
    path = _class_source_path(model)
    if path is None:
        return None
    # The file may have been edited and reloaded.
    linecache.checkcache(path)
    try:
        node = parse_file(path).classes.get(model.__name__)
    except SyntaxError:
        return None
    return None if node is None else (path, node)


def _class_source_path(model: type) -> str | None:
    """Return the file that defines a class, preferring its methods' file name, which also identifies notebook cells."""
    declared = vars(model).values()
    methods = (getattr(member, "body", None) or getattr(member, "predicate", None) or member for member in declared)
    codes = (member.__code__ for member in methods if isinstance(member, types.FunctionType))
    paths = (code.co_filename for code in codes if code.co_qualname.startswith(f"{model.__qualname__}."))
    return next(paths, None) or getattr(sys.modules.get(model.__module__), "__file__", None)


_INSTALLED_PACKAGE = re.compile(r"(?:site|dist)-packages[/\\](\w+)")
MODEL_PACKAGES: set[str] = set()
"""The top-level packages that have defined a model."""


def is_quorate_source(path: str) -> bool:
    return path.startswith(_PACKAGE_DIR)


def is_generated_path(path: str) -> bool:
    """Return True for the pseudo file name of generated code, which ends in a digest. A notebook's cell has none."""
    return re.fullmatch(r"<.* [0-9a-f]{8}>", path) is not None


def is_library_path(path: str) -> bool:
    """Return True for a file of Quorate, of the standard library, or of an installed package that has no models."""
    is_standard = path.startswith(_STANDARD_DIR) and "-packages" not in path
    if is_standard or path.startswith(("<frozen", _PACKAGE_DIR)):
        return True
    installed = _INSTALLED_PACKAGE.search(path)
    return installed is not None and not _uses_quorate(installed[1])


def _uses_quorate(package: str) -> bool:
    return package.startswith("quorate") or package in MODEL_PACKAGES


def is_library_module(module: types.ModuleType | None) -> bool:
    """Return True for a module of Quorate or of the standard library. A user's file may have the name of one."""
    if module is None:
        return False
    is_standard = module.__name__.partition(".")[0] in sys.stdlib_module_names
    path = getattr(module, "__file__", None)
    return is_standard if path is None else is_library_path(path) or (is_standard and not path.endswith(".py"))


def exception_span(error: BaseException) -> Span | None:
    """Return the source span of the innermost traceback frame outside the Quorate package and `enum`."""
    # This is a hot path, and the `traceback` module would load the source of every frame.
    if isinstance(error.__cause__, StopIteration):
        error = error.__cause__
    innermost, trace = None, error.__traceback__
    while trace is not None:
        frame = trace.tb_frame
        if not is_quorate_source(frame.f_code.co_filename) and frame.f_globals is not vars(enum):
            innermost = trace
        trace = trace.tb_next
    if innermost is None:
        return None
    return instruction_span(innermost.tb_frame.f_code, innermost.tb_lasti, innermost.tb_lineno)


def calling_span() -> Span | None:
    """Return the source span of the running call in the innermost frame outside the Quorate package."""
    frame: types.FrameType | None = sys._getframe()
    while frame is not None and is_quorate_source(frame.f_code.co_filename):
        frame = frame.f_back
    return None if frame is None else instruction_span(frame.f_code, frame.f_lasti, frame.f_lineno)


def instruction_span(code: types.CodeType, offset: int, fallback_line: int) -> Span:
    line, end_line, start, end = next(islice(code.co_positions(), offset // 2, None))
    line = line or fallback_line
    return Span(code.co_filename, line, start or 0, end_line or line, end or (start or 0) + 1)
