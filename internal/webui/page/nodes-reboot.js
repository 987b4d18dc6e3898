// The page that starts a rolling reboot and shows its progress.

import { h, setChildren, syncChildren, timestamp } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { renderIfChanged, screenURL } from "./components.js";
import { previewCommand } from "./plan.js";
import { countRebooted, currentNode, isUnfinished, phases, rebootButtons } from "./reboot.js";

// states has the label and the tone of each state of a job.
/** @type {Record<api.RollingReboot["state"], [label: string, tone: string]>} */
const states = {
  running: ["In progress", "info"],
  halted: ["Halted", "bad"],
  done: ["Completed", "good"],
  aborted: ["Aborted", "warn"],
};

/** @param {[label: string, tone?: string]} content */
const badge = ([label, tone]) => h("span", { class: "badge", "data-tone": tone }, label);

/** @param {api.RollingReboot} job @param {api.RebootNode} node */
function nodeBadge(job, node) {
  if (job.state === "running" || node.phase === "done") return badge(phases[node.phase]);
  const [label, tone] = states[job.state];
  if (node.phase !== "pending") return badge([`${label}: ${phases[node.phase][0].toLowerCase()}`, tone]);
  return badge(job.state === "aborted" ? ["Not rebooted"] : phases.pending);
}

/** @param {api.RollingReboot} job */
const progressView = (job) => [
  h(
    "div",
    { class: "head" },
    h("h2", {}, isUnfinished(job) ? "Rolling reboot " : "Last rolling reboot ", badge(states[job.state])),
    isUnfinished(job) && h("div", { class: "row" }, rebootButtons(job)),
  ),
  h(
    "p",
    { class: "muted" },
    [`${countRebooted(job)}. Started at `, timestamp(job.started), `, run by ${job.user}. `],
    ["Last step at ", timestamp(job.updated), "."],
  ),
  job.error && h("p", { class: "callout", "data-tone": "bad" }, job.error),
  h(
    "ol",
    { class: "list", "aria-label": "Nodes in the order of their reboots" },
    job.nodes.map((node) =>
      h(
        "li",
        { class: "row spread", "aria-current": isUnfinished(job) && node === currentNode(job) ? "step" : null },
        h("a", { href: screenURL("node", node.name) }, node.name),
        nodeBadge(job, node),
      ),
    ),
  ),
];

// startForm returns the form that starts a job, and the element for its checkboxes.
function startForm() {
  const choices = h("div", { class: "kinds" }),
    message = h("p", { class: "bad status-message", role: "alert" });
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    const selected = new FormData(form).getAll("node");
    setChildren(message, selected.length === 0 && "Select at least one node.");
    if (selected.length === 0) return; // the API would reboot all nodes
    // Without a list, the cluster chooses the order.
    const params = selected.length === choices.children.length ? {} : { nodes: selected };
    previewCommand("cluster.reboot_start", params, { title: "Start a rolling reboot" });
  };
  const form = h(
    "form",
    { class: "card stack", onsubmit: submit },
    h("h2", {}, "Start a rolling reboot"),
    h(
      "p",
      { class: "muted" },
      "The cluster moves the resources off one node, reboots it, waits until the resources are healthy, and continues " +
        "with the next node. It halts at the first failure. You can close this page in the meantime.",
    ),
    h("fieldset", {}, h("legend", { class: "visually-hidden" }, "Nodes to reboot"), choices),
    message,
    h(
      "div",
      { class: "row" },
      h("button", { class: "primary", "data-action": true, disabled: live.disconnected }, "Preview the reboot"),
    ),
  );
  return { form, choices };
}

/** @param {HTMLElement} root */
export function show(root) {
  const progress = h("section", { class: "card stack" }),
    status = h("p", { class: "visually-hidden", role: "status" }),
    idle = h("p", { class: "card" }, "No rolling reboot is in progress. Starting one requires the full permission."),
    { form, choices } = startForm();
  const draw = () => {
    const job = live.snapshot.rolling_reboot;
    renderIfChanged(progress, [job], () => {
      setChildren(progress, job && progressView(job));
      setChildren(status, job && `${states[job.state][0]}. ${countRebooted(job)}.`);
    });
    syncChildren(
      choices,
      live.snapshot.state.view.members ?? [],
      (member) => member.name,
      ({ name }) => h("label", {}, h("input", { type: "checkbox", name: "node", value: name, checked: true }), name),
    );
    progress.hidden = !job;
    form.hidden = isUnfinished(job) || !hasPermission("full");
    idle.hidden = isUnfinished(job) || hasPermission("full");
  };
  draw();
  setChildren(root, progress, form, idle, status);
  return live.on("snapshot", draw);
}
