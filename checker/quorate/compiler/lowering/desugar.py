"""Statements that mean several simpler ones: `match`, and assignments to several places at once."""

from __future__ import annotations

import ast
from collections.abc import Container
from typing import Any, cast

from quorate.compiler.source import assigned_names
from quorate.language.transform.text_templates import statements, with_parts


def assignments(node: ast.Assign) -> list[ast.stmt] | None:
    """`a, b = x, y` and `a = b = x`, one by one: first all values, then the places from left to right. None for an
    assignment to one place, and for one that takes a value apart."""
    if len(node.targets) > 1:
        first, [value] = held([node.value])
        return [*first, *(assign(target, value) for target in node.targets)]
    match node.targets[0], node.value:
        case ast.Tuple(targets) | ast.List(targets), ast.Tuple(values) | ast.List(values):
            if len(targets) == len(values) and not any(isinstance(one, ast.Starred) for one in (*targets, *values)):
                first, values = held(values)
                return [*first, *map(assign, targets, values)]
    return None


def taken_out(target: ast.expr, call: ast.expr, sequence: ast.expr, position: list[ast.expr]) -> list[ast.stmt]:
    """`x = s.pop(i)`: the element is read, and taken out, before it is written anywhere."""
    last = ast.copy_location(ast.UnaryOp(ast.USub(), ast.copy_location(ast.Constant(1), call)), call)
    element = ast.copy_location(ast.Subscript(sequence, position[0] if position else last, ast.Load()), call)
    first, [value] = held([element])
    return [*first, ast.copy_location(ast.Expr(call), call), assign(target, value)]


def spread(node: ast.List | ast.Tuple | ast.Set) -> ast.expr | None:
    """`[*a, x]` as `list(a) + [x]`, and so on for tuples and sets; None if nothing is spread."""
    if not any(isinstance(one, ast.Starred) for one in node.elts):
        return None
    builtin = {ast.List: list, ast.Tuple: tuple, ast.Set: set}[type(node)]
    parts: list[ast.expr] = []
    for one in node.elts:
        if isinstance(one, ast.Starred):
            # the function itself, whatever its name means in the file
            function = ast.copy_location(ast.Constant(cast("Any", builtin)), one)
            parts.append(ast.copy_location(ast.Call(function, [one.value], []), one))
        else:
            parts.append(_display(node, [one]))
    operator = ast.BitOr() if isinstance(node, ast.Set) else ast.Add()
    whole = parts[0]
    for part in parts[1:]:
        whole = ast.copy_location(ast.BinOp(whole, operator, part), node)
    return whole


def _display(node: ast.List | ast.Tuple | ast.Set, elements: list[ast.expr]) -> ast.expr:
    made = ast.Set(elements) if isinstance(node, ast.Set) else type(node)(elements, ast.Load())
    return ast.copy_location(made, node)


