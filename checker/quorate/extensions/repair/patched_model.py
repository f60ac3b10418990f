"""The model that a repair's text patch defines, built without writing the file or running its module again."""

import ast
import sys
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from quorate.analyses.mutation.file_change import FileChange
from quorate.analyses.mutation.methods import find_methods
from quorate.extensions.repair.edits import EditableMethod, build_edited_function
from quorate.extensions.repair.repair_target import RepairTarget
from quorate.extensions.repair.results import Mend
from quorate.extensions.repair.source_patches import UnpatchableError
from quorate.language.model import derive_model, user_classes
from quorate.language.source.edits import FileText


def load_patched(target: RepairTarget, repair: Mend) -> RepairTarget:
    """Return the target with each member that the patch changes rebuilt from the new text, including its decorators.
    Raise UnpatchableError if that text cannot be evaluated."""
    owners = {owner.__name__: owner for owner in reversed(user_classes(target.cls)) if _has_members(owner, repair)}
    members: dict[str, Any] = {}
    try:
        for file in repair.files:
            for class_name, name, new in _changed_members(file):
                members[name] = _rebuild(target, repair, owners[class_name], name, new)
        return RepairTarget(derive_model(target.cls, members), target.parameters, target.faults_after(repair.edits))
    except Exception as error:
        # Decorators and declarations are user code, which may raise anything.
        raise UnpatchableError from error


def _has_members(owner: type, repair: Mend) -> bool:
    return any(edit.method in vars(owner) for edit in repair.edits)


def _changed_members(file: FileChange) -> Iterator[tuple[str, str, ast.stmt | None]]:
    """Yield the class name, the name, and the new definition (None if deleted) of each changed member."""
    before, after = (
        [node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.ClassDef)]
        for text in (FileText(file.path).text, file.after())
    )
    for old_class, new_class in zip(before, after, strict=True):
        new_members = _members(new_class)
        for name, old in _members(old_class).items():
            new = new_members.get(name)
            if new is None or ast.dump(new) != ast.dump(old):
                yield old_class.name, name, new


def _members(definition: ast.ClassDef) -> dict[str, ast.stmt]:
    members: dict[str, ast.stmt] = {}
    for node in definition.body:
        match node:
            case (
                ast.FunctionDef(name=name)
                | ast.Assign(targets=[ast.Name(id=name)])
                | ast.AnnAssign(target=ast.Name(id=name))
            ):
                members[name] = node
    return members


def _rebuild(target: RepairTarget, repair: Mend, owner: type, name: str, new: ast.stmt | None) -> Any:
    """Return the class attribute that the new definition of a member evaluates to."""
    if new is None:
        # Deleting an override brings the inherited definition back. Otherwise a deleted action is a disabled one.
        inherited = (vars(base)[name] for base in owner.__mro__[1:] if name in vars(base))
        disabled = target.edit_member(name, [(None, edit) for edit in repair.edits if edit.method == name])
        return next(inherited, disabled)
    if not isinstance(new, ast.FunctionDef):
        assert isinstance(new, ast.Assign | ast.AnnAssign)
        assert new.value is not None
        return eval(ast.unparse(new.value), dict(vars(sys.modules[owner.__module__])), dict(vars(owner)))
    method = target.source_methods.get(name)
    source = method.source if method else next(s for cls, _, s in find_methods(target.cls, {name}) if cls is owner)
    member: Any = build_edited_function(EditableMethod(owner, replace(source, tree=new)), [])
    # State variables have replaced the tables that a decorator may name as argument types.
    scope = {**vars(owner), **vars(owner).get("_database", {})}
    for decorator in reversed(new.decorator_list):
        member = eval(ast.unparse(decorator), source.code.__globals__, scope)(member)
    return member
