// The controls of the form builder, one for each type of parameter. types/ui.d.ts describes Control and ControlSpec.

import { find, h, setChildren } from "./dom.js";
import { field } from "./fields.js";

if (!document.querySelector("link[href='form.css']"))
  document.head.append(h("link", { rel: "stylesheet", href: "form.css" }));

/** @type {Record<NonNullable<api.CommandParameter["refers"]>, (config: api.Config) => string[]>} */
const references = {
  resource: (config) => config.resources.filter((r) => !r.fences).map((r) => r.id),
  group: (config) => config.resources.filter((r) => r.kind === "group").map((r) => r.id),
  device: (config) => config.resources.filter((r) => r.fences).map((r) => r.id),
  node: (config) => config.nodes.map((n) => n.name),
  tag: (config) => Object.keys(config.tags ?? {}),
  constraint: (config) => config.constraints.map((c) => c.id),
};

/**
 * createControl returns the control for a spec. context holds config, which may be null, and the option tables.
 * @param {ControlSpec} spec
 * @param {ControlContext} context
 * @returns {Control}
 */
export function createControl(spec, context) {
  const create = spec.control ?? controls[spec.type ?? "json"];
  if (!create) throw new Error(`The parameter ${spec.name} needs its own control.`);
  const source = spec.choices ?? (spec.refers && references[spec.refers]),
    choices = typeof source !== "function" ? source : context.config ? source(context.config) : undefined;
  return create({ ...spec, choices }, context);
}

/** @param {ResolvedSpec} spec */
function textControl({
  name = "",
  label,
  description,
  required,
  value = "",
  choices,
  open,
  secret,
  default: placeholder,
}) {
  const element = field(name, {
    label,
    required,
    secret,
    placeholder,
    value: String(value),
    short: description,
    [open ? "suggestions" : "values"]: choices,
  });
  const input = find(element, "input, select");
  return { element, read: () => (secret ? input.value : input.value.trim()) || (value === "" ? undefined : "") };
}

/** @param {ResolvedSpec} spec */
function booleanControl({ name, label, description, value, default: initial }) {
  const input = h("input", { type: "checkbox", name, checked: Boolean(value ?? initial === "true") });
  const element = h(
    "div",
    { class: "field wide" },
    h("label", { class: "check" }, input, label),
    description && h("div", { class: "small muted" }, description),
  );
  return { element, read: () => input.checked };
}

/**
 * listControl edits an ordered list. Without choices, it is a text field with values separated by spaces.
 * @param {ResolvedSpec} spec
 */
function listControl(spec) {
  const { choices } = spec,
    initial = /** @type {string[] | undefined} */ (spec.value);
  if (!choices) {
    const description = spec.description ?? "Separate the values with spaces.";
    const text = textControl({ ...spec, description, value: initial?.join(" ") });
    return { element: text.element, read: () => text.read()?.split(/\s+/).filter(Boolean) };
  }
  const items = [...(initial ?? [])];
  const element = field(spec.name ?? "", {
    label: spec.label,
    required: spec.required,
    values: [""],
    short: spec.description,
  });
  const select = find(element, "select"),
    list = h("ol", { class: "picked", "aria-label": `${spec.label}: selected` });
  /** @param {string} text @param {string} name @param {() => unknown} edit */
  const button = (text, name, edit) =>
    h("button", { type: "button", "aria-label": name, onclick: () => (edit(), draw(), select.focus()) }, text);
  const draw = () => {
    select.required = Boolean(spec.required) && items.length === 0;
    setChildren(
      select,
      h("option", { value: "" }, "Select ..."),
      choices
        .map(String)
        .filter((c) => !items.includes(c))
        .map((c) => h("option", { value: c }, c)),
    );
    setChildren(
      list,
      items.map((item, n) =>
        h(
          "li",
          null,
          h("span", null, item),
          n > 0 && button("↑", `Move ${item} up`, () => items.splice(n - 1, 0, ...items.splice(n, 1))),
          button("×", `Remove ${item}`, () => items.splice(n, 1)),
        ),
      ),
    );
  };
  const selected = () => (select.value ? [select.value] : []);
  select.before(list);
  select.after(button("Add", `Add to ${spec.label}`, () => items.push(...selected())));
  element.classList.add("wide", "picker");
  draw();
  return { element, read: () => [...items, ...selected()] };
}

/**
 * pairsControl edits name-value pairs. Any name can be added, and known names have their help and choices.
 * @param {ResolvedSpec} spec
 * @param {ControlContext} context
 */
function pairsControl({ label, description, options, value, show = [], whole, required }, { tables }) {
  /** @type {KnownOption[]} */
  const known = (typeof options === "string" ? tables[options] : options) ?? [];
  /** @type {api.ConfigValue[]} */
  const configured = Array.isArray(value)
    ? value
    : Object.entries(value ?? {}).map(([name, value]) => ({ name, value }));
  /** @type {Map<string, Input>} */
  const inputs = new Map();
  const area = h("div", { class: "fields" });
  /** @param {string} name */
  const inputFor = (name) => {
    const existing = inputs.get(name);
    if (existing) return existing;
    const o = known.find((o) => o.name === name) ?? { name },
      current = configured.find((v) => v.name === name),
      masked = current?.secret || current?.value?.includes("******"); // never save a masked value
    const element = field(name, {
      ...o,
      value: masked ? "" : current?.value,
      secret: o.secret || masked,
      required: o.required && !masked,
      placeholder: masked ? "Set. Type a new value to change it." : o.default,
      short: o.shortdesc,
      long: o.longdesc,
    });
    area.append(element);
    const input = find(element, "input, select");
    inputs.set(name, input);
    return input;
  };
  [...(show === true ? known.map((o) => o.name) : show), ...configured.map((v) => v.name)].forEach(inputFor);
  const others = known.map((o) => o.name).filter((name) => !inputs.has(name));
  const hint = [description, configured.length > 0 && !whole && "Clear a value to remove it."]
    .filter(Boolean)
    .join(" ");
  const element = h(
    "fieldset",
    { class: "pairs wide" },
    h("legend", null, label),
    hint && h("p", { class: "small muted" }, hint),
    area,
    show !== true &&
      nameAdder(inputs.size > 0 ? "Add another by name" : "Name", others, (name) => inputFor(name).focus()),
  );
  const read = () => {
    const sent = [...inputs].filter(([, i]) => (whole ? i.value : i.value !== i.dataset.initial));
    if (required && sent.length === 0) throw new Error(`${label}: no value was changed.`);
    return Object.fromEntries(sent.map(([name, i]) => [name, i.value]));
  };
  return { element, read };
}

/**
 * nameAdder returns a field in which the user enters a name, and passes the name to add.
 * @param {string} label
 * @param {string[]} suggestions
 * @param {(name: string) => void} add
 */
function nameAdder(label, suggestions, add) {
  const element = field("_new_name", { label, suggestions }),
    input = find(element, "input");
  /** @param {Event} e */
  const submit = (e) => {
    e.preventDefault(); // Enter must not submit the form
    const name = input.value.trim();
    input.value = "";
    if (name) add(name);
  };
  input.addEventListener("keydown", (e) => e.key === "Enter" && submit(e));
  input.after(h("button", { type: "button", onclick: submit }, "Add"));
  element.classList.add("picker");
  return element;
}

/** @type {Partial<Record<api.CommandParameter["type"], ControlFactory>>} */
const controls = {
  string: textControl,
  seconds: textControl,
  boolean: booleanControl,
  list: listControl,
  pairs: pairsControl,
  operation: (spec, context) => pairsControl({ ...spec, whole: true }, context),
};
