// The wizard that creates fence devices for all nodes and enables fencing.

import { find, h } from "./dom.js";
import { get } from "./api.js";
import { callout } from "./effects.js";
import { changedValues, fenceDevicePreset, field, parameterFields } from "./fields.js";
import { agentChooser, freeID, valueOf } from "./wizard_fields.js";

const defaultAgent = "stonith:fence_ipmilan";

// splitDelay is how long a node waits before it fences the preferred node of a two-node cluster.
const splitDelay = "5s";

// generatedParameters are set by the wizard, or by the cluster when it calls the agent.
const generatedParameters = ["plug", "port", "action", "pcmk_host_list", "pcmk_host_map", "pcmk_delay_base"];

/** @param {api.Agent} agent @param {string} name */
const hasParameter = (agent, name) => agent.parameters.some((p) => p.name === name);

/**
 * settingsFields returns the fields for the agent's parameters, except those that the wizard sets and those in omit.
 * @param {api.Agent} agent
 * @param {string[]} [omit]
 */
function settingsFields(agent, omit = []) {
  const parameters = agent.parameters.filter((p) => ![...generatedParameters, ...omit].includes(p.name));
  return parameterFields(
    { ...agent, parameters },
    { common: ["ip", "username", "password", "lanplus"], preset: fenceDevicePreset },
  );
}

/** @param {api.Agent} agent @param {string} id @param {Record<string, string>} attributes */
const createDevice = (agent, id, attributes) => ({
  command: "stonith.create",
  params: {
    stonith_id: id,
    stonith_agent_name: agent.name.replace("stonith:", ""),
    instance_attributes: attributes,
    operations: [],
    meta_attributes: {},
  },
});

/** @param {string} legend @param {...Child} fields */
const fieldGrid = (legend, ...fields) => h("fieldset", { class: "fields" }, h("legend", null, legend), fields);

/**
 * devicePerNode returns the fields for one device per node. The devices share their settings, except for their
 * addresses and, optionally, their passwords.
 * @param {api.Config} config
 * @param {api.Agent} agent
 * @param {string[]} nodes
 * @param {() => string | false} preferredNode
 * @returns {{content: Child, read: () => api.CommandRequest[]}}
 */
function devicePerNode(config, agent, nodes, preferredNode) {
  const settings = settingsFields(agent, ["ip"]);
  /**
   * An agent that has port_as_ip controls a single machine, so it needs no plug.
   * @param {string} node
   */
  const nodeFields = (node) => [
    hasParameter(agent, "ip") && field("ip", { label: `Device address for ${node}`, required: true }),
    hasParameter(agent, "plug") &&
      !hasParameter(agent, "port_as_ip") &&
      field("plug", { label: `Plug for ${node}`, placeholder: node }),
    hasParameter(agent, "password") &&
      field("password", { label: `Password for ${node}`, secret: true, placeholder: "Default: as below" }),
  ];
  const rows = nodes.map((node) => h("div", { class: "fields" }, nodeFields(node)));
  /** @param {string} node @param {number} n */
  const device = (node, n) =>
    createDevice(agent, freeID(config, "fence-" + node.replace(/[^\w.-]/g, "_")), {
      ...changedValues(settings),
      ...changedValues(rows[n]),
      pcmk_host_list: node,
      ...(node === preferredNode() && { pcmk_delay_base: splitDelay }),
    });
  return { content: [rows, settings], read: () => nodes.map(device) };
}

/**
 * sharedDevice returns the fields for one device that can fence every node.
 * @param {api.Config} config
 * @param {api.Agent} agent
 * @param {string[]} nodes
 * @param {() => string | false} preferredNode
 */
function sharedDevice(config, agent, nodes, preferredNode) {
  const settings = settingsFields(agent),
    plugs = nodes.map((node) => field("_plug", { label: `Plug or VM name of ${node}`, placeholder: node }));
  for (const plug of plugs)
    Object.assign(find(plug, "input"), { pattern: "[^;\\s]+", title: "No spaces or semicolons" });
  /** @param {(node: string, n: number) => string} value */
  const byNode = (value) => nodes.map((node, n) => `${node}:${value(node, n)}`).join(";");
  const read = () => [
    createDevice(agent, freeID(config, "fence"), {
      ...changedValues(settings),
      ...(plugs.some(valueOf)
        ? { pcmk_host_map: byNode((node, n) => valueOf(plugs[n]) || node) }
        : { pcmk_host_list: nodes.join(" ") }),
      ...(preferredNode() !== false && {
        pcmk_delay_base: byNode((node) => (node === preferredNode() ? splitDelay : "0s")),
      }),
    }),
  ];
  return { content: [settings, fieldGrid("Names of the nodes on the device", plugs)], read };
}

/** @type {[label: string, render: typeof devicePerNode][]} */
const layouts = [
  ["One device per node, such as a BMC", devicePerNode],
  ["One shared device, such as a hypervisor or a power switch", sharedDevice],
];

/**
 * enableFencing returns the step that enables fencing. It sets the newer name of the property too, if that is in use.
 * @param {api.Config} config
 */
function enableFencing(config) {
  /** @type {Record<string, string>} */
  const properties = { "stonith-enabled": "true" };
  if (config.properties.some((p) => p.name === "fencing-enabled")) properties["fencing-enabled"] = "true";
  return { command: "cluster_property.set_properties", params: { cluster_properties: properties } };
}

/** @param {api.Config} config @returns {Promise<Wizard>} */
export async function fencingWizard(config) {
  const agents = await get("agents", { stonith: 1 }),
    nodes = config.nodes.map((n) => n.name),
    existing = config.resources.filter((r) => r.fences).map((r) => r.id);
  const preferred =
    nodes.length === 2 &&
    field("_preferred", {
      label: "Node that survives a network split",
      value: nodes[0],
      values: nodes,
      required: true,
      short: `The other node waits ${splitDelay} before it fences this one, so that the two do not power each other off.`,
    });
  let layout = devicePerNode;
  const devices = await agentChooser(
    "Fence agent",
    agents,
    agents.includes(defaultAgent) ? defaultAgent : "",
    (agent) => layout(config, agent, nodes, () => preferred && valueOf(preferred)),
  );
  /** @param {(typeof layouts)[number]} choice */
  const layoutChoice = ([label, render]) => {
    const onchange = () => ((layout = render), devices.redraw());
    return h(
      "label",
      { class: "check" },
      h("input", { type: "radio", name: "_layout", checked: render === layout, onchange }),
      label,
    );
  };
  return {
    content: [
      existing.length > 0 && callout("info", [`The existing fence devices remain in use: ${existing.join(", ")}.`]),
      h("fieldset", null, h("legend", null, "Devices"), layouts.map(layoutChoice)),
      devices.element,
      preferred,
    ],
    steps: () => [...devices.read(), enableFencing(config)],
    next: () => "#/fencing",
  };
}
