// The dialog that edits an existing resource. Secrets can be set, but are never shown.

import { h } from "./dom.js";
import { get } from "./api.js";
import { live, hasPermission } from "./live.js";
import { dialog } from "./dialog.js";
import { commandPreview, operationFields, parameterFields, changedValues } from "./fields.js";
import { commandCatalog } from "./catalog.js";
import { checkAndPreview, onSubmit } from "./form.js";
import { metaSection } from "./resource-forms.js";
import { commandButton } from "./plan.js";

/**
 * editDialog opens the dialog for a resource. Clearing a field removes the option, so that its default applies.
 * @param {string} id
 */
export async function editDialog(id) {
  if (!hasPermission("write")) return;
  const config = await live.config(),
    resource = config.resources.find((r) => r.id === id);
  if (!resource) return;
  const agent =
    resource.agent &&
    (await get("agents/{agent}", { agent: resource.agent }).catch((error) => ({
      parameters: [],
      shortdesc: error.message,
    })));
  const sections = {
    parameters: agent && parameterFields(agent, { configured: resource.parameters }),
    operations: agent && operationFields(resource.operations),
    meta: metaSection((await commandCatalog()).options, resource.kind, resource.meta),
  };
  const commandGroup = resource.fences ? "stonith" : "resource";
  /**
   * A group, clone or bundle has only meta attributes.
   * @returns {Command}
   */
  const buildCommand = () =>
    !sections.parameters || !sections.operations
      ? ["resource.meta", { resource_id: id, meta_attributes: sections.meta.read() }]
      : [
          commandGroup + ".update",
          {
            [commandGroup + "_id"]: id,
            instance_attributes: changedValues(sections.parameters),
            [resource.fences ? "operations" : "operation_list"]: sections.operations.read(),
            meta_attributes: sections.meta.read(),
          },
        ];
  const message = h("div", { class: "bad", role: "alert", hidden: true });
  const form = h(
    "form",
    { "aria-label": "Options" },
    agent && h("p", { class: "muted" }, resource.agent, ": ", agent.shortdesc),
    sections.parameters,
    sections.operations,
    sections.meta.element,
    message,
  );
  onSubmit(form, message, async () => (await checkAndPreview(...buildCommand(), `Update ${id}`)) && modal.close());
  const preview = commandPreview(form, buildCommand),
    close = () => modal.close();
  const unchanged = JSON.stringify(buildCommand()),
    submitButton = h("button", { class: "primary", disabled: true }, "See the plan");
  form.addEventListener("input", () => (submitButton.disabled = JSON.stringify(buildCommand()) === unchanged));
  form.append(
    h(
      "div",
      { class: "foot" },
      preview.element,
      h(
        "div",
        { class: "row" },
        submitButton,
        h("button", { type: "button", onclick: close }, "Cancel"),
        commandButton(
          "Delete ...",
          commandGroup + ".delete",
          { [commandGroup + "_id"]: id },
          { title: `Delete ${id}`, class: "danger" },
        ),
      ),
    ),
  );
  preview.draw();
  const modal = dialog(`Edit ${id}`, form);
  modal.classList.add("plan");
  closeWhenDeleted(modal, id);
}

/**
 * closeWhenDeleted closes the dialog when the resource is deleted, from this dialog or by anyone else.
 * @param {HTMLDialogElement} modal
 * @param {string} id
 */
function closeWhenDeleted(modal, id) {
  const check = async () => {
    if (!(await live.config()).resources.some((r) => r.id === id)) modal.close();
  };
  modal.addEventListener(
    "close",
    live.on("snapshot", () => check().catch(() => {})),
  );
}
