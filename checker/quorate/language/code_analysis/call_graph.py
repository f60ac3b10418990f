"""The call graph of a model class: the helpers that a method may run, according to its source.

A function counts as called wherever it is mentioned. That also covers a `@property`, and a helper that is passed on.
"""

import ast
import copy
import dataclasses
import functools
import os
import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any, TypeGuard

from quorate.host.interrupt import abort_if_overdue
from quorate.language.code_analysis.containers import contained_values
from quorate.language.code_analysis.members import member_functions, method_function
from quorate.language.declarations import Declaration
from quorate.language.python_types import data_members, enum_classes
from quorate.language.source.bytecode import written_code
from quorate.language.source.locations import is_library_module, is_library_path
from quorate.language.source.parse_cache import find_function_def, parse_file, referenced_names
from quorate.language.source.scopes import closure_values, nonlocal_value, resolve_imports
from quorate.language.transform.generated_functions import generated_tree

_QUORATE_DIR = f"{Path(__file__).parents[1]}{os.sep}"

_Activation = tuple[FunctionType, frozenset[str]]
"""A function, and the names of its parameters that hold the model."""


def function_tree(function: FunctionType) -> ast.FunctionDef | None:
    """Return a function's syntax tree, or None if its source is unavailable."""
    abort_if_overdue()
    tree = generated_tree(function) or find_function_def(function)
    return tree and _with_mangled_names(tree, function.__code__.co_qualname)


@functools.lru_cache(maxsize=4096)
def _with_mangled_names(tree: ast.FunctionDef, qualname: str) -> ast.FunctionDef:
    """Return a tree in which `self.__step` has the name that Python gives it inside a class: `self._Peer__step`."""
    classes = re.findall(r"_*(\w+)\.(?!<locals>)", qualname)
    if not classes or not any(map(_is_private, ast.walk(tree))):
        return tree
    tree = copy.deepcopy(tree)
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and _is_private(node):
            node.attr = f"_{classes[-1]}{node.attr}"
    return tree


def _is_private(node: ast.AST) -> bool:
    return isinstance(node, ast.Attribute) and node.attr.startswith("__") and not node.attr.endswith("__")


def definition_tree(function: FunctionType) -> ast.FunctionDef | None:
    """Like `function_tree`, but a lambda becomes the equivalent `def`."""
    if function.__code__.co_name != "<lambda>":
        return function_tree(function)
    code = written_code(function)
    nodes = ast.walk(parse_file(code.co_filename).tree)
    lambdas = [node for node in nodes if isinstance(node, ast.Lambda) and node.lineno == code.co_firstlineno]
    if len(lambdas) > 1:
        # Take the innermost lambda whose body contains all the instructions.
        starts = [(line or 0, column or 0) for line, _, column, end in code.co_positions() if end]
        lambdas = [node for node in lambdas if starts and all(_contains(node.body, start) for start in starts)][-1:]
    if not lambdas:
        return None
    [definition] = ast.parse("def anonymous(): pass").body
    assert isinstance(definition, ast.FunctionDef)
    definition.args = lambdas[0].args
    definition.body = [ast.copy_location(ast.Return(lambdas[0].body), lambdas[0])]
    return _with_mangled_names(ast.copy_location(definition, lambdas[0]), code.co_qualname)


def _contains(node: ast.expr, position: tuple[int, int]) -> bool:
    return (node.lineno, node.col_offset) <= position < (node.end_lineno or 0, node.end_col_offset or 0)


@functools.lru_cache(maxsize=4096)
def tree_nodes(tree: ast.AST) -> tuple[ast.AST, ...]:
    """Return the nodes of a function's syntax tree, which is never modified."""
    return tuple(ast.walk(tree))