def branches(node: ast.Match, read: Container[str]) -> list[ast.stmt] | None:
    """`match` as `if`, `elif` and `else`; None if a pattern takes a value apart. The function uses the names `read`."""
    whole = isinstance(node.subject, ast.Tuple)
    parts = node.subject.elts if isinstance(node.subject, ast.Tuple) else [node.subject]
    # what a test says of a record is known of a name
    by_type = any(isinstance(part, ast.MatchClass) for case in node.cases for part in ast.walk(case.pattern))
    plain = [isinstance(part, ast.Name) if by_type else _is_plain(part) for part in parts]
    # a capture must not change a subject that is read again
    captured = set(assigned_names(part for case in node.cases for part in ast.walk(case.pattern)))
    changed = [any(isinstance(name, ast.Name) and name.id in captured for name in ast.walk(part)) for part in parts]
    plain = [is_plain and not is_changed for is_plain, is_changed in zip(plain, changed, strict=True)]
    first, values = held([part for part, is_plain in zip(parts, plain, strict=True) if not is_plain])
    subjects = [part if is_plain else values.pop(0) for part, is_plain in zip(parts, plain, strict=True)]
    rest: list[ast.stmt] = []
    for case in reversed(node.cases):
        patterns = [case.pattern]
        if whole and isinstance(case.pattern, ast.MatchSequence) and len(case.pattern.patterns) == len(subjects):
            patterns = case.pattern.patterns
        elif whole and catches_all(case):
            # the parts may have different types, so the tuple is only built if it is used
            targets = [ast.Name(name, ast.Store()) for name in assigned_names([case.pattern]) if name in read]
            value = ast.copy_location(ast.Tuple(subjects, ast.Load()), node.subject)
            rest = [*(assign(ast.copy_location(target, case.pattern), value) for target in targets), *case.body]
            continue
        elif whole:
            return None
        if any(isinstance(part, ast.MatchClass) for pattern in patterns for part in ast.walk(pattern)):
            taken = _record_case(case, patterns, subjects, rest)
            if taken is None:
                return None
            rest = taken
            continue
        names = [(one, p) for one, p in zip(subjects, patterns, strict=False) if isinstance(p, ast.MatchAs) and p.name]
        found = [_test(one, p) for one, p in zip(subjects, patterns, strict=False) if not _is_free(p)]
        tests = [test for test in found if test is not None]
        bound = [assign(ast.copy_location(ast.Name(str(p.name), ast.Store()), p), one) for one, p in names]
        if len(tests) < len(found) or (bound and (whole or tests) and case.guard is not None):
            return None
        if case.guard is not None:
            # a name is bound whatever the guard says
            rest = [*bound, _if([*tests, case.guard], case.body, rest, case.pattern)]
        else:
            body = [*bound, *case.body]
            rest = [_if(tests, body, rest, case.pattern)] if tests else body
    return [*first, *rest]


def _record_case(
    case: ast.match_case, patterns: list[ast.pattern], subjects: list[ast.expr], rest: list[ast.stmt]
) -> list[ast.stmt] | None:
    """A case that asks for the type of a record, such as `case self.Ask(src=s):`, and what comes after it."""
    tests: list[ast.expr] = []
    named: list[tuple[ast.MatchAs, ast.expr]] = []
    for subject, pattern in zip(subjects, patterns, strict=False):
        if not _taken_apart(subject, pattern, tests, named):
            return None
    bound = [assign(ast.copy_location(ast.Name(str(p.name), ast.Store()), p), one) for p, one in named]
    if case.guard is None:
        return [_if(tests, [*bound, *case.body], rest, case.pattern)]
    # the names have their values in the guard already, and keep them whatever it says
    values = {str(p.name): one for p, one in named}
    guard = with_parts(case.guard, values)
    before = [_if(tests, list(bound), [], case.pattern)] if bound else []
    return [*before, _if([*tests, guard], [*bound, *case.body], rest, case.pattern)]


def _taken_apart(
    subject: ast.expr, pattern: ast.pattern, tests: list[ast.expr], named: list[tuple[ast.MatchAs, ast.expr]]
) -> bool:
    """Add what is true of a value that is like a pattern, and the names in it with their values. False if no tests say
    that."""
    match pattern:
        case ast.MatchAs(None, None):
            return True
        case ast.MatchAs(inner):
            named.append((pattern, subject))
            return inner is None or _taken_apart(subject, inner, tests, named)
        case ast.MatchClass(kind, [], names, patterns):
            known = ast.copy_location(ast.Constant(cast("Any", isinstance)), pattern)
            tests.append(ast.copy_location(ast.Call(known, [subject, kind], []), pattern))
            fields = [ast.copy_location(ast.Attribute(subject, name, ast.Load()), pattern) for name in names]
            return all(_taken_apart(one, p, tests, named) for one, p in zip(fields, patterns, strict=True))
        case ast.MatchOr(patterns):
            each: list[ast.expr] = []
            for one in patterns:
                found: list[ast.expr] = []
                names_before = len(named)
                if not _taken_apart(subject, one, found, named) or len(named) > names_before or not found:
                    return False
                each.append(found[0] if len(found) == 1 else ast.copy_location(ast.BoolOp(ast.And(), found), one))
            tests.append(ast.copy_location(ast.BoolOp(ast.Or(), each), pattern))
            return True
    test = _test(subject, pattern)
    if test is not None:
        tests.append(test)
    return test is not None


