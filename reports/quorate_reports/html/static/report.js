"use strict";
// Steps through the traces of a report. All steps are already in the page; without JavaScript they appear as a list.

const traces = JSON.parse(document.getElementById("traces").textContent);
const steppers = [];
let active = null;
// A diagram shrinks at most this much to make room for the step beside it, which needs this many pixels.
const MIN_SCALE_BESIDE_STEP = 0.85;
const STEP_COLUMN_WIDTH = 440;

class Stepper {
  constructor(section) {
    this.section = section;
    this.name = section.dataset.trace;
    this.steps = [...section.querySelectorAll(".step")];
    this.controls = section.querySelector(".controls");
    this.split = section.querySelector(".split");
    this.slider = section.querySelector("input[type=range]");
    this.output = section.querySelector("output");
    this.status = section.querySelector("[role=status]");
    this.drawing = section.querySelector(".drawing");
    this.timeline = section.querySelector(".timeline");
    this.loop = "loop" in section.dataset ? Number(section.dataset.loop) : null;
    this.returns = "returns" in section.dataset;
    this.rounds = 0;
    this.index = 0;
    for (const part of section.querySelectorAll(".controls, .tools")) part.hidden = false;
    if (matchMedia("(max-width: 900px)").matches) for (const part of section.querySelectorAll(".next")) part.open = false;
    this.arrange();
    this.listen();
    this.filter();
  }

  // Put the step beside the diagram if both fit, else below it.
  arrange() {
    const { split } = this;
    split.style.minHeight = "";
    const width = this.drawing.firstElementChild.shadowRoot?.querySelector("svg").viewBox.baseVal.width ?? 0;
    split.classList.toggle("two-columns", width * MIN_SCALE_BESIDE_STEP + STEP_COLUMN_WIDTH <= split.clientWidth);
  }

  listen() {
    const { section } = this;
    const activate = () => { active = this; };
    section.addEventListener("focusin", activate);
    section.addEventListener("pointerdown", activate);
    this.slider.addEventListener("input", () => { this.rounds = 0; this.show(Number(this.slider.value), true); });
    section.querySelector("[data-go=previous]").addEventListener("click", () => this.previous());
    section.querySelector("[data-go=next]").addEventListener("click", () => this.next());
    section.querySelector("input[type=search]").addEventListener("input", () => this.filter());
    section.querySelector("[data-only-changed]").addEventListener("change", () => this.filter());
    section.querySelector("[data-copy-state]").addEventListener("click", () => this.copy());
    // Nothing can be measured while it is folded.
    for (const fold of [section.querySelector(".sequence"), section.closest("details")]) {
      fold?.addEventListener("toggle", () => { this.arrange(); this.mark(); });
    }
    section.closest("details")?.addEventListener("toggle", (event) => { if (event.target.open) activate(); });
    addEventListener("resize", () => { this.arrange(); this.mark(); });
    for (const entry of this.timeline.querySelectorAll("[data-entry]")) {
      entry.addEventListener("click", () => this.show(Number(entry.dataset.entry), true));
    }
    this.drawing.addEventListener("click", (event) => this.choose(event.clientY));
  }

  // The diagram's rows. A shadow root isolates its styles from the page.
  diagramRows() {
    const root = this.drawing.firstElementChild.shadowRoot;
    return root ? [...root.querySelectorAll("[data-row]")] : [];
  }

  // On a narrow screen, the timeline replaces the diagram.
  overview() {
    return this.timeline.offsetParent ? this.timeline : this.drawing;
  }

  currentRow() {
    if (this.overview() === this.timeline) return this.timeline.querySelector(`[data-entry="${this.index}"]`);
    return this.diagramRows().find((element) => Number(element.dataset.row) === this.index);
  }

  // Show the step whose row is nearest to the vertical position y.
  choose(y) {
    let best = null;
    for (const row of this.diagramRows()) {
      const box = row.getBoundingClientRect();
      const distance = Math.max(box.top - y, y - box.bottom, 0);
      if (best === null || distance < best.distance) best = { distance, index: Number(row.dataset.row) };
    }
    if (best) this.show(best.index, true);
  }

  next() {
    const last = this.steps.length - 1;
    if (this.index < last) return this.show(this.index + 1, true);
    // the last step of a lasso leads back to where its loop begins
    if (!this.returns) return;
    this.rounds += 1;
    this.show(Math.min(this.loop + 1, last), true);
  }

  previous() {
    if (this.rounds > 0 && this.index === Math.min(this.loop + 1, this.steps.length - 1)) {
      this.rounds -= 1;
      return this.show(this.steps.length - 1, true);
    }
    if (this.index > 0) this.show(this.index - 1, true);
  }

  show(index, updatesUrl) {
    // If the page became shorter, the browser could scroll it, and the controls with it.
    if (updatesUrl) this.split.style.minHeight = `${this.split.offsetHeight}px`;
    this.index = Math.max(0, Math.min(index, this.steps.length - 1));
    this.steps.forEach((step, number) => { step.hidden = number !== this.index; });
    const round = this.rounds ? `, iteration ${this.rounds + 1}` : "";
    this.slider.value = this.index;
    this.slider.setAttribute("aria-valuetext", this.steps[this.index].querySelector("h3").textContent.trim());
    this.output.textContent = this.index ? `step ${this.index} of ${this.steps.length - 1}${round}` : "start";
    this.status.textContent = "";
    this.mark();
    if (updatesUrl) {
      this.reveal();
      active = this;
      const place = new URLSearchParams({ p: this.name, s: this.index });
      history.replaceState(null, "", `#${place}`);
    }
  }

