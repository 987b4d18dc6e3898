// Command previews. Every change is shown as a plan before the user applies it or adds it to the batch.

import { durationField } from "./duration.js";
import { find, h, hasItems, messageOf, must, setChildren } from "./dom.js";
import { commandError, post, refusalText, statusOf } from "./api.js";
import { live, hasPermission } from "./live.js";
import { dialog } from "./dialog.js";
import { choiceDialog } from "./components.js";
import { commandLine } from "./command-lines.js";
import { addToBatch, dependentPlan } from "./batch.js";
import { callout, planCommands, planDiff, planEffects } from "./effects.js";

export { planEffects };

document.head.append(h("link", { rel: "stylesheet", href: "plan.css" }));

const maxRollbackMinutes = 7 * 24 * 60;

/**
 * applyOptions returns the fields for the reason and the automatic rollback. Its read() returns them as fields of "do".
 * @param {string} [initialReason]
 */
function applyOptions(initialReason) {
  const reason = h("input", {
    name: "reason",
    value: initialReason,
    autocomplete: "off",
    maxlength: "500",
    placeholder: "Optional",
  });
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
  const enabled = h("input", {
    type: "checkbox",
    name: "rollback",
    onchange: () => (minutes.disabled = !enabled.checked),
  });
  const rollback = h(
    "div",
    { class: "row rollback" },
    h("label", { class: "check" }, enabled, "Roll back unless confirmed within"),
    minutes,
    "minutes",
  );
  return {
    element: h(
      "div",
      { class: "stack" },
      h("label", { class: "reason" }, "Reason (recorded in the history)", reason),
      rollback,
    ),
    rollback,
    read: () => ({
      reason: reason.value.trim(),
      confirm_within: enabled.checked ? minutes.valueAsNumber * 60 : undefined,
    }),
  };
}

// PlanDialog requests the plan of one command, shows it, and runs the command when the user applies it.
class PlanDialog {
  /** @type {api.Plan | null} the plan that can be applied */
  plan = null;
  /** @type {Outcome | undefined} */
  outcome;
  /** @type {HTMLElement | undefined} */
  alert;
  busy = false;
  needsBatch = false;
  latestRequest = 0;

  /** @param {api.CommandRequest} request @param {{title: string, onBatchApplied?: () => void}} options */
  constructor(request, { title, onBatchApplied }) {
    this.request = request;
    this.onBatchApplied = onBatchApplied;
    this.message = h("p", { role: "status", class: "status-message muted" });
    this.body = h("div", { class: "plan-effects" });
    this.options = applyOptions(request.reason);
    this.options.element.hidden = true;
    this.consent = fencingConsent(request);
    this.apply = h("button", { class: this.consent ? "danger" : "primary", disabled: true }, "Apply");
    this.add = h("button", { type: "button", hidden: true, onclick: () => this.addToBatch() }, "Add to batch");
    this.cancel = h("button", { type: "button", onclick: () => this.dialog.close() }, "Cancel");
    /** @param {Event} e */
    const onsubmit = (e) => {
      e.preventDefault();
      this.run();
    };
    this.dialog = dialog(
      title,
      this.message,
      this.body,
      h("form", { onsubmit }, this.options.element, this.consent, h("div", { class: "row" }, this.apply, this.add, this.cancel)),
    );
    this.dialog.classList.add("plan");
    find(this.dialog, ".reason").after(durationField(request, () => this.loadPlan()));
    const unsubscribers = [
      live.on("disconnected", () => this.updateButtons()),
      live.on("reconnected", () => this.loadPlan()),
    ];
    /** @type {Promise<Outcome>} */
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

  /**
   * showAlert shows errors above the plan, in place of earlier ones.
   * @param {string[]} texts
   */
  showAlert(texts) {
    this.message.textContent = "";
    this.alert?.remove();
    this.alert = callout("bad", texts, { role: "alert" }) || undefined;
    if (this.alert) this.body.prepend(this.alert);
    this.dialog.scrollTo(0, 0);
  }

  /**
   * loadPlan requests and shows the plan. old is the previous plan, if the configuration has changed since it was
   * shown.
   * @param {api.Plan} [old]
   */
  async loadPlan(old) {
    if (this.busy || this.outcome !== undefined) return;
    const requestID = ++this.latestRequest;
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
      this.showAlert([`Cannot compute the plan: ${messageOf(error)} Nothing was changed.`]);
    }
  }

