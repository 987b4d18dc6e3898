// Components that the overview, resource and node screens share.

import { formatDuration, h, hasItems, relativeTime, setChildren, syncChildren, targetOf } from "./dom.js";
import { dialog } from "./dialog.js";
import { fetchHistory, isGroup, live, reloadOnEvents } from "./live.js";

/** @param {string} screen @param {string} id */
export const screenURL = (screen, id) => `#/${screen}/${encodeURIComponent(id)}`;

// stateLabels maps the states of cells to their labels.
export const stateLabels = {
  started: "Started",
  promoted: "Promoted",
  unpromoted: "Unpromoted",
  "no-primary": "No primary",
  partial: "Partial",
  starting: "Starting",
  stopping: "Stopping",
  failed: "Failed",
  lost: "Unclean",
  allowed: "Allowed",
  "not-allowed": "Not allowed",
};

/** @param {string} text */
export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1).toLowerCase();

/**
 * shortNodeName removes the domain from a node name if all nodes have the same domain.
 * @param {string} name
 */
export function shortNodeName(name) {
  const domain = name.slice(name.indexOf(".")),
    nodes = live.snapshot.status.nodes;
  return domain.length < name.length && nodes.length > 1 && nodes.every((n) => n.name.endsWith(domain))
    ? name.slice(0, -domain.length)
    : name;
}

/** @type {Cell["state"][]} */
const placementStates = ["promoted", "started", "unpromoted", "no-primary", "partial", "starting", "stopping", "lost", "failed"];

/**
 * placementParts describes where a resource is active or has failed, with one part per state. The active states come
 * first, because a resource that has failed on one node may well be running on another.
 * @param {Cells} [cells]
 * @returns {{state: string, text: string}[]}
 */
export function placementParts(cells = {}) {
  const byState = Object.groupBy(Object.keys(cells), (node) => cells[node].state);
  const parts = placementStates.flatMap((state) => {
    const nodes = byState[state];
    if (!nodes) return [];
    const names = nodes.length > 3 ? `${nodes.length} nodes` : nodes.map(shortNodeName).join(", ");
    return { state, text: state === "no-primary" ? `No primary; unpromoted on ${names}` : `${stateLabels[state]} on ${names}` };
  });
  return parts.length > 0 ? parts : [{ state: "stopped", text: "Stopped" }];
}

/**
 * placement renders the placementParts, each in the color of its state.
 * @param {Cells} [cells]
 * @returns {HTMLElement[]}
 */
export const placement = (cells) =>
  placementParts(cells).map(({ state, text }) => h("span", { class: "state", "data-state": state }, text));

/**
 * findResource searches a list of resources and their members.
 * @param {api.StatusResource[] | undefined} list
 * @param {string} id
 * @returns {api.StatusResource | undefined}
 */
export function findResource(list, id) {
  for (const r of list ?? []) {
    const found = r.id === id ? r : findResource(r.children, id);
    if (found) return found;
  }
}

/**
 * nodeState returns the data-state value that selects the icon and color for a node.
 * @param {api.StatusNode} n
 */
export const nodeState = (n) => live.snapshot.dashboard?.nodes[n.name]?.state ?? "stopped";

/** @type {WeakMap<Element, string>} */
const renderedData = new WeakMap();

/**
 * renderIfChanged calls render unless data is the same as in the previous call for this element. Sections that the user
 * has unfolded in the element stay unfolded.
 * @param {Element} element
 * @param {unknown} data
 * @param {() => unknown} render
 */
export function renderIfChanged(element, data, render) {
  const text = JSON.stringify(data);
  if (renderedData.get(element) === text) return;
  renderedData.set(element, text);
  const unfolded = new Set([...element.querySelectorAll("details[open]")].map(sectionKey));
  render();
  if (unfolded.size)
    for (const details of element.querySelectorAll("details")) details.open ||= unfolded.has(sectionKey(details));
}

/**
 * sectionKey identifies a details element by its data-key attribute, or else by its summary.
 * @param {Element} details
 */
const sectionKey = (details) => details.getAttribute("data-key") ?? details.firstElementChild?.textContent;

/**
 * pageHeader returns a screen's title and optional description, with its buttons.
 * @param {Child} title
 * @param {Child} [description]
 * @param {...Child} actions
 */
