"""Save inferred lemmas as a Python module that a model can import into its `lemmas` list."""

from __future__ import annotations

import re
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.host.user_files import write_user_file
from quorate.language.loading.importer import MODULE_PREFIX

if TYPE_CHECKING:
    from quorate.data.results import FoundLemma
    from quorate.language.model import Model

GENERATED_PREFIX, LEGACY_PREFIX = '"""Inferred lemmas for ', '"""What is always true of '
"""The start of every generated lemma file, now and in earlier releases. No other file is overwritten."""


def validate_save_path(file: Path) -> None:
    """Raise UsageError if `file` lacks the `.py` suffix, or exists and is not a generated lemma file."""
    if file.suffix != ".py":
        raise UsageError(f"--save needs a .py file, not {file}", hint=f"use --save {file.with_suffix('.py').name}")
    if file.exists() and not file.read_text(encoding="utf-8", errors="replace").startswith(
        (GENERATED_PREFIX, LEGACY_PREFIX)
    ):
        raise UsageError(f"{file} already exists and is not a generated lemma file", hint="choose another name")


def save_lemmas(file: Path, model: Model, lemmas: Sequence[FoundLemma]) -> None:
    """Write lemmas to `file` as a Python module. Raises UsageError if the write fails."""
    content = format_lemma_module(file.stem, model, lemmas).encode()
    try:
        # The file may have been created or replaced during the proof.
        previous = file.read_bytes() if file.exists() else None
        validate_save_path(file)
        write_user_file(file, content, replaces="nothing" if previous is None else previous)
    except OSError as error:
        raise UsageError(f"cannot write {file}: {error.strerror}") from None


def format_lemma_module(name: str, model: Model, lemmas: Sequence[FoundLemma]) -> str:
    """Return the source of a module that lists `lemmas` as `found`. Enums are written as `module.Enum` because this
    module and the model import each other."""
    from quorate.analyses.prove.lemmas.bound_variables import enum_globals

    text = "\n\n".join(lemma.source for lemma in lemmas)
    modules = set()
    for enum, kind in enum_globals(model).items():
        module = _importable_name(kind.__module__)
        text, uses = re.subn(rf"(?<![\w.]){enum}\.", f"{module}.{enum}.", text)
        modules |= {module} if uses else set()
    imports = [*(f"import {module}" for module in sorted(modules)), "from quorate import invariant"]
    lines = [
        f"{GENERATED_PREFIX}{type(model).__name__}, written by `quorate prove`.",
        "",
        f"To use them, add `from {name} import found` to the model's file and `lemmas = found` to its class.",
        '"""',
        "",
        *imports,
        f"\n\n{text}\n",
        f"found = [{', '.join(lemma.name for lemma in lemmas)}]",
    ]
    return "\n".join(lines) + "\n"


def _importable_name(module: str) -> str:
    """Return a module's importable name, without the internal prefix given to modules loaded from a file path."""
    file = getattr(sys.modules.get(module), "__file__", None)
    return Path(file).stem if file is not None and module.startswith(MODULE_PREFIX) else module
