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
