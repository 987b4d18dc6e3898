// Command previews. Every change is shown as a plan before the user applies it or adds it to the batch.

import { durationField } from "./duration.js";
import { h, setChildren } from "./dom.js";
import { post } from "./api.js";
import { live, hasPermission } from "./live.js";
import { dialog } from "./dialog.js";
import { choiceDialog } from "./components.js";
import { commandLine } from "./cmdline.js";
import { addToBatch, dependentPlan } from "./batch.js";
import { callout, planCommands, planDiff, planEffects } from "./effects.js";

export { planEffects };

document.head.append(h("link", { rel: "stylesheet", href: "plan.css" }));

const maxRollbackMinutes = 7 * 24 * 60;

// applyOptions returns the fields for the reason and the automatic rollback. Its read() returns them as fields of "do".
function applyOptions(initialReason) {
  const reason = h("input", { name: "reason", value: initialReason, autocomplete: "off", maxlength: "500", placeholder: "Optional" });
  const minutes = h("input", {
    type: "number",
    name: "minutes",
    value: 5,
    min: 1,
    max: maxRollbackMinutes,
    required: true,
    disabled: true,
    "aria-label": "Minutes until the rollback",
  });
  const enabled = h("input", { type: "checkbox", name: "rollback", onchange: () => (minutes.disabled = !enabled.checked) });
  const rollback = h(
    "div",
    { class: "row rollback" },
    h("label", { class: "check" }, enabled, "Roll back unless confirmed within"),
    minutes,
    "minutes",
  );
  return {
    element: h("div", { class: "stack" }, h("label", { class: "reason" }, "Reason (recorded in the history)", reason), rollback),
    rollback,
    read: () => ({ reason: reason.value.trim(), confirm_within: enabled.checked ? minutes.valueAsNumber * 60 : undefined }),
  };
}

// PlanDialog requests the plan of one command, shows it, and runs the command when the user applies it.
class PlanDialog {
  constructor(request, { title, onBatchApplied }) {
    Object.assign(this, { request, onBatchApplied });
    this.message = h("p", { role: "status", class: "status-message muted" });
    this.body = h("div", { class: "plan-effects" });
    this.options = applyOptions(request.reason);
    this.options.element.hidden = true;
    this.apply = h("button", { class: "primary", disabled: true }, "Apply");
    this.add = h("button", { type: "button", hidden: true, onclick: () => this.addToBatch() }, "Add to batch");
    this.cancel = h("button", { type: "button", onclick: () => this.dialog.close() }, "Cancel");
    const onsubmit = (e) => {
      e.preventDefault();
      this.run();
    };
    this.dialog = dialog(
      title,
      this.message,
      this.body,
      h("form", { onsubmit }, this.options.element, h("div", { class: "row" }, this.apply, this.add, this.cancel)),
    );
    this.dialog.classList.add("plan");
    this.dialog.querySelector(".reason").after(durationField(request, () => this.loadPlan()));
    const unsubscribers = [
      live.on("disconnected", () => this.updateButtons()),
      live.on("reconnected", () => this.loadPlan()),
    ];
    this.closed = new Promise((resolve) =>
      this.dialog.addEventListener("close", () => {
        unsubscribers.forEach((unsubscribe) => unsubscribe());
        resolve(this.outcome ?? false);
      }),
    );
    this.loadPlan();
  }

  updateButtons() {
    this.add.disabled = !this.plan || this.busy || live.disconnected;
    this.apply.disabled = this.add.disabled || this.needsBatch;
  }

  // showAlert shows errors above the plan, in place of earlier ones.
  showAlert(texts) {
    this.message.textContent = "";
    this.alert?.remove();
    this.body.prepend((this.alert = callout("bad", texts, { role: "alert" })));
    this.dialog.scrollTo(0, 0);
  }