def catches_all(case: ast.match_case) -> bool:
    """True if a case is taken whatever the value is."""
    return case.guard is None and _is_free(case.pattern)


def _is_free(pattern: ast.pattern) -> bool:
    return isinstance(pattern, ast.MatchAs) and pattern.pattern is None


def _test(subject: ast.expr, pattern: ast.pattern) -> ast.expr | None:
    """What is true if a value is like a pattern; None for a pattern that takes it apart."""
    match pattern:
        case ast.MatchValue(value):
            return ast.copy_location(ast.Compare(subject, [ast.Eq()], [value]), pattern)
        case ast.MatchSingleton(constant):
            value = ast.copy_location(ast.Constant(constant), pattern)
            return ast.copy_location(ast.Compare(subject, [ast.Is()], [value]), pattern)
        case ast.MatchOr(patterns):
            tests = [test for one in patterns if (test := _test(subject, one)) is not None]
            return ast.copy_location(ast.BoolOp(ast.Or(), tests), pattern) if len(tests) == len(patterns) else None
    return None


def _if(tests: list[ast.expr], body: list[ast.stmt], rest: list[ast.stmt], place: ast.pattern) -> ast.stmt:
    test = tests[0] if len(tests) == 1 else ast.copy_location(ast.BoolOp(ast.And(), tests), place)
    return ast.copy_location(ast.If(test, body, rest), place)


def _is_plain(node: ast.expr) -> bool:
    """True if a value may be read again and again: a name, or a variable of the model."""
    return isinstance(node, ast.Name) or (isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name))


def held(values: list[ast.expr]) -> tuple[list[ast.stmt], list[ast.expr]]:
    """Give each value a name that no text can have: the assignments, and how the values are read."""
    names = [f"the value at {value.lineno}:{value.col_offset}" for value in values]
    stored = [assign(ast.copy_location(ast.Name(n, ast.Store()), v), v) for n, v in zip(names, values, strict=True)]
    return stored, [ast.copy_location(ast.Name(n, ast.Load()), v) for n, v in zip(names, values, strict=True)]


def assign(target: ast.expr, value: ast.expr) -> ast.stmt:
    """`target = value`."""
    return ast.copy_location(ast.Assign([target], value), target)


def is_values(node: ast.Call) -> bool:
    """True for `m.values()`."""
    return isinstance(node.func, ast.Attribute) and node.func.attr == "values" and not node.args


def equal_to_one(item: ast.expr, source: ast.expr) -> ast.GeneratorExp:
    """`item == one for one in source`, for `item in source`."""
    name = "one_of_them"
    same = ast.Compare(item, [ast.Eq()], [ast.Name(name, ast.Load())])
    loop = ast.comprehension(ast.Name(name, ast.Store()), source, [], 0)
    made = ast.copy_location(ast.GeneratorExp(same, [loop]), source)
    for node in (same, same.comparators[0], loop.target):
        ast.copy_location(node, source)
    return made


def moved(whole: ast.expr, method: str, arguments: list[ast.expr], place: ast.AST) -> list[ast.stmt]:
    """`s.insert(i, x)` and `s.remove(x)` in simpler statements; nothing for other methods."""
    match method, arguments:
        case "remove", [item]:
            return statements("S.pop(S.index(X))", place, {"S": whole, "X": item})
        case "insert", [position, item]:
            first, [number, value] = held([position, item])
            parts = {"S": whole, "I": number, "X": value}
            return [*first, *statements("S = S[:I] + (X,) + S[I:]", place, parts)]
    return []


def changed(whole: ast.expr, method: str, item: ast.expr, place: ast.AST) -> ast.expr | None:
    """What a collection is after a method has changed it; None if no operator says that."""
    single = ast.copy_location(ast.Set([item]), item)
    operator, other = {
        "add": (ast.BitOr(), single),
        "discard": (ast.Sub(), single),
        "append": (ast.Add(), ast.copy_location(ast.Tuple([item], ast.Load()), item)),
        "extend": (ast.Add(), item),
    }.get(method, (None, item))
    return None if operator is None else ast.copy_location(ast.BinOp(whole, operator, other), place)
