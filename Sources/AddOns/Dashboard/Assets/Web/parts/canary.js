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
