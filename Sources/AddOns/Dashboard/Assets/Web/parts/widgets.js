// Small pieces that every view is made of.

import { isOutage, reasonOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { go, passesFilter, route } from "../core/route.js";
import { cachedPerObject } from "../model/cache.js";
import { healthOf } from "../model/health.js";
import { grouped, percent } from "../model/numbers.js";
import { pairsOf, qualifiedName, referenceTo } from "../model/objects.js";

const PICKER_ENTRIES_MAX = 150;

/** Pods come in thousands, and a description that is used again costs nothing to draw. */
const cellOf = cachedPerObject((pod) => ({ reference: referenceTo(pod) }));

/** Draws an outline from SVG path data on a grid of 20 by 20. */
export function icon(d) {
  return h("svg.icon", { viewBox: "0 0 20 20", "aria-hidden": true }, h("path", { d }));
}

export function button(label, onclick, props = {}) {
  return h("button.button", { type: "button", onclick, ...props }, label);
}

export function badge({ tone, word }) {
  return h("span.badge", { class: tone }, word);
}

export function heading(title, subtitle, ...controls) {
  return h("header.heading", {},
    h("div", {}, h("h1", {}, title), h("p.muted", {}, subtitle)),
    h("div.row", {}, controls));
}

/** Shows a row of headline numbers, each given as `[label, value, tone]`. */
export function figures(...entries) {
  return h("dl.figures.card", {}, entries.map(([label, value, tone]) => {
    return h("div", { class: tone }, h("dt", {}, label), h("dd", {}, value));
  }));
}

/** Shows `[label, value]` pairs, without those that have no value. */
export function facts(...entries) {
  const known = entries.filter(([, value]) => value);
  return h("dl.facts", {}, known.map(([label, value]) => [h("dt", {}, label), h("dd", {}, value)]));
}

export function meter(share, tone) {
  return h("span.meter", { class: tone }, h("span", { style: { width: percent(share) } }));
}

/** Lets the user set a parameter of the address to one of the `[value, label]` options. */
export function choice(parameter, options, chosen) {
  return h("div.choice", { role: "group", "aria-label": parameter },
    options.map(([value, label]) => {
      const onclick = () => go({ [parameter]: value }, { replace: true });
      return h("button", { "aria-pressed": value === chosen, onclick }, label);
    }));
}

/** Shows a text field whose button sets a parameter of the address. */
export function searchField(name, label, value, verb) {
  const onsubmit = (event) => {
    event.preventDefault();
    go({ [name]: new FormData(event.target).get(name).trim() });
  };
  const props = { name, value, placeholder: label, "aria-label": label, spellcheck: "false" };
  return h("form.row.search", { onsubmit }, h("input", props), h("button.button", {}, verb));
}

/** Shows rows of cells under these titles. On a phone each row becomes a list. */
export function table(titles, rows) {
  const cell = (content, column) => h("td", { "data-title": titles[column] }, content);
  // The focus must stay on an object's link when other rows come and go.
  const keyOf = (row) => row.map((content) => content?.attributes?.["data-item"]).join("");
  return h("table.card", {},
    h("thead", {}, h("tr", {}, titles.map((title) => h("th", {}, title)))),
    h("tbody", {}, rows.map((row) => h("tr", { key: keyOf(row) }, row.map(cell)))));
}

export function notice(title, text, command) {
  return h("div.notice", {},
    h("h2", {}, title),
    h("p.muted.sentence", {}, text),
    command && h("pre", {}, command));
}

/** Says that there are no such things, or that the filter hides them all. */
export function nothing(things, command) {
  if (route.filter) return notice(`No ${things} match`, `The filter is “${route.filter}”.`);
  const place = route.namespace ? `The namespace ${route.namespace}` : "The cluster";
  return notice(`No ${things} yet`, `${place} has no ${things}.`, command);
}

/** Returns what stands in for a source that has no data yet, or null if it has some. */
export function placeholder({ isLoaded, error }) {
  if (isLoaded) return null;
  if (!error) return h("div.notice.loading.muted", {}, "Loading…");
  if (isOutage(error)) return notice("Request failed, retrying", reasonOf(error));
  return notice(error.status === 403 ? "Permission denied" : "Not available", error.message);
}

/** Says how many entries a bounded list leaves out, if any. */
export function omitted(count, advice = "Use the filter or select a namespace.") {
  return count > 0 && h("p.footnote", {}, `${grouped(count)} more are not shown. ${advice}`);
}

/** Tells whether the filter finds an object by its name, labels, node or state. */
export function matchesFilter(object) {
  return !route.filter || passesFilter(searchTextOf(object));
}

const searchTextOf = cachedPerObject((object) => {
  const labels = pairsOf(object.metadata.labels);
  return [qualifiedName(object), object.spec?.nodeName, healthOf(object).word, ...labels].join(" ");
});

/** Returns the props of a button that opens an object's details, and that arrow keys reach. */
export function inspecting(object) {
  const reference = referenceTo(object);
  return {
    key: object.metadata.uid,
    "data-item": reference,
    "aria-current": route.inspect === reference ? "true" : undefined,
    onclick: () => go({ inspect: reference }),
  };
}

export function objectLink(object, label = object.metadata.name) {
  return h("button.link", inspecting(object), label);
}

/** Shows a pod as a small square. Arrow keys reach it, and Tab passes it by. */
export function podCell(pod, { tone, word } = healthOf(pod)) {
  const cell = cellOf(pod);
  const isCurrent = route.inspect === cell.reference;
  if (cell.tone !== tone || cell.word !== word || cell.isCurrent !== isCurrent) {
    const props = { class: tone, tabindex: -1, "aria-label": `${qualifiedName(pod)}\n${word}` };
    const description = h("button.cell", { ...inspecting(pod), ...props });
    Object.assign(cell, { tone, word, isCurrent, description });
  }
  return cell.description;
}

/** Lists entries with `id`, `name`, `note` and `tone`, and sets the parameter `of` to one id. */
export function picker(entries, chosenID) {
  const shown = entries.slice(0, PICKER_ENTRIES_MAX);
  const tabStop = shown.find(({ id }) => id === chosenID) ?? shown[0];
  const row = ({ id, name, note, tone }) => {
    const props = {
      key: id,
      "data-item": id,
      "aria-current": id === chosenID,
      tabindex: id === tabStop.id ? 0 : -1,
      onclick: () => go({ of: id, container: "", run: "" }),
    };
    return h("button", props,
      h("span.dot", { class: tone }), h("span.clipped", {}, name), h("small.clipped", {}, note));
  };
  return h("div.picker.card", { isGradual: true },
    shown.map(row),
    shown.length === 0 && h("p.footnote", {}, "No items."),
    omitted(entries.length - shown.length));
}
