"""The choice of the source text against which a stored search resumes.

An upgrade may edit a model that ships with Quorate, which changes the resume key of that model and of its subclasses.
The search then continues with the earlier release's text, provided that this text reproduces the stored key.
"""

import ast
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import FunctionType
from typing import Any

from quorate.analyses.compatibility.corrections import INTERRUPTED_STEPS
from quorate.analyses.disk_search.checkpoint import CheckpointCodec
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.analyses.disk_search.search_directory import (
    FORMAT_VERSION,
    METADATA_FILE,
    ExistingSearchError,
    SearchDirectory,
    read_json,
)
from quorate.analyses.disk_search.stored_parameters import instance_to_resume
from quorate.compiler.build import ModelBuild
from quorate.data.errors import QuorateError, UsageError, join_names
from quorate.language.code_analysis.call_graph import CallGraph, function_tree
from quorate.language.code_analysis.members import member_functions
from quorate.language.faults.interrupted_steps import InterruptedStep
from quorate.language.history.erasure import is_history_override
from quorate.language.loading.earlier_texts import earlier_models, kept_parameters, members_by_origin
from quorate.language.model import Model, derive_model
from quorate.language.transform.generated_steps import with_lock_cycle_check


def as_stored(model: Model | type[Model], folder: Path) -> Model:
    """Return the instance to resume with. A class gets the stored parameters, and an instance keeps its own."""
    if not isinstance(model, Model):
        return instance_to_resume(model_to_resume(model, folder), folder, {})
    cls = model_to_resume(type(model), folder)
    return model if cls is type(model) else instance_to_resume(cls, folder, kept_parameters(model, cls))


def model_to_resume(model: type[Model], folder: Path) -> type[Model]:
    """Return the model as loaded with an earlier text if only that has the stored resume key, or else `model` itself.

    Raises UsageError if a user's override could behave differently in the two texts.
    """
    metadata = read_json(folder / METADATA_FILE)
    if metadata is None:
        return model
    current = _with_stored_crashes(model, metadata)
    if not earlier_models(model) or _has_stored_key(current, folder, metadata):
        return current
    texts = {text: _with_stored_crashes(text, metadata) for text in earlier_models(model)}
    earlier = next((text for text in texts if _has_stored_key(texts[text], folder, metadata)), None)
    if earlier is not None:
        _reject_overrides(model, earlier, folder)
    elif metadata["model"] == model.__name__ and metadata.get("format", 1) < FORMAT_VERSION:
        # With such an override, Quorate 1.6.0 stored a key that mixes two texts. The user has edited nothing.
        _reject_overrides(model, earlier_models(model)[-1], folder)
    return current if earlier is None else texts[earlier]


def _with_stored_crashes(model: type[Model], metadata: dict[str, Any]) -> type[Model]:
    """Keep every step atomic if the stored search interrupts none. Its verdict then names those that a crash could."""
    is_older = model._declarations(InterruptedStep) and INTERRUPTED_STEPS not in metadata.get("corrections", ())
    return derive_model(model, {"_interrupts_steps": False}) if is_older and model._interrupts_steps else model


def _reject_overrides(model: type[Model], earlier: type[Model], folder: Path) -> None:
    if overrides := sorted(_affected_overrides(model, earlier) | _affected_overrides(earlier, model)):
        raise UsageError(
            f"--store {folder}: this search began before an upgrade and cannot continue: {model.__name__} overrides "
            f"{join_names(overrides)}, and the calling code differs from {earlier._earlier_text}",
            hint="name a new folder, or resume with the release that began the search",
        )


def _has_stored_key(model: type[Model], folder: Path, metadata: dict[str, Any]) -> bool:
    """Open the folder as the stored command would, but without `--resume`, so that nothing is written."""
    names = [entry if isinstance(entry, str) else entry[0] for entry in metadata["properties"]]
    options = metadata["options"]
    with suppress(QuorateError):
        build = ModelBuild(instance_to_resume(model, folder, {}))
        lemmas = [lemma.name for lemma in build.model._meta.model_lemmas() if lemma.name in names]
        build = build.with_selected_lemmas(lemmas)
        declared = {prop.name: prop for prop in build.model._meta.model_properties()}
        selected = tuple(declared[name] for name in names if name in declared)
        build = build if options["deadlock"] else build.for_safety(selected)
        chosen = with_lock_cycle_check(build.model, selected, deadlock=options["deadlock"])
        system = build.system(chosen)
        make_key = partial(compute_resume_key, build.model, system, chosen, options)
        try:
            SearchDirectory(folder, make_key, CheckpointCodec(system, ()), resume=False).close()
        except ExistingSearchError:  # another key raises a plain UsageError
            return True
    return False


def _affected_overrides(model: type[Model], other: type[Model]) -> set[str]:
    """Return the user's methods that are called from the shipped methods which `other` does not have unchanged."""
    unchanged = set(map(_syntax, _shipped_methods(other)))
    changed = [method for method in _shipped_methods(model) if _syntax(method) not in unchanged]
    called = CallGraph(model, is_conservative=True).names(
        method for method in changed if not is_history_override(method)
    )
    return called & {name for name, member in members_by_origin(model, shipped=False) if member_functions(member)}


def _shipped_methods(model: type[Model]) -> list[FunctionType]:
    return [function for _, member in members_by_origin(model, shipped=True) for function in member_functions(member)]


def _syntax(function: FunctionType) -> tuple[str, ...]:
    tree = function_tree(function)
    if tree is None:
        return (function.__name__,)
    statements = tree.body if ast.get_docstring(tree) is None else tree.body[1:]
    return function.__name__, ast.dump(tree.args), *map(ast.dump, statements)
