// Components that the overview, resource and node screens share.

import { formatDuration, relativeTime, h, setChildren, syncChildren } from "./dom.js";
import { dialog, remedy } from "./dialog.js";
import { reloadOnEvents, live, fetchHistory, hasPermission } from "./live.js";

export const screenURL = (screen, id) => `#/${screen}/${encodeURIComponent(id)}`;

// stateLabels maps the states of cells to their labels.
export const stateLabels = {
  runs: "Started",
  promoted: "Promoted",
  unpromoted: "Unpromoted",
  partial: "Partial",
  starting: "Starting",
  stopping: "Stopping",
  failed: "Failed",
  lost: "Unclean",
  could: "Allowed",
  "may-not": "Not allowed",
};

export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1).toLowerCase();

// shortNodeName removes the domain from a node name if all nodes have the same domain.
export function shortNodeName(name) {
  const domain = name.slice(name.indexOf(".")),
    nodes = live.snapshot.status.nodes;
  return domain.length < name.length && nodes.length > 1 && nodes.every((n) => n.name.endsWith(domain))
    ? name.slice(0, -domain.length)
    : name;
}

/**
 * placementParts describes where a resource is active or has failed, with one part per state. The active states come
 * first, because a resource that has failed on one node may well be running on another.
 * @param {Record<string, {is: string}>} [cells]
 * @returns {{state: string, text: string}[]}
 */
export function placementParts(cells = {}) {
  const byState = Object.groupBy(Object.keys(cells), (node) => cells[node].is),
    nodeList = (nodes) => (nodes.length > 3 ? `${nodes.length} nodes` : nodes.map(shortNodeName).join(", "));
  const parts = ["promoted", "runs", "unpromoted", "partial", "starting", "stopping", "lost", "failed"]
    .filter((state) => byState[state])
    .map((state) => ({ state, text: `${stateLabels[state]} on ${nodeList(byState[state])}` }));
  return parts.length > 0 ? parts : [{ state: "stopped", text: "Stopped" }];
}

/**
 * placement renders the placementParts, each in the color of its state.
 * @param {Record<string, {is: string}>} [cells]
 * @returns {HTMLElement[]}
 */
export const placement = (cells) => placementParts(cells).map(({ state, text }) => h("span", { class: "state", "data-state": state }, text));

// nodeState returns the data-state value that selects the icon and color for a node.
export const nodeState = (n) => live.snapshot.dashboard?.nodes[n.name]?.state ?? "stopped";

// renderIfChanged calls render unless data is the same as in the previous call for this element.
export function renderIfChanged(element, data, render) {
  const text = JSON.stringify(data);
  if (element.renderedData === text) return;
  element.renderedData = text;
  render();
}

// pageHeader returns a screen's title and optional description, with its buttons.
export const pageHeader = (title, description, ...actions) =>
  h(
    "div",
    { class: "head" },
    h("div", { class: "title" }, h("h1", {}, title), description && h("p", { class: "muted" }, description)),
    h("div", { class: "row" }, actions),
  );

// emptyState returns the placeholder for an empty list: what is missing, an optional explanation, and buttons.
export const emptyState = (title, description, ...actions) =>
  h(
    "div",
    { class: "empty" },
    h("b", {}, title),
    description && h("p", {}, description),
    actions.some(Boolean) && h("div", { class: "row" }, actions),
  );

// alarm returns an item for alarmList. severity is "critical", "warning" or "info", and text is one short line. The
// optional details unfold below the line, and the optional action is a button or a link.
export function alarm({ severity, text, details, action }) {
  const line = [h("span", { class: "badge" }, capitalize(severity)), " ", h("span", {}, text)];
  return h(
    "li",
    { class: "alarm", "data-severity": severity },
    [details].flat(Infinity).some(Boolean)
      ? h("details", {}, h("summary", { class: "alarm-line" }, line), h("div", { class: "alarm-details" }, details))
      : h("div", { class: "alarm-line" }, line),
    action && h("div", { class: "alarm-actions row" }, action),
  );
}

// alarmList returns a card with the given alarms.
export const alarmList = (alarms) => h("div", { class: "card" }, h("ul", { class: "alarms" }, alarms));

const severities = ["critical", "warning", "info"];
const severityRank = (p) => severities.indexOf(p.severity);
const maxVisibleAlarms = 5;

// faultsOf groups problems by the fault that causes them. It returns the faults, the most severe first.
export function faultsOf(problems = []) {
  return [...Map.groupBy(problems, (p) => p.fault || p.text).values()]
    .map((list) => ({ problems: list, severity: severities[Math.min(...list.map(severityRank))] }))
    .sort((a, b) => severityRank(a) - severityRank(b));
}

