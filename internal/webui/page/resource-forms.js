// Building blocks that the screens for resources, constraints, tags and defaults share.

import { find, flatten, h } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { choiceDialog, screenURL } from "./components.js";
import { createControl } from "./controls.js";

/** @param {string} id */
export const resourceLink = (id) => h("a", { href: screenURL("resource", id) }, id);

/**
 * openButton returns a button that opens a dialog for a change, or false if the user may not make changes.
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {string} [className]
 */
export const openButton = (label, onclick, className) =>
  hasPermission("write") &&
  h("button", { type: "button", class: className, "data-action": true, disabled: live.disconnected, onclick }, label);

/**
 * named gives a button, which may be null, an accessible name that tells it apart from those in other rows.
 * @param {HTMLElement | null} button
 * @param {string} name
 */
export function named(button, name) {
  button?.setAttribute("aria-label", name);
  return button;
}

/**
 * actionMenu opens a list of actions. Each item is [button, description]. Items without a button are omitted.
 * @param {string} title
 * @param {MenuItem[]} items
 */
export const actionMenu = (title, items) =>
  choiceDialog(
    title,
    h(
      "ul",
      { class: "list action-menu" },
      items.map(([button, text]) => button && h("li", null, button, text && h("span", { class: "muted" }, text))),
    ),
  );

/**
 * card returns a card with a heading and buttons.
 * @param {string} title
 * @param {Child} actions
 * @param {...Child} content
 */
export const card = (title, actions, ...content) =>
  h(
    "section",
    { class: "card" },
    h("div", { class: "head" }, h("h2", null, title), h("div", { class: "row" }, actions)),
    content,
  );

/**
 * rowActions returns the content of a row's last cell. Without buttons, it is a text for screen readers.
 * @param {Child} buttons
 */
export const rowActions = (buttons) =>
  flatten(buttons).some(Boolean)
    ? h("div", { class: "row" }, buttons)
    : h("span", { class: "visually-hidden" }, "No actions");

/**
 * actionTable returns a table whose last column holds buttons. Each row is a list of cell contents.
 * @param {string} caption
 * @param {string[]} headings
 * @param {Child[][]} rows
 */
export const actionTable = (caption, headings, rows) =>
  h(
    "table",
    { class: "table action-table" },
    h("caption", { class: "visually-hidden" }, caption),
    h(
      "thead",
      null,
      h(
        "tr",
        null,
        headings.map((text) => h("th", { scope: "col" }, text)),
        h("th", { scope: "col" }, h("span", { class: "visually-hidden" }, "Actions")),
      ),
    ),
    h(
      "tbody",
      null,
      rows.map((cells) =>
        h(
          "tr",
          null,
          cells.slice(0, -1).map((cell) => h("td", null, cell)),
          h("td", null, rowActions(cells.at(-1))),
        ),
      ),
    ),
  );

// commonMeta lists the meta attributes that always have a field.
export const commonMeta = ["resource-stickiness", "priority", "migration-threshold", "failure-timeout", "target-role"];

/**
 * metaControl returns the control for the meta attributes of a kind of resource. tables holds the known options.
 * @param {OptionTables} tables
 * @param {api.ConfigResource["kind"]} kind
 * @param {api.ConfigValue[]} [value]
 */
export const metaControl = (tables, kind, value) =>
  createControl(
    {
      type: "pairs",
      label: kind === "clone" ? "Clone options and meta attributes" : "Meta attributes",
      options: kind === "clone" ? [...tables.clone, ...tables.meta] : tables.meta,
      show:
        kind === "clone" ? ["clone-max", "promoted-max", "notify", "interleave", "resource-stickiness"] : commonMeta,
      value,
    },
    { tables },
  );

/**
 * metaSection is like metaControl, but its element is collapsed unless attributes are configured.
 * @param {OptionTables} tables
 * @param {api.ConfigResource["kind"]} kind
 * @param {api.ConfigValue[]} [value]
 */
export function metaSection(tables, kind, value = []) {
  const { element, read } = metaControl(tables, kind, value),
    legend = find(element, "legend");
  legend.classList.add("visually-hidden");
  return {
    element: h(
      "details",
      { class: "meta", open: value.length > 0 || kind !== "primitive" },
      h("summary", null, legend.textContent),
      element,
    ),
    read,
  };
}

/**
 * onConfig calls draw now, and again whenever the configuration has changed. It returns a function that stops this.
 * @param {(config: api.Config) => unknown} draw
 */
export async function onConfig(draw) {
  let version = "";
  const update = async () => {
    const config = await live.config();
    if (config.version === version) return;
    version = config.version;
    try {
      await draw(config);
    } catch (error) {
      version = ""; // try again with the next snapshot
      throw error;
    }
  };
  await update();
  return live.on("snapshot", () => update().catch(() => {}));
}
