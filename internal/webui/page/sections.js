// Building blocks for the screens that list and edit parts of the configuration.

import { flatten, h, setChildren } from "./dom.js";
import { live } from "./live.js";
import { renderIfChanged } from "./components.js";
import { commandButton } from "./plan.js";
import { rowActions } from "./resource-forms.js";

if (!document.querySelector("link[href='sections.css']"))
  document.head.append(h("link", { rel: "stylesheet", href: "sections.css" }));

/**
 * section returns a card with a heading, an optional description, buttons and content.
 * @param {Child} title
 * @param {Child} description
 * @param {Child} actions
 * @param {...Child} content
 */
export const section = (title, description, actions, ...content) =>
  h(
    "section",
    { class: "card section" },
    h(
      "div",
      { class: "head" },
      h("div", { class: "title" }, h("h2", null, title), description && h("p", { class: "muted" }, description)),
      h("div", { class: "row" }, actions),
    ),
    content,
  );

/**
 * table returns a table. Each row is a list of cells, of which the first is the row's heading and the last holds its
 * buttons. headings has no entry for the buttons, and their column is omitted if no row has any.
 * @param {string} caption
 * @param {string[]} headings
 * @param {Child[][]} rows
 */
export function table(caption, headings, rows) {
  const hasActions = rows.some((cells) => flatten(cells.at(-1)).some(Boolean));
  /** @param {Child[]} rowCells */
  const row = ([name, ...cells]) =>
    h(
      "tr",
      null,
      h("th", { scope: "row" }, name),
      cells.slice(0, -1).map((cell) => h("td", null, cell)),
      hasActions && h("td", { class: "actions" }, rowActions(cells.at(-1))),
    );
  return h(
    "table",
    { class: "table stacking" },
    h("caption", { class: "visually-hidden" }, caption),
    h(
      "thead",
      null,
      h(
        "tr",
        null,
        headings.map((text) => h("th", { scope: "col" }, text)),
        hasActions && h("th", { scope: "col" }, h("span", { class: "visually-hidden" }, "Actions")),
      ),
    ),
    h("tbody", null, rows.map(row)),
  );
}

/**
 * rowButton is like commandButton, for a button that occurs once per row. name is its accessible name and the title of
 * the plan.
 * @param {string} label
 * @param {string} name
 * @param {string} command
 * @param {Params} params
 * @param {ButtonOptions} [options]
 */
export function rowButton(label, name, command, params, options) {
  const button = commandButton(label, command, params, { title: name, ...options });
  if (button) button.ariaLabel = name;
  return button;
}

/**
 * drawConfig fills root with draw(data), where data is select(config). It draws again whenever data changes, and
 * returns a function that stops the updates.
 * @template Data
 * @param {HTMLElement} root
 * @param {(config: api.Config) => Data} select
 * @param {(data: Data) => Child} draw
 */
export async function drawConfig(root, select, draw) {
  const update = async () => {
    const data = select(await live.config());
    renderIfChanged(root, data, () => setChildren(root, draw(data)));
  };
  await update();
  return live.on("snapshot", () => update().catch(() => {})); // the header reports a lost connection
}