  // loadPlan requests and shows the plan. old is the previous plan, if the configuration has changed since it was
  // shown.
  async loadPlan(old) {
    if (this.busy || this.outcome !== undefined) return;
    const requestID = (this.latestRequest = (this.latestRequest ?? 0) + 1);
    this.plan = null;
    this.updateButtons();
    this.message.textContent = "Simulating ...";
    try {
      const own = await post("plan", this.request),
        dependent = !this.onBatchApplied && (await dependentPlan(this.request, own));
      if (requestID !== this.latestRequest) return;
      this.needsBatch = Boolean(dependent);
      this.showPlan(dependent || own, old);
    } catch (error) {
      if (requestID !== this.latestRequest) return;
      setChildren(this.body);
      this.showAlert([`Cannot compute the plan: ${error.message} Nothing was changed.`]);
    }
  }

  showPlan(plan, old) {
    const rejected = plan.errors?.length > 0;
    setChildren(
      this.body,
      rejected ? this.renderErrors(plan.errors) : [h("h3", null, "Expected effects"), planEffects(plan, old)],
      plan.warnings?.length > 0 && [h("h3", null, "Warnings"), callout("warn", plan.warnings)],
      planCommands(plan),
      !rejected && planDiff(plan),
    );
    let text = "Nothing is changed until you apply it.";
    if (rejected) text = "The command would fail. Nothing was changed.";
    else if (old)
      text = "The configuration has changed since the preview, so nothing was applied. Review the updated plan, in which the differences are marked.";
    else if (this.needsBatch) text = "This edit depends on the batch, and cannot be applied alone. The plan includes the batch.";
    this.message.textContent = text;
    this.message.classList.toggle("warn", Boolean(old));
    this.message.classList.toggle("muted", !old);
    this.options.element.hidden = this.apply.hidden = rejected || this.needsBatch;
    this.options.rollback.hidden = !plan.can_roll_back;
    this.add.hidden = rejected || Boolean(this.onBatchApplied) || !(plan.batchable || plan.commands);
    this.add.classList.toggle("primary", this.needsBatch);
    this.plan = rejected ? null : plan;
    this.updateButtons();
  }

  // renderErrors lists the command's errors. If all can be overridden, it offers to compute a new plan with force
  // options. A batch is never forced as a whole.
  renderErrors(errors) {
    const options = [...new Set(errors.map((e) => e.force))];
    const override = () => {
      this.request.force = [...(this.request.force ?? []), ...options];
      this.dialog.querySelector("h2").focus(); // the focused button is about to be removed
      this.loadPlan();
    };
    return [
      callout(
        "bad",
        errors.map((e) => e.text),
      ),
      options.every(Boolean) &&
        this.request.command !== "batch" &&
        h(
          "div",
          { class: "danger-zone" },
          h("p", null, "This check protects the cluster. You can override it, and review the plan before you apply the change."),
          h("button", { type: "button", class: "danger", onclick: override }, options.includes("--force") ? "Override and preview" : "Skip unreachable nodes and preview"),
        ),
    ];
  }

  async addToBatch() {
    if (this.options.read().confirm_within !== undefined)
      return this.showAlert(["A rollback applies to the whole batch. Clear the option here, and select it when you apply the batch."]);
    this.busy = true;
    this.updateButtons();
    const request = { ...this.request, reason: this.options.read().reason };
    const errors = await addToBatch(request).catch((error) => [{ text: error.message }]);
    this.busy = false;
    this.updateButtons();
    if (errors.length > 0) return this.showAlert(["The edit was not added, because the batch would fail:", ...errors.map((e) => e.text)]);
    this.outcome = "batched";
    this.dialog.close();
  }

  async run() {
    if (this.apply.disabled) return;
    this.busy = true;
    this.updateButtons();
    this.message.textContent = "Applying ...";
    const eventWatch = watchForEvent(this.plan.line);
    try {
      this.finish(await post("do", { ...this.request, ...this.options.read(), version: this.plan.version }), eventWatch);
    } catch (error) {
      eventWatch.stop();
      this.busy = false;
      if (error.status === 409) return this.loadPlan(this.plan);
      // Without a response, it is unknown whether the command ran.
      const unknown = "The node did not respond, but the command may have run. Check the Events screen before you try again.";
      this.showAlert([error.status ? error.message : unknown]);
      this.updateButtons();
    }
  }

