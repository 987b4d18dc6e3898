// Announces state changes to screen readers, with a minimum interval of five seconds.

import { h } from "./dom.js";
import { live } from "./live.js";

const minIntervalMS = 5000,
  maxMessages = 4;
const settleDelayMS = 1500; // wait this long, so that a stop followed by a start is announced as a move

export function announcer() {
  const politeRegion = h("div", { role: "status" }),
    alertRegion = h("div", { role: "alert" });
  let announced = live.snapshot,
    lastAnnouncedAt = 0;
  /** @type {Timer} */
  let timer;
  const announce = () => {
    const updates = describeChanges(announced, live.snapshot);
    announced = live.snapshot;
    timer = undefined;
    if (updates.length === 0) return;
    lastAnnouncedAt = Date.now();
    for (const region of [politeRegion, alertRegion]) {
      const texts = updates.filter((n) => n.urgent === (region === alertRegion)).map((n) => n.text);
      region.textContent = [
        ...texts.slice(0, maxMessages),
        texts.length > maxMessages && `${texts.length - maxMessages} more changes`,
      ]
        .filter(Boolean)
        .join(". ");
    }
  };
  live.on(
    "snapshot",
    () => (timer ??= setTimeout(announce, Math.max(settleDelayMS, lastAnnouncedAt + minIntervalMS - Date.now()))),
  );
  return h("div", { class: "visually-hidden" }, politeRegion, alertRegion);
}

const activeStates = ["started", "promoted", "unpromoted", "partial"];
/** @param {Cells} [cells] */
const activeNodes = (cells = {}) => Object.keys(cells).filter((node) => activeStates.includes(cells[node].state));

/** @param {Snapshot} old @param {Snapshot} current */
function describeChanges(old, current) {
  /** @type {{text: string, urgent: boolean}[]} */
  const list = [];
  /** @param {string} text @param {boolean} [urgent] */
  const add = (text, urgent = false) => list.push({ text, urgent });
  for (const n of current.status.nodes) {
    const before = old.status.nodes.find((o) => o.name === n.name);
    if (before && before.state !== n.state) add(`${n.name} is ${n.state.toLowerCase()}`, !n.online);
  }
  for (const { id } of current.status.resources) {
    const cells = current.grid[id] ?? {};
    const before = activeNodes(old.grid[id]),
      after = activeNodes(cells),
      stoppedOn = before.filter((n) => !after.includes(n)),
      startedOn = after.filter((n) => !before.includes(n));
    const failed = Object.keys(cells).filter(
      (n) => cells[n].state === "failed" && old.grid[id]?.[n]?.state !== "failed",
    );
    if (failed.length > 0) add(`${id} failed on ${failed.join(", ")}`, true);
    else if (stoppedOn.length > 0 && startedOn.length > 0)
      add(`${id} moved from ${stoppedOn.join(", ")} to ${startedOn.join(", ")}`);
    else if (startedOn.length > 0) add(`${id} started on ${startedOn.join(", ")}`);
    else if (stoppedOn.length > 0) add(`${id} stopped on ${stoppedOn.join(", ")}`);
  }
  return list;
}
