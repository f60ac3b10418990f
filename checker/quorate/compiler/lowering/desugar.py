"""Desugaring of `match`, multiple assignment, starred displays and mutating methods into simpler syntax."""

import ast
from collections.abc import Callable, Container
from typing import Any, cast

from quorate.compiler.source import assigned_names
from quorate.language.transform.text_templates import parse_expr, parse_statements, replace_variables

VIEW_METHODS = ("values", "keys", "items", "of")
SET_UPDATES = {
    "update": "union",
    "intersection_update": "intersection",
    "difference_update": "difference",
    "symmetric_difference_update": "symmetric_difference",
}
"""The methods that update a set in place, each with the method that returns the same result as a new set."""


def split_assignment(node: ast.Assign) -> list[ast.stmt] | None:
    """Split `a, b = x, y` or `a = b = x` into simple assignments: values first, then targets from left to right.

    Return None for a single target, or for an assignment that unpacks a value.
    """
    if len(node.targets) > 1:
        prelude, [value] = bind_temps([node.value])
        return [*prelude, *(make_assign(target, value) for target in node.targets)]
    match node.targets[0], node.value:
        case ast.Tuple(targets) | ast.List(targets), ast.Tuple(values) | ast.List(values):
            if len(targets) == len(values) and not any(isinstance(item, ast.Starred) for item in (*targets, *values)):
                prelude, values = bind_temps(values)
                return [*prelude, *map(make_assign, targets, values)]
    return None


def expand_pop(target: ast.expr, call: ast.expr, sequence: ast.expr, position: list[ast.expr]) -> list[ast.stmt]:
    """Expand `x = s.pop(i)` into three steps: read the element, remove it, and assign it."""
    last = ast.copy_location(ast.UnaryOp(ast.USub(), ast.copy_location(ast.Constant(1), call)), call)
    element = ast.copy_location(ast.Subscript(sequence, position[0] if position else last, ast.Load()), call)
    prelude, [value] = bind_temps([element])
    return [*prelude, ast.copy_location(ast.Expr(call), call), make_assign(target, value)]


def expand_set_pop(call: ast.expr, items: ast.expr) -> tuple[list[ast.stmt], ast.expr]:
    """Expand `s.pop()` on a set. Return the statements that pick and remove an element, and the name that holds it."""
    name = "the popped element"
    loop = ast.comprehension(ast.copy_location(ast.Name(name, ast.Store()), call), items, [], 0)
    elements = ast.copy_location(ast.GeneratorExp(ast.copy_location(ast.Name(name, ast.Load()), call), [loop]), call)
    prelude, [value] = bind_temps([call_builtin(next, elements)])
    discard = ast.copy_location(ast.Attribute(items, "discard", ast.Load()), call)
    remove = ast.copy_location(ast.Call(discard, [value], []), call)
    return [*prelude, ast.copy_location(ast.Expr(remove), call)], value


def expand_starred(node: ast.List | ast.Tuple | ast.Set) -> ast.expr | None:
    """Rewrite `[*a, x]` as `list(a) + [x]`, and likewise for tuples and sets. Return None if no item is starred."""
    if not any(isinstance(item, ast.Starred) for item in node.elts):
        return None
    builtin = {ast.List: list, ast.Tuple: tuple, ast.Set: set}[type(node)]
    parts: list[ast.expr] = []
    for item in node.elts:
        if isinstance(item, ast.Starred):
            parts.append(ast.copy_location(call_builtin(builtin, item.value), item))
        else:
            parts.append(_literal_of_same_kind(node, [item]))
    operator = ast.BitOr() if isinstance(node, ast.Set) else ast.Add()
    result = parts[0]
    for part in parts[1:]:
        result = ast.copy_location(ast.BinOp(result, operator, part), node)
    return result


def call_builtin(builtin: Callable[..., Any], argument: ast.expr) -> ast.Call:
    """Build `builtin(argument)`. The call embeds the builtin itself, in case the model's file shadows its name."""
    function = ast.copy_location(ast.Constant(cast("Any", builtin)), argument)
    return ast.copy_location(ast.Call(function, [argument], []), argument)


def _literal_of_same_kind(node: ast.List | ast.Tuple | ast.Set, elements: list[ast.expr]) -> ast.expr:
    display = ast.Set(elements) if isinstance(node, ast.Set) else type(node)(elements, ast.Load())
    return ast.copy_location(display, node)


