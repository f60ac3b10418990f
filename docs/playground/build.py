"""Builds the page on which Quorate runs in a browser: `make playground`.

The page is a folder of static files for any web host. Python for browsers is Pyodide, an npm package; our own packages,
and what they need to draw and to write, are taken from the environment that this runs in.
"""

from __future__ import annotations

import importlib.util
import inspect
import shutil
import sys
import zipfile
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from rich.cells import cell_len

from quorate_reports.cli.starter_models import STARTERS, read_starter
from quorate_reports.html.jinja_env import palette_css

HERE = Path(__file__).parent
RUNTIME = ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "python_stdlib.zip", "pyodide-lock.json")
OWN = ("quorate", "quorate_invariants", "quorate_models", "quorate_reports")
NEEDED = ("jinja2", "markupsafe")
"""The other packages that a page needs whole; they are plain Python."""
LEFT_OUT = (
    *(f"quorate/analyses/{name}" for name in ("repair", "mutation", "conformance", "receipt", "disk_search", "suite")),
    *(f"quorate_reports/commands/{name}" for name in ("repair", "mutation", "conformance", "receipt", "suite")),
    "quorate_reports/agents",
)
"""The parts that a page in a browser cannot use: code has no threads there, agents have no browser, there are no files
for what does not fit into memory, and nobody waits for hundreds of searches."""


def main(pyodide: Path, compiled: Path, site: Path) -> None:
    """Build the page into the folder `site`, which is made anew. `pyodide` is the npm package, `compiled` a folder with
    packages that were compiled for it."""
    shutil.rmtree(site, ignore_errors=True)
    (site / "pyodide").mkdir(parents=True)
    for name in RUNTIME:
        if name.endswith(".mjs"):
            # many web hosts have no type for .mjs, and browsers load no module without one
            text = (pyodide / name).read_text(encoding="utf-8").replace(".mjs", ".js")
            (site / "pyodide" / name.replace(".mjs", ".js")).write_text(text, encoding="utf-8")
        else:
            shutil.copy(pyodide / name, site / "pyodide")
    packages = [*map(_folder, (*OWN, *NEEDED)), HERE / "numpy"]
    _archive(site / "quorate.zip", {folder: _files(folder) for folder in packages} | {_folder("rich"): _measuring()})
    _archive(site / "z3.zip", {compiled / "z3": _files(compiled / "z3")})
    for file in HERE.iterdir():
        if file.suffix in (".html", ".js"):
            shutil.copy(file, site)
    (site / "page.css").write_text(palette_css() + (HERE / "page.css").read_text())
    (site / "models").mkdir()
    for name in STARTERS:
        (site / "models" / f"{name}.py").write_bytes(read_starter(name))


def _archive(path: Path, packages: Mapping[Path, Iterable[Path]]) -> None:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=9) as archive:
        for folder, files in packages.items():
            for file in files:
                name = file.relative_to(folder.parent)
                if not name.as_posix().startswith(LEFT_OUT):
                    archive.write(file, name)


def _measuring() -> list[Path]:
    """The files of Rich that say how wide a text is. A page needs no other."""
    cell_len("界\N{ZERO WIDTH JOINER}")
    loaded = (module for name, module in sys.modules.items() if name.partition(".")[0] == "rich")
    return sorted(Path(inspect.getfile(module)) for module in loaded)


def _folder(package: str) -> Path:
    """Where an installed package lies."""
    spec = importlib.util.find_spec(package)
    assert spec is not None, package
    assert spec.submodule_search_locations is not None, package
    return Path(next(iter(spec.submodule_search_locations)))


def _files(folder: Path) -> Iterator[Path]:
    for file in sorted(folder.rglob("*")):
        # what was compiled for this machine is of no use there
        is_native = file.suffix == ".so" and file.name != "libz3.so"
        if file.is_file() and "__pycache__" not in file.parts and not is_native:
            yield file


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
