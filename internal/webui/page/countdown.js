// Countdowns to a time on the node's clock. They do not depend on the browser's clock.

import { h, must } from "./dom.js";
import { live } from "./live.js";

/**
 * deadline returns the time on the node's clock for a seconds_left field of the current snapshot.
 * @param {number} secondsLeft
 */
export const deadline = (secondsLeft) => live.snapshot.at + secondsLeft * 1000;

/**
 * formatTimeLeft formats seconds as "45 s", "4 min 05 s", "2 h 10 min" or "3 days 4 h".
 * @param {number} seconds
 */
function formatTimeLeft(seconds) {
  /** @param {number} unit @param {number} [limit] */
  const part = (unit, limit = Infinity) => Math.floor(seconds / unit) % limit;
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${part(60)} min ${String(part(1, 60)).padStart(2, "0")} s`;
  if (seconds < 172800) return `${part(3600)} h ${part(60, 60)} min`;
  return `${part(86400)} days ${part(3600, 24)} h`;
}

/** @param {Element} element */
function update(element) {
  const seconds = Math.round(
    (Date.parse(must(element.getAttribute("datetime"))) - live.clockOffsetMS - performance.now()) / 1000,
  );
  const text = seconds > 0 ? `in ${formatTimeLeft(seconds)}` : "now";
  if (element.textContent !== text) element.textContent = text;
}

/**
 * countdown returns an element that reads "in 4 min 05 s" and finally "now". Screen readers do not announce its ticks.
 * @param {number} deadlineMS
 */
export function countdown(deadlineMS) {
  const element = h("time", { class: "countdown", datetime: new Date(deadlineMS).toISOString(), role: "timer" });
  update(element);
  return element;
}

setInterval(() => document.hidden || document.querySelectorAll(".countdown").forEach(update), 500);
