// Shows a timeline of changes with their diffs, together with events and gaps, newest first.

import { h } from "../core/dom.js";
import { go, passesFilter, route } from "../core/route.js";
import { ago } from "../model/numbers.js";
import { button, choice, heading, nothing, omitted, placeholder } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";
import { watch } from "../sources/watch.js";

const CHANGES = "/apis/history.keelson.dev/v1/changes";
const EVENTS_MAX = 100;
const FIELDS_MAX = 20;
const CHARACTERS_MAX = 600;
const TONES = { created: "good", updated: "accent", deleted: "wait" };

/** @typedef {{ time: number, words: string[], tone: string, content: unknown[] }} Entry */

export const historyView = {
  id: "history",
  title: "History",
  key: "t",
  icon: "M10 2.5a7.5 7.5 0 100 15 7.5 7.5 0 000-15M10 6v4l3 2",
  draw() {
    const showsAll = route.show === "all";
    const query = new URLSearchParams({
      namespace: route.namespace ?? "", until: route.until ?? "", controllers: String(showsAll),
    });
    const source = reading(`${CHANGES}?${query}`, { seconds: 3 });
    const options = [["users", "Users and warnings"], ["all", "Everything"]];
    return [
      heading("History", "What changed, who changed it, and the events that followed.",
        choice("show", options, showsAll ? "all" : "users")),
      placeholder(source) ?? timeline(source.value, showsAll),
    ];
  },
};

/** @type {(page: { items: any[], gaps: any[], next: ?number }, showsAll: boolean) => unknown} */
function timeline({ items, gaps, next }, showsAll) {
  const changes = items.map(change);
  const oldest = next ? changes.at(-1).time : 0;
  const newest = route.until ? changes[0]?.time : Infinity;
  const newestFirst = (left, right) => right.time - left.time;
  const passes = ({ words }) => passesFilter(...words);
  const events = watch("Event").items
    .filter(({ type }) => showsAll || type === "Warning")
    .map(event)
    .filter((entry) => entry.time >= oldest && entry.time <= newest && passes(entry))
    .sort(newestFirst);
  const entries = [...events.slice(0, EVENTS_MAX), ...changes.filter(passes), ...gaps.map(gap)];
  return h("div.stack", {},
    entries.length === 0
      ? nothing("changes")
      : h("ol.card.events.history", {}, entries.sort(newestFirst).map(row)),
    omitted(events.length - EVENTS_MAX, "Only the newest events are listed."),
    next && h("p", {}, button("Earlier changes", () => go({ until: String(next) }))));
}

/** @type {(entry: Entry) => unknown} */
function row({ time, tone, content }) {
  return h("li", {},
    h("span.dot", { class: tone }),
    h("div", {}, content),
    h("small", { title: new Date(time).toISOString() }, ago(time)));
}

/** @type {(item: any) => Entry} */
function change({ time, user, client, isController, action, object, namespace, revision, fields }) {
  const details = [namespace, !isController && client, `revision ${revision}`].filter(Boolean);
  const content = [
    h("p", {},
      h("b", {}, isController ? client : user || "An unknown user"), ` ${action} `,
      h("b", {}, object), " ", h("small", {}, details.join(" · "))),
    fields.slice(0, FIELDS_MAX).map(field),
    omitted(fields.length - FIELDS_MAX, "keelson history shows all fields."),
  ];
  const words = [user, client, action, object, namespace];
  return { time: Date.parse(time), words, tone: TONES[action] ?? "idle", content };
}

/** @type {(field: { path: string, from?: unknown, to?: unknown }) => unknown} */
function field({ path, from, to }) {
  const texts = [from, to].map((each) => (typeof each === "string" ? each : JSON.stringify(each)));
  // Of a long text, show the part where the difference begins.
  let same = 0;
  while (same < texts[0]?.length && texts[0][same] === texts[1]?.[same]) same += 1;
  const start = Math.max(0, same - CHARACTERS_MAX / 4);
  const line = (tag, sign, text) => text !== undefined && h(tag, {},
    sign, start > 0 && "…", text.slice(start, start + CHARACTERS_MAX),
    text.length > start + CHARACTERS_MAX && "…");
  return h("div.diff", {}, path, line("del.bad", "− ", texts[0]), line("ins.good", "+ ", texts[1]));
}

/** @type {(event: any) => Entry} */
function event({ type, reason, message, involvedObject, lastTimestamp, eventTime, metadata }) {
  const object = `${involvedObject.kind?.toLowerCase()}/${involvedObject.name}`;
  // Events have whole seconds, and belong after a change in the same second.
  const time = Date.parse(lastTimestamp ?? eventTime ?? metadata.creationTimestamp) + 999;
  const content = [h("p", {}, h("b", {}, reason), ` ${object} `, h("span.muted", {}, message))];
  const tone = type === "Warning" ? "bad" : "idle";
  return { time, words: [reason, object, message], tone, content };
}

/** @type {(gap: { end: string, message: string }) => Entry} */
function gap({ end, message }) {
  const content = [h("p", {}, h("b", {}, "Gap: "), message)];
  return { time: Date.parse(end), words: [], tone: "wait", content };
}
