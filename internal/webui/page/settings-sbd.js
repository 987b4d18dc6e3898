// The Settings page for SBD, with which a node fences itself through its watchdog.

import { h } from "./dom.js";
import { hasPermission } from "./live.js";
import { screenURL, valueList } from "./components.js";
import { drawQuery, pairList, restartRow } from "./corosync.js";
import { callout } from "./effects.js";
import { formButton } from "./form.js";
import { commandButton } from "./plan.js";
import { section, table } from "./sections.js";

/**
 * @typedef {object} View
 * @property {boolean} running
 * @property {string[]} online the names of the online members
 * @property {string[]} [fencing] the fencing readiness of each node
 */

/** @param {HTMLElement} root @returns {Promise<() => void>} a function that stops the updates */
export const show = (root) => drawQuery(root, "sbd.get_config", viewOf, sbdCard);

/** @param {Snapshot} snapshot @returns {View} */
const viewOf = ({ state, dashboard }) => ({
  running: state.running,
  online: (state.view.members ?? []).filter((m) => m.online).map((m) => m.name),
  fencing: dashboard?.fencing.nodes.map((n) => n.state),
});

/** @param {SBDNode[]} nodes @param {View} view @returns {HTMLElement} */
function sbdCard(nodes, { running, fencing }) {
  const enabled = nodes.filter((n) => n.enabled),
    [first] = enabled;
  /** @param {SBDNode} n */
  const row = (n) => [
    h("a", { href: screenURL("node", n.node) }, n.node),
    sbdState(n),
    n.watchdog ?? h("span", { class: "muted" }, "Not configured"),
    n.devices?.map((path) => h("div", {}, path)) ?? h("span", { class: "muted" }, "Not configured"),
    null,
  ];
  return section(
    "SBD",
    "With SBD, a node fences itself through its watchdog. Each node needs a watchdog device.",
    [
      configureButton(nodes, enabled),
      first && commandButton("Disable SBD", "sbd.disable_sbd", {}, { class: "danger" }),
    ],
    table("SBD by node", ["Node", "State", "Watchdog", "Shared disks"], nodes.map(row)),
    first?.options && valueList(pairList(first.options)),
    first?.running && fencing?.includes("unfenceable") && nextStep(first),
    restartRow(running, "A change takes effect when the cluster starts, but ends watchdog fencing immediately."),
  );
}

/** @param {SBDNode} node @returns {HTMLElement} */
function sbdState({ error, enabled, running }) {
  const [state, text] = error
    ? ["offline", `Unknown: ${error}`]
    : enabled
      ? running
        ? ["online", "Running"]
        : ["pending", "Enabled, starts with the cluster"]
      : running
        ? ["pending", "Running until the cluster stops"]
        : ["stopped", "Disabled"];
  return h("span", { class: "state", "data-state": state }, text);
}

/**
 * nextStep says how to make the cluster use SBD, which is running but does not fence all nodes yet.
 * @param {SBDNode} node
 * @returns {Child}
 */
function nextStep({ devices, fencing_timeout }) {
  const action = devices
    ? hasPermission("write") &&
      h("a", { class: "button", href: "#/create?kind=fence&agent=stonith:fence_sbd" }, "Create the SBD fence device")
    : commandButton("Use watchdog fencing", "cluster_property.set_properties", {
        cluster_properties: { "stonith-watchdog-timeout": fencing_timeout },
      });
  return callout("warn", ["SBD is running, but the cluster cannot fence all nodes yet.", action].filter(Boolean));
}

/**
 * configureButton returns the button that enables SBD. The command replaces the whole configuration, so the form starts
 * with the current values, and keeps the disks of a node that has its own unless the user changes the shared disks.
 * @param {SBDNode[]} nodes
 * @param {SBDNode[]} enabled the nodes on which SBD is enabled
 * @returns {HTMLElement | null}
 */
function configureButton(nodes, enabled) {
  const [first] = enabled;
  /** @param {"watchdog" | "devices"} key */
  const differing = (key) =>
    Object.fromEntries(enabled.filter((n) => String(n[key]) !== String(first[key])).map((n) => [n.node, n[key]]));
  return formButton(first ? "Edit ..." : "Enable SBD ...", "sbd.enable_sbd", {
    title: first ? "Edit SBD" : "Enable SBD",
    class: !first && "primary",
    fields: [
      "default_watchdog",
      "default_device_list",
      { name: "sbd_options", show: ["SBD_WATCHDOG_TIMEOUT"], whole: true },
      { name: "watchdog_dict", options: nodes.map((n) => ({ name: n.node })), whole: true },
    ],
    values: {
      default_watchdog: first?.watchdog,
      default_device_list: first?.devices,
      sbd_options: first?.options,
      watchdog_dict: differing("watchdog"),
    },
    build(params) {
      const keepsDisks = String(params.default_device_list) === String(first?.devices);
      return ["sbd.enable_sbd", { ...params, node_device_dict: keepsDisks ? differing("devices") : undefined }];
    },
  });
}
