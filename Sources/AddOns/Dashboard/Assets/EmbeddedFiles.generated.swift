// Written by generate.py from the files in Web/. Do not edit.
// swift-format-ignore-file

let embeddedFiles: [String: String] = [
  "/page/core/api.js": ##"""
// Calls the API server in the name of the session.

/** The session's key is kept under this name. Unlike a cookie, no other port can get it. */
const KEY_NAME = "keelson-page-key";
const ANSWER_MILLISECONDS = 15000;
/** A stream is read for this long at a time, and then lets the browser draw. */
const SLICE_MILLISECONDS = 8;

/** Tells with the event `ended` that the API server no longer knows the session. */
export const session = new EventTarget();

/** The API server has answered with this HTTP status and message. */
export class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Tells whether a failure may pass by itself, unlike a refusal such as 403. */
export function isOutage(error) {
  return !(error instanceof Refusal) || error.status === 429 || error.status >= 500;
}

/** Returns what to tell the user about a failed call. */
export function reasonOf(error) {
  return error instanceof Refusal ? error.message : "the API server is not responding";
}

export function hasSession() {
  return localStorage.getItem(KEY_NAME) !== null;
}

/** Trades the secret of a link for a session. */
export async function signIn(link) {
  const headers = { "Keelson-Page-Link": encodeURIComponent(link) };
  const response = await fetch("/page/api/session", { method: "POST", headers });
  if (!response.ok) throw await refusalIn(response);
  localStorage.setItem(KEY_NAME, (await response.json()).key);
}

export async function signOut() {
  await request("/page/api/session", { method: "DELETE" });
  localStorage.removeItem(KEY_NAME);
  session.dispatchEvent(new Event("ended"));
}

/** Returns a successful response, and throws a `Refusal` for any other. `body` is sent as JSON. */
export async function request(path, options = {}) {
  const { method = "GET", body, signal, accept = "*/*" } = options;
  const headers = { "Keelson-Page-Key": localStorage.getItem(KEY_NAME), Accept: accept };
  const bodyType = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  if (body) headers["Content-Type"] = bodyType;
  const response = await fetch(path, {
    method,
    headers,
    body: JSON.stringify(body),
    signal: signal ?? AbortSignal.timeout(ANSWER_MILLISECONDS),
    cache: "no-store",
    // A proxied server must not be able to send the key to a path of its choice.
    redirect: "error",
  });
  if (response.status === 401) session.dispatchEvent(new Event("ended"));
  if (!response.ok) throw await refusalIn(response);
  return response;
}

/** Returns the answer's JSON. Unlike a stream it has a time limit, also where it has a `signal`. */
export async function requestJSON(path, { signal, ...options }) {
  const limited = signal && AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MILLISECONDS)]);
  return (await request(path, { ...options, signal: limited })).json();
}

/** Opens a WebSocket. Browsers cannot set its headers, so the key is sent as a subprotocol. */
export function openSocket(path, protocol) {
  const key = `${KEY_NAME}.${localStorage.getItem(KEY_NAME)}`;
  return new WebSocket(`wss://${location.host}${path}`, [protocol, key]);
}

async function refusalIn(response) {
  const text = await response.text();
  try {
    const { message, error } = JSON.parse(text);
    return new Refusal(response.status, message ?? error ?? text);
  } catch {
    return new Refusal(response.status, text);
  }
}

/** Yields the lines of a response as they come, each cut to `lengthMax` characters. */
export async function* linesOf(response, lengthMax = Infinity) {
  if (!response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let sliceStart = performance.now();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split("\n");
    rest = lines.pop().slice(0, lengthMax);
    for (const line of lines) {
      yield line.slice(0, lengthMax);
      // A hidden tab draws nothing, and its timers are slowed down to seconds.
      if (document.hidden || performance.now() - sliceStart < SLICE_MILLISECONDS) continue;
      await pause(0);
      sliceStart = performance.now();
    }
  }
  if (rest) yield rest;
}

export function pause(milliseconds) {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

"""##,
  "/page/core/dom.js": ##"""
// Views describe elements as plain values, and this module makes the document match them.
//
// A string only ever becomes a text node or an attribute's value, so no text can become markup.
// Elements are changed in place, which keeps the focus, the selection and the scroll positions.

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";
const SVG_TAGS = new Set(["svg", "g", "path"]);
const TEXT = "#text";
/** Once a pass has changed this many nodes, it leaves the rest of gradual lists to the next. */
const CHANGED_NODES_MAX = 200;

/** Maps each node to the description that it shows. */
const shown = new WeakMap();
/** The elements that contain a gradual list with changes left. */
const unfinished = new WeakSet();

/**
 * Describes an element, as in `h("a.button", { href }, "Logs")`.
 *
 * Besides attributes, `props` may hold handlers such as `onclick`, `style` as an object, a `key`
 * that identifies the element among its siblings, and `drawn`, which gets the finished element.
 * With `isGradual`, a long list of children may appear or change over several frames.
 * Children that are null, undefined, false or empty are left out, and arrays are flattened.
 */
export function h(selector, props, ...children) {
  const [tag, ...classes] = selector.split(".");
  const { key = "", drawn, isGradual, ...attributes } = props;
  if (props.class) classes.push(props.class);
  if (classes.length > 0) attributes.class = classes.join(" ");
  const identity = `${selector} ${key}`;
  return { tag, key: identity, drawn, isGradual, attributes, children: described(children) };
}

/**
 * Makes the content of `parent` match a description.
 *
 * Returns false if changes are left. Another call with the same description continues with them.
 */
export function render(parent, content) {
  const pass = { callbacks: [], changedNodes: 0 };
  const isComplete = updateChildren(parent, { children: described([content]) }, pass);
  for (const callback of pass.callbacks) callback();
  return isComplete;
}

function described(children) {
  return children
    .flat(Infinity)
    .filter((child) => child || child === 0)
    .map((child) => (typeof child === "object" ? child : { key: TEXT, text: String(child) }));
}

function updateChildren(parent, { children, isGradual }, pass) {
  const kept = keepNodes(parent, children);
  let next = parent.firstChild;
  let isComplete = true;
  for (let index = 0; index < children.length; index += 1) {
    let node = kept[index];
    if (shown.get(node) !== children[index] || unfinished.has(node)) {
      if (isGradual && pass.changedNodes >= CHANGED_NODES_MAX) return false;
      node ??= create(children[index]);
      if (!update(node, children[index], pass)) isComplete = false;
    }
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
  return isComplete;
}

/** Returns the existing node for each description, if it has one, and removes all other nodes. */
function keepNodes(parent, children) {
  const nodes = [];
  for (let node = parent.firstChild; node; node = node.nextSibling) nodes.push(node);
  const keyOf = (node) => shown.get(node)?.key;
  // Most lists are unchanged or only grow, and need no index.
  const isInPlace = (node, index) => index < children.length && keyOf(node) === children[index].key;
  if (nodes.every(isInPlace)) return nodes;
  const unused = Map.groupBy(nodes, keyOf);
  const kept = children.map((child) => unused.get(child.key)?.shift());
  // Removing comes first, so that the remaining nodes need not move. A moved node loses the focus.
  for (const node of [...unused.values()].flat()) node.remove();
  return kept;
}

function create({ key, tag }) {
  if (key === TEXT) return document.createTextNode("");
  if (SVG_TAGS.has(tag)) return document.createElementNS(SVG_NAMESPACE, tag);
  return document.createElement(tag);
}

/** Makes a node match its description. Returns false if changes are left. */
function update(node, description, pass) {
  const old = shown.get(node);
  shown.set(node, description);
  if (description.key === TEXT) {
    if (old?.text === description.text) return true;
    node.data = description.text;
    pass.changedNodes += 1;
    return true;
  }
  // A select needs its options before it can take a value.
  const isComplete = updateChildren(node, description, pass);
  if (isComplete) unfinished.delete(node);
  else unfinished.add(node);
  let isChanged = !old;
  for (const name in { ...old?.attributes, ...description.attributes }) {
    const value = description.attributes[name];
    if (value === old?.attributes[name]) continue;
    setAttribute(node, name, value);
    // Every description has new handlers, and they cost no layout.
    isChanged ||= typeof value !== "function";
  }
  if (isChanged) pass.changedNodes += 1;
  if (description.drawn) pass.callbacks.push(() => description.drawn(node, { isNew: !old }));
  return isComplete;
}

function setAttribute(element, name, value) {
  if (name.startsWith("on") || name === "value") {
    element[name] = value;
  } else if (name === "style") {
    // The Content-Security-Policy forbids the attribute, and allows single properties.
    for (const property in value) element.style.setProperty(property, value[property]);
  } else if (value === undefined || (value === false && !name.startsWith("aria-"))) {
    element.removeAttribute(name);
  } else {
    element.setAttribute(name, value);
  }
}

"""##,
  "/page/core/route.js": ##"""
// Keeps all that the user has chosen in the address, so that Back, reloads and bookmarks work.

import { draw } from "./screen.js";

/** Holds the fragment's parameters, such as `view`, `namespace`, `filter` and `inspect`. */
export let route = {};

export function readRoute() {
  route = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
}

/** Changes some parameters. An empty value removes one, and `replace` adds no step to Back. */
export function go(changes, { replace = false } = {}) {
  visit(fragmentOf({ ...route, ...changes }), { replace });
}

/** Returns the address of a view, which keeps the namespace and nothing else. */
export function addressOf(view, parameters = {}) {
  return fragmentOf({ view, namespace: route.namespace, ...parameters });
}

export function visit(address, { replace = false } = {}) {
  if (replace) history.replaceState(null, "", address);
  else history.pushState(null, "", address);
  readRoute();
  draw();
}

function fragmentOf(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value);
  return `#${new URLSearchParams(given)}`.replaceAll("%2F", "/");
}

/** Tells whether each word of the user's filter stands in one of the texts. */
export function passesFilter(...texts) {
  if (!route.filter) return true;
  const whole = texts.join(" ").toLowerCase();
  return route.filter.toLowerCase().split(" ").every((word) => whole.includes(word));
}

"""##,
  "/page/core/screen.js": ##"""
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

"""##,
  "/page/icon.svg": ##"""
<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
  <rect width="32" height="32" rx="8" fill="#1d5fd0"/>
  <path d="M7 9c0 8 4 12 9 13 5-1 9-5 9-13M16 13v13M12 16h8" fill="none" stroke="#fff"
    stroke-width="2.4" stroke-linecap="round" stroke-linejoin="round"/>
</svg>

"""##,
  "/page/index.html": ##"""
<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta name="color-scheme" content="light dark">
    <title>Keelson</title>
    <link rel="icon" href="icon.svg">
    <link rel="stylesheet" href="styles/theme.css">
    <link rel="stylesheet" href="styles/frame.css">
    <link rel="stylesheet" href="styles/parts.css">
    <link rel="stylesheet" href="styles/views.css">
    <script type="module" src="main.js"></script>
  </head>
  <body>
    <noscript>The dashboard requires JavaScript.</noscript>
    <div id="root"></div>
  </body>
</html>

"""##,
  "/page/main.js": ##"""
// Signs the browser in, and starts the page.
//
//   core/     drawing, the address, and calls to the API server
//   sources/  live data: watches, logs and repeated questions
//   model/    pure functions over Kubernetes objects
//   parts/    pieces that several views show, and the frame around them
//   views/    one file for each entry of the menu

import { hasSession, reasonOf, session, signIn } from "./core/api.js";
import { go, readRoute, route } from "./core/route.js";
import { draw, redraw, show } from "./core/screen.js";
import { frame } from "./parts/frame.js";
import { listenToKeyboard } from "./parts/keyboard.js";
import { signInNotice } from "./parts/sign-in.js";
import { listenForTooltips } from "./parts/tooltip.js";

async function start() {
  const { link } = route;
  if (link) {
    show(() => null);
    // The secret leaves the address before anything else happens.
    go({ link: "" }, { replace: true });
    try {
      await signIn(link);
    } catch (error) {
      show(() => signInNotice(reasonOf(error), { onBack: hasSession() && start }));
      return;
    }
  }
  show(hasSession() ? frame : () => signInNotice("sign in to this cluster"));
}

window.addEventListener("hashchange", () => {
  readRoute();
  if (route.link) start();
  else draw();
});
window.addEventListener("resize", draw);
// Another tab has signed in or out.
window.addEventListener("storage", start);
session.addEventListener("ended", () => show(() => signInNotice("you are signed out")));
// Ages change with the clock alone.
setInterval(redraw, 1000);
listenToKeyboard();
listenForTooltips();
readRoute();
start();

"""##,
  "/page/model/cache.js": ##"""
// @ts-check
// Caches values derived from API objects. A watch replaces objects, and never modifies them.

/**
 * Returns a function that calls `compute` once for each object.
 * @template {object} Key
 * @template Value
 * @param {(object: Key) => Value} compute
 * @returns {(object: Key) => Value}
 */
export function cachedPerObject(compute) {
  /** @type {WeakMap<Key, Value>} */
  const values = new WeakMap();
  return (object) => {
    let value = values.get(object);
    if (value === undefined) {
      value = compute(object);
      values.set(object, value);
    }
    return value;
  };
}

"""##,
  "/page/model/calls.js": ##"""
// Derives who calls whom from what objects declare. No traffic is measured.
//
// An edge has a `source`, a `target`, a `reason` for people, and one of these bases:
//   routes   an Ingress has the Service as a backend, or a Service selects the workload's pods
//   names    the workload's variables or arguments hold the Service's host name
//   allows   a NetworkPolicy lets the one workload connect to the other

import { dependenciesOf, isGenerated, targetsByName } from "./compose.js";
import { containersOf, selects, templateOf } from "./objects.js";

const HOST_NAME = /(?<![\w.-])[a-z0-9][a-z0-9.-]*(?![\w.-]|:\/\/)/g;
/** A word is taken for a host only in such surroundings, so that `USER=postgres` calls nobody. */
const BEFORE_HOST = /(\/\/|@|\s-h |(host|hostname|addr|address|server|service|endpoint)s?[= ])$/i;
const AFTER_HOST = /^:\d/;
const URL_USER = /\/\/[^\s/@]*@/g;
const SERVICE_DOMAIN = /\.svc(\..*)?$/;

export function callsAmong({ ingresses, services, workloads, policies, namespaces }) {
  const serviceNamed = targetsByName(services, workloads);
  const written = (objects) => objects.filter((object) => !isGenerated(object));
  const residents = Map.groupBy(workloads, (workload) => workload.metadata.namespace);
  const edges = [
    ...ingresses.flatMap((ingress) => backendsOf(ingress, serviceNamed)),
    ...written(services).flatMap((service) => selectionsOf(service, residents)),
    ...workloads.flatMap((workload) => mentionsBy(workload, serviceNamed)),
    ...workloads.flatMap((workload) => dependenciesOf(workload, serviceNamed)),
    ...written(policies).flatMap((policy) => allowancesOf(policy, residents, namespaces)),
  ].filter(({ source, target }) => target && source !== target);
  const pairs = Map.groupBy(edges, (edge) => edge.source.metadata.uid + edge.target.metadata.uid);
  return [...pairs.values()].map(([first]) => first);
}

function backendsOf(ingress, serviceNamed) {
  const { rules = [], defaultBackend } = ingress.spec;
  const paths = rules.flatMap((rule) => rule.http?.paths ?? []);
  const backends = [...paths.map((path) => path.backend), defaultBackend];
  return backends.filter((backend) => backend?.service).map(({ service }) => ({
    source: ingress,
    target: serviceNamed.get(`${ingress.metadata.namespace}/${service.name}`),
    basis: "routes",
    reason: "Ingress backend",
  }));
}

function selectionsOf(service, residents) {
  return (residents.get(service.metadata.namespace) ?? [])
    .filter((workload) => leadsTo(service, workload))
    .map((target) => ({ source: service, target, basis: "routes", reason: "Service selector" }));
}

function leadsTo({ metadata, spec }, workload) {
  return metadata.namespace === workload.metadata.namespace
    && Object.keys(spec.selector ?? {}).length > 0
    && selects({ matchLabels: spec.selector }, podLabelsOf(workload));
}

function podLabelsOf(workload) {
  return templateOf(workload).metadata?.labels;
}

function mentionsBy(workload, serviceNamed) {
  const texts = containersOf(templateOf(workload)).flatMap(textsOf);
  return texts.flatMap(({ text, reason }) => {
    return hostsIn(text)
      .map((host) => resolve(host, workload.metadata.namespace, serviceNamed))
      .filter((service) => service && !leadsTo(service, workload))
      .map((target) => ({ source: workload, target, basis: "names", reason }));
  });
}

function textsOf({ env = [], command = [], args = [] }) {
  return [
    ...env.map(({ name, value = "" }) => {
      return { text: `${name}=${value}`, reason: `environment variable ${name}` };
    }),
    { text: [...command, ...args].join(" "), reason: "command or arguments" },
  ];
}

/** Returns the words of a text that may be host names. */
function hostsIn(whole) {
  const text = whole.replace(URL_USER, "//");
  const isHost = ({ 0: word, index }) => {
    return word.includes(".")
      || BEFORE_HOST.test(text.slice(Math.max(index - 12, 0), index))
      || AFTER_HOST.test(text.slice(index + word.length));
  };
  return [...text.matchAll(HOST_NAME)].filter(isHost).map(([word]) => word);
}

/** Finds the Service of `[pod.]service[.namespace[.svc...]]`, as a pod's resolver would. */
function resolve(host, namespace, serviceNamed) {
  const labels = host.replace(SERVICE_DOMAIN, "").split(".");
  const lookUp = ([name, place = namespace, excess]) => {
    return name && !excess ? serviceNamed.get(`${place}/${name}`) : undefined;
  };
  const isOfNumberedPod = /-\d+$/.test(labels[0]);
  return lookUp(labels) ?? (isOfNumberedPod ? lookUp(labels.slice(1)) : undefined);
}

function allowancesOf({ metadata, spec }, residents, namespaces) {
  const matching = ({ podSelector, namespaceSelector }) => {
    const places = namespaceSelector
      ? namespacesMatching(namespaceSelector, [...residents.keys()], namespaces)
      : [metadata.namespace];
    return places
      .flatMap((place) => residents.get(place) ?? [])
      .filter((workload) => selects(podSelector ?? {}, podLabelsOf(workload)));
  };
  // A peer that stands for all pods says nothing about who calls.
  const peers = (rules = [], side) => rules
    .flatMap((rule) => rule[side] ?? [])
    .filter((peer) => Object.keys(peer.podSelector ?? {}).length > 0)
    .flatMap(matching);
  const edge = { basis: "allows", reason: `NetworkPolicy ${metadata.name}` };
  const callers = peers(spec.ingress, "from");
  const callees = peers(spec.egress, "to");
  return matching(spec).flatMap((own) => [
    ...callers.map((source) => ({ ...edge, source, target: own })),
    ...callees.map((target) => ({ ...edge, source: own, target })),
  ]);
}

/** Of a namespace that the user may not read, only the label with its name is known. */
function namespacesMatching(selector, names, namespaces) {
  return names.filter((name) => {
    const known = namespaces.find(({ metadata }) => metadata.name === name);
    return selects(selector, known?.metadata.labels ?? { "kubernetes.io/metadata.name": name });
  });
}

"""##,
  "/page/model/compose.js": ##"""
// @ts-check
// Reduces a Compose project to the services and dependencies that its author wrote.

import { qualifiedName } from "./objects.js";

/**
 * @typedef {object} Metadata
 * @property {string} name
 * @property {string} namespace
 * @property {Record<string, string>} [labels]
 * @property {Record<string, string>} [annotations]
 * @typedef {{ metadata: Metadata }} Item
 */

const PREFIX = "compose.keelson.dev/";

/** Tells whether `keelson compose` created the object. @param {Item} object */
export function isGenerated({ metadata }) {
  return Boolean(metadata.labels?.[`${PREFIX}service`]);
}

/**
 * Maps each Service's name to the Service, or to its workload if Compose generated it.
 * @param {Item[]} services @param {Item[]} workloads @returns {Map<string, Item | undefined>}
 */
export function targetsByName(services, workloads) {
  const named = new Map(workloads.map((workload) => [qualifiedName(workload), workload]));
  return new Map(services.map((service) => {
    const { namespace, labels } = service.metadata;
    const own = named.get(`${namespace}/${labels?.[`${PREFIX}service`]}`);
    return [qualifiedName(service), isGenerated(service) ? own : service];
  }));
}

/** @param {Item} source @param {Map<string, Item | undefined>} targets */
export function dependenciesOf(source, targets) {
  const { namespace, annotations } = source.metadata;
  const names = (annotations?.[`${PREFIX}depends-on`] ?? "").matchAll(/"([^"]+)":/g);
  return [...names].map(([, name]) => {
    const target = targets.get(`${namespace}/${name}`);
    return { source, target, basis: "names", reason: "depends_on" };
  });
}

"""##,
  "/page/model/health.js": ##"""
// Sums up an object's state as a word and a tone.
//
// The tones are `good`, `wait` (on its way), `bad` (needs help) and `idle` (nothing to do).

