// The Create screen: a form for a new resource or fence device, built from the agent's metadata.

import { find, h, messageOf, must, setChildren } from "./dom.js";
import { get } from "./api.js";
import { live, hasPermission } from "./live.js";
import {
  agentNotFound,
  commandPreview,
  fenceDevicePreset,
  field,
  findAgent,
  newOperationFields,
  parameterFields,
  changedValues,
} from "./fields.js";
import { commandCatalog } from "./catalog.js";
import { checkAndPreview, commandForm, formButton, onSubmit } from "./form.js";
import { groupCandidates } from "./resource-config.js";
import { metaSection } from "./resource-forms.js";
import { pageHeader, screenURL } from "./components.js";
import { configWithBatch } from "./batch.js";
import { wizardTiles } from "./welcome.js";

export const title = () => "Create";

// Each kind of resource has a label, a pattern for the matching agents, a default name and its common parameters.
/** @type {Record<string, [label: string, agents: RegExp, name: string, common: string[]]>} */
const kinds = {
  address: ["A virtual IP", /^ocf:heartbeat:IPaddr2$/, "virtual_ip", ["ip", "cidr_netmask", "nic"]],
  filesystem: ["A file system", /^ocf:heartbeat:Filesystem$/, "data", ["device", "directory", "fstype", "options"]],
  service: ["A systemd service", /^systemd:/, "service", []],
  web: [
    "A web server",
    /^ocf:heartbeat:(nginx|apache)$|^systemd:(nginx|apache2|httpd)$/,
    "web_server",
    ["configfile", "port", "statusurl"],
  ],
  postgresql: ["PostgreSQL with failover", /^ocf:gpcs:postgresql$/, "db", ["synchronous", "pgdata", "bindir"]],
  database: [
    "Another database",
    /^ocf:heartbeat:(pgsql|mysql|mariadb|galera|redis|oracle|db2)$|^systemd:(postgresql|mariadb|mysql|redis).*$/,
    "db",
    ["pgctl", "pgdata", "binary", "config", "datadir"],
  ],
  fence: ["A fence device", /^stonith:/, "fence", ["ip", "username", "password", "pcmk_host_list", "lanplus"]],
  any: ["Another resource", /^(?!stonith:)/, "resource", []],
};

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { kind = "address", agent: requestedAgent, group }) {
  if (!Object.hasOwn(kinds, kind)) throw new Error("Page not found.");
  if (!hasPermission("write"))
    return setChildren(
      root,
      pageHeader("Create a resource"),
      h("p", { class: "card" }, "This requires the write permission."),
    );
  const [config, { options }, ...lists] = await Promise.all([
      configWithBatch(),
      commandCatalog(),
      get("agents"),
      get("agents", { stonith: 1 }),
    ]),
    agents = lists.flat();
  const formArea = h("div"),
    message = h("p", { class: "bad", role: "alert" });
  const kindChoice = h(
    "fieldset",
    { class: "kinds" },
    h("legend", null, "Resource type"),
    Object.entries(kinds).map(([key, [label]]) =>
      h(
        "label",
        null,
        h("input", { type: "radio", name: "kind", value: key, checked: key === kind, onchange: () => selectKind(key) }),
        label,
      ),
    ),
  );
  setChildren(
    root,
    pageHeader("Create a resource", null, groupButton(config)),
    wizardTiles(),
    kindChoice,
    message,
    formArea,
  );

  let latestRequest = 0;
  /** @param {string} key @param {string} [name] @returns {Promise<void>} */
  async function selectKind(key, name) {
    const requestID = ++latestRequest,
      [, pattern, defaultName, common] = kinds[key],
      matching = agents.filter((a) => pattern.test(a));
    setChildren(message, matching.length === 0 && "No agent for this resource type is installed on this node.");
    if (matching.length === 0) return setChildren(formArea);
    const chosen = name ?? (matching.length < 20 && matching[0]);
    const agentInput = h("input", {
      name: "agent",
      list: "agents",
      value: chosen || "",
      required: true,
      autocomplete: "off",
      spellcheck: "false",
      placeholder: "Type to search",
      onchange: () => {
        const typed = agentInput.value.trim(),
          found = findAgent(matching, typed);
        if (found) return selectKind(key, found);
        setChildren(message, agentNotFound(typed));
        formArea.querySelector("form")?.remove(); // it belongs to the previous agent
      },
    });
    const agentField =
      matching.length > 1 &&
      h(
        "div",
        { class: "field agent" },
        h("label", null, `Agent (${matching.length} available)`, agentInput),
        h(
          "datalist",
          { id: "agents" },
          matching.map((a) => h("option", { value: a })),
        ),
      );
    if (!chosen) return setChildren(formArea, agentField);
    try {
      const agent = await get("agents/{agent}", { agent: chosen });
      const id = unusedName(config, defaultName),
        form =
          key === "postgresql"
            ? await postgresqlForm(agent, id, common)
            : resourceForm(config, options, agent, id, common, group);
      if (requestID === latestRequest) setChildren(formArea, agentField, form);
    } catch (error) {
      if (requestID === latestRequest) setChildren(formArea, agentField, h("p", { class: "bad" }, messageOf(error)));
    }
  }
  await selectKind(kind, requestedAgent);
}

