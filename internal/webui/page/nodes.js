// The Nodes screen: lists, adds and removes cluster nodes and remote nodes. Its other tabs are modules of their own.

import { findAll, h, setChildren } from "./dom.js";
import { live } from "./live.js";
import { capitalize, emptyState, nodeState, pageHeader, renderIfChanged, screenURL } from "./components.js";
import { readinessLabels, readinessOf } from "./fence.js";
import { checkAndPreview, formButton } from "./form.js";
import { rowButton, section, table } from "./sections.js";

const permission = "full";

/** @type {Record<string, string>} */
const pages = { "": "List", reboot: "Rolling reboot", drill: "Drill" };

/** @param {RouteParams} params @returns {string} */
export const title = ({ id = "" }) => (id && Object.hasOwn(pages, id) ? `${pages[id]} · Nodes` : "Nodes");

/**
 * @typedef {object} Row
 * @property {string} name
 * @property {string} address
 * @property {[string, string]} state the icon and the label
 * @property {boolean} isDC
 * @property {boolean} isOnline
 * @property {boolean} isInStandby
 * @property {number} resources the number of active resources
 * @property {api.NodeReadiness["state"]} [fencing] the fencing readiness
 */

/** @param {HTMLElement} root @param {RouteParams} params @returns {Promise<Stop>} */
export async function show(root, { id = "" }) {
  if (!Object.hasOwn(pages, id)) throw new Error("Page not found.");
  const body = h("div", { class: "stack" }),
    tabs = Object.entries(pages).map(([name, label]) =>
      h("a", { href: name ? "#/nodes/" + name : "#/nodes", "aria-current": name === id ? "page" : null }, label),
    );
  setChildren(root, pageHeader("Nodes"), h("nav", { class: "tabs", "aria-label": "Nodes" }, tabs), body);
  return id ? (await import(`./nodes-${id}.js`)).show(body) : showLists(body);
}

/** @param {HTMLElement} lists @returns {Promise<Stop>} */
async function showLists(lists) {
  const draw = async () => {
    const config = await live.config().catch(() => null), // nodes can be added while cluster services are stopped
      { state, status } = live.snapshot;
    const members = (state.view.members ?? []).map(({ name, address }) => rowOf(name, address));
    const remotes = (config?.resources ?? [])
      .filter((r) => r.agent === "ocf:pacemaker:remote")
      .map(({ id, parameters }) => rowOf(id, parameters?.find((p) => p.name === "server")?.value ?? id));
    const guests = status.nodes.filter((n) => n.type === "guest").map((n) => rowOf(n.name, ""));
    renderIfChanged(lists, [members, remotes, guests], () =>
      setChildren(
        lists,
        membersCard(members),
        remotesCard(remotes),
        guests.length > 0 &&
          section(
            "Guest nodes",
            null,
            null,
            nodeTable("Guest nodes", guests, () => null),
          ),
      ),
    );
  };
  await draw();
  return live.on("snapshot", draw);
}

/** @param {string} name @param {string} address @returns {Row} */
function rowOf(name, address) {
  const { nodes, summary } = live.snapshot.status,
    node = nodes.find((n) => n.name === name);
  return {
    name,
    address,
    state: node ? [nodeState(node), capitalize(node.state)] : ["stopped", "Stopped"],
    isDC: name === summary.dc,
    isOnline: Boolean(node?.online),
    isInStandby: Boolean(node?.standby),
    resources: node?.resources_running ?? 0,
    fencing: readinessOf(name)?.state,
  };
}

/** @param {Row} node @returns {Child} */
function standbyButton({ name, isOnline, isInStandby }) {
  const [label, title] = isInStandby ? ["Leave standby", `Leave standby on ${name}`] : ["Standby", `Standby of ${name}`];
  return isOnline && rowButton(label, title, "node.standby_unstandby_list", { standby: !isInStandby, node_names: [name] });
}

/** @param {Row} node @returns {Child} */
const servicesButton = ({ name, isOnline }) =>
  isOnline
    ? rowButton("Stop", `Stop cluster services on ${name}`, "cluster.stop", { nodes: [name] })
    : rowButton("Start", `Start cluster services on ${name}`, "cluster.start", { nodes: [name] });

