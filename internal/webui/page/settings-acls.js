// The Settings page for the CIB's access control lists: roles with their permissions, and users and groups.

import { h } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { capitalize, emptyState } from "./components.js";
import { commandButton } from "./plan.js";
import { formButton } from "./form.js";
import { drawConfig, rowButton, section, table } from "./sections.js";

const permission = "grant";

/**
 * Changing ACLs needs the write permission in addition to grant.
 * @param {Child} buttons
 */
const ifEditable = (buttons) => hasPermission("write") && buttons;

/** @param {HTMLElement} root */
export const show = (root) =>
  drawConfig(
    root,
    (config) => config.acls,
    ({ enabled, roles = [], targets = [] }) => [
      enableCard(enabled, targets),
      rolesCard(roles),
      targetsCard(
        targets,
        roles.map((role) => role.id),
      ),
    ],
  );

/** @param {boolean} enabled @param {api.ConfigACLTarget[]} targets */
function enableCard(enabled, targets) {
  const exempt = ["root", "hacluster"].includes(live.session.user);
  return section(
    [
      "Access control lists ",
      h("span", { class: "badge", "data-tone": enabled && "good" }, enabled ? "Enabled" : "Disabled"),
    ],
    "While ACLs are enabled, users other than root and hacluster can read and change only what their roles allow.",
    ifEditable(
      commandButton(
        enabled ? "Disable ACLs" : "Enable ACLs",
        "cluster_property.set_properties",
        { cluster_properties: { "enable-acl": String(!enabled) } },
        { permission },
      ),
    ),
    !enabled &&
      hasPermission(permission) &&
      (!exempt || targets.length === 0) &&
      h(
        "p",
        { class: "callout", "data-tone": "warn" },
        exempt
          ? "No user or group has a role. If you enable ACLs now, only root and hacluster keep their access."
          : `ACLs will apply to you. Before you enable them, give ${live.session.user} a role with write access to /cib.`,
      ),
  );
}

/**
 * permissionFields returns the fields for one permission. withPermission turns their values into the API's list.
 * @returns {FieldSpec[]}
 */
const permissionFields = () => [
  { name: "_access", label: "Access", required: true, value: "read", choices: ["read", "write", "deny"] },
  {
    name: "_scope_type",
    label: "Selected by",
    required: true,
    value: "xpath",
    choices: [
      ["xpath", "XPath expression"],
      ["id", "Element ID"],
    ],
  },
  {
    name: "_scope",
    label: "XPath or ID",
    required: true,
    description: "For example, /cib for the whole cluster, or the ID of a resource. Access includes nested elements.",
  },
];

/** @param {string} command @returns {(params: Params) => Command} */
const withPermission = (command) => (params) => [
  command,
  { ...params, permission_info_list: [[params._access, params._scope_type, params._scope]] },
];

/** @param {api.ConfigACLRole[]} roles */
function rolesCard(roles) {
  /** @param {api.ConfigACLRole} role */
  const row = ({ id, description, permissions = [] }) => [
    [id, description && h("div", { class: "small muted" }, description)],
    entryList(permissions.map(permissionEntry)),
    ifEditable([
      formButton("Add permission", "acl.add_permission", {
        name: `Add permission to ${id}`,
        title: `Add a permission to ${id}`,
        permission,
        fixed: { role_id: id },
        fields: permissionFields(),
        build: withPermission("acl.add_permission"),
      }),
      rowButton("Remove", `Remove role ${id}`, "acl.remove_role", { role_id: id }, { permission }),
    ]),
  ];
  return section(
    "Roles",
    "A role is a list of permissions. If several select the same element, deny overrides write, and write overrides read.",
    ifEditable(
      formButton("Add role ...", "acl.create_role", {
        permission,
        fields: ["role_id", "description", ...permissionFields()],
        build: withPermission("acl.create_role"),
      }),
    ),
    roles.length === 0 ? emptyState("No roles") : table("Roles", ["Role", "Permissions"], roles.map(row)),
  );
}

/** @param {Child[]} entries */
const entryList = (entries) =>
  entries.length === 0
    ? h("span", { class: "muted" }, "None")
    : h(
        "ul",
        { class: "entries" },
        entries.map((entry) => h("li", { class: "row" }, entry)),
      );

/** @param {api.ConfigACLPermission} entry */
function permissionEntry({ id, kind, scope = [] }) {
  const text = scope.map((v) => (v.name === "xpath" ? v.value : `${v.name.replace("reference", "id")} ${v.value}`));
  return [
    h("span", { class: "badge", "data-tone": { deny: "bad", write: "info", read: null }[kind] }, kind),
    h("code", null, text.join(", ")),
    ifEditable(
      rowButton(
        "Remove",
        `Remove permission ${id}`,
        "acl.remove_permission",
        { permission_id: id },
        { permission, class: "link" },
      ),
    ),
  ];
}

// targetCommands holds the commands for users and for groups, and the parameter that names the user or group.
const targetCommands = {
  user: {
    key: "target_id",
    create: "acl.create_target",
    remove: "acl.remove_target",
    assign: "acl.assign_role_to_target",
    unassign: "acl.unassign_role_from_target",
  },
  group: {
    key: "group_id",
    create: "acl.create_group",
    remove: "acl.remove_group",
    assign: "acl.assign_role_to_group",
    unassign: "acl.unassign_role_from_group",
  },
};

/** @param {api.ConfigACLTarget[]} targets @param {string[]} roleIDs */
function targetsCard(targets, roleIDs) {
  /** @param {[string, {create: string, key: string}]} entry */
  const addButton = ([kind, { create, key }]) =>
    formButton(`Add ${kind} ...`, create, { permission, fields: [key, { name: "role_list", choices: roleIDs }] });
  return section(
    "Users and groups",
    "A user has the roles of the account and of its groups. The account must be a member of haclient.",
    ifEditable(Object.entries(targetCommands).map(addButton)),
    targets.length === 0
      ? emptyState("No users or groups")
      : table(
          "Users and groups",
          ["Name", "Type", "Roles"],
          targets.map((target) => targetRow(target, roleIDs)),
        ),
  );
}

/** @param {api.ConfigACLTarget} target @param {string[]} roleIDs */
function targetRow({ id, name, kind, roles }, roleIDs) {
  const { key, remove, assign, unassign } = targetCommands[kind],
    unassigned = roleIDs.filter((role) => !roles.includes(role));
  /** @param {string} role */
  const roleEntry = (role) => [
    role,
    ifEditable(
      rowButton(
        "Unassign",
        `Unassign ${role} from ${kind} ${name}`,
        unassign,
        { role_id: role, [key]: id },
        { permission, class: "link" },
      ),
    ),
  ];
  return [
    name,
    capitalize(kind),
    entryList(roles.map(roleEntry)),
    ifEditable([
      unassigned.length > 0 &&
        formButton("Assign role", assign, {
          name: `Assign role to ${kind} ${name}`,
          title: `Assign a role to ${kind} ${name}`,
          permission,
          fixed: { [key]: id },
          fields: [{ name: "role_id", choices: unassigned }],
        }),
      rowButton("Remove", `Remove ${kind} ${name}`, remove, { [key]: id }, { permission }),
    ]),
  ];
}
