// Form fields for agent parameters and operations, shared by the Create and Edit forms and the form builder.

import { findAll, h, hasItems, setChildren } from "./dom.js";
import { commandLine } from "./command-lines.js";

let fieldCount = 0;

/**
 * @typedef {object} FieldOptions
 * @property {string} [label]
 * @property {string} [value]
 * @property {string} [initial] the value that counts as unchanged
 * @property {Choice[]} [values] turns the input into a select
 * @property {string[]} [suggestions] offered while typing
 * @property {string} [type] the type of an agent parameter
 * @property {string} [placeholder]
 * @property {boolean} [required]
 * @property {boolean} [secret]
 * @property {string} [short] the description
 * @property {string} [long] the help text
 */

/**
 * field returns a labeled input with its descriptions. The long description expands only on request. Expanding it on
 * focus would move the controls below it between the press and the release of a mouse click.
 * @param {string} name
 * @param {FieldOptions} [options]
 */
export function field(
  name,
  {
    label = name,
    value = "",
    initial = value,
    values,
    suggestions,
    type,
    placeholder,
    required,
    secret,
    short,
    long,
  } = {},
) {
  const id = `field-${++fieldCount}`,
    describedBy = [short && id + "-s", long && long !== short && id + "-l"].filter(Boolean).join(" ");
  const choices = hasItems(values) ? values : type === "boolean" ? ["true", "false"] : null;
  const common = { id, name, required, "data-initial": initial, "aria-describedby": describedBy || null };
  const input = choices
    ? h(
        "select",
        common,
        h("option", { value: "" }, placeholder ? `${placeholder} (default)` : required ? "Select ..." : "default"),
        [...optionLabels(choices, value)].map(([v, text]) => h("option", { value: v, selected: v === value }, text)),
      )
    : h("input", {
        ...common,
        value,
        placeholder,
        list: suggestions && id + "-o",
        autocomplete: secret ? "new-password" : "off",
        type: secret ? "password" : "text",
        spellcheck: "false",
        inputmode: type === "integer" && "numeric",
      });
  return h(
    "div",
    { class: "field" },
    h("label", { for: id }, label, required && h("span", { class: "muted" }, " (required)")),
    input,
    suggestions &&
      h(
        "datalist",
        { id: id + "-o" },
        suggestions.map((v) => h("option", { value: v })),
      ),
    short && h("div", { class: "small muted", id: id + "-s" }, short),
    describedBy.includes("-l") &&
      h(
        "details",
        { class: "small" },
        h("summary", { "aria-label": `Help for ${label}` }, "Help"),
        h("div", { class: "long", id: id + "-l" }, long),
      ),
  );
}

/**
 * optionLabels returns the label of each choice, by value. It adds the current value if that is not one of the choices.
 * @param {Choice[]} choices
 * @param {string} current
 */
function optionLabels(choices, current) {
  const all = choices.flat().includes(current) ? choices : [...choices, current];
  return new Map(all.filter(Boolean).map((choice) => (Array.isArray(choice) ? choice : [choice, choice])));
}

/**
 * changedValues returns, by name, the values of the fields in container that differ from their initial values.
 * @param {HTMLElement} container
 */
export const changedValues = (container) =>
  Object.fromEntries(
    findAll(container, "input[data-initial], select[data-initial]")
      .filter((i) => i.value !== i.dataset.initial)
      .map((i) => [i.name, i.value]),
  );

/**
 * parameterFields returns the fields for an agent's parameters. Required, common and configured parameters come first,
 * and the others are collapsed. preset has values that are sent unless the user changes them.
 * @param {{parameters: KnownOption[]}} agent
 * @param {{common?: string[], configured?: api.ConfigValue[], preset?: Record<string, string>}} [options]
 */
export function parameterFields(agent, { common = [], configured = [], preset = {} } = {}) {
  const values = new Map(configured.map((v) => [v.name, v]));
  /** @type {KnownOption[]} */
  const known = [
    ...agent.parameters,
    ...configured
      .filter((v) => !agent.parameters.some((p) => p.name === v.name))
      .map((v) => ({ name: v.name, secret: v.secret })),
  ];
  /** @param {KnownOption} p */
  const parameterField = (p) => {
    const current = values.get(p.name),
      masked = current?.secret || current?.value?.includes("******"); // never save a masked value
    return field(p.name, {
      value: masked ? "" : (current?.value ?? preset[p.name]),
      initial: p.name in preset ? "" : undefined,
      values: p.values,
      type: p.type,
      secret: p.secret || masked,
      required: p.required && !masked,
      placeholder: masked ? "Set. Type a new value to change it." : p.default,
      short: p.shortdesc,
      long: p.longdesc,
    });
  };
  /** @param {KnownOption} p */
  const rank = (p) =>
    p.required ? -2 : common.includes(p.name) ? common.indexOf(p.name) : values.has(p.name) ? 50 : 99;
  const first = known.filter((p) => rank(p) < 99).sort((a, b) => rank(a) - rank(b)),
    rest = known.filter((p) => rank(p) === 99);
  return h(
    "fieldset",
    { class: "fields", hidden: known.length === 0 },
    h("legend", null, "Parameters"),
    first.map(parameterField),
    rest.length > 0 &&
      h("details", null, h("summary", null, `${rest.length} more parameters`), rest.map(parameterField)),
  );
}

