// Shows the store's members: who leads, in which term, and how far each is behind.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { bytes, counted, grouped } from "../model/numbers.js";
import { naturally } from "../model/objects.js";
import { badge, figures, heading, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

/** Members offer no watch of their state. */
const INTERVAL_SECONDS = 0.3;
const TITLES = ["Member", "Role", "Term", "Lag", "Applied", "Size", "Address"];

export const storeView = {
  id: "store",
  title: "Store",
  icon: "M4 5c0-3 12-3 12 0S4 8 4 5v10c0 3 12 3 12 0V5M4 10c0 3 12 3 12 0",
  draw() {
    const source = reading("/page/api/store", { seconds: INTERVAL_SECONDS });
    return [
      heading("Store", "The status reported by each member of the key-value store."),
      placeholder(source) ?? content(source.value.members),
    ];
  },
};

function content(members) {
  const highest = (field) => Math.max(0, ...members.map(({ status }) => status?.[field] ?? 0));
  // A leader that was cut off may still claim an older term.
  const leader = members.find(({ id, status }) => {
    return status?.leader === id && status.term === highest("term");
  });
  const voters = members.filter((member) => !member.isLearner);
  const answering = voters.filter((member) => member.status).length;
  const tone = !leader ? "bad" : answering < voters.length && "wait";
  const rows = members
    .filter(({ name }) => passesFilter(name))
    .sort((left, right) => naturally(left.name, right.name))
    .map((member) => row(member, roleOf(member, leader), highest("committed")));
  const complaints = members.flatMap(complaintsOf).sort(naturally);
  return [
    figures(
      ["Leader", leader?.name ?? "None", !leader && "bad"],
      ["Term", grouped(highest("term"))],
      ["Voting members up", `${answering} of ${voters.length}`, tone],
      ["Revision", grouped(highest("revision"))]),
    table(TITLES, rows),
    complaints.length > 0 && h("div.failure", {}, complaints.map((text) => h("p", {}, text))),
    h("p.footnote", {}, "Lag is the number of committed Raft entries not yet applied."),
  ];
}

function roleOf(member, leader) {
  if (!member.status) return { tone: "bad", word: "Unreachable" };
  if (member === leader) return { tone: "accent", word: "Leader" };
  if (member.status.leader !== leader?.id) return { tone: "wait", word: "No leader" };
  return member.isLearner ? { tone: "idle", word: "Learner" } : { tone: "good", word: "Follower" };
}

function row({ id, name, urls, status }, role, committed) {
  const numbers = status && [
    grouped(status.term),
    counted(Math.max(committed - status.applied, 0), "entry", "entries"),
    grouped(status.applied),
    bytes(status.bytes),
  ];
  return [
    h("b", { title: id }, name || id),
    badge(role),
    ...(numbers ?? ["–", "–", "–", "–"]),
    h("span.muted", {}, urls.join(" ")),
  ];
}

function complaintsOf({ id, name, status, failure }) {
  return (status?.errors ?? [failure]).map((text) => `${name || id}: ${text}`);
}
