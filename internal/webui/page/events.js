// The Events screen: the cluster's history, grouped by root cause, newest first.

import { find, h, hasItems, setChildren, syncChildren, timestamp } from "./dom.js";
import { get } from "./api.js";
import { fetchHistory, isGroup, live, reloadOnEvents } from "./live.js";
import { downtimeBadge, eventOrigin, eventSummary, pageHeader, renderIfChanged } from "./components.js";
import { timelineChart } from "./timeline.js";
import { copyButton, diffView } from "./dialog.js";

/** @param {RouteParams} params */
export const title = ({ id }) => id ?? "Events";

/** @type {Record<string, string>} */
const kindLabels = {
  change: "configuration",
  view: "membership",
  transition: "transition",
  action: "resource",
  fencing: "fencing",
  command: "command",
  silence: "short outage",
  tolerated: "tolerated failure",
  replication: "replication",
};
const periods = {
  "1h": "Last hour",
  "1d": "Last 24 hours",
  "7d": "Last 7 days",
  "30d": "Last 30 days",
  "1970-01-01": "All time",
};
const pageSize = 100;
/** @param {string} id */
const eventURL = (id) => "#/events/" + encodeURIComponent(id);

/**
 * formatOffset formats the time between the root cause and an event.
 * @param {number} ms
 */
const formatOffset = (ms) =>
  ms < 60_000 ? `+${(ms / 1000).toFixed(1)} s` : `+${Math.floor(ms / 60_000)} min ${Math.floor((ms / 1000) % 60)} s`;

/**
 * eventTree returns a nested list in which each event is below its cause. The event with the ID marked is highlighted.
 * @param {api.EventGroup} group
 * @param {string} [marked]
 */
function eventTree(group, marked) {
  const top = h("ul", { class: "tree" });
  /** @type {HTMLElement[]} */
  const ancestors = [];
  for (const e of group.events ?? []) {
    const item = h(
      "li",
      null,
      h(
        "div",
        { class: e.id === marked && "highlighted" },
        h("span", { class: "when" }, formatOffset(e.at - group.at)),
        " ",
        e.text,
        " ",
        h("a", { class: "id", href: eventURL(e.id) }, e.id),
      ),
    );
    const parent = ancestors[Math.min(e.depth, ancestors.length) - 1];
    if (!parent) top.append(item);
    else (parent.querySelector(":scope > ul") ?? parent.appendChild(h("ul"))).append(item);
    ancestors.length = Math.min(e.depth, ancestors.length);
    ancestors.push(item);
  }
  return top;
}

/**
 * groupDetails returns the outcomes of an event group, and all of its events with their times.
 * @param {api.EventGroup} group
 * @param {string} [marked]
 */
const groupDetails = (group, marked) => [
  group.title !== group.summary && h("p", { class: group.command && "code" }, group.title),
  hasItems(group.lines) &&
    h(
      "ul",
      { class: "outcomes" },
      group.lines.map((text) => h("li", null, text)),
    ),
  group.events &&
    group.events.length > 1 &&
    h(
      "details",
      { class: "all", open: Boolean(marked) },
      h("summary", null, `All ${group.events.length} events`),
      eventTree(group, marked),
    ),
  h(
    "p",
    { class: "row muted small" },
    !marked && h("a", { href: eventURL(group.id) }, `Link to ${group.id}`),
    group.kind === "change" && h("a", { href: "#/changes/" + encodeURIComponent(group.id) }, "View change"),
    copyButton(() => historyText([group]), "Copy", group.id),
  ),
];

/**
 * syncHistory shows event groups, which the user can expand, and the gaps in the history.
 * @param {HTMLElement} list
 * @param {HistoryEntry[]} entries
 */
export const syncHistory = (list, entries) =>
  syncChildren(
    list,
    entries,
    (entry) => (isGroup(entry) ? entry.id : "gap" + entry.from),
    (entry) =>
      isGroup(entry)
        ? h("li", null, h("details", { class: "event-group" }, h("summary"), h("div")))
        : h("li", { class: "gap" }),
    (item, entry) =>
      isGroup(entry)
        ? renderIfChanged(item, entry, () => updateGroup(find(item, "details"), entry))
        : setChildren(item, timestamp(entry.from), " to ", timestamp(entry.to), ": ", entry.text),
  );

/** @param {HTMLDetailsElement} details @param {api.EventGroup} group */
function updateGroup(details, group) {
  const [summary, body] = details.children;
  setChildren(
    summary,
    timestamp(group.at),
    h(
      "span",
      { class: "event-text" },
      h("span", null, eventSummary(group), " ", downtimeBadge(group)),
      eventOrigin(group),
      group.reason && h("q", { class: "muted small" }, group.reason),
    ),
    h("span", { class: "kind" }, kindLabels[group.kind] ?? group.kind),
  );
  const fill = () => details.open && setChildren(body, groupDetails(group));
  details.ontoggle = fill;
  fill();
}

