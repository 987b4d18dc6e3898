// Overrides that expire: standby, maintenance, disable, unmanage and ban with a duration.

import { h, must } from "./dom.js";
import { live } from "./live.js";
import { findResource, screenURL } from "./components.js";
import { commandButton } from "./plan.js";
import { countdown, deadline } from "./countdown.js";

/** @param {string} screen @param {string} id */
const link = (screen, id) => h("a", { href: screenURL(screen, id) }, id);

/** @param {string} id */
const isFenceDevice = (id) => findResource(live.snapshot.status.resources, id)?.agent?.startsWith("stonith:");

// kinds has, for each kind of override, a function that returns its description and the command that ends it.
/** @type {Record<api.Override["kind"], (override: api.Override) => [description: Child, ...Command]>} */
const kinds = {
  standby: ({ target }) => [
    ["Standby of ", link("node", target)],
    "node.standby_unstandby_list",
    { standby: false, node_names: [target] },
  ],
  maintenance: ({ target }) => [
    ["Maintenance of ", link("node", target)],
    "node.maintenance_unmaintenance_list",
    { maintenance: false, node_names: [target] },
  ],
  "cluster-maintenance": () => [
    "Maintenance mode",
    "cluster_property.set_properties",
    { cluster_properties: { "maintenance-mode": "false" } },
  ],
  disable: ({ target }) => {
    const description = ["Disabled state of ", link("resource", target)];
    return isFenceDevice(target)
      ? [description, "stonith.enable", { stonith_ids: [target] }]
      : [description, "resource.enable", { resource_or_tag_ids: [target] }];
  },
  unmanage: ({ target }) => [
    ["Unmanaged state of ", link("resource", target)],
    "resource.manage",
    { resource_or_tag_ids: [target] },
  ],
  ban: ({ target, node }) => [
    ["Ban of ", link("resource", target), " from ", link("node", must(node))],
    "resource.unmove_unban",
    { resource_id: target, node },
  ],
};

// relevantOverrides returns the overrides to show on the current screen, the earliest expiry first. The overview shows
// all of them, and the screen of a node or resource shows its own.
export function relevantOverrides() {
  const screen = location.hash.split("?")[0];
  /** @param {api.Override} override */
  const concernsScreen = ({ kind, target, node }) =>
    screen === screenURL(["standby", "maintenance"].includes(kind) ? "node" : "resource", target) ||
    (node && screen === screenURL("node", node));
  return (live.snapshot.status.overrides ?? [])
    .filter((o) => Object.hasOwn(kinds, o.kind) && (screen.length < 3 || concernsScreen(o)))
    .sort((a, b) => a.expires - b.expires);
}

/** @param {api.Override} override */
function overrideBanner(override) {
  const [description, command, params] = kinds[override.kind](override);
  return h(
    "div",
    { class: "banner", "data-severity": "info" },
    h(
      "p",
      {},
      h("b", {}, description, " ends ", countdown(deadline(override.seconds_left)), ". "),
      `Set by ${override.user}`,
      override.reason ? [": ", h("q", {}, override.reason)] : ".",
    ),
    commandButton("End now", command, params),
  );
}

/**
 * overrideBanners returns a banner for each override. If there are many, all but the first two are folded.
 * @param {api.Override[]} overrides
 */
export function overrideBanners(overrides) {
  const all = overrides.map(overrideBanner);
  if (all.length <= 3) return all;
  const summary = h(
    "summary",
    { class: "banner", "data-severity": "info" },
    `${all.length - 2} more overrides expire later`,
  );
  return [all.slice(0, 2), h("details", {}, summary, all.slice(2))];
}