def match_to_if(node: ast.Match, used_names: Container[str]) -> list[ast.stmt] | None:
    """Rewrite `match` as an `if` chain, or return None if a pattern is unsupported."""
    is_tuple = isinstance(node.subject, ast.Tuple)
    parts = node.subject.elts if isinstance(node.subject, ast.Tuple) else [node.subject]
    # Type narrowing applies only to names, so class patterns need a named subject.
    tests_type = any(isinstance(part, ast.MatchClass) for case in node.cases for part in ast.walk(case.pattern))
    reusable = [isinstance(part, ast.Name) if tests_type else _is_simple_read(part) for part in parts]
    # A capture must not overwrite a subject that is read again.
    captured = set(assigned_names(part for case in node.cases for part in ast.walk(case.pattern)))
    rebound = [any(isinstance(name, ast.Name) and name.id in captured for name in ast.walk(part)) for part in parts]
    reusable = [can_reuse and not is_rebound for can_reuse, is_rebound in zip(reusable, rebound, strict=True)]
    prelude, values = bind_temps([part for part, can_reuse in zip(parts, reusable, strict=True) if not can_reuse])
    subjects = [part if can_reuse else values.pop(0) for part, can_reuse in zip(parts, reusable, strict=True)]
    orelse: list[ast.stmt] = []
    for case in reversed(node.cases):
        patterns = [case.pattern]
        if is_tuple and isinstance(case.pattern, ast.MatchSequence) and len(case.pattern.patterns) == len(subjects):
            patterns = case.pattern.patterns
        elif is_tuple and is_catch_all(case):
            # The items may have different types, so build the tuple only if it is used.
            targets = [ast.Name(name, ast.Store()) for name in assigned_names([case.pattern]) if name in used_names]
            value = ast.copy_location(ast.Tuple(subjects, ast.Load()), node.subject)
            orelse = [*(make_assign(ast.copy_location(target, case.pattern), value) for target in targets), *case.body]
            continue
        elif is_tuple:
            return None
        if any(isinstance(part, ast.MatchClass) for pattern in patterns for part in ast.walk(pattern)):
            statements = _class_pattern_case(case, patterns, subjects, orelse)
            if statements is None:
                return None
            orelse = statements
            continue
        captures = [(s, p) for s, p in zip(subjects, patterns, strict=False) if isinstance(p, ast.MatchAs) and p.name]
        conditions = [_pattern_test(s, p) for s, p in zip(subjects, patterns, strict=False) if not _is_irrefutable(p)]
        tests = [test for test in conditions if test is not None]
        bindings = [make_assign(ast.copy_location(ast.Name(str(p.name), ast.Store()), p), s) for s, p in captures]
        if len(tests) < len(conditions) or (bindings and (is_tuple or tests) and case.guard is not None):
            return None
        if case.guard is not None:
            # As in Python, a capture is bound even if the guard fails.
            orelse = [*bindings, _make_if([*tests, case.guard], case.body, orelse, case.pattern)]
        else:
            body = [*bindings, *case.body]
            orelse = [_make_if(tests, body, orelse, case.pattern)] if tests else body
    return [*prelude, *orelse]


def _class_pattern_case(
    case: ast.match_case, patterns: list[ast.pattern], subjects: list[ast.expr], orelse: list[ast.stmt]
) -> list[ast.stmt] | None:
    """Rewrite a case such as `case self.Ask(src=s):` as an `if`, or return None if it is unsupported."""
    tests: list[ast.expr] = []
    captures: list[tuple[ast.MatchAs, ast.expr]] = []
    for subject, pattern in zip(subjects, patterns, strict=False):
        if not _destructure(subject, pattern, tests, captures):
            return None
    bindings = [make_assign(ast.copy_location(ast.Name(str(p.name), ast.Store()), p), value) for p, value in captures]
    if case.guard is None:
        return [_make_if(tests, [*bindings, *case.body], orelse, case.pattern)]
    # Captures are visible in the guard, and stay bound even if it fails.
    values = {str(p.name): value for p, value in captures}
    guard = replace_variables(case.guard, values)
    prelude = [_make_if(tests, list(bindings), [], case.pattern)] if bindings else []
    return [*prelude, _make_if([*tests, guard], [*bindings, *case.body], orelse, case.pattern)]


