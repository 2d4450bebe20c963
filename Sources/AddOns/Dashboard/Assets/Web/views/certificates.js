// Lists the certificates of the API server's host, those that end soonest first.

import { h } from "../core/dom.js";
import { passesFilter } from "../core/route.js";
import { counted, duration } from "../model/numbers.js";
import { badge, figures, heading, meter, nothing, placeholder, table } from "../parts/widgets.js";
import { reading } from "../sources/reading.js";

const DAY_MILLISECONDS = 86_400_000;
/** The server determines the state, with the checks of `keelson status`. */
const HEALTH = {
  valid: { tone: "good", word: "Valid" },
  expiring: { tone: "bad", word: "Expires soon" },
  expired: { tone: "bad", word: "Expired" },
  notYetValid: { tone: "bad", word: "Not yet valid" },
  unreadable: { tone: "bad", word: "Unreadable" },
};

export const certificatesView = {
  id: "certificates",
  title: "Certificates",
  icon: "M10 2.5l6 2v5c0 4-2.5 6.5-6 8-3.5-1.5-6-4-6-8v-5zM7.5 10l2 2 3-4",
  draw() {
    const source = reading("/page/api/certificates", { seconds: 10 });
    const host = source.value?.host ?? "this API server";
    return [
      heading("Certificates", `The cluster certificates on ${host}.`),
      placeholder(source) ?? content(source.value.certificates.map(judged)),
    ];
  },
};

function judged(certificate) {
  const [start, end] = [certificate.notBefore, certificate.notAfter].map(Date.parse);
  const left = certificate.failure ? 0 : end - Date.now();
  const share = left / (end - start);
  return { ...certificate, left, share, health: HEALTH[certificate.state ?? "unreadable"] };
}

function content(certificates) {
  const days = ({ left }) => Math.floor(left / DAY_MILLISECONDS);
  const shown = certificates
    .filter(({ name, subject, health }) => passesFilter(name, subject, health.word))
    .sort((first, second) => days(first) - days(second));
  if (shown.length === 0) return nothing("certificates");
  const authorities = shown.filter(({ isSelfSigned }) => isSelfSigned);
  const leaves = shown.filter(({ isSelfSigned }) => !isSelfSigned);
  const troubled = shown.filter(({ health }) => health.tone === "bad").length;
  const list = (title, rows) => {
    return rows.length > 0
      && table([title, "Subject", "Time left", "Expires", "State"], rows.map(row));
  };
  return [
    figures(
      ["Next expiry", timeLeft(Math.min(...shown.map(({ left }) => left)))],
      ["Need attention", troubled, troubled > 0 && "bad"],
      ["CAs", new Set(authorities.map(({ subject, notAfter }) => subject + notAfter)).size],
      ["Certificates", leaves.length]),
    list("CA", authorities),
    list("Certificate", leaves),
  ];
}

function row({ name, subject, failure, notAfter, left, share, health }) {
  return [
    h("b", {}, name),
    h("span.muted", {}, subject ?? failure),
    h("span.remaining", {}, meter(share, health.tone), timeLeft(left)),
    h("span", { title: notAfter }, notAfter?.split("T")[0] ?? "–"),
    badge(health),
  ];
}

function timeLeft(milliseconds) {
  const days = Math.floor(milliseconds / DAY_MILLISECONDS);
  return days >= 2 ? counted(days, "day") : duration(milliseconds);
}