  // Highlight the current step in the diagram.
  mark() {
    const row = this.currentRow();
    if (!row) return;
    if (this.overview() === this.timeline) {
      this.timeline.querySelector("[aria-current]")?.removeAttribute("aria-current");
      return row.setAttribute("aria-current", "step");
    }
    const box = row.getBBox();
    if (!this.band) {
      this.band = document.createElementNS("http://www.w3.org/2000/svg", "rect");
      for (const [name, value] of Object.entries({ x: 0, width: "100%", fill: "#5b8def", "fill-opacity": 0.22 })) {
        this.band.setAttribute(name, value);
      }
      // above the lane backgrounds, below everything else
      row.parentNode.querySelector(".life").before(this.band);
    }
    // a violating step has a band of its own
    this.band.style.display = row.matches(".bad, .good") ? "none" : "";
    this.band.setAttribute("y", box.y - 6);
    this.band.setAttribute("height", box.height + 12);
  }

  // Scroll the current step's row into view, unless the reader has moved on to its state.
  reveal() {
    this.section.querySelector(".sequence")?.setAttribute("open", "");
    const { split, controls } = this;
    split.classList.add("stepping");
    split.style.setProperty("--step-height", `${this.steps[0].parentElement.offsetHeight}px`);
    // On a narrow screen the step itself follows the controls, and the reader may be halfway through its state.
    const isNarrow = this.overview() === this.timeline;
    const row = isNarrow ? this.steps[this.index].querySelector("h3") : this.currentRow();
    const step = this.steps[this.index].getBoundingClientRect();
    const middle = innerHeight / 2;
    const isReading = isNarrow ? step.top < 0 && step.bottom > middle : this.drawing.getBoundingClientRect().bottom < middle;
    if (!row || isReading) return;
    const { top, bottom } = row.getBoundingClientRect();
    const margin = controls.offsetHeight + (isNarrow ? top - step.top : 56); // the sticky controls and lane names
    const limit = innerHeight * (split.matches(".two-columns") ? 0.95 : 0.6); // above the sticky step
    const before = { isInUse: controls.matches(":hover, :active"), top: controls.getBoundingClientRect().top, scrollY };
    if (top < margin) scrollBy({ top: top - margin });
    else if (bottom > limit) scrollBy({ top: Math.min(bottom - limit, top - margin) });
    // The controls must stay under the pointer. Scrolling moves them unless they stick to the top of the window.
    const haveMoved = Math.abs(controls.getBoundingClientRect().top - before.top) > 1;
    if (before.isInUse && haveMoved) scrollTo({ top: before.scrollY });
  }

  filter() {
    const wanted = this.section.querySelector("input[type=search]").value.toLowerCase().split(/[\s,]+/).filter(Boolean);
    const only = this.section.querySelector("[data-only-changed]").checked;
    for (const row of this.section.querySelectorAll("[data-variable]")) {
      const name = row.dataset.variable.toLowerCase();
      const named = wanted.length === 0 || wanted.some((word) => name.includes(word));
      row.hidden = !named || (only && row.matches("tr:not(.touched)"));
    }
    for (const table of this.section.querySelectorAll(".state")) {
      table.parentElement.hidden = [...table.tBodies[0].rows].every((row) => row.hidden);
    }
  }

  async copy() {
    const { steps, hidden = [] } = traces[this.name];
    const variables = Object.entries(steps[Math.min(this.index, steps.length - 1)].state);
    const text = JSON.stringify(Object.fromEntries(variables.filter(([name]) => !hidden.includes(name))), null, 2);
    this.status.textContent = (await toClipboard(text)) ? "copied" : "clipboard access denied";
  }
}

async function toClipboard(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // a page opened from disk may lack the Clipboard API
    const area = document.createElement("textarea");
    area.value = text;
    document.body.append(area);
    area.select();
    const done = document.execCommand("copy");
    area.remove();
    return done;
  }
}

function followUrlFragment() {
  const target = document.querySelector("details:target");
  target?.setAttribute("open", "");
  // While the section was folded, the page may have been too short to bring it to the top.
  target?.scrollIntoView();
  const place = new URLSearchParams(location.hash.slice(1));
  const stepper = steppers.find(({ name }) => name === place.get("p"));
  if (!stepper) return;
  stepper.section.closest("details")?.setAttribute("open", "");
  active = stepper;
  stepper.rounds = 0;
  stepper.show(Number.parseInt(place.get("s"), 10) || 0, false);
  stepper.section.scrollIntoView();
  stepper.reveal();
}

function onKey(event) {
  const usesArrows = event.target.closest("input:not([type=checkbox]), textarea, select");
  if (!active || active.section.closest("details:not([open])") || event.altKey || event.ctrlKey || event.metaKey || usesArrows) return;
  if (event.key === "ArrowRight") active.next();
  else if (event.key === "ArrowLeft") active.previous();
  else return;
  event.preventDefault();
}

document.documentElement.classList.add("scripted");
for (const section of document.querySelectorAll(".trace")) steppers.push(new Stepper(section));
for (const stepper of steppers) stepper.show(stepper.returns ? stepper.loop + 1 : stepper.steps.length - 1, false);
active = steppers.find(({ section }) => !section.closest("details"));
followUrlFragment();
addEventListener("hashchange", followUrlFragment);
document.addEventListener("keydown", onKey);
