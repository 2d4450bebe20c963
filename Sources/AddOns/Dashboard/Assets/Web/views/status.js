// Shows the result of keelson status: the findings with their fixes, and the state of each host.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { bytes } from "../model/numbers.js";
import { badge, figures, heading, notice, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

const TONES = { critical: "bad", warning: "wait", info: "idle", OK: "good", Unknown: "idle" };

export const statusView = {
  id: "status",
  title: "Status",
  icon: "M2.5 10h3.5l2-5 4 10 2-5h3.5",
  draw() {
    const source = reading("/page/api/status", { seconds: 5 });
    return [
      heading("Status", "The result of keelson status on the API server's host."),
      placeholder(source) ?? content(source.value),
    ];
  },
};

function content({ needsAction, findings, hosts, store, backup }) {
  const problems = findings.filter(({ severity }) => severity !== "info").length;
  return [
    figures(
      ["Problems", problems, needsAction && "bad"],
      ["Hosts", hosts.length],
      ["Leader", store.leader ?? "None", !store.leader && "bad"],
      ["Tolerance", store.failureTolerance]),
    findings.length > 0
      ? table(["Finding", "Message", "Fix"], findings.map(findingRow))
      : notice("No problems found", "All checks passed."),
    table(
      ["Host", "Status", "Roles", "Version", "Disk free"],
      hosts.filter(({ name, status }) => passesFilter(name, status)).map(hostRow)),
    h("p.footnote", {}, `Store: ${store.summary}. Backup: ${backup.summary}.`),
  ];
}

function findingRow({ id, severity, message, fix }) {
  return [
    badge({ tone: TONES[severity], word: id }),
    h("p.sentence.wrapped", {}, message),
    h("div", {}, fix.split("\n").map((step) => h("p.muted.sentence.wrapped", {}, step))),
  ];
}

function hostRow({ name, status, roles, version, report }) {
  const free = report?.disks.map(({ availableBytes }) => availableBytes);
  return [
    h("b", {}, name),
    badge({ tone: TONES[status] ?? "bad", word: status }),
    roles,
    version ?? "–",
    free ? bytes(Math.min(...free)) : "–",
  ];
}
