// Calls the API server in the name of the session.

/** The session's key is kept under this name. Unlike a cookie, no other port can get it. */
const KEY_NAME = "keelson-page-key";
const ANSWER_MILLISECONDS = 15000;
/** A stream is read for this long at a time, and then lets the browser draw. */
const SLICE_MILLISECONDS = 8;

/** Tells with the event `ended` that the API server no longer knows the session. */
export const session = new EventTarget();

/** The API server has answered with this HTTP status and message. */
export class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Tells whether a failure may pass by itself, unlike a refusal such as 403. */
export function isOutage(error) {
  return !(error instanceof Refusal) || error.status === 429 || error.status >= 500;
}

/** Returns what to tell the user about a failed call. */
export function reasonOf(error) {
  return error instanceof Refusal ? error.message : "the API server is not responding";
}

export function hasSession() {
  return localStorage.getItem(KEY_NAME) !== null;
}

/** Trades the secret of a link for a session. */
export async function signIn(link) {
  const headers = { "Keelson-Page-Link": encodeURIComponent(link) };
  const response = await fetch("/page/api/session", { method: "POST", headers });
  if (!response.ok) throw await refusalIn(response);
  localStorage.setItem(KEY_NAME, (await response.json()).key);
}

export async function signOut() {
  await request("/page/api/session", { method: "DELETE" });
  localStorage.removeItem(KEY_NAME);
  session.dispatchEvent(new Event("ended"));
}

/** Returns a successful response, and throws a `Refusal` for any other. `body` is sent as JSON. */
export async function request(path, options = {}) {
  const { method = "GET", body, signal, accept = "*/*" } = options;
  const headers = { "Keelson-Page-Key": localStorage.getItem(KEY_NAME), Accept: accept };
  const bodyType = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  if (body) headers["Content-Type"] = bodyType;
  const response = await fetch(path, {
    method,
    headers,
    body: JSON.stringify(body),
    signal: signal ?? AbortSignal.timeout(ANSWER_MILLISECONDS),
    cache: "no-store",
    // A proxied server must not be able to send the key to a path of its choice.
    redirect: "error",
  });
  if (response.status === 401) session.dispatchEvent(new Event("ended"));
  if (!response.ok) throw await refusalIn(response);
  return response;
}

/** Returns the answer's JSON. Unlike a stream it has a time limit, also where it has a `signal`. */
export async function requestJSON(path, { signal, ...options }) {
  const limited = signal && AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MILLISECONDS)]);
  return (await request(path, { ...options, signal: limited })).json();
}

/** Opens a WebSocket. Browsers cannot set its headers, so the key is sent as a subprotocol. */
export function openSocket(path, protocol) {
  const key = `${KEY_NAME}.${localStorage.getItem(KEY_NAME)}`;
  return new WebSocket(`wss://${location.host}${path}`, [protocol, key]);
}

async function refusalIn(response) {
  const text = await response.text();
  try {
    const { message, error } = JSON.parse(text);
    return new Refusal(response.status, message ?? error ?? text);
  } catch {
    return new Refusal(response.status, text);
  }
}

/** Yields the lines of a response as they come, each cut to `lengthMax` characters. */
export async function* linesOf(response, lengthMax = Infinity) {
  if (!response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let sliceStart = performance.now();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split("\n");
    rest = lines.pop().slice(0, lengthMax);
    for (const line of lines) {
      yield line.slice(0, lengthMax);
      // A hidden tab draws nothing, and its timers are slowed down to seconds.
      if (document.hidden || performance.now() - sliceStart < SLICE_MILLISECONDS) continue;
      await pause(0);
      sliceStart = performance.now();
    }
  }
  if (rest) yield rest;
}

export function pause(milliseconds) {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
