// The progress of a rolling reboot, for its banner and its page.

import { h } from "./dom.js";
import { commandButton } from "./plan.js";

const pageURL = "#/nodes/reboot";

// phases has the label and the tone of each phase of a node.
/** @type {Record<api.RebootNode["phase"], [label: string, tone?: string]>} */
export const phases = {
  pending: ["Waiting"],
  draining: ["Moving resources away", "info"],
  updating: ["Running the update", "info"],
  rebooting: ["Rebooting", "info"],
  recovering: ["Waiting for resources", "info"],
  done: ["Rebooted", "good"],
};

/** @param {api.RollingReboot} [job] */
export const isUnfinished = (job) => job?.state === "running" || job?.state === "halted";

/**
 * currentNode returns the first node that is not done.
 * @param {api.RollingReboot} job
 */
export const currentNode = (job) => job.nodes.find((n) => n.phase !== "done");

/** @param {api.RollingReboot} job */
export const countRebooted = (job) =>
  `${job.nodes.filter((n) => n.phase === "done").length} of ${job.nodes.length} nodes rebooted`;

/**
 * rebootButtons returns the buttons that control an unfinished job.
 * @param {api.RollingReboot} job
 */
export const rebootButtons = (job) => [
  job.state === "halted" &&
    commandButton("Resume", "cluster.reboot_resume", {}, { title: "Resume the rolling reboot", permission: "full" }),
  commandButton("Abort", "cluster.reboot_abort", {}, { title: "Abort the rolling reboot", permission: "full" }),
];

/**
 * rebootBanner returns the banner for an unfinished job, except on the page that shows the job.
 * @param {api.RollingReboot} [job]
 */
export function rebootBanner(job) {
  if (!job || !isUnfinished(job) || location.hash === pageURL) return null;
  const halted = job.state === "halted",
    node = currentNode(job);
  return h(
    "div",
    { class: "banner", "data-severity": halted ? "critical" : "info" },
    h(
      "p",
      {},
      h("b", {}, halted ? "The rolling reboot is halted. " : "A rolling reboot is in progress. "),
      `${countRebooted(job)}. `,
      halted ? job.error : node && `${node.name}: ${phases[node.phase][0].toLowerCase()}.`,
    ),
    h("div", { class: "row" }, h("a", { class: "button", href: pageURL }, "Show progress"), rebootButtons(job)),
  );
}
