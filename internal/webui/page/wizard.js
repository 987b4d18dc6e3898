// The Wizard screen. A wizard is one form whose commands are applied as one batch.

import { h, setChildren } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { pageHeader } from "./components.js";
import { configWithBatch } from "./batch.js";
import { onSubmit } from "./form.js";
import { previewCommand } from "./plan.js";
import { wizards } from "./welcome.js";
import { serviceWizard } from "./wizard_service.js";
import { fencingWizard } from "./wizard_fencing.js";

/** @param {RouteParams} params */
export const title = ({ id = "" }) => (Object.hasOwn(wizards, id) ? wizards[id].title : "Wizard");

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { id = "" }) {
  if (!Object.hasOwn(wizards, id)) throw new Error("Page not found.");
  const { title, description } = wizards[id],
    header = pageHeader(title, description);
  if (!hasPermission("write"))
    return setChildren(root, header, h("p", { class: "card" }, "This requires the write permission."));
  const config = await configWithBatch();
  // A wizard has its form's content, steps() for the batch, and next() for the URL that shows the result.
  const { content, steps, next } = await (id === "fencing" ? fencingWizard(config) : serviceWizard(config, id));
  const message = h("div", { class: "callout", "data-tone": "bad", role: "alert", hidden: true });
  const form = h(
    "form",
    { class: "form wizard-form", "aria-label": title },
    content,
    message,
    h(
      "div",
      { class: "foot row" },
      h("button", { class: "primary", "data-action": true, disabled: live.disconnected }, "See the plan"),
    ),
  );
  onSubmit(form, message, async () => {
    const outcome = await previewCommand("batch", { steps: steps() }, { title });
    if (outcome && form.isConnected) location.hash = outcome === "batched" ? "#/create" : next();
  });
  setChildren(root, header, form);
}
