"""The source fingerprints of search directories of formats 2 to 5.

Such a directory is compared using the method that wrote it, and is then upgraded to the current fingerprints.
"""

import ast
import copy
import dataclasses
from collections.abc import Callable, Iterable, Iterator, Mapping
from types import FunctionType
from typing import Any

from quorate.analyses.compatibility.explicit_copies import released_form
from quorate.compiler.fingerprint import DependencyClosure, Fingerprinter
from quorate.compiler.source import SourceFunction
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.property_templates import property_template, step_property_template
from quorate.language.types import Type

_FORMER_NAMES = ((property_template, "promise"), (step_property_template, "promise_of_steps"))
"""The decorators of the shipped property templates, with the names that their format-2 fingerprints contain."""
_HOOKS = {
    "commit_up_to": (["self", "i", "n"], "self.commit_index[i] = n"),
    "replace_log": (["self", "j", "entries"], "self.log[j] = entries"),
}
"""The methods of the shipped Raft that its callers spelled out when formats 2 and 3 were written, each with its
parameters and body. Each body evaluates every parameter once, so inlining it does not change behavior."""


class Format5Fingerprints(Fingerprinter):
    """The fingerprints of formats 4 and 5, which cover the shipped models as earlier releases had them."""

    shares_stores = True

    def _source(self, function: FunctionType) -> SourceFunction:
        source = super()._source(function)
        tree = released_form(function, source.tree, type(self.model), shares_stores=self.shares_stores)
        return source if tree is source.tree else dataclasses.replace(source, tree=tree)


class Format5WithStoredCopies(Format5Fingerprints):
    """The format 5 fingerprints of a model that has not needed an edit for error Q510."""

    shares_stores = False


class Format3Fingerprints(Format5Fingerprints):
    """Fingerprints that also cover the names in a function's decorators and annotations."""

    def _nodes(self, source: SourceFunction) -> Iterable[ast.AST]:
        return source.nodes


class Format3WithoutHooks(Format3Fingerprints):
    """The format 3 fingerprints that a model had before assignments were moved into the methods of `_HOOKS`."""

    def _source(self, function: FunctionType) -> SourceFunction:
        source = super()._source(function)
        if not any(isinstance(node, ast.Attribute) and node.attr in _HOOKS for node in source.nodes):
            return source
        return dataclasses.replace(source, tree=_HookInliner(self._hook_definition).visit(copy.deepcopy(source.tree)))

    def _hook_definition(self, name: str) -> ast.FunctionDef | None:
        """Return the source of a hook, unless a subclass overrides it."""
        match [value for _, value in self._model_attributes(name)]:
            case [FunctionType() as function]:
                return self.sources.function(function).tree
        return None


class _HookInliner(ast.NodeTransformer):
    """A replacer of each call of a hook by its body, unless the hook has been edited."""

    def __init__(self, find_hook: Callable[[str], ast.FunctionDef | None]) -> None:
        self.find_hook = find_hook

    def visit_Expr(self, node: ast.Expr) -> ast.stmt:
        match node.value:
            case ast.Call(ast.Attribute(ast.Name("self") as owner, name), arguments, []) if name in _HOOKS:
                hook = self.find_hook(name)
            case _:
                return node
        parameters, expected_body = _HOOKS[name]
        if hook is None or ast.unparse(hook.args) != ", ".join(parameters) or len(parameters) != 1 + len(arguments):
            return node
        body = hook.body[ast.get_docstring(hook) is not None :]
        if hook.decorator_list or [ast.unparse(statement) for statement in body] != [expected_body]:
            return node
        values = dict(zip(parameters, (owner, *arguments), strict=True))
        inlined: ast.stmt = _ParameterReplacer(values).visit(copy.deepcopy(body[0]))
        return inlined


class _ParameterReplacer(ast.NodeTransformer):
    def __init__(self, values: Mapping[str, ast.expr]) -> None:
        self.values = values

    def visit_Name(self, node: ast.Name) -> ast.expr:
        return copy.deepcopy(self.values[node.id])


class Format3WithoutMilestones(Format3Fingerprints):
    """The format 3 fingerprints that a model had before it got its `@milestone` decorators."""

    def _nodes(self, source: SourceFunction) -> Iterable[ast.AST]:
        milestones = filter(_is_milestone, source.tree.decorator_list)
        omitted = {node for decorator in milestones for node in ast.walk(decorator)}
        return [node for node in source.nodes if node not in omitted]


class Format2Fingerprints(Format3WithoutMilestones):
    """Fingerprints of only integers, enums, types, tables and functions, without default arguments.

    The release that wrote them had no `@milestone`.
    """

    def argument_types(self, action: Action) -> list[Type]:
        return list(action.arguments.values())

    def _classes(self) -> Iterable[type]:
        # Format 2 omitted the mixins that follow `Model`.
        bases = type(self.model).__mro__
        return bases[: bases.index(Model)]

    def _resolve_names(self, source: SourceFunction) -> Iterator[tuple[str, Any]]:
        for name, value in super()._resolve_names(source):
            yield next((former for decorator, former in _FORMER_NAMES if value is decorator), name), value

    def _default_values(self, function: FunctionType) -> Iterator[tuple[str, Any]]:
        return iter(())

    def _describe_remaining_data(self, value: Any, closure: DependencyClosure) -> str:
        return ""

    def _describe_enums(self) -> list[str]:
        return []


class Format3WithoutMilestonesOrHooks(Format3WithoutMilestones, Format3WithoutHooks):
    """The format 3 fingerprints that a model had before both changes."""


class Format2WithoutHooks(Format2Fingerprints, Format3WithoutHooks):
    """The format 2 fingerprints that a model had before it got its hooks."""


def _is_milestone(decorator: ast.expr) -> bool:
    match decorator:
        case ast.Call(func=ast.Name(id="milestone") | ast.Attribute(attr="milestone")):
            return True
    return False


OLD_FINGERPRINTS: dict[int, tuple[type[Fingerprinter], ...]] = {
    2: (Format2Fingerprints, Format2WithoutHooks),
    3: (Format3Fingerprints, Format3WithoutHooks, Format3WithoutMilestones, Format3WithoutMilestonesOrHooks),
}
"""The methods by format. A directory resumes if any of them gives the stored key."""
