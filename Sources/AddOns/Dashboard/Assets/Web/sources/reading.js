// Asks for what no watch can follow: measurements, the members' states, and answers to why.

import { isOutage, requestJSON } from "../core/api.js";
import { redraw, use } from "../core/screen.js";

const RETRY_SECONDS = { outage: 1, refusal: 30 };

/**
 * Returns the latest answer from a path, which is asked again every `seconds` while it is drawn.
 *
 * It is also asked again as soon as `cause` differs from the last time. `ask` replaces the GET.
 */
export function reading(path, { seconds, cause, ask = requestJSON }) {
  const source = use(path, (signal) => new Reading(() => ask(path, { signal })));
  source.renew(seconds, cause);
  return source;
}

class Reading {
  value = null;
  error = null;
  /** The value could not be renewed since this time. It is null while it can. */
  staleSince = null;

  #ask;
  #cause;
  #dueAt = 0;
  #isAsking = false;

  constructor(ask) {
    this.#ask = ask;
  }

  get isLoaded() {
    return this.value !== null;
  }

  async renew(seconds, cause) {
    const isDue = performance.now() >= this.#dueAt || cause !== this.#cause;
    if (!isDue || this.#isAsking || document.hidden) return;
    this.#cause = cause;
    this.#isAsking = true;
    const wait = 1000 * ((await this.#update()) ?? seconds);
    this.#isAsking = false;
    this.#dueAt = performance.now() + wait;
    setTimeout(redraw, wait);
    redraw();
  }

  /** Returns the seconds until the next attempt if this one fails. */
  async #update() {
    try {
      this.value = await this.#ask();
      this.error = null;
      this.staleSince = null;
      return null;
    } catch (error) {
      this.error = error;
      if (!isOutage(error)) this.value = null;
      this.staleSince = this.isLoaded ? (this.staleSince ?? Date.now()) : null;
      return isOutage(error) ? RETRY_SECONDS.outage : RETRY_SECONDS.refusal;
    }
  }
}