// problemList returns a card with one alarm per fault, or null if there are no problems. Only the first few are
// visible, so that they do not push the resources off the screen.
export function problemList(problems) {
  if (!problems?.length) return null;
  const items = faultsOf(problems).map(faultAlarm),
    visible = items.length <= maxVisibleAlarms ? items.length : maxVisibleAlarms - 1,
    card = alarmList(items.slice(0, visible));
  if (visible < items.length) {
    const rest = h("ul", { class: "alarms" }, items.slice(visible));
    card.append(h("details", { class: "more-alarms" }, h("summary", {}, `${items.length - visible} more`), rest));
  }
  return card;
}

// faultAlarm returns the alarm for one fault. Its button previews the server's action if there is one, and otherwise
// opens the affected resource or node. The screen of that resource or node has its own buttons.
function faultAlarm({ problems, severity }) {
  const [first] = problems,
    onOwnScreen = isCurrentScreen(subjectURL(first)),
    fix = hasPermission("write") && problems.find((p) => p.action);
  const texts = new Set(problems.flatMap((p) => p.fix ?? []).filter((text) => text !== fix?.fix?.[0]));
  const action = !onOwnScreen && subjectLink(first, "Details", "button");
  const item = alarm({
    severity,
    text: first.summary,
    details: [
      problems.map((p) => p.text !== first.summary && h("p", {}, p.text, " ", subjectLink(p, "Details"))),
      [...texts].map(remedy),
    ],
    action: action || h("span"),
  });
  if (fix && !onOwnScreen)
    import("./remedies.js")
      .then(({ actionButton }) => setChildren(item.lastChild, actionButton(fix.action)))
      .catch(() => {}); // the link remains, and the header reports a lost connection
  const addOutput = async ({ target }) => (await import("./failures.js")).showFailures(target.lastChild, first.resource);
  if (first.resource && !onOwnScreen) item.querySelector("details")?.addEventListener("toggle", addOutput, { once: true });
  return item;
}

const subjectURL = ({ resource, node }) => (resource ? screenURL("resource", resource) : node && screenURL("node", node));

const isCurrentScreen = (href) => href === location.hash.split("?")[0];

// subjectLink returns a link to the resource or node of a problem, unless there is none or it is the current screen.
function subjectLink(problem, label, className) {
  const href = subjectURL(problem);
  return (
    Boolean(href) &&
    !isCurrentScreen(href) &&
    h("a", { class: className, href, "aria-label": `Details of ${problem.resource || problem.node}` }, label)
  );
}

// choiceDialog opens a dialog that closes as soon as the user selects a link or an action in it.
export function choiceDialog(title, ...content) {
  const modal = dialog(title, ...content, h("form", { method: "dialog", class: "foot row" }, h("button", {}, "Close")));
  modal.addEventListener("click", (e) => e.target.closest("a, [data-action]") && modal.close());
}

// downtimeBadge returns the longest downtime in an event group, or false if no resource was down.
export function downtimeBadge({ downtime_ms: ms, downtime_at_most: atMost }) {
  if (!ms) return false;
  const length = ms < 100 ? `${ms} ms` : ms < 90_000 ? `${(ms / 1000).toFixed(1)} s` : formatDuration(ms);
  return h("span", { class: "badge" }, `down for ${atMost ? "at most " : ""}${length}`);
}

// eventSummary returns the one line that describes an event group, with an icon if something failed.
export const eventSummary = (group) =>
  h(
    "span",
    { class: "event-summary", "data-tone": group.failed && "bad" },
    group.summary || group.command || group.title,
  );

// eventOrigin returns the user and the command that caused an event group, or false if no command caused it.
export const eventOrigin = ({ user, command, summary }) =>
  Boolean(user || command) &&
  h("span", { class: "event-origin", title: command }, user, command && summary && [" ", h("code", {}, command)]);

// recentEvents returns a card with the latest events that match query, and a function that stops its updates.
export function recentEvents(query) {
  const list = h("ol", { class: "list" }),
    message = h("p", { class: "muted" });
  const load = async () => {
    const { all } = await fetchHistory({ since: "30d", last: 5, ...query });
    syncChildren(
      list,
      all.filter((group) => group.id).slice(0, 5),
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
    stopped;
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

// valueList renders name-value pairs. A secret is shown as dots.
export const valueList = (list) =>
  list?.length > 0
    ? h(
        "dl",
        { class: "values" },
        list.map((v) => [
          h("dt", {}, v.name),
          h("dd", {}, v.secret ? h("span", { "aria-label": "secret" }, "••••••") : String(v.value)),
        ]),
      )
    : h("p", { class: "muted" }, "None");
