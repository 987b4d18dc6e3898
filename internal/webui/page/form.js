// The generic form builder. It creates the form for an API command from the descriptor that the node serves, and
// submits it through the plan dialog.
//
//   formButton("Ban ...", "resource.ban", { title: `Ban ${id}`, fixed: { resource_id: id }, fields: ["node", "lifetime"] })
//
// commandForm returns a form, formDialog shows the form in a dialog, and formButton opens that dialog. Their options:
//
//   title      The heading of the dialogs, and the accessible name of the form.
//   intro      Text or elements to show above the fields.
//   fixed      Parameters that are sent but not shown.
//   fields     The fields, in order. The default is every parameter that is not fixed, optional or an override. An item
//              is a parameter name, or an object with a name and properties that replace those of the descriptor (see
//              controls.js). A name that starts with "_" is not a parameter: only build() receives its value.
//   values     The initial values, by field name.
//   build      (params) => [command, params]. Adjusts the request before it is sent.
//   before     Requests, as { command, params }, that run before the command in the same change.
//   submit     async (command, params) => applied. Replaces the check and the plan dialog, for example in a wizard. An
//              error that it throws is shown in the form.
//   onApplied  (params) => {}. Called when the command was applied, but not when it was added to the batch.
//   onDone     Called in both cases.
//   submitLabel, onCancel()
//
// Empty fields are omitted. A field that the user has cleared is sent as "". An unknown command or parameter is an
// error here, and also in TestFiles_NameOnlyExistingCommands.

import { h, setChildren } from "./dom.js";
import { post } from "./api.js";
import { live, hasPermission } from "./live.js";
import { dialog } from "./dialog.js";
import { configWithBatch, dependentPlan } from "./batch.js";
import { previewCommand } from "./plan.js";
import { createControl } from "./controls.js";

let catalog;

// commandCatalog returns a promise for { commands, options }: the descriptors and the tables of known options.
export function commandCatalog() {
  return (catalog ??= fetch("commands.json")
    .then((response) => response.json())
    .catch(() => {
      catalog = null;
      throw new Error("The node is not responding.");
    }));
}

// commandForm returns a promise for a form element.
export async function commandForm(command, options = {}) {
  const { title = command, intro, fixed = {}, values = {}, build, submitLabel = "See the plan", onCancel } = options;
  const { commands, options: tables } = await commandCatalog();
  const specs = fieldSpecs(command, commands[command], options);
  // Only references need the configuration, which a node without a running cluster does not have.
  const config = specs.some((s) => (s.refers && !s.choices) || s.control || typeof s.choices === "function") ? await configWithBatch().catch(() => null) : null;
  const controls = specs.map((s) => [s.name, createControl({ value: values[s.name], ...s }, { config, tables })]);
  const message = h("div", { class: "bad", role: "alert", hidden: true });
  const form = h(
    "form",
    { class: "command-form", "aria-label": title, "data-command": command },
    intro && h("p", { class: "muted" }, intro),
    h(
      "div",
      { class: "fields" },
      controls.map(([, control]) => control.element),
    ),
    message,
    h(
      "div",
      { class: "foot row" },
      h("button", { class: "primary", "data-action": true, disabled: live.disconnected }, submitLabel),
      onCancel && h("button", { type: "button", onclick: onCancel }, "Cancel"),
    ),
  );
  const read = () => {
    const entered = controls.map(([name, control]) => [name, control.read()]).filter(([, v]) => v !== undefined);
    const params = { ...fixed, ...Object.fromEntries(entered) };
    const [name, built] = build?.(params) ?? [command, params];
    const step = { command: name, params: completeParams(commands[name], built) };
    return options.before ? ["batch", { steps: [...options.before, step] }] : [name, step.params];
  };
  onSubmit(form, message, async () => {
    const [name, params] = read();
    const outcome = await (options.submit?.(name, params) ?? checkAndPreview(name, params, title));
    if (outcome) options.onDone?.();
    if (outcome && outcome !== "batched") options.onApplied?.(params);
  });
  return form;
}

// fieldSpecs merges the fields that a form asks for with the command's descriptor.
function fieldSpecs(command, descriptor, { fields, fixed = {}, values = {} }) {
  if (!descriptor) throw new Error(`The node does not have the command ${command}.`);
  const parameter = (name) => {
    const found = name.startsWith("_") ? { type: "string" } : descriptor.parameters.find((p) => p.name === name);
    if (!found) throw new Error(`The command ${command} does not have the parameter ${name}.`);
    return found;
  };
  Object.keys({ ...fixed, ...values }).forEach(parameter);
  fields ??= descriptor.parameters.filter((p) => !p.optional && !p.override && !(p.name in fixed));
  return fields.filter(Boolean).map((f) => (typeof f === "string" ? parameter(f) : { ...parameter(f.name), ...f }));
}

