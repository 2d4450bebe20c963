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
