"use strict";
// Progressive enhancement of the explorer: its links and forms also work without JavaScript.

const status = document.querySelector("[data-copy-state] + [role=status]");
const filter = document.querySelector("input[type=search]");
const beside = document.getElementById("beside");

document.documentElement.classList.add("scripted");
for (const part of document.querySelectorAll(".tools, [data-copy-state]")) part.hidden = false;

if (filter) filter.addEventListener("input", () => {
  const wanted = filter.value.toLowerCase().split(/[\s,]+/).filter(Boolean);
  for (const row of document.querySelectorAll(".whole [data-variable]")) {
    const name = row.dataset.variable.toLowerCase();
    row.hidden = wanted.length > 0 && !wanted.some((word) => name.includes(word));
  }
  for (const table of document.querySelectorAll(".whole .state")) {
    table.parentElement.hidden = [...table.tBodies[0].rows].every((row) => row.hidden);
  }
});

const copy = document.querySelector("[data-copy-state]");
if (copy) copy.addEventListener("click", async () => {
  const state = JSON.parse(document.getElementById("state").textContent);
  try {
    await navigator.clipboard.writeText(JSON.stringify(state, null, 2));
    status.textContent = "copied";
  } catch {
    status.textContent = "clipboard access denied";
  }
});

document.addEventListener("keydown", (event) => {
  if (event.altKey || event.ctrlKey || event.metaKey || event.target.closest("input, textarea, select")) return;
  const back = document.getElementById("back");
  if (event.key === "ArrowLeft" && back) back.click();
});

// Each step loads a new page, so the scroll position and the panels that the user toggled are kept in the session.
const view = JSON.parse(sessionStorage.getItem("view")) ?? { top: 0, panels: {} };
for (const panel of document.querySelectorAll("details[id]")) {
  panel.open = view.panels[panel.id] ?? panel.open;
  panel.firstElementChild.addEventListener("click", () => { view.panels[panel.id] = !panel.open; });
}
// A jump to another state starts at the top, since the old position means nothing there.
let isJump = false;
addEventListener("click", (event) => { isJump = event.target.closest("#restart, .trail a") !== null; });
addEventListener("pagehide", () => sessionStorage.setItem("view", JSON.stringify({ ...view, top: isJump ? 0 : scrollY })));
const drawing = document.querySelector(".explorer .drawing");
if (drawing) {
  revealLatestStep();
  if (!document.getElementById("positional")) scrollTo({ top: view.top });
}

// Scroll the diagram, which may be both taller and wider than its figure, to the label of the last row.
function revealLatestStep() {
  const root = drawing.firstElementChild.shadowRoot;
  const lastBox = (selector) => [...root.querySelectorAll(selector)].at(-1).getBoundingClientRect();
  const frame = drawing.getBoundingClientRect();
  const rowTop = lastBox(".band").top - frame.top - lastBox(".lane-names").height;
  // The initial state has no step, only values.
  const label = lastBox(root.querySelector(".row .step") ? ".row .step" : ".row text");
  const room = Math.max(label.width, frame.width * 0.6); // for the arguments and values beside the label
  drawing.scrollTo(label.left + room - frame.right, rowTop);
}

// Fetch the status of the background check.
async function refreshStatus() {
  const response = await fetch(`/beside${location.search}`);
  if (!response.ok) return;
  beside.innerHTML = await response.text();
  markCounterexampleSteps();
  pollWhileRunning();
}

// Mark the steps that continue a counterexample found by the background check.
function markCounterexampleSteps() {
  const paths = [...document.querySelectorAll(".beside .bad[data-path]")].map((chip) => `${chip.dataset.path}.`);
  for (const choice of document.querySelectorAll(".choice[data-path]")) {
    choice.querySelector(".badge").hidden = !paths.some((path) => path.startsWith(`${choice.dataset.path}.`));
  }
}

function pollWhileRunning() {
  if (beside && beside.querySelector("[data-running]")) setTimeout(() => { refreshStatus().catch(() => {}); }, 500);
}

markCounterexampleSteps();
pollWhileRunning();
