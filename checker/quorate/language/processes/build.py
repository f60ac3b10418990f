"""Lowering of the processes of a model class to a program counter variable and one action per yield point."""

import ast
import dataclasses
import enum
import functools
import re
from annotationlib import Format, get_annotations
from collections.abc import Collection, Iterator
from types import FunctionType
from typing import Any

from quorate.data.errors import Diagnostic
from quorate.language.actions import ActionDeclaration, action, receive, require
from quorate.language.collection_arguments import StateDomain, as_domain
from quorate.language.declarations import Declaration, Message, Option, Union
from quorate.language.node_declarations import Node
from quorate.language.processes.declarations import DONE, Process, make_label_enum
from quorate.language.processes.split_generator import GeneratorSplitter, label_variable
from quorate.language.processes.yield_points import YieldPoint
from quorate.language.random_arguments import Random
from quorate.language.reserved_names import error_at, load_error
from quorate.language.source.parse_cache import find_function_def
from quorate.language.source.scopes import nonlocal_value
from quorate.language.transform import process_templates as templates
from quorate.language.transform.errors import TransformError
from quorate.language.transform.generated_functions import compile_function


def build_processes(model: type) -> None:
    """Add the program counters and steps of its processes to a class. Raises LoadError with all diagnostics."""
    diagnostics = list[Diagnostic]()
    for name, process in _collect_processes(model).items():
        diagnostics += _check_step_overrides(model, process)
        if not _has_process_steps(model, process):
            try:
                diagnostics += _ProcessBuilder(model, name, process).build()
            except TransformError as error:
                diagnostics.append(error.diagnostic)
    if diagnostics:
        raise load_error(model, diagnostics)


def _has_process_steps(model: type, process: Process) -> bool:
    """Return True if a class already has the actions generated from a process, possibly wrapped. They are missing if
    the process comes from a mixin that is not a model, or if an override removed them."""
    return any(getattr(model, step, None) is not None for step in process.steps)


def _collect_processes(model: type) -> dict[str, Process]:
    """Return the processes of a class by name, and remove the steps of those that it overrides."""
    declarations: dict[str, list[Process]] = {}
    for base in reversed(model.__mro__):
        for name, value in vars(base).items():
            if isinstance(value, Process):
                declarations.setdefault(name, []).append(value)
    processes = {}
    for name, (*overridden, declared) in declarations.items():
        value = getattr(model, name)
        if isinstance(value, FunctionType):
            value = _copy_inherited_process(model, name, declared, value)
        elif value is declared and _overrides_domain(model, declared):
            _reject_lost_overrides(model, declared)
            value = _copy_inherited_process(model, name, declared, declared.body)
        for previous in [*overridden, declared]:
            if previous is not value:
                _remove_steps(model, previous, value.steps if isinstance(value, Process) else {})
        if isinstance(value, Process):
            processes[name] = value
    return processes


def _overrides_domain(model: type, process: Process) -> bool:
    """Return True if a class overrides a type or collection from which an inherited process chooses."""
    return any(getattr(model, name, None) is not domain for name, domain in process.choice_domains.items())


def _copy_inherited_process(model: type, name: str, declared: Process, body: FunctionType) -> Process:
    """Give a class its own copy of an inherited process, whose steps are yet to be built."""
    copy = declared.overridden_by(body)
    setattr(model, name, copy)
    copy.__set_name__(model, name)
    return copy


def _remove_steps(model: type, overridden: Process, keep: Collection[str]) -> None:
    """Hide the steps that a class inherits from a process that it overrides."""
    for step in overridden.steps:
        owner = next((base for base in model.__mro__ if step in vars(base)), model)
        # The class that overrode the process may have reused the name for something else.
        if step not in keep and owner is not model and getattr(owner, str(overridden.name), None) is overridden:
            setattr(model, step, None)


def _reject_lost_overrides(model: type, declared: Process) -> None:
    """Raise LoadError if rebuilding the steps of a process would discard a method that overrides one of them."""
    for base in model.__mro__:
        for step in declared.steps:
            if isinstance(vars(base).get(step), FunctionType):
                message = f"the steps of {declared.name} are rebuilt here, which would discard {base.__name__}.{step}"
                raise error_at(model, "Q615", message, step, f"override {step} in a subclass of {model.__name__}")
        if vars(base).get(str(declared.name)) is declared:
            return