// completeParams drops the form's own fields, and adds null for each parameter that must be present.
const completeParams = (descriptor, params) =>
  Object.fromEntries([
    ...descriptor.parameters.filter((p) => !p.optional).map((p) => [p.name, null]),
    ...Object.entries(params).filter(([name, value]) => !name.startsWith("_") && value !== undefined),
  ]);

// checkAndPreview opens the plan dialog, unless the command has errors that cannot be overridden. It throws those, so
// that the form can show them where the user can correct them.
export async function checkAndPreview(command, params, title) {
  const plan = await post("plan", { command, params }),
    { errors = [] } = (await dependentPlan({ command, params }, plan)) ?? plan;
  if (errors.some((e) => !e.force)) throw Object.assign(new Error(), { texts: errors.map((e) => e.text) });
  return previewCommand(command, params, { title });
}

// onSubmit calls submit when the form is submitted. If submit throws, each error is shown at the field that it names,
// or else in the element message.
export function onSubmit(form, message, submit) {
  form.addEventListener("input", (e) => clearError(e.target));
  form.addEventListener("submit", async (e) => {
    e.preventDefault();
    if (form.ariaBusy === "true") return;
    form.ariaBusy = "true";
    form.querySelectorAll("[aria-invalid]").forEach(clearError);
    message.hidden = true;
    try {
      await submit();
    } catch (error) {
      showErrors(form, message, error.texts ?? [error.message]);
    } finally {
      form.ariaBusy = null;
    }
  });
}

function showErrors(form, message, texts) {
  const inputs = [...form.querySelectorAll(".field > :is(input, select)[name]")];
  const unplaced = [];
  for (const text of texts) {
    const input = inputNamedBy(text, inputs);
    if (input) showError(input, text);
    else unplaced.push(h("p", null, text));
  }
  setChildren(message, unplaced);
  message.hidden = unplaced.length === 0;
  const first = form.querySelector("[aria-invalid]");
  if (first) first.focus();
  else message.scrollIntoView({ block: "center" });
}

// inputNamedBy returns the input that an error message is about, or undefined if that is ambiguous. Messages quote the
// rejected value, the option's name, or both.
function inputNamedBy(text, inputs) {
  const quoted = (s) => s && [`'${s}'`, `"${s}"`].some((q) => text.includes(q));
  const byValue = inputs.filter((i) => quoted(i.value) || quoted(`${i.name}=${i.value}`)),
    words = text.split(/[\s,:'"]+/);
  return [byValue.filter((i) => words.includes(i.name)), byValue, inputs.filter((i) => quoted(i.name))].find(
    (found) => found.length === 1,
  )?.[0];
}

function showError(input, text) {
  const id = input.id + "-e";
  if (input.ariaInvalid) return document.getElementById(id).append(h("div", null, text));
  input.after(h("div", { id, class: "bad small field-error", role: "alert" }, h("div", null, text)));
  input.ariaInvalid = "true";
  input.setAttribute("aria-errormessage", id);
  input.closest("details")?.setAttribute("open", "");
}

function clearError(input) {
  if (!input.ariaInvalid) return;
  document.getElementById(input.id + "-e")?.remove();
  input.ariaInvalid = null;
  input.removeAttribute("aria-errormessage");
}

// formDialog shows a command's form in a dialog.
export async function formDialog(command, options = {}) {
  const content = await commandForm(command, {
    ...options,
    onCancel: () => modal.close(),
    onDone: () => modal.close(),
  }).catch((error) => [
    h("p", { class: "bad", role: "alert" }, `Cannot show the form: ${error.message}`),
    h("form", { method: "dialog", class: "foot row" }, h("button", null, "Close")),
  ]);
  const modal = dialog(options.title ?? command, content);
}

// formButton returns a button that opens a command's form, or null if the user lacks the permission. In addition to
// the options of a form, it accepts class, permission, and name for an accessible name that differs from the label.
export function formButton(label, command, { class: className, permission = "write", name, ...options } = {}) {
  if (!hasPermission(permission)) return null;
  return h(
    "button",
    {
      type: "button",
      class: className,
      "aria-label": name,
      "data-action": true,
      disabled: live.disconnected,
      onclick: () => formDialog(command, { title: label.replace(/ \.\.\.$/, ""), ...options }),
    },
    label,
  );
}
