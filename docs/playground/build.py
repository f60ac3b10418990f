"""Builds the playground, which runs Quorate in a browser: `make playground`.

The output is a folder of static files for any web host. It uses Pyodide, from npm. Quorate's packages and their
rendering dependencies are copied from the current environment.
"""

from __future__ import annotations

import importlib.util
import inspect
import shutil
import sys
import tarfile
import zipfile
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from rich.cells import cell_len

from quorate_reports.cli.starter_models import STARTERS, read_starter
from quorate_reports.html.jinja_env import palette_css

HERE = Path(__file__).parent
RUNTIME = ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "python_stdlib.zip", "pyodide-lock.json")
TERMINAL_TOOLS = ("_pyrepl/", "doctest.py", "pdb.py", "pydoc.py")
"""The parts of the standard library that are omitted, since a page has no terminal."""
OWN = ("quorate", "quorate_invariants", "quorate_models", "quorate_reports")
NEEDED = ("jinja2", "markupsafe")
"""Pure-Python dependencies that are bundled."""
UNUSED_TOOLS = ("mutation", "suite", "diff", "simulate")
UNUSED_EXTENSIONS = ("agents", "conformance", "logs", "probabilistic", "receipt", "repair")
LEFT_OUT = (
    *(f"quorate/analyses/{name}" for name in (*UNUSED_TOOLS, "compatibility", "disk_search", "hunt", "reduce")),
    *(f"quorate_reports/commands/{name}" for name in (*UNUSED_TOOLS, "new", "show")),
    *(f"{package}/extensions/{name}" for package in ("quorate", "quorate_reports") for name in UNUSED_EXTENSIONS),
    *(f"jinja2/{name}.py" for name in ("constants", "ext", "meta", "nativetypes", "sandbox")),
    "quorate/compiler/diagnostics/errors_page.py",
    # Only native code compacts states, follows chains and runs the covering search.
    "quorate/search/cover",
    *(f"quorate_models/{name}" for name in ("raft_paper", "paxos_paper", "gossip_paper", "earlier_texts")),
    "quorate/analyses/cover/",
    *(f"quorate/analyses/check/{name}" for name in ("auto/", "size_advice.py")),
    *(f"quorate/search/{name}.py" for name in ("compact_set", "compact_set_codegen", "compacting_search")),
    *(f"quorate/search/chains/{name}.py" for name in ("chain_search", "chain_thread", "split_codegen")),
    *(f"quorate_reports/cli/{name}.py" for name in ("app", "completion", "help", "main")),
    *(f"quorate_reports/commands/explore/{name}.py" for name in ("command", "limited_worker", "server")),
    *("quorate/host/lazy_checkout.py", "quorate/host/revision.py", "quorate/language/loading/git_revisions.py"),
    "quorate_reports/commands/disk_search",
    *(f"quorate_reports/commands/check/{name}.py" for name in ("command", "lint", "model_files", "sweep", "watch")),
    *(f"quorate_reports/commands/check/{name}.py" for name in ("early_advice", "html", "next_commands", "options")),
    *(f"quorate_reports/commands/check/{name}.py" for name in ("plots", "related_checks", "run_check", "strategy")),
    *(f"quorate_reports/formats/{name}.py" for name in ("apalache", "github", "itf", "junit", "markdown")),
    # The page reads no trace files, and draws only SVG.
    *(f"quorate/execution/trace_files/{name}.py" for name in ("itf_reader", "load_trace", "replay")),
    *(f"quorate_reports/diagrams/{name}.py" for name in ("png", "sequence/mermaid", "sequence/text")),
    # It draws no state graphs, and writes no HTML reports.
    *("quorate/analyses/show/", "quorate_reports/diagrams/state_graph/", "quorate_reports/renderer.py"),
    *(f"quorate_reports/html/{name}" for name in ("networks.py", "traces.py", "timeline.py", "static/report.js")),
    *(f"quorate_reports/html/templates/{name}.html" for name in ("networks", "report", "single_trace", "suite")),
    "quorate/analyses/prove/parameterized/validation/parallel.py",
    # Only suites use these.
    *("quorate/execution/divergence/lockstep.py", "quorate/language/derived/waivers.py"),
    *("quorate/host/pool.py", "quorate/language/loading/earlier_texts.py"),
    *("quorate/extensions/database/sql_sessions.py", "quorate_reports/extensions/database/"),
    *(f"quorate_reports/cli/{name}.py" for name in ("catalog", "command_table", "examples")),
    *("quorate_models/catalog.toml", "quorate_models/expected.toml"),
    "quorate_models/suites",
    "quorate_reports/cli/completions",
    "quorate_reports/cli/language.md",
    "quorate_reports/formats/schemas",
)
"""Modules omitted to keep the download small. The page only checks, proves and explores a model."""
PROVER = ("analyses/prove/", "smt/")
"""The folders of `quorate` that are downloaded with z3, before the first proof."""
IMPORTED_BY_CHECK = (
    *(f"analyses/prove/{name}.py" for name in ("__init__", "background_prover", "proof_cache")),
    *(f"smt/{name}.py" for name in ("__init__", "cache_key", "turns")),
)


