// The cards that show and change the configuration of one resource.

import { h } from "./dom.js";
import { formButton } from "./form.js";
import { commandButton } from "./plan.js";
import { valueList } from "./components.js";
import { editDialog } from "./edit.js";
import { addConstraintButton, constraintButtons } from "./constraint-forms.js";
import { actionTable, card, metaControl, named, openButton, resourceLink } from "./resource-forms.js";

const none = () => h("p", { class: "muted" }, "None");

/**
 * membersCard lists the resources in a group, clone or bundle. It returns false for a primitive.
 * @param {api.ConfigResource} resource
 * @param {api.Config} config
 */
export function membersCard({ id, kind }, config) {
  const members = config.resources.filter((r) => r.parent === id),
    isGroup = kind === "group";
  /**
   * @param {string} label
   * @param {string} member
   * @param {api.ConfigResource | undefined} neighbor
   * @param {boolean} after
   */
  const moveButton = (label, member, neighbor, after) =>
    neighbor &&
    named(
      commandButton(
        label,
        "resource.group_add",
        { group_id: id, resource_id_list: [member], adjacent_resource_id: neighbor.id, put_after_adjacent: after },
        { title: `Reorder ${id}` },
      ),
      `${label}: ${member}`,
    );
  /** @param {api.ConfigResource} resource @param {number} n */
  const buttons = ({ id: member }, n) => [
    moveButton("Up", member, members[n - 1], false),
    moveButton("Down", member, members[n + 1], true),
    named(
      commandButton(
        "Remove",
        "resource.group_remove",
        { group_id: id, resource_id_list: [member] },
        { title: `Remove ${member} from ${id}` },
      ),
      `Remove ${member} from the group`,
    ),
  ];
  return (
    members.length > 0 &&
    card(
      "Members",
      isGroup &&
        formButton("Add members ...", "resource.group_add", {
          title: `Add members to ${id}`,
          fixed: { group_id: id },
          fields: [
            {
              name: "resource_id_list",
              choices: (current) => groupCandidates(current).filter((r) => !members.some((m) => m.id === r)),
            },
            { name: "adjacent_resource_id", label: "Insert before", choices: members.map((m) => m.id) },
          ],
        }),
      actionTable(
        "Members",
        [isGroup ? "In start order" : "Resource"],
        members.map((m, n) => [
          [resourceLink(m.id), h("div", { class: "muted small" }, m.agent ?? m.kind)],
          isGroup && buttons(m, n),
        ]),
      ),
    )
  );
}

/**
 * groupCandidates returns the resources that can be put into a group.
 * @param {api.Config} config
 */
export function groupCandidates(config) {
  const groups = new Set(config.resources.filter((r) => r.kind === "group").map((r) => r.id));
  return config.resources
    .filter((r) => r.kind === "primitive" && !r.fences && (!r.parent || groups.has(r.parent)))
    .map((r) => r.id);
}

/** @param {api.ConfigResource} resource */
export const parametersCard = ({ id, agent, parameters }) =>
  agent &&
  card(
    "Parameters",
    openButton("Change parameters ...", () => editDialog(id)),
    valueList(parameters),
  );

/** @param {api.ConfigResource} resource */
export const metaCard = ({ id, kind, fences, meta }) =>
  card(
    kind === "clone" ? "Clone options and meta attributes" : "Meta attributes",
    formButton("Change ...", "resource.meta", {
      title: `Meta attributes of ${id}`,
      name: "Change meta attributes ...",
      fixed: { resource_id: id },
      fields: [{ name: "meta_attributes", control: (_, { tables }) => metaControl(tables, kind, meta) }],
      build: ({ meta_attributes }) =>
        fences
          ? ["stonith.update", { stonith_id: id, meta_attributes }]
          : ["resource.meta", { resource_id: id, meta_attributes }],
    }),
    valueList(meta),
    h("p", null, h("a", { href: "#/settings/defaults" }, "Resource and operation defaults")),
  );

/** @param {api.ConfigResource} resource */
export const utilizationCard = ({ id, agent, fences, utilization }) =>
  agent &&
  !fences &&
  card(
    "Utilization",
    formButton("Change ...", "resource.utilization", {
      title: `Utilization of ${id}`,
      name: "Change utilization ...",
      fixed: { resource_id: id },
      fields: [{ name: "utilization", value: utilization, show: ["cpu", "memory"] }],
    }),
    valueList(utilization),
  );

/** @param {api.ConfigResource} resource */
export function operationsCard({ id, agent, fences, operations = [] }) {
  if (!agent) return false;
  const show = ["name", "interval", "timeout", "role", "on-fail"],
    columns = ["interval", "timeout"];
  /** @param {api.ConfigOperation} o */
  const row = (o) => {
    const options = o.options ?? [];
    const label = [o.name, ...options.filter((v) => v.name === "interval").map((v) => v.value)].join(" ");
    return [
      [
        o.name,
        h(
          "div",
          { class: "muted small" },
          options.map((v) => !columns.includes(v.name) && `${v.name}=${v.secret ? "••••••" : (v.value ?? "")} `),
        ),
      ],
      ...columns.map((name) => options.find((v) => v.name === name)?.value ?? "default"),
      [
        formButton("Change ...", "resource.update_operation", {
          title: `Change operation ${o.id}`,
          name: `Change ${label} ...`,
          fixed: { resource_id: id, operation_id: o.id },
          fields: [{ name: "operation", show, value: [{ name: "name", value: o.name }, ...options] }],
          build: fences
            ? ({ operation }) => ["stonith.update_operation", { stonith_id: id, operation_id: o.id, operation }]
            : null,
        }),
        named(
          commandButton(
            "Remove",
            "resource.remove_operation",
            { operation_id: o.id },
            { title: `Remove operation ${o.id}` },
          ),
          `Remove ${label}`,
        ),
      ],
    ];
  };
  return card(
    "Operations",
    formButton("Add operation ...", "resource.add_operation", {
      title: `Add an operation to ${id}`,
      fixed: { resource_id: id },
      fields: [{ name: "operation", show, value: { name: "monitor" } }],
      build: fences ? ({ operation }) => ["stonith.add_operation", { stonith_id: id, operation }] : null,
    }),
    operations.length === 0
      ? none()
      : actionTable("Operations", ["Action", "Interval", "Timeout"], operations.map(row)),
  );
}

/** @param {api.ConfigResource} resource @param {api.Config} config */
export function constraintsCard({ id }, config) {
  const constraints = config.constraints.filter((c) => c.resources.includes(id)),
    tags = Object.keys(config.tags ?? {}).filter((tag) => config.tags?.[tag].includes(id));
  return card(
    "Constraints",
    addConstraintButton(id),
    constraints.length === 0
      ? none()
      : actionTable(
          "Constraints",
          ["Type", "Description"],
          constraints.map((c) => [c.kind, [c.text, h("div", { class: "muted small" }, c.id)], constraintButtons(c)]),
        ),
    tags.length > 0 && h("p", null, `The constraints of its tags also apply: ${tags.join(", ")}.`),
    h("p", null, h("a", { href: "#/constraints" }, "All constraints")),
  );
}
