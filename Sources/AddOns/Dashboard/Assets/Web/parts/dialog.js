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