export const pageHeader = (title, description, ...actions) =>
  h(
    "div",
    { class: "head" },
    h("div", { class: "title" }, h("h1", {}, title), description && h("p", { class: "muted" }, description)),
    h("div", { class: "row" }, actions),
  );

/**
 * emptyState returns the placeholder for an empty list: what is missing, an optional explanation, and buttons.
 * @param {Child} title
 * @param {Child} [description]
 * @param {...Child} actions
 */
export const emptyState = (title, description, ...actions) =>
  h(
    "div",
    { class: "empty" },
    h("b", {}, title),
    description && h("p", {}, description),
    actions.some(Boolean) && h("div", { class: "row" }, actions),
  );

/**
 * choiceDialog opens a dialog that closes as soon as the user selects a link or an action in it.
 * @param {string} title
 * @param {...Child} content
 */
export function choiceDialog(title, ...content) {
  const modal = dialog(title, ...content, h("form", { method: "dialog", class: "foot row" }, h("button", {}, "Close")));
  modal.addEventListener("click", (e) => targetOf(e).closest("a, [data-action]") && modal.close());
}

/**
 * downtimeBadge returns the longest downtime in an event group, or false if no resource was down.
 * @param {api.EventGroup} group
 */
export function downtimeBadge({ downtime_ms: ms, downtime_at_most: atMost }) {
  if (!ms) return false;
  const length = ms < 100 ? `${ms} ms` : ms < 90_000 ? `${(ms / 1000).toFixed(1)} s` : formatDuration(ms);
  return h("span", { class: "badge" }, `down for ${atMost ? "at most " : ""}${length}`);
}

/**
 * eventSummary returns the one line that describes an event group, with an icon if something failed.
 * @param {api.EventGroup} group
 */
export const eventSummary = (group) =>
  h(
    "span",
    { class: "event-summary", "data-tone": group.failed && "bad" },
    group.summary || group.command || group.title,
  );

/**
 * eventOrigin returns the user and the command that caused an event group, or false if no command caused it.
 * @param {api.EventGroup} group
 */
export const eventOrigin = ({ user, command, summary }) =>
  Boolean(user || command) &&
  h("span", { class: "event-origin", title: command }, user, command && summary && [" ", h("code", {}, command)]);

/**
 * recentEvents returns a card with the latest events that match query, and a function that stops its updates.
 * @param {{resource?: string, node?: string}} query
 */
export function recentEvents(query) {
  const list = h("ol", { class: "list" }),
    message = h("p", { class: "muted" });
  const load = async () => {
    const { all } = await fetchHistory({ since: "30d", last: 5, ...query });
    syncChildren(
      list,
      all.filter(isGroup).slice(0, 5),
      (group) => group.id,
      () => h("li"),
      (li, group) =>
        setChildren(
          li,
          h("a", { href: screenURL("events", group.id) }, eventSummary(group)),
          eventOrigin(group),
          h("span", { class: "row muted small" }, relativeTime(group.at), downtimeBadge(group)),
        ),
    );
    setChildren(message, all.length === 0 && "No events in the last 30 days.");
  };
  let stop = () => {},
    stopped = false;
  reloadOnEvents(load).then(
    (f) => (stopped ? f() : (stop = f)),
    (error) => setChildren(message, error.message),
  );
  return {
    element: h(
      "section",
      { class: "card recent-events" },
      h(
        "div",
        { class: "row spread" },
        h("h2", {}, "Recent events"),
        h("a", { href: "#/events?" + new URLSearchParams(query) }, "All events"),
      ),
      list,
      message,
    ),
    stop() {
      stopped = true;
      stop();
    },
  };
}

/**
 * valueList renders name-value pairs. A secret is shown as dots.
 * @param {api.ConfigValue[]} [list]
 */
export const valueList = (list) =>
  hasItems(list)
    ? h(
        "dl",
        { class: "values" },
        list.map((v) => [
          h("dt", {}, v.name),
          h("dd", {}, v.secret ? h("span", { "aria-label": "secret" }, "••••••") : (v.value ?? "")),
        ]),
      )
    : h("p", { class: "muted" }, "None");
