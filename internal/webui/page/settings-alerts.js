// The Settings page for alert agents and their recipients.

import { h } from "./dom.js";
import { emptyState, valueList } from "./components.js";
import { formButton } from "./form.js";
import { drawConfig, rowButton, section, table } from "./sections.js";

/** @param {HTMLElement} root */
export const show = (root) =>
  drawConfig(
    root,
    (config) => config.alerts ?? [],
    (alerts) => [
      section(
        "Alerts",
        "The cluster runs each alert agent once per recipient when a node, a resource or fencing has an event.",
        formButton("Add alert ...", "alert.create_alert", {
          class: "primary",
          fields: ["alert_id", "path", "description", "instance_attribute_dict", "meta_attribute_dict"],
        }),
        alerts.length === 0 && emptyState("No alerts", "Nobody is notified of failures."),
      ),
      alerts.map(alertCard),
    ],
  );

/**
 * attributeValues returns the initial values that the edit forms of alerts and recipients share.
 * @param {api.ConfigAlert | api.ConfigRecipient} element
 */
const attributeValues = ({ description, options, meta }) => ({
  description,
  instance_attribute_dict: options,
  meta_attribute_dict: meta,
});

/** @param {api.ConfigAlert} alert */
function alertCard(alert) {
  const { id, path, description, options = [], meta = [], recipients = [] } = alert;
  return section(
    id,
    description,
    [
      formButton("Add recipient ...", "alert.add_recipient", {
        name: `Add recipient to ${id}`,
        title: `Add a recipient to ${id}`,
        fixed: { alert_id: id },
        fields: ["recipient_value", "recipient_id", "description", "instance_attribute_dict", "meta_attribute_dict"],
      }),
      formButton("Edit ...", "alert.update_alert", {
        name: `Edit alert ${id}`,
        title: `Edit alert ${id}`,
        fixed: { alert_id: id },
        fields: [editedText("path", path), "description", "instance_attribute_dict", "meta_attribute_dict"],
        values: attributeValues(alert),
      }),
      rowButton("Remove", `Remove alert ${id}`, "alert.remove_alert", { alert_id_list: [id] }, { class: "danger" }),
    ],
    valueList([{ name: "Agent", value: path }, ...options, ...meta]),
    h("h3", null, "Recipients"),
    recipients.length === 0
      ? h("p", { class: "muted" }, "None. The agent runs once per event, without a recipient.")
      : table(`Recipients of ${id}`, ["Recipient", "ID", "Settings"], recipients.map(recipientRow)),
  );
}

/**
 * editedText returns the field for a required value. A value that contains a masked secret starts empty, so that the
 * mask is never saved.
 * @param {string} name
 * @param {string} value
 */
const editedText = (name, value) =>
  value.includes("******")
    ? { name, description: "The value contains a secret. Leave the field empty to keep it." }
    : { name, value, required: true };

/** @param {api.ConfigRecipient} recipient */
function recipientRow(recipient) {
  const { id, value, description, options = [], meta = [] } = recipient;
  const settings = [...options, ...meta].map((v) => `${v.name}=${v.secret ? "••••••" : (v.value ?? "")}`).join(", ");
  return [
    [value, description && h("div", { class: "small muted" }, description)],
    id,
    settings || h("span", { class: "muted" }, "None"),
    [
      formButton("Edit", "alert.update_recipient", {
        name: `Edit recipient ${id}`,
        title: `Edit recipient ${id}`,
        fixed: { recipient_id: id },
        fields: [editedText("recipient_value", value), "description", "instance_attribute_dict", "meta_attribute_dict"],
        values: attributeValues(recipient),
      }),
      rowButton("Remove", `Remove recipient ${id}`, "alert.remove_recipient", { recipient_id_list: [id] }),
    ],
  ];
}