  /** @param {api.Plan} plan @param {api.Plan} [old] */
  showPlan(plan, old) {
    const rejected = hasItems(plan.errors);
    setChildren(
      this.body,
      rejected ? this.renderErrors(must(plan.errors)) : [h("h3", null, "Expected effects"), planEffects(plan, old)],
      hasItems(plan.warnings) && [h("h3", null, "Warnings"), callout("warn", plan.warnings)],
      planCommands(plan),
      !rejected && planDiff(plan),
    );
    let text = "Nothing is changed until you apply it.";
    if (rejected) text = "The command would fail. Nothing was changed.";
    else if (old)
      text =
        "The configuration has changed since the preview, so nothing was applied. Review the updated plan, in which the differences are marked.";
    else if (this.needsBatch)
      text = "This edit depends on the batch, and cannot be applied alone. The plan includes the batch.";
    this.message.textContent = text;
    this.message.classList.toggle("warn", Boolean(old));
    this.message.classList.toggle("muted", !old);
    this.options.element.hidden = this.apply.hidden = rejected || this.needsBatch;
    if (this.consent) this.consent.hidden = this.apply.hidden;
    this.options.rollback.hidden = !plan.can_roll_back;
    this.add.hidden = rejected || Boolean(this.onBatchApplied) || !(plan.batchable || plan.commands);
    this.add.classList.toggle("primary", this.needsBatch);
    this.plan = rejected ? null : plan;
    this.updateButtons();
  }

  /**
   * renderErrors lists the command's errors. If all can be overridden, it offers to compute a new plan with force
   * options. A batch is never forced as a whole.
   * @param {api.Refusal[]} errors
   */
  renderErrors(errors) {
    const options = /** @type {NonNullable<api.CommandRequest["force"]>} */ ([...new Set(errors.map((e) => e.force))]);
    const override = () => {
      this.request.force = [...(this.request.force ?? []), ...options];
      find(this.dialog, "h2").focus(); // the focused button is about to be removed
      this.loadPlan();
    };
    return [
      callout("bad", errors.map(refusalText)),
      options.every(Boolean) &&
        this.request.command !== "batch" &&
        h(
          "div",
          { class: "danger-zone" },
          h(
            "p",
            null,
            "This check protects the cluster. You can override it, and review the plan before you apply the change.",
          ),
          h(
            "button",
            { type: "button", class: "danger", onclick: override },
            options.includes("--force") ? "Override and preview" : "Skip unreachable nodes and preview",
          ),
        ),
    ];
  }

  async addToBatch() {
    if (this.options.read().confirm_within !== undefined)
      return this.showAlert([
        "A rollback applies to the whole batch. Clear the option here, and select it when you apply the batch.",
      ]);
    this.busy = true;
    this.updateButtons();
    const request = { ...this.request, reason: this.options.read().reason };
    const errors = await addToBatch(request).catch((error) => [{ text: error.message }]);
    this.busy = false;
    this.updateButtons();
    if (errors.length > 0)
      return this.showAlert(["The edit was not added, because the batch would fail:", ...errors.map(refusalText)]);
    this.outcome = "batched";
    this.dialog.close();
  }

  async run() {
    const { plan } = this;
    if (!plan || this.apply.disabled) return;
    this.busy = true;
    this.updateButtons();
    this.message.textContent = "Applying ...";
    const eventWatch = watchForEvent(plan.line);
    try {
      const result = await post("do", { ...this.request, ...this.options.read(), version: plan.version });
      this.finish(plan, result, eventWatch);
    } catch (error) {
      eventWatch.stop();
      this.busy = false;
      if (statusOf(error) === 409) return this.loadPlan(plan);
      // Without a response, it is unknown whether the command ran.
      const unknown =
        "The node did not respond, but the command may have run. Check the Events screen before you try again.";
      this.showAlert([statusOf(error) ? messageOf(error) : unknown]);
      this.updateButtons();
    }
  }

  /** @param {api.Plan} plan @param {api.CommandResult} result @param {ReturnType<typeof watchForEvent>} eventWatch */
  finish(plan, result, eventWatch) {
    this.outcome = result.ok;
    if (result.ok) this.onBatchApplied?.();
    this.message.textContent = result.ok ? "Done." : "The command failed.";
    this.message.className = "status-message " + (result.ok ? "good" : "bad");
    const output = result.ok ? callout(null, result.lines) : callout("bad", commandError(result).refusals.map(refusalText));
    setChildren(this.body, output, planCommands(plan));
    this.options.element.hidden = this.apply.hidden = this.add.hidden = true;
    this.consent?.remove();
    this.cancel.textContent = "Close";
    this.cancel.focus();
    eventWatch.id.then((id) => {
      const link = { href: "#/events/" + encodeURIComponent(id), onclick: () => this.dialog.close() };
      this.body.append(
        h("p", { class: "recorded" }, "Recorded in the history as ", h("a", link, id.replace(/^(c\d+)\..*/, "$1"))),
      );
    });
    if (result.ok)
      eventWatch.fault.then((text) => {
        this.message.textContent = `Done. But afterwards, ${text}`;
        this.message.className = "status-message bad";
      });
    this.dialog.addEventListener("close", eventWatch.stop);
  }
}