def _destructure(
    subject: ast.expr, pattern: ast.pattern, tests: list[ast.expr], captures: list[tuple[ast.MatchAs, ast.expr]]
) -> bool:
    """Append a pattern's conditions to `tests` and its bindings to `captures`. Return False if it is unsupported."""
    match pattern:
        case ast.MatchAs(None, None):
            return True
        case ast.MatchAs(inner):
            captures.append((pattern, subject))
            return inner is None or _destructure(subject, inner, tests, captures)
        case ast.MatchClass(kind, [], names, patterns):
            function = ast.copy_location(ast.Constant(cast("Any", isinstance)), pattern)
            tests.append(ast.copy_location(ast.Call(function, [subject, kind], []), pattern))
            fields = [ast.copy_location(ast.Attribute(subject, name, ast.Load()), pattern) for name in names]
            return all(_destructure(field, p, tests, captures) for field, p in zip(fields, patterns, strict=True))
        case ast.MatchOr(patterns):
            cases: list[ast.expr] = []
            for alt in patterns:
                checks: list[ast.expr] = []
                capture_count = len(captures)
                if not _destructure(subject, alt, checks, captures) or len(captures) > capture_count or not checks:
                    return False
                cases.append(checks[0] if len(checks) == 1 else ast.copy_location(ast.BoolOp(ast.And(), checks), alt))
            tests.append(ast.copy_location(ast.BoolOp(ast.Or(), cases), pattern))
            return True
    test = _pattern_test(subject, pattern)
    if test is not None:
        tests.append(test)
    return test is not None


def is_catch_all(case: ast.match_case) -> bool:
    return case.guard is None and _is_irrefutable(case.pattern)


def _is_irrefutable(pattern: ast.pattern) -> bool:
    return isinstance(pattern, ast.MatchAs) and pattern.pattern is None


def _pattern_test(subject: ast.expr, pattern: ast.pattern) -> ast.expr | None:
    """Return the condition that `subject` matches a value, singleton or "or" pattern, or None for other patterns."""
    match pattern:
        case ast.MatchValue(value):
            return ast.copy_location(ast.Compare(subject, [ast.Eq()], [value]), pattern)
        case ast.MatchSingleton(constant):
            value = ast.copy_location(ast.Constant(constant), pattern)
            return ast.copy_location(ast.Compare(subject, [ast.Is()], [value]), pattern)
        case ast.MatchOr(patterns):
            tests = [test for option in patterns if (test := _pattern_test(subject, option)) is not None]
            return ast.copy_location(ast.BoolOp(ast.Or(), tests), pattern) if len(tests) == len(patterns) else None
    return None


def _make_if(tests: list[ast.expr], body: list[ast.stmt], orelse: list[ast.stmt], location: ast.pattern) -> ast.stmt:
    test = tests[0] if len(tests) == 1 else ast.copy_location(ast.BoolOp(ast.And(), tests), location)
    return ast.copy_location(ast.If(test, body, orelse), location)


def _is_simple_read(node: ast.expr) -> bool:
    """Return True for a name or an attribute of a name, which is safe to evaluate repeatedly."""
    return isinstance(node, ast.Name) or (isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name))


def bind_temps(values: list[ast.expr]) -> tuple[list[ast.stmt], list[ast.expr]]:
    """Assign each value to a temporary whose name cannot clash with user code. Return the assignments and names."""
    names = [f"the value at {value.lineno}:{value.col_offset}" for value in values]
    stmts = [make_assign(ast.copy_location(ast.Name(n, ast.Store()), v), v) for n, v in zip(names, values, strict=True)]
    return [*stmts], [ast.copy_location(ast.Name(n, ast.Load()), v) for n, v in zip(names, values, strict=True)]


def make_assign(target: ast.expr, value: ast.expr) -> ast.Assign:
    return ast.copy_location(ast.Assign([target], value), target)


def is_view_call(node: ast.expr) -> bool:
    """Return True for a call such as `m.items()` or `network.of(T)`, whose result can only be iterated over."""
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr in VIEW_METHODS


def is_values_call(node: ast.Call) -> bool:
    return isinstance(node.func, ast.Attribute) and node.func.attr == "values" and not node.args


def equality_generator(item: ast.expr, source: ast.expr) -> ast.GeneratorExp:
    """Build the generator `item == x for x in source`, so that `item in source` can be lowered as `any`."""
    name = "the compared value"  # Not an identifier, so it cannot capture a name in `item`.
    test = ast.Compare(item, [ast.Eq()], [ast.Name(name, ast.Load())])
    loop = ast.comprehension(ast.Name(name, ast.Store()), source, [], 0)
    generator = ast.copy_location(ast.GeneratorExp(test, [loop]), source)
    for node in (test, test.comparators[0], loop.target):
        ast.copy_location(node, source)
    return generator


def expand_insert_or_remove(seq: ast.expr, method: str, arguments: list[ast.expr], location: ast.AST) -> list[ast.stmt]:
    """Expand `s.insert(i, x)` or `s.remove(x)` into simpler statements. Return [] for other methods."""
    match method, arguments:
        case "remove", [item]:
            return parse_statements("S.pop(S.index(X))", location, {"S": seq, "X": item})
        case "insert", [position, item]:
            prelude, [index, value] = bind_temps([position, item])
            parts = {"S": seq, "I": index, "X": value}
            return [*prelude, *parse_statements("S = S[:I] + (X,) + S[I:]", location, parts)]
    return []