/** @param {string} caption @param {Row[]} nodes @param {(node: Row) => Child} otherButtons */
function nodeTable(caption, nodes, otherButtons) {
  /** @param {[string, string]} label @param {Child} [prefix] */
  const stateLabel = ([state, text], prefix) => h("span", { class: "state", "data-state": state }, prefix, text);
  /** @param {Row} node */
  const cells = ({ name, address, state, isDC, resources, fencing }) => [
    [
      h("a", { href: screenURL("node", name) }, name),
      h(
        "div",
        { class: "small muted" },
        [address !== name && address, isDC && "DC", name === live.snapshot.state.node && "serves this page"]
          .filter(Boolean)
          .join(" · "),
      ),
    ],
    stateLabel(state),
    resources === 1 ? "1 resource" : `${resources} resources`,
    fencing
      ? stateLabel(readinessLabels[fencing], h("span", { class: "narrow-only" }, "Fencing: "))
      : h("span", { class: "muted" }, "Unknown"),
  ];
  const rows = nodes.map((node) => [...cells(node), [standbyButton(node), otherButtons(node)]]);
  return table(caption, ["Node", "State", "Running", "Fencing"], rows);
}

/** @type {ButtonOptions} */
const removal = { permission, class: "danger" };

/** @param {Row[]} members */
const membersCard = (members) =>
  section(
    "Cluster nodes",
    "Removing a node stops it, moves its resources to other nodes and deletes its cluster configuration.",
    [
      formButton("Authenticate host ...", "host.auth", {
        permission,
        intro: "Log in to a host, so that the cluster can manage it. Use this if a node no longer accepts its token.",
        fields: ["host_name", "address", { name: "password", secret: true }],
      }),
      formButton("Add node ...", "cluster.node_add", {
        permission,
        class: "primary",
        intro: "gpcs must be installed and running on the new node. Afterwards, add a fence device for the node.",
        fields: ["host_name", ...loginFields, "addresses", "watchdog", "sbd_devices", "start", "enable"],
        values: { start: true, enable: true },
        ...afterLogin("cluster.node_add", "Add node"),
      }),
    ],
    members.length === 0
      ? emptyState("No nodes", "This node is not in a cluster, or cluster services are stopped.")
      : nodeTable("Cluster nodes", members, (node) => [
          servicesButton(node),
          rowButton("Remove", `Remove node ${node.name}`, "cluster.node_remove", { node_names: [node.name] }, removal),
        ]),
  );

/** @param {Row[]} remotes */
const remotesCard = (remotes) =>
  section(
    "Remote nodes",
    "A remote node runs resources, but has no vote.",
    formButton("Add remote node ...", "cluster.node_add_remote", {
      permission,
      intro: "gpcs must be installed and running on the host. Afterwards, add a fence device for the node.",
      fields: ["host_name", ...loginFields, "server"],
      ...afterLogin("cluster.node_add_remote", "Add remote node"),
    }),
    remotes.length === 0
      ? emptyState("No remote nodes")
      : nodeTable("Remote nodes", remotes, ({ name }) =>
          rowButton("Remove", `Remove remote node ${name}`, "cluster.node_remove_remote", { node_name: name }, removal),
        ),
  );

const loginFields = [
  {
    name: "_password",
    label: "Password of hacluster",
    secret: true,
    description: "The password on the new host. Leave it empty if the host is already authenticated.",
  },
  { name: "_address", label: "Login address", description: "ADDRESS or ADDRESS:PORT. The default is the host name." },
];

/**
 * afterLogin returns the form options that authenticate the host before they run command, if the user has entered a
 * password. The password is sent only with host.auth.
 * @param {string} command
 * @param {string} title
 * @returns {FormOptions}
 */
function afterLogin(command, title) {
  /** @type {Params} */
  let entered = {};
  return {
    build: (params) => [command, (entered = params)],
    async submit(name, params) {
      const { host_name, _address: address, _password: password } = entered;
      if (address && !password) throw new Error("To log in at this address, enter the password of hacluster.");
      if (password) {
        if (!(await checkAndPreview("host.auth", { host_name, address, password }, `Authenticate ${host_name}`)))
          return false;
        // If the next command fails, the user can correct it without logging in again.
        for (const input of findAll(document, "dialog input:is([name=_password], [name=_address])")) input.value = "";
      }
      return checkAndPreview(name, params, `${title} ${host_name}`);
    },
  };
}
