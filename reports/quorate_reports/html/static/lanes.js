"use strict";

// Keep each diagram's lane names in view. CSS cannot make part of an SVG sticky, nor stick across a scrolling figure.
function pinLaneNames() {
  for (const figure of document.querySelectorAll(".drawing")) {
    const names = (figure.firstElementChild?.shadowRoot ?? figure).querySelector(".lane-names");
    const matrix = names?.parentNode.getScreenCTM();
    if (!matrix || !figure.offsetParent) continue;
    const controls = figure.closest(".trace")?.querySelector(".controls");
    const edge = Math.max(0, figure.getBoundingClientRect().top, controls?.getBoundingClientRect().bottom ?? 0);
    const offset = (edge - matrix.f) / matrix.d - Number(names.dataset.top);
    names.setAttribute("transform", `translate(0 ${Math.max(0, Math.min(offset, Number(names.dataset.length)))})`);
  }
}

for (const event of ["scroll", "resize", "toggle"]) addEventListener(event, pinLaneNames, { capture: true, passive: true });
