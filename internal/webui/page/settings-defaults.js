// The Defaults page of the Settings screen: the values that apply to resources and operations that do not set their own.

import { h, setChildren } from "./dom.js";
import { runQuery } from "./operations.js";
import { formButton } from "./form.js";
import { commandButton } from "./plan.js";
import { emptyState, valueList } from "./components.js";
import { actionTable, card, commonMeta, named, onConfig } from "./resource-forms.js";

const sections = /** @type {const} */ ([
  {
    noun: "resource",
    heading: "Resource defaults",
    show: commonMeta.filter((name) => name !== "target-role"),
    read: "cib_options.resource_defaults_config",
    create: "cib_options.resource_defaults_create",
    update: "cib_options.resource_defaults_update",
    remove: "cib_options.resource_defaults_remove",
  },
  {
    noun: "operation",
    heading: "Operation defaults",
    show: /** @type {string[]} */ (["timeout"]),
    read: "cib_options.operation_defaults_config",
    create: "cib_options.operation_defaults_create",
    update: "cib_options.operation_defaults_update",
    remove: "cib_options.operation_defaults_remove",
  },
]);

/** @param {(typeof sections)[number]} section */
async function sectionCard({ noun, heading, show, read, create, update, remove }) {
  const { result } = await runQuery(read);
  /** @param {DefaultsSet} defaultsSet */
  const row = ({ id, nvpairs, rule }) => [
    [valueList(nvpairs), h("div", { class: "muted small" }, id)],
    rule?.as_string ?? "Always",
    [
      formButton("Change ...", update, {
        title: heading,
        name: `Change ${id} ...`,
        fixed: { nvset_id: id },
        fields: [{ name: "nvpairs", value: nvpairs, show }],
      }),
      named(commandButton("Remove", remove, { nvset_id_list: [id] }, { title: `Remove ${id}` }), `Remove ${id}`),
    ],
  ];
  return card(
    heading,
    formButton("Add ...", create, {
      title: `Add ${noun} defaults`,
      name: `Add ${noun} defaults ...`,
      fields: [{ name: "nvpairs", show }, "nvset_rule", { name: "nvset_options", show: ["id", "score"] }],
    }),
    result.meta_attributes.length > 0
      ? actionTable(heading, ["Values", "Applies"], result.meta_attributes.map(row))
      : emptyState(`No ${noun} defaults`, "The built-in defaults apply."),
  );
}

/** @param {HTMLElement} root */
export const show = (root) =>
  onConfig(async () => setChildren(root, h("div", { class: "stack" }, await Promise.all(sections.map(sectionCard)))));
