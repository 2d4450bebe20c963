// Tells a browser without a session how to get one.

import { h } from "../core/dom.js";
import { button } from "./widgets.js";

/** `onBack` is given where the browser still has an earlier session. */
export function signInNotice(title, { onBack } = {}) {
  return h("main.sign-in", {},
    h("img", { src: "icon.svg", alt: "Keelson", width: 44, height: 44 }),
    h("h1.sentence", {}, title),
    h("p.muted", {}, "Run this command, and open the link that it prints."),
    h("pre", {}, "keelson page"),
    h("p.muted", {}, "A link works once. You then see what your kubeconfig may see."),
    onBack && button("Go on with the earlier session", onBack));
}
