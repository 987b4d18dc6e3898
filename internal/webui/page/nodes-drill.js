// The page that starts a drill and shows its progress and results.

import { h, setChildren, timestamp } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { renderIfChanged } from "./components.js";
import { formButton } from "./form.js";
import { commandButton } from "./plan.js";

/** @type {Record<api.Drill["state"], [label: string, tone: string]>} */
const states = {
  running: ["In progress", "info"],
  passed: ["Passed", "good"],
  failed: ["Failed", "bad"],
  aborted: ["Aborted", "warn"],
};

/** @type {Record<api.DrillStep["phase"], [label: string, tone?: string]>} */
const phases = {
  pending: ["Waiting"],
  armed: ["Injecting the fault", "info"],
  injected: ["Recovering", "info"],
  recovered: ["Probing", "info"],
  restoring: ["Returning to normal", "info"],
  passed: ["Passed", "good"],
  failed: ["Failed", "bad"],
  skipped: ["Skipped"],
};

const fields = ["scenarios", "nodes", "resource", "probe", "timeout", "manual_rejoin"];

/** @param {[label: string, tone?: string]} content */
const badge = ([label, tone]) => h("span", { class: "badge", "data-tone": tone }, label);

/** @param {api.DrillStep} step */
function describeOutages(step) {
  if (!step.fault || !["passed", "failed", "skipped"].includes(step.phase)) return "";
  if (!step.observer) return "Outage not measured";
  const durations = (step.outages ?? []).map(
    (o) => `${o.ongoing ? "more than " : ""}${(o.duration_ms / 1000).toFixed(2)} s`,
  );
  return durations.length > 0 ? `Outage: ${durations.join(", ")}` : "No outage";
}

/** @param {api.DrillStep} step */
const stepView = (step) =>
  h(
    "li",
    { class: "row spread" },
    h("span", {}, `${step.scenario} on ${step.node}`),
    h("span", { class: "row" }, h("span", { class: "muted" }, describeOutages(step)), badge(phases[step.phase])),
  );

/** @param {api.Drill} drill */
const drillView = (drill) => [
  h(
    "div",
    { class: "head" },
    h("h2", {}, drill.state === "running" ? "Drill " : "Last drill ", badge(states[drill.state])),
    drill.state === "running"
      ? commandButton("Abort", "cluster.drill_abort", {}, { title: "Abort the drill", permission: "full" })
      : h("a", { class: "button", href: "/api/gpcs/v1/drill-report", download: "drill.html" }, "Download the report"),
  ),
  h("p", { class: "muted" }, "Started at ", timestamp(drill.started), ` by ${drill.user}.`),
  drill.surprise && h("p", { class: "callout", "data-tone": "bad" }, `Surprise: ${drill.surprise}.`),
  drill.unrestored &&
    h(
      "p",
      { class: "callout", "data-tone": "bad" },
      `The cluster is not fully restored: the drill stopped waiting for ${drill.unrestored}.`,
    ),
  h("ol", { class: "list", "aria-label": "Steps of the drill" }, drill.steps.map(stepView)),
];

/** @param {HTMLElement} root */
export function show(root) {
  const progress = h("section", { class: "card stack" }),
    status = h("p", { class: "visually-hidden", role: "status" });
  const startButton = formButton("Start a drill ...", "cluster.drill_start", { permission: "full", fields });
  const start = h(
    "section",
    { class: "card stack" },
    h("h2", {}, "Test failover"),
    h(
      "p",
      { class: "muted" },
      "A drill injects one fault at a time, measures the outage from another node, and stops at the first surprise. " +
        "It interrupts services. You see its plan before it starts.",
    ),
    hasPermission("full")
      ? h("div", { class: "row" }, startButton)
      : h("p", {}, "Starting a drill requires the full permission."),
  );
  const draw = () => {
    const { drill } = live.snapshot;
    renderIfChanged(progress, [drill], () => {
      setChildren(progress, drill && drillView(drill));
      setChildren(status, drill && states[drill.state][0]);
    });
    progress.hidden = !drill;
    start.hidden = drill?.state === "running";
  };
  draw();
  setChildren(root, progress, start, status);
  return live.on("snapshot", draw);
}
