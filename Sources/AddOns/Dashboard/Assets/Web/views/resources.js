// @ts-check
// Lists the objects of any kind with the columns of `kubectl get`, and shows one as YAML.

import { request, requestJSON } from "../core/api.js";
import { h } from "../core/dom.js";
import { go, passesFilter, route } from "../core/route.js";
import { grouped } from "../model/numbers.js";
import { naturally } from "../model/objects.js";
import { button, heading, nothing, notice, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

/**
 * @typedef {{ id: string, root: string, name: string, namespaced: boolean }} Resource
 * @typedef {{ cells: unknown[], object: { metadata: { name: string, namespace?: string } } }} Row
 * @typedef {{ name: string, priority?: number }} Column
 * @typedef {{ columnDefinitions: Column[], rows?: Row[], metadata: { continue?: string } }} Table
 */

const TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io";
const FETCHED_MAX = 5000;
const PAGE_ROWS = 100;

/** The object whose YAML was just closed. Its link gets the focus when the list is shown. */
let closed = "";

export const resourcesView = {
  id: "resources",
  key: "r",
  title: "Resources",
  icon: "M3 4h14v12H3zM3 8h14M3 12h14M8 4v12",
  draw() {
    const source = reading("discovery", { seconds: 60, ask: discover });
    /** @type {Resource[]} */
    const resources = source.value ?? [];
    const value = route.resource ?? "pods";
    /** @param {{ target: HTMLSelectElement }} event */
    const onchange = ({ target }) => go({ resource: target.value, of: "", page: "" });
    const kinds = h("select", { id: "resource", "aria-label": "Resource", value, onchange },
      resources.map(({ id }) => h("option", { key: id, value: id }, id)));
    return [
      heading("Resources", "Objects of any kind, and their YAML.", source.isLoaded && kinds),
      placeholder(source) ?? content(resources.find(({ id }) => id === value)),
    ];
  },
};

export function closeManifest() {
  closed = route.of;
  go({ of: "" });
}

/** @param {HTMLElement} link */
function restoreFocus(link) {
  closed = "";
  link.focus();
}

/** @returns {Promise<Resource[]>} */
async function discover() {
  /** @type {{ groups: { name: string, versions: { groupVersion: string }[] }[] }} */
  const { groups } = await requestJSON("/apis", {});
  // One unavailable extension API server must not hide the other groups.
  const lists = groups.flatMap(({ name, versions }) => versions.map(({ groupVersion }) => {
    return resourcesAt(`/apis/${groupVersion}`, `.${name}`).catch(() => []);
  }));
  const all = (await Promise.all([resourcesAt("/api/v1", ""), ...lists])).flat();
  return [...Map.groupBy(all, ({ id }) => id).values()]
    .map(([preferred]) => preferred)
    .sort((left, right) => naturally(left.id, right.id));
}

/** @param {string} root @param {string} suffix @returns {Promise<Resource[]>} */
async function resourcesAt(root, suffix) {
  /** @type {{ resources: { name: string, namespaced: boolean, verbs: string[] }[] }} */
  const { resources } = await requestJSON(root, {});
  return resources
    .filter(({ name, verbs }) => !name.includes("/") && verbs.includes("list"))
    .map(({ name, namespaced }) => ({ id: name + suffix, root, name, namespaced }));
}

/** @param {Resource} resource @param {string | undefined} namespace */
function pathOf({ root, name, namespaced }, namespace) {
  const scope = namespaced && namespace ? `/namespaces/${encodeURIComponent(namespace)}` : "";
  return `${root}${scope}/${name}`;
}

/** @param {Resource | undefined} resource */
function content(resource) {
  if (!resource) return notice("Unknown resource", "Choose a resource from the list.");
  if (route.of) return manifest(resource, route.of.split("/"));
  const path = `${pathOf(resource, route.namespace)}?limit=${FETCHED_MAX}`;
  const source = reading(path, { seconds: 3, ask: () => requestJSON(path, { accept: TABLE }) });
  return placeholder(source) ?? list(resource, source.value);
}

/** @param {Resource} resource @param {Table} response */
function list(resource, { columnDefinitions: columns, rows, metadata }) {
  if (!columns) return notice("No table available", "", `kubectl get ${resource.id}`);
  const found = (rows ?? []).filter(({ cells, object }) => {
    return passesFilter(object.metadata.namespace, ...cells);
  });
  const skipped = resource.namespaced && !route.namespace ? 0 : 1;
  const titles = columns.filter(({ priority }) => !priority).map(({ name }) => name);
  const lastPage = Math.ceil(found.length / PAGE_ROWS);
  const page = Math.max(Math.min(parseInt(route.page ?? "", 10) || 1, lastPage), 1);
  const shown = found.slice((page - 1) * PAGE_ROWS, page * PAGE_ROWS).map(({ cells, object }) => {
    const { namespace = "", name } = object.metadata;
    const [first, ...rest] = cells
      .filter((_, index) => !columns[index].priority)
      .map((cell) => String(cell ?? ""));
    const of = `${namespace}/${name}`;
    const drawn = of === closed && restoreFocus;
    const link = h("button.link", { "data-item": of, onclick: () => go({ of }), drawn },
      first || name);
    return [namespace, link, ...rest].slice(skipped);
  });
  return [
    lastPage > 1 && pager(page, found.length),
    metadata.continue && h("p.footnote", {},
      `Only the first ${grouped(FETCHED_MAX)} objects were read. Select a namespace.`),
    shown.length ? table(["Namespace", ...titles].slice(skipped), shown) : nothing(resource.name),
  ];
}

/** @param {number} page @param {number} rowCount */
function pager(page, rowCount) {
  const [first, last] = [(page - 1) * PAGE_ROWS + 1, Math.min(page * PAGE_ROWS, rowCount)];
  /** @param {string} label @param {number} target @param {boolean} isDisabled */
  const step = (label, target, isDisabled) => {
    const turn = () => {
      go({ page: String(target) });
      document.querySelector("main")?.scrollTo(0, 0);
    };
    // A button with the `disabled` attribute would lose the focus.
    return button(label, isDisabled ? null : turn, { "aria-disabled": isDisabled });
  };
  return h("div.row.card.pager", {},
    step("Previous", page - 1, page === 1),
    step("Next", page + 1, last === rowCount),
    h("small", { role: "status" }, `${grouped(first)}–${grouped(last)} of ${grouped(rowCount)}`));
}

/** @param {Resource} resource @param {string[]} reference */
function manifest(resource, [namespace, name]) {
  const path = `${pathOf(resource, namespace)}/${encodeURIComponent(name)}`;
  const ask = async () => (await request(path, { accept: "application/yaml" })).text();
  const source = reading(`yaml ${path}`, { seconds: 3, ask });
  // As in kubectl's output, metadata.managedFields is left out.
  const text = source.value?.replace(/^ {2}managedFields:\n( {2}[ -].*\n)*/m, "");
  const yaml = h("pre.yaml", {}, text);
  return h("section.card.panel", { key: path },
    h("div.spread", {}, h("h2", {}, name), button("Back to the list", closeManifest)),
    placeholder(source) ?? (resource.id === "secrets"
      ? h("details", {}, h("summary", {}, "Show the Secret and its values"), yaml)
      : yaml));
}
