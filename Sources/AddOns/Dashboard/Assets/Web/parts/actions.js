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
