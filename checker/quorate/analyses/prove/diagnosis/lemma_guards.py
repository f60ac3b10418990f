"""Suggested edits that weaken false lemmas with a guard, such as `if s.role[p] == Role.LEADER` in an `all(...)`.

A change of the model often falsifies a lemma only in a role in which a node ignores the lemma's variables. A guard must
survive the known counterexamples and a search for more. It is suggested only if the proof then passes.
"""

import ast
import hashlib
import itertools
import linecache
import re
import types
from collections.abc import Callable, Container, Iterator, Sequence
from dataclasses import replace

from quorate.analyses.prove.lemma_test import SHIPPED_PACKAGES, find_false_lemmas, violation_along
from quorate.compiler.build import ModelBuild
from quorate.data.obligations import FailedObligation, LineEdit
from quorate.host.deadline import Deadline
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import SOURCES_KEY, find_function_def, parse_file, register_source
from quorate.language.types import EnumType, MapType, NodeType

MAX_SEARCHES = 3
MAX_EXCLUDED_VALUES = 3
CLOSING_PARENTHESES = re.compile(rb"(?:(?:[\s\\]|#.*\n)*\))*")


def find_guards(
    build: ModelBuild,
    lemmas: Sequence[Property],
    false_lemmas: Sequence[FailedObligation],
    passes: Callable[[Sequence[Property]], bool],
    deadline: Deadline,
) -> tuple[LineEdit, ...]:
    """Return edits that guard the false ones of `lemmas`, if the proof, tried only once, `passes` with them."""
    traces = list(false_lemmas)
    suspects = [lemma for lemma in lemmas if any(trace.property == lemma.name for trace in traces)]
    used_names = {name for path in _source_files(lemmas) for name in _used_names(path)}
    suspects = [lemma for lemma in suspects if _is_editable(lemma, used_names)]
    for _ in range(MAX_SEARCHES):
        guarded: dict[Property, Property] = {}
        edits: list[LineEdit] = []
        for lemma in suspects:
            for candidate, lines in _guarded_versions(build.model, lemma):
                # A report escapes characters such as tabs, and would then print other code than was proved.
                is_printable = all(line.text.strip().isprintable() for line in lines)
                if is_printable and not any(violation_along(build, candidate, trace) for trace in traces):
                    guarded[lemma] = candidate
                    edits += lines
                    break
        if not guarded or deadline.is_over():
            break
        new_traces = list(find_false_lemmas(build, list(guarded.values()), deadline))
        if not new_traces:
            return tuple(sorted(edits)) if passes([guarded.get(lemma, lemma) for lemma in lemmas]) else ()
        traces += new_traces
    return ()


def _guarded_versions(model: Model, lemma: Property) -> Iterator[tuple[Property, list[LineEdit]]]:
    """Yield the lemma with a guard in each `all(...)` about a node. Guards that exclude fewer values come first."""
    function = lemma.predicate
    definition = find_function_def(function) if lemma.kind == "invariant" else None
    if definition is None or not definition.args.args:
        return
    state = definition.args.args[0].arg
    guardable: dict[tuple[str, str], list[ast.GeneratorExp]] = {}
    for generator in _universal_generators(definition):
        filters = [ast.unparse(condition) for loop in generator.generators for condition in loop.ifs]
        for node, variable in _enums_of_nodes(model, generator, state):
            # A lemma about one value has nothing left to exclude.
            if not any(text.startswith(f"{state}.{variable}[{node}] == ") for text in filters):
                guardable.setdefault((node, variable), []).append(generator)
    for count, (node, variable) in itertools.product(range(1, MAX_EXCLUDED_VALUES + 1), guardable):
        values = _enum_values(model, variable, state, function.__globals__)
        for kept in itertools.combinations(values, len(values) - count) if count < len(values) else ():
            test = f"== {kept[0]}" if len(kept) == 1 else f"in ({', '.join(kept)})"
            yield _with_guard(lemma, guardable[node, variable], f" if {state}.{variable}[{node}] {test}")


def _source_files(properties: Sequence[Property]) -> set[str]:
    """Return the files of the properties, and those that were loaded with them."""
    functions = [prop.predicate for prop in properties if isinstance(prop.predicate, types.FunctionType)]
    records = filter(None, (function.__globals__.get(SOURCES_KEY) for function in functions))
    return {function.__code__.co_filename for function in functions}.union(*(record.files for record in records))


