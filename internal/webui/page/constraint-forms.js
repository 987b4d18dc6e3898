// The forms for every kind of constraint.

import { find, h, must } from "./dom.js";
import { configWithBatch } from "./batch.js";
import { formButton, formDialog } from "./form.js";
import { createControl } from "./controls.js";
import { commandButton } from "./plan.js";
import { actionMenu, named, openButton } from "./resource-forms.js";

/**
 * constraintButtons returns the buttons that edit and remove a constraint.
 * @param {api.ConfigConstraint} constraint
 * @returns {Child}
 */
export const constraintButtons = ({ id, request }) => [
  request && named(openButton("Edit ...", () => editConstraint(id, request)) || null, `Edit ${id}`),
  named(
    commandButton("Remove", "constraint.delete", { constraint_id: id }, { title: `Remove constraint ${id}` }),
    `Remove ${id}`,
  ),
];

/**
 * editConstraint opens a form that replaces a constraint in one change. Parameters without a field keep their values.
 * @param {string} id
 * @param {api.ConstraintRequest} request
 */
async function editConstraint(id, { command, params }) {
  const fields = editFields(constrainable(await configWithBatch()))[command];
  /** @param {[string, unknown]} entry */
  const isShown = ([name]) => fields.some((f) => (typeof f === "string" ? f : f.name) === name);
  formDialog(command, {
    title: `Edit constraint ${id}`,
    fields,
    values: Object.fromEntries(Object.entries(params).filter(isShown)),
    fixed: Object.fromEntries(Object.entries(params).filter((entry) => !isShown(entry))),
    before: [{ command: "constraint.delete", params: { constraint_id: id } }],
    build: (entered) => [command, Object.fromEntries(Object.entries(entered).filter(([, value]) => value !== ""))],
  });
}

/**
 * editFields returns the fields for editing a constraint, by the command that creates it.
 * @param {string[]} choices the resources to offer
 * @returns {Record<string, FieldSpec[]>}
 */
function editFields(choices) {
  /** @param {string} name @param {boolean} [open] */
  const resource = (name, open) => ({ name, choices, open });
  /** @param {string} name @param {ControlSpec} [spec] @returns {FieldSpec} */
  const options = (name, spec) => ({ name, whole: true, show: true, ...spec });
  /** @param {string[]} show @returns {FieldSpec[]} */
  const withSets = (show) => [
    { name: "resource_set_list", control: setsControl, choices, show },
    options("constraint_options"),
  ];
  return {
    "constraint.location.create": [resource("resource_id", true), "node", "score"],
    "constraint.location.create_with_rule": [resource("resource_id", true), "rule", "score", "role"],
    "constraint.colocation.create": [
      resource("resource_id"),
      "resource_role",
      resource("with_resource_id"),
      "with_resource_role",
      "score",
    ],
    "constraint.order.create": [
      ...[resource("first_resource_id"), "first_action", resource("then_resource_id"), "then_action", "kind"],
      options("options", { options: "order_set", show: ["symmetrical"] }),
    ],
    "constraint.ticket.create": [resource("resource_id"), "ticket_key", options("options")],
    "constraint.colocation.create_with_set": withSets(["sequential", "role"]),
    "constraint.order.create_with_set": withSets(["sequential", "require-all", "action"]),
    "constraint.ticket.create_with_set": withSets(["role"]),
  };
}

/**
 * constrainable returns the resources that a constraint can name, which excludes those inside a clone or bundle.
 * @param {api.Config} config
 * @param {string} [always] a resource to include in any case
 * @returns {string[]}
 */
function constrainable({ resources }, always) {
  const byID = new Map(resources.map((r) => [r.id, r]));
  /** @param {api.ConfigResource} r @returns {boolean} */
  const isInsideClone = (r) => {
    const parent = byID.get(r.parent ?? "");
    return parent !== undefined && (["clone", "bundle"].includes(parent.kind) || isInsideClone(parent));
  };
  return resources.filter((r) => r.id === always || !isInsideClone(r)).map((r) => r.id);
}

/**
 * addConstraintButton returns the button that offers all kinds of constraints. id is the resource to preselect, if any.
 * @param {string} [id]
 */
export const addConstraintButton = (id) =>
  openButton("Add constraint ...", async () => {
    const choices = constrainable(await configWithBatch(), id);
    actionMenu("Add a constraint", [...plainKinds(id, choices), ...setKinds(id, choices)]);
  });

