"""Templates, with the style and the scripts that a page carries in itself."""

from __future__ import annotations

import base64
import functools
import hashlib
import json
from dataclasses import asdict
from pathlib import Path
from typing import Any

import jinja2
from markupsafe import Markup

from quorate_reports.diagrams.palette import DARK, LIGHT

HERE = Path(__file__).parent


def render(name: str, *, script: str, **values: Any) -> str:
    """A template filled in, with the named script in it. Every value is escaped unless it is Markup.

    The page's own policy has the browser run that script alone, and load nothing from anywhere.
    """
    code = asset(script)
    digest = base64.b64encode(hashlib.sha256(code.encode()).digest()).decode()
    values |= {"style": Markup(colours() + asset("page.css")), "script": Markup(code), "script_digest": digest}
    return template(name).render(values)


def colours() -> str:
    """The palette of the drawings as variables of the style sheet: `--bad-fill`."""
    light, dark = (
        "".join(f"--{name.replace('_', '-')}:{colour};" for name, colour in asdict(palette).items())
        for palette in (LIGHT, DARK)
    )
    return f":root{{{light}}}\n@media(prefers-color-scheme:dark){{:root{{{dark}}}}}\n"


def template(name: str) -> jinja2.Template:
    """A packaged template."""
    return _environment().get_template(name)


def asset(name: str) -> str:
    """The text of a packaged style sheet or script."""
    return (HERE / "static" / name).read_text(encoding="utf-8")


def embedded_json(data: Any) -> Markup:
    """Data as JSON that can stand in a `<script>`: nothing in it ends the element or begins a comment."""
    text = json.dumps(data, ensure_ascii=True, separators=(",", ":"))
    return Markup(text.replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026"))


@functools.cache
def _environment() -> jinja2.Environment:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(HERE / "templates"),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["number"] = lambda number: f"{number:,}"
    return environment