import { cachedPerObject } from "./cache.js";
import { conditionOf, containerStatusesOf } from "./objects.js";

const USUAL_WAITS = ["ContainerCreating", "PodInitializing"];

const JUDGES = {
  Pod: podHealth,
  Node: nodeHealth,
  Job: jobHealth,
  Deployment: replicaHealth,
  StatefulSet: replicaHealth,
  DaemonSet: replicaHealth,
  ReplicaSet: replicaHealth,
  ReplicationController: replicaHealth,
  CronJob: ({ spec }) => health("idle", spec.suspend ? "Suspended" : spec.schedule),
  PersistentVolumeClaim: claimHealth,
  Ingress: (ingress) => addressHealth(ingress, "Ready"),
  Service: serviceHealth,
};

export const healthOf = cachedPerObject((object) => {
  if (object.metadata.deletionTimestamp) return health("wait", "Terminating");
  return JUDGES[object.kind]?.(object) ?? health("good", "Active");
});

/** Judges a workload with its pods: one that waits for a failing pod needs help itself. */
export function healthWithPods(workload, pods) {
  const own = healthOf(workload);
  const isFailing = own.tone === "wait" && pods.some((pod) => healthOf(pod).tone === "bad");
  return isFailing ? health("bad", own.word) : own;
}

/** Returns how many pods a workload wants, has, has at its newest revision, and has available. */
export function replicasOf({ kind, spec, status = {} }) {
  const counts = kind === "DaemonSet"
    ? [status.desiredNumberScheduled, status.currentNumberScheduled,
      status.updatedNumberScheduled, status.numberAvailable]
    : [spec.replicas, status.replicas, status.updatedReplicas, status.availableReplicas];
  const [wanted = 0, present = 0, updated = 0, available = 0] = counts;
  return { wanted, present, updated, available };
}

function health(tone, word) {
  return { tone, word };
}

function podHealth(pod) {
  const { phase = "Pending", reason } = pod.status ?? {};
  if (phase === "Succeeded") return health("idle", "Completed");
  if (conditionOf(pod, "Ready")) return health("good", "Running");
  const fault = containerStatusesOf(pod).map(containerHealth).find(({ tone }) => tone === "bad");
  if (phase === "Failed") return health("bad", reason ?? fault?.word ?? phase);
  if (fault) return fault;
  if (phase === "Running") return health("wait", "Not ready");
  return health("wait", conditionOf(pod, "PodScheduled", "False")?.reason ?? phase);
}

export function containerHealth({ ready, state: { waiting, terminated } = {} }) {
  if (terminated) {
    return health(terminated.exitCode ? "bad" : "idle", terminated.reason ?? "Terminated");
  }
  if (!waiting) return ready ? health("good", "Running") : health("wait", "Not ready");
  const isFault = waiting.reason && !USUAL_WAITS.includes(waiting.reason);
  return health(isFault ? "bad" : "wait", waiting.reason ?? "Waiting");
}

function nodeHealth(node) {
  if (!conditionOf(node, "Ready")) return health("bad", "Not ready");
  return node.spec?.unschedulable ? health("idle", "Cordoned") : health("good", "Ready");
}

function jobHealth(job) {
  if (conditionOf(job, "Failed")) return health("bad", "Failed");
  if (conditionOf(job, "Complete")) return health("idle", "Complete");
  if (job.spec.suspend) return health("idle", "Suspended");
  return job.status?.ready > 0 ? health("good", "Running") : health("wait", "Waiting");
}

function replicaHealth(workload) {
  const { wanted, present, updated, available } = replicasOf(workload);
  const word = `${available}/${wanted}`;
  const isBlocked =
    conditionOf(workload, "Progressing", "False") || conditionOf(workload, "ReplicaFailure");
  if (isBlocked) return health("bad", word);
  if (available < wanted) return health("wait", word);
  if (workload.kind === "Deployment" && updated < present) return health("wait", "Updating");
  return health(wanted > 0 ? "good" : "idle", word);
}

function claimHealth({ status: { phase = "Pending" } = {} }) {
  return health({ Bound: "good", Lost: "bad" }[phase] ?? "wait", phase);
}

function serviceHealth(service) {
  const { type } = service.spec;
  return type === "LoadBalancer" ? addressHealth(service, type) : health("idle", type);
}

function addressHealth({ status }, word) {
  const hasAddress = status?.loadBalancer?.ingress?.length > 0;
  return hasAddress ? health("good", word) : health("wait", "No address");
}

"""##,
  "/page/model/layout.js": ##"""
// Lays a directed graph out in rows, callers above those whom they call (after Sugiyama).
//
// All lengths are in CSS pixels.

import { sum } from "./numbers.js";

const COLUMN_GAP = 16;
/** The gap below a row grows with the edges of one box, so that they can be told apart. */
const ROW_GAP = { least: 4, perEdge: 22 };
/** An edge ends with a straight piece, for the tip of its arrow. */
const TIP_LENGTH = 6;
/** Edges that meet one side of a box are at most this far apart. */
const PORT_GAP = 18;

/** Divides a graph into its connected parts, the largest first. */
export function componentsOf(nodes, edges) {
  const groupOf = new Map(nodes.map((node) => [node, [node]]));
  for (const { source, target } of edges) {
    const [kept, merged] = [groupOf.get(source), groupOf.get(target)];
    if (kept === merged) continue;
    kept.push(...merged);
    for (const node of merged) groupOf.set(node, kept);
  }
  const edgesOf = Map.groupBy(edges, (edge) => groupOf.get(edge.source));
  return [...Map.groupBy(nodes, (node) => groupOf.get(node))]
    .map(([group, members]) => ({ nodes: members, edges: edgesOf.get(group) ?? [] }))
    .sort((left, right) => right.nodes.length - left.nodes.length);
}

/**
 * Places one component. `sizeOf` gives a node's `width` and `height`.
 *
 * Returns the whole size, a box for each node with its centre `x` and its top `y`, and a line for
 * each edge with its `points` from source to target.
 */
export function layOut({ nodes, edges }, sizeOf) {
  const depthOf = depthsOf(nodes, edges);
  const boxes = nodes.map((node) => ({ ...slotAt(depthOf.get(node)), ...sizeOf(node), node }));
  const boxOf = new Map(boxes.map((box) => [box.node, box]));
  const chains = edges.map((edge) => connect(boxOf.get(edge.source), boxOf.get(edge.target)));
  const slots = [...new Set([...boxes, ...chains.flat()])];
  const rows = Object.values(Object.groupBy(slots, (slot) => slot.depth));
  const width = Math.max(...rows.map(widthOf));
  let top = 0;
  for (const row of rows) {
    const fan = Math.max(...row.map((slot) => slot.below.length));
    top = placeRow(row, top, width) + ROW_GAP.least + Math.round(ROW_GAP.perEdge * Math.sqrt(fan));
  }
  const lines = edges.map((edge, index) => {
    const points = pointsAlong(chains[index]);
    return { edge, points: chains[index][0].node === edge.source ? points : points.reverse() };
  });
  return { width, height: top - ROW_GAP.least, boxes, lines };
}

/** A node's depth is the longest way to it. Edges that close a ring do not count. */
function depthsOf(nodes, edges) {
  const outgoing = Map.groupBy(edges, (edge) => edge.source);
  const targetsOf = (node) => (outgoing.get(node) ?? []).map((edge) => edge.target);
  const depthOf = new Map();
  const order = [];
  const visit = (node) => {
    if (depthOf.has(node)) return;
    depthOf.set(node, 0);
    targetsOf(node).forEach(visit);
    order.unshift(node);
  };
  nodes.forEach(visit);
  const settled = new Set();
  for (const node of order) {
    settled.add(node);
    for (const target of targetsOf(node).filter((other) => !settled.has(other))) {
      depthOf.set(target, Math.max(depthOf.get(target), depthOf.get(node) + 1));
    }
  }
  // A node that nobody calls moves down to just above its targets.
  for (const node of outgoing.keys()) {
    if (depthOf.get(node) > 0) continue;
    depthOf.set(node, Math.min(...targetsOf(node).map((target) => depthOf.get(target))) - 1);
  }
  return depthOf;
}

function slotAt(depth) {
  return { depth, width: 0, height: 0, above: [], below: [] };
}

/** Returns an edge's slots from the top down. An empty one in each row keeps it clear of boxes. */
function connect(source, target) {
  const [upper, lower] = source.depth < target.depth ? [source, target] : [target, source];
  const chain = [upper];
  for (let depth = upper.depth + 1; depth <= lower.depth; depth += 1) {
    const slot = depth === lower.depth ? lower : slotAt(depth);
    slot.above.push(chain.at(-1));
    chain.at(-1).below.push(slot);
    chain.push(slot);
  }
  return chain;
}

function widthOf(row) {
  return sum(row.map((slot) => slot.width + COLUMN_GAP)) - COLUMN_GAP;
}

/** Puts each slot as near below its callers as there is room. Returns the row's bottom. */
function placeRow(row, top, width) {
  const wish = ({ above }) => {
    return above.length > 0 ? sum(above.map((slot) => slot.x)) / above.length : width / 2;
  };
  row.sort((first, second) => wish(first) - wish(second));
  // Packing from one side pushes a crowd to the other. The mean of both centres it.
  const fromLeft = pack(row, wish, width);
  const fromRight = pack(row.toReversed(), (slot) => width - wish(slot), width).reverse();
  const rowBottom = top + Math.max(...row.map((slot) => slot.height));
  row.forEach((slot, index) => {
    Object.assign(slot, { x: (fromLeft[index] + width - fromRight[index]) / 2, y: top, rowBottom });
  });
  return rowBottom;
}

/** Returns the slots' centres. Each gets its wish unless it overlaps, or crowds the rest out. */
function pack(row, wish, width) {
  let needed = widthOf(row);
  let free = 0;
  return row.map((slot) => {
    const left = Math.min(Math.max(wish(slot) - slot.width / 2, free), width - needed);
    free = left + slot.width + COLUMN_GAP;
    needed -= slot.width + COLUMN_GAP;
    return left + slot.width / 2;
  });
}

function pointsAlong(chain) {
  return chain.slice(1).flatMap((lower, index) => {
    const upper = chain[index];
    const exit = portOf(upper, upper.below, lower);
    const entry = portOf(lower, lower.above, upper);
    return [
      { x: exit, y: upper.y + upper.height },
      { x: exit, y: upper.rowBottom },
      { x: entry, y: lower.y - TIP_LENGTH },
      { x: entry, y: lower.y },
    ];
  });
}

/** Spreads the edges of one side in the order of their other ends, so that they do not cross. */
function portOf(slot, neighbours, neighbour) {
  const rank = neighbours.filter((other) => other.x < neighbour.x).length;
  const gap = Math.min(PORT_GAP, slot.width / (neighbours.length + 1));
  return slot.x + gap * (rank - (neighbours.length - 1) / 2);
}

"""##,
  "/page/model/numbers.js": ##"""
// Reads quantities, and writes amounts and times for people.

const MULTIPLIERS = {
  n: 1e-9, u: 1e-6, m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18,
  Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50, Ei: 2 ** 60,
};
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const TIME_UNITS = [["d", 86400], ["h", 3600], ["m", 60]];
const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

export const grouped = new Intl.NumberFormat("en").format;
export const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 }).format;

/** Returns the number that a Kubernetes quantity such as `250m` or `1Gi` stands for. */
export function quantity(text = "0") {
  const [suffix] = text.match(/[a-zA-Z]*$/);
  return parseFloat(text) * (MULTIPLIERS[suffix] ?? 1);
}

export function sum(numbers) {
  return numbers.reduce((total, number) => total + number, 0);
}

export function cores(amount) {
  return amount < 1 ? `${Math.round(amount * 1000)}m` : rounded(amount);
}

export function bytes(amount) {
  const power = Math.min(Math.floor(Math.log2(Math.max(amount, 1)) / 10), BYTE_UNITS.length - 1);
  return `${rounded(amount / 1024 ** power)} ${BYTE_UNITS[power]}`;
}

/** Returns a share as a CSS percentage between 0 and 100. */
export function percent(share) {
  return `${100 * Math.min(Math.max(share || 0, 0), 1)}%`;
}

/** Returns `1 pod` or `3 pods`. */
export function counted(count, singular, plural = `${singular}s`) {
  return `${grouped(count)} ${count === 1 ? singular : plural}`;
}

/** Writes a duration in the largest unit of which it has two: `90s`, `5m`, `3d`. */
export function duration(milliseconds) {
  const seconds = Math.max(milliseconds / 1000, 0);
  const [unit, length] = TIME_UNITS.find(([, size]) => seconds >= 2 * size) ?? ["s", 1];
  return `${Math.floor(seconds / length)}${unit}`;
}

/** `time` is in RFC 3339 or in milliseconds, here and for `clock`. */
export function ago(time) {
  return `${duration(Date.now() - new Date(time))} ago`;
}

/** Returns the local time of day, or nothing for a text that is no time. */
export function clock(time) {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : CLOCK.format(date);
}

"""##,
  "/page/model/objects.js": ##"""
// Knows the kinds that the page shows, and reads what all objects have in common.

export const KINDS = new Map([
  ["ControllerRevision", { group: "apps", plural: "controllerrevisions" }],
  ["CronJob", { group: "batch", plural: "cronjobs" }],
  ["DaemonSet", { group: "apps", plural: "daemonsets" }],
  ["Deployment", { group: "apps", plural: "deployments" }],
  ["EndpointSlice", { group: "discovery.k8s.io", plural: "endpointslices" }],
  ["Event", { group: "", plural: "events" }],
  ["Ingress", { group: "networking.k8s.io", plural: "ingresses" }],
  ["Job", { group: "batch", plural: "jobs" }],
  ["Namespace", { group: "", plural: "namespaces", isClusterWide: true }],
  ["NetworkPolicy", { group: "networking.k8s.io", plural: "networkpolicies" }],
  ["Node", { group: "", plural: "nodes", isClusterWide: true }],
  ["PersistentVolumeClaim", { group: "", plural: "persistentvolumeclaims" }],
  ["Pipeline", { group: "keelson.dev", plural: "pipelines" }],
  ["Pod", { group: "", plural: "pods" }],
  ["ReplicaSet", { group: "apps", plural: "replicasets" }],
  ["ReplicationController", { group: "", plural: "replicationcontrollers" }],
  ["Rollout", { group: "keelson.dev", plural: "rollouts" }],
  ["Service", { group: "", plural: "services" }],
  ["StatefulSet", { group: "apps", plural: "statefulsets" }],
]);

export const ROLLOUT_KINDS = ["Deployment", "StatefulSet", "DaemonSet"];
export const WORKLOAD_KINDS = [
  ...ROLLOUT_KINDS, "ReplicaSet", "ReplicationController", "CronJob", "Job",
];

export function collectionPath(kind, namespace) {
  const { group, plural, isClusterWide } = KINDS.get(kind);
  const root = group ? `/apis/${group}/v1` : "/api/v1";
  const scope = namespace && !isClusterWide ? `/namespaces/${encodeURIComponent(namespace)}` : "";
  return `${root}${scope}/${plural}`;
}

export function objectPath({ kind, metadata }) {
  return `${collectionPath(kind, metadata.namespace)}/${encodeURIComponent(metadata.name)}`;
}

export function qualifiedName({ metadata }) {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}

/** Returns `Kind/namespace/name`, by which addresses name an object. */
export function referenceTo(object) {
  return `${object.kind}/${qualifiedName(object)}`;
}

/** Reads what `referenceTo` has written. Returns null for any other text. */
export function parseReference(text = "") {
  const [kind, namespace, name] = text.split("/");
  return KINDS.has(kind) && name ? { kind, namespace, name } : null;
}

/** Orders texts so that `db-2` comes before `db-10`. */
export const naturally = new Intl.Collator("en", { numeric: true }).compare;

export function byName({ metadata: left }, { metadata: right }) {
  if (left.namespace !== right.namespace) return naturally(left.namespace, right.namespace);
  return naturally(left.name, right.name);
}

export function ownerOf({ metadata }) {
  const owners = metadata.ownerReferences ?? [];
  return owners.find((owner) => owner.controller) ?? owners[0];
}

/** Returns the object's condition of that type, if it has that status. */
export function conditionOf(object, type, status = "True") {
  return object.status?.conditions?.find((found) => found.type === type && found.status === status);
}

/** Returns a workload's pod template. A pod is its own. */
export function templateOf(object) {
  return object.spec?.jobTemplate?.spec.template ?? object.spec?.template ?? object;
}

export function containersOf({ spec }) {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
}

