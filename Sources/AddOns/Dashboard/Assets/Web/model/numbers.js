// Reads quantities, and writes amounts and times for people.

const MULTIPLIERS = {
  n: 1e-9, u: 1e-6, m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18,
  Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50, Ei: 2 ** 60,
};
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const TIME_UNITS = [["d", 86400], ["h", 3600], ["m", 60]];
const CLOCK = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

export const grouped = new Intl.NumberFormat("en").format;
export const rounded = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 }).format;

/** Returns the number that a Kubernetes quantity such as `250m` or `1Gi` stands for. */
export function quantity(text = "0") {
  const [suffix] = text.match(/[a-zA-Z]*$/);
  return parseFloat(text) * (MULTIPLIERS[suffix] ?? 1);
}

export function sum(numbers) {
  return numbers.reduce((total, number) => total + number, 0);
}

export function cores(amount) {
  return amount < 1 ? `${Math.round(amount * 1000)}m` : rounded(amount);
}

export function bytes(amount) {
  const power = Math.min(Math.floor(Math.log2(Math.max(amount, 1)) / 10), BYTE_UNITS.length - 1);
  return `${rounded(amount / 1024 ** power)} ${BYTE_UNITS[power]}`;
}

/** Returns a share as a CSS percentage between 0 and 100. */
export function percent(share) {
  return `${100 * Math.min(Math.max(share || 0, 0), 1)}%`;
}

/** Returns `1 pod` or `3 pods`. */
export function counted(count, singular, plural = `${singular}s`) {
  return `${grouped(count)} ${count === 1 ? singular : plural}`;
}

/** Writes a duration in the largest unit of which it has two: `90s`, `5m`, `3d`. */
export function duration(milliseconds) {
  const seconds = Math.max(milliseconds / 1000, 0);
  const [unit, length] = TIME_UNITS.find(([, size]) => seconds >= 2 * size) ?? ["s", 1];
  return `${Math.floor(seconds / length)}${unit}`;
}

/** `time` is in RFC 3339 or in milliseconds, here and for `clock`. */
export function ago(time) {
  return `${duration(Date.now() - new Date(time))} ago`;
}

/** Returns the local time of day, or nothing for a text that is no time. */
export function clock(time) {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : CLOCK.format(date);
}
