// The Settings page for the network links between the nodes.

import { h } from "./dom.js";
import { valueList } from "./components.js";
import { drawQuery, pairList, restartRow } from "./corosync.js";
import { formButton } from "./form.js";
import { rowButton, section, table } from "./sections.js";

const permission = "full";

/**
 * @typedef {object} Link
 * @property {string} number
 * @property {Record<string, string>} addresses by node name
 * @property {Record<string, string>} options
 */

/**
 * @typedef {object} View
 * @property {boolean} running
 * @property {string} node the node that serves the UI
 * @property {{number: number, up: boolean, peer?: string}[]} health
 */

/** @param {HTMLElement} root @returns {Promise<() => void>} a function that stops the updates */
export const show = (root) => drawQuery(root, "cluster.get_corosync_conf_struct", viewOf, linksCard);

/** @param {Snapshot} snapshot @returns {View} */
const viewOf = ({ state }) => ({
  running: state.running,
  node: state.node,
  health: (state.links ?? []).map(({ number, up, peer }) => ({
    number,
    up,
    peer: state.view.members?.find((m) => m.id === peer)?.name,
  })),
});

/** @param {CorosyncConfig} corosync @returns {Link[]} */
function linksOf({ nodes, links_options: options }) {
  const addresses = nodes.flatMap(({ name, addrs }) => addrs.map(({ link, addr }) => ({ link, name, addr })));
  return [...Map.groupBy(addresses, (a) => a.link)].map(([number, list]) => {
    const { linknumber, ...others } = options[number] ?? {};
    return { number, addresses: Object.fromEntries(list.map((a) => [a.name, a.addr])), options: others };
  });
}

/** @param {CorosyncConfig} corosync @param {View} view @returns {HTMLElement} */
function linksCard(corosync, view) {
  const links = linksOf(corosync);
  /** @type {FieldSpec} */
  const addresses = {
    name: "node_addr_map",
    show: true,
    options: corosync.nodes.map(({ name }) => ({ name, required: true })),
  };
  /** @param {Link} link */
  const row = ({ number, addresses: current, options }) => [
    `Link ${number}`,
    linkState(number, view),
    valueList([...pairList(current), ...pairList(options)]),
    [
      formButton("Edit ...", "cluster.update_link", {
        permission,
        name: `Edit link ${number}`,
        title: `Edit link ${number}`,
        intro: "The cluster must be stopped on all nodes.",
        fixed: { linknumber: number },
        fields: [
          { ...addresses, required: false },
          { name: "link_options", show: ["link_priority"] },
        ],
        values: { node_addr_map: current, link_options: options },
      }),
      links.length > 1 &&
        rowButton(
          "Remove",
          `Remove link ${number}`,
          "cluster.remove_links",
          { linknumber_list: [number] },
          { permission, class: "danger" },
        ),
    ],
  ];
  return section(
    "Links",
    "With a second link on a separate network, the cluster survives the failure of one network.",
    formButton("Add link ...", "cluster.add_link", {
      permission,
      class: "primary",
      fields: [addresses, { name: "link_options", show: ["link_priority"] }],
    }),
    table("Links", ["Link", "State", "Addresses and options"], links.map(row)),
    restartRow(
      view.running,
      "Editing a link requires a stopped cluster. To avoid downtime, add a new link and remove the old one.",
    ),
  );
}

/** @param {string} number @param {View} view @returns {HTMLElement} */
function linkState(number, { running, node, health }) {
  const peers = health.filter((l) => String(l.number) === number),
    down = peers.filter((l) => !l.up).map((l) => l.peer);
  if (!running || peers.length === 0) return h("span", { class: "state", "data-state": "stopped" }, "Not in use");
  return down.length > 0
    ? h("span", { class: "state", "data-state": "offline" }, `Down from ${node} to ${down.join(", ")}`)
    : h("span", { class: "state", "data-state": "online" }, `Up from ${node}`);
}
