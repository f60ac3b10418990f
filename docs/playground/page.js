// Sends the model to a web worker, and displays the response as text and images only, never as a script.
const at = (id) => document.getElementById(id);
const model = at("model");
const frame = document.querySelector("iframe");
let worker, ready, pending;

// -- Python

function start() {
  // A worker created from a blob inherits this page's Content Security Policy.
  const address = JSON.stringify(new URL("worker.js", import.meta.url).href);
  const code = `import { begin } from ${address}; begin().catch((error) => postMessage({ error: String(error) }));`;
  worker = new Worker(URL.createObjectURL(new Blob([code], { type: "text/javascript" })), { type: "module" });
  ready = new Promise((resolve, reject) => {
    pending = { resolve, reject };
    worker.onmessage = ({ data }) => {
      if (data.ready) pending.resolve();
      else if (data.progress) setStatus(data.progress);
      else if (data.error) pending.reject(new Error(data.error));
      else pending.resolve(data.answer);
    };
    worker.onerror = (event) => reject(new Error(event.message || "the worker failed to load"));
  });
  ready.catch((error) => setStatus(`The playground cannot run in this browser: ${error.message}`));
}

// Run a command on the model, then display and return its answer. Returns undefined if the command was stopped.
async function run(command, ...values) {
  const width = columns();
  busy(true);
  try {
    setStatus("loading Python (first run only) …");
    await ready;
    setStatus("…");
    const answer = await new Promise((resolve, reject) => {
      pending = { resolve, reject };
      worker.postMessage({ command, values: [model.value, width, ...values] });
    });
    show(answer);
    return answer;
  } catch (error) {
    // Stopped or out of memory: the next command needs a new worker.
    worker.terminate();
    start();
    setStatus(error.message);
  } finally {
    busy(false);
  }
}

function busy(isBusy) {
  document.body.classList.toggle("busy", isBusy);
  at("stop").hidden = !isBusy;
  for (const id of ["check", "walk", "prove"]) at(id).disabled = isBusy;
}

// -- the answer

function setStatus(text) {
  at("status").textContent = text;
}

function show({ lines, drawing, wrong, done, explorer }) {
  setStatus(done);
  drawLineNumbers(wrong);
  if (explorer) return;
  at("lines").hidden = false;
  at("lines").replaceChildren(...lines.flatMap((pieces) => [...pieces.map(piece), "\n"]));
  const image = at("drawing").firstElementChild;
  at("drawing").hidden = !drawing;
  URL.revokeObjectURL(image.src);
  image.src = drawing ? URL.createObjectURL(new Blob([drawing], { type: "image/svg+xml" })) : "";
}

// On a narrow screen, shrink the diagram only as far as it stays legible.
at("drawing").firstElementChild.addEventListener("load", ({ target }) => {
  target.style.minWidth = `${0.62 * target.naturalWidth}px`;
});

function piece([text, style]) {
  const shown = document.createElement("span");
  shown.className = style;
  shown.textContent = text;
  return shown;
}

// Return the width of the output in characters.
function columns() {
  const probe = piece(["0".repeat(100), ""]);
  const { hidden } = at("lines");
  at("lines").hidden = false;
  at("lines").append(probe);
  const character = probe.getBoundingClientRect().width / 100;
  const { paddingLeft, paddingRight } = getComputedStyle(at("lines"));
  const room = at("lines").clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight);
  probe.remove();
  at("lines").hidden = hidden;
  return Math.min(100, Math.floor(room / character));
}

// -- the explorer, whose links and forms are routed to the worker

async function walk(query) {
  const answer = await run("explore", query);
  if (!answer?.explorer) return;
  for (const part of document.querySelectorAll("main, body > header, footer")) part.hidden = true;
  at("explorer").hidden = false;
  const page = new DOMParser().parseFromString(answer.explorer, "text/html");
  for (const script of page.querySelectorAll("script")) script.remove();
  frame.srcdoc = `<!doctype html>${page.documentElement.outerHTML}`;
}

