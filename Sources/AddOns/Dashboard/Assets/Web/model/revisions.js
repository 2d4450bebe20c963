// Reads a workload's history from its ReplicaSets or ControllerRevisions.

import { containersOf, ownerOf } from "./objects.js";

const REVISION = "deployment.kubernetes.io/revision";
export const RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";
const HASH = "controller-revision-hash";

/** Returns the revisions among `records`, newest first, with their pods and what each changed. */
export function revisionsOf(workload, records, pods) {
  const podsOf = Map.groupBy(pods, (pod) => ownerOf(pod)?.uid);
  const revisions = records
    .filter((record) => ownerOf(record)?.uid === workload.metadata.uid)
    .map((record) => {
      if (record.kind === "ReplicaSet") return ofReplicaSet(record, podsOf);
      return ofControllerRevision(record, podsOf.get(workload.metadata.uid) ?? []);
    })
    .sort((left, right) => right.number - left.number);
  return revisions.map((revision, index) => ({
    ...revision,
    cause: revision.metadata.annotations?.["kubernetes.io/change-cause"],
    changes: changesBetween(revisions[index + 1]?.template, revision.template),
  }));
}

function ofReplicaSet({ metadata, spec }, podsOf) {
  const number = Number(metadata.annotations?.[REVISION] ?? 0);
  return { metadata, number, template: spec.template, pods: podsOf.get(metadata.uid) ?? [] };
}

/** A StatefulSet labels its pods with the revision's name, and a DaemonSet with its hash. */
function ofControllerRevision({ metadata, revision, data }, pods) {
  const marks = [metadata.name, metadata.labels?.[HASH]];
  return {
    metadata,
    number: revision,
    template: data?.spec?.template ?? {},
    pods: pods.filter((pod) => marks.includes(pod.metadata.labels?.[HASH])),
  };
}

function changesBetween(before, after) {
  if (!before) return containersOf(after).map(({ name, image }) => `${name}: ${image}`);
  const [old, present] = [before, after].map((template) => keyedByName(containersOf(template)));
  const annotations = differingKeys(before.metadata?.annotations, after.metadata?.annotations);
  const fields = differingKeys(before.spec, after.spec);
  return [
    ...differingKeys(old, present).map((name) => {
      return `${name}: ${containerChanges(old[name], present[name]).join(", ")}`;
    }),
    ...fields.filter((field) => !["containers", "initContainers"].includes(field)),
    ...annotations.map((name) => (name === RESTARTED_AT ? "restarted" : name)),
  ];
}

function containerChanges(before, after) {
  if (!before || !after) return [after ? "added" : "removed"];
  return differingKeys(before, after).map((field) => {
    if (field === "image") return `${before.image} → ${after.image}`;
    if (field !== "env") return field;
    return `env ${differingKeys(keyedByName(before.env), keyedByName(after.env)).join(" ")}`;
  });
}

function keyedByName(items = []) {
  return Object.fromEntries(items.map((item) => [item.name, item]));
}

function differingKeys(left = {}, right = {}) {
  return Object.keys({ ...left, ...right })
    .filter((key) => JSON.stringify(left[key]) !== JSON.stringify(right[key]));
}