/** @param {string | undefined} id @param {string[]} choices @returns {MenuItem[]} */
const plainKinds = (id, choices) => [
  [
    formButton("Location ...", "constraint.location.create_with_rule", {
      title: "Add a location constraint",
      fields: [
        { name: "resource_id", value: id, choices },
        { name: "_node", label: "Node", refers: "node", required: true },
        { name: "score", value: "INFINITY", required: true },
        "role",
      ],
      // As in pcs, only a rule can be limited to a role.
      build: ({ resource_id, _node: node, score, role }) =>
        role
          ? ["constraint.location.create_with_rule", { resource_id, rule: `#uname eq ${node}`, score, role }]
          : ["constraint.location.create", { resource_id, node, score }],
    }),
    "Prefer or avoid a node.",
  ],
  [
    formButton("Location with a rule ...", "constraint.location.create_with_rule", {
      title: "Add a location constraint with a rule",
      fields: [
        { name: "resource_id", value: id, choices, open: true, description: "A resource, or regexp%PATTERN." },
        "rule",
        "score",
        "role",
        "constraint_id",
      ],
    }),
    "Select the nodes by their attributes, or limit the constraint to certain times.",
  ],
  [
    formButton("Colocation ...", "constraint.colocation.create", {
      title: "Add a colocation constraint",
      fields: [
        { name: "resource_id", value: id, choices },
        "resource_role",
        { name: "with_resource_id", choices },
        "with_resource_role",
        "score",
      ],
    }),
    "Keep two resources together or apart.",
  ],
  [
    formButton("Order ...", "constraint.order.create", {
      title: "Add an order constraint",
      fields: [
        { name: "first_resource_id", choices },
        "first_action",
        { name: "then_resource_id", value: id, choices },
        "then_action",
        "kind",
        "symmetrical",
      ],
    }),
    "Start, stop, promote or demote one resource before another.",
  ],
  [
    formButton("Ticket ...", "constraint.ticket.create", {
      title: "Add a ticket constraint",
      fields: [{ name: "resource_id", value: id, choices }, "ticket_key", { name: "options", show: true }],
    }),
    "Run a resource only at the site that holds a ticket.",
  ],
];

/** @param {string | undefined} id @param {string[]} choices @returns {MenuItem[]} */
function setKinds(id, choices) {
  /** @param {string[]} show */
  const sets = (show) => ({
    name: "resource_set_list",
    control: setsControl,
    choices,
    show,
    value: id && [{ ids: [id] }],
  });
  return [
    [
      formButton("Colocation with sets ...", "constraint.colocation.create_with_set", {
        title: "Add a colocation constraint with sets",
        intro:
          "In a sequential set, each resource is placed with the one before it. Each set is placed with the next set.",
        fields: [sets(["sequential", "role"]), { name: "constraint_options", show: true }],
      }),
      "Keep several resources together or apart.",
    ],
    [
      formButton("Order with sets ...", "constraint.order.create_with_set", {
        title: "Add an order constraint with sets",
        intro: "The sets start one after another. The resources in a sequential set also start in order.",
        fields: [sets(["sequential", "require-all", "action"]), { name: "constraint_options", show: true }],
      }),
      "Order several resources, some of which may start in parallel.",
    ],
    [
      formButton("Ticket with sets ...", "constraint.ticket.create_with_set", {
        title: "Add a ticket constraint with sets",
        fields: [sets(["role"]), { name: "constraint_options", show: true }],
      }),
      "Make several resources depend on one ticket.",
    ],
  ];
}

/** @typedef {{ids?: string[], options?: Record<string, string>}} ResourceSet */

/**
 * setsControl edits a list of resource sets. show lists the set options that apply to the kind of constraint.
 * @param {ResolvedSpec} spec
 * @param {ControlContext} context
 * @returns {Control}
 */
function setsControl({ choices, options, show, value }, context) {
  const known = context.tables[String(options)].filter((o) => show === true || show?.includes(o.name));
  const area = h("div", { class: "stack" });
  /** @type {Map<Element, () => unknown>} */
  const readers = new Map();
  const renumber = () => [...area.children].forEach((set, n) => (find(set, "legend").textContent = `Set ${n + 1}`));
  /** @param {ResourceSet} [resourceSet] */
  const addSet = ({ ids, options: configured } = {}) => {
    const members = createControl(
        { type: "list", name: "ids", label: "Resources", required: true, choices, value: ids },
        context,
      ),
      settings = createControl(
        { type: "pairs", label: "Set options", options: known, show: true, value: configured, whole: true },
        context,
      );
    find(settings.element, "legend").classList.add("visually-hidden");
    const remove = () => {
      set.remove();
      renumber();
      addButton.focus();
    };
    const set = h(
      "fieldset",
      { class: "resource-set stack" },
      h("legend"),
      members.element,
      settings.element,
      area.firstChild && h("div", null, h("button", { type: "button", onclick: remove }, "Remove this set")),
    );
    readers.set(set, () => ({ ids: members.read(), options: settings.read() }));
    area.append(set);
    renumber();
    return set;
  };
  const addButton = h("button", { type: "button", onclick: () => find(addSet(), "select").focus() }, "Add a set");
  /** @type {ResourceSet[]} */ (value || [{}]).forEach((set) => addSet(set));
  return {
    element: h("div", { class: "wide stack" }, area, h("div", null, addButton)),
    read: () => [...area.children].map((set) => must(readers.get(set))()),
  };
}
