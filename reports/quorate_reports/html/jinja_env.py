"""Jinja rendering of self-contained HTML pages, with inline styles and scripts."""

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

PACKAGE_DIR = Path(__file__).parent


def render_page(name: str, *, script: str, template_dir: Path | None = None, **values: Any) -> str:
    """Render the template `name` with the style sheet and `script` inlined. All values but Markup are escaped.

    The page's Content Security Policy allows only that script, and no external resources. An extension passes the
    folder of its own templates as `template_dir`.
    """
    code = read_asset("lanes.js") + read_asset(script)
    digest = base64.b64encode(hashlib.sha256(code.encode()).digest()).decode()
    values |= {"style": Markup(palette_css() + read_asset("page.css")), "script": Markup(code), "script_digest": digest}
    return _environment(template_dir).get_template(name).render(values)


def palette_css() -> str:
    """Return the light and dark diagram palettes as CSS custom properties, such as `--bad-fill`."""
    light, dark = (
        "".join(f"--{name.replace('_', '-')}:{color};" for name, color in asdict(palette).items())
        for palette in (LIGHT, DARK)
    )
    return f":root{{{light}}}\n@media(prefers-color-scheme:dark){{:root{{{dark}}}}}\n"


def load_template(name: str) -> jinja2.Template:
    return _environment(None).get_template(name)


def read_asset(name: str) -> str:
    return (PACKAGE_DIR / "static" / name).read_text(encoding="utf-8")


def embedded_json(data: Any) -> Markup:
    """Serialize data as JSON that is safe inside `<script>`: it cannot close the element or open a comment."""
    text = json.dumps(data, ensure_ascii=True, separators=(",", ":"))
    return Markup(text.replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026"))


@functools.cache
def _environment(template_dir: Path | None) -> jinja2.Environment:
    folders = [PACKAGE_DIR / "templates"]
    if template_dir is not None:
        folders.append(template_dir)
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(folders),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["number"] = lambda number: f"{number:,}"
    return environment
