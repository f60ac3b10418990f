// Runs Python in a web worker, so that the page stays responsive. Each command posts progress messages, then its answer.
const here = (name) => new URL(name, import.meta.url);

export async function begin() {
  const { loadPyodide } = await import(here("pyodide/pyodide.js"));
  const archive = download("quorate.tgz");
  const python = await loadPyodide({ indexURL: here("pyodide/").href });
  const unpack = (bytes) => python.unpackArchive(bytes, "gztar", { extractDir: "/lib/quorate" });
  unpack(await archive);
  python.runPython("import sys; sys.path.insert(0, '/lib/quorate')");
  const playground = python.pyimport("quorate_reports.extensions.playground.playground").Playground();
  // Warm up while the user reads the page: the first check imports most of the engine.
  const example = new TextDecoder().decode(await download("models/queue.py"));
  playground.check(example, 80, () => {}).destroy();
  const onProgress = (text) => postMessage({ progress: text });
  let z3;
  onmessage = async ({ data: { command, values } }) => {
    try {
      if (command === "prove") {
        if (!z3) onProgress("loading z3 (first run only) …");
        await (z3 ??= download("z3.tgz").then(unpack));
      }
      const answer = playground[command](...values, onProgress);
      postMessage({ answer: answer.toJs({ dict_converter: Object.fromEntries }) });
      answer.destroy();
    } catch (error) {
      postMessage({ error: String(error.message ?? error) });
    }
  };
  postMessage({ ready: true });
}

async function download(name) {
  const response = await fetch(here(name));
  if (!response.ok) throw new Error(`cannot download ${name} (HTTP ${response.status})`);
  return response.arrayBuffer();
}
