// Reads what pods and nodes use from metrics.k8s.io, which offers no watch.

import { route } from "../core/route.js";
import { remembered } from "../core/screen.js";
import { quantity, sum } from "../model/numbers.js";
import { qualifiedName } from "../model/objects.js";
import { reading } from "./reading.js";

const METRICS = "/apis/metrics.k8s.io/v1beta1";
const INTERVAL_SECONDS = 5;

export function podUsage() {
  const scope = route.namespace ? `/namespaces/${encodeURIComponent(route.namespace)}` : "";
  return usageAt(`${METRICS}${scope}/pods`);
}

export function nodeUsage() {
  return usageAt(`${METRICS}/nodes`);
}

/** The result's `of(object)` gives `cpu` in cores and `memory` in bytes, if they were measured. */
function usageAt(path) {
  const { value, error } = reading(path, { seconds: INTERVAL_SECONDS });
  const totals = remembered(`totals of ${path}`, [value], () => {
    return new Map(value?.items.map((item) => [qualifiedName(item), totalOf(item)]));
  });
  return { error, of: (object) => totals.get(qualifiedName(object)) };
}

function totalOf(item) {
  const parts = item.containers ?? [item];
  const total = (resource) => sum(parts.map((part) => quantity(part.usage[resource])));
  return { cpu: total("cpu"), memory: total("memory") };
}
