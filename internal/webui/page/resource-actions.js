// The actions of the resource screen. Frequent actions are buttons, and the others are listed under "More".

import { h, hasItems } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { editDialog } from "./edit.js";
import { formButton } from "./form.js";
import { commandButton, moveTargets, simulateFailureButton } from "./plan.js";
import { choiceDialog, stateLabels } from "./components.js";
import { actionMenu, openButton } from "./resource-forms.js";

/**
 * actionButtons returns the actions for a resource. r is its status, which is missing until the cluster has probed it.
 * @param {api.ConfigResource} definition
 * @param {api.StatusResource | undefined} r
 * @param {api.Config} config
 */
export function actionButtons(definition, r, config) {
  const { id } = definition,
    edit = openButton("Edit ...", () => editDialog(id));
  if (definition.fences)
    return [
      r?.disabled
        ? commandButton("Enable", "stonith.enable", { stonith_ids: [id] }, { class: "primary" })
        : commandButton("Disable", "stonith.disable", { stonith_ids: [id] }),
      commandButton("Clean up", "stonith.cleanup", { stonith_id: id }),
      edit,
    ];
  const isActive = hasItems(r?.nodes);
  return [
    r?.disabled
      ? commandButton("Enable", "resource.enable", { resource_or_tag_ids: [id] }, { class: "primary" })
      : commandButton("Disable", "resource.disable", { resource_or_tag_ids: [id] }),
    r &&
      !r.managed &&
      formButton("Manage ...", "resource.manage", {
        title: `Manage ${id}`,
        class: "primary",
        fixed: { resource_or_tag_ids: [id] },
        fields: [{ name: "with_monitor", value: true, description: "Enables the monitors that are disabled." }],
      }),
    isActive && restartButton(id),
    switchoverButtons(id),
    isActive &&
      definition.kind !== "clone" &&
      moveTargets(id).length > 0 &&
      openButton("Move ...", () => moveDialog(id)),
    config.constraints.some((c) => c.from_move && c.resources.includes(id)) &&
      commandButton(
        "Clear",
        "resource.unmove_unban",
        { resource_id: id },
        { title: `Clear the bans and moves of ${id}` },
      ),
    commandButton("Clean up", "resource.cleanup", { resource_id: id }),
    edit,
    hasPermission("write")
      ? openButton("More ...", () => actionMenu(`More actions for ${id}`, rareActions(definition, r, config)))
      : r?.nodes?.slice(0, 2).map(simulateFailureButton),
  ];
}

/**
 * @param {api.ConfigResource} definition
 * @param {api.StatusResource | undefined} r
 * @param {api.Config} config
 * @returns {MenuItem[]}
 */
const rareActions = (definition, r, config) => {
  const { id } = definition;
  return [
    [
      formButton("Ban ...", "resource.ban", {
        title: `Ban ${id}`,
        fixed: { resource_id: id },
        values: { node: r?.nodes?.length === 1 ? r.nodes[0] : undefined },
        fields: [{ name: "node", required: true }, "lifetime", definition.promotable && "master"],
      }),
      "Keep it off a node until the ban is cleared or expires.",
    ],
    [
      definition.kind === "group" && !definition.parent && switchoverForm(id),
      "Move it to another node, and measure the outage.",
    ],
    [
      ["primitive", "group"].includes(definition.kind) &&
        formButton("Follow a check ...", "resource.follow", {
          title: `Make ${id} follow a check`,
          fixed: { resource_id: id },
          fields: [
            "check_id",
            { name: "instance_attributes", show: ["url", "tcp", "command", "interval", "timeout", "rise", "fall"] },
          ],
        }),
      "Run it on a node on which an HTTP, TCP or command check passes.",
    ],
    [
      (!r || r.managed) &&
        formButton("Unmanage ...", "resource.unmanage", {
          title: `Unmanage ${id}`,
          intro: "The cluster does not recover an unmanaged resource if it fails.",
          fixed: { resource_or_tag_ids: [id] },
          fields: ["with_monitor"],
        }),
      "The cluster no longer starts, stops or recovers it.",
    ],
    [
      commandButton("Refresh", "resource.refresh", { resource_id: id }),
      "Delete its operation history and probe it on all nodes.",
    ],
    ...(definition.kind === "primitive" ? fileActions(id) : []),
    ...databaseActions(id),
    ...structureActions(definition, config),
    ...(r?.nodes ?? []).slice(0, 2).map(simulationItem),
    [
      commandButton("Delete", "resource.delete", { resource_id: id }, { title: `Delete ${id}`, class: "danger" }),
      "Stop it, and remove it with its constraints.",
    ],
  ];
};

/**
 * databaseActions returns the actions that only a PostgreSQL database has.
 * @param {string} id
 * @returns {MenuItem[]}
 */
function databaseActions(id) {
  const database = live.snapshot.status.postgresql?.find((d) => d.id === id || d.clone === id);
  if (!database) return [];
  return [
    [
      formButton("Adopt data ...", "postgresql.adopt", {
        title: `Make one node's data the database ${database.id}`,
        intro: "Disable the resource first. Commits that the node lacks are given up.",
        fixed: { resource_id: database.id },
        fields: ["node", "pgdata", "bindir", "replace_data"],
      }),
      "Use the data of one node after a restore or a major upgrade.",
    ],
  ];
}

/**
 * fileActions returns the actions for the files that must be the same on all nodes.
 * @param {string} id
 * @returns {MenuItem[]}
 */
