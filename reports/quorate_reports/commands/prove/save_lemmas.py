"""Save inferred lemmas as a Python module that a model can import into its `lemmas` list."""

import ast
import hashlib
import keyword
import re
import sys
import unicodedata
from collections.abc import Sequence
from importlib.machinery import FrozenImporter
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.host.user_files import write_user_file
from quorate.language.loading.importer import MODULE_PREFIX, QUORATE_PACKAGES

if TYPE_CHECKING:
    from quorate.data.results import FoundLemma
    from quorate.language.model import Model


def validate_save_path(file: Path) -> None:
    """Raise UsageError if `file` cannot be imported, or exists and is not exactly as `save_lemmas` wrote it."""
    if file.suffix != ".py":
        raise UsageError(f"--save needs a .py file, not {file}", hint=f"use --save {file.with_suffix('.py').name}")
    _require_importable(file)
    if file.exists() and not _is_unedited(file.read_bytes()):
        message = f"{file} already exists, and was edited or is not a generated lemma file"
        raise UsageError(message, hint="choose another name, or delete the file")


def _with_checksum(source: bytes) -> bytes:
    digest = hashlib.sha256(source).hexdigest()[:16]
    return f"# `quorate prove --save` replaces this file unless it was edited. Checksum: {digest}\n".encode() + source


def _is_unedited(content: bytes) -> bool:
    # Git may convert the line endings.
    content = content.replace(b"\r\n", b"\n")
    return content == _with_checksum(content.partition(b"\n")[2])


def save_lemmas(file: Path, model: Model, lemmas: Sequence[FoundLemma]) -> None:
    """Write lemmas to `file` as a Python module. Raises UsageError if it could not load, or the write fails."""
    content = _with_checksum(format_lemma_module(file.stem, model, lemmas).encode())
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
    used = [node.id for node in ast.walk(ast.parse(text)) if isinstance(node, ast.Name)]
    taken: dict[str, str | None] = dict.fromkeys(["found", "invariant", *used, *(lemma.name for lemma in lemmas)])
    imports = set()
    for enum, kind in enum_globals(model).items():
        use = re.compile(rf"(?<![\w.]){enum}\.")
        if use.search(text):
            statement, alias = _import_statement(_importable_name(kind.__module__), taken)
            imports.add(statement)
            text = use.sub(f"{alias}.{enum}.", text)
    usage = f"from {name} import found" if _is_identifier(name) else f"found = __import__({name!r}).found"
    lines = [
        f'"""Inferred lemmas for {type(model).__name__}, written by `quorate prove`.',
        "",
        f"To use them, add `{usage}` to the model's file and `lemmas = found` to its class.",
        '"""',
        "",
        *sorted(line for line in imports if line.startswith("import ")),
        "from quorate import invariant",
        *sorted(line for line in imports if not line.startswith("import ")),
        f"\n\n{text}\n",
        f"found = [{', '.join(lemma.name for lemma in lemmas)}]",
    ]
    return "\n".join(lines) + "\n"


def _import_statement(module: str, taken: dict[str, str | None]) -> tuple[str, str]:
    """Return a statement that imports a module, and the name by which code then refers to it.

    `taken` maps each name in use to the module that it denotes, or to None. It receives the new name.
    """
    is_valid = all(map(_is_identifier, module.split(".")))
    package = module.partition(".")[0]
    if is_valid and taken.setdefault(package, package) == package:
        return f"import {module}", module
    alias = re.sub(r"[^A-Za-z0-9]", "_", f"module_{module}")
    while taken.setdefault(alias, module) != module:
        alias += "_"
    return (f"import {module} as {alias}" if is_valid else f"{alias} = __import__({module!r})"), alias


def _is_identifier(name: str) -> bool:
    """Return True if an `import` statement can spell a name. Python normalizes identifiers, but not file names."""
    return name.isidentifier() and not keyword.iskeyword(name) and unicodedata.is_normalized("NFKC", name)


def _importable_name(module: str) -> str:
    """Return a module's importable name, without the internal prefix given to modules loaded from a file path."""
    file = getattr(sys.modules.get(module), "__file__", None)
    if file is None or not module.startswith(MODULE_PREFIX):
        return module
    _require_importable(Path(file))
    return Path(file).stem


def _require_importable(file: Path) -> None:
    """Raise UsageError unless importing the stem of a file's name finds that file."""
    is_builtin = file.stem in (*sys.builtin_module_names, *QUORATE_PACKAGES) or FrozenImporter.find_spec(file.stem)
    if file.suffix != ".py" or "." in file.stem or is_builtin:
        hint = "use a name that has no dot before `.py`, and is not that of a built-in module"
        raise UsageError(f"cannot save lemmas, because Python cannot import {file.name}", hint=hint)