class CallGraph:
    """The calls among the methods of a model class and the module-level functions that they use.

    By default, calls resolve as in Python: the graph tracks which parameters hold the model, and a method has the one
    definition that the MRO selects. If `is_conservative`, any local may hold the model and every definition of a method
    may run, so the answer also holds for the base classes. Attributes of the types in `skip` are not followed.
    """

    def __init__(self, model: Any, *, is_conservative: bool = False, skip: tuple[type, ...] = ()) -> None:
        self.model = model
        self.classes: list[type] = model._declaring_classes()
        self.is_conservative = is_conservative
        self.skip = skip

    def reachable(self, roots: Iterable[Any]) -> list[FunctionType]:
        """Return the functions among `roots`, followed by those that they may run, in breadth-first order."""
        return list(dict.fromkeys(function for (function, _), _ in self._traverse(roots)))

    def nodes(self, roots: Iterable[Any]) -> Iterator[tuple[FunctionType, ast.AST]]:
        """Yield each syntax node of the reachable functions, paired with its function."""
        return ((function, node) for (function, _), nodes in self._traverse(roots) for node in nodes)

    def names(self, roots: Iterable[Any]) -> set[str]:
        """Return all attribute and global names that the reachable functions use."""
        return {name for function in self.reachable(roots) for name in referenced_names(function.__code__)}

    def model_attributes(self, roots: Iterable[Any], *, model_count: int = 1) -> list[str]:
        """List the model's attributes that the reachable functions use. A root takes `model_count` models first."""
        attributes: dict[str, None] = {}
        for (_, receivers), nodes in self._traverse(roots, model_count):
            for node in nodes:
                if isinstance(node, ast.Attribute) and (_is_name_in(node.value, receivers) or _is_super(node.value)):
                    attributes[node.attr] = None
        return list(attributes)

    def callees(self, reference: ast.expr, caller: FunctionType) -> list[FunctionType]:
        """Return the functions that a name or an attribute in the method `caller` may refer to."""
        members = self._members(reference, caller, frozenset(_parameters(caller)[:1]))
        return [function for member in members if (function := method_function(member)) is not None]

    def bound_callees(self, call: ast.Call, caller: FunctionType) -> Iterator[tuple[FunctionType, dict[str, ast.expr]]]:
        """Yield each function of the user's that a call may run, with the arguments by parameter name."""
        for member in self._members(call.func, caller, frozenset(_parameters(caller)[:1])):
            function = method_function(member)
            if function is None or is_library_function(function):
                continue
            positional = list(call.args)
            if _passes_receiver(call.func, caller, member):
                assert isinstance(call.func, ast.Attribute)
                receiver = call.func.value
                positional.insert(0, ast.Name(_parameters(caller)[0], ast.Load()) if _is_super(receiver) else receiver)
            arguments = dict(zip(_parameters(function), positional, strict=False))
            yield function, arguments | {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg}

    def _traverse(self, roots: Iterable[Any], model_count: int = 1) -> Iterator[tuple[_Activation, Sequence[ast.AST]]]:
        """Yield each reachable function with its syntax nodes, once for each way in which it receives the model."""
        functions = (root for root in roots if isinstance(root, FunctionType))
        queue = list(dict.fromkeys(self._activation(root, _parameters(root)[:model_count]) for root in functions))
        seen = set(queue)
        for caller, receivers in queue:  # the list grows
            tree = function_tree(caller)
            nodes = () if tree is None else tree_nodes(tree)
            yield (caller, receivers), nodes
            for callee in self._calls(nodes, caller, receivers):
                # Quorate's own functions, such as `require`, run no helper.
                if callee not in seen and not callee[0].__code__.co_filename.startswith(_QUORATE_DIR):
                    seen.add(callee)
                    queue.append(callee)

    def _calls(
        self, nodes: Sequence[ast.AST], caller: FunctionType, receivers: frozenset[str]
    ) -> Iterator[_Activation]:
        """Yield the functions that the syntax nodes of `caller` mention."""
        calls = {node.func: node for node in nodes if isinstance(node, ast.Call)}
        for node in nodes:
            if not isinstance(node, ast.Name | ast.Attribute):
                continue
            for member in self._members(node, caller, receivers):
                if (function := method_function(member)) is None:
                    continue
                bound_count = int(_passes_receiver(node, caller, member))
                parameters = _parameters(function)
                is_on_model = not any(member is item for item in self._data_members(node))
                holders = list(parameters[:bound_count]) if is_on_model else []
                if node in calls:
                    holders += _model_arguments(calls[node], parameters[bound_count:], receivers)
                # A function that does not receive the model cannot use it.
                if holders or self.is_conservative:
                    yield self._activation(function, holders)

    def _activation(self, function: FunctionType, holders: Iterable[str]) -> _Activation:
        return function, frozenset(_parameters(function) if self.is_conservative else holders)

    def _members(self, reference: ast.expr, caller: FunctionType, receivers: frozenset[str]) -> list[Any]:
        """Return the globals or class attributes that an expression may denote."""
        match reference:
            case ast.Name(name):
                members = [nonlocal_value(caller, name)]
            case ast.Attribute(_, name) if (owner := _static_owner(reference, caller)) is not None:
                members = [getattr(owner, name, None)]
            case ast.Attribute(value, name) if _is_super(value):
                members = self._inherited(name, caller)
            case ast.Attribute(ast.Name(local), name) if self.is_conservative or local in receivers:
                definitions = _definitions(self.classes, name)
                members = definitions if self.is_conservative else definitions[:1]
            case _:
                members = []
        members += self._data_members(reference)
        return [member for member in members if not isinstance(member, self.skip)]

    def _data_members(self, reference: ast.expr) -> list[Any]:
        """Return the members of dataclasses and NamedTuples that an attribute may denote, judging by its name."""
        return data_members(self.model, reference.attr) if isinstance(reference, ast.Attribute) else []

    def _inherited(self, name: str, caller: FunctionType) -> list[Any]:
        """Return the definitions that `super().name` may denote in `caller`."""
        owner = nonlocal_value(caller, "__class__")
        if self.is_conservative or owner not in self.classes:
            return _definitions(self.classes, name)
        return _definitions(self.classes[self.classes.index(owner) + 1 :], name)[:1]


