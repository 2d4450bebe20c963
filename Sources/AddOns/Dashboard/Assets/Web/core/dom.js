// Views describe elements as plain values, and this module makes the document match them.
//
// A string only ever becomes a text node or an attribute's value, so no text can become markup.
// Elements are changed in place, which keeps the focus, the selection and the scroll positions.

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";
const SVG_TAGS = new Set(["svg", "g", "path"]);
const TEXT = "#text";
/** Once a pass has made this many nodes, it leaves the rest of gradual lists to the next. */
const NEW_NODES_MAX = 200;

/** Maps each node to the description that it shows. */
const shown = new WeakMap();

/**
 * Describes an element, as in `h("a.button", { href }, "Logs")`.
 *
 * Besides attributes, `props` may hold handlers such as `onclick`, `style` as an object, a `key`
 * that identifies the element among its siblings, and `drawn`, which gets the finished element.
 * With `isGradual`, a long list of children may appear over several frames.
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

/** Makes the children of `parent` match these descriptions. Returns false if some are left. */
export function render(parent, ...children) {
  const pass = { callbacks: [], newNodes: 0, isComplete: true };
  updateChildren(parent, { children: described(children) }, pass);
  for (const callback of pass.callbacks) callback();
  return pass.isComplete;
}

function described(children) {
  return children
    .flat(Infinity)
    .filter((child) => child || child === 0)
    .map((child) => (typeof child === "object" ? child : { key: TEXT, text: String(child) }));
}

function updateChildren(parent, { children, isGradual }, pass) {
  if (children.length === 0 && !parent.firstChild) return;
  const unused = Map.groupBy(parent.childNodes, (node) => shown.get(node)?.key);
  const kept = children.map((child) => unused.get(child.key)?.shift());
  // Removing comes first, so that the remaining nodes need not move. A moved node loses the focus.
  for (const node of [...unused.values()].flat()) node.remove();
  let next = parent.firstChild;
  children.forEach((child, index) => {
    if (!kept[index] && isGradual && pass.newNodes >= NEW_NODES_MAX) {
      pass.isComplete = false;
      return;
    }
    const node = kept[index] ?? create(child, pass);
    update(node, child, pass);
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  });
}

function create({ key, tag }, pass) {
  pass.newNodes += 1;
  if (key === TEXT) return document.createTextNode("");
  if (SVG_TAGS.has(tag)) return document.createElementNS(SVG_NAMESPACE, tag);
  return document.createElement(tag);
}

function update(node, description, pass) {
  const old = shown.get(node);
  if (old === description) return;
  shown.set(node, description);
  if (description.key === TEXT) {
    if (old?.text !== description.text) node.data = description.text;
    return;
  }
  // A select needs its options before it can take a value.
  updateChildren(node, description, pass);
  for (const name in { ...old?.attributes, ...description.attributes }) {
    const value = description.attributes[name];
    if (value !== old?.attributes[name]) setAttribute(node, name, value);
  }
  if (description.drawn) pass.callbacks.push(() => description.drawn(node, { isNew: !old }));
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
