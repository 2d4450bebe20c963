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
