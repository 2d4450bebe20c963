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