def _check_step_overrides(model: type, process: Process) -> Iterator[Diagnostic]:
    """Yield a diagnostic for each method that replaces a process step. One that calls `super()` only adds a guard."""
    for step in process.steps:
        method = vars(model).get(step)
        if isinstance(method, FunctionType) and "super" not in method.__code__.co_names:
            message = f"{step} is a step of {process.name}, and this method would replace it"
            hint = f"override {process.name} as a whole, or rename the method"
            if (tree := find_function_def(method)) is None:
                raise error_at(model, "Q615", message, step, hint)
            yield TransformError("Q615", message, tree, method.__code__.co_filename, hint).diagnostic


class _ProcessBuilder:
    """A builder that adds the program counter and the step actions of one process to a model class."""

    def __init__(self, model: type, name: str, process: Process) -> None:
        self.model, self.name, self.process = model, name, process
        self.path = process.body.__code__.co_filename
        tree = find_function_def(process.body)
        if tree is None:
            message = f"the source of {name} cannot be found in {self.path}"
            raise error_at(model, "Q610", message, name, "write it in a .py file; models are compiled from source")
        self.tree = tree
        self.parameters = [arg.arg for arg in tree.args.args]
        has_special_args = tree.args.posonlyargs or tree.args.kwonlyargs or tree.args.vararg or tree.args.kwarg
        if has_special_args or self.parameters[1:] != [*process.arguments]:
            signature = ", ".join(["self", *process.arguments])
            message = f"the parameters of {name} differ from those of its decorator"
            raise TransformError("Q610", message, tree, self.path, f"write def {name}({signature})")

    def build(self) -> list[Diagnostic]:
        """Add the process to the class, and return the diagnostics that prevent this, if any."""
        splitter = GeneratorSplitter(self.tree, self.path, self.name)
        diagnostics = [error.diagnostic for error in splitter.check_locals()]
        diagnostics += [error.diagnostic for error in self._check_name_clashes(splitter)]
        labels = [*splitter.points, *([DONE] if splitter.can_terminate else [])]
        label_enum = make_label_enum(self.name, tuple(labels))
        self.namespace = {"require_": require, **{label_variable(label): label_enum(label) for label in labels}}
        self.process.label_enum, self.process.init = label_enum, label_enum(splitter.initial_label)
        # A program counter with a single value carries no information.
        self.process.hidden = len(labels) == 1
        if not diagnostics:
            for label, point in splitter.points.items():
                pc = splitter.pc_expr(point.node)
                guard = templates.require_pc.statements(point.node, LOCATION=pc, PLACE=label_variable(label))
                self._add_step(point, [*guard, *splitter.steps[label]])
        return diagnostics

    def _check_name_clashes(self, splitter: GeneratorSplitter) -> Iterator[TransformError]:
        """Yield an error for each label that is already a member of the model, since steps are named after labels."""
        # Instance attributes of `Model` appear in the class only as annotations.
        reserved = {name for base in self.model.__mro__ for name in get_annotations(base, format=Format.FORWARDREF)}
        for label, point in splitter.points.items():
            if getattr(self.model, label, None) is not None or label in reserved:
                message = f"a step cannot be called {label}: the model already uses that name"
                yield splitter.error("Q611", message, point.node, f"choose another label, such as {self.name}_{label}")

    def _add_step(self, point: YieldPoint, body: list[ast.stmt]) -> None:
        """Add the action that resumes the process at a yield point."""
        domains = {name: self._resolve_domain(kind) for name, kind in point.choices}
        if message_types(domains.get("")):
            domains["m" if "m" not in self.parameters else "message"] = domains.pop("")
        elif "" in domains:
            hint = f'write j = yield "{point.label}", {ast.unparse(point.choices[0][1])}'
            raise TransformError("Q611", "the chosen value is not assigned to a name", point.node, self.path, hint)
        received = [name for name, kind in domains.items() if message_types(kind)]
        if received not in ([], [*domains][:1]):
            problem = f"{received[-1]} is a message, and must come first"
            raise TransformError("Q611", problem, point.node, self.path, "choose only one message, and choose it first")
        self_name, *index = self.parameters
        parameters = (self_name, *received, *index, *(name for name in domains if name not in received))
        arguments: dict[str, Any] = {**self.process.arguments, **domains}
        decorator = action
        if received:
            decorator = functools.partial(receive, message := arguments.pop(received[0]))
            if index:
                self._check_recipient_is_tested(point.node, message_types(message), body)
                body[1:1] = self._recipient_guards(point.node, received[0], message_types(message))
        tree = templates.step.function(point.node, LABEL=point.label, PARAMETERS=parameters, BODY=body)
        self.process.steps[point.label] = compile_function(tree, self.process.body, self.namespace)
        decl: ActionDeclaration = decorator(**arguments)(self.process.steps[point.label])
        if fair := self.process.fair:
            # Fairness applies to the process as a whole, not to each step.
            decl = dataclasses.replace(decl, fair=fair, fair_per=tuple(self.process.arguments), fair_as=self.name)
        setattr(self.model, point.label, decl)

    def _check_recipient_is_tested(self, origin: ast.stmt, kinds: tuple[Message, ...], body: list[ast.stmt]) -> None:
        """Raise TransformError if a step could take another node's message, even while its own node is down.

        `_recipient_guards` covers only a `dst` that is declared as the process's own node type. If it is optional, or
        another declaration of the same name, the step must compare it with its node.
        """
        node = self.parameters[1]
        own_type = self.process.arguments[node]
        comparisons = (part for statement in body for part in ast.walk(statement) if isinstance(part, ast.Compare))
        if any({"dst", node} <= set(re.findall(r"\w+", ast.unparse(test))) for test in comparisons):
            return
        for kind in kinds:
            dst = kind.fields.get("dst")
            addressee = dst.of if isinstance(dst, Option) else dst
            is_own_type = addressee is own_type or (isinstance(addressee, Node) and addressee.name == own_type.name)
            if is_own_type and dst is not own_type:
                problem = f"{self.name} could receive the {kind.name} messages of another node"
                hint = f"compare the message's dst with {node} in this step, as in require(m.dst == {node})"
                raise TransformError("Q611", problem, origin, self.path, hint)

    def _recipient_guards(self, origin: ast.stmt, message: str, kinds: tuple[Message, ...]) -> list[ast.stmt]:
        """Return the guards that keep a process from receiving messages addressed to another node of its type."""
        self_name, node = self.parameters
        addressed = [kind for kind in kinds if kind.fields.get("dst") is self.process.arguments[node]]
        if len(addressed) == len(kinds):
            return templates.require_dst.statements(origin, MESSAGE=message, NODE=node)
        guards = (
            templates.require_dst_if.statements(origin, SELF=self_name, MESSAGE=message, KIND=str(kind.name), NODE=node)
            for kind in addressed
        )
        return [statement for guard in guards for statement in guard]

    def _resolve_domain(self, node: ast.expr) -> Any:
        """Resolve the expression that a `yield` chooses from to a type or to a collection in the state."""
        base, keys = node, list[str]()
        while isinstance(base, ast.Subscript):
            keys.insert(0, ast.unparse(base.slice))
            base = base.value
        match base:
            case ast.Attribute(ast.Name(self_name), name) if self_name == self.parameters[0]:
                domain = self.process.choice_domains[name] = getattr(self.model, name, None)
                if isinstance(domain, Declaration) and domain.is_variable:
                    contents = StateDomain(domain, tuple(keys))
                    if contents.element is not None and {*keys} <= {*self.process.arguments}:
                        return contents
                elif isinstance(domain, Declaration | Random | type) and not keys:
                    return domain
            case ast.Name(name):
                # A module-level Enum class or constant collection.
                domain = nonlocal_value(self.process.body, name)
                if not keys and (listed := as_domain(domain, has_state=False)):
                    return listed
                if not keys and isinstance(domain, enum.EnumMeta):
                    return domain
        hint = "choose from a type of the model, such as self.Job, or from a collection in its state"
        raise TransformError("Q611", f"a yield cannot choose from {ast.unparse(node)}", node, self.path, hint)


def message_types(kind: Any) -> tuple[Message, ...]:
    """Return the alternatives of a message type or a union of message types; empty for any other type."""
    options = kind.options if isinstance(kind, Union) else (kind,)
    messages = tuple(option for option in options if isinstance(option, Message))
    return messages if len(messages) == len(options) else ()