/**
 * fencingConsent returns the box that must be checked before a drill that fences nodes, or null for any other request.
 * @param {api.CommandRequest} request
 */
function fencingConsent({ command, params }) {
  if (command !== "cluster.drill_start" || !/fence|cut/.test(String(params?.scenarios))) return null;
  const { node } = live.snapshot.state;
  return h(
    "label",
    { class: "check danger-zone" },
    h("input", { type: "checkbox", required: true }),
    `Fence nodes, which lose the data that they have not written. If ${node} is fenced, I have to log in again. ` +
      "The drill continues meanwhile.",
  );
}

/**
 * watchForEvent waits for the history event of a command line, and for the first fault after that event. Both can
 * arrive before or after the response.
 * @param {string} line
 */
function watchForEvent(line) {
  /** @type {PromiseWithResolvers<string>} */
  const recorded = Promise.withResolvers();
  /** @type {PromiseWithResolvers<string>} */
  const fault = Promise.withResolvers();
  let isRecorded = false;
  const stop = live.on("event", (event) => {
    if (event.command === line && event.id) {
      isRecorded = true;
      recorded.resolve(event.id);
    } else if (isRecorded && isFault(event)) fault.resolve(event.text ?? "");
  });
  return { id: recorded.promise, fault: fault.promise, stop };
}

/**
 * isFault reports whether an event is a failed operation other than a probe, or a fencing that nobody requested.
 * @param {StreamEvent} event
 */
const isFault = ({ kind, ok, operation, interval, because }) =>
  kind === "action"
    ? !ok && (operation !== "monitor" || Boolean(interval))
    : Boolean(because && because.kind !== "requested");

/**
 * previewCommand opens the plan of a command. It resolves to true if the command was applied successfully, to "batched"
 * if it was added to the batch, and otherwise to false. Only the review of the batch itself passes onBatchApplied.
 * @param {string} command
 * @param {Params} params
 * @param {{title?: string, reason?: string, onBatchApplied?: () => void}} [options]
 */
export const previewCommand = (command, params, { title = "Plan", reason = "", onBatchApplied } = {}) =>
  new PlanDialog({ command, params, reason }, { title, onBatchApplied }).closed;

/**
 * commandButton returns a button that opens the plan of a command, with the command line as its tooltip. It returns
 * null if the user lacks the permission.
 * @param {string} label
 * @param {string} command
 * @param {Params} params
 * @param {ButtonOptions} [options]
 */
export function commandButton(label, command, params, { title = label, class: className, permission = "write" } = {}) {
  if (!hasPermission(permission)) return null;
  const button = h(
    "button",
    {
      type: "button",
      class: className,
      "data-action": true,
      disabled: live.disconnected,
      onclick: () => previewCommand(command, params, { title }),
    },
    label,
  );
  commandLine(command, params).then((line) => line && (button.title = button.ariaDescription = line));
  return button;
}

/**
 * moveTargets returns the nodes to which a resource might be moved. The plan shows whether other resources would have
 * to move too.
 * @param {string} id
 */
export const moveTargets = (id) =>
  Object.entries(live.snapshot.grid[id] ?? {})
    .filter(
      ([node, cell]) =>
        live.snapshot.dashboard?.nodes[node]?.available && ["allowed", "not-allowed"].includes(cell.state),
    )
    .map(([node]) => node);

/**
 * simulateFailureButton returns a button that shows the expected effects of a node's failure.
 * @param {string} node
 */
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
          setChildren(body, h("p", { class: "bad" }, messageOf(error)));
        }
      },
    },
    `Simulate failure of ${node}`,
  );

// Action buttons are disabled while the node is unreachable.
const updateActionButtons = () =>
  document.querySelectorAll("[data-action]").forEach((b) => b.toggleAttribute("disabled", live.disconnected));
live.on("disconnected", updateActionButtons);
live.on("reconnected", updateActionButtons);
