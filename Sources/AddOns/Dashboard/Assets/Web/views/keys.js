// @ts-check
// Browses the store's keys, and shows desired state next to actual state.

import { h } from "../core/dom.js";
import { go, route } from "../core/route.js";
import { button, choice, heading, picker, placeholder, searchField } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";
import { watch } from "../sources/watch.js";

/**
 * @typedef {object} Entry
 * @property {string} key
 * @property {number} [revision]
 * @property {unknown} [value]
 * @property {boolean} [isLeased]
 * @property {boolean} [isMissing]
 * @property {boolean} [isHidden]
 */

const ROOTS = ["/nodes/", "/registry/", "/allocations/", "/election/"];
const NODE_KEY = /^(\/nodes\/[^/]+)\/(?:desired|actual)(\/.+\/.+)$/;

export const keysView = {
  id: "keys",
  key: "b",
  title: "Keys",
  icon: "M3 4h5.5v12H3zM11.5 4H17v12h-5.5z",
  draw() {
    const prefix = route.prefix ?? ROOTS[0];
    const after = route.after?.startsWith(prefix) ? route.after : "";
    const source = read({ prefix, after });
    return [
      heading("Keys", "The store's keys, with desired state next to actual state.",
        choice("prefix", ROOTS.map((root) => [root, root]), prefix)),
      searchField("prefix", "Key prefix", prefix, "List"),
      placeholder(source) ?? content(prefix, after, source.value),
    ];
  },
};

/** @param {Record<string, string>} query */
function read(query) {
  return reading(`/page/api/keys?${new URLSearchParams(query)}`, { seconds: 2 });
}

/** @param {string} prefix @param {string} after @param {{ keys: Entry[], more: boolean }} page */
function content(prefix, after, { keys, more }) {
  /** @type {{ metadata: { uid: string, name: string } }[]} */
  const pods = watch("Pod", "").items;
  const names = new Map(pods.map(({ metadata }) => [metadata.uid, metadata.name]));
  const entries = keys.map(({ key }) => {
    const cut = key.lastIndexOf("/") + 1;
    const name = names.get(key.slice(cut)) ?? key.slice(cut);
    return { id: key, name, note: key.slice(0, cut), tone: "idle" };
  });
  const chosen = route.of?.startsWith(prefix) ? route.of : keys[0]?.key;
  return [
    h("div.row", {},
      after && button("First page", () => go({ after: "" })),
      more && button("Next page", () => go({ after: keys.at(-1)?.key, of: "" }))),
    h("div.split", {}, picker(entries, chosen), chosen && comparison(chosen)),
  ];
}

/** @param {string} key */
function comparison(key) {
  const [, node, rest] = NODE_KEY.exec(key) ?? [];
  if (node) {
    // A node reports on all of its Ingresses in one key.
    const actual = rest.startsWith("/ingress/") ? "/ingress" : rest;
    return h("div.columns", {},
      panel("Desired", `${node}/desired${rest}`), panel("Actual", `${node}/actual${actual}`));
  }
  const { status, ...desired } = read({ key }).value?.value ?? {};
  if (!status || !desired.spec) return panel("Value", key);
  return h("div.columns", {}, panel("Desired", key, desired), panel("Actual", key, { status }));
}

/** @param {string} title @param {string} key @param {unknown} [part] The part to show. */
function panel(title, key, part) {
  const source = read({ key });
  /** @type {Entry} */
  const { revision, value, isLeased, isMissing, isHidden } = source.value ?? {};
  const json = JSON.stringify(part ?? value, (name, field) => {
    return name === "managedFields" ? undefined : field;
  }, 2);
  return h("section.card.panel.value", { key: title },
    h("h3", {}, title),
    h("small", {}, key, revision && ` · revision ${revision}`, isLeased && " · leased"),
    placeholder(source),
    isMissing && h("p.muted", {}, "This key does not exist."),
    isHidden && h("p.muted", {}, "The value is hidden because it can contain secrets."),
    json && h("pre", {}, json));
}
