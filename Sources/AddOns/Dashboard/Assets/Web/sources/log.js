// Follows a container's log, and goes on behind its last line after a broken connection.

import { isOutage, linesOf, pause, request } from "../core/api.js";
import { redraw, use } from "../core/screen.js";

const TAIL_LINES = 500;
const LINES_MAX = 2000;
const LINE_LENGTH_MAX = 4000;
const RETRY_MILLISECONDS = 1000;
/** Programs colour their output for terminals by such sequences (ECMA-48). */
const TERMINAL_CONTROLS = /\x1b\[[0-9;?]*[A-Za-z]/g;

/**
 * Returns the log at a path, with the parameters of `pods/log`.
 *
 * `attempt` names one run of the container: when it changes, the log is read from its tail again.
 */
export function log(path, parameters, attempt) {
  const key = JSON.stringify([path, parameters, attempt]);
  return use(key, (signal) => new Log(path, parameters, signal));
}

/** Returns the lines of a text that has no times, in the form of a log's. */
export function linesIn(text) {
  const lines = text ? text.replace(TERMINAL_CONTROLS, "").trimEnd().split("\n") : [];
  return lines.map((line, number) => ({ number, text: line.slice(0, LINE_LENGTH_MAX) }));
}

class Log {
  /** Each line has a running `number`, its `time` in RFC 3339, and its `text`. */
  lines = [];
  isLoaded = false;
  error = null;
  staleSince = null;

  constructor(path, parameters, signal) {
    this.#run(path, parameters, signal);
  }

  async #run(path, parameters, signal) {
    while (!signal.aborted) {
      try {
        await this.#read(path, parameters, signal);
        if (!parameters.follow) return;
      } catch (error) {
        this.error = error;
        this.isLoaded &&= isOutage(error);
        this.staleSince = this.isLoaded ? (this.staleSince ?? Date.now()) : null;
        redraw();
        if (!isOutage(error)) return;
      }
      await pause(RETRY_MILLISECONDS);
    }
  }

  async #read(path, parameters, signal) {
    const last = this.lines.at(-1)?.time;
    const start = last ? { sinceTime: last, tailLines: LINES_MAX } : { tailLines: TAIL_LINES };
    const query = new URLSearchParams({ ...parameters, ...start, timestamps: true });
    const response = await request(`${path}?${query}`, { signal });
    this.isLoaded = true;
    this.error = null;
    this.staleSince = null;
    redraw();
    // The lines of the last time come again, and further ones may have that same time.
    let repeated = this.lines.filter((line) => line.time === last).length;
    for await (const line of linesOf(response, LINE_LENGTH_MAX)) {
      const [time] = line.split(" ", 1);
      if (time === last && repeated > 0) repeated -= 1;
      else if (!last || time >= last) this.#append(time, line.slice(time.length + 1));
    }
  }

  #append(time, text) {
    const number = (this.lines.at(-1)?.number ?? 0) + 1;
    this.lines.push({ number, time, text: text.replace(TERMINAL_CONTROLS, "") });
    if (this.lines.length > LINES_MAX) this.lines.shift();
    redraw();
  }
}
