// Draws the whole page anew after each change, and keeps alive the sources that the drawing uses.
//
// A source is a watch, a log or a repeated question. It starts when a view first asks for it, and
// stops soon after the last drawing that did. So views are plain functions without a life cycle.

import { render } from "./dom.js";

/** Changes that come within this time share one drawing. */
const GATHER_MILLISECONDS = 80;
/** An unused source is kept for this long, so that going back to a view is instant. */
const LINGER_MILLISECONDS = 5000;
/** The longest wait for a frame. A hidden tab has none. */
const FRAME_TIMEOUT_MILLISECONDS = 250;

const sources = new Map();
const used = new Set();
let describe = () => null;
let drawnAt = 0;
let timer = null;
let frameRequest = null;
let isOutdated = false;

/** Stops all sources, and from now on draws what `view` returns. */
export function show(view) {
  for (const { controller } of sources.values()) controller.abort();
  sources.clear();
  describe = view;
  draw();
}

/** Returns the source of this key. `start` makes it, with a signal that tells it when to stop. */
export function use(key, start) {
  if (!sources.has(key)) {
    const controller = new AbortController();
    sources.set(key, { controller, source: start(controller.signal) });
  }
  const entry = sources.get(key);
  entry.usedAt = drawnAt;
  used.add(entry.source);
  return entry.source;
}

/** Returns the result of `compute`, which runs again only when one of the inputs is another. */
export function remembered(key, inputs, compute) {
  const memory = use(key, () => ({}));
  if (!memory.inputs?.every((input, index) => input === inputs[index])) {
    memory.value = compute();
    memory.inputs = inputs;
  }
  return memory.value;
}

/** Returns the sources that the present drawing has used so far. */
export function usedSources() {
  return [...used];
}

/** Asks for a drawing soon. Sources call this after each change. */
export function redraw() {
  isOutdated = true;
  timer ??= setTimeout(() => afterFrame(draw), drawnAt + GATHER_MILLISECONDS - performance.now());
}

/** Runs a step after the next frame, so that no frame waits for two steps. */
function afterFrame(step) {
  cancelStep();
  timer = setTimeout(step, FRAME_TIMEOUT_MILLISECONDS);
  frameRequest = requestAnimationFrame(() => {
    clearTimeout(timer);
    timer = setTimeout(step);
  });
}

function cancelStep() {
  cancelAnimationFrame(frameRequest);
  clearTimeout(timer);
  timer = null;
}

/** Renders a description over as many frames as it needs. Changes of sources wait for the end. */
function renderInSteps(description) {
  cancelStep();
  const isComplete = render(document.getElementById("root"), description);
  if (!isComplete) afterFrame(() => renderInSteps(description));
  else if (isOutdated) redraw();
}

/** Draws at once, as an answer to the user. */
export function draw() {
  cancelStep();
  isOutdated = false;
  drawnAt = performance.now();
  used.clear();
  renderInSteps(describe());
  for (const [key, { controller, usedAt }] of sources) {
    if (drawnAt - usedAt <= LINGER_MILLISECONDS) continue;
    controller.abort();
    sources.delete(key);
  }
}
