"""The model under repair: its editable methods and declarations, and the construction of edited variants."""

import ast
import functools
from collections.abc import Mapping, Sequence
from dataclasses import replace
from types import FunctionType
from typing import Any

from quorate.analyses.mutation.methods import find_methods
from quorate.compiler.source import SourceCache
from quorate.extensions.repair.declaration_edits import KEEP_MESSAGES, apply_keywords
from quorate.extensions.repair.edits import Edit, EditableMethod, SwitchedEdits, VariableSource, build_edited_function
from quorate.extensions.repair.process_steps import editable_steps
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.call_graph import CallGraph
from quorate.language.declarations import Declaration
from quorate.language.faults.injection import with_faults
from quorate.language.inspection.referenced_names import names_used_by_actions
from quorate.language.model import Model, derive_model
from quorate.language.processes.declarations import Process
from quorate.language.source.locations import find_declaration


class RepairTarget:
    """A model class under repair, with the parameters and injected faults at which it is checked."""

    def __init__(self, model: type[Model], parameters: Mapping[str, Any], faults: Mapping[str, Any]) -> None:
        self.cls, self.parameters, self.faults = model, dict(parameters), dict(faults)

    def with_edits(
        self, always: Sequence[Edit], switched: Sequence[Sequence[Edit]] = (), extra: Mapping[str, Any] | None = None
    ) -> Model:
        """Instantiate an edited model. The edits in `always` are unconditional, the `switched` candidates are
        selectable by number (from 1), and `extra` adds class attributes. Raise LoadError if the result is invalid."""
        edits: dict[str, list[tuple[int | None, Edit]]] = {}
        for number, group in enumerate((always, *switched)):
            for edit in group:
                edits.setdefault(edit.method, []).append((number or None, edit))
        body: dict[str, Any] = {name: self.edit_member(name, entries) for name, entries in edits.items()}
        faults = self.faults_after([edit for entries in edits.values() for _, edit in entries])
        return with_faults(derive_model(self.cls, {**body, **(extra or {})}), **faults)(**self.parameters)

    def faults_after(self, edits: Sequence[Edit]) -> dict[str, Any]:
        """Return the faults that still apply. A network that keeps every message models loss and duplication."""
        retains = any(edit.code == KEEP_MESSAGES for edit in edits)
        return {name: n for name, n in self.faults.items() if not (retains and name in ("loss", "duplication"))}

    def edit_member(self, name: str, edits: SwitchedEdits) -> Any:
        """Return the edited version of a variable, helper, action or process, including any change of fairness."""
        declared = self.cls._meta.lookup(name)
        if isinstance(declared, Declaration) and name not in self.processes:
            return apply_keywords(declared, edits[0][1].code)
        function = build_edited_function(self.source_methods[name], edits)
        fair = [edit.code for _, edit in edits if edit.kind == "fair"]
        if isinstance(declared, Process):
            return declared.overridden_by(function, **(eval(f"dict({fair[0]})") if fair else {}))
        return replace(declared, body=function, **eval(f"dict({fair[0]})")) if fair else function

    @functools.cached_property
    def names_used_by_properties(self) -> frozenset[str]:
        """The model attributes that the properties use, directly or through helper methods."""
        conditions = [condition for prop in self.cls._meta.model_properties() for condition in prop.conditions]
        # A step invariant takes two models. An action that is passed to `enabled` is no part of the property.
        return frozenset(CallGraph(self.cls, skip=(ActionDeclaration,)).model_attributes(conditions, model_count=2))

    @functools.cached_property
    def property_helpers(self) -> frozenset[str]:
        """The helper methods that are called by properties but by no action."""
        names = self.names_used_by_properties - names_used_by_actions(self.cls)
        return frozenset(name for name in names if isinstance(self.cls._meta.lookup(name), FunctionType))

    @functools.cached_property
    def sources(self) -> dict[str, EditableMethod | VariableSource]:
        """The source of each editable method and variable declaration, by name."""
        sources: dict[str, EditableMethod | VariableSource] = dict(self.source_methods)
        for name in self.cls._declarations(Declaration):
            statement = find_declaration(self.cls, name)
            if statement is not None and isinstance(statement.value, ast.Call):
                sources[name] = VariableSource(statement.path, statement.value)
        return sources

    @functools.cached_property
    def processes(self) -> dict[str, EditableMethod]:
        processes, sources = {}, SourceCache()
        for name, process in self.cls._declarations(Process).items():
            owner = next(owner for owner in self.cls.__mro__ if name in vars(owner))
            processes[name] = EditableMethod(owner, sources.function(process.body))
        return processes

    @functools.cached_property
    def source_methods(self) -> dict[str, EditableMethod]:
        """The editable methods as they appear in the source, where a process is a single method."""
        return {**{name: method for name, method in self.methods.items() if method.parent is method}, **self.processes}

    @functools.cached_property
    def methods(self) -> dict[str, EditableMethod]:
        """The actions, helpers and process steps whose source is in a file or notebook. Helpers that properties use are
        excluded, because editing them would change the specification."""
        methods = {}
        definitions = find_methods(self.cls, names_used_by_actions(self.cls) - self.names_used_by_properties)
        for owner, name, source in sorted(definitions, key=lambda definition: definition[1]):
            is_overridden = owner is not next(base for base in self.cls.__mro__ if name in vars(base))
            if not is_overridden and isinstance(vars(owner)[name], ActionDeclaration | FunctionType):
                methods[name] = EditableMethod(owner, source)
        for name, process in self.processes.items():
            methods |= {step.name: step for step in editable_steps(self.cls, self.cls._meta.lookup(name), process)}
        return methods