export function containerStatusesOf({ status }) {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** Returns each entry of a map as `key=value`. */
export function pairsOf(map) {
  return Object.entries(map ?? {}).map(([key, value]) => `${key}=${value}`);
}

/** Tells whether labels match a LabelSelector. */
export function selects({ matchLabels = {}, matchExpressions = [] }, labels = {}) {
  const holds = ({ key, operator, values }) => {
    if (operator === "In") return values.includes(labels[key]);
    if (operator === "NotIn") return !values.includes(labels[key]);
    return Object.hasOwn(labels, key) === (operator === "Exists");
  };
  for (const key in matchLabels) {
    if (labels[key] !== matchLabels[key]) return false;
  }
  return matchExpressions.every(holds);
}

"""##,
  "/page/model/revisions.js": ##"""
// Reads a workload's history from its ReplicaSets or ControllerRevisions.

import { containersOf, ownerOf } from "./objects.js";

const REVISION = "deployment.kubernetes.io/revision";
export const RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";
const HASH = "controller-revision-hash";

/** Returns the revisions among `records`, newest first, with their pods and what each changed. */
export function revisionsOf(workload, records, pods) {
  const podsOf = Map.groupBy(pods, (pod) => ownerOf(pod)?.uid);
  const revisions = records
    .filter((record) => ownerOf(record)?.uid === workload.metadata.uid)
    .map((record) => {
      if (record.kind === "ReplicaSet") return ofReplicaSet(record, podsOf);
      return ofControllerRevision(record, podsOf.get(workload.metadata.uid) ?? []);
    })
    .sort((left, right) => right.number - left.number);
  return revisions.map((revision, index) => ({
    ...revision,
    cause: revision.metadata.annotations?.["kubernetes.io/change-cause"],
    changes: changesBetween(revisions[index + 1]?.template, revision.template),
  }));
}

function ofReplicaSet({ metadata, spec }, podsOf) {
  const number = Number(metadata.annotations?.[REVISION] ?? 0);
  return { metadata, number, template: spec.template, pods: podsOf.get(metadata.uid) ?? [] };
}

/** A StatefulSet labels its pods with the revision's name, and a DaemonSet with its hash. */
function ofControllerRevision({ metadata, revision, data }, pods) {
  const marks = [metadata.name, metadata.labels?.[HASH]];
  return {
    metadata,
    number: revision,
    template: data?.spec?.template ?? {},
    pods: pods.filter((pod) => marks.includes(pod.metadata.labels?.[HASH])),
  };
}

function changesBetween(before, after) {
  if (!before) return containersOf(after).map(({ name, image }) => `${name}: ${image}`);
  const [old, present] = [before, after].map((template) => keyedByName(containersOf(template)));
  const annotations = differingKeys(before.metadata?.annotations, after.metadata?.annotations);
  const fields = differingKeys(before.spec, after.spec);
  return [
    ...differingKeys(old, present).map((name) => {
      return `${name}: ${containerChanges(old[name], present[name]).join(", ")}`;
    }),
    ...fields.filter((field) => !["containers", "initContainers"].includes(field)),
    ...annotations.map((name) => (name === RESTARTED_AT ? "restarted" : name)),
  ];
}

function containerChanges(before, after) {
  if (!before || !after) return [after ? "added" : "removed"];
  return differingKeys(before, after).map((field) => {
    if (field === "image") return `${before.image} → ${after.image}`;
    if (field !== "env") return field;
    return `env ${differingKeys(keyedByName(before.env), keyedByName(after.env)).join(" ")}`;
  });
}

function keyedByName(items = []) {
  return Object.fromEntries(items.map((item) => [item.name, item]));
}

function differingKeys(left = {}, right = {}) {
  return Object.keys({ ...left, ...right })
    .filter((key) => JSON.stringify(left[key]) !== JSON.stringify(right[key]));
}

"""##,
  "/page/model/terminal.js": ##"""
// @ts-check
// Interprets a program's output as a VT100 terminal without colors.

const SCROLLBACK_LINES = 2000;
/* eslint-disable no-control-regex -- Control characters are the subject of these patterns. */
const TOKEN = /\x1b\[([0-?]*)[ -/]*([@-~])|\x1b\][^\x07\x1b]*\x07?|\x1b[ -/]*[0-~]|[^]/gu;
const INCOMPLETE = /\x1b(\[[ -?]{0,64}|\][^\x07\x1b]{0,1024}|[ -/])?$/;
/* eslint-enable no-control-regex */

export class Terminal {
  /** @type {string[]} */
  scrollback = [];
  row = 0;
  column = 0;
  /** Whether the program expects the arrow keys in application mode. */
  hasApplicationKeys = false;

  #pending = "";
  #saved = [0, 0];
  #top = 0;
  #bottom;

  /** @param {number} width @param {number} height */
  constructor(width, height) {
    this.width = width;
    this.height = height;
    this.#bottom = height - 1;
    /** @type {string[][]} */
    this.lines = Array.from({ length: height }, () => this.#blank());
  }

  /** @param {string} text */
  write(text) {
    const input = this.#pending + text;
    this.#pending = INCOMPLETE.exec(input)?.[0] ?? "";
    const complete = input.slice(0, input.length - this.#pending.length);
    for (const [token, parameters, command] of complete.matchAll(TOKEN)) {
      if (command) this.#execute(command, parameters);
      else if (token >= " ") this.#print(token);
      else this.#control(token);
    }
    this.scrollback = this.scrollback.slice(-SCROLLBACK_LINES);
  }

  /** @returns {string[]} The text before the cursor, under it, and after it. */
  get parts() {
    const lines = this.lines.map((cells) => cells.join("").trimEnd());
    const cells = this.lines[this.row];
    const [left, right] = [cells.slice(0, this.column), cells.slice(this.column + 1)];
    return [
      [...this.scrollback, ...lines.slice(0, this.row), left.join("")].join("\n"),
      cells[this.column] ?? " ",
      [right.join("").trimEnd(), ...lines.slice(this.row + 1), ""].join("\n"),
    ];
  }

  /** @param {number} count @returns {string[]} */
  #blank(count = this.width) {
    return Array(count).fill(" ");
  }

  /** @param {string} character */
  #print(character) {
    if (this.column === this.width) this.#control("\x1bE");
    this.lines[this.row][this.column++] = character;
  }

  /** @param {string} token */
  #control(token) {
    const { row, column } = this;
    if (["\n", "\x1bD", "\x1bE"].includes(token)) {
      if (row !== this.#bottom) this.#move(row + 1, column);
      else if (this.#top > 0) this.#moveLine(this.#top, row);
      else this.scrollback.push(this.#moveLine(0, row));
    }
    if (token === "\r" || token === "\x1bE") this.column = 0;
    if (token === "\b") this.#move(row, column - 1);
    if (token === "\t") this.#move(row, column + 8 - (column % 8));
    if (token === "\x1b7") this.#saved = [row, column];
    if (token === "\x1b8") [this.row, this.column] = this.#saved;
    if (token === "\x1bM" && row === this.#top) this.#moveLine(this.#bottom, row);
    else if (token === "\x1bM") this.#move(row - 1, column);
  }

  /** @param {string} command @param {string} parameters */
  #execute(command, parameters) {
    const [mode, second] = parameters.split(";").map((text) => Number(text) || 0);
    const count = Math.min(mode || 1, Math.max(this.width, this.height));
    const { row, column } = this;
    const cells = this.lines[row];
    /** @type {Record<string, [number, number]>} */
    const moves = {
      A: [row - count, column], B: [row + count, column], C: [row, column + count],
      D: [row, column - count], G: [row, count - 1], d: [count - 1, column], r: [0, 0],
      H: [count - 1, (second || 1) - 1], f: [count - 1, (second || 1) - 1],
    };
    if (moves[command]) this.#move(...moves[command]);
    if (parameters === "?1") this.hasApplicationKeys = command === "h";
    if (command === "r") {
      this.#bottom = Math.min(second || this.height, this.height) - 1;
      this.#top = Math.min(count - 1, this.#bottom);
    }
    if ("JK".includes(command)) {
      cells.fill(" ", mode ? 0 : column, mode === 1 ? column + 1 : this.width);
    }
    if (command === "J") {
      const erased = this.lines.slice(mode ? 0 : row + 1, mode === 1 ? row : this.height);
      for (const line of erased) line.fill(" ");
    }
    if (command === "P") cells.push(...cells.splice(column, count).fill(" "));
    if (command === "@") cells.splice(column, 0, ...this.#blank(count));
    cells.length = this.width;
    for (let done = 0; done < count; done++) {
      if (command === "L") this.#moveLine(this.#bottom, row);
      if (command === "M") this.#moveLine(row, this.#bottom);
    }
  }

  /** @param {number} row @param {number} column */
  #move(row, column) {
    this.row = Math.max(0, Math.min(row, this.height - 1));
    this.column = Math.max(0, Math.min(column, this.width - 1));
  }

  /**
   * Scrolls by removing one line and inserting a blank one.
   * @param {number} from @param {number} to @returns {string} The removed text.
   */
  #moveLine(from, to) {
    const [removed] = this.lines.splice(from, 1);
    this.lines.splice(to, 0, this.#blank());
    return removed.join("").trimEnd();
  }
}

"""##,
  "/page/parts/actions.js": ##"""
// Offers the few changes that the page can make, each only to a user whom RBAC allows it.

import { request, requestJSON } from "../core/api.js";
import { h } from "../core/dom.js";
import { KINDS, ROLLOUT_KINDS, objectPath, ownerOf } from "../model/objects.js";
import { RESTARTED_AT } from "../model/revisions.js";
import { reading } from "../sources/reading.js";
import { confirm } from "./dialog.js";
import { button } from "./widgets.js";

const REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
const SCALED_KINDS = ["Deployment", "StatefulSet"];

const ACTIONS = [
  { label: "Scale", kinds: SCALED_KINDS, verb: "patch", subresource: "scale", question: scaling },
  { label: "Restart", kinds: ROLLOUT_KINDS, verb: "patch", question: restart },
  { label: "Delete", kinds: ["Pod"], verb: "delete", question: deletion },
];

export function actionButtons(object) {
  return ACTIONS
    .filter((action) => action.kinds.includes(object.kind) && isAllowed(action, object))
    .map(({ label, question }) => {
      const title = `${label} ${object.metadata.name}?`;
      const open = () => confirm({ title, verb: label, ...question(object) });
      return button(label, open, { key: label });
    });
}

export function isAllowed({ verb, subresource }, { kind, metadata: { namespace, name } }) {
  const { group, plural: resource } = KINDS.get(kind);
  const spec = { resourceAttributes: { verb, group, resource, subresource, namespace, name } };
  const body = { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview", spec };
  const ask = () => requestJSON(REVIEWS, { method: "POST", body });
  return reading(JSON.stringify(spec), { seconds: 60, ask }).value?.status.allowed;
}

function scaling(workload) {
  const input = h("input", {
    name: "replicas",
    type: "number",
    min: 0,
    required: true,
    value: workload.spec.replicas,
    onfocus: ({ target }) => target.select(),
  });
  const act = (form) => {
    const body = { spec: { replicas: Number(form.get("replicas")) } };
    return request(`${objectPath(workload)}/scale?fieldManager=page`, { method: "PATCH", body });
  };
  return { content: h("label.row", {}, "Replicas", input), act };
}

/** Sets the annotation that `kubectl rollout restart` sets. */
function restart(workload) {
  const act = () => {
    const annotations = { [RESTARTED_AT]: new Date().toISOString() };
    const body = { spec: { template: { metadata: { annotations } } } };
    return request(`${objectPath(workload)}?fieldManager=page`, { method: "PATCH", body });
  };
  return { content: "This starts a rollout that replaces all pods.", act };
}

function deletion(pod) {
  const owner = ownerOf(pod);
  // A StatefulSet may have made another pod of this name while the dialog was open.
  const body = { preconditions: { uid: pod.metadata.uid } };
  return {
    content: owner ? `The ${owner.kind} may replace this pod.` : "This pod will not be recreated.",
    tone: "bad",
    act: () => request(objectPath(pod), { method: "DELETE", body }),
  };
}

"""##,
  "/page/parts/canary.js": ##"""
// @ts-check
// Shows the state of a canary or blue-green rollout, with the actions of `keelson rollout`.

import { Refusal, request, requestJSON } from "../core/api.js";
import { h } from "../core/dom.js";
import { objectPath } from "../model/objects.js";
import { watch } from "../sources/watch.js";
import { isAllowed } from "./actions.js";
import { confirm } from "./dialog.js";
import { badge, button } from "./widgets.js";

/**
 * @typedef {object} Rollout
 * @property {string} kind
 * @property {{ name: string, namespace: string }} metadata
 * @property {{ attempt?: object } & Record<"phase" | "message" | "failedRS" | "request", string>}
 *   [status]
 */

/** @type {Record<string, string>} */
const TONES = { Healthy: "good", Degraded: "bad", Paused: "wait", Progressing: "wait" };
/** @type {Record<string, string>} */
const EFFECTS = {
  Promote: "This ends the pause and continues with the next step.",
  Abort: "This returns all traffic to the stable version.",
  Retry: "This starts the rolled-back version again from the first step.",
};

/** @param {{ kind: string, metadata: { name: string, namespace: string } }} workload */
export function canary({ kind, metadata: { name, namespace } }) {
  /** @type {Rollout[]} */
  const rollouts = kind === "Deployment" ? watch("Rollout", namespace).items : [];
  const rollout = rollouts.find(({ metadata }) => metadata.name === name);
  if (!rollout?.status?.phase) return null;
  const { phase, message, attempt, failedRS, request: pending } = rollout.status;
  const mayAct = !pending && isAllowed({ verb: "patch", subresource: "status" }, rollout);
  return h("section.card.panel.canary", {},
    h("div.row", {},
      badge({ tone: TONES[phase], word: phase }),
      mayAct && [
        attempt && phase === "Paused" && action("Promote", rollout),
        attempt ? action("Abort", rollout) : failedRS && action("Retry", rollout),
      ]),
    h("p", {}, pending ? `Waiting for the rollout controller to ${pending}.` : message));
}

/** @param {string} verb @param {Rollout} rollout */
function action(verb, rollout) {
  const { name } = rollout.metadata;
  const act = async () => {
    /** @type {Rollout} */
    const current = await requestJSON(objectPath(rollout), {});
    if (verb === "Promote" && current.status?.message !== rollout.status?.message) {
      throw new Refusal(409, "The rollout has changed. Cancel, and review its current step.");
    }
    const body = { status: { request: verb.toLowerCase() } };
    await request(`${objectPath(rollout)}/status`, { method: "PATCH", body });
  };
  const question = { title: `${verb} ${name}?`, verb, content: EFFECTS[verb], act };
  return button(verb, () => confirm(question), { key: verb });
}

"""##,
  "/page/parts/chart.js": ##"""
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

"""##,
  "/page/parts/dialog.js": ##"""
// Asks the user before a change, and shows why the API server has refused it.

import { reasonOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { draw } from "../core/screen.js";
import { button } from "./widgets.js";

let question = null;

/**
 * Opens a dialog with a `title` and some `content`. Its button `verb` calls `act` with the data of
 * the content's inputs. Without `act`, the dialog only informs.
 */
export function confirm(asked) {
  question = { ...asked, isActing: false, failure: null };
  draw();
}

export function dialog() {
  if (!question) return null;
  const { title, content, verb, act, tone, isActing, failure } = question;
  const drawn = (element, { isNew }) => isNew && element.showModal();
  return h("dialog.card", { drawn, onclose: close, "aria-label": title },
    h("form", { onsubmit: submit },
      h("h2", {}, title),
      h("div", {}, content),
      failure && h("p.failure", { role: "alert" }, failure),
      h("div.row", {},
        button(act ? "Cancel" : "Close", close),
        act && h("button.button.primary", { class: tone, disabled: isActing }, verb))));
}

function close() {
  // The browser gives the focus back only if the dialog closes before it is removed.
  document.querySelector("dialog")?.close();
  question = null;
  draw();
}

async function submit(event) {
  event.preventDefault();
  const asked = question;
  asked.isActing = true;
  draw();
  try {
    await asked.act(new FormData(event.target));
    if (question === asked) close();
  } catch (error) {
    Object.assign(asked, { isActing: false, failure: reasonOf(error) });
    draw();
  }
}

"""##,
  "/page/parts/events.js": ##"""
// Lists events, newest first.

import { h } from "../core/dom.js";
import { ago } from "../model/numbers.js";
import { watch } from "../sources/watch.js";
import { omitted } from "./widgets.js";

const EVENTS_MAX = 30;

/** Follows the events about one object. */
export function eventsAbout({ kind, metadata: { namespace = "", name, uid } }) {
  // Events about a node carry its name in place of its uid.
  const own = kind === "Node" ? `involvedObject.name=${name}` : `involvedObject.uid=${uid}`;
  const { items, isLoaded, error } = watch("Event", namespace, own);
  if (error?.status === 403) return h("p.muted", {}, "No permission to watch these events.");
  return isLoaded && eventList(items.map((event) => ({
    ...event,
    lastSeen: event.lastTimestamp ?? event.eventTime ?? event.metadata.creationTimestamp,
    order: Number(event.metadata.resourceVersion),
  })));
}

/** Each event has `type`, `reason`, `message`, `count` and `lastSeen`. `order` breaks ties. */
export function eventList(events) {
  if (events.length === 0) return h("p.muted", {}, "No recent events.");
  const newest = events.toSorted((left, right) => {
    return Date.parse(right.lastSeen) - Date.parse(left.lastSeen) || right.order - left.order;
  });
  return [
    h("ol.events", {}, newest.slice(0, EVENTS_MAX).map(eventRow)),
    omitted(events.length - EVENTS_MAX, "Only the newest events are listed."),
  ];
}

function eventRow({ type, reason, message, count, lastSeen }) {
  return h("li", {},
    h("span.dot", { class: type === "Warning" ? "bad" : "idle", title: type }),
    h("p", {}, h("b", {}, reason, count > 1 && ` ×${count}`), " ", h("span.muted", {}, message)),
    h("small", { title: lastSeen }, ago(lastSeen)));
}

"""##,
  "/page/parts/explanation.js": ##"""
// Shows the answer of `keelson why` as a chain of causes.

import { pause, reasonOf, requestJSON } from "../core/api.js";
import { h } from "../core/dom.js";
import { KINDS } from "../model/objects.js";
import { family } from "../sources/family.js";
import { reading } from "../sources/reading.js";

/** A cause may lie in objects that the page does not watch, so an answer is renewed this often. */
const RENEW_SECONDS = 15;

let nextTurn = Promise.resolve();

export function explanation(object) {
  const { value, error } = answerAbout(object);
  if (!value) return h("p.muted.sentence", {}, error ? reasonOf(error) : "Diagnosing…");
  const [state, ...causes] = value.chain;
  return h("div.explanation", {},
    h("p", {}, state),
    causes.map((cause) => h("p.cause", {}, h("span.muted", {}, "because "), cause)),
    value.remedy && h("p.remedy", {}, h("b", {}, "Suggested fix: "), value.remedy),
    value.details && h("details", {}, h("summary", {}, "Details"), h("pre", {}, value.details)),
    value.isPartial && causes.length > 0
      && h("small", {}, "This diagnosis uses only the objects that you have permission to read."));
}

function answerAbout(object) {
  const { namespace = "", name } = object.metadata;
  const query = new URLSearchParams({ resource: KINDS.get(object.kind).plural, namespace, name });
  const involved = [object, ...family().podsOf(object)];
  const cause = involved.map(({ metadata }) => metadata.resourceVersion).join();
  return reading(`/page/api/why?${query}`, { seconds: RENEW_SECONDS, cause, ask: askInTurn });
}

/** An answer looks at every pod. So the page asks one at a time, and rests as long as each took. */
function askInTurn(path, options) {
  let startedAt;
  const answer = nextTurn.then(() => {
    startedAt = performance.now();
    return requestJSON(path, options);
  });
  const rest = () => pause(performance.now() - startedAt);
  nextTurn = answer.then(rest, rest);
  return answer;
}

"""##,
  "/page/parts/frame.js": ##"""
// Draws what surrounds every view: the menu, the namespace, the filter, and whether data is live.

import { signOut } from "../core/api.js";
import { h } from "../core/dom.js";
import { addressOf, go, route } from "../core/route.js";
import { usedSources } from "../core/screen.js";
import { clock } from "../model/numbers.js";
import { reading } from "../sources/reading.js";
import { watch } from "../sources/watch.js";
import { VIEWS } from "../views/index.js";
import { confirm, dialog } from "./dialog.js";
import { inspector } from "./inspector.js";
import { showKeys } from "./keyboard.js";
import { icon, notice, placeholder } from "./widgets.js";

/** A shorter break is not worth a warning. Browsers have one whenever their network changes. */
const STALE_MILLISECONDS = 1500;
const EXIT_ICON = "M8 3.5H4v13h4M8 10h9M14 7l3 3-3 3";

export function frame() {
  const answer = reading("/page/api/user", { seconds: 30, cause: watch("Namespace").items });
  if (!answer.isLoaded) return placeholder(answer);
  const user = answer.value;
  if (!user.seesAllNamespaces) route.namespace ||= user.namespaces[0];
  const view = VIEWS.find(({ id }) => id === route.view) ?? VIEWS[0];
  const title = `${view.title} · Keelson`;
  if (document.title !== title) document.title = title;
  const parts = [
    menu(view),
    h("main", { key: view.id, "data-view": view.id, tabindex: -1 }, guarded(view.draw)),
    route.inspect && guarded(inspector),
  ];
  // Only now is it known which sources this drawing uses.
  const staleSince = Math.min(...usedSources().map((source) => source.staleSince ?? Infinity));
  const isStale = Date.now() - staleSince > STALE_MILLISECONDS;
  return h("div.frame", {},
    topBar(user, isStale), isStale && staleBanner(staleSince), parts, dialog());
}

/** An object of an unforeseen shape must not freeze the whole page while it says "Live". */
function guarded(draw) {
  try {
    return draw();
  } catch (error) {
    reportError(error);
    return notice("Internal error in this view", String(error));
  }
}

function menu(current) {
  const entry = (view, index) => {
    const count = view.count?.();
    const props = { href: addressOf(view.id), "aria-current": view === current && "page" };
    return h("a", props,
      icon(view.icon),
      h("span", {}, view.title),
      count > 0 && h("span.count", {}, count),
      h("kbd", { "aria-hidden": true }, view.key ?? (index + 1) % 10));
  };
  return h("nav", { "aria-label": "Views" },
    VIEWS.map(entry),
    h("button", { onclick: showKeys }, h("span", {}, "Keyboard"), h("kbd", {}, "?")));
}

function topBar(user, isStale) {
  const leave = () => confirm({
    title: `Sign out ${user.name}?`,
    content: "To sign in again, run keelson dashboard to get a new link.",
    verb: "Sign out",
    act: signOut,
  });
  return h("header.top", {},
    h("span.brand", {}, h("img", { src: "icon.svg", alt: "" }), h("b", {}, "Keelson")),
    namespaceChoice(user),
    h("input", {
      id: "filter",
      type: "search",
      placeholder: "Filter",
      "aria-label": "Filter",
      autocomplete: "off",
      value: route.filter ?? "",
      oninput: ({ target }) => go({ filter: target.value, page: "" }, { replace: true }),
    }),
    h("span.liveness", { role: "status" },
      h("span.dot", { class: isStale ? "bad" : "good" }), isStale ? "Stale" : "Live"),
    h("button.user", { onclick: leave, "aria-label": `Sign out ${user.name}` },
      h("span.clipped", {}, user.name), icon(EXIT_ICON)));
}

function namespaceChoice({ namespaces, seesAllNamespaces }) {
  const value = route.namespace ?? "";
  const names = new Set([seesAllNamespaces ? "" : value, ...namespaces, value].sort());
  const onchange = ({ target }) => go({ namespace: target.value, of: "", inspect: "", page: "" });
  return h("select", { id: "namespace", "aria-label": "Namespace", value, onchange },
    [...names].map((name) => h("option", { key: name, value: name }, name || "All namespaces")));
}

function staleBanner(since) {
  return h("p.banner", { role: "alert" },
    `Updates stopped at ${clock(since)}, so this data may be out of date. Reconnecting…`);
}

"""##,
  "/page/parts/inspector.js": ##"""
// Shows one object's details beside the view.

import { h } from "../core/dom.js";
import { addressOf, go, route } from "../core/route.js";
import { containerHealth, healthOf, healthWithPods } from "../model/health.js";
import { ago, bytes, cores, counted } from "../model/numbers.js";
import {
  KINDS, ROLLOUT_KINDS, containerStatusesOf, containersOf, ownerOf, pairsOf, parseReference,
  referenceTo, templateOf,
} from "../model/objects.js";
import { family } from "../sources/family.js";
import { callGraph } from "../sources/graph.js";
import { podUsage } from "../sources/usage.js";
import { find, watch } from "../sources/watch.js";
import { actionButtons, isAllowed } from "./actions.js";
import { eventsAbout } from "./events.js";
import { explanation } from "./explanation.js";
import { badge, button, facts, icon, notice, objectLink, omitted, placeholder } from "./widgets.js";

const PODS_MAX = 20;
const CLOSE_ICON = "M5 5l10 10M15 5L5 15";

/** This element had the focus before the details opened, and gets it back. */
let opener = null;

export function inspector() {
  const reference = parseReference(route.inspect);
  if (!reference) return null;
  const { kind, namespace, name } = reference;
  const object = find(reference);
  return h("aside", { key: route.inspect, tabindex: -1, "aria-label": "Details", drawn: takeFocus },
    h("header", {},
      h("div", {}, h("small", {}, kind, namespace && ` in ${namespace}`), h("h2", {}, name)),
      button(icon(CLOSE_ICON), closeInspector, { "aria-label": "Close" })),
    object ? details(object) : (placeholder(watch(kind)) ?? absence(kind)));
}

export function closeInspector() {
  go({ inspect: "" });
  (opener?.isConnected ? opener : document.querySelector("main")).focus();
}

function takeFocus(element, { isNew }) {
  if (!isNew) return;
  if (document.activeElement.closest("main")) opener = document.activeElement;
  element.focus();
}

function absence(kind) {
  return [
    notice("Not found", `This ${kind} does not exist or was deleted.`),
    kind === "Pod" && viewLink("Last log lines", "logs", route.inspect),
  ];
}

function viewLink(label, view, of) {
  return h("a.button", { href: addressOf(view, { of }) }, label);
}

function yamlLink({ kind, metadata: { namespace = "", name } }) {
  const { group, plural } = KINDS.get(kind);
  const resource = group ? `${plural}.${group}` : plural;
  const parameters = { resource, of: `${namespace}/${name}` };
  return h("a.button", { href: addressOf("resources", parameters) }, "YAML");
}

function details(object) {
  const pods = family().podsOf(object);
  const labels = pairsOf(object.metadata.labels).map((label) => h("code.chip", {}, label));
  return [
    h("div.row.actions", {},
      badge(healthWithPods(object, pods)),
      pods.length > 0 && viewLink("Logs", "logs", referenceTo(pods[0])),
      ROLLOUT_KINDS.includes(object.kind) && viewLink("Rollout", "rollouts", referenceTo(object)),
      object.kind === "Pod" && isAllowed({ verb: "create", subresource: "exec" }, object)
        && viewLink("Shell", "shell", referenceTo(object)),
      yamlLink(object),
      actionButtons(object)),
    object.kind !== "CronJob" && section("State", [explanation(object)]),
    section("Overview", [factsOf(object)]),
    section("Containers", containerRows(object)),
    section("Connections", callRows(object)),
    object.kind !== "Pod" && pods.length > 0 && section("Pods", podRows(pods)),
    labels.length > 0 && section("Labels", [h("div.chips", {}, labels)]),
    section("Events", [eventsAbout(object)]),
  ];
}

function section(title, rows) {
  return rows.length > 0 && h("section", { key: title }, h("h3", {}, title), rows);
}

function factsOf(object) {
  const { metadata, spec = {}, status = {} } = object;
  const usage = object.kind === "Pod" && podUsage().of(object);
  const ports = spec.ports?.map((port) => `${port.port}/${port.protocol} → ${port.targetPort}`);
  const external = status.loadBalancer?.ingress?.map(({ ip, hostname }) => ip ?? hostname);
  return facts(
    ["Created", ago(metadata.creationTimestamp)],
    ["Owner", ownerLink(object)],
    ["Node", spec.nodeName && objectLink({ kind: "Node", metadata: { name: spec.nodeName } })],
    ["Address", status.podIP ?? spec.clusterIP ?? status.addresses?.[0]?.address],
    ["External", external?.join(", ")],
    ["Ports", ports?.join(", ")],
    ["Hosts", spec.rules?.map((rule) => rule.host ?? "*").join(", ")],
    ["Usage", usage && `${cores(usage.cpu)} CPU, ${bytes(usage.memory)}`],
    ["Class", spec.storageClassName ?? spec.ingressClassName ?? status.qosClass],
    ["Version", status.nodeInfo?.kubeletVersion],
    ["Taints", spec.taints?.map(({ key, effect }) => `${key}:${effect}`).join(", ")]);
}

function ownerLink(object) {
  const owner = ownerOf(object);
  if (!owner) return null;
  const { kind, name } = owner;
  const label = `${kind} ${name}`;
  if (!KINDS.has(kind)) return label;
  const namespace = KINDS.get(kind).isClusterWide ? "" : object.metadata.namespace;
  return objectLink({ kind, metadata: { namespace, name } }, label);
}

function containerRows(object) {
  return containersOf(templateOf(object)).map(({ name, image, resources }) => {
    const status = containerStatusesOf(object).find((each) => each.name === name);
    const last = status?.lastState?.terminated;
    const restarts = last && counted(status.restartCount, "restart");
    return h("div.container", {},
      h("div.spread", {}, h("b", {}, name), status && badge(containerHealth(status))),
      facts(
        ["Image", image],
        ["Requests", pairsOf(resources?.requests).join(", ")],
        ["Limits", pairsOf(resources?.limits).join(", ")],
        ["Last exit", last && `${last.reason} (${last.exitCode}), ${restarts}`]));
  });
}

function callRows(object) {
  return callGraph().edges
    .filter(({ source, target }) => source === object || target === object)
    .map(({ source, target, reason }) => {
      const [direction, other] = source === object ? ["To", target] : ["From", source];
      return h("div.spread", {},
        h("span", {}, `${direction} ${other.kind} `, objectLink(other)), h("small", {}, reason));
    });
}

function podRows(pods) {
  const row = (pod) => {
    return h("div.spread", { key: pod.metadata.uid }, objectLink(pod), badge(healthOf(pod)));
  };
  return [pods.slice(0, PODS_MAX).map(row), omitted(pods.length - PODS_MAX, "See the Pods view.")];
}

"""##,
  "/page/parts/keyboard.js": ##"""
// Makes the page work without a mouse.

import { h } from "../core/dom.js";
import { addressOf, go, route, visit } from "../core/route.js";
import { VIEWS } from "../views/index.js";
import { closeManifest } from "../views/resources.js";
import { confirm } from "./dialog.js";
import { closeInspector } from "./inspector.js";
import { facts } from "./widgets.js";

const DIRECTIONS = {
  ArrowLeft: [-1, 0], ArrowDown: [0, 1], ArrowUp: [0, -1], ArrowRight: [1, 0],
  h: [-1, 0], j: [0, 1], k: [0, -1], l: [1, 0],
};
/** A step to the side costs this many steps ahead, so that the focus keeps its row or column. */
const SIDEWAYS_COST = 4;

const SHORTCUTS = {
  "/": () => document.getElementById("filter").focus(),
  n: () => document.getElementById("namespace").focus(),
  "?": showKeys,
  Escape() {
    if (route.inspect) closeInspector();
    else if (route.view === "resources" && route.of) closeManifest();
    else go({ filter: "" }, { replace: true });
  },
};

export function listenToKeyboard() {
  document.addEventListener("keydown", (event) => {
    const isBrowsers = event.ctrlKey || event.metaKey || event.altKey;
    if (isBrowsers || !document.querySelector(".frame") || document.querySelector("dialog")) return;
    const action = actionOf(event);
    if (!action) return;
    event.preventDefault();
    action();
  });
}

export function showKeys() {
  const keys = (...names) => names.map((name) => h("kbd", {}, name));
  const content = facts(
    [[keys("0"), "–", keys("9", "t", "r", "s", "b")], "Go to a view"],
    [keys("←", "↓", "↑", "→"), "Move between items (also h j k l)"],
    [keys("Enter"), "Open the details"],
    [keys("Esc"), "Close the details or clear the filter"],
    [keys("/"), "Filter"],
    [keys("n"), "Choose a namespace"],
    [keys("Tab"), "Go to the next control"]);
  confirm({ title: "Keyboard", content });
}

function actionOf({ key, target }) {
  if (target.matches("input, select")) {
    return (key === "Escape" || (key === "Enter" && target.id === "filter")) && focusView;
  }
  if (DIRECTIONS[key]) {
    // Where there is nothing to move to, arrow keys scroll as usual.
    const next = !target.closest(".log") && neighbourOf(target, DIRECTIONS[key]);
    return next && (() => next.focus());
  }
  const view = /^\d$/.test(key) ? VIEWS[(Number(key) + 9) % 10] : VIEWS.find((v) => v.key === key);
  return view ? () => openView(view) : SHORTCUTS[key];
}

function openView({ id }) {
  visit(addressOf(id));
  focusView();
}

function focusView() {
  document.querySelector("main").focus();
}

/** Returns the nearest item in a direction, or the first one if no item has the focus. */
function neighbourOf(element, [x, y]) {
  const region = element.closest("aside") ?? document.querySelector("main");
  const items = [...region.querySelectorAll("[data-item]")];
  if (!items.includes(element)) return items[0];
  const from = element.getBoundingClientRect();
  let nearest = { cost: Infinity };
  for (const item of items) {
    const to = item.getBoundingClientRect();
    const across = gapBetween(from.left, from.right, to.left, to.right);
    const down = gapBetween(from.top, from.bottom, to.top, to.bottom);
    const ahead = x * across + y * down;
    const cost = ahead + SIDEWAYS_COST * Math.abs(y * across + x * down);
    if (ahead > 0 && cost < nearest.cost) nearest = { item, cost };
  }
  return nearest.item;
}

/** Returns the signed distance to another span: 0 if they overlap, and 1 or -1 if they touch. */
function gapBetween(start, end, otherStart, otherEnd) {
  return Math.max(otherStart - end + 1, 0) - Math.max(start - otherEnd + 1, 0);
}

"""##,
  "/page/parts/log-lines.js": ##"""
// Shows the lines of a log, and stays at their end unless the user has scrolled up.

import { h } from "../core/dom.js";
import { go, route } from "../core/route.js";
import { clock } from "../model/numbers.js";

/** The user counts as being at the end within this distance. */
const END_PIXELS = 24;
/** Lines are drawn in blocks, so that the browser can skip the layout of those out of sight. */
const BLOCK_LINES = 50;
const ALARMING = /\b(error|fatal|panic)\b/i;

/** A line never changes, so it is described once. */
const descriptions = new WeakMap();
let isFollowing = true;
let lastScrollTop = 0;

/** `key` names the log. Another one starts at its end again. */
export function logLines(lines, key) {
  const wanted = route.find?.toLowerCase();
  const found = wanted ? lines.filter(({ text }) => text.toLowerCase().includes(wanted)) : lines;
  const blocks = Map.groupBy(found, ({ number }) => Math.floor(number / BLOCK_LINES));
  const props = { key, tabindex: 0, role: "log", "aria-label": "Log" };
  return h("div.log", { ...props, onscroll: noteScrolling, drawn: keepAtEnd },
    [...blocks].map(([number, block]) => h("div", { key: number }, block.map(described))),
    found.length === 0 && h("p.muted", {}, wanted ? "No matching lines." : "The log is empty."));
}

export function logSearch() {
  return h("input", {
    type: "search",
    placeholder: "Find in the log",
    "aria-label": "Find in the log",
    value: route.find ?? "",
    oninput: ({ target }) => go({ find: target.value }, { replace: true }),
  });
}

function described(line) {
  if (!descriptions.has(line)) {
    const { number, time, text } = line;
    descriptions.set(line, h("p", { key: number, class: ALARMING.test(text) && "bad" },
      time && h("time", { title: time }, clock(time)), h("span", {}, text)));
  }
  return descriptions.get(line);
}

function noteScrolling({ target: { scrollHeight, scrollTop, clientHeight } }) {
  if (scrollHeight - scrollTop - clientHeight < END_PIXELS) isFollowing = true;
  else if (scrollTop < lastScrollTop) isFollowing = false;
  lastScrollTop = scrollTop;
}

function keepAtEnd(element, { isNew }) {
  isFollowing ||= isNew;
  if (!isFollowing) return;
  element.scrollTop = element.scrollHeight;
  lastScrollTop = element.scrollTop;
}

"""##,
  "/page/parts/sign-in.js": ##"""
// Tells a browser without a session how to get one.

import { h } from "../core/dom.js";
import { button } from "./widgets.js";

/** `onBack` is given where the browser still has an earlier session. */
export function signInNotice(title, { onBack } = {}) {
  return h("main.sign-in", {},
    h("img", { src: "icon.svg", alt: "Keelson", width: 44, height: 44 }),
    h("h1.sentence", {}, title),
    h("p.muted", {}, "Run this command, and open the link that it prints."),
    h("pre", {}, "keelson dashboard"),
    h("p.muted", {}, "Each link works once and grants the permissions of your kubeconfig user."),
    onBack && button("Continue with the previous session", onBack));
}

"""##,
  "/page/parts/timeline.js": ##"""
// Draws the pods of each revision as bars, from the start of the latest rollout to its end.

import { h } from "../core/dom.js";
import { healthOf } from "../model/health.js";
import { clock, duration, percent } from "../model/numbers.js";
import { conditionOf } from "../model/objects.js";
import { objectLink, omitted } from "./widgets.js";

const BARS_MAX = 15;
const TICKS = [0, 1, 2, 3];
const TONES = { wait: "not ready", good: "ready", bad: "failing", idle: "terminating" };

/** `revisions` come newest first, as `revisionsOf` gives them. */
export function timeline(revisions, { isUnderWay }) {
  const lanes = revisions
    .map(({ number, pods }) => ({ number, lives: livesOf(pods) }))
    .filter(({ lives }) => lives.length > 0);
  if (lanes.length === 0) return h("p.muted", {}, "This workload has no pods.");
  const start = lanes[0].lives[0].created;
  const lastChange = Math.max(...lanes.flatMap(({ lives }) => lives.map((life) => life.changed)));
  const axis = axisOver(start, isUnderWay ? Date.now() : lastChange);
  const legend = Object.entries(TONES).map(([tone, label]) => {
    return h("small.legend", {}, h("span.dot", { class: tone }), label);
  });
  return h("div.timeline", {},
    h("div.lane", {}, h("span", {}), h("div.axis", {}, axis.labels)),
    lanes.toReversed().map((lane) => revisionBars(lane, axis)),
    h("div.row", {}, legend));
}

/** Objects tell their times in whole seconds, so each step of the axis is some whole seconds. */
function axisOver(start, end) {
  const step = 1000 * Math.max(Math.ceil((1.1 * (end - start)) / 1000 / TICKS.length), 1);
  const label = (tick) => (tick === 0 ? clock(start) : `+${duration(tick * step)}`);
  return {
    start,
    labels: TICKS.map((tick) => h("small", {}, label(tick))),
    shareOf: (time) => (time - start) / (step * TICKS.length),
  };
}

function livesOf(pods) {
  return pods.map(lifeOf).sort((left, right) => left.created - right.created);
}

/** Returns a pod's phases, each with a `tone` and the time `from` which it holds. */
function lifeOf(pod) {
  const { creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
  const created = Date.parse(creationTimestamp);
  // A pod that ends turns unready, so only its state before the deletion tells of its readiness.
  const living = pod.beforeDeletion ?? pod;
  const since = (status) => Date.parse(conditionOf(living, "Ready", status)?.lastTransitionTime);
  const phases = [
    { tone: healthOf(living).tone === "bad" ? "bad" : "wait", from: since("False") || created },
    { tone: "good", from: since("True") },
    { tone: "idle", from: Date.parse(deletionTimestamp) - 1000 * deletionGracePeriodSeconds },
  ].filter(({ from }) => !Number.isNaN(from));
  const ended = pod.departedAt ?? Date.now();
  return { pod, created, phases, ended, changed: pod.departedAt ?? phases.at(-1).from };
}

function revisionBars({ number, lives }, axis) {
  const seen = lives.filter(({ pod }) => !pod.departedAt || pod.departedAt >= axis.start);
  return seen.length > 0 && h("div", { key: number },
    h("b", {}, `Revision ${number}`),
    seen.slice(-BARS_MAX).map((life) => bar(life, axis)),
    omitted(seen.length - BARS_MAX, "Only the newest pods are listed."));
}

function bar({ pod, phases, ended }, { start, shareOf }) {
  const segments = phases.map(({ tone, from }, index) => {
    const until = phases[index + 1]?.from ?? ended;
    const style = { left: percent(shareOf(from)), right: percent(1 - shareOf(until)) };
    const title = `${TONES[tone]} from ${clock(from)}`;
    return until >= start && h("span", { class: tone, style, title });
  });
  return h("div.lane", { key: pod.metadata.uid, class: pod.departedAt && "departed" },
    objectLink(pod), h("div.track", {}, segments));
}

"""##,
  "/page/parts/tooltip.js": ##"""
// Shows the label of a pod's square at once, for the mouse and the keyboard alike.

const MARGIN_PIXELS = 8;

export function listenForTooltips() {
  const tooltip = document.body.appendChild(document.createElement("div"));
  tooltip.className = "tooltip";
  tooltip.hidden = true;
  for (const type of ["pointerover", "focusin"]) {
    document.addEventListener(type, ({ target }) => place(tooltip, target.closest(".cell")));
  }
  for (const type of ["click", "wheel", "focusout"]) {
    document.addEventListener(type, () => place(tooltip, null));
  }
}

function place(tooltip, cell) {
  tooltip.hidden = !cell;
  tooltip.textContent = cell?.ariaLabel ?? "";
  if (!cell) return;
  const { left, top } = cell.getBoundingClientRect();
  const leftMax = window.innerWidth - tooltip.offsetWidth - MARGIN_PIXELS;
  tooltip.style.left = `${Math.min(left, leftMax)}px`;
  tooltip.style.top = `${top - tooltip.offsetHeight - MARGIN_PIXELS}px`;
}

"""##,
  "/page/parts/widgets.js": ##"""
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

"""##,
  "/page/sources/family.js": ##"""
// Tells who owns whom, by the owner references of the watched pods and workloads.

import { remembered } from "../core/screen.js";
import { WORKLOAD_KINDS, ownerOf } from "../model/objects.js";
import { watch } from "./watch.js";

export function family() {
  const lists = [...WORKLOAD_KINDS, "Pod"].map((kind) => watch(kind).items);
  return remembered("family", lists, () => new Family(lists.flat()));
}

class Family {
  #children;

  constructor(objects) {
    const known = new Set(objects.map((object) => object.metadata.uid));
    /** These pods and workloads have no owner, or one that the page does not watch. */
    this.roots = objects.filter((object) => !known.has(ownerOf(object)?.uid));
    this.#children = Map.groupBy(objects, (object) => ownerOf(object)?.uid);
  }

  childrenOf(object) {
    return this.#children.get(object.metadata.uid) ?? [];
  }

  /** Returns the pods that an object owns directly or through one other, or the pod itself. */
  podsOf(object) {
    if (object.kind === "Pod") return [object];
    return this.childrenOf(object)
      .flatMap((child) => (child.kind === "Pod" ? [child] : this.childrenOf(child)))
      .filter((descendant) => descendant.kind === "Pod");
  }
}

"""##,
  "/page/sources/graph.js": ##"""
// Gathers the Ingresses, Services and workloads, with the calls between them.

import { remembered } from "../core/screen.js";
import { callsAmong } from "../model/calls.js";
import { isGenerated } from "../model/compose.js";
import { family } from "./family.js";
import { watch } from "./watch.js";

/** Returns `nodes`, which are objects, and `edges` as `callsAmong` makes them. */
export function callGraph() {
  const objects = {
    ingresses: watch("Ingress").items,
    services: watch("Service").items,
    workloads: family().roots,
    policies: watch("NetworkPolicy").items,
    namespaces: watch("Namespace").items,
  };
  return remembered("calls", Object.values(objects), () => ({
    nodes: [
      ...objects.ingresses,
      ...objects.workloads,
      ...objects.services.filter((service) => !isGenerated(service)),
    ],
    edges: callsAmong(objects),
  }));
}

"""##,
  "/page/sources/log.js": ##"""
// Follows a container's log, and goes on behind its last line after a broken connection.

import { isOutage, linesOf, pause, request } from "../core/api.js";
import { redraw, use } from "../core/screen.js";

const TAIL_LINES = 500;
const LINES_MAX = 2000;
const LINE_LENGTH_MAX = 4000;
const RETRY_MILLISECONDS = 1000;
/** Programs colour their output for terminals by such sequences (ECMA-48). */
const TERMINAL_CONTROLS = /\x1b\[[0-9;?]*[A-Za-z]/g;

/**
 * Returns the log at a path, with the parameters of `pods/log`.
 *
 * `attempt` names one run of the container: when it changes, the log is read from its tail again.
 */
export function log(path, parameters, attempt) {
  const key = JSON.stringify([path, parameters, attempt]);
  return use(key, (signal) => new Log(path, parameters, signal));
}

/** Returns the lines of a text that has no times, in the form of a log's. */
export function linesIn(text) {
  const lines = text ? text.replace(TERMINAL_CONTROLS, "").trimEnd().split("\n") : [];
  return lines.map((line, number) => ({ number, text: line.slice(0, LINE_LENGTH_MAX) }));
}

class Log {
  /** Each line has a running `number`, its `time` in RFC 3339, and its `text`. */
  lines = [];
  isLoaded = false;
  error = null;
  staleSince = null;

  constructor(path, parameters, signal) {
    this.#run(path, parameters, signal);
  }

  async #run(path, parameters, signal) {
    while (!signal.aborted) {
      try {
        await this.#read(path, parameters, signal);
        if (!parameters.follow) return;
      } catch (error) {
        this.error = error;
        this.isLoaded &&= isOutage(error);
        this.staleSince = this.isLoaded ? (this.staleSince ?? Date.now()) : null;
        redraw();
        if (!isOutage(error)) return;
      }
      await pause(RETRY_MILLISECONDS);
    }
  }

  async #read(path, parameters, signal) {
    const last = this.lines.at(-1)?.time;
    const start = last ? { sinceTime: last, tailLines: LINES_MAX } : { tailLines: TAIL_LINES };
    const query = new URLSearchParams({ ...parameters, ...start, timestamps: true });
    const response = await request(`${path}?${query}`, { signal });
    this.isLoaded = true;
    this.error = null;
    this.staleSince = null;
    redraw();
    // The lines of the last time come again, and further ones may have that same time.
    let repeated = this.lines.filter((line) => line.time === last).length;
    for await (const line of linesOf(response, LINE_LENGTH_MAX)) {
      const [time] = line.split(" ", 1);
      if (time === last && repeated > 0) repeated -= 1;
      else if (!last || time >= last) this.#append(time, line.slice(time.length + 1));
    }
  }

  #append(time, text) {
    const number = (this.lines.at(-1)?.number ?? 0) + 1;
    this.lines.push({ number, time, text: text.replace(TERMINAL_CONTROLS, "") });
    if (this.lines.length > LINES_MAX) this.lines.shift();
    redraw();
  }
}

"""##,
  "/page/sources/reading.js": ##"""
// Asks for what no watch can follow: measurements, the members' states, and answers to why.

import { isOutage, requestJSON } from "../core/api.js";
import { redraw, use } from "../core/screen.js";

const RETRY_SECONDS = { outage: 1, refusal: 30 };

/**
 * Returns the latest answer from a path, which is asked again every `seconds` while it is drawn.
 *
 * It is also asked again as soon as `cause` differs from the last time. `ask` replaces the GET.
 */
export function reading(path, { seconds, cause, ask = requestJSON }) {
  const source = use(path, (signal) => new Reading(() => ask(path, { signal })));
  source.renew(seconds, cause);
  return source;
}

class Reading {
  value = null;
  error = null;
  /** The value could not be renewed since this time. It is null while it can. */
  staleSince = null;

  #ask;
  #cause;
  #dueAt = 0;
  #isAsking = false;

  constructor(ask) {
    this.#ask = ask;
  }

  get isLoaded() {
    return this.value !== null;
  }

  async renew(seconds, cause) {
    const isDue = performance.now() >= this.#dueAt || cause !== this.#cause;
    if (!isDue || this.#isAsking || document.hidden) return;
    this.#cause = cause;
    this.#isAsking = true;
    const wait = 1000 * ((await this.#update()) ?? seconds);
    this.#isAsking = false;
    this.#dueAt = performance.now() + wait;
    setTimeout(redraw, wait);
    redraw();
  }

  /** Returns the seconds until the next attempt if this one fails. */
  async #update() {
    try {
      this.value = await this.#ask();
      this.error = null;
      this.staleSince = null;
      return null;
    } catch (error) {
      this.error = error;
      if (!isOutage(error)) this.value = null;
      this.staleSince = this.isLoaded ? (this.staleSince ?? Date.now()) : null;
      return isOutage(error) ? RETRY_SECONDS.outage : RETRY_SECONDS.refusal;
    }
  }
}

"""##,
  "/page/sources/shell.js": ##"""
// @ts-check
// Runs a shell in a container, with the WebSocket protocol of `kubectl exec`.

import { openSocket } from "../core/api.js";
import { redraw } from "../core/screen.js";
import { Terminal } from "../model/terminal.js";

const CHANNELS = { input: 0, output: 1, status: 3, size: 4 };
const SCRIPT = "export TERM=vt100; command -v bash >/dev/null && exec bash; exec sh";

export class Shell {
  /** @type {Terminal | null} */
  terminal = null;
  isOpen = false;
  /** The reason why the last session ended. */
  message = "";
  /** @type {WebSocket | null} */
  #socket = null;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    signal.addEventListener("abort", () => this.close());
  }

  /** @param {string} podPath @param {string} container @param {[number, number]} size */
  open(podPath, container, [Width, Height]) {
    const query = new URLSearchParams({ container, stdin: "true", stdout: "true", tty: "true" });
    for (const word of ["sh", "-c", SCRIPT]) query.append("command", word);
    const socket = openSocket(`${podPath}/exec?${query}`, "v4.channel.k8s.io");
    const [terminal, decoder] = [new Terminal(Width, Height), new TextDecoder()];
    this.#socket = socket;
    Object.assign(this, { terminal, isOpen: true, message: "" });
    let reason = "Cannot connect. Check that the container is running.";
    socket.binaryType = "arraybuffer";
    socket.onopen = () => {
      reason = "The connection was closed.";
      this.send(JSON.stringify({ Width, Height }), CHANNELS.size);
    };
    socket.onmessage = ({ data }) => {
      const [channel] = new Uint8Array(data);
      const text = decoder.decode(data.slice(1), { stream: true });
      if (channel !== CHANNELS.status) terminal.write(text);
      else if (text) reason = JSON.parse(text).message ?? "The shell has exited.";
      redraw();
    };
    socket.onclose = () => {
      Object.assign(this, { isOpen: false, message: reason });
      redraw();
    };
  }

  /** @param {string} text @param {number} channel */
  send(text, channel = CHANNELS.input) {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    this.#socket.send(new TextEncoder().encode(String.fromCharCode(channel) + text));
  }

  close() {
    this.#socket?.close();
  }
}

"""##,
  "/page/sources/usage.js": ##"""
// Reads what pods and nodes use from metrics.k8s.io, which offers no watch.

import { route } from "../core/route.js";
import { remembered } from "../core/screen.js";
import { quantity, sum } from "../model/numbers.js";
import { qualifiedName } from "../model/objects.js";
import { reading } from "./reading.js";

const METRICS = "/apis/metrics.k8s.io/v1beta1";
const INTERVAL_SECONDS = 5;

export function podUsage() {
  const scope = route.namespace ? `/namespaces/${encodeURIComponent(route.namespace)}` : "";
  return usageAt(`${METRICS}${scope}/pods`);
}

export function nodeUsage() {
  return usageAt(`${METRICS}/nodes`);
}

/** The result's `of(object)` gives `cpu` in cores and `memory` in bytes, if they were measured. */
function usageAt(path) {
  const { value, error } = reading(path, { seconds: INTERVAL_SECONDS });
  const totals = remembered(`totals of ${path}`, [value], () => {
    return new Map(value?.items.map((item) => [qualifiedName(item), totalOf(item)]));
  });
  return { error, of: (object) => totals.get(qualifiedName(object)) };
}

function totalOf(item) {
  const parts = item.containers ?? [item];
  const total = (resource) => sum(parts.map((part) => quantity(part.usage[resource])));
  return { cpu: total("cpu"), memory: total("memory") };
}

"""##,
  "/page/sources/watch.js": ##"""
// Follows a collection of the Kubernetes API by one watch, which resumes where it broke off.

import { Refusal, isOutage, linesOf, pause, request } from "../core/api.js";
import { route } from "../core/route.js";
import { redraw, use } from "../core/screen.js";
import { byName, collectionPath } from "../model/objects.js";

/** The server ends each watch after this time, so a longer silence means a dead connection. */
const WATCH_SECONDS = 30;
const SILENCE_MILLISECONDS = (WATCH_SECONDS + 5) * 1000;
const RETRY_MILLISECONDS = { first: 100, outage: 2000, refusal: 30000 };
const DEPARTED_MAX = 500;

/** Returns the live objects of a kind. An empty namespace stands for all. */
export function watch(kind, namespace = route.namespace, fieldSelector = "") {
  const path = collectionPath(kind, namespace);
  return use(`${path}?${fieldSelector}`, (signal) => new Watch(path, fieldSelector, signal));
}

/** Returns the object that a reference names, if it exists and the user may watch it. */
export function find({ kind, namespace = "", name }) {
  return watch(kind).items.find(({ metadata }) => {
    return metadata.name === name && (metadata.namespace ?? "") === namespace;
  });
}

class Watch {
  isLoaded = false;
  error = null;
  /** The objects have not been followed since this time. It is null while they are. */
  staleSince = null;
  /** These objects were deleted last, oldest first. Each has the time in `departedAt`. */
  departed = [];

  #objects = new Map();
  /** A new list is gathered here, while the user still sees the old one. */
  #listing = null;
  #sorted = null;
  #resourceVersion = null;
  #listSeconds = WATCH_SECONDS;

  constructor(path, fieldSelector, signal) {
    this.#run(path, fieldSelector, signal);
  }

  /** The objects in the order of their names. The array stays the same until one changes. */
  get items() {
    if (!this.#sorted) {
      this.#sorted = [...this.#objects.values()].sort(byName);
      // The map keeps this order, so that the next sort has little to do.
      this.#objects = new Map(this.#sorted.map((object) => [object.metadata.uid, object]));
    }
    return this.#sorted;
  }

  async #run(path, fieldSelector, signal) {
    while (!signal.aborted) {
      try {
        const query = new URLSearchParams({ fieldSelector, ...this.#start() });
        await this.#follow(`${path}?watch=true&allowWatchBookmarks=true&${query}`, signal);
      } catch (error) {
        this.#fail(error);
      }
      await pause(this.#delay());
    }
  }

  /** Waits as long as an outage has lasted, so that a short break is mended at once. */
  #delay() {
    const { first, outage, refusal } = RETRY_MILLISECONDS;
    if (!this.error) return first;
    return isOutage(this.error) ? Math.min(first + Date.now() - this.staleSince, outage) : refusal;
  }

  /** Returns the parameters that say where the next watch begins. */
  #start() {
    if (this.#resourceVersion) {
      return { resourceVersion: this.#resourceVersion, timeoutSeconds: WATCH_SECONDS };
    }
    this.#listing = new Map();
    // The list comes as single events, so that no large answer has to be parsed at once.
    return {
      sendInitialEvents: true,
      resourceVersionMatch: "NotOlderThan",
      resourceVersion: "0",
      timeoutSeconds: this.#listSeconds,
    };
  }

  async #follow(target, signal) {
    const connection = new AbortController();
    let heardAt = Date.now();
    const guard = setInterval(() => {
      if (Date.now() - heardAt > SILENCE_MILLISECONDS) connection.abort();
    }, 1000);
    try {
      const either = AbortSignal.any([signal, connection.signal]);
      const response = await request(target, { signal: either });
      if (!this.#listing) this.#recover();
      for await (const line of linesOf(response)) {
        heardAt = Date.now();
        this.#take(JSON.parse(line));
      }
      // A slow line has not brought the whole list in time.
      if (this.#listing) this.#listSeconds *= 2;
    } finally {
      clearInterval(guard);
      connection.abort();
    }
  }

  #take({ type, object }) {
    if (type === "ERROR") throw new Refusal(object.code, object.message);
    const { metadata } = object;
    const objects = this.#listing ?? this.#objects;
    delete metadata.managedFields;
    if (metadata.deletionTimestamp) {
      // A rollout's timeline draws what a pod was until it began to end.
      const known = this.#objects.get(metadata.uid);
      object.beforeDeletion = known?.beforeDeletion ?? known;
    }
    if (type === "DELETED") {
      objects.delete(metadata.uid);
      this.departed.push({ ...object, departedAt: Date.now() });
      if (this.departed.length > DEPARTED_MAX) this.departed.shift();
    } else if (type !== "BOOKMARK") {
      objects.set(metadata.uid, object);
    } else if (metadata.annotations?.["k8s.io/initial-events-end"]) {
      this.#objects = objects;
      this.#listing = null;
      this.#recover();
    }
    if (this.#listing) return;
    this.#resourceVersion = metadata.resourceVersion;
    this.#sorted = null;
    redraw();
  }

  #recover() {
    this.isLoaded = true;
    this.error = null;
    this.staleSince = null;
    redraw();
  }

  #fail(error) {
    // The server has forgotten the version (410), or has been restored to an older one (504).
    if ([410, 504].includes(error.status)) this.#resourceVersion = null;
    if (error.status === 410) return;
    this.error = error;
    if (isOutage(error)) this.staleSince ??= Date.now();
    else this.#forget();
    redraw();
  }

  /** Drops what the user may no longer read. */
  #forget() {
    this.isLoaded = false;
    this.staleSince = null;
    this.departed = [];
    this.#objects = new Map();
    this.#sorted = null;
    this.#resourceVersion = null;
  }
}

"""##,
  "/page/styles/frame.css": ##"""
/* The top bar, the menu, the details at the side, and dialogs. */

.frame {
  display: grid;
  grid-template:
    "top top top" 48px
    "banner banner banner" auto
    "menu view details" minmax(0, 1fr)
    / 192px minmax(0, 1fr) auto;
  height: 100dvh;
}

.top {
  grid-area: top;
  display: flex;
  align-items: center;
  gap: 8px;
  padding: 0 24px 0 16px;
  border-bottom: 1px solid var(--line);
  background: var(--surface);

  select { width: 180px; text-overflow: ellipsis; }
  input { width: 260px; }
}

.brand, .liveness, .user { display: flex; align-items: center; gap: 8px; }
.brand { flex: 0 0 192px; font-size: 15px; }
.brand img { width: 24px; }
.liveness { flex: none; margin: 0 12px 0 auto; color: var(--muted); }
.user { height: 30px; color: var(--muted); }
.user:hover { color: var(--text); }

.banner {
  grid-area: banner;
  padding: 6px 16px;
  background: light-dark(#fdf0cf, #43340f);
  text-align: center;
}

nav {
  grid-area: menu;
  display: flex;
  flex-direction: column;
  gap: 2px;
  padding: 12px 8px;
  border-right: 1px solid var(--line);
  background: var(--surface);
  overflow-y: auto;

  > * {
    display: flex;
    align-items: center;
    gap: 10px;
    padding: 7px 6px 7px 11px;
    border-radius: 6px;
    color: var(--muted);
    font-weight: 500;
  }

  > :hover { color: var(--text); }
  > button { margin-top: auto; }
  kbd { margin-left: auto; }

  [aria-current="page"] {
    background: color-mix(in srgb, var(--accent) 10%, transparent);
    color: var(--accent);
  }

  .count {
    padding: 0 6px;
    border-radius: 9px;
    background: var(--danger);
    color: var(--surface);
    font-size: 11px;
  }
}

main, aside {
  display: flex;
  flex-direction: column;
  gap: 16px;
  padding: 20px 24px;
  overflow-y: auto;

  > * { flex: none; }
}

main { grid-area: view; container-type: inline-size; }

aside {
  grid-area: details;
  width: 430px;
  border-left: 1px solid var(--line);
  background: var(--surface);

  > header { display: grid; grid-template-columns: 1fr 30px; gap: 12px; }
  > header h2 { font-size: 17px; }
  > header .button { padding: 0; }
  .actions .badge { margin-right: auto; }
  section { display: grid; gap: 8px; padding-top: 14px; border-top: 1px solid var(--line); }
}

dialog {
  width: 420px;
  margin: 20vh auto auto;
  color: inherit;
  box-shadow: var(--shadow);

  &::backdrop { background: #0e111680; }
  form { display: grid; gap: 14px; padding: 20px; }
  form > .row { justify-content: end; }
  .facts { grid-template-columns: auto 1fr; gap: 8px 16px; }
}

.tooltip {
  position: fixed;
  max-width: 90vw;
  padding: 5px 9px;
  border-radius: 6px;
  background: var(--text);
  color: var(--page);
  white-space: pre-line;
  pointer-events: none;
}

.sign-in { align-items: center; gap: 12px; padding-top: 24vh; text-align: center; }

@media (width < 1150px) {
  aside { grid-area: view; z-index: 1; justify-self: end; box-shadow: var(--shadow); }
}

@media (width < 720px) {
  body { font-size: 14px; }
  input, select, .button { height: 36px; }
  main, aside { padding: 14px 12px; }
  aside { width: 100%; border: 0; box-shadow: none; }
  .frame { grid-template: "top" 52px "banner" auto "view" minmax(0, 1fr) "menu" auto / 100%; }
  .top { padding: 0 12px; }
  .top select { flex: 3; }
  .top input { flex: 2; }
  .brand, .user { flex: none; }
  .user { padding: 0 4px; }
  .brand b, .user span, .liveness { display: none; }

  nav {
    flex-flow: row wrap;
    gap: 0;
    padding: 4px;
    border-top: 1px solid var(--line);
    border-right: 0;

    > * {
      position: relative;
      flex: 1 0 14%;
      flex-direction: column;
      gap: 2px;
      padding: 6px 1px;
      font-size: 9px;
    }

    > button, kbd { display: none; }
    .count { position: absolute; top: 0; left: 52%; white-space: nowrap; }
  }
}

"""##,
  "/page/styles/parts.css": ##"""
/* The pieces that several views show. */

.muted { color: var(--muted); }
.sentence::first-letter { text-transform: uppercase; }
.clipped { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.wrapped { overflow-wrap: anywhere; }
.footnote { color: var(--muted); font-size: 12px; }
.failure { color: var(--danger); }

.row { display: flex; flex-wrap: wrap; align-items: center; gap: 6px 8px; }
.row:empty { display: none; }
.spread { display: flex; align-items: center; justify-content: space-between; gap: 8px; }
.stack { display: flex; flex-direction: column; gap: 12px; }
.columns { display: grid; grid-template-columns: 1fr 1fr; gap: 12px; }
.card { border: 1px solid var(--line); border-radius: 10px; background: var(--surface); }
.panel { display: flex; flex-direction: column; gap: 10px; padding: 14px 16px; }
.legend { display: inline-flex; align-items: center; gap: 6px; margin-right: 8px; }
.legend b { flex: none; }
.chips { display: flex; flex-wrap: wrap; gap: 4px; }
.chip { padding: 1px 6px; border-radius: 4px; background: var(--sunken); font-size: 11px; }
.dot { flex: none; width: 8px; height: 8px; border-radius: 50%; background: var(--fill); }

.heading {
  display: flex;
  flex-wrap: wrap;
  align-items: end;
  justify-content: space-between;
  gap: 10px 24px;
}

.icon {
  flex: none;
  width: 18px;
  height: 18px;
  fill: none;
  stroke: currentcolor;
  stroke-width: 1.5;
  stroke-linecap: round;
  stroke-linejoin: round;
}

.button {
  display: inline-flex;
  align-items: center;
  justify-content: center;
  font-weight: 500;

  &:hover { border-color: var(--strong-line); }
  &:disabled, &[aria-disabled="true"] { opacity: 0.6; }
  &.primary { border: 0; background: var(--ink, var(--accent)); color: var(--surface); }
}

.link { max-width: 100%; border-radius: 3px; color: var(--accent); }
.link:hover { text-decoration: underline; }
h2 .link { color: inherit; outline-offset: -2px; }

.badge {
  flex: none;
  padding: 1px 8px;
  border-radius: 10px;
  background: color-mix(in srgb, var(--fill) 15%, transparent);
  color: var(--ink);
  font-size: 11.5px;
  font-weight: 500;
  white-space: nowrap;
}

.choice {
  display: flex;
  flex-wrap: wrap;
  padding: 2px;
  border-radius: 7px;
  background: var(--sunken);

  button { padding: 3px 12px; border-radius: 5px; color: var(--muted); font-weight: 500; }
  [aria-pressed="true"] { background: light-dark(#ffffff, #39424f); color: var(--text); }
}

.meter {
  height: 5px;
  border-radius: 3px;
  background: var(--sunken);
  overflow: hidden;

  span { display: block; height: 100%; background: var(--fill, var(--accent)); }
}

/* States differ in shape too, for those who cannot tell the colours apart. */
.cells { display: flex; flex-wrap: wrap; gap: 3px; }
.cell, .swatch { flex: none; border-radius: 3px; background: var(--fill); }
.cell { width: 16px; height: 16px; }
.swatch { width: 11px; height: 11px; }
:is(.cell, .swatch).wait { border: 2px solid var(--fill); background: none; }
:is(.cell, .swatch).bad { border-radius: 50%; }
:is(.cell, .swatch).unmeasured { border: 1px solid var(--strong-line); background: none; }
.cell:is(:hover, [aria-current]) { outline: 2px solid var(--text); }

.figures {
  display: grid;
  grid-auto-columns: 1fr;
  grid-auto-flow: column;

  div { padding: 10px 16px; }
  div + div { border-left: 1px solid var(--line); }
  dt { display: flex; align-items: center; gap: 6px; color: var(--muted); font-size: 12px; }
  dd { color: var(--ink); font-size: 20px; font-weight: 600; }
}

.facts { display: grid; grid-template-columns: 72px 1fr; align-content: start; gap: 3px 12px; }
.facts dt { color: var(--muted); }

.notice { display: grid; justify-items: center; gap: 8px; padding: 56px 20px; text-align: center; }
.notice p { max-width: min(60ch, 100%); }
main > .notice { border: 1px dashed var(--strong-line); border-radius: 10px; }

/* Most answers come before this shows, so nothing flashes. */
.loading { animation: appear 0.3s steps(1); }
@keyframes appear { from { opacity: 0; } }

table { width: 100%; border-spacing: 0; table-layout: fixed; }
th, td { padding: 8px 0 8px 16px; text-align: left; }
th { color: var(--muted); font-size: 12px; font-weight: 500; }
td { border-top: 1px solid var(--line); }
td b { font-weight: 500; }

.split { display: grid; grid-template-columns: 264px 1fr; align-items: start; gap: 16px; }

.picker {
  position: sticky;
  top: 0;
  max-height: calc(100dvh - 154px);
  padding: 4px;
  overflow-y: auto;

  button {
    display: grid;
    grid-template-columns: 8px 1fr;
    align-items: center;
    gap: 0 10px;
    width: 100%;
    padding: 5px 10px;
    border-radius: 6px;
    outline-offset: -2px;
    content-visibility: auto;
    contain-intrinsic-height: auto 38px;
  }

  button:hover, [aria-current="true"] { background: var(--sunken); }
  small { grid-column: 2; }
  .footnote { padding: 8px 10px; }
}

.events {
  display: grid;
  gap: 8px;

  li { display: grid; grid-template-columns: 8px 1fr auto; align-items: baseline; gap: 10px; }
}

.explanation {
  display: grid;
  align-content: start;
  gap: 6px;

  .cause + .cause { margin-top: -6px; padding-top: 4px; }
  .cause { padding-left: 12px; border-left: 2px solid var(--line); }
  pre { margin-top: 6px; }

  .remedy {
    padding: 7px 12px;
    border-radius: 6px;
    background: color-mix(in srgb, var(--accent) 9%, transparent);
  }
}

@container (width < 700px) {
  .split, .columns { grid-template-columns: 100%; }
  .picker { position: static; max-height: 132px; }
  .choice button { padding-block: 6px; }
  .figures { grid-auto-columns: auto; }
  .figures div { padding: 8px 10px; white-space: nowrap; }
  .figures dd { font-size: 16px; }

  thead { display: none; }
  tr { display: grid; gap: 2px; padding: 10px 14px; }
  tr + tr { border-top: 1px solid var(--line); }
  td { display: grid; grid-template-columns: 88px 1fr; padding: 0; border: 0; }
  td::before { color: var(--muted); content: attr(data-title); }
  td .badge { place-self: center start; }
}

@media (pointer: coarse) {
  .node .cell { width: 24px; height: 24px; }
}

"""##,
  "/page/styles/theme.css": ##"""
/* Colours for light and dark, type, and the plain elements. */

:root {
  color-scheme: light dark;
  --page: light-dark(#f6f7f9, #0e1116);
  --surface: light-dark(#ffffff, #161a21);
  --sunken: light-dark(#eef0f4, #212731);
  --line: light-dark(#e0e4ea, #2a313c);
  --strong-line: light-dark(#c3cad4, #424b59);
  --text: light-dark(#1a212c, #e3e7ed);
  --muted: light-dark(#5d6878, #96a1b1);
  --accent: light-dark(#1d5fd0, #7db0ff);
  --danger: light-dark(#bd2734, #ff8b92);
  --shadow: 0 12px 40px light-dark(#1a212c26, #00000099);
  --mono: ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace;
}

/* A tone has a colour to fill with, and one that is readable as text. */
.good { --fill: light-dark(#43b382, #379e72); --ink: light-dark(#13704a, #66d3a3); }
.wait { --fill: light-dark(#e8a317, #dca12e); --ink: light-dark(#875700, #efc066); }
.bad { --fill: #dd3d4a; --ink: var(--danger); }
.idle { --fill: light-dark(#aab3c0, #5a6575); --ink: var(--muted); }
.accent { --fill: var(--accent); --ink: var(--accent); }
.unmeasured { --fill: var(--sunken); }

.heat-1 { --fill: light-dark(#d3e2f8, #22375a); }
.heat-2 { --fill: light-dark(#a0c0f0, #2b5396); }
.heat-3 { --fill: light-dark(#6497e3, #4079d3); }
.heat-4 { --fill: light-dark(#2d69cc, #7cabf5); }
.heat-5 { --fill: light-dark(#123c85, #cfe2ff); }

.series-0 { --fill: #3f82ec; }
.series-1 { --fill: #e58a1f; }
.series-2 { --fill: #2aa579; }
.series-3 { --fill: #a56be0; }
.series-4 { --fill: #e25b86; }
.series-5 { --fill: #7f8b9c; }

* {
  box-sizing: border-box;
  min-width: 0;
  margin: 0;
  padding: 0;
  scrollbar-width: thin;
  scrollbar-color: var(--strong-line) transparent;
}

body {
  background: var(--page);
  color: var(--text);
  font: 13px/1.5 Inter, system-ui, sans-serif;
  overflow-wrap: break-word;
}

h1, h2, h3, b { font-weight: 600; }
h1 { font-size: 20px; letter-spacing: -0.015em; }
h2 { font-size: 14px; }
h3, small { color: var(--muted); font-size: 12px; }
a { color: inherit; text-decoration: none; }
ol { list-style: none; }
code, pre, kbd { font: 12px/1.5 var(--mono); }
summary { color: var(--muted); cursor: pointer; }

pre {
  max-width: 100%;
  padding: 8px 12px;
  border-radius: 6px;
  background: var(--sunken);
  overflow-x: auto;
}

kbd {
  margin: 0 2px;
  padding: 0 5px;
  border: 1px solid var(--line);
  border-radius: 4px;
  color: var(--muted);
  font-size: 11px;
}

button, input, select { color: inherit; font: inherit; }
button { border: 0; background: none; text-align: left; cursor: pointer; }

input, select, .button {
  height: 30px;
  padding: 0 10px;
  border: 1px solid var(--line);
  border-radius: 6px;
  background: var(--surface);
}

:focus-visible { outline: 2px solid var(--accent); outline-offset: 1px; }
:is(main, aside):focus-visible { outline: none; }

"""##,
  "/page/styles/views.css": ##"""
/* Topology. The heights within a box agree with BOX in topology.js. */

.places { display: flex; flex-wrap: wrap; gap: 12px; }
.place { flex: auto; padding: 12px 16px 16px; }
.place:has([data-shape]) { flex-basis: 100%; }
.place h3 { margin-bottom: 10px; }
.diagrams { display: flex; flex-wrap: wrap; align-items: start; align-content: start; gap: 20px; }
.diagrams .diagrams { flex: 1 1 216px; }
.diagram { position: relative; overflow: auto hidden; }
.place > * > .diagram:only-child { margin-inline: auto; }
.diagram svg { display: block; overflow: visible; }

.routes { color: light-dark(#8b96a6, #6c788a); }
.names { color: var(--accent); stroke-dasharray: 5 3; }
.allows { color: light-dark(#9257d1, #c39bf0); stroke-dasharray: 1.5 3; }
.edge { fill: none; stroke: currentcolor; stroke-width: 1.5; }
.tip { fill: currentcolor; }

.box {
  position: absolute;
  border: 1px solid var(--strong-line);
  border-radius: 8px;
  background: light-dark(#ffffff, #1b2029);
  font-size: 13px;

  &.bad, &.wait { border-color: var(--fill); }
  &:hover, &[aria-current], &:has([aria-current]) { border-color: var(--accent); }
  &, .head { outline-offset: -2px; }
  .head { display: grid; width: 100%; height: 46px; padding: 5px 12px; border-radius: 7px; }
  .group { margin: 0 12px; }
  .cells { height: 24px; line-height: 16px; }

  .owner {
    display: block;
    width: 100%;
    height: 22px;
    border-top: 1px solid var(--line);
    color: var(--muted);
    font-size: 11px;
  }
}

.service {
  display: flex;
  align-items: center;
  justify-content: center;
  gap: 6px;
  padding: 0 12px;
  border-color: transparent;
  border-radius: 15px;
  background: var(--sunken);

  :first-child { flex: none; }
  :last-child { flex-shrink: 100; }
}

/* Pods */

.nodes { display: grid; grid-template-columns: repeat(auto-fill, minmax(280px, 1fr)); gap: 12px; }
.nodes.named { grid-template-columns: repeat(auto-fit, minmax(min(330px, 100%), 1fr)); }
.scale { display: flex; gap: 2px; }

.node {
  display: grid;
  align-content: start;
  gap: 10px;
  padding: 12px 16px 14px;
  content-visibility: auto;
  contain-intrinsic-height: auto 170px;

  header { display: flex; align-items: baseline; gap: 8px; }
  header small { flex: none; margin-right: auto; }
}

.gauges { display: grid; grid-template-columns: auto 1fr 120px; align-items: center; gap: 0 10px; }
.gauges .meter + small { text-align: right; }

.tile {
  display: flex;
  flex: 1 1 100%;
  align-items: center;
  gap: 8px;
  padding: 5px 10px;
  border-radius: 5px;
  background: color-mix(in srgb, var(--fill) 11%, transparent);

  &:hover, &[aria-current] { background: color-mix(in srgb, var(--fill) 24%, transparent); }
  .notes { flex: 1; font-size: 12px; }
  small { flex: none; margin-left: auto; color: var(--ink, var(--muted)); }
}

/* Rollouts */

.timeline { display: grid; gap: 6px; }
.timeline > .row { justify-content: end; }
.axis { display: grid; grid-template-columns: repeat(4, 1fr); white-space: nowrap; }

.lane {
  display: grid;
  grid-template-columns: min(200px, 30%) 1fr;
  gap: 12px;

  /* The end of a pod's name tells it from its siblings, so the start is cut off. */
  .link { direction: rtl; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
  .link { color: var(--muted); font-size: 12px; }
  &.departed .link { text-decoration: line-through; }
}

.track {
  position: relative;
  height: 22px;
  background: linear-gradient(to right, var(--line) 1px, transparent 0) 0 0 / 25%;

  span { position: absolute; inset-block: 6px; border-radius: 2px; background: var(--fill); }
}

/* Logs */

[data-view="logs"] .split { flex: 1; grid-template-rows: minmax(0, 1fr); min-height: 380px; }

.console {
  display: flex;
  flex-direction: column;
  height: 100%;
  overflow: hidden;

  header { padding: 8px 8px 8px 16px; border-bottom: 1px solid var(--line); }
  header .badge { margin-right: auto; }
  footer { max-height: 40%; padding: 12px 16px; border-top: 1px solid var(--line); overflow: auto; }
}

.log {
  flex: 1;
  padding: 8px 0;
  font: 12px/19px var(--mono);
  outline-offset: -2px;
  overflow-y: auto;

  > :nth-last-child(n + 4) { content-visibility: auto; }
  > div { contain-intrinsic-height: auto 950px; }
  p { display: flex; gap: 14px; min-height: 19px; padding: 0 16px; white-space: pre-wrap; }
  p:hover { background: var(--sunken); }
  .bad { color: var(--ink); }
  time { flex: none; color: var(--muted); user-select: none; }
}

/* Shell, keys and queries */

/* The reversed direction keeps the newest output in view. */
.terminal {
  position: relative;
  display: flex;
  flex-direction: column-reverse;
  height: calc(100dvh - 210px);
  background: var(--sunken);
  overflow: auto;

  pre { flex: 1 0 auto; }
  textarea { position: absolute; width: 1px; height: 1px; opacity: 0; }
  &:focus-within .cursor { background: var(--text); color: var(--page); }
}

.search input { flex: 1; font-family: var(--mono); }
.value { align-content: start; overflow-wrap: anywhere; }
[data-view="resources"] table { table-layout: auto; overflow-wrap: anywhere; }
[data-view="resources"] td .link { scroll-margin-top: 64px; }
.pager { position: sticky; top: 0; padding: 6px; }

/* Why */

.trouble { display: grid; grid-template-columns: 230px 1fr; gap: 10px 20px; padding: 14px 16px; }
.trouble header { display: flex; flex-direction: column; align-items: start; gap: 3px; }
.trouble h2 { max-width: 100%; }

/* Pipelines */

.pipeline { display: grid; grid-template-columns: 100%; gap: 10px; padding: 14px 16px; }
.pipeline p, .pipeline pre { overflow-wrap: anywhere; white-space: pre-wrap; }
.stages { display: grid; grid-template-columns: repeat(auto-fit, minmax(120px, 1fr)); gap: 10px; }
.stages > div { display: grid; gap: 3px; }

/* Metrics */

.alert { display: grid; grid-template-columns: 66px 1fr auto; align-items: baseline; gap: 12px; }
.alert .badge { text-align: center; }

.chart {
  display: grid;
  grid-template: 140px auto / 58px 1fr;
  gap: 4px 8px;
  margin-top: 6px;

  svg { width: 100%; height: 100%; overflow: visible; fill: none; stroke-linecap: round; }
  path { stroke: var(--fill); stroke-width: 1.75; vector-effect: non-scaling-stroke; }
  .grid { stroke: var(--line); stroke-width: 1; }
  .levels { display: grid; align-content: space-between; margin-block: -9px; text-align: right; }
  .spread { grid-column: 2; }
}

/* History */

.history {
  padding: 16px;
  gap: 14px;

  li > div { display: grid; gap: 6px; min-width: 0; overflow-wrap: anywhere; }
  .diff { display: grid; padding: 6px 10px; border-radius: 6px; background: var(--sunken); }
  .diff { font: 12px/1.6 var(--mono); }
  del, ins { color: var(--ink); text-decoration: none; white-space: pre-wrap; }
}

/* Store and certificates */

[data-view="store"] th:last-child, [data-view="certificates"] th:nth-child(-n + 3) { width: 24%; }
.remaining { display: grid; grid-template-columns: 1fr 96px; align-items: center; gap: 10px; }

@container (width < 700px) {
  [data-view="logs"] .split { grid-template-rows: auto minmax(0, 1fr); gap: 10px; }
  .place { padding-inline: 10px; }
  .console input { flex: 1 1 120px; }
  .log p { gap: 8px; padding: 0 10px; }
  .trouble { grid-template-columns: 100%; }
  .trouble header { flex-flow: row wrap; align-items: baseline; gap: 2px 8px; }
}

"""##,
  "/page/views/certificates.js": ##"""
// Lists the certificates of the API server's host, those that end soonest first.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { counted, duration } from "../model/numbers.js";
import { badge, figures, heading, meter, nothing, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

const DAY_MILLISECONDS = 86_400_000;
/** The server determines the state, with the checks of `keelson status`. */
const HEALTH = {
  valid: { tone: "good", word: "Valid" },
  expiring: { tone: "bad", word: "Expires soon" },
  expired: { tone: "bad", word: "Expired" },
  notYetValid: { tone: "bad", word: "Not yet valid" },
  unreadable: { tone: "bad", word: "Unreadable" },
};

export const certificatesView = {
  id: "certificates",
  title: "Certificates",
  icon: "M10 2.5l6 2v5c0 4-2.5 6.5-6 8-3.5-1.5-6-4-6-8v-5zM7.5 10l2 2 3-4",
  draw() {
    const source = reading("/page/api/certificates", { seconds: 10 });
    const host = source.value?.host ?? "this API server";
    return [
      heading("Certificates", `The cluster certificates on ${host}.`),
      placeholder(source) ?? content(source.value.certificates.map(judged)),
    ];
  },
};

function judged(certificate) {
  const [start, end] = [certificate.notBefore, certificate.notAfter].map(Date.parse);
  const left = certificate.failure ? 0 : end - Date.now();
  const share = left / (end - start);
  return { ...certificate, left, share, health: HEALTH[certificate.state ?? "unreadable"] };
}

function content(certificates) {
  const days = ({ left }) => Math.floor(left / DAY_MILLISECONDS);
  const shown = certificates
    .filter(({ name, subject, health }) => passesFilter(name, subject, health.word))
    .sort((first, second) => days(first) - days(second));
  if (shown.length === 0) return nothing("certificates");
  const authorities = shown.filter(({ isSelfSigned }) => isSelfSigned);
  const leaves = shown.filter(({ isSelfSigned }) => !isSelfSigned);
  const troubled = shown.filter(({ health }) => health.tone === "bad").length;
  const list = (title, rows) => {
    return rows.length > 0
      && table([title, "Subject", "Time left", "Expires", "State"], rows.map(row));
  };
  return [
    figures(
      ["Next expiry", timeLeft(Math.min(...shown.map(({ left }) => left)))],
      ["Need attention", troubled, troubled > 0 && "bad"],
      ["CAs", new Set(authorities.map(({ subject, notAfter }) => subject + notAfter)).size],
      ["Certificates", leaves.length]),
    list("CA", authorities),
    list("Certificate", leaves),
  ];
}

function row({ name, subject, failure, notAfter, left, share, health }) {
  return [
    h("b", {}, name),
    h("span.muted", {}, subject ?? failure),
    h("span.remaining", {}, meter(share, health.tone), timeLeft(left)),
    h("span", { title: notAfter }, notAfter?.split("T")[0] ?? "–"),
    badge(health),
  ];
}

function timeLeft(milliseconds) {
  const days = Math.floor(milliseconds / DAY_MILLISECONDS);
  return days >= 2 ? counted(days, "day") : duration(milliseconds);
}

"""##,
  "/page/views/history.js": ##"""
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

"""##,
  "/page/views/index.js": ##"""
// Lists the views in the order of the menu and of the keys 1 to 9 and 0.
//
// A view has an `id` for the address, a `title`, an `icon`, and `draw`, which describes it.
// It may have `count`, which gives a number for its entry in the menu.

import { certificatesView } from "./certificates.js";
import { historyView } from "./history.js";
import { keysView } from "./keys.js";
import { logsView } from "./logs.js";
import { metricsView } from "./metrics.js";
import { pipelinesView } from "./pipelines.js";
import { podsView } from "./pods.js";
import { resourcesView } from "./resources.js";
import { rolloutsView } from "./rollouts.js";
import { shellView } from "./shell.js";
import { statusView } from "./status.js";
import { storeView } from "./store.js";
import { topologyView } from "./topology.js";
import { whyView } from "./why.js";

export const VIEWS = [
  topologyView, podsView, rolloutsView, logsView, whyView, metricsView, storeView, certificatesView,
  pipelinesView, statusView, historyView, resourcesView, shellView, keysView,
];

"""##,
  "/page/views/keys.js": ##"""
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

"""##,
  "/page/views/logs.js": ##"""
// Follows a container's log, and shows what is kept of pods that are gone.

import { h } from "../core/dom.js";
import { passesFilter, route } from "../core/route.js";
import { healthOf } from "../model/health.js";
import { ago, bytes, cores, quantity } from "../model/numbers.js";
import {
  containerStatusesOf, containersOf, objectPath, parseReference, referenceTo,
} from "../model/objects.js";
import { eventList } from "../parts/events.js";
import { logLines, logSearch } from "../parts/log-lines.js";
import {
  badge, choice, facts, heading, matchesFilter, nothing, notice, objectLink, picker, placeholder,
} from "../parts/widgets.js";
import { linesIn, log } from "../sources/log.js";
import { reading } from "../sources/reading.js";
import { find, watch } from "../sources/watch.js";

const HISTORY = "/apis/history.keelson.dev/v1";
const DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container";

export const logsView = {
  id: "logs",
  title: "Logs",
  icon: "M3 4.5h14M3 8.2h9M3 11.8h12M3 15.5h7",
  draw() {
    const lists = choice("list", [["", "Current"], ["gone", "Deleted"]], route.list ?? "");
    const subtitle = "Live container logs. A deleted pod's last log lines are retained for a day.";
    return [heading("Logs", subtitle, lists), placeholder(watch("Pod")) ?? content()];
  },
};

function content() {
  const gone = route.list === "gone" && history(route.namespace, "");
  if (gone && !gone.isLoaded) return placeholder(gone);
  const entries = gone ? goneEntries(gone.value.items) : presentEntries();
  route.of ??= entries[0]?.id;
  const reference = parseReference(route.of);
  if (reference?.kind !== "Pod") return nothing(gone ? "deleted pods" : "pods");
  // The reference to a gone pod ends in its uid, because a later pod may have its name.
  const uid = route.of.split("/")[3];
  const pod = !uid && find(reference);
  return h("div.split", {},
    picker(entries, route.of),
    h("section.card.console", {}, pod ? presentLog(pod) : goneLog(reference, uid)));
}

function presentEntries() {
  return watch("Pod").items.filter(matchesFilter).map((pod) => {
    const { tone, word } = healthOf(pod);
    const { name, namespace } = pod.metadata;
    return { id: referenceTo(pod), name, tone, note: `${namespace} · ${word}` };
  });
}

function goneEntries(pods) {
  return pods
    .filter(({ namespace, name, reason }) => passesFilter(`${namespace}/${name}`, reason))
    .map(({ namespace, name, uid, goneAt }) => {
      const note = `${namespace} · deleted ${ago(goneAt)}`;
      return { id: `Pod/${namespace}/${name}/${uid}`, name, tone: "idle", note };
    });
}

/** The nodes keep gone pods and offer no watch, so they are asked again when a pod has left. */
function history(namespace, suffix) {
  const scope = namespace ? `/namespaces/${encodeURIComponent(namespace)}` : "";
  const cause = watch("Pod").departed.at(-1);
  // A node files a pod a moment after the API has let it go.
  const seconds = cause && Date.now() - cause.departedAt < 5000 ? 1 : 30;
  return reading(`${HISTORY}${scope}/gonepods${suffix}`, { seconds, cause });
}

function presentLog(pod) {
  const containers = containersOf(pod);
  const { name } = chosenContainer(containers, pod.metadata.annotations?.[DEFAULT_CONTAINER]);
  const status = containerStatusesOf(pod).find((each) => each.name === name);
  const hasPrevious = status?.restartCount > 0;
  const previous = hasPrevious && route.run === "previous";
  const follow = !previous && Boolean(status?.state?.running);
  const attempt = [pod.metadata.uid, status?.restartCount, Object.keys(status?.state ?? {})];
  const source = log(`${objectPath(pod)}/log`, { container: name, previous, follow }, attempt);
  return [
    toolbar(objectLink(pod), healthOf(pod), { containers, name, hasPrevious }),
    placeholder(source) ?? logLines(source.lines, [attempt, name, previous].join()),
  ];
}

function goneLog({ namespace, name }, uid) {
  const query = uid ? `?uid=${encodeURIComponent(uid)}` : "";
  const source = history(namespace, `/${encodeURIComponent(name)}${query}`);
  const pod = source.value?.items[0];
  if (!pod) {
    return placeholder(source) ?? notice(`${name} was deleted`, "No reachable node has its log.");
  }
  const container = chosenContainer(pod.containers);
  const hasPrevious = container.attempts.length > 1;
  const attempt = container.attempts.at(hasPrevious && route.run === "previous" ? -2 : -1);
  const health = { tone: "idle", word: `Deleted ${ago(pod.goneAt)}` };
  return [
    toolbar(name, health, { containers: pod.containers, name: container.name, hasPrevious }),
    logLines(linesIn(attempt?.log ?? ""), [pod.uid, container.name, attempt?.number].join()),
    h("footer.columns", {}, ending(pod, container, attempt), h("div", {}, eventList(pod.events))),
  ];
}

function ending(pod, { image, peak }, attempt) {
  return facts(
    ["Exit", attempt?.reason && `${attempt.reason} (${attempt.exitCode})`],
    ["Reason", [pod.reason, pod.message].filter(Boolean).join(": ")],
    ["Peak", peak && `${cores(quantity(peak.cpu))} CPU, ${bytes(quantity(peak.memory))}`],
    ["Image", image],
    ["Owner", pod.owner],
    ["Node", pod.node]);
}

function chosenContainer(containers, usual) {
  return containers.find(({ name }) => name === (route.container ?? usual)) ?? containers[0];
}

function toolbar(title, health, { containers, name, hasPrevious }) {
  const names = containers.map((container) => [container.name, container.name]);
  return h("header.row", {},
    h("h2", {}, title),
    badge(health),
    names.length > 1 && choice("container", names, name),
    hasPrevious && choice("run", [["", "Latest"], ["previous", "Previous"]], route.run ?? ""),
    logSearch());
}

"""##,
  "/page/views/metrics.js": ##"""
// Shows the alerts and a few charts of the add-on `monitoring`.

import { requestJSON } from "../core/api.js";
import { h } from "../core/dom.js";
import { passesFilter, route } from "../core/route.js";
import { ago, bytes, cores, rounded } from "../model/numbers.js";
import { pairsOf } from "../model/objects.js";
import { chart } from "../parts/chart.js";
import {
  badge, choice, heading, notice, omitted, placeholder, searchField, table,
} from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

const PROMETHEUS = "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy/api/v1";
const RANGE_SECONDS = new Map([["15m", 900], ["1h", 3600], ["1d", 86400], ["14d", 14 * 86400]]);
const POINTS = 150;
const ALERTS_MAX = 50;
const SERIES_MAX = 100;

export const metricsView = {
  id: "metrics",
  title: "Metrics",
  icon: "M3 3v14h14M6 12.5l3.5-4 3 2.5L17 5",
  draw() {
    const range = RANGE_SECONDS.has(route.range) ? route.range : "15m";
    const ranges = [...RANGE_SECONDS.keys()].map((name) => [name, name]);
    const alerts = reading(`${PROMETHEUS}/alerts`, { seconds: 2 });
    return [
      heading("Metrics", "Alerts and resource usage over time.",
        alerts.isLoaded && choice("range", ranges, range)),
      content(alerts, RANGE_SECONDS.get(range)),
    ];
  },
};

function content(alerts, seconds) {
  if (alerts.error?.status === 404) {
    const offer = "The monitoring add-on stores two weeks of metrics and sends alerts.";
    return notice("Monitoring is not enabled", offer, "keelson addon enable monitoring");
  }
  return placeholder(alerts) ?? [
    searchField("query", "PromQL expression, such as sum by (job) (up)", route.query ?? "", "Run"),
    route.query && queryResult(route.query, seconds),
    alertList(alerts.value.data.alerts),
    h("div.columns", {}, chartsOver(seconds).map((wanted) => chartPanel(wanted, seconds))),
  ];
}

function queryResult(query, seconds) {
  const source = reading(`${PROMETHEUS}/query?${new URLSearchParams({ query })}`, { seconds: 10 });
  if ([400, 422].includes(source.error?.status)) {
    return h("p.failure", { role: "alert" }, source.error.message);
  }
  if (!source.isLoaded) return placeholder(source);
  const { resultType, result } = source.value.data;
  const series = ["scalar", "string"].includes(resultType) ? [{ value: result }] : result;
  const rows = series.slice(0, SERIES_MAX).map(({ metric, value, values = [value] }) => {
    return [h("code", {}, pairsOf(metric).join(" ")), values.map(([, text]) => text).join(" ")];
  });
  return [
    ["scalar", "vector"].includes(resultType) && chartPanel(["Result", query, rounded], seconds),
    rows.length > 0 && table(["Series", "Value"], rows),
    omitted(series.length - rows.length, "Use a more specific query."),
  ];
}

function alertList(alerts) {
  const isInScope = (name) => !name || !route.namespace || name === route.namespace;
  const shown = alerts
    .filter(({ labels }) => isInScope(labels.namespace))
    .filter(({ labels }) => passesFilter(...pairsOf(labels)))
    .sort((left, right) => left.state.localeCompare(right.state));
  return h("section.card.panel", {},
    h("h3", {}, "Alerts"),
    shown.length === 0 && h("p.muted", {}, "No alert is firing or pending."),
    shown.slice(0, ALERTS_MAX).map(alertRow),
    omitted(shown.length - ALERTS_MAX));
}

function alertRow({ labels: { alertname, ...labels }, annotations, state, activeAt }) {
  return h("div.alert", {},
    badge({ tone: state === "firing" ? "bad" : "wait", word: state }),
    h("div", {},
      h("p", {}, h("b", {}, alertname), " ", annotations?.summary ?? annotations?.description),
      h("div.chips", {}, pairsOf(labels).map((label) => h("code.chip", {}, label)))),
    h("small", {}, ago(activeAt)));
}

/** Returns each chart as `[title, query, write]`. */
function chartsOver(seconds) {
  const window = `[${Math.max(Math.ceil(seconds / POINTS), 60)}s]`;
  const unit = route.namespace ? "pod" : "namespace";
  const scope = route.namespace ? `,namespace=${JSON.stringify(route.namespace)}` : "";
  const cpu = `rate(container_cpu_usage_seconds_total{container!=""${scope}}${window})`;
  const memory = `container_memory_working_set_bytes{container!=""${scope}}`;
  return [
    [`CPU by ${unit}`, `topk(20, sum by (${unit}) (${cpu}))`, cores],
    [`Memory by ${unit}`, `topk(20, sum by (${unit}) (${memory}))`, bytes],
    ["API requests per second", `sum by (code) (rate(apiserver_request_total${window}))`, rounded],
    ["Memory by component", "sum by (job) (process_resident_memory_bytes)", bytes],
  ];
}

function chartPanel([title, query, write], seconds) {
  const step = Math.ceil(seconds / POINTS);
  const ask = async (_, options) => {
    const end = Math.floor(Date.now() / 1000);
    const span = { start: end - step * POINTS, end, step };
    const parameters = new URLSearchParams({ query, ...span });
    const { data } = await requestJSON(`${PROMETHEUS}/query_range?${parameters}`, options);
    return { ...span, result: data.result };
  };
  const source = reading(`${seconds} ${query}`, { seconds: step, ask });
  return h("section.card.panel", { key: title },
    h("h3", {}, title), placeholder(source) ?? chart(source.value, write));
}

"""##,
  "/page/views/pipelines.js": ##"""
// Shows each pipeline's newest release, stage by stage.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { duration } from "../model/numbers.js";
import { qualifiedName } from "../model/objects.js";
import { badge, heading, meter, nothing, notice, omitted, placeholder } from "../parts/widgets.js";
import { watch } from "../sources/watch.js";

const SHOWN_MAX = 100;
const TONES = { Running: "wait", AwaitingApproval: "wait", Succeeded: "good", Failed: "bad" };

export const pipelinesView = {
  id: "pipelines",
  title: "Pipelines",
  icon: "M2 7.5h5v5H2zM13 7.5h5v5h-5zM7 10h6",
  draw() {
    return [
      heading("Pipelines", "The latest release of each pipeline, from build to deployment."),
      content(watch("Pipeline")),
    ];
  },
};

function content(source) {
  if (source.error?.status === 404) {
    return notice("Add-on not enabled", "To enable it, run:", "keelson addon enable pipelines");
  }
  if (!source.isLoaded) return placeholder(source);
  const found = source.items.filter((pipeline) => {
    return passesFilter(qualifiedName(pipeline), pipeline.status?.phase);
  });
  if (found.length === 0) return nothing("pipelines", "keelson help pipelines");
  return [found.slice(0, SHOWN_MAX).map(card), omitted(found.length - SHOWN_MAX)];
}

function card(pipeline) {
  const { release, phase = "Pending", commit, stages = [], message, lastLines } =
    pipeline.status ?? {};
  return h("section.pipeline.card", { key: pipeline.metadata.uid },
    h("header.row", {},
      h("h2", {}, qualifiedName(pipeline)),
      badge({ tone: TONES[phase], word: phase }),
      h("span.muted", {}, release)),
    commit && h("p", {}, `${commit.id.slice(0, 12)} by ${commit.author}: ${commit.subject}`),
    h("div.stages", {}, stages.map(stage)),
    h("p.muted", {}, message),
    lastLines && h("pre", {}, lastLines));
}

function stage({ name, phase, startTime, endTime }) {
  const end = endTime ? Date.parse(endTime) : Date.now();
  const note = startTime ? `${phase}, ${duration(end - Date.parse(startTime))}` : "Not started";
  return h("div", { key: name },
    meter(startTime ? 1 : 0, TONES[phase]), h("strong", {}, name), h("small.muted", {}, note));
}

"""##,
  "/page/views/pods.js": ##"""
// Draws the pods of each node as a heat map of their states, or of what they use.

import { reasonOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { route } from "../core/route.js";
import { healthOf } from "../model/health.js";
import { ago, bytes, cores, counted, grouped, quantity } from "../model/numbers.js";
import { containerStatusesOf, naturally, qualifiedName } from "../model/objects.js";
import {
  badge, choice, figures, heading, inspecting, matchesFilter, meter, nothing, objectLink, omitted,
  placeholder, podCell,
} from "../parts/widgets.js";
import { nodeUsage, podUsage } from "../sources/usage.js";
import { watch } from "../sources/watch.js";

/** Up to this many pods are shown with their names, and more as squares. */
const NAMED_MAX = 60;
const PODS_MAX = 5000;
const HEAT_LEVELS = [1, 2, 3, 4, 5];
const TONES = { good: "Ready", wait: "Waiting", bad: "Failing", idle: "Completed" };
/** A scale ends at `least` or more, so that an idle cluster does not look hot. */
const RESOURCES = [
  { name: "cpu", title: "CPU", write: cores, least: 0.05 },
  { name: "memory", title: "Memory", write: bytes, least: 16 * 2 ** 20 },
];

export const podsView = {
  id: "pods",
  title: "Pods",
  icon: "M3 3h5.5v5.5H3zM11.5 3H17v5.5h-5.5zM3 11.5h5.5V17H3zM11.5 11.5H17V17h-5.5z",
  draw() {
    const pods = watch("Pod").items.filter(matchesFilter);
    const resource = RESOURCES.find(({ name }) => name === route.colour);
    const palette = resource ? heatPalette(resource, pods) : { of: healthOf };
    const options = [["", "State"], ...RESOURCES.map(({ name, title }) => [name, title])];
    return [
      heading("Pods", "All pods, grouped by node.",
        palette.legend, choice("colour", options, resource?.name ?? "")),
      placeholder(watch("Pod")) ?? [totals(pods), nodeCards(pods, palette)],
    ];
  },
};

/** A palette's `of` gives a pod's `tone` and `word`. This scale ends at the busiest pod. */
function heatPalette({ name, write, least }, pods) {
  const usage = podUsage();
  const top = pods.reduce((most, pod) => Math.max(most, usage.of(pod)?.[name] ?? 0), least);
  const swatches = HEAT_LEVELS.map((level) => h("span.swatch", { class: `heat-${level}` }));
  const scale = ["0", h("span.scale", {}, swatches), write(top)];
  return {
    legend: h("small.legend", {}, usage.error ? reasonOf(usage.error) : scale),
    of(pod) {
      const amount = usage.of(pod)?.[name];
      if (amount === undefined) return { tone: "unmeasured", word: "no metrics" };
      const level = Math.max(Math.ceil(HEAT_LEVELS.length * (amount / top)), 1);
      return { tone: `heat-${level}`, word: write(amount) };
    },
  };
}

function totals(pods) {
  const byTone = Object.groupBy(pods, (pod) => healthOf(pod).tone);
  return figures(...Object.entries(TONES).map(([tone, label]) => {
    return [[h("span.swatch", { class: tone }), label], grouped(byTone[tone]?.length ?? 0)];
  }));
}

function nodeCards(pods, palette) {
  const nodes = new Map(watch("Node").items.map((node) => [node.metadata.name, node]));
  const podsOn = Map.groupBy(pods.slice(0, PODS_MAX), (pod) => pod.spec.nodeName ?? "");
  const names = new Set([...podsOn.keys(), ...(route.filter ? [] : nodes.keys())]);
  if (names.size === 0) return nothing("pods", "kubectl run web --image=nginx");
  const isNamed = pods.length <= NAMED_MAX;
  const cell = isNamed ? namedTile : podCell;
  const unplacedLast = (left, right) => !left - !right || naturally(left, right);
  const cards = [...names].sort(unplacedLast).map((name) => {
    const cells = (podsOn.get(name) ?? []).map((pod) => cell(pod, palette.of(pod)));
    return nodeCard(name, nodes.get(name), cells);
  });
  return [
    h("div.nodes", { class: isNamed && "named", isGradual: true }, cards),
    omitted(pods.length - PODS_MAX),
  ];
}

function namedTile(pod, { tone, word }) {
  const restarts = containerStatusesOf(pod).reduce((sum, each) => sum + each.restartCount, 0);
  const notes = [pod.metadata.namespace, ago(pod.metadata.creationTimestamp)];
  if (restarts > 0) notes.push(counted(restarts, "restart"));
  return h("button.tile", { ...inspecting(pod), class: tone, title: qualifiedName(pod) },
    h("span.swatch", { class: tone }),
    h("span.clipped", {}, pod.metadata.name),
    h("span.clipped.muted.notes", {}, notes.join(" · ")),
    h("small", {}, word));
}

/** `node` is missing for pods without one, and for a user who may not watch nodes. */
function nodeCard(name, node, cells) {
  return h("section.node.card", { key: name },
    h("header", {},
      h("h2.clipped", {}, node ? objectLink(node) : name || "Unscheduled"),
      h("small", {}, counted(cells.length, "pod")),
      node && badge(healthOf(node))),
    node && gauges(node),
    h("div.cells", { isGradual: true }, cells));
}

function gauges(node) {
  const usage = nodeUsage().of(node);
  return h("div.gauges", {}, RESOURCES.map(({ name, title, write }) => {
    const whole = quantity(node.status?.allocatable?.[name]);
    return [
      h("small", {}, title),
      meter(usage && usage[name] / whole),
      h("small", {}, `${usage ? write(usage[name]) : "–"} of ${write(whole)}`),
    ];
  }));
}

"""##,
  "/page/views/resources.js": ##"""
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

"""##,
  "/page/views/rollouts.js": ##"""
// Shows a workload's latest rollout on a time axis, with its revisions and events.

import { h } from "../core/dom.js";
import { route } from "../core/route.js";
import { healthOf, healthWithPods, replicasOf } from "../model/health.js";
import { ago, counted } from "../model/numbers.js";
import { ROLLOUT_KINDS, referenceTo } from "../model/objects.js";
import { revisionsOf } from "../model/revisions.js";
import { actionButtons } from "../parts/actions.js";
import { canary } from "../parts/canary.js";
import { eventsAbout } from "../parts/events.js";
import { explanation } from "../parts/explanation.js";
import { timeline } from "../parts/timeline.js";
import {
  figures, heading, matchesFilter, nothing, notice, objectLink, picker, placeholder,
} from "../parts/widgets.js";
import { family } from "../sources/family.js";
import { watch } from "../sources/watch.js";

export const rolloutsView = {
  id: "rollouts",
  title: "Rollouts",
  icon: "M3 5h7M6 10h8M10 15h7",
  draw() {
    return [heading("Rollouts", "Rollout progress and revision history."), content()];
  },
};

function content() {
  const workloads = ROLLOUT_KINDS.flatMap((kind) => watch(kind).items);
  const entries = workloads.filter(matchesFilter).map(entryOf);
  if (entries.length === 0) return placeholder(watch("Deployment")) ?? nothing("workloads");
  route.of ??= (entries.find(({ tone }) => ["wait", "bad"].includes(tone)) ?? entries[0]).id;
  const chosen = workloads.find((workload) => referenceTo(workload) === route.of);
  return h("div.split", {},
    picker(entries, route.of),
    chosen ? rollout(chosen) : notice("Workload not found", "Choose another workload."));
}

function entryOf(workload) {
  const { name, namespace } = workload.metadata;
  const { tone, word } = healthWithPods(workload, family().podsOf(workload));
  const note = `${namespace} · ${workload.kind} · ${word}`;
  return { id: referenceTo(workload), name, tone, note };
}

function rollout(workload) {
  const records = watch(workload.kind === "Deployment" ? "ReplicaSet" : "ControllerRevision");
  const pods = [...watch("Pod").departed, ...family().podsOf(workload)];
  const revisions = revisionsOf(workload, records.items, pods);
  const { wanted, present, updated, available } = replicasOf(workload);
  const isUnderWay = ["wait", "bad"].includes(healthOf(workload).tone);
  return h("div.stack", { key: workload.metadata.uid },
    h("div.spread", {},
      h("h2", {}, objectLink(workload)), h("div.row", {}, actionButtons(workload))),
    canary(workload),
    figures(
      ["Desired", wanted],
      ["Up to date", updated],
      ["Available", available, available < wanted && "wait"],
      ["Outdated", Math.max(present - updated, 0)]),
    panel("Timeline", placeholder(records) ?? timeline(revisions, { isUnderWay })),
    isUnderWay && panel("Why the rollout is waiting", explanation(workload)),
    h("div.columns", {},
      panel("Revisions", h("ol.events", {}, revisions.map(revisionRow))),
      panel("Events", eventsAbout(workload))));
}

function panel(title, body) {
  return h("section.card.panel", { key: title }, h("h3", {}, title), body);
}

function revisionRow({ number, metadata, pods, cause, changes }, index) {
  const count = pods.filter((pod) => !pod.departedAt).length;
  return h("li", {},
    h("span.dot", { class: index === 0 ? "accent" : "idle" }),
    h("div", {},
      h("p", {}, h("b", {}, `Revision ${number}`), count > 0 && ` · ${counted(count, "pod")}`),
      cause && h("p", {}, cause),
      changes.map((change) => h("p.muted", {}, change))),
    h("small", {}, ago(metadata.creationTimestamp)));
}

"""##,
  "/page/views/shell.js": ##"""
// @ts-check
// Shows a terminal with a shell in a container.

import { h } from "../core/dom.js";
import { route } from "../core/route.js";
import { draw, use } from "../core/screen.js";
import { healthOf } from "../model/health.js";
import { objectPath, referenceTo } from "../model/objects.js";
import { isAllowed } from "../parts/actions.js";
import {
  button, choice, heading, matchesFilter, nothing, notice, picker, placeholder,
} from "../parts/widgets.js";
import { Shell } from "../sources/shell.js";
import { watch } from "../sources/watch.js";

/**
 * @typedef {object} Pod
 * @property {string} kind
 * @property {{ name: string, namespace: string, uid: string }} metadata
 * @property {{ containers: { name: string }[] }} spec
 * @property {{ phase: string }} status
 */

/** The size of a character in pixels, as set for `.terminal` in views.css. */
const CELL = { width: 7.3, height: 18 };
/** @type {Record<string, string>} */
const KEYS = {
  Enter: "\r", Backspace: "\x7f", Tab: "\t", Escape: "\x1b", Delete: "\x1b[3~", Home: "\x1b[H",
  End: "\x1b[F", PageUp: "\x1b[5~", PageDown: "\x1b[6~",
};
/** @type {Record<string, string>} */
const ARROWS = { ArrowUp: "A", ArrowDown: "B", ArrowRight: "C", ArrowLeft: "D" };

export const shellView = {
  id: "shell",
  key: "s",
  title: "Shell",
  icon: "M3.5 5.5L8 10l-4.5 4.5M10 15h6.5",
  draw() {
    const subtitle = "A shell in a running container. Shift+Tab leaves the terminal.";
    return [heading("Shell", subtitle), placeholder(watch("Pod")) ?? content(watch("Pod").items)];
  },
};

/** @param {Pod[]} pods */
function content(pods) {
  const running = pods.filter((pod) => pod.status.phase === "Running" && matchesFilter(pod));
  const entries = running.map((pod) => {
    const { name, namespace } = pod.metadata;
    return { id: referenceTo(pod), name, note: namespace, tone: healthOf(pod).tone };
  });
  route.of ??= entries[0]?.id;
  if (!route.of) return nothing("running pods");
  const pod = pods.find((found) => referenceTo(found) === route.of);
  return h("div.split", {},
    picker(entries, route.of), pod ? session(pod) : notice("Pod not found", "Choose another pod."));
}

/** @param {Pod} pod */
function session(pod) {
  if (isAllowed({ verb: "create", subresource: "exec" }, pod) === false) {
    return notice("Permission denied", "A shell requires the permission to create pods/exec.");
  }
  const names = pod.spec.containers.map(({ name }) => name);
  const container = names.includes(route.container) ? route.container : names[0];
  const key = `shell ${pod.metadata.uid} ${container}`;
  /** @type {Shell} */
  const shell = use(key, (/** @type {AbortSignal} */ signal) => new Shell(signal));
  // Only a click starts a shell, so a link cannot.
  const connect = () => {
    const { clientWidth = 0, clientHeight = 0 } = document.querySelector(".terminal") ?? {};
    const columns = Math.max(Math.floor(clientWidth / CELL.width) - 6, 20);
    const rows = Math.max(Math.floor(clientHeight / CELL.height) - 1, 5);
    shell.open(objectPath(pod), container, [columns, rows]);
    draw();
    focusInput();
  };
  return h("section.card.console", { key },
    h("header.row", {},
      h("h2", {}, pod.metadata.name),
      names.length > 1 && choice("container", names.map((name) => [name, name]), container),
      shell.isOpen ? button("Disconnect", () => shell.close()) : button("Connect", connect),
      h("small", { role: "status" }, shell.message)),
    screen(shell));
}

/** @param {Shell} shell */
function screen(shell) {
  const [before, cursor, after] = shell.terminal?.parts ?? [];
  /** @param {InputEvent & { target: HTMLTextAreaElement }} event */
  const oninput = ({ target, isComposing }) => {
    if (isComposing) return;
    shell.send(target.value);
    target.value = "";
  };
  const input = h("textarea", {
    id: "keys",
    "aria-label": "Terminal input",
    autocapitalize: "off",
    oninput,
    onkeyup: oninput,
    onkeydown: (/** @type {KeyboardEvent} */ event) => press(event, shell),
  });
  return h("div.terminal", { onclick: () => getSelection()?.isCollapsed && focusInput() },
    input, h("pre", {}, before, h("span.cursor", {}, cursor), after));
}

function focusInput() {
  document.getElementById("keys")?.focus();
}

/** @param {KeyboardEvent} event @param {Shell} shell */
function press(event, shell) {
  const { key, ctrlKey, altKey, shiftKey } = event;
  event.stopPropagation();
  let text = shiftKey && key === "Tab" ? "" : KEYS[key];
  if (ARROWS[key]) text = `\x1b${shell.terminal?.hasApplicationKeys ? "O" : "["}${ARROWS[key]}`;
  // Ctrl+V pastes, and some keyboards report AltGr as Ctrl+Alt.
  if (ctrlKey && !altKey && /^[a-uw-z[\\\]]$/.test(key)) {
    text = String.fromCharCode(key.charCodeAt(0) & 31);
  }
  if (!text) return;
  event.preventDefault();
  shell.send(text);
}

"""##,
  "/page/views/status.js": ##"""
// Shows the result of keelson status: the findings with their fixes, and the state of each host.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { bytes } from "../model/numbers.js";
import { badge, figures, heading, notice, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

const TONES = { critical: "bad", warning: "wait", info: "idle", OK: "good", Unknown: "idle" };

export const statusView = {
  id: "status",
  title: "Status",
  icon: "M2.5 10h3.5l2-5 4 10 2-5h3.5",
  draw() {
    const source = reading("/page/api/status", { seconds: 5 });
    return [
      heading("Status", "The result of keelson status on the API server's host."),
      placeholder(source) ?? content(source.value),
    ];
  },
};

function content({ needsAction, findings, hosts, store, backup }) {
  const problems = findings.filter(({ severity }) => severity !== "info").length;
  return [
    figures(
      ["Problems", problems, needsAction && "bad"],
      ["Hosts", hosts.length],
      ["Leader", store.leader ?? "None", !store.leader && "bad"],
      ["Tolerance", store.failureTolerance]),
    findings.length > 0
      ? table(["Finding", "Message", "Fix"], findings.map(findingRow))
      : notice("No problems found", "All checks passed."),
    table(
      ["Host", "Status", "Roles", "Version", "Disk free"],
      hosts.filter(({ name, status }) => passesFilter(name, status)).map(hostRow)),
    h("p.footnote", {}, `Store: ${store.summary}. Backup: ${backup.summary}.`),
  ];
}

function findingRow({ id, severity, message, fix }) {
  return [
    badge({ tone: TONES[severity], word: id }),
    h("p.sentence.wrapped", {}, message),
    h("div", {}, fix.split("\n").map((step) => h("p.muted.sentence.wrapped", {}, step))),
  ];
}

function hostRow({ name, status, roles, version, report }) {
  const free = report?.disks.map(({ availableBytes }) => availableBytes);
  return [
    h("b", {}, name),
    badge({ tone: TONES[status] ?? "bad", word: status }),
    roles,
    version ?? "–",
    free ? bytes(Math.min(...free)) : "–",
  ];
}

"""##,
  "/page/views/store.js": ##"""
// Shows the store's members: who leads, in which term, and how far each is behind.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { bytes, counted, grouped } from "../model/numbers.js";
import { naturally } from "../model/objects.js";
import { badge, figures, heading, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

/** Members offer no watch of their state. */
const INTERVAL_SECONDS = 0.3;
const TITLES = ["Member", "Role", "Term", "Lag", "Applied", "Size", "Address"];

export const storeView = {
  id: "store",
  title: "Store",
  icon: "M4 5c0-3 12-3 12 0S4 8 4 5v10c0 3 12 3 12 0V5M4 10c0 3 12 3 12 0",
  draw() {
    const source = reading("/page/api/store", { seconds: INTERVAL_SECONDS });
    return [
      heading("Store", "The status reported by each member of the key-value store."),
      placeholder(source) ?? content(source.value.members),
    ];
  },
};

function content(members) {
  const highest = (field) => Math.max(0, ...members.map(({ status }) => status?.[field] ?? 0));
  // A leader that was cut off may still claim an older term.
  const leader = members.find(({ id, status }) => {
    return status?.leader === id && status.term === highest("term");
  });
  const voters = members.filter((member) => !member.isLearner);
  const answering = voters.filter((member) => member.status).length;
  const tone = !leader ? "bad" : answering < voters.length && "wait";
  const rows = members
    .filter(({ name }) => passesFilter(name))
    .sort((left, right) => naturally(left.name, right.name))
    .map((member) => row(member, roleOf(member, leader), highest("committed")));
  const complaints = members.flatMap(complaintsOf).sort(naturally);
  return [
    figures(
      ["Leader", leader?.name ?? "None", !leader && "bad"],
      ["Term", grouped(highest("term"))],
      ["Voting members up", `${answering} of ${voters.length}`, tone],
      ["Revision", grouped(highest("revision"))]),
    table(TITLES, rows),
    complaints.length > 0 && h("div.failure", {}, complaints.map((text) => h("p", {}, text))),
    h("p.footnote", {}, "Lag is the number of committed Raft entries not yet applied."),
  ];
}

function roleOf(member, leader) {
  if (!member.status) return { tone: "bad", word: "Unreachable" };
  if (member === leader) return { tone: "accent", word: "Leader" };
  if (member.status.leader !== leader?.id) return { tone: "wait", word: "No leader" };
  return member.isLearner ? { tone: "idle", word: "Learner" } : { tone: "good", word: "Follower" };
}

function row({ id, name, urls, status }, role, committed) {
  const numbers = status && [
    grouped(status.term),
    counted(Math.max(committed - status.applied, 0), "entry", "entries"),
    grouped(status.applied),
    bytes(status.bytes),
  ];
  return [
    h("b", { title: id }, name || id),
    badge(role),
    ...(numbers ?? ["–", "–", "–", "–"]),
    h("span.muted", {}, urls.join(" ")),
  ];
}

function complaintsOf({ id, name, status, failure }) {
  return (status?.errors ?? [failure]).map((text) => `${name || id}: ${text}`);
}

"""##,
  "/page/views/topology.js": ##"""
// Draws who calls whom as arrows, and who owns whom within each workload's box.

import { h } from "../core/dom.js";
import { healthOf, healthWithPods } from "../model/health.js";
import { componentsOf, layOut } from "../model/layout.js";
import { WORKLOAD_KINDS, ownerOf } from "../model/objects.js";
import {
  badge, heading, inspecting, matchesFilter, nothing, omitted, placeholder, podCell,
} from "../parts/widgets.js";
import { family } from "../sources/family.js";
import { callGraph } from "../sources/graph.js";
import { watch } from "../sources/watch.js";

const BOXES_MAX = 150;
const GROUPS_MAX = 3;
const CELLS_MAX = 10;
const ZOOM_MIN = 0.75;
/** These lengths are in pixels, and agree with the rules for `.box` in views.css. */
const BOX = { width: 216, head: 48, owner: 22, cells: 24 };
const SERVICE_BOX = { width: 216, height: 30 };
const BASES = { routes: "routes to", names: "names or depends on", allows: "NetworkPolicy" };
const SUBTITLE = "Connections and ownership, inferred from object specs rather than traffic.";

export const topologyView = {
  id: "topology",
  title: "Topology",
  icon: "M7.5 3h5v4h-5zM2.5 13h5v4h-5zM12.5 13h5v4h-5zM10 7v3M5 13v-3h10v3",
  draw() {
    return [
      heading("Topology", SUBTITLE, Object.entries(BASES).map(legendEntry)),
      placeholder(watch("Pod")) ?? [diagrams(), hiddenKinds()],
    ];
  },
};

function legendEntry([basis, label]) {
  const line = h("path.edge", { class: basis, d: "M0 4h22" });
  return h("small.legend", {}, h("svg", { width: 22, height: 8 }, line), label);
}

function hiddenKinds() {
  const kinds = ["Ingress", "Service", "NetworkPolicy", ...WORKLOAD_KINDS]
    .filter((kind) => watch(kind).error?.status === 403);
  return kinds.length > 0 && h("p.footnote", {}, `No permission to watch: ${kinds.join(", ")}.`);
}

function diagrams() {
  const graph = callGraph();
  const wanted = wantedNodes(graph);
  // A new cluster has Services of its own, and its user should still be told how to begin.
  const isEmpty = wanted.length === 0 || family().roots.length === 0;
  const shown = new Set(wanted.slice(0, BOXES_MAX));
  const edges = graph.edges.filter(({ source, target }) => shown.has(source) && shown.has(target));
  const components = componentsOf(graph.nodes.filter((node) => shown.has(node)), edges);
  const byPlace = Map.groupBy(components, ({ nodes }) => nodes[0].metadata.namespace);
  return [
    isEmpty && nothing("workloads", "kubectl create deployment web --image=nginx"),
    h("div.places", { isGradual: true }, [...byPlace].map(place)),
    omitted(wanted.length - shown.size),
  ];
}

/** Returns what the filter finds, with its neighbours. Connected nodes come first, in pairs. */
function wantedNodes({ nodes, edges }) {
  const found = new Set(nodes.filter(matchesFilter));
  const ends = edges
    .filter(({ source, target }) => found.has(source) || found.has(target))
    .flatMap(({ source, target }) => [source, target]);
  return [...new Set([...ends, ...found])];
}

/** Single workloads, with or without a Service, fill the room beside the larger diagrams. */
function place([namespace, components]) {
  const sizeClass = ({ nodes }) => (nodes.length > 2 ? "large" : "small");
  const { large = [], small } = Object.groupBy(components, sizeClass);
  const drawn = (component) => diagram(component, namespace);
  return h("section.place.card", { key: namespace },
    h("h3", {}, namespace),
    h("div.diagrams", { isGradual: true },
      large.map(drawn), small && h("div.diagrams", { isGradual: true }, small.map(drawn))));
}

function diagram(component, namespace) {
  const { width, height, boxes, lines } = layOut(component, sizeOf);
  const isWide = width > BOX.width;
  const drawn = isWide && ((element) => fit(element, width));
  return h("div.diagram", { key: `${component.nodes[0].metadata.uid} ${isWide}`, drawn },
    h("svg", { width, height, "aria-hidden": true }, lines.map(arrow)),
    boxes.map((placed) => box(placed, namespace)));
}

/** Shrinks a wide diagram as far as it stays readable. Beyond that it scrolls, from its middle. */
function fit(element, width) {
  const room = element.parentElement.clientWidth - 1;
  const shape = `${width} in ${room}`;
  if (element.dataset.shape === shape) return;
  element.dataset.shape = shape;
  element.style.zoom = Math.min(Math.max(room / width, ZOOM_MIN), 1);
  element.scrollLeft = (element.scrollWidth - element.clientWidth) / 2;
}

function arrow({ edge, points }) {
  const curves = points.slice(1).map(({ x, y }, index) => {
    const middle = (points[index].y + y) / 2;
    return `C${points[index].x} ${middle} ${x} ${middle} ${x} ${y}`;
  });
  const [start, tip] = [points[0], points.at(-1)];
  const back = start.y < tip.y ? -6 : 6;
  const ends = [edge.source, edge.target].map(({ kind, metadata }) => `${kind}/${metadata.name}`);
  return h("g", { class: edge.basis, "data-edge": ends.join(` ${edge.basis} `) },
    h("path.edge", { d: `M${start.x} ${start.y}${curves.join("")}` }),
    h("path.tip", { d: `M${tip.x} ${tip.y}l-3.5 ${back}h7z` }));
}

/** Returns an object's pods in groups, each under the ReplicaSet or Job that owns it, if any. */
function groupsOf(object) {
  const children = family().childrenOf(object);
  const created = ({ metadata }) => Date.parse(metadata.creationTimestamp);
  const owned = children
    .filter((child) => child.kind !== "Pod")
    .sort((left, right) => created(right) - created(left))
    .map((owner) => ({ owner, pods: family().podsOf(owner) }));
  const direct = { pods: children.filter((child) => child.kind === "Pod") };
  return [direct, ...owned].filter(({ pods }) => pods.length > 0).slice(0, GROUPS_MAX);
}

function sizeOf(object) {
  if (object.kind === "Service") return SERVICE_BOX;
  let height = BOX.head;
  for (const { owner } of groupsOf(object)) height += BOX.cells + (owner ? BOX.owner : 0);
  return { width: BOX.width, height };
}

function box({ node, x, y, width, height }, namespace) {
  const { metadata } = node;
  const style = {
    left: `${x - width / 2}px`, top: `${y}px`, width: `${width}px`, height: `${height}px`,
  };
  const suffix = metadata.namespace === namespace ? "" : `.${metadata.namespace}`;
  const name = h("b.clipped", { title: metadata.name }, metadata.name + suffix);
  if (node.kind === "Service") {
    const ports = [...new Set(node.spec.ports?.map(({ port }) => `:${port}`))].join(" ");
    return h("button.box.service", { ...inspecting(node), style },
      h("small", {}, "Service"), name, h("small.clipped", {}, ports));
  }
  const health = healthWithPods(node, family().podsOf(node));
  return h("div.box", { key: metadata.uid, class: health.tone, style },
    h("button.head", inspecting(node),
      h("span.spread", {}, name, badge(health)), h("small.clipped", {}, captionOf(node))),
    groupsOf(node).map(group));
}

function captionOf(object) {
  const owner = ownerOf(object);
  if (owner) return `${object.kind} of ${owner.kind} ${owner.name}`;
  const host = object.spec.rules?.[0]?.host;
  return host ? `${object.kind} for ${host}` : object.kind;
}

function group({ owner, pods }) {
  // Pods in trouble must not be among those that are left out.
  const isWell = (pod) => healthOf(pod).tone === "good";
  const room = pods.length > CELLS_MAX ? CELLS_MAX - 2 : CELLS_MAX;
  const shown = [...pods.filter((pod) => !isWell(pod)), ...pods.filter(isWell)].slice(0, room);
  return h("div.group", { key: owner?.metadata.uid },
    owner && h("button.owner.clipped", inspecting(owner), `${owner.kind} ${owner.metadata.name}`),
    h("div.cells", {},
      shown.map((pod) => podCell(pod)),
      pods.length > room && h("small", {}, `+${pods.length - room}`)));
}

"""##,
  "/page/views/why.js": ##"""
// Lists what is not as it is wanted, each with the answer of `keelson why`.

import { h } from "../core/dom.js";
import { route } from "../core/route.js";
import { remembered } from "../core/screen.js";
import { healthOf, healthWithPods } from "../model/health.js";
import { qualifiedName } from "../model/objects.js";
import { explanation } from "../parts/explanation.js";
import {
  badge, heading, matchesFilter, nothing, notice, objectLink, omitted, placeholder,
} from "../parts/widgets.js";
import { family } from "../sources/family.js";
import { watch } from "../sources/watch.js";

const CARDS_MAX = 20;
const OTHER_KINDS = ["Node", "Namespace", "PersistentVolumeClaim", "Service", "Ingress"];

export const whyView = {
  id: "why",
  title: "Why",
  icon: "M10 2.5a7.5 7.5 0 100 15 7.5 7.5 0 000-15M8 8a2 2 0 113 1.7L10 11M10 13.8v.1",
  count: () => troubles().length,
  draw() {
    return [
      heading("Why", "Objects that are stuck, with the cause and a suggested fix."),
      placeholder(watch("Pod")) ?? cards(troubles().filter(({ object }) => matchesFilter(object))),
    ];
  },
};

/** Returns each `object` in trouble with its `health`, those that need help first. */
function troubles() {
  const others = OTHER_KINDS.map((kind) => watch(kind).items);
  const owners = family();
  const slices = watch("EndpointSlice");
  return remembered("troubles", [owners, slices.items, ...others], () => {
    const unserved = unservedServices(slices.items);
    const judged = others.flat().map((object) => {
      const isUnserved = object.kind === "Service" && unserved.has(qualifiedName(object));
      const health = isUnserved ? { tone: "wait", word: "No endpoints" } : healthOf(object);
      return { object, health };
    });
    const all = [...owners.roots.flatMap((root) => troublesOf(root, owners)), ...judged];
    return ["bad", "wait"].flatMap((tone) => all.filter(({ health }) => health.tone === tone));
  });
}

/** A workload in trouble speaks for its pods. One that is well may still own something stuck. */
function troublesOf(object, owners) {
  const health = healthWithPods(object, owners.podsOf(object));
  if (["bad", "wait"].includes(health.tone)) return [{ object, health }];
  return owners.childrenOf(object)
    .filter((child) => child.status?.phase !== "Failed")
    .flatMap((child) => troublesOf(child, owners));
}

/** Returns the qualified names of the Services whose slices hold no ready endpoint. */
function unservedServices(slices) {
  const serviceOf = ({ metadata }) => {
    return `${metadata.namespace}/${metadata.labels?.["kubernetes.io/service-name"]}`;
  };
  const unserved = new Set(slices.map(serviceOf));
  for (const slice of slices) {
    const isServing = slice.endpoints?.some(({ conditions }) => conditions?.ready !== false);
    if (isServing) unserved.delete(serviceOf(slice));
  }
  return unserved;
}

function cards(found) {
  if (found.length > 0) {
    return h("div.stack", {},
      found.slice(0, CARDS_MAX).map(card), omitted(found.length - CARDS_MAX));
  }
  if (route.filter) return nothing("stuck objects");
  return notice("Nothing is stuck", "All objects that you can view are in their desired state.");
}

function card({ object, health }) {
  const { uid, namespace } = object.metadata;
  return h("section.card.trouble", { key: uid },
    h("header", {},
      h("h2", {}, objectLink(object)),
      h("small", {}, object.kind, namespace && ` in ${namespace}`),
      badge(health)),
    explanation(object));
}

"""##,
]
