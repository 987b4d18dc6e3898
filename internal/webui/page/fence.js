// Fence device status and manual fencing. Fencing cannot be undone, so it has its own confirmation dialog.

import { h, messageOf, relativeTime, setChildren } from "./dom.js";
import { post, statusOf } from "./api.js";
import { live, hasPermission } from "./live.js";
import { dialog, textList } from "./dialog.js";
import { planEffects } from "./plan.js";
import { commandLine } from "./command-lines.js";

/**
 * readinessOf returns the server's verdict on a node. There is none for a guest node, or if ACLs hide the devices.
 * @param {string} node
 * @returns {api.NodeReadiness | undefined}
 */
export const readinessOf = (node) => live.snapshot.dashboard?.fencing.nodes.find((n) => n.name === node);

/**
 * The icon and the label for each state of a node.
 * @type {Record<api.NodeReadiness["state"], [icon: string, label: string]>}
 */
export const readinessLabels = {
  ready: ["started", "Ready"],
  watchdog: ["started", "Watchdog only"],
  untested: ["pending", "Not verified"],
  failing: ["failed", "No working device"],
  unfenceable: ["failed", "No device"],
};

/**
 * readinessItems returns list items that say how a node would be fenced.
 * @param {api.NodeReadiness | undefined} readiness
 * @returns {(HTMLElement | false)[]}
 */
export function readinessItems(readiness) {
  if (!readiness) return [h("li", { class: "muted" }, "No information is available for this node.")];
  const { name, state, reason, devices } = readiness;
  return [
    ...devices.map((device) => deviceItem(device, name)),
    state === "watchdog" && h("li", { class: "good" }, `The watchdog of ${name} resets it.`),
    state === "unfenceable" && h("li", { class: "bad" }, `${name} cannot be fenced: ${reason}.`),
  ];
}

/** @param {api.DeviceReadiness} device @param {string} node @returns {HTMLElement} */
function deviceItem({ id, state, test }, node) {
  if (state === "untested") return h("li", { class: "warn" }, id, ": not yet tested on another node");
  if (state === "ready" && test) {
    if (!test.last_good) return h("li", { class: "good" }, `${id}: running on ${test.node}`);
    return h("li", { class: "good" }, id, ": test passed ", relativeTime(test.last_good), ` on ${test.node}`);
  }
  if (state === "failing" && test)
    return h(
      "li",
      { class: "bad" },
      `${id}: test failed on ${test.node}: ${test.error}`,
      test.last_good > 0 && [". Last passed ", relativeTime(test.last_good)],
    );
  return h("li", { class: "bad" }, `${id}: missing, disabled or unable to fence ${node}`);
}

/**
 * guardedButton returns a button that is enabled only after the user has typed the node's name. The button ignores the
 * Enter key, so that a habitual key press cannot power off a node.
 * @param {string} node
 * @param {string} label
 * @param {string} command
 * @param {() => Params} params
 * @param {(...command: Command) => unknown} run
 */
function guardedButton(node, label, command, params, run) {
  const button = h(
    "button",
    {
      type: "button",
      class: "danger",
      disabled: true,
      "aria-description": "Activate with the mouse or the space bar",
      onkeydown: (e) => e.key === "Enter" && e.preventDefault(),
      onclick: () => run(command, params()),
    },
    label,
  );
  commandLine(command, params()).then((line) => (button.title = line));
  const nameInput = h("input", {
    autocomplete: "off",
    autocapitalize: "none",
    spellcheck: "false",
    oninput: () => updateEnabled(),
  });
  const updateEnabled = () => (button.disabled = live.disconnected || nameInput.value !== node);
  return {
    updateEnabled,
    element: h("div", { class: "confirmation" }, h("label", null, `Type ${node} to confirm`, nameInput), button),
    disable: () => (nameInput.disabled = button.disabled = true),
  };
}

/**
 * fenceDialog opens a dialog to fence a node, or to confirm that the node is already powered off.
 * @param {string} node
 */
export async function fenceDialog(node) {
  if (!hasPermission("full")) return;
  const effects = h("div", { class: "plan-effects" }, "Simulating ..."),
    deviceList = h("ul", null, readinessItems(readinessOf(node))),
    message = h("p", { role: "status", class: "status-message" });
  const leaveOff = h("input", { type: "checkbox" });
  const member = live.snapshot.state.view.members?.some((m) => m.name === node && m.online);

  /** @param {string} command @param {Params} params */
  async function run(command, params) {
    fenceControl.disable();
    confirmControl.disable();
    message.textContent =
      command === "stonith.fence"
        ? `Fencing ${node}. Waiting for confirmation that it is powered off ...`
        : "Confirming ...";
    try {
      const result = await post("do", { command, params });
      const successText =
        command === "stonith.fence"
          ? `${node} was fenced.`
          : `${node} is confirmed as powered off. Its resources will be recovered on other nodes.`;
      setChildren(
        message,
        h("span", { class: result.ok ? "good" : "bad" }, result.ok ? successText : result.lines.join(" ")),
      );
    } catch (error) {
      setChildren(
        message,
        h(
          "span",
          { class: "bad" },
          statusOf(error)
            ? messageOf(error)
            : "The node did not respond. Check the Fencing screen before you try again.",
        ),
      );
    }
    close.textContent = "Close";
    close.focus();
  }

  const fenceControl = guardedButton(
    node,
    `Fence ${node} now`,
    "stonith.fence",
    () => ({ node, ...(leaveOff.checked && { off: true }) }),
    run,
  );
  const confirmControl = guardedButton(
    node,
    "Confirm that it is powered off",
    "stonith.confirm",
    () => ({ node }),
    run,
  );
  const close = h("button", { type: "button", onclick: () => modal.close() }, "Cancel");
  const controls = h(
    "div",
    { class: "stack", hidden: true },
    h("label", { class: "check" }, leaveOff, "Leave the node powered off instead of rebooting it"),
    fenceControl.element,
    h(
      "section",
      { class: "danger-zone" },
      h("h3", null, "Confirm manually that the node is powered off"),
      member
        ? h("p", null, `${node} is currently a cluster member, so it is not powered off.`)
        : [
            h(
              "p",
              null,
              "Check the machine yourself. The cluster does not verify this. ",
              h("strong", null, `If ${node} is still running, two nodes can write to the same data and corrupt it.`),
            ),
            confirmControl.element,
          ],
    ),
  );
  const modal = dialog(
    `Fence ${node}`,
    h(
      "p",
      null,
      `${node} is powered off immediately, without a clean shutdown. Its resources are recovered on other nodes after fencing succeeds.`,
    ),
    h("h3", null, member ? "Expected effects" : "Actions waiting for fencing"),
    effects,
    h("h3", null, "Fence devices"),
    deviceList,
    controls,
    h("div", { class: "row" }, close, message),
  );
  modal.classList.add("plan");
  const updateButtons = () => [fenceControl, confirmControl].forEach((b) => b.updateEnabled());
  const unsubscribers = [live.on("disconnected", updateButtons), live.on("reconnected", updateButtons)];
  modal.addEventListener("close", () => unsubscribers.forEach((unsubscribe) => unsubscribe()));
  const plan = post("whatif", { lost: node }).then(
    (plan) => setChildren(effects, member ? planEffects(plan) : textList(plan.already_pending) || "None"),
    (error) => setChildren(effects, h("p", { class: "bad" }, error.message)),
  );
  // Show the buttons last, so that they do not move under the pointer, but do not wait indefinitely for the simulation.
  await Promise.race([plan, new Promise((resolve) => setTimeout(resolve, 5000))]);
  controls.hidden = false;
}
