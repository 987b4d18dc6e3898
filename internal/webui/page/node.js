// The screen for one node: its state, resources, links and fence devices, and the available actions.

import { h, setChildren } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { fenceDialog, readinessItems, readinessOf } from "./fence.js";
import { commandButton, simulateFailureButton } from "./plan.js";
import { formButton } from "./form.js";
import { section } from "./sections.js";
import {
  capitalize,
  renderIfChanged,
  recentEvents,
  nodeState,
  screenURL,
  valueList,
  stateLabels,
} from "./components.js";
import { logSection } from "./diagnostics.js";
import { problemList } from "./problems.js";

/** @param {RouteParams} params */
export const title = ({ id = "" }) => id;

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { id = "" }) {
  let config = await live.config();
  const events = recentEvents({ node: id });
  const head = h("div", { class: "title" }),
    problemArea = h("div"),
    actions = h("div", { class: "row" }),
    resourceCard = h("section", { class: "card" }),
    details = h("div", { class: "stack" }),
    attributes = h("div", { class: "stack" });
  const draw = () => {
    const { status, state, problems, grid } = live.snapshot;
    const node = status.nodes.find((n) => n.name === id),
      member = state.view.members?.find((m) => m.name === id);
    if (!node && !member)
      return setChildren(
        root,
        h(
          "div",
          { class: "card notice" },
          h("h1", {}, `Node ${id} not found`),
          h("p", {}, h("a", { href: "#/" }, "Go to the overview")),
        ),
      );
    renderIfChanged(head, [node, status.summary.dc], () =>
      setChildren(
        head,
        h("h1", {}, id),
        h(
          "p",
          { class: "state", "data-state": node ? nodeState(node) : "stopped" },
          node ? capitalize(node.state) : "Cluster services are stopped",
        ),
        h(
          "p",
          { class: "muted" },
          [
            id === status.summary.dc && "This node is the Designated Controller (DC).",
            id === state.node && "You are connected to this node.",
          ]
            .filter(Boolean)
            .join(" "),
        ),
      ),
    );
    renderIfChanged(problemArea, problems, () =>
      setChildren(problemArea, problemList(problems?.filter((p) => p.node === id))),
    );
    problemArea.hidden = !problemArea.firstChild;
    renderIfChanged(actions, node, () => setChildren(actions, actionButtons(id, node, member)));
    const here = status.resources
      .map((r) => ({ ...r, cell: grid[r.id]?.[id] }))
      .filter(({ cell }) => cell && !["allowed", "not-allowed"].includes(cell.state));
    renderIfChanged(resourceCard, here, () =>
      setChildren(
        resourceCard,
        h("h2", {}, "Resources"),
        here.length === 0
          ? h("p", { class: "muted" }, "None")
          : h(
              "ul",
              { class: "list" },
              here.map(({ id, kind, children, cell }) =>
                h(
                  "li",
                  { class: "row spread" },
                  h(
                    "span",
                    {},
                    h("a", { href: screenURL("resource", id) }, id),
                    kind === "group" && h("span", { class: "muted" }, ": ", children?.map((c) => c.id).join(", ")),
                  ),
                  h("span", { class: "state", "data-state": cell.state }, stateLabels[cell.state]),
                  cell.why && h("span", { class: "muted" }, cell.why),
                ),
              ),
            ),
      ),
    );
    renderIfChanged(details, [member, node, state.links, readinessOf(id)], () =>
      setChildren(details, detailCards(id, member, node, state)),
    );
    const configured = config.nodes.find((n) => n.name === id);
    renderIfChanged(attributes, [configured, node?.attributes], () =>
      setChildren(attributes, attributeCards(id, configured, node?.attributes)),
    );
  };
  setChildren(
    root,
    h("div", { class: "head" }, head, actions),
    problemArea,
    h("div", { class: "columns" }, h("div", {}, resourceCard, events.element), h("div", {}, details, attributes)),
    logSection(id),
  );
  draw();
  const unsubscribe = live.on("snapshot", async () => {
    draw();
    config = await live.config().catch(() => config); // the header reports a lost connection
    draw();
  });
  return () => {
    unsubscribe();
    events.stop();
  };
}

