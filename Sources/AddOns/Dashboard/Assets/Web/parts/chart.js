// Draws the answer to a range query as lines.

import { h } from "../core/dom.js";
import { clock } from "../model/numbers.js";
import { naturally } from "../model/objects.js";
import { omitted } from "./widgets.js";

/** The theme has this many colours for series. */
const SERIES_MAX = 6;
const DAY_SECONDS = 86400;
const DAY_AND_TIME = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });

/** `start`, `end` and `step` are in seconds. `write` turns a value into a text with its unit. */
export function chart({ result, start, end, step }, write) {
  if (result.length === 0) return h("p.notice.muted", {}, "No samples in this time range.");
  const shown = result.map(seriesOf)
    .sort((left, right) => right.peak - left.peak)
    .slice(0, SERIES_MAX)
    .sort((left, right) => naturally(left.name, right.name));
  const top = 1.1 * Math.max(...shown.map(({ peak }) => peak)) || 1;
  const low = 1.1 * Math.min(0, ...shown.flatMap(({ values }) => values.map(({ value }) => value)));
  const scale = { start, end, step, top, low };
  const levels = [top, (top + low) / 2, low];
  const lines = shown.map(({ values }, index) => {
    return h("path", { class: `series-${index}`, d: pathOf(values, scale) });
  });
  const timeText = end - start < DAY_SECONDS ? clock : DAY_AND_TIME.format;
  return [
    h("div.chart", {},
      h("div.levels", {}, levels.map((level) => h("small", {}, write(level)))),
      h("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": true },
        h("path.grid", { d: "M0 0h100M0 50h100M0 100h100" }), lines),
      h("div.spread", {}, [start, end].map((time) => h("small", {}, timeText(1000 * time))))),
    h("div.row", {}, shown.map(({ name, last }, index) => {
      const dot = h("span.dot", { class: `series-${index}` });
      return h("small.legend", {}, dot, name, h("b", {}, write(last)));
    })),
    omitted(result.length - shown.length, "Only the series with the highest values are drawn."),
  ];
}

function seriesOf({ metric, values: texts }) {
  const values = texts
    .map(([time, text]) => ({ time, value: Number(text) }))
    .filter(({ value }) => Number.isFinite(value));
  const peak = Math.max(0, ...values.map(({ value }) => value));
  return { name: Object.values(metric).join(" "), values, peak, last: values.at(-1)?.value ?? 0 };
}

/** The line breaks where samples are missing, and a single sample is a dot. */
function pathOf(values, { start, end, step, top, low }) {
  return values.map(({ time, value }, index) => {
    const y = (100 * (top - value)) / (top - low);
    const point = `${(100 * (time - start)) / (end - start)} ${y}`;
    return values[index - 1]?.time === time - step ? `L${point}` : `M${point}h0`;
  }).join("");
}
