// The timeline chart: on which node each resource ran, and in which state, according to the history.

import { h, hasItems, setChildren, svg, timestamp } from "./dom.js";
import { get } from "./api.js";
import { live, reloadOnEvents } from "./live.js";
import { emptyState, findResource, screenURL, shortNodeName } from "./components.js";

const ranges = {
  "1h": "Last hour",
  "6h": "Last 6 hours",
  "1d": "Last 24 hours",
  "7d": "Last 7 days",
  "30d": "Last 30 days",
};
const maxRows = 10; // until the user asks for all
const laneHeight = 22,
  laneGap = 2;
const nodeColors = 6; // the number of .node-N classes in screens.css
const tickSteps = [1, 5, 15, 30, 60, 120, 300, 900, 1800, 3600, 10800, 21600, 43200, 86400, 172800, 604800]; // seconds

/** @typedef {{resource?: string, since?: string, until?: string}} TimelineQuery */

/**
 * timelineChart returns a card with the chart, and a function that stops its updates. query can have the fields
 * resource, since and until, as in the history API. If it has no since, the card has its own control for the range.
 * The result's method update(query) replaces the query.
 * @param {TimelineQuery} [query]
 */
export function timelineChart(query = {}) {
  const body = h("div", { class: "stack" }, h("p", { class: "muted" }, "Loading ..."));
  const range = h(
    "select",
    { "aria-label": "Timeline range", hidden: Boolean(query.since), onchange: () => reload() },
    Object.entries(ranges).map(([value, label]) => h("option", { value, selected: value === "1d" }, label)),
  );
  let showAll = false,
    latestRequest = 0,
    unsubscribe = () => {},
    stopped = false;
  /** @param {api.Timeline} timeline */
  const draw = (timeline) => {
    const rows = chartRows(timeline, query.resource),
      shown = showAll ? rows : rows.slice(0, maxRows);
    if (rows.length === 0) return setChildren(body, emptyState("No resource ran in this period"));
    const showMore = () => ((showAll = true), draw(timeline));
    setChildren(
      body,
      h(
        "div",
        { class: "chart" },
        shown.map((row) => chartRow(row, timeline)),
        axis(timeline),
      ),
      h(
        "div",
        { class: "row spread small" },
        legend(timeline),
        shown.length < rows.length &&
          h("button", { type: "button", class: "link", onclick: showMore }, `Show all ${rows.length} resources`),
      ),
    );
  };
  const load = async () => {
    const request = ++latestRequest;
    const timeline = await get("timeline", { ...query, since: query.since ?? range.value });
    if (request === latestRequest) draw(timeline);
  };
  const reload = () => load().catch((error) => setChildren(body, h("p", { class: "bad" }, error.message)));
  reloadOnEvents(reload).then((f) => (stopped ? f() : (unsubscribe = f)));
  return {
    element: h(
      "section",
      { class: "card timeline-chart" },
      h("div", { class: "head" }, h("h2", {}, "Timeline"), range),
      body,
    ),
    /** @param {TimelineQuery} next */
    update(next) {
      query = next;
      reload();
    },
    stop() {
      stopped = true;
      unsubscribe();
    },
  };
}

/**
 * chartRows groups the spans by resource. The resources with the most changes come first, so that they stay visible in
 * a large cluster. Fence devices are shown only on request.
 * @param {api.Timeline} timeline
 * @param {string} [requested]
 */
function chartRows({ spans }, requested) {
  const { resources } = live.snapshot.status,
    devices = new Set(resources.filter((r) => r.agent?.startsWith("stonith:")).map((r) => r.id));
  const rows = [...Map.groupBy(spans, (span) => span.resource)]
    .filter(([id]) => requested || !devices.has(id))
    .map(([id, list]) => ({ id, spans: list }));
  return rows.length > maxRows ? rows.sort((a, b) => b.spans.length - a.spans.length) : rows;
}

/** @param {number} ms @param {api.Timeline} timeline */
const percent = (ms, { from, to }) => (100 * (ms - from)) / Math.max(1, to - from);

/**
 * extent returns the SVG attributes for a period. A short period is widened, so that it stays visible.
 * @param {api.Span | api.Gap} period
 * @param {api.Timeline} timeline
 */
function extent(period, timeline) {
  const x = Math.min(99.6, Math.max(0, percent(period.from, timeline)));
  return { x: x + "%", width: Math.max(0.4, Math.min(100, percent(period.to, timeline)) - x) + "%" };
}

/** @param {string} name */
function nodeClass(name) {
  const index = live.snapshot.status.nodes.findIndex((n) => n.name === name);
  return index < 0 ? "" : `node-${index % nodeColors}`;
}

/** @param {number} ms */
const formatTime = (ms) => timestamp(ms).textContent;
/** @param {api.Span} span */
const describe = (span) => `${span.state} on ${span.node} from ${formatTime(span.from)} to ${formatTime(span.to)}`;

/**
 * downtimes returns the periods after a resource's first span in which it did not serve. A resource that has been
 * promoted serves only while it is promoted. The time since it was disabled or deleted does not count. An outage of its
 * service counts if the spans do not already show it.
 * @param {{id: string, spans: api.Span[]}} row
 * @param {api.Timeline} timeline
 * @returns {api.Gap[]}
 */
