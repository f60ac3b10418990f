"""Links from the documentation to the page on which Quorate runs in a browser, each with a model in its address."""

from __future__ import annotations

import ast
import base64
import inspect
import re
import sys
import zlib
from collections.abc import Callable

from reader import BLOCK, take_over

import quorate
from quorate.language.loading.finder import find_model
from quorate.language.model import Model

ROW = re.compile(r"^\| \[`([\w-]+):(\w+)`\]\([^)]*\)", re.MULTILINE)
"""The beginning of a row of the gallery: a shipped model, and its broken variant."""


def link(text: str, words: str, folder: str = "") -> str:
    """A link with a model in it, as HTML; `folder` leads to the top of the site.

    The address is made as the button *Share* makes it. A web host is never told what stands behind its `#`.
    """
    packer = zlib.compressobj(9, wbits=-15)
    packed = base64.urlsafe_b64encode(packer.compress(text.encode()) + packer.flush()).decode().rstrip("=")
    return f'<a href="{folder}playground/index.html#model={packed}">{words}</a>'


def tutorial(text: str) -> str:
    """A page with a link after each check of `jobs.py`, to the model as its reader has it by then."""
    files: dict[str, str] = {}
    shown, done = "", 0
    for block in BLOCK.finditer(text):
        take_over(files, *block.groups(), text[: block.start()])
        shown, done = shown + text[done : block.end()], block.end()
        if "$ quorate check jobs.py" in block[2]:
            shown += f"\n\n<p>{link(files['jobs.py'], 'Check this in the browser')}</p>"
    return shown + text[done:]


def gallery(text: str) -> str:
    """The gallery with a link to each broken variant, which is checked where its bug shows."""
    return ROW.sub(
        lambda row: f"{row[0]} {link(variant_text(find_model(f'{row[1]}:{row[2]}')), 'try it', '../')}", text
    )


def variant_text(variant: type[Model]) -> str:
    """A broken variant as a file of its own: what it changes in its model, which it imports."""
    source = inspect.getsource(variant)
    module = vars(sys.modules[variant.__module__])
    used = {node.id for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Name)} & set(module)
    language = {name for name in used & set(quorate.__all__) if module[name] is getattr(quorate, name)}
    imports = [
        f"from {place} import {', '.join(sorted(names))}\n"
        for place, names in (("quorate", language), (variant.__module__, used - language))
        if names
    ]
    return f"{''.join(imports)}\n\n{source}"


def index(text: str) -> str:
    """The first page with a link to the job queue."""
    before, begin, after = text.partition("Begin with ")
    assert begin
    return f'{before}<a href="playground/index.html">Try it in the browser</a>, or begin with {after}'


PAGES: dict[str, Callable[[str], str]] = {"index": index, "tutorial": tutorial, "gallery/README": gallery}
