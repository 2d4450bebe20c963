// @ts-check
// Runs a shell in a container, with the WebSocket protocol of `kubectl exec`.

import { openSocket } from "../core/api.js";
import { redraw } from "../core/screen.js";
import { Terminal } from "../model/terminal.js";

const CHANNELS = { input: 0, output: 1, status: 3, size: 4 };
const SCRIPT = "export TERM=vt100; command -v bash >/dev/null && exec bash; exec sh";

export class Shell {
  /** @type {Terminal | null} */
  terminal = null;
  isOpen = false;
  /** The reason why the last session ended. */
  message = "";
  /** @type {WebSocket | null} */
  #socket = null;

  /** @param {AbortSignal} signal */
  constructor(signal) {
    signal.addEventListener("abort", () => this.close());
  }

  /** @param {string} podPath @param {string} container @param {[number, number]} size */
  open(podPath, container, [Width, Height]) {
    const query = new URLSearchParams({ container, stdin: "true", stdout: "true", tty: "true" });
    for (const word of ["sh", "-c", SCRIPT]) query.append("command", word);
    const socket = openSocket(`${podPath}/exec?${query}`, "v4.channel.k8s.io");
    const [terminal, decoder] = [new Terminal(Width, Height), new TextDecoder()];
    this.#socket = socket;
    Object.assign(this, { terminal, isOpen: true, message: "" });
    let reason = "Cannot connect. Check that the container is running.";
    socket.binaryType = "arraybuffer";
    socket.onopen = () => {
      reason = "The connection was closed.";
      this.send(JSON.stringify({ Width, Height }), CHANNELS.size);
    };
    socket.onmessage = ({ data }) => {
      const [channel] = new Uint8Array(data);
      const text = decoder.decode(data.slice(1), { stream: true });
      if (channel !== CHANNELS.status) terminal.write(text);
      else if (text) reason = JSON.parse(text).message ?? "The shell has exited.";
      redraw();
    };
    socket.onclose = () => {
      Object.assign(this, { isOpen: false, message: reason });
      redraw();
    };
  }

  /** @param {string} text @param {number} channel */
  send(text, channel = CHANNELS.input) {
    if (this.#socket?.readyState !== WebSocket.OPEN) return;
    this.#socket.send(new TextEncoder().encode(String.fromCharCode(channel) + text));
  }

  close() {
    this.#socket?.close();
  }
}