/** Parameters of a new fence device. Most BMCs have IPMI 1.5 turned off, but it is the default of fence_ipmilan. */
export const fenceDevicePreset = { lanplus: "true" };

/**
 * findAgent returns the agent that a user means by name, which can omit the standard and the provider. As in pcs, an
 * OCF agent takes precedence. It returns undefined if there is no such agent or if the name is ambiguous.
 * @param {string[]} agents
 * @param {string} name
 * @returns {string | undefined}
 */
export function findAgent(agents, name) {
  if (agents.includes(name)) return name;
  const found = agents.filter((agent) => agent.toLowerCase().endsWith(":" + name.toLowerCase())),
    ocf = found.filter((agent) => agent.startsWith("ocf:"));
  return [found, ocf].find((list) => list.length === 1)?.[0];
}

/**
 * agentNotFound returns the error for a name that findAgent does not accept.
 * @param {string} name
 * @returns {string}
 */
export const agentNotFound = (name) =>
  `'${name}' is not the name of exactly one installed agent. Select an agent from the list.`;

const editableActions = ["monitor", "start", "promote", "demote", "stop"];

/**
 * operationFields returns fields for operation intervals and timeouts. It covers only the first operation with each
 * name and role, because "pcs resource update" replaces only that operation.
 *
 * The result's read(includeMonitors) returns the modified operations, and also the unmodified monitors if
 * includeMonitors is true. Each operation has all of its options, because pcs replaces an operation as a whole.
 * @param {api.ConfigOperation[]} [configured]
 */
export function operationFields(configured = []) {
  /** @param {api.ConfigOperation} o @param {string} name */
  const option = (o, name) => o.options?.find((v) => v.name === name)?.value;
  /** @param {api.ConfigOperation} o */
  const operationKey = (o) => `${o.name} ${option(o, "role") ?? ""}`;
  const known = configured.filter(
    (o, n) =>
      editableActions.includes(o.name) &&
      configured.findIndex((other) => operationKey(other) === operationKey(o)) === n,
  );
  const all = [
    ...["monitor", "start", "stop"]
      .filter((name) => !known.some((o) => o.name === name))
      .map((name) => ({ id: "", name, options: [] })),
    ...known,
  ];
  const rows = all
    .sort((a, b) => editableActions.indexOf(a.name) - editableActions.indexOf(b.name))
    .map((o) => ({
      o,
      fields: (o.name === "monitor" ? ["interval", "timeout"] : ["timeout"]).map((name) =>
        field(name, {
          label: [o.name, option(o, "role"), name].filter(Boolean).join(" "),
          value: option(o, name),
          placeholder: "default",
        }),
      ),
    }));
  const fieldset = h(
    "fieldset",
    { class: "fields" },
    h("legend", null, "Operations"),
    rows.map((r) => r.fields),
  );
  const read = (includeMonitors = false) =>
    rows
      .map(({ o, fields }) => ({
        o,
        changed: Object.fromEntries(fields.flatMap((f) => Object.entries(changedValues(f)))),
      }))
      .filter(({ o, changed }) => Object.keys(changed).length > 0 || (includeMonitors && o.name === "monitor"))
      .map(({ o, changed }) => {
        const current = { ...Object.fromEntries((o.options ?? []).map((v) => [v.name, v.value])), ...changed };
        return {
          name: o.name,
          ...Object.fromEntries(
            Object.entries(current).filter(([name, value]) => value && !(name === "interval" && value === "0s")),
          ),
        };
      });
  return Object.assign(fieldset, { read });
}

/**
 * newOperationFields is like operationFields, for a resource that does not exist yet. pcs adds all of the agent's
 * monitors unless the command names one. That includes monitors with a check level, which usually fail without further
 * parameters, so read() names the other monitors explicitly. It also does so if the user has modified any monitor.
 * @param {api.Agent} agent
 */
export function newOperationFields(agent) {
  const basic = agent.monitors.filter((m) => !m.options?.some((o) => o.name === "OCF_CHECK_LEVEL"));
  const fieldset = operationFields(basic),
    read = fieldset.read;
  fieldset.read = () => read(basic.length < agent.monitors.length || read().some((o) => o.name === "monitor"));
  return fieldset;
}

/**
 * commandPreview shows the command line for the [command, params] that build() returns while the user fills in a form.
 * Passwords are masked before they are sent.
 * @param {HTMLFormElement} form
 * @param {() => Command} build
 */
export function commandPreview(form, build) {
  const code = h("code");
  let latestRequest = 0;
  const draw = async () => {
    const request = ++latestRequest,
      secrets = findAll(form, "input[type=password]").map((input) => input.name);
    /** @type {Command} */
    const masked = JSON.parse(
      JSON.stringify(build(), (name, value) =>
        value && typeof value === "string" && secrets.includes(name) ? "*****" : value,
      ),
    );
    const line = await commandLine(...masked);
    if (request === latestRequest) setChildren(code, line);
  };
  form.addEventListener("input", draw);
  return { element: h("div", { class: "command", "aria-label": "Command line" }, code), draw };
}