def class_functions(model: Any, further_roots: Iterable[Any] = ()) -> list[FunctionType]:
    """Return the methods and properties of a model class, and the user's functions that they name."""
    members = [member for base in model._declaring_classes() for member in vars(base).values()]
    return named_functions(model, [*members, *further_roots])


def model_functions(model: Any) -> list[FunctionType]:
    """Return all functions of the user's that a model instance may run."""
    # A replay also runs the generator of a process.
    generators = [vars(declared).get("body") for declared in model._declared.values()]
    filters = [constraint.where for constraint in model._meta.fairness]
    return class_functions(type(model), [*generators, *filters, *(action.body for action in model._meta.actions)])


def named_functions(model: Any, roots: Iterable[Any]) -> list[FunctionType]:
    """Return the user's functions behind `roots`, and those that they may run, judging by the names in their bytecode.

    Unlike `CallGraph`, this parses nothing, and also follows the functions in the user's classes and containers.
    """
    functions = filter(_may_run_in_step, named_objects(model, roots))
    return sorted(functions, key=lambda function: (function.__code__.co_filename, function.__code__.co_firstlineno))


def named_objects(model: Any, roots: Iterable[Any]) -> list[Any]:
    """Return the `named_functions`, and all objects that they name. This runs the `lazy` imports among those."""
    seen: dict[int, Any] = {}
    names: set[str] = set()
    # The attributes of the objects found so far, until some function uses their name.
    unused: dict[str, list[Any]] = defaultdict(list)
    for base in model._declaring_classes():
        for name, member in vars(base).items():
            unused[name].append(member)
    # A function can call a method of an enum without naming the class.
    pending = [*roots, *enum_classes(model)]
    while pending:
        value = pending.pop()
        if id(value) in seen or isinstance(value, Declaration):
            continue
        seen[id(value)] = value
        pending += _referents(value)
        # While a module loads, an import of a cycle may fail. If it fails later too, the step reports the error.
        with suppress(Exception):
            if isinstance(value, ModuleType) and not is_library_module(value):
                resolve_imports(vars(value), vars(value))
            elif _may_run_in_step(value):
                resolve_imports(value.__globals__, referenced_names(value.__code__))
        if not isinstance(value, FunctionType):
            for name, item in user_attributes(value):
                is_used = name in names or (name.startswith("__") and not isinstance(value, ModuleType))
                (pending if is_used else unused[name]).append(item)
            pending += member_functions(value)
        elif _may_run_in_step(value):
            used = referenced_names(value.__code__)
            pending += [*closure_values(value).values(), *(value.__defaults__ or ())]
            pending += (value.__kwdefaults__ or {}).values()
            pending += [value.__globals__[name] for name in used if name in value.__globals__]
            for name in used - names:
                pending += [*unused.pop(name, ()), *data_members(model, name)]
            names |= used
    return list(seen.values())


