"""What is to be mended: a model under its faults and parameters, the text of its methods, and versions of it."""

from __future__ import annotations

import ast
import functools
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.analyses.repair.declaration_edits import KEPT, redeclared
from quorate.analyses.repair.edits import Choices, Edit, MethodText, VariableText, edited
from quorate.analyses.repair.process_steps import step_texts
from quorate.compiler.source import Sources
from quorate.data.errors import LoadError
from quorate.language.actions import ActionDeclaration
from quorate.language.declarations import Declaration
from quorate.language.faults.injection import with_faults
from quorate.language.model import Model, version_of
from quorate.language.processes.declarations import Process
from quorate.language.referenced_names import names_of_steps
from quorate.language.source.locations import declaration
from quorate.language.source.parse_cache import names_in
from quorate.language.transform.generated_functions import tree_of


class Subject:
    """A class of a model, as it is asked about: with some faults, at some parameters."""

    def __init__(self, model: type[Model], parameters: Mapping[str, Any], faults: Mapping[str, Any]) -> None:
        self.cls, self.parameters, self.faults = model, dict(parameters), dict(faults)

    def version(self, edits: Mapping[str, Choices], more: Mapping[str, Any] | None = None) -> Model:
        """The model with other methods, and perhaps with more variables. Raises LoadError as every model does."""
        body: dict[str, Any] = {name: self._edited(name, choices) for name, choices in edits.items()}
        # where every message is kept, any may be lost or come twice anyway
        is_kept = any(edit.new == KEPT for choices in edits.values() for _, edit in choices)
        faults = {name: most for name, most in self.faults.items() if not (is_kept and name in ("loss", "duplication"))}
        return with_faults(version_of(self.cls, {**body, **(more or {})}), **faults)(**self.parameters)

    def _edited(self, name: str, choices: Choices) -> Any:
        """A method or a variable with some edits, and an action with the fairness that one of them gives it."""
        declared = self.cls.lookup(name)
        if isinstance(declared, Declaration) and name not in self.processes:
            return redeclared(declared, choices[0][1].new)
        function = edited(self.whole_methods[name], choices)
        fair = [edit.new for _, edit in choices if edit.how == "fair"]
        if isinstance(declared, Process):
            return declared.overridden_by(function, **(eval(f"dict({fair[0]})") if fair else {}))
        return replace(declared, body=function, **eval(f"dict({fair[0]})")) if fair else function

    def with_edits(self, edits: Sequence[Edit]) -> Model:
        """The model with some edits, all in force."""
        by_method: dict[str, list[tuple[int | None, Edit]]] = {}
        for edit in edits:
            by_method.setdefault(edit.method, []).append((None, edit))
        return self.version(by_method)

    @functools.cached_property
    def spoken_of(self) -> frozenset[str]:
        """All names that the promises mention, and the helpers that they call."""
        found = set[str]()
        todo = [name for prop in self.cls.model_properties() for one in prop.conditions for name in _read(one, 2)]
        while todo:
            name = todo.pop()
            if name not in found:
                found.add(name)
                helper = self.cls.lookup(name)
                if isinstance(helper, FunctionType):
                    todo += _read(helper, 1)
        return frozenset(found)

    @functools.cached_property
    def only_promised(self) -> frozenset[str]:
        """The helpers that promises call, and no step."""
        found = self.spoken_of - names_of_steps(self.cls)
        return frozenset(name for name in found if isinstance(self.cls.lookup(name), FunctionType))

    @functools.cached_property
    def texts(self) -> dict[str, MethodText | VariableText]:
        """The methods, and the variables that are declared in a text."""
        found: dict[str, MethodText | VariableText] = dict(self.whole_methods)
        for name in self.cls._declarations(Declaration):
            statement = declaration(self.cls, name)
            if statement is not None and isinstance(statement.value, ast.Call):
                found[name] = VariableText(statement.path, statement.value)
        return found

    @functools.cached_property
    def processes(self) -> dict[str, MethodText]:
        """The processes that have a text in a file or a notebook."""
        found, sources = {}, Sources()
        for name, process in self.cls._declarations(Process).items():
            owner = next(owner for owner in self.cls.__mro__ if name in vars(owner))
            found[name] = MethodText(owner, sources.function(process.body))
        return found

    @functools.cached_property
    def whole_methods(self) -> dict[str, MethodText]:
        """The methods as they are written: a process is one."""
        return {**{name: one for name, one in self.methods.items() if one.whole is one}, **self.processes}

    @functools.cached_property
    def methods(self) -> dict[str, MethodText]:
        """The methods that steps are made of and that have a text in a file or a notebook. What promises are made of is
        none of them: to change that would mend nothing."""
        found, sources = {}, Sources()
        for name in sorted(names_of_steps(self.cls) - self.spoken_of):
            owner = next((owner for owner in self.cls.__mro__ if name in vars(owner)), Model)
            value = vars(owner).get(name)
            function = value.body if isinstance(value, ActionDeclaration) else value
            if owner is Model or not isinstance(function, FunctionType) or name.startswith("__"):
                continue
            if tree_of(function) is not None:
                # a step whose text is that of the whole
                continue
            try:
                source = sources.function(function)
            except LoadError:
                continue
            # the text of faults and timers is not the model's own
            if not source.path.startswith("<") or source.path.startswith("<ipython"):
                found[name] = MethodText(owner, source)
        for name, whole in self.processes.items():
            found |= {step.name: step for step in step_texts(self.cls, self.cls.lookup(name), whole)}
        return found


def _read(function: Callable[..., Any], models: int) -> set[str]:
    """What a function reads from the models that are its first arguments; all names in it if it has no text."""
    try:
        source = Sources().function(function)
    except LoadError:
        return names_in(function.__code__)
    read = (node for node in source.nodes if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name))
    return {node.attr for node in read if node.value.id in source.parameters[:models]}  # type: ignore[attr-defined]