def _used_names(path: str) -> Iterator[str]:
    """Yield the names that a file calls, renames or passes on. Listing a lemma does not count."""
    for parent in ast.walk(parse_file(path).tree):
        match parent:
            case ast.List() | ast.Tuple() | ast.Call(ast.Name("invariant") | ast.Attribute(attr="invariant")):
                continue
        for node in ast.iter_child_nodes(parent):
            match node:
                case ast.Name(name) | ast.Attribute(attr=name) | ast.alias(name, str()):
                    yield name


def _is_editable(lemma: Property, used_names: Container[str]) -> bool:
    """Return True for a plain function of the user's that no other code uses, so that an edit changes only it."""
    function = lemma.predicate
    is_shipped = function.__module__.partition(".")[0] in SHIPPED_PACKAGES
    return not (is_shipped or function.__closure__ or function.__defaults__ or function.__name__ in used_names)


def _universal_generators(node: ast.AST) -> Iterator[ast.GeneratorExp]:
    """Yield the argument of each outermost `all(...)`."""
    match node:
        case ast.Call(ast.Name("all"), [ast.GeneratorExp() as generator]):
            yield generator
        case ast.FunctionDef() | ast.Return() | ast.BoolOp():
            for child in ast.iter_child_nodes(node):
                yield from _universal_generators(child)


def _enums_of_nodes(model: Model, generator: ast.GeneratorExp, state: str) -> list[tuple[str, str]]:
    """Return each index such as `p` or `reply.dst` that denotes a node, with each enum variable of that node."""
    maps = {name: kind for name, kind in model._meta.variables.items() if isinstance(kind, MapType)}
    enums = [name for name, kind in maps.items() if isinstance(kind.value_type, EnumType)]
    bound = {part.id for loop in generator.generators for part in ast.walk(loop.target) if isinstance(part, ast.Name)}
    pairs = []
    for part in ast.walk(generator):
        match part:
            case ast.Subscript(
                ast.Attribute(ast.Name(owner), name), ast.Name(root) | ast.Attribute(ast.Name(root)) as index
            ) if owner == state and root in bound and name in maps and isinstance(maps[name].key_type, NodeType):
                pairs += [(ast.unparse(index), enum) for enum in enums if maps[enum].key_type == maps[name].key_type]
    return list(dict.fromkeys(pairs))


def _enum_values(model: Model, variable: str, state: str, scope: dict[str, object]) -> list[str]:
    """Return the source of each value of an enum variable, or nothing if the lemma cannot name the enum."""
    kind = model._meta.variables[variable].parts[1]
    assert isinstance(kind, EnumType)
    if getattr(model, kind.name, None) is kind.enum:
        return [f"{state}.{kind.name}.{member.name}" for member in kind.members]
    return [f"{kind.name}.{member.name}" for member in kind.members if scope.get(kind.name) is kind.enum]


def _with_guard(lemma: Property, generators: Sequence[ast.GeneratorExp], guard: str) -> tuple[Property, list[LineEdit]]:
    """Append `guard` to the generators in a copy of the lemma's file. Return the lemma of that copy, and the edits."""
    function, code = lemma.predicate, lemma.predicate.__code__
    old_lines = linecache.getlines(code.co_filename)
    source = "".join(old_lines).encode()
    offsets = [0, *itertools.accumulate(len(line.encode()) for line in old_lines)]
    for generator in reversed(generators):
        loop = generator.generators[-1]
        last = [loop.iter, *loop.ifs][-1]
        start, end = (offsets[(node.end_lineno or 0) - 1] + (node.end_col_offset or 0) for node in (last, generator))
        # The last clause may be in parentheses, which its position omits.
        closing = CLOSING_PARENTHESES.match(source, start, end - 1)
        assert closing is not None
        source = source[: closing.end()] + guard.encode() + source[closing.end() :]
    # The compiler caches source by file name, so the name must depend on the content.
    path = f"<guarded lemmas {hashlib.sha256(source).hexdigest()[:8]}>"
    register_source(source.decode(), path)
    edited = types.FunctionType(parse_file(path).code_objects[code.co_firstlineno, code.co_name], function.__globals__)
    pairs = enumerate(zip(old_lines, linecache.getlines(path), strict=True), 1)
    edits = [LineEdit(code.co_filename, number, new.rstrip()) for number, (old, new) in pairs if old != new]
    return replace(lemma, predicate=edited, given=lemma.name), edits