/** @param {string} id @param {api.StatusNode} [node] @param {api.Member} [member] */
function actionButtons(id, node, member) {
  const names = { node_names: [id] },
    online = node?.online;
  return [
    online &&
      commandButton(
        node.standby ? "Leave standby" : "Standby",
        "node.standby_unstandby_list",
        { standby: !node.standby, ...names },
        { class: node.standby && "primary" },
      ),
    online &&
      commandButton(
        node.maintenance ? "Leave maintenance" : "Maintenance",
        "node.maintenance_unmaintenance_list",
        { maintenance: !node.maintenance, ...names },
        { class: node.maintenance && "primary" },
      ),
    member &&
      (online
        ? commandButton("Stop cluster services", "cluster.stop", { nodes: [id] })
        : commandButton("Start cluster services", "cluster.start", { nodes: [id] })), // not for remote nodes
    online && simulateFailureButton(id),
    hasPermission("full") &&
      h(
        "button",
        { type: "button", class: "danger", "data-action": true, onclick: () => fenceDialog(id) },
        "Fence ...",
      ),
  ];
}

/**
 * @param {string} id
 * @param {api.Member | undefined} member
 * @param {api.StatusNode | undefined} node
 * @param {api.State} state
 */
function detailCards(id, member, node, state) {
  const links = (state.links ?? []).filter((l) => id === state.node || l.peer === member?.id);
  /** @param {number} peer */
  const name = (peer) => state.view.members?.find((m) => m.id === peer)?.name ?? peer;
  return [
    h(
      "section",
      { class: "card" },
      h("h2", {}, "Membership"),
      valueList([
        { name: "Votes", value: String(member?.votes ?? "none") },
        { name: "Address", value: member?.address ?? "unknown" },
        { name: "Node ID", value: String(member?.id ?? node?.id) },
      ]),
    ),
    links.length > 0 &&
      h(
        "section",
        { class: "card" },
        h("h2", {}, id === state.node ? "Links to other nodes" : `Links from ${state.node}`),
        h(
          "ul",
          { class: "list" },
          links.map((l) =>
            h(
              "li",
              { class: "row spread" },
              h(
                "span",
                {},
                id === state.node && name(l.peer) + ", ",
                `link ${l.number}`,
                " ",
                h("span", { class: "muted" }, l.address),
              ),
              h(
                "span",
                { class: "state", "data-state": l.up ? "online" : "lost" },
                l.up ? (l.rtt_us ? `${(l.rtt_us / 1000).toFixed(1)} ms` : "Up") : "Down",
                l.up && !l.used && ", backup link",
              ),
            ),
          ),
        ),
      ),
    h(
      "section",
      { class: "card" },
      h("h2", {}, "Fence devices"),
      h("ul", { class: "list" }, readinessItems(readinessOf(id))),
      h("p", {}, h("a", { href: "#/fencing" }, "Fencing")),
    ),
  ];
}

/**
 * attributeCards returns the cards for a node's attributes and utilization. current holds the attributes in the status,
 * which also has the transient ones that agents set.
 * @param {string} id
 * @param {Partial<api.ConfigNode>} [configured]
 * @param {Record<string, string>} [current]
 */
function attributeCards(id, { attributes = [], utilization = [] } = {}, current = {}) {
  const transient = Object.entries(current)
    .filter(([name]) => !attributes.some((a) => a.name === name))
    .map(([name, value]) => ({ name, value }));
  return [
    section(
      "Attributes",
      null,
      formButton("Edit ...", "node.attribute", {
        name: "Edit attributes",
        title: `Edit the attributes of ${id}`,
        fixed: { node: id },
        values: { attributes },
      }),
      valueList(attributes),
      transient.length > 0 && h("div", { class: "stack" }, h("h3", {}, "Transient attributes"), valueList(transient)),
    ),
    section(
      "Utilization",
      null,
      formButton("Edit ...", "node.utilization", {
        name: "Edit utilization",
        title: `Edit the utilization of ${id}`,
        fixed: { node: id },
        fields: [{ name: "utilization", show: ["cpu", "memory"] }],
        values: { utilization },
      }),
      valueList(utilization),
    ),
  ];
}