frame.addEventListener("load", () => {
  const inside = frame.contentDocument;
  frame.style.height = `${inside.documentElement.scrollHeight + 8}px`;
  inside.addEventListener("click", (event) => {
    const link = event.target.closest("a[href]");
    if (!link || link.getAttribute("href").startsWith("#")) return;
    event.preventDefault();
    walk(new URL(link.href, "http://explorer/").search.slice(1));
  });
  inside.addEventListener("submit", (event) => {
    event.preventDefault();
    walk(new URLSearchParams(new FormData(event.target)).toString());
  });
  inside.addEventListener("toggle", () => {
    frame.style.height = `${inside.documentElement.scrollHeight + 8}px`;
  }, true);
});

function back() {
  at("explorer").hidden = true;
  for (const part of document.querySelectorAll("main, body > header, footer")) part.hidden = false;
}

// -- the editor and the page's URL

function drawLineNumbers(wrong = []) {
  const lines = model.value.split("\n");
  const shown = lines.map((_, index) => piece([`${index + 1}\n`, wrong.includes(index + 1) ? "bad" : ""]));
  at("numbers").replaceChildren(...shown);
  if (wrong.length) {
    const [above, height] = [shown[wrong[0] - 1].offsetTop - at("numbers").offsetTop, model.clientHeight];
    if (above < model.scrollTop || above > model.scrollTop + height - 40) model.scrollTop = above - height / 2;
  }
  at("numbers").scrollTop = model.scrollTop;
}

async function share() {
  const stream = new Blob([model.value]).stream().pipeThrough(new CompressionStream("deflate-raw"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  const text = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  history.replaceState(null, "", `#model=${text.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`);
  try {
    await navigator.clipboard.writeText(location.href);
    setStatus("Copied a link to this model.");
  } catch {
    setStatus("This page's URL now contains the model.");
  }
}

// Load the model that the URL fragment contains or names; the default is the job queue.
async function open() {
  const [, shared, name = "queue"] = /^#(?:model=([\w-]*)|([a-z]+))?$/.exec(location.hash || "#") ?? [];
  const before = model.value;
  let text;
  try {
    if (shared) {
      const bytes = Uint8Array.from(atob(shared.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
      const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
      text = await new Response(stream).text();
    } else {
      const response = await fetch(new URL(`models/${name}.py`, import.meta.url));
      if (!response.ok) throw new Error();
      text = await response.text();
    }
  } catch {
    setStatus("Cannot load a model from this URL.");
    return;
  }
  // Keep anything that the user typed during the download.
  if (model.value !== before) return;
  model.value = text;
  if (shared || name !== "queue") at("title").textContent = "Can this go wrong?";
  drawLineNumbers();
}

model.addEventListener("input", () => drawLineNumbers());
model.addEventListener("scroll", () => { at("numbers").scrollTop = model.scrollTop; });
// Tab indents, and Enter keeps the indentation. Escape, then Tab, leaves the editor.
let leaves = false;
model.addEventListener("keydown", (event) => {
  const indents = event.key === "Tab" && !event.shiftKey && !leaves;
  leaves = event.key === "Escape";
  if (event.ctrlKey || event.metaKey || event.altKey || !(indents || event.key === "Enter")) return;
  event.preventDefault();
  const line = model.value.slice(0, model.selectionStart).split("\n").at(-1);
  const deeper = line.trimEnd().endsWith(":") ? "    " : "";
  // the only way to insert text that can be undone
  document.execCommand("insertText", false, indents ? "    " : `\n${/^ */.exec(line)[0]}${deeper}`);
});
document.addEventListener("keydown", (event) => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) at("check").click();
});
at("check").addEventListener("click", () => run("check"));
at("prove").addEventListener("click", () => run("prove"));
at("walk").addEventListener("click", () => walk(""));
at("share").addEventListener("click", share);
at("stop").addEventListener("click", () => pending.reject(new Error("Stopped.")));
at("back").addEventListener("click", back);
addEventListener("hashchange", open);
start();
await open();