def main(pyodide: Path, compiled: Path, site: Path) -> None:
    """Build the playground in `site`, replacing its contents. `pyodide` is the npm package, and `compiled` is a folder
    of packages built for Pyodide."""
    shutil.rmtree(site, ignore_errors=True)
    (site / "pyodide").mkdir(parents=True)
    for name in RUNTIME:
        if name.endswith(".mjs"):
            # Many web hosts have no MIME type for .mjs, and browsers refuse to load a module without one.
            text = (pyodide / name).read_text(encoding="utf-8").replace(".mjs", ".js")
            (site / "pyodide" / name.replace(".mjs", ".js")).write_text(text, encoding="utf-8")
        elif name.endswith(".zip"):
            _copy_standard_library(pyodide / name, site / "pyodide" / name)
        else:
            shutil.copy(pyodide / name, site / "pyodide")
    packages = [*map(_folder, (*OWN, *NEEDED)), HERE / "numpy"]
    sources = {folder: list(_files(folder)) for folder in packages} | {_folder("rich"): _measuring()}
    checker = _folder("quorate")
    provers = [file for file in sources[checker] if _needs_z3(file, checker)]
    sources[checker] = [file for file in sources[checker] if file not in provers]
    _archive(site / "quorate.tgz", sources)
    _archive(site / "z3.tgz", {compiled / "z3": _files(compiled / "z3"), checker: provers})
    for file in HERE.iterdir():
        if file.suffix in (".html", ".js"):
            shutil.copy(file, site)
    (site / "page.css").write_text(palette_css() + (HERE / "page.css").read_text())
    (site / "models").mkdir()
    for name in STARTERS:
        (site / "models" / f"{name}.py").write_bytes(read_starter(name))


def _copy_standard_library(source: Path, target: Path) -> None:
    with zipfile.ZipFile(source) as whole, zipfile.ZipFile(target, "w") as reduced:
        for entry in whole.infolist():
            if not entry.filename.startswith(TERMINAL_TOOLS):
                reduced.writestr(entry, whole.read(entry), compresslevel=9)


def _needs_z3(file: Path, checker: Path) -> bool:
    path = file.relative_to(checker).as_posix()
    is_prover = path.startswith(PROVER) and path not in IMPORTED_BY_CHECK
    return is_prover or b"import z3" in file.read_bytes().splitlines()


def _archive(path: Path, packages: Mapping[Path, Iterable[Path]]) -> None:
    # Unlike zip, this compresses across files, which saves a quarter on hundreds of small modules.
    with tarfile.open(path, "w:gz", dereference=True) as archive:
        for folder, files in packages.items():
            for file in files:
                name = file.relative_to(folder.parent)
                if not name.as_posix().startswith(LEFT_OUT):
                    archive.add(file, name.as_posix(), filter=_anonymous)


def _anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """Return an archive entry without the owner and the time of the file. A precise time needs an extra header."""
    return entry.replace(uid=0, gid=0, uname="", gname="", mtime=0, deep=False)


def _measuring() -> list[Path]:
    """Return the files of Rich that measure text width, the only part that the playground needs."""
    cell_len("界\N{ZERO WIDTH JOINER}")
    loaded = (module for name, module in sys.modules.items() if name.partition(".")[0] == "rich")
    return sorted(Path(inspect.getfile(module)) for module in loaded)


def _folder(package: str) -> Path:
    """Return the folder of an installed package."""
    spec = importlib.util.find_spec(package)
    assert spec is not None, package
    assert spec.submodule_search_locations is not None, package
    return Path(next(iter(spec.submodule_search_locations)))


def _files(folder: Path) -> Iterator[Path]:
    for file in sorted(folder.rglob("*")):
        # Files compiled for this machine are useless in a browser.
        is_native = file.suffix == ".so" and file.name != "libz3.so"
        if file.is_file() and "__pycache__" not in file.parts and not is_native and file.suffix != ".pyi":
            yield file


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