  finish(result, eventWatch) {
    this.outcome = result.ok;
    if (result.ok) this.onBatchApplied?.();
    this.message.textContent = result.ok ? "Done." : "The command failed.";
    this.message.className = "status-message " + (result.ok ? "good" : "bad");
    setChildren(this.body, callout(result.ok ? null : "bad", result.lines), planCommands(this.plan));
    this.options.element.hidden = this.apply.hidden = this.add.hidden = true;
    this.cancel.textContent = "Close";
    this.cancel.focus();
    eventWatch.id.then((id) => {
      const link = { href: "#/events/" + encodeURIComponent(id), onclick: () => this.dialog.close() };
      this.body.append(h("p", { class: "recorded" }, "Recorded in the history as ", h("a", link, id.replace(/^(c\d+)\..*/, "$1"))));
    });
    if (result.event) eventWatch.found(result.event);
    this.dialog.addEventListener("close", eventWatch.stop);
  }
}

// watchForEvent waits for the history event of a command line. The event can arrive before or after the response.
function watchForEvent(text) {
  const { promise, resolve } = Promise.withResolvers();
  const unsubscribe = live.on("event", (e) => e.command === text && found(e.id));
  const found = (id) => {
    unsubscribe();
    resolve(id);
  };
  return { id: promise, found, stop: unsubscribe };
}

// previewCommand opens the plan of a command. It resolves to true if the command was applied successfully, to "batched"
// if it was added to the batch, and otherwise to false. Only the review of the batch itself passes onBatchApplied.
export const previewCommand = (command, params, { title = "Plan", reason = "", onBatchApplied } = {}) =>
  new PlanDialog({ command, params, reason }, { title, onBatchApplied }).closed;

// commandButton returns a button that opens the plan of a command, with the command line as its tooltip. It returns
// null if the user lacks the permission.
export function commandButton(label, command, params, { title = label, class: className, permission = "write" } = {}) {
  if (!hasPermission(permission)) return null;
  const text = commandLine(command, params);
  return h(
    "button",
    {
      type: "button",
      class: className,
      title: text,
      "aria-description": text,
      "data-action": true,
      disabled: live.disconnected,
      onclick: () => previewCommand(command, params, { title }),
    },
    label,
  );
}

// moveTargets returns the nodes to which a resource might be moved. The plan shows whether other resources would have
// to move too.
export const moveTargets = (id) =>
  Object.entries(live.snapshot.grid[id] ?? {})
    .filter(([node, cell]) => live.snapshot.dashboard.nodes[node]?.available && ["could", "may-not"].includes(cell.is))
    .map(([node]) => node);

// simulateFailureButton returns a button that shows the expected effects of a node's failure.
export const simulateFailureButton = (node) =>
  h(
    "button",
    {
      type: "button",
      "data-action": true,
      disabled: live.disconnected,
      onclick: async () => {
        const body = h("div", { role: "status" }, "Simulating ...");
        choiceDialog(
          `Simulated failure of ${node}`,
          h("p", { class: "muted" }, "This is a simulation. The cluster is not affected."),
          body,
        );
        try {
          const plan = await post("whatif", { lost: node });
          setChildren(
            body,
            planEffects(plan),
            plan.errors?.map((e) => h("p", { class: "bad" }, e.text)),
          );
        } catch (error) {
          setChildren(body, h("p", { class: "bad" }, error.message));
        }
      },
    },
    `Simulate failure of ${node}`,
  );

// Action buttons are disabled while the node is unreachable.
const updateActionButtons = () =>
  document.querySelectorAll("[data-action]").forEach((b) => (b.disabled = live.disconnected));
live.on("disconnected", updateActionButtons);
live.on("reconnected", updateActionButtons);
