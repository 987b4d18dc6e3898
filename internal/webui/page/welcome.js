// Getting-started instructions, shown on the overview when there are no resources to display.

import { h } from "./dom.js";
import { hasPermission } from "./live.js";
import { commandButton } from "./plan.js";

/**
 * welcomeCard returns the next steps for a node that is not in a cluster, a stopped node, or an empty cluster.
 * @param {api.State} state
 */
export const welcomeCard = (state) => (state.running ? emptyClusterCard() : stoppedCard(state));

/** @param {api.State} state */
const stoppedCard = (state) =>
  h(
    "div",
    { class: "card notice" },
    h("h2", {}, state.cluster_name ? `The cluster is stopped on ${state.node}` : `${state.node} is not in a cluster`),
    state.cluster_name
      ? [
          h("p", {}, "No resources are running on this node, and the state of the other nodes is unknown."),
          h(
            "p",
            { class: "row" },
            commandButton(`Start on ${state.node}`, "cluster.start", { nodes: [state.node] }, { class: "primary" }),
            commandButton("Start on all nodes", "cluster.start", { nodes: [] }),
          ),
        ]
      : [
          h(
            "p",
            {},
            "The guided setup authenticates the nodes, checks the network between them, and starts the cluster.",
          ),
          h("p", { class: "row" }, h("a", { class: "button primary", href: "#/setup" }, "Create a cluster")),
          h("p", { class: "muted" }, "To join an existing cluster, add this node in the web UI of one of its members."),
        ],
  );

// wizards describes the wizards, by the last part of their URL.
/** @type {Record<string, {title: string, description: string}>} */
export const wizards = {
  fencing: {
    title: "Fencing for all nodes",
    description: "Lets the cluster power off a failed node, so that it can recover safely.",
  },
  address: {
    title: "Virtual IP with a service",
    description: "Runs a service at an address that moves with it between nodes.",
  },
  filesystem: {
    title: "File system with a service",
    description: "Mounts shared storage on the node that runs a service.",
  },
};

// wizardTiles returns the links to the wizards.
export const wizardTiles = () =>
  h(
    "nav",
    { class: "tiles", "aria-label": "Wizards" },
    Object.entries(wizards).map(([id, { title, description }]) =>
      h("a", { class: "tile", href: "#/wizard/" + id }, h("b", {}, title), h("span", { class: "muted" }, description)),
    ),
  );

const emptyClusterCard = () =>
  h(
    "div",
    { class: "card notice" },
    h("h2", {}, "The cluster is running, but has no resources yet"),
    hasPermission("write") && [
      h("p", {}, "Set up fencing first, and then add a service."),
      wizardTiles(),
      h("p", { class: "row" }, h("a", { class: "button", href: "#/create" }, "Create a resource")),
    ],
  );