/** @param {number} ms */
const formatTime = (ms) => new Date(ms).toLocaleString("sv"); // "2026-11-23 08:04:50", in local time

/**
 * historyText formats event groups as "pcs history" prints them.
 * @param {HistoryEntry[]} groups
 */
const historyText = (groups) =>
  groups
    .map((s) =>
      !isGroup(s)
        ? `${formatTime(s.from)} to ${formatTime(s.to)}: ${s.text}`
        : [`${formatTime(s.at)}  ${s.title}  ${s.id}`, ...(s.lines ?? []).map((line) => " ".repeat(21) + line)].join(
            "\n",
          ),
    )
    .join("\n") + "\n";

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { id, ...query }) {
  if (id) return showEvent(root, id);
  // The history is also available while cluster services are stopped.
  const config = live.snapshot.state.running ? await live.config() : { resources: [], nodes: [] };
  /** @param {string} name @param {string} label @param {Record<string, string>} values @param {string} [emptyLabel] */
  const filterSelect = (name, label, values, emptyLabel) =>
    h(
      "label",
      null,
      label,
      h(
        "select",
        { name },
        emptyLabel && h("option", { value: "" }, emptyLabel),
        Object.entries(values).map(([value, optionLabel]) =>
          h("option", { value, selected: (query[name] ?? (name === "since" ? "1d" : "")) === value }, optionLabel),
        ),
      ),
    );
  /** @param {string[]} list */
  const asOptions = (list) => Object.fromEntries(list.map((name) => [name, name]));
  const form = h(
    "form",
    {
      class: "filters",
      "aria-label": "Filter",
      onchange: applyFilter,
      onsubmit: (e) => {
        e.preventDefault();
        applyFilter();
      },
    },
    filterSelect("since", "Period", periods),
    filterSelect("resource", "Resource", asOptions(config.resources.map((r) => r.id)), "Any"),
    filterSelect("node", "Node", asOptions(config.nodes.map((n) => n.name)), "Any"),
    filterSelect("kind", "Type", kindLabels, "Any"),
    h("label", null, "User", h("input", { name: "user", value: query.user, placeholder: "Any", autocomplete: "off" })),
    h("label", null, "Until", h("input", { type: "datetime-local", name: "until", value: query.until })),
  );
  const message = h("span", { role: "status" }),
    list = h("ol", { class: "timeline" });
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
    "Show older events",
  );
  const untilTime = () => query.until && new Date(query.until).toISOString(),
    chartQuery = () => ({ since: query.since ?? "1d", until: untilTime(), resource: query.resource }),
    chart = timelineChart(chartQuery());
  let limit = pageSize;
  /** @type {{all: HistoryEntry[], oldest?: number}} */
  let result = { all: [] };
  setChildren(
    root,
    pageHeader(
      "Events",
      message,
      copyButton(() => historyText(result.all.slice(0, limit).toReversed()), "Copy as text"),
    ),
    form,
    chart.element,
    list,
    moreButton,
  );

  function draw() {
    syncHistory(list, result.all.slice(0, limit));
    moreButton.hidden = result.all.length <= limit;
    const filtered = Object.entries(query).some(([name, value]) => value && name !== "since");
    setChildren(
      message,
      result.all.length > 0 ? null : filtered ? "No events match the filter." : "No events in this period.",
      !!result.oldest && [" The history starts at ", timestamp(result.oldest), "."],
    );
  }
  async function load() {
    const until = untilTime(),
      requestedQuery = query;
    const response = await fetchHistory({ since: "1d", ...query, until, last: limit + 1 });
    if (requestedQuery !== query) return; // the filter changed during the request
    result = response;
    draw();
  }
  function applyFilter() {
    query = Object.fromEntries(
      [...new FormData(form)].flatMap(([name, value]) => (value ? [[name, String(value)]] : [])),
    );
    history.replaceState(null, "", "#/events?" + new URLSearchParams(/** @type {Record<string, string>} */ (query)));
    limit = pageSize;
    chart.update(chartQuery());
    load().catch((error) => setChildren(message, error.message));
  }
  const stopReloading = await reloadOnEvents(load).catch((error) => {
    chart.stop();
    throw error;
  });
  return () => {
    stopReloading();
    chart.stop();
  };
}

/**
 * showEvent shows one event with its cause, its consequences and its configuration diff.
 * @param {HTMLElement} root
 * @param {string} id
 */
async function showEvent(root, id) {
  return reloadOnEvents(async () => {
    const { group, diff: lines } = await get("history/{id}", { id });
    setChildren(
      root,
      h("p", null, h("a", { href: "#/events" }, "All events")),
      pageHeader(group.summary || group.title, [timestamp(group.at), " ", downtimeBadge(group)]),
      h("div", { class: "card stack" }, groupDetails(group, id)),
      hasItems(lines) && [h("h2", null, "Configuration diff"), diffView(lines)],
    );
  });
}
