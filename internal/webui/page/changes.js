// The Changes screen: who changed the configuration, when and why, with a diff and an Undo button for each change.

import { h, hasItems, messageOf, setChildren, syncChildren, timestamp } from "./dom.js";
import { get } from "./api.js";
import { copyButton, dialog, diffView } from "./dialog.js";
import { reloadOnEvents, fetchHistory } from "./live.js";
import { pageHeader } from "./components.js";
import { commandButton } from "./plan.js";

export const title = () => "Changes";

const pageSize = 50;

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { id: selectedID }) {
  const message = h("span", { role: "status" }),
    list = h("ol", { class: "timeline change-list" });
  const moreButton = h(
    "button",
    {
      type: "button",
      hidden: true,
      onclick: () => {
        limit += pageSize;
        load().catch((error) => setChildren(message, error.message));
      },
    },
    "Show older changes",
  );
  let limit = pageSize;
  setChildren(root, pageHeader("Configuration changes", message), list, moreButton);
  return reloadOnEvents(load);

  /** @returns {Promise<void>} */
  async function load() {
    const { groups, oldest = 0 } = await fetchHistory({ kind: "change", since: "1970-01-01", last: limit + 1 });
    const changes = groups
      .slice(-limit)
      .filter((change) => change.kind === "change")
      .reverse();
    moreButton.hidden = groups.length <= limit;
    if (selectedID && !moreButton.hidden && limit < 1000 && !changes.some((change) => change.id === selectedID)) {
      // the URL refers to an older change
      limit *= 4;
      return load();
    }
    setChildren(
      message,
      changes.length > 0
        ? "Expand a change to see its diff. A change can be undone unless a later change depends on it."
        : "No changes are recorded.",
      oldest > 0 && [" The history starts at ", timestamp(oldest), "."],
    );
    syncChildren(
      list,
      changes,
      (change) => change.id,
      (change) => changeItem(change, change.id === selectedID),
    );
    if (selectedID) list.querySelector("details[open]")?.scrollIntoView({ block: "center" });
    selectedID = undefined;
  }
}

/** @param {api.EventGroup} change @param {boolean} open */
function changeItem(change, open) {
  const body = h("div", null, "...");
  const details = h(
    "details",
    { class: "event-group", open, ontoggle: () => details.open && loadDetails(body, change) },
    h(
      "summary",
      null,
      timestamp(change.at),
      h(
        "span",
        { class: "event-text" },
        h("code", null, change.command || change.title),
        change.reason && h("q", { class: "muted small" }, change.reason),
      ),
      h("span", { class: "kind" }, change.user, " · ", change.id),
    ),
    body,
  );
  return h(
    "li",
    null,
    details,
    change.undoable && commandButton("Undo", "history.undo", { change: change.id }, { title: `Undo ${change.id}` }),
  );
}

/** @param {HTMLElement} body @param {api.EventGroup} change */
async function loadDetails(body, change) {
  try {
    const { diff: lines, group } = await get("history/{id}", { id: change.id });
    setChildren(
      body,
      hasItems(lines) ? diffView(lines) : h("p", { class: "muted" }, "No diff is recorded."),
      hasItems(group.lines) &&
        h(
          "ul",
          { class: "outcomes" },
          group.lines.map((text) => h("li", null, text)),
        ),
      h(
        "div",
        { class: "row" },
        h("button", { type: "button", onclick: () => showConfigAfter(change) }, "View configuration"),
        h("a", { href: "#/events/" + encodeURIComponent(change.id) }, "View resulting events"),
      ),
    );
  } catch (error) {
    setChildren(body, h("p", { class: "bad" }, messageOf(error)));
  }
}

/**
 * showConfigAfter opens a dialog with the whole configuration as it was after a change.
 * @param {api.EventGroup} change
 */
async function showConfigAfter(change) {
  const text = h("pre", { class: "code", tabindex: "0" }, "..."),
    modal = dialog(`Configuration after ${change.id}`, text);
  const { config } = await get("history/{id}", { id: change.id, config: 1 }).catch((error) => ({
    config: [messageOf(error)],
  }));
  setChildren(text, (config ?? ["This configuration is no longer in the history."]).join("\n").trim());
  modal.append(
    h(
      "div",
      { class: "row" },
      copyButton(() => text.textContent),
      h("button", { type: "button", onclick: () => modal.close() }, "Close"),
    ),
  );
}
