// Draws the pods of each node as a heat map of their states, or of what they use.

import { reasonOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { route } from "../core/route.js";
import { healthOf } from "../model/health.js";
import { ago, bytes, cores, counted, grouped, quantity } from "../model/numbers.js";
import { containerStatusesOf, naturally, qualifiedName } from "../model/objects.js";
import {
  badge, choice, figures, heading, inspecting, matchesFilter, meter, nothing, objectLink, omitted,
  placeholder, podCell,
} from "../parts/widgets.js";
import { nodeUsage, podUsage } from "../sources/usage.js";
import { watch } from "../sources/watch.js";

/** Up to this many pods are shown with their names, and more as squares. */
const NAMED_MAX = 60;
const PODS_MAX = 5000;
const HEAT_LEVELS = [1, 2, 3, 4, 5];
const TONES = { good: "Ready", wait: "Waiting", bad: "Failing", idle: "Completed" };
/** A scale ends at `least` or more, so that an idle cluster does not look hot. */
const RESOURCES = [
  { name: "cpu", title: "CPU", write: cores, least: 0.05 },
  { name: "memory", title: "Memory", write: bytes, least: 16 * 2 ** 20 },
];

export const podsView = {
  id: "pods",
  title: "Pods",
  icon: "M3 3h5.5v5.5H3zM11.5 3H17v5.5h-5.5zM3 11.5h5.5V17H3zM11.5 11.5H17V17h-5.5z",
  draw() {
    const pods = watch("Pod").items.filter(matchesFilter);
    const resource = RESOURCES.find(({ name }) => name === route.colour);
    const palette = resource ? heatPalette(resource, pods) : { of: healthOf };
    const options = [["", "State"], ...RESOURCES.map(({ name, title }) => [name, title])];
    return [
      heading("Pods", "All pods, grouped by node.",
        palette.legend, choice("colour", options, resource?.name ?? "")),
      placeholder(watch("Pod")) ?? [totals(pods), nodeCards(pods, palette)],
    ];
  },
};

/** A palette's `of` gives a pod's `tone` and `word`. This scale ends at the busiest pod. */
function heatPalette({ name, write, least }, pods) {
  const usage = podUsage();
  const top = pods.reduce((most, pod) => Math.max(most, usage.of(pod)?.[name] ?? 0), least);
  const swatches = HEAT_LEVELS.map((level) => h("span.swatch", { class: `heat-${level}` }));
  const scale = ["0", h("span.scale", {}, swatches), write(top)];
  return {
    legend: h("small.legend", {}, usage.error ? reasonOf(usage.error) : scale),
    of(pod) {
      const amount = usage.of(pod)?.[name];
      if (amount === undefined) return { tone: "unmeasured", word: "no metrics" };
      const level = Math.max(Math.ceil(HEAT_LEVELS.length * (amount / top)), 1);
      return { tone: `heat-${level}`, word: write(amount) };
    },
  };
}

function totals(pods) {
  const byTone = Object.groupBy(pods, (pod) => healthOf(pod).tone);
  return figures(...Object.entries(TONES).map(([tone, label]) => {
    return [[h("span.swatch", { class: tone }), label], grouped(byTone[tone]?.length ?? 0)];
  }));
}

function nodeCards(pods, palette) {
  const nodes = new Map(watch("Node").items.map((node) => [node.metadata.name, node]));
  const podsOn = Map.groupBy(pods.slice(0, PODS_MAX), (pod) => pod.spec.nodeName ?? "");
  const names = new Set([...podsOn.keys(), ...(route.filter ? [] : nodes.keys())]);
  if (names.size === 0) return nothing("pods", "kubectl run web --image=nginx");
  const isNamed = pods.length <= NAMED_MAX;
  const cell = isNamed ? namedTile : podCell;
  const unplacedLast = (left, right) => !left - !right || naturally(left, right);
  const cards = [...names].sort(unplacedLast).map((name) => {
    const cells = (podsOn.get(name) ?? []).map((pod) => cell(pod, palette.of(pod)));
    return nodeCard(name, nodes.get(name), cells);
  });
  return [
    h("div.nodes", { class: isNamed && "named", isGradual: true }, cards),
    omitted(pods.length - PODS_MAX),
  ];
}

function namedTile(pod, { tone, word }) {
  const restarts = containerStatusesOf(pod).reduce((sum, each) => sum + each.restartCount, 0);
  const notes = [pod.metadata.namespace, ago(pod.metadata.creationTimestamp)];
  if (restarts > 0) notes.push(counted(restarts, "restart"));
  return h("button.tile", { ...inspecting(pod), class: tone, title: qualifiedName(pod) },
    h("span.swatch", { class: tone }),
    h("span.clipped", {}, pod.metadata.name),
    h("span.clipped.muted.notes", {}, notes.join(" · ")),
    h("small", {}, word));
}

/** `node` is missing for pods without one, and for a user who may not watch nodes. */
function nodeCard(name, node, cells) {
  return h("section.node.card", { key: name },
    h("header", {},
      h("h2.clipped", {}, node ? objectLink(node) : name || "Unscheduled"),
      h("small", {}, counted(cells.length, "pod")),
      node && badge(healthOf(node))),
    node && gauges(node),
    h("div.cells", { isGradual: true }, cells));
}

function gauges(node) {
  const usage = nodeUsage().of(node);
  return h("div.gauges", {}, RESOURCES.map(({ name, title, write }) => {
    const whole = quantity(node.status?.allocatable?.[name]);
    return [
      h("small", {}, title),
      meter(usage && usage[name] / whole),
      h("small", {}, `${usage ? write(usage[name]) : "–"} of ${write(whole)}`),
    ];
  }));
}
