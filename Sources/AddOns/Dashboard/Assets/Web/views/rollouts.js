// Shows a workload's latest rollout on a time axis, with its revisions and events.

import { h } from "../core/dom.js";
import { route } from "../core/route.js";
import { healthOf, healthWithPods, replicasOf } from "../model/health.js";
import { ago, counted } from "../model/numbers.js";
import { ROLLOUT_KINDS, referenceTo } from "../model/objects.js";
import { revisionsOf } from "../model/revisions.js";
import { actionButtons } from "../parts/actions.js";
import { canary } from "../parts/canary.js";
import { eventsAbout } from "../parts/events.js";
import { explanation } from "../parts/explanation.js";
import { timeline } from "../parts/timeline.js";
import {
  figures, heading, matchesFilter, nothing, notice, objectLink, picker, placeholder,
} from "../parts/widgets.js";
import { family } from "../sources/family.js";
import { watch } from "../sources/watch.js";

export const rolloutsView = {
  id: "rollouts",
  title: "Rollouts",
  icon: "M3 5h7M6 10h8M10 15h7",
  draw() {
    return [heading("Rollouts", "Rollout progress and revision history."), content()];
  },
};

function content() {
  const workloads = ROLLOUT_KINDS.flatMap((kind) => watch(kind).items);
  const entries = workloads.filter(matchesFilter).map(entryOf);
  if (entries.length === 0) return placeholder(watch("Deployment")) ?? nothing("workloads");
  route.of ??= (entries.find(({ tone }) => ["wait", "bad"].includes(tone)) ?? entries[0]).id;
  const chosen = workloads.find((workload) => referenceTo(workload) === route.of);
  return h("div.split", {},
    picker(entries, route.of),
    chosen ? rollout(chosen) : notice("Workload not found", "Choose another workload."));
}

function entryOf(workload) {
  const { name, namespace } = workload.metadata;
  const { tone, word } = healthWithPods(workload, family().podsOf(workload));
  const note = `${namespace} · ${workload.kind} · ${word}`;
  return { id: referenceTo(workload), name, tone, note };
}

function rollout(workload) {
  const records = watch(workload.kind === "Deployment" ? "ReplicaSet" : "ControllerRevision");
  const pods = [...watch("Pod").departed, ...family().podsOf(workload)];
  const revisions = revisionsOf(workload, records.items, pods);
  const { wanted, present, updated, available } = replicasOf(workload);
  const isUnderWay = ["wait", "bad"].includes(healthOf(workload).tone);
  return h("div.stack", { key: workload.metadata.uid },
    h("div.spread", {},
      h("h2", {}, objectLink(workload)), h("div.row", {}, actionButtons(workload))),
    canary(workload),
    figures(
      ["Desired", wanted],
      ["Up to date", updated],
      ["Available", available, available < wanted && "wait"],
      ["Outdated", Math.max(present - updated, 0)]),
    panel("Timeline", placeholder(records) ?? timeline(revisions, { isUnderWay })),
    isUnderWay && panel("Why the rollout is waiting", explanation(workload)),
    h("div.columns", {},
      panel("Revisions", h("ol.events", {}, revisions.map(revisionRow))),
      panel("Events", eventsAbout(workload))));
}

function panel(title, body) {
  return h("section.card.panel", { key: title }, h("h3", {}, title), body);
}

function revisionRow({ number, metadata, pods, cause, changes }, index) {
  const count = pods.filter((pod) => !pod.departedAt).length;
  return h("li", {},
    h("span.dot", { class: index === 0 ? "accent" : "idle" }),
    h("div", {},
      h("p", {}, h("b", {}, `Revision ${number}`), count > 0 && ` · ${counted(count, "pod")}`),
      cause && h("p", {}, cause),
      changes.map((change) => h("p.muted", {}, change))),
    h("small", {}, ago(metadata.creationTimestamp)));
}
