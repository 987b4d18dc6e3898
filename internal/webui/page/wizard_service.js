// The wizards that create a group of a service and the resource that it needs: a virtual IP or a file system.

import { h, must } from "./dom.js";
import { get } from "./api.js";
import { live } from "./live.js";
import { callout } from "./effects.js";
import { changedValues, field, newOperationFields, parameterFields } from "./fields.js";
import { agentChooser, fetchAgent, freeID, valueOf } from "./wizard_fields.js";

// bases describes the first member of the group, by wizard.
/** @type {Record<string, {label: string, agent: string, id: string, common: string[], note?: string}>} */
const bases = {
  address: {
    label: "Virtual IP",
    agent: "ocf:heartbeat:IPaddr2",
    id: "virtual_ip",
    common: ["ip", "cidr_netmask", "nic"],
  },
  filesystem: {
    label: "File system",
    agent: "ocf:heartbeat:Filesystem",
    id: "data",
    common: ["device", "directory", "fstype", "options"],
    note: "Every node must see the device. Do not list it in /etc/fstab: mounting it on two nodes can destroy the data.",
  },
};

const commonServiceParameters = ["configfile", "config", "pgdata", "datadir", "binary"];
const serviceNote = "Install the service on every node, and disable it in systemd, so that only the cluster starts it.";

/**
 * memberFields returns the fields of one member of the group. read() returns its parameters for the API.
 * @param {api.Agent} agent
 * @param {string} nameLabel
 * @param {string} id
 * @param {string[]} common
 */
function memberFields(agent, nameLabel, id, common) {
  const name = field("_id", { label: nameLabel, value: id, required: true }),
    parameters = parameterFields(agent, { common }),
    operations = newOperationFields(agent);
  return {
    content: [name, parameters, h("details", null, h("summary", null, "Monitor interval and timeouts"), operations)],
    read: () => ({
      resource_id: valueOf(name),
      resource_agent_name: agent.name,
      instance_attributes: changedValues(parameters),
      operation_list: operations.read(),
      meta_attributes: {},
    }),
  };
}

/** @param {string} legend @param {string | undefined} note @param {Child} content */
const section = (legend, note, content) =>
  h(
    "fieldset",
    null,
    h("legend", null, legend),
    h("div", { class: "stack" }, note && h("p", { class: "muted" }, note), content),
  );

// fencingNote returns a warning if the cluster cannot fence all nodes.
const fencingNote = () =>
  ["disabled", "unavailable", "incomplete"].includes(must(live.snapshot.dashboard).fencing.state) &&
  callout("warn", [
    ["The cluster cannot fence all nodes. ", h("a", { href: "#/wizard/fencing" }, "Set up fencing"), " first."],
  ]);

/** @param {api.Config} config @param {string} kind @returns {Promise<Wizard>} */
export async function serviceWizard(config, kind) {
  const base = bases[kind],
    [agents, baseAgent] = await Promise.all([get("agents"), fetchAgent(base.agent)]);
  const first = memberFields(baseAgent, `${base.label} resource name`, freeID(config, base.id), base.common);
  const service = await agentChooser("Service agent", agents, "", (agent) => {
    const id = must(agent.name.split(":").at(-1)).replace(/[^\w.-]/g, "_");
    return memberFields(agent, "Service resource name", freeID(config, id), commonServiceParameters);
  });
  const group = field("_group", { label: "Group name", value: freeID(config, "service"), required: true });
  const groupNote =
    "The members of a group run on the same node. They start in the order above, and stop in reverse order.";
  return {
    content: [
      fencingNote(),
      section(base.label, base.note, first.content),
      section("Service", serviceNote, service.element),
      section("Group", groupNote, group),
    ],
    steps: () =>
      [first, service].map((member) => ({
        command: "resource.create_in_group",
        params: { ...member.read(), group_id: valueOf(group) },
      })),
    next: () => "#/resource/" + encodeURIComponent(valueOf(group)),
  };
}
