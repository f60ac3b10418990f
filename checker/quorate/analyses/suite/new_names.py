"""The guess which parameters, variables, actions and properties an edit has renamed. The caller must confirm it."""

import ast
import difflib
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from quorate.data.trace import Trace
from quorate.language.model import Model

WORD = re.compile(r"(\w+)")


def pair_renamings(old: Sequence[str], new: Sequence[str]) -> dict[str, str]:
    """Pair each name that has disappeared with the new one that is declared in its place."""
    pairs: list[tuple[str, str]] = []
    for _, old_start, old_end, new_start, new_end in difflib.SequenceMatcher(None, old, new).get_opcodes():
        if old_end - old_start == new_end - new_start:
            pairs += zip(old[old_start:old_end], new[new_start:new_end], strict=True)
    return {before: after for before, after in pairs if before not in new and after not in old}


def names_by_kind(model: Model) -> list[list[str]]:
    """Return the names of a model's parameters, variables, actions and properties, each in declaration order."""
    meta = type(model)._meta
    properties = [prop.name for prop in (*meta.model_properties(), *meta.model_lemmas())]
    variables = [name for name, declared in model._declared.items() if declared.is_variable]
    return [list(meta.parameters()), variables, [action.name for action in model._meta.actions], properties]


def pair_names(old: Model, new: Model) -> dict[str, str]:
    """Return the new name of each declaration that seems to be renamed."""
    kinds = map(pair_renamings, names_by_kind(old), names_by_kind(new))
    return {before: after for pairs in kinds for before, after in pairs.items()}


def with_new_names(text: str, names: Mapping[str, str]) -> str:
    return WORD.sub(lambda word: names.get(word[0], word[0]), text)


def is_renamed_source(old: bytes, new: bytes, names: Mapping[str, str]) -> bool:
    """Return True if two modules differ only in comments, docstrings, and in some uses of the old `names`.

    The old module then has none of the new names, so none of them can capture a local.
    """
    for function in (node for node in ast.walk(ast.parse(new)) if isinstance(node, ast.FunctionDef | ast.Lambda)):
        used = {node.id for node in ast.walk(function) if isinstance(node, ast.Name)}
        used |= {node.arg for node in ast.walk(function) if isinstance(node, ast.arg)}
        # A local that is renamed at only some of its uses has become two.
        if any(used.issuperset(pair) for pair in names.items()):
            return False
    former = {after: before for before, after in names.items()}
    constants = (node.value for node in ast.walk(ast.parse(new)) if isinstance(node, ast.Constant))
    strings = {value for value in constants if isinstance(value, str)}
    # Likewise, two strings that were equal may now differ.
    if len({with_new_names(string, former) for string in strings}) < len(strings):
        return False
    return _code_of(old) == with_new_names(_code_of(new), former)


def _code_of(source: bytes) -> str:
    tree = ast.parse(source)
    for node in ast.walk(tree):
        if isinstance(node, ast.Module | ast.ClassDef | ast.FunctionDef) and ast.get_docstring(node) is not None:
            del node.body[0]
    return ast.unparse(tree)


def renamed_trace(trace: Trace, names: Mapping[str, str]) -> Trace:
    """Rename those parts of a trace that a replay reads."""

    def keys[Value](values: Mapping[str, Value]) -> dict[str, Value]:
        return {with_new_names(name, names): value for name, value in values.items()}

    return replace(
        trace,
        parameters=keys(trace.parameters),
        property=trace.property and with_new_names(trace.property, names),
        steps=tuple(
            replace(step, action=step.action and with_new_names(step.action, names), state=keys(step.state))
            for step in trace.steps
        ),
        fault=trace.fault and replace(trace.fault, action=with_new_names(trace.fault.action, names)),
    )