const fileActions = (id) => [
  [
    formButton("Copy files ...", "resource.files_sync", {
      title: `Copy the files of ${id}`,
      fixed: { resource_id: id },
      fields: [{ name: "from", required: true, description: "The node that has the right files." }],
    }),
    "Copy its configuration from one node to the others, test it, and reload the service.",
  ],
  [
    formButton("Restore files ...", "resource.files_restore", {
      title: `Restore the files of ${id}`,
      fixed: { resource_id: id },
      fields: ["node", "version"],
    }),
    "Put back the files that a copy has replaced.",
  ],
];

/**
 * restartButton returns the button that restarts a resource. A database restarts one server at a time, because
 * resource.restart would stop all of them together.
 * @param {string} id
 */
function restartButton(id) {
  const database = live.snapshot.status.postgresql?.find((d) => d.id === id || d.clone === id);
  if (!database) return commandButton("Restart", "resource.restart", { resource_id: id });
  const title = `Restart the servers of ${database.id} one at a time`;
  return commandButton("Rolling restart", "postgresql.restart", { resource_id: database.id }, { title });
}

/** @param {string} node @returns {MenuItem} */
const simulationItem = (node) => [
  simulateFailureButton(node),
  "Show what would happen, without affecting the cluster.",
];

/**
 * structureActions returns the actions that put a resource into a group or a clone, or take it out.
 * @param {api.ConfigResource} resource
 * @param {api.Config} config
 * @returns {MenuItem[]}
 */
function structureActions({ id, kind, parent }, config) {
  const parentKind = config.resources.find((r) => r.id === parent)?.kind,
    cloneable = !parent && (kind === "primitive" || kind === "group");
  /** @param {string} label @param {string} title @param {Record<string, string>} preset @param {string[]} show */
  const cloneButton = (label, title, preset, show) =>
    formButton(label, "resource.clone", {
      title,
      fixed: { resource_id: id },
      fields: [{ name: "clone_meta_options", show }],
      build: (p) => ["resource.clone", { ...p, clone_meta_options: Object.assign({}, p.clone_meta_options, preset) }],
    });
  return [
    [
      kind === "primitive" &&
        (!parent || parentKind === "group") &&
        formButton("Add to group ...", "resource.group_add", {
          title: `Add ${id} to a group`,
          fixed: { resource_id_list: [id] },
          fields: [{ name: "group_id", open: true, description: "An existing group, or the name of a new one." }],
        }),
      "Members of a group run on the same node and start in order.",
    ],
    [
      kind === "group" &&
        commandButton("Ungroup", "resource.group_remove", { group_id: id }, { title: `Ungroup ${id}` }),
      "Remove the group and keep its members.",
    ],
    [
      cloneable && cloneButton("Clone ...", `Clone ${id}`, {}, ["clone-max", "interleave"]),
      "Run an instance on each node.",
    ],
    [
      cloneable &&
        cloneButton("Make promotable ...", `Make ${id} promotable`, { promotable: "true" }, [
          "clone-max",
          "promoted-max",
          "notify",
        ]),
      "Run an instance on each node, and promote one of them.",
    ],
    [
      (kind === "clone" || parentKind === "clone") &&
        commandButton("Unclone", "resource.unclone", { resource_id: id }, { title: `Unclone ${id}` }),
      "Remove the clone and keep one instance.",
    ],
  ];
}

/**
 * switchoverButtons returns the actions that promote another instance, or null if there is none. Up to two candidates
 * get a button that opens the plan directly.
 * @param {string} id
 */
function switchoverButtons(id) {
  const cells = Object.entries(live.snapshot.grid[id] ?? {}),
    candidates = cells.filter(([, cell]) => cell.state === "unpromoted").map(([node]) => node);
  if (candidates.length === 0 || !cells.some(([, cell]) => cell.state === "promoted")) return null;
  /** @param {string} node */
  const promote = (node) =>
    commandButton(
      `Switch over to ${node}`,
      "resource.switchover",
      { resource_id: id, node },
      { title: `Switch ${id} over to ${node}` },
    );
  return [candidates.length <= 2 && candidates.map(promote), candidates.length > 1 && switchoverForm(id)];
}

/** @param {string} id */
const switchoverForm = (id) =>
  formButton("Switch over ...", "resource.switchover", {
    title: `Switch ${id} over`,
    fixed: { resource_id: id },
    fields: ["node"],
  });

/**
 * moveDialog lists the nodes, each with a Move button or the reason why the resource cannot run there.
 * @param {string} id
 */
function moveDialog(id) {
  const targets = moveTargets(id);
  choiceDialog(
    `Move ${id}`,
    h(
      "p",
      { class: "muted" },
      "A move can take colocated resources along. The plan shows which, and whether the move is possible.",
    ),
    h(
      "ul",
      { class: "list move-targets" },
      Object.entries(live.snapshot.grid[id]).map(([node, { state, why }]) =>
        h(
          "li",
          {},
          h("b", {}, node),
          h(
            "span",
            {},
            h("span", { class: "state", "data-state": state }, stateLabels[state]),
            why && h("span", { class: "muted" }, ": ", why),
          ),
          targets.includes(node) &&
            commandButton(
              "Move here",
              "resource.move_autoclean",
              { resource_id: id, node },
              { title: `Move ${id} to ${node}` },
            ),
        ),
      ),
    ),
  );
}
