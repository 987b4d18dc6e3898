// The generic form builder. It creates the form for an API command from the descriptor that the node serves, and
// submits it through the plan dialog.
//
//   formButton("Ban ...", "resource.ban", { fixed: { resource_id: id }, fields: ["node", "lifetime"] })
//
// commandForm returns a form, formDialog shows the form in a dialog, and formButton opens that dialog. FormOptions
// in types/ui.d.ts describes their options.
//
// Empty fields are omitted. A field that the user has cleared is sent as "". An unknown command or parameter is an
// error here, and also in TestFiles_NameOnlyExistingCommands.

import { findAll, h, must, setChildren, targetOf } from "./dom.js";
import { RefusalsError, post, refusalText, refusalsOf } from "./api.js";
import { live, hasPermission } from "./live.js";
import { dialog } from "./dialog.js";
import { configWithBatch, dependentPlan } from "./batch.js";
import { previewCommand } from "./plan.js";
import { commandCatalog } from "./catalog.js";
import { createControl } from "./controls.js";

/**
 * commandForm returns a promise for a form element.
 * @param {string} command
 * @param {FormOptions} [options]
 */
export async function commandForm(command, options = {}) {
  const { title = command, intro, fixed = {}, values = {}, build, submitLabel = "See the plan", onCancel } = options;
  const { commands, options: tables } = await commandCatalog();
  const specs = fieldSpecs(command, commands[command], options);
  // Only references need the configuration, which a node without a running cluster does not have.
  const config = specs.some((s) => (s.refers && !s.choices) || s.control || typeof s.choices === "function")
    ? await configWithBatch().catch(() => null)
    : null;
  const controls = specs.map((s) => ({
    name: s.name,
    ...createControl({ value: values[s.name], ...s }, { config, tables }),
  }));
  const message = h("div", { class: "bad", role: "alert", hidden: true });
  const form = h(
    "form",
    { class: "command-form", "aria-label": title, "data-command": command },
    intro && h("p", { class: "muted" }, intro),
    h(
      "div",
      { class: "fields" },
      controls.map((control) => control.element),
    ),
    message,
    h(
      "div",
      { class: "foot row" },
      h("button", { class: "primary", "data-action": true, disabled: live.disconnected }, submitLabel),
      onCancel && h("button", { type: "button", onclick: onCancel }, "Cancel"),
    ),
  );
  /** @returns {Command} */
  const read = () => {
    const entered = controls.map((control) => [control.name, control.read()]).filter(([, v]) => v !== undefined);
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

/**
 * fieldSpecs merges the fields that a form asks for with the command's descriptor.
 * @param {string} command
 * @param {api.CommandDescriptor | undefined} descriptor
 * @param {FormOptions} options
 */
function fieldSpecs(command, descriptor, { fields, fixed = {}, values = {} }) {
  if (!descriptor) throw new Error(`The node does not have the command ${command}.`);
  /** @param {string} name */
  const parameter = (name) => {
    /** @type {(ControlSpec & {name: string}) | undefined} */
    const found = name.startsWith("_") ? { name, type: "string" } : descriptor.parameters.find((p) => p.name === name);
    if (!found) throw new Error(`The command ${command} does not have the parameter ${name}.`);
    return found;
  };
  Object.keys({ ...fixed, ...values }).forEach(parameter);
  fields ??= descriptor.parameters.filter((p) => !p.optional && !p.override && !(p.name in fixed));
  return fields
    .filter((f) => f !== false && f !== undefined)
    .map((f) => (typeof f === "string" ? parameter(f) : { ...parameter(f.name), ...f }));
}

/**
 * completeParams drops the form's own fields, and adds null for each parameter that must be present.
 * @param {api.CommandDescriptor} descriptor
 * @param {Params} params
 */
const completeParams = (descriptor, params) =>
  Object.fromEntries([
    ...descriptor.parameters.filter((p) => !p.optional).map((p) => [p.name, null]),
    ...Object.entries(params).filter(([name, value]) => !name.startsWith("_") && value !== undefined),
  ]);

/**
 * checkAndPreview opens the plan dialog, unless the command has errors that cannot be overridden. It throws those, so
 * that the form can show them where the user can correct them.
 * @param {string} command
 * @param {Params} params
 * @param {string} title
 */
export async function checkAndPreview(command, params, title) {
  const plan = await post("plan", { command, params }),
    { errors = [] } = (await dependentPlan({ command, params }, plan)) ?? plan;
  if (errors.some((e) => !e.force)) throw new RefusalsError(errors);
  return previewCommand(command, params, { title });
}

/**
 * onSubmit calls submit when the form is submitted. If submit throws, each error is shown at the field that it names,
 * or else in the element message.
 * @param {HTMLFormElement} form
 * @param {HTMLElement} message
 * @param {() => unknown} submit
 */
export function onSubmit(form, message, submit) {
  form.addEventListener("input", (e) => clearError(targetOf(e)));
  form.addEventListener("submit", async (e) => {
    e.preventDefault();
    if (form.ariaBusy === "true") return;
    form.ariaBusy = "true";
    form.querySelectorAll("[aria-invalid]").forEach(clearError);
    message.hidden = true;
    try {
      await submit();
    } catch (error) {
      showErrors(form, message, refusalsOf(error));
    } finally {
      form.ariaBusy = null;
    }
  });
}

/** @param {HTMLFormElement} form @param {HTMLElement} message @param {api.Refusal[]} refusals */
function showErrors(form, message, refusals) {
  const inputs = findAll(form, ".field > :is(input, select)[name]");
  const unplaced = [];
  for (const refusal of refusals) {
    const text = refusalText(refusal),
      input = rejectedInput(refusal, inputs);
    if (input) showError(input, text);
    else unplaced.push(h("p", null, text));
  }
  setChildren(message, unplaced);
  message.hidden = unplaced.length === 0;
  const [first] = findAll(form, "[aria-invalid]");
  if (first) first.focus();
  else message.scrollIntoView({ block: "center" });
}

/**
 * rejectedInput returns the input that an error is about, or undefined if that is unknown or ambiguous.
 * @param {api.Refusal} refusal
 * @param {Input[]} inputs
 */
function rejectedInput({ name, value }, inputs) {
  const byValue = inputs.filter((i) => i.value === value),
    byName = inputs.filter((i) => i.name === name);
  return [byValue.filter((i) => byName.includes(i)), byName, byValue].find((found) => found.length === 1)?.[0];
}

/** @param {Input} input @param {string} text */
function showError(input, text) {
  const id = input.id + "-e";
  if (input.ariaInvalid) return must(document.getElementById(id)).append(h("div", null, text));
  input.after(h("div", { id, class: "bad small field-error", role: "alert" }, h("div", null, text)));
  input.ariaInvalid = "true";
  input.setAttribute("aria-errormessage", id);
  input.closest("details")?.setAttribute("open", "");
}

/** @param {Element} input */
function clearError(input) {
  if (!input.ariaInvalid) return;
  document.getElementById(input.id + "-e")?.remove();
  input.ariaInvalid = null;
  input.removeAttribute("aria-errormessage");
}

/**
 * formDialog shows a command's form in a dialog.
 * @param {string} command
 * @param {FormOptions} [options]
 */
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

/**
 * formButton returns a button that opens a command's form, or null if the user lacks the permission. In addition to
 * the options of a form, it accepts class, permission, and name for an accessible name that differs from the label.
 * @param {string} label
 * @param {string} command
 * @param {FormOptions & ButtonOptions & {name?: string}} [options]
 */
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
