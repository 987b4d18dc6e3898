// The controls of the form builder, one for each type of parameter. A control is { element, read }. read() returns the
// value to send, or undefined to omit the parameter.
//
// A control is created from a spec: a parameter's descriptor (name, type, label, description, required, default,
// choices, refers, options), in which a form can replace any property. A spec can also have:
//
//   value      The initial value. For pairs, an object or a list of { name, value, secret }.
//   choices    A list of values or [value, label], or a function that returns the list for the configuration including the
//              batch. The default is the objects that "refers" names.
//   open       Accept values other than the choices, such as the name of a new group.
//   secret     Mask the input.
//   options    For pairs: the name of a table of known options, or a list in the format of an agent's parameters.
//   show       For pairs: the names that always have a field, or true for all known options.
//   whole      For pairs: send all values. By default, only changed values are sent, and "" for a cleared one.
//   control    (spec, context) => control. Replaces the control of the type.

import { h, setChildren } from "./dom.js";
import { field } from "./fields.js";

if (!document.querySelector("link[href='form.css']"))
  document.head.append(h("link", { rel: "stylesheet", href: "form.css" }));

const resourceIDs = (matches) => (config) => config.resources.filter(matches).map((r) => r.id);
const references = {
  resource: resourceIDs((r) => !r.fences),
  group: resourceIDs((r) => r.kind === "group"),
  device: resourceIDs((r) => r.fences),
  node: (config) => config.nodes.map((n) => n.name),
  tag: (config) => Object.keys(config.tags ?? {}),
  constraint: (config) => config.constraints.map((c) => c.id),
};

// createControl returns the control for a spec. context holds config, which may be null, and the option tables.
export function createControl(spec, context) {
  const create = spec.control ?? controls[spec.type];
  if (!create) throw new Error(`The parameter ${spec.name} needs its own control.`);
  const { config } = context,
    choices = typeof spec.choices === "function" ? config && spec.choices(config) : (spec.choices ?? (config && references[spec.refers]?.(config)));
  return create({ ...spec, choices }, context);
}

function textControl({ name, label, description, required, value = "", choices, open, secret, default: placeholder }) {
  const element = field(name, {
    label,
    required,
    secret,
    placeholder,
    value: String(value),
    short: description,
    [open ? "suggestions" : "values"]: choices,
  });
  const input = element.querySelector("input, select");
  return { element, read: () => (secret ? input.value : input.value.trim()) || (value === "" ? undefined : "") };
}

function booleanControl({ name, label, description, value, default: initial }) {
  const input = h("input", { type: "checkbox", name, checked: value ?? initial === "true" });
  const element = h(
    "div",
    { class: "field wide" },
    h("label", { class: "check" }, input, label),
    description && h("div", { class: "small muted" }, description),
  );
  return { element, read: () => input.checked };
}

// listControl edits an ordered list. Without choices, it is a text field with values separated by spaces.
function listControl(spec) {
  if (!spec.choices) {
    const description = spec.description ?? "Separate the values with spaces.";
    const text = textControl({ ...spec, description, value: spec.value?.join(" ") });
    return { element: text.element, read: () => text.read()?.split(/\s+/).filter(Boolean) };
  }
  const items = [...(spec.value ?? [])];
  const element = field(spec.name, { label: spec.label, required: spec.required, values: [""], short: spec.description });
  const select = element.querySelector("select"),
    list = h("ol", { class: "picked", "aria-label": `${spec.label}: selected` });
  const button = (text, name, edit) =>
    h("button", { type: "button", "aria-label": name, onclick: () => (edit(), draw(), select.focus()) }, text);
  const draw = () => {
    select.required = Boolean(spec.required) && items.length === 0;
    setChildren(
      select,
      h("option", { value: "" }, "Select ..."),
      spec.choices.filter((c) => !items.includes(c)).map((c) => h("option", { value: c }, c)),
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

// pairsControl edits name-value pairs. Any name can be added, and known names have their help and choices.
function pairsControl({ label, description, options, value, show = [], whole, required }, { tables }) {
  const known = (typeof options === "string" ? tables[options] : options) ?? [];
  const configured = Array.isArray(value) ? value : Object.entries(value ?? {}).map(([name, value]) => ({ name, value }));
  const inputs = new Map(),
    area = h("div", { class: "fields" });
  const inputFor = (name) => {
    if (inputs.has(name)) return inputs.get(name);
    const o = known.find((o) => o.name === name) ?? {},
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
    inputs.set(name, element.querySelector("input, select"));
    return inputs.get(name);
  };
  [...(show === true ? known.map((o) => o.name) : show), ...configured.map((v) => v.name)].forEach(inputFor);
  const others = known.map((o) => o.name).filter((name) => !inputs.has(name));
  const hint = [description, configured.length > 0 && !whole && "Clear a value to remove it."].filter(Boolean).join(" ");
  const element = h(
    "fieldset",
    { class: "pairs wide" },
    h("legend", null, label),
    hint && h("p", { class: "small muted" }, hint),
    area,
    show !== true && nameAdder(inputs.size > 0 ? "Add another by name" : "Name", others, (name) => inputFor(name).focus()),
  );
  const read = () => {
    const sent = [...inputs].filter(([, i]) => (whole ? i.value : i.value !== i.dataset.initial));
    if (required && sent.length === 0) throw new Error(`${label}: no value was changed.`);
    return Object.fromEntries(sent.map(([name, i]) => [name, i.value]));
  };
  return { element, read };
}

// nameAdder returns a field in which the user enters a name, and passes the name to add.
function nameAdder(label, suggestions, add) {
  const element = field("_new_name", { label, suggestions }),
    input = element.querySelector("input");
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

const controls = {
  string: textControl,
  seconds: textControl,
  boolean: booleanControl,
  list: listControl,
  pairs: pairsControl,
  operation: (spec, context) => pairsControl({ ...spec, whole: true }, context),
};
