// Draws the whole page anew after each change, and keeps alive the sources that the drawing uses.
//
// A source is a watch, a log or a repeated question. It starts when a view first asks for it, and
// stops soon after the last drawing that did. So views are plain functions without a life cycle.

import { render } from "./dom.js";

/** Changes that come within this time share one drawing. */
const GATHER_MILLISECONDS = 80;
/** An unused source is kept for this long, so that going back to a view is instant. */
const LINGER_MILLISECONDS = 5000;

const sources = new Map();
const used = new Set();
let describe = () => null;
let drawnAt = 0;
let timer = null;
let continuation = null;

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
  timer ??= setTimeout(draw, drawnAt + GATHER_MILLISECONDS - performance.now());
}

function drawAfterFrame() {
  clearTimeout(timer);
  timer = setTimeout(draw);
}

/** Draws at once, as an answer to the user. */
export function draw() {
  clearTimeout(timer);
  timer = null;
  drawnAt = performance.now();
  used.clear();
  cancelAnimationFrame(continuation);
  const isComplete = render(document.getElementById("root"), describe());
  if (!isComplete) continuation = requestAnimationFrame(drawAfterFrame);
  for (const [key, { controller, usedAt }] of sources) {
    if (drawnAt - usedAt <= LINGER_MILLISECONDS) continue;
    controller.abort();
    sources.delete(key);
  }
}
