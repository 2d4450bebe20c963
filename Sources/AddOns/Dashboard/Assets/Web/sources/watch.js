// Follows a collection of the Kubernetes API by one watch, which resumes where it broke off.

import { Refusal, isOutage, linesOf, pause, request } from "../core/api.js";
import { route } from "../core/route.js";
import { redraw, use } from "../core/screen.js";
import { byName, collectionPath } from "../model/objects.js";

/** The server ends each watch after this time, so a longer silence means a dead connection. */
const WATCH_SECONDS = 30;
const SILENCE_MILLISECONDS = (WATCH_SECONDS + 5) * 1000;
const RETRY_MILLISECONDS = { first: 100, outage: 2000, refusal: 30000 };
const DEPARTED_MAX = 500;

/** Returns the live objects of a kind. An empty namespace stands for all. */
export function watch(kind, namespace = route.namespace, fieldSelector = "") {
  const path = collectionPath(kind, namespace);
  return use(`${path}?${fieldSelector}`, (signal) => new Watch(path, fieldSelector, signal));
}

/** Returns the object that a reference names, if it exists and the user may watch it. */
export function find({ kind, namespace = "", name }) {
  return watch(kind).items.find(({ metadata }) => {
    return metadata.name === name && (metadata.namespace ?? "") === namespace;
  });
}

class Watch {
  isLoaded = false;
  error = null;
  /** The objects have not been followed since this time. It is null while they are. */
  staleSince = null;
  /** These objects were deleted last, oldest first. Each has the time in `departedAt`. */
  departed = [];

  #objects = new Map();
  /** A new list is gathered here, while the user still sees the old one. */
  #listing = null;
  #sorted = null;
  #resourceVersion = null;
  #listSeconds = WATCH_SECONDS;

  constructor(path, fieldSelector, signal) {
    this.#run(path, fieldSelector, signal);
  }

  /** The objects in the order of their names. The array stays the same until one changes. */
  get items() {
    if (!this.#sorted) {
      this.#sorted = [...this.#objects.values()].sort(byName);
      // The map keeps this order, so that the next sort has little to do.
      this.#objects = new Map(this.#sorted.map((object) => [object.metadata.uid, object]));
    }
    return this.#sorted;
  }

  async #run(path, fieldSelector, signal) {
    while (!signal.aborted) {
      try {
        const query = new URLSearchParams({ fieldSelector, ...this.#start() });
        await this.#follow(`${path}?watch=true&allowWatchBookmarks=true&${query}`, signal);
      } catch (error) {
        this.#fail(error);
      }
      await pause(this.#delay());
    }
  }

  /** Waits as long as an outage has lasted, so that a short break is mended at once. */
  #delay() {
    const { first, outage, refusal } = RETRY_MILLISECONDS;
    if (!this.error) return first;
    return isOutage(this.error) ? Math.min(first + Date.now() - this.staleSince, outage) : refusal;
  }

  /** Returns the parameters that say where the next watch begins. */
  #start() {
    if (this.#resourceVersion) {
      return { resourceVersion: this.#resourceVersion, timeoutSeconds: WATCH_SECONDS };
    }
    this.#listing = new Map();
    // The list comes as single events, so that no large answer has to be parsed at once.
    return {
      sendInitialEvents: true,
      resourceVersionMatch: "NotOlderThan",
      resourceVersion: "0",
      timeoutSeconds: this.#listSeconds,
    };
  }

  async #follow(target, signal) {
    const connection = new AbortController();
    let heardAt = Date.now();
    const guard = setInterval(() => {
      if (Date.now() - heardAt > SILENCE_MILLISECONDS) connection.abort();
    }, 1000);
    try {
      const either = AbortSignal.any([signal, connection.signal]);
      const response = await request(target, { signal: either });
      if (!this.#listing) this.#recover();
      for await (const line of linesOf(response)) {
        heardAt = Date.now();
        this.#take(JSON.parse(line));
      }
      // A slow line has not brought the whole list in time.
      if (this.#listing) this.#listSeconds *= 2;
    } finally {
      clearInterval(guard);
      connection.abort();
    }
  }

  #take({ type, object }) {
    if (type === "ERROR") throw new Refusal(object.code, object.message);
    const { metadata } = object;
    const objects = this.#listing ?? this.#objects;
    delete metadata.managedFields;
    if (metadata.deletionTimestamp) {
      // A rollout's timeline draws what a pod was until it began to end.
      const known = this.#objects.get(metadata.uid);
      object.beforeDeletion = known?.beforeDeletion ?? known;
    }
    if (type === "DELETED") {
      objects.delete(metadata.uid);
      this.departed.push({ ...object, departedAt: Date.now() });
      if (this.departed.length > DEPARTED_MAX) this.departed.shift();
    } else if (type !== "BOOKMARK") {
      objects.set(metadata.uid, object);
    } else if (metadata.annotations?.["k8s.io/initial-events-end"]) {
      this.#objects = objects;
      this.#listing = null;
      this.#recover();
    }
    if (this.#listing) return;
    this.#resourceVersion = metadata.resourceVersion;
    this.#sorted = null;
    redraw();
  }

  #recover() {
    this.isLoaded = true;
    this.error = null;
    this.staleSince = null;
    redraw();
  }

  #fail(error) {
    // The server has forgotten the version (410), or has been restored to an older one (504).
    if ([410, 504].includes(error.status)) this.#resourceVersion = null;
    if (error.status === 410) return;
    this.error = error;
    if (isOutage(error)) this.staleSince ??= Date.now();
    else this.#forget();
    redraw();
  }

  /** Drops what the user may no longer read. */
  #forget() {
    this.isLoaded = false;
    this.staleSince = null;
    this.departed = [];
    this.#objects = new Map();
    this.#sorted = null;
    this.#resourceVersion = null;
  }
}