def _may_run_in_step(value: Any) -> TypeGuard[FunctionType]:
    # A class keeps its annotations in a function, which no step runs.
    return isinstance(value, FunctionType) and not is_library_function(value) and value.__name__ != "__annotate__"


def is_library_function(function: FunctionType) -> bool:
    """Return True for a function of Quorate or of the standard library, or one that they generate for a class."""
    path = function.__code__.co_filename
    return generated_tree(function) is None and (path == "<string>" or is_library_path(path))


def user_attributes(value: Any) -> list[tuple[str, Any]]:
    """Return the attributes of a module, class or other object of the user's, or none for anything else."""
    owner: Any = value if isinstance(value, type | ModuleType) else type(value)
    module = owner if isinstance(owner, ModuleType) else sys.modules.get(owner.__module__)
    if is_library_module(module) or hasattr(owner, "_declaring_classes"):
        return []
    bases = owner.__mro__[:-1] if isinstance(owner, type) else ()
    return [item for source in (value, *bases) for item in getattr(source, "__dict__", {}).items()]


def _referents(value: Any) -> Iterable[Any]:
    match value:
        case dataclasses.Field():
            return [value.default_factory]
        case property():
            return [value.fset]
        case functools.cached_property():
            return [value.func]
    return contained_values(value) or ()


def _passes_receiver(callee: ast.expr, caller: FunctionType, member: Any) -> bool:
    """Return True for `self.helper(x)`, which passes its receiver implicitly, and False for `Base.helper(self, x)`."""
    is_on_instance = isinstance(callee, ast.Attribute) and _static_owner(callee, caller) is None
    return is_on_instance and not isinstance(member, staticmethod)


def _definitions(classes: list[type], name: str) -> list[Any]:
    return [vars(owner)[name] for owner in classes if name in vars(owner)]


def _parameters(function: FunctionType) -> tuple[str, ...]:
    return function.__code__.co_varnames[: function.__code__.co_argcount]


def _model_arguments(call: ast.Call, parameters: tuple[str, ...], receivers: frozenset[str]) -> list[str]:
    """Return the parameters to which a call passes the model."""
    bindings = [*zip(parameters, call.args, strict=False), *((item.arg, item.value) for item in call.keywords)]
    return [name for name, value in bindings if name is not None and _is_name_in(value, receivers)]


def _is_name_in(node: ast.expr, names: frozenset[str]) -> bool:
    return isinstance(node, ast.Name) and node.id in names


def _is_super(node: ast.expr) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "super"


def _static_owner(node: ast.Attribute, function: FunctionType) -> Any:
    """Return the global, such as a module or a class, whose attribute `node` is, or None."""
    return nonlocal_value(function, node.value.id) if isinstance(node.value, ast.Name) else None