function downtimes({ id, spans }, timeline) {
  const role = spans.some((span) => span.state === "Promoted") ? "Promoted" : "Started",
    serving = spans.filter((span) => span.state === role).toSorted((a, b) => a.from - b.from),
    resource = findResource(live.snapshot.status.resources, id.split(":")[0]),
    isWanted = resource && !resource.disabled;
  /** @type {api.Gap[]} */
  const list = [];
  let since = (serving[0] ?? spans[0]).from;
  for (const { from, to } of isWanted ? [...serving, { from: timeline.to, to: timeline.to }] : serving) {
    const text = `${role === "Promoted" ? "Not promoted" : "Down"} from ${formatTime(since)} to ${formatTime(from)}`;
    if (from > since) list.push({ from: since, to: from, text });
    since = Math.max(since, to);
  }
  for (const { service, resources, from, to } of timeline.outages ?? []) {
    if (!resources.includes(id.split(":")[0]) || list.some((d) => d.from < to && from < d.to)) continue;
    list.push({ from, to, text: `Clients could not use ${service} from ${formatTime(from)} to ${formatTime(to)}` });
  }
  return list;
}

/**
 * chartRow returns a resource's name and its bars. A resource that ran on several nodes at once has one lane per node.
 * Screen readers get the latest spans as text.
 * @param {{id: string, spans: api.Span[]}} row
 * @param {api.Timeline} timeline
 */
function chartRow({ id, spans }, timeline) {
  const concurrent = spans.some((span, i) => i > 0 && span.from < spans[i - 1].to),
    lanes = concurrent ? [...new Set(spans.map((span) => span.node))].sort() : [""];
  /** @param {api.Span} span */
  const y = (span) => Math.max(0, lanes.indexOf(span.node)) * (laneHeight + laneGap);
  /** @param {api.Span} span */
  const bar = (span) =>
    svg(
      "svg",
      {
        ...extent(span, timeline),
        y: y(span),
        height: laneHeight,
        class: `span ${nodeClass(span.node)}`,
        "data-state": span.state,
      },
      svg("title", {}, describe(span)),
      svg("rect", { width: "100%", height: "100%", rx: 3 }),
      percent(span.to, timeline) - percent(span.from, timeline) > (innerWidth < 640 ? 25 : 10) &&
        svg("text", { x: 6, y: 15 }, shortNodeName(span.node), span.state !== "Started" && ` · ${span.state}`),
    );
  /** @param {api.Span} span */
  const isFailed = (span) => span.state === "Failed";
  const down = downtimes({ id, spans }, timeline);
  return [
    h("a", { href: screenURL("resource", id.split(":")[0]) }, id),
    svg(
      "svg",
      {
        role: "img",
        "aria-label": `${id}: ${[...spans.slice(-20).map(describe), ...down.slice(-5).map((d) => d.text)].join("; ")}`,
        height: lanes.length * (laneHeight + laneGap) - laneGap,
      },
      spans.filter((span) => !isFailed(span)).map(bar),
      down.map((d) => svg("rect", { ...extent(d, timeline), height: "100%", class: "down" }, svg("title", {}, d.text))),
      spans.filter(isFailed).map(bar), // failures are drawn on top
      timeline.gaps?.map((gap) =>
        svg("rect", { ...extent(gap, timeline), height: "100%", class: "unknown" }, svg("title", {}, gap.text)),
      ),
    ),
  ];
}

/**
 * axis returns the time labels, at round local times.
 * @param {api.Timeline} timeline
 */
function axis(timeline) {
  const { from, to } = timeline,
    count = innerWidth < 640 ? 2.5 : 6;
  const step = 1000 * (tickSteps.find((s) => s * 1000 * count >= to - from) ?? Math.ceil((to - from) / count / 1000));
  /** @type {Intl.DateTimeFormatOptions} */
  const time = { hour: "2-digit", minute: "2-digit", hourCycle: "h23", ...(step < 60_000 && { second: "2-digit" }) };
  const format = new Intl.DateTimeFormat(undefined, step >= 86400_000 ? { day: "numeric", month: "short" } : time);
  const offset = new Date(from).getTimezoneOffset() * 60_000,
    ticks = [];
  for (let at = Math.ceil((from - offset) / step) * step + offset; at <= to; at += step) {
    const x = percent(at, timeline),
      anchor = x < 8 ? "start" : x > 92 ? "end" : "middle";
    ticks.push(
      svg("line", { x1: x + "%", x2: x + "%", y2: 4 }),
      svg("text", { x: x + "%", y: 17, "text-anchor": anchor }, format.format(at)),
    );
  }
  return svg("svg", { class: "axis", height: 20, "aria-hidden": true }, ticks);
}

/** @param {api.Timeline} timeline */
function legend({ spans, gaps }) {
  /** @param {string} label @param {Attributes} [attributes] */
  const item = (label, attributes) => h("span", attributes, label);
  /** @param {api.Span["state"]} state */
  const has = (state) => spans.some((span) => span.state === state);
  return h(
    "div",
    { class: "chart-legend", "aria-hidden": true },
    [...new Set(spans.map((span) => span.node))]
      .sort()
      .map((n) => item(shortNodeName(n), { class: `span ${nodeClass(n)}` })),
    has("Promoted") && item("Promoted", { class: "span", "data-state": "Promoted" }),
    has("Failed") && item("Failed", { class: "span", "data-state": "Failed" }),
    item("Down", { class: "down" }),
    item("Not in use"),
    hasItems(gaps) && item("Not recorded", { class: "unknown" }),
  );
}
