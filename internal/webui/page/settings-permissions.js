// The Settings page for pcsd permissions. They are stored outside the CIB, so the page reloads them after each event.

import { h, setChildren } from "./dom.js";
import { get, statusOf } from "./api.js";
import { live, hasPermission, reloadOnEvents } from "./live.js";
import { capitalize, emptyState, renderIfChanged, valueList } from "./components.js";
import { formButton } from "./form.js";
import { rowButton, section, table } from "./sections.js";

const permission = "grant";

/** @type {Record<string, string>} */
const levels = {
  read: "View the status, the configuration and the history.",
  write: "Change the configuration, and start and stop nodes. Includes read.",
  grant: "Change permissions. With write, also change ACLs.",
  full: "Includes the other three. Also fence, add and remove nodes, and read the nodes' tokens.",
};

/** @param {HTMLElement} root */
export async function show(root) {
  const denied = () => emptyState("You cannot view the permissions", "This page needs the grant permission.");
  if (!hasPermission(permission)) return void setChildren(root, denied());
  const load = async () => {
    const list = await get("permissions").then(
      (response) => response.permissions,
      async (error) => {
        if (statusOf(error) !== 403) throw error;
        live.session = await get("session"); // the user has just lost the permission
        return null;
      },
    );
    renderIfChanged(root, list, () => setChildren(root, list ? cards(list, load) : denied()));
  };
  return reloadOnEvents(load);
}

/** @param {api.Permission[]} list @param {() => unknown} reload */
function cards(list, reload) {
  const addButton = formButton("Add user or group ...", "permissions.set", {
    class: "primary",
    permission,
    fields: ["type", "name", levelsField(["read"])],
    values: { type: "user" },
    onApplied: reload,
  });
  /** @param {api.Permission} entry */
  const row = ({ type, name, allow }) => [
    name,
    capitalize(type),
    h(
      "div",
      { class: "row" },
      Object.keys(levels).map((level) => allow.includes(level) && h("span", { class: "badge" }, level)),
    ),
    [
      formButton("Edit", "permissions.set", {
        name: `Edit permissions of ${type} ${name}`,
        title: `Edit the permissions of ${type} ${name}`,
        permission,
        fixed: { type, name },
        fields: [levelsField(allow)],
        onApplied: reload,
      }),
      (!allow.includes("full") || hasPermission("full")) &&
        rowButton(
          "Remove",
          `Remove permissions of ${type} ${name}`,
          "permissions.set",
          { type, name, allow: [] },
          { permission },
        ),
    ],
  ];
  return [
    section(
      "Permissions",
      "They apply to the CLI, the web UI and the APIs. root and hacluster always have all permissions.",
      addButton,
      list.length === 0
        ? emptyState("No permissions", "Only root and hacluster have access.")
        : table("Permissions", ["Name", "Type", "Permissions"], list.map(row)),
    ),
    section(
      "What each permission allows",
      "A user has the permissions of the account and of its groups. The account must be a member of haclient.",
      null,
      valueList(Object.entries(levels).map(([name, value]) => ({ name, value }))),
    ),
  ];
}

/**
 * levelsField returns the field with one checkbox per permission. Only users who have full can grant or revoke it.
 * @param {string[]} current
 * @returns {FieldSpec}
 */
const levelsField = (current) => ({
  name: "allow",
  control: ({ label, choices = [] }) => {
    const boxes = choices.map(String).map((value) =>
      h("input", {
        type: "checkbox",
        name: "allow-" + value,
        value,
        checked: current.includes(value),
        disabled: value === "full" && !hasPermission("full"),
      }),
    );
    const element = h(
      "fieldset",
      { class: "wide" },
      h("legend", null, label),
      boxes.map((box) =>
        h("label", { class: "check" }, box, h("span", null, h("b", null, box.value), " ", levels[box.value])),
      ),
    );
    return { element, read: () => boxes.filter((box) => box.checked).map((box) => box.value) };
  },
});
