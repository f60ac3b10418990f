// Runs tests in Python for browsers, where the kernel is WebAssembly, under Node. From the checkout:
//   node tests/conformance/browser.mjs PYODIDE PACKAGES [ARGUMENTS OF PYTEST]
// PYODIDE is the folder of that npm package. PACKAGES are folders with colons between them; of what is in them, all can
// be imported that is plain Python, or made for Pyodide.
import path from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";

const [pyodide, packages, ...rest] = process.argv.slice(2);
const { loadPyodide } = await import(pathToFileURL(path.resolve(pyodide, "pyodide.mjs")));
const python = await loadPyodide();
const folders = [process.cwd(), ...packages.split(":").map((folder) => path.resolve(folder))];
const places = folders.map((root, number) => {
  const place = number ? `/packages${number}` : "/checkout";
  python.FS.mkdir(place);
  python.FS.mount(python.FS.filesystems.NODEFS, { root }, place);
  return place;
});
python.globals.set("places", python.toPy(places.slice(1)));
python.globals.set("arguments", python.toPy(rest));
process.exitCode = python.runPython(`
import os, sys, types
os.chdir("/checkout")
sys.path += [f"/checkout/{folder}" for folder in ("checker", "invariants", "models", "reports", "docs/playground")]
sys.path += places
# Hypothesis seeds NumPy where it finds one; that for browsers draws nothing
import numpy
numpy.random = sys.modules["numpy.random"] = types.ModuleType("numpy.random")
numpy.random.seed = numpy.random.get_state = numpy.random.set_state = lambda *_: None
import pytest
int(pytest.main(["-p", "no:cacheprovider", "-p", "no:xdist", "-p", "no:time_machine", *arguments]))
`);
