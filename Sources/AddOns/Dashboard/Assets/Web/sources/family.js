// Tells who owns whom, by the owner references of the watched pods and workloads.

import { remembered } from "../core/screen.js";
import { WORKLOAD_KINDS, ownerOf } from "../model/objects.js";
import { watch } from "./watch.js";

export function family() {
  const lists = [...WORKLOAD_KINDS, "Pod"].map((kind) => watch(kind).items);
  return remembered("family", lists, () => new Family(lists.flat()));
}

class Family {
  #children;

  constructor(objects) {
    const known = new Set(objects.map((object) => object.metadata.uid));
    /** These pods and workloads have no owner, or one that the page does not watch. */
    this.roots = objects.filter((object) => !known.has(ownerOf(object)?.uid));
    this.#children = Map.groupBy(objects, (object) => ownerOf(object)?.uid);
  }

  childrenOf(object) {
    return this.#children.get(object.metadata.uid) ?? [];
  }

  /** Returns the pods that an object owns directly or through one other, or the pod itself. */
  podsOf(object) {
    if (object.kind === "Pod") return [object];
    return this.childrenOf(object)
      .flatMap((child) => (child.kind === "Pod" ? [child] : this.childrenOf(child)))
      .filter((descendant) => descendant.kind === "Pod");
  }
}