/** @param {api.Config} config */
const groupButton = (config) =>
  groupCandidates(config).length > 0 &&
  formButton("Group existing resources ...", "resource.group_add", {
    title: "Create a group",
    fields: [
      { name: "group_id", label: "Name", choices: [], open: true },
      { name: "resource_id_list", choices: groupCandidates(config) },
    ],
    onApplied: ({ group_id }) => (location.hash = screenURL("resource", String(group_id))),
  });

/**
 * postgresqlForm returns the form for a replicated database with its virtual IP.
 * @param {api.Agent} agent
 * @param {string} id
 * @param {string[]} common
 */
async function postgresqlForm(agent, id, common) {
  const form = await commandForm("postgresql.create", {
    title: "Create a PostgreSQL database",
    intro:
      "The cluster needs fencing. The preview shows the databases on the nodes. Their servers are stopped, " +
      "the node with the used database becomes the primary, and the others copy it. " +
      "With two servers, the primary continues alone while the other is down, unless synchronous is always.",
    values: { resource_id: id },
    fields: [
      "resource_id",
      "ip",
      "health_port",
      "nodes",
      "from",
      "replace_data",
      {
        name: "instance_attributes",
        show: common,
        options: agent.parameters.filter((p) => p.name !== "from"),
      },
    ],
    onApplied: ({ resource_id }) => (location.hash = screenURL("resource", String(resource_id))),
  });
  form.classList.add("form");
  return form;
}

/**
 * unusedName returns name, with a number appended if a resource already has that name.
 * @param {api.Config} config
 * @param {string} name
 */
function unusedName(config, name) {
  /** @param {string} id */
  const taken = (id) => config.resources.some((r) => r.id === id);
  if (!taken(name)) return name;
  let n = 2;
  while (taken(name + n)) n++;
  return name + n;
}

/**
 * resourceForm returns the form for an agent. The names of the form's own fields start with an underscore, so that they
 * do not collide with agent parameters.
 * @param {api.Config} config
 * @param {OptionTables} optionTables
 * @param {api.Agent} agent
 * @param {string} id
 * @param {string[]} common
 * @param {string} [group]
 */
function resourceForm(config, optionTables, agent, id, common, group = "") {
  const isFenceDevice = agent.name.startsWith("stonith:"),
    groups = config.resources.filter((r) => r.kind === "group").map((r) => r.id);
  const name = field("_name", { label: "Name", required: true });
  find(name, "input").value = id;
  const placement =
    !isFenceDevice &&
    h(
      "fieldset",
      null,
      h("legend", null, "Placement"),
      [
        ["", "On one node"],
        ["group", "With others, in a group"],
        ["clone", "On all nodes (clone)"],
        ["promotable", "On all nodes, promoted on one (promotable clone)"],
      ].map(([value, label]) =>
        h(
          "label",
          { class: "check" },
          h("input", { type: "radio", name: "_place", value, checked: value === (group ? "group" : "") }),
          label,
        ),
      ),
      h(
        "label",
        null,
        "Group ",
        h("input", {
          name: "_group",
          list: "groups",
          value: group,
          autocomplete: "off",
          placeholder: "New or existing group",
        }),
      ),
      h(
        "datalist",
        { id: "groups" },
        groups.map((g) => h("option", { value: g })),
      ),
    );
  const parameters = parameterFields(agent, { common, preset: isFenceDevice ? fenceDevicePreset : {} }),
    operations = newOperationFields(agent),
    meta = metaSection(optionTables, "primitive"),
    message = h("div", { class: "bad", role: "alert", hidden: true });

  /** @returns {Command} */
  function buildCommand() {
    const values = new FormData(form),
      commandGroup = isFenceDevice ? "stonith" : "resource",
      id = values.get("_name");
    const params = {
      [commandGroup + "_id"]: id,
      [commandGroup + "_agent_name"]: agent.name.replace("stonith:", ""),
      instance_attributes: changedValues(parameters),
      [isFenceDevice ? "operations" : "operation_list"]: operations.read(),
      meta_attributes: meta.read(),
    };
    switch (values.get("_place")) {
      case "group":
        return ["resource.create_in_group", { ...params, group_id: values.get("_group") }];
      case "clone":
        return ["resource.create_as_clone", { ...params, clone_meta_options: {} }];
      case "promotable":
        return ["resource.create_as_clone", { ...params, clone_meta_options: { promotable: "true" } }];
    }
    return [commandGroup + ".create", params];
  }

  const form = h(
    "form",
    { class: "form", "aria-label": "New resource" },
    h("p", { class: "muted" }, agent.shortdesc),
    name,
    parameters,
    placement,
    operations,
    meta.element,
    message,
  );
  onSubmit(form, message, async () => {
    const id = find(name, "input").value;
    if ((await checkAndPreview(...buildCommand(), `Create ${id}`)) === true) location.hash = screenURL("resource", id);
  });
  const preview = commandPreview(form, buildCommand);
  form.append(
    h(
      "div",
      { class: "foot" },
      preview.element,
      h(
        "div",
        { class: "row" },
        h("button", { class: "primary", "data-action": true, disabled: live.disconnected }, "See the plan"),
      ),
    ),
  );
  const updateGroupField = () => {
    if (!placement) return;
    const input = find(form, "input[name=_group]");
    input.required = find(form, "input[name=_place]:checked").value === "group";
    must(input.parentElement).hidden = !input.required;
  };
  form.addEventListener("change", () => {
    updateGroupField();
    preview.draw();
  });
  updateGroupField();
  preview.draw();
  return form;
}