def set_update_as_value(call: ast.Call, function: ast.Attribute) -> ast.expr:
    """Rewrite `s.update(t)` as `s.union(t)`, and likewise for the other `SET_UPDATES`."""
    method = ast.copy_location(ast.Attribute(function.value, SET_UPDATES[function.attr], ast.Load()), function)
    return ast.copy_location(ast.Call(method, call.args, call.keywords), call)


def expand_map_update(mapping: ast.expr, entries: ast.Dict) -> list[ast.stmt]:
    """Expand `m.update({k: v, ...})` into assignments. As in a dict, only the last value of a key is stored."""
    pairs = zip(entries.keys, entries.values, strict=True)
    statements, temps = bind_temps([part for pair in pairs for part in pair if part is not None])
    keys = temps[::2]
    for position, (key, value) in enumerate(zip(keys, temps[1::2], strict=True)):
        parts = {"M": mapping, "K": key, "V": value, "LATER": ast.Tuple(keys[position + 1 :], ast.Load())}
        source = "M[K] = V" if key is keys[-1] else "if K not in LATER: M[K] = V"
        statements += parse_statements(source, key, parts)
    return statements


def fromkeys_as_comprehension(call: ast.Call, keys: ast.expr, value: ast.expr | None) -> ast.expr:
    """Rewrite `dict.fromkeys(keys, value)` as `{k: value for k in keys}`."""
    name = "the key"  # Not an identifier, so it cannot capture a name in `value`.
    loop = ast.comprehension(ast.copy_location(ast.Name(name, ast.Store()), keys), keys, [], 0)
    key = ast.copy_location(ast.Name(name, ast.Load()), keys)
    return ast.copy_location(ast.DictComp(key, value or ast.copy_location(ast.Constant(None), call), [loop]), call)


def mutation_as_operator(owner: ast.expr, method: str, item: ast.expr, location: ast.AST) -> ast.expr | None:
    """Return a collection's value after a mutating method, such as `s + (x,)` for `append`; None if unsupported."""
    singleton = ast.copy_location(ast.Set([item]), item)
    operator, operand = {
        "add": (ast.BitOr(), singleton),
        "discard": (ast.Sub(), singleton),
        "append": (ast.Add(), ast.copy_location(ast.Tuple([item], ast.Load()), item)),
        "extend": (ast.Add(), item),
    }.get(method, (None, item))
    return None if operator is None else ast.copy_location(ast.BinOp(owner, operator, operand), location)


def reordering_as_value(call: ast.Call, function: ast.Attribute) -> ast.expr | None:
    """Return a sequence's value after `sort` or `reverse`, or None for any other call."""
    if function.attr == "sort" and not call.args:
        result = call_builtin(sorted, function.value)
        result.keywords = call.keywords
        return result
    if function.attr == "reverse" and not call.args and not call.keywords:
        return parse_expr("S[::-1]", call, {"S": function.value})
    return None


def replace_slice(target: ast.Subscript, bounds: ast.Slice, items: ast.expr | None) -> ast.stmt:
    """Rewrite `s[a:b] = items`, or `del s[a:b]`, as an assignment to `s`. The bounds must be integers."""
    parts = {"S": target.value, "A": bounds.lower, "B": bounds.upper, "ITEMS": items}
    parts["LEN"] = ast.copy_location(ast.Constant(cast("Any", len)), target)
    parts["MAX"] = ast.copy_location(ast.Constant(cast("Any", max)), target)
    # A slice that ends before it starts is empty, and the items are inserted at its start.
    end = "MAX(LEN(S[:A]), LEN(S[:B]))" if bounds.lower else "B"
    pieces = {"S[:A]": bounds.lower, "ITEMS": items, f"S[{end}:]": bounds.upper}
    source = " + ".join(piece for piece, needed in pieces.items() if needed) or "()"
    return make_assign(target.value, parse_expr(source, target, {name: part for name, part in parts.items() if part}))


def flatten_starred(starred: ast.expr) -> ast.expr:
    """Rewrite `*groups` as the set of the elements of all groups."""
    assert isinstance(starred, ast.Starred)
    groups = starred.value
    if isinstance(groups, ast.GeneratorExp):
        # `*` exhausts the generator before the call.
        groups = ast.copy_location(ast.ListComp(groups.elt, groups.generators), groups)
    return parse_expr("{item for group in GROUPS for item in group}", starred, {"GROUPS": groups})
