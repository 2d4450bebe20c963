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
