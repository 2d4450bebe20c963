// @ts-check
// Reduces a Compose project to the services and dependencies that its author wrote.

import { qualifiedName } from "./objects.js";

/**
 * @typedef {object} Metadata
 * @property {string} name
 * @property {string} namespace
 * @property {Record<string, string>} [labels]
 * @property {Record<string, string>} [annotations]
 * @typedef {{ metadata: Metadata }} Item
 */

const PREFIX = "compose.keelson.dev/";

/** Tells whether `keelson compose` created the object. @param {Item} object */
export function isGenerated({ metadata }) {
  return Boolean(metadata.labels?.[`${PREFIX}service`]);
}

/**
 * Maps each Service's name to the Service, or to its workload if Compose generated it.
 * @param {Item[]} services @param {Item[]} workloads @returns {Map<string, Item | undefined>}
 */
export function targetsByName(services, workloads) {
  const named = new Map(workloads.map((workload) => [qualifiedName(workload), workload]));
  return new Map(services.map((service) => {
    const { namespace, labels } = service.metadata;
    const own = named.get(`${namespace}/${labels?.[`${PREFIX}service`]}`);
    return [qualifiedName(service), isGenerated(service) ? own : service];
  }));
}

/** @param {Item} source @param {Map<string, Item | undefined>} targets */
export function dependenciesOf(source, targets) {
  const { namespace, annotations } = source.metadata;
  const names = (annotations?.[`${PREFIX}depends-on`] ?? "").matchAll(/"([^"]+)":/g);
  return [...names].map(([, name]) => {
    const target = targets.get(`${namespace}/${name}`);
    return { source, target, basis: "names", reason: "depends_on" };
  });
}
