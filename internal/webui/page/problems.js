// Alarms: the cluster's problems, grouped by the fault that causes them.

import { find, flatten, h, must, setChildren } from "./dom.js";
import { commandBlock, textList } from "./dialog.js";
import { hasPermission, live } from "./live.js";
import { capitalize, screenURL } from "./components.js";

/**
 * alarm returns an item for alarmList. severity is "critical", "warning" or "info", and text is one short line. The
 * optional details unfold below the line, and the optional action is a button or a link.
 * @param {{severity: Severity, text: Child, details?: Child, action?: Child}} options
 */
export function alarm({ severity, text, details, action }) {
  const line = [h("span", { class: "badge" }, capitalize(severity)), " ", h("span", {}, text)];
  return h(
    "li",
    { class: "alarm", "data-severity": severity },
    flatten(details).some(Boolean)
      ? h("details", {}, h("summary", { class: "alarm-line" }, line), h("div", { class: "alarm-details" }, details))
      : h("div", { class: "alarm-line" }, line),
    action && h("div", { class: "alarm-actions row" }, action),
  );
}

/**
 * alarmList returns a card with the given alarms.
 * @param {Child} alarms
 */
export const alarmList = (alarms) => h("div", { class: "card" }, h("ul", { class: "alarms" }, alarms));

/** @type {Severity[]} */
const severities = ["critical", "warning", "info"];
/** @param {{severity?: Severity}} p */
const severityRank = (p) => severities.indexOf(p.severity ?? "warning");
const maxVisibleAlarms = 5;
/** @param {api.Problem} p */
const faultKey = (p) => p.fault || p.text;

/**
 * faultsOf groups problems by the fault that causes them. It returns the faults, the most severe first.
 * @param {api.Problem[]} [problems]
 */
export function faultsOf(problems = []) {
  return [...Map.groupBy(problems, faultKey).values()]
    .map((list) => ({ problems: list, severity: severities[Math.min(...list.map(severityRank))] }))
    .sort((a, b) => severityRank(a) - severityRank(b));
}

/**
 * problemList returns a card with one alarm per fault, or null if there are no problems. Only the first few are
 * visible, so that they do not push the resources off the screen.
 * @param {api.Problem[]} problems
 */
export function problemList(problems) {
  if (!problems?.length) return null;
  const items = faultsOf(problems.filter((p) => !p.incident)).map(faultAlarm),
    incidents = faultsOf(problems.filter((p) => p.incident)).map(faultAlarm),
    visible = items.length <= maxVisibleAlarms ? items.length : maxVisibleAlarms - 1,
    card = alarmList([items.slice(0, visible), incidents.slice(0, 1)]), // past incidents never displace a problem
    hidden = [...items.slice(visible), ...incidents.slice(1)];
  if (hidden.length) {
    const rest = h("ul", { class: "alarms" }, hidden);
    card.append(h("details", { class: "more-alarms", "data-key": "more" }, h("summary", {}, `${hidden.length} more`), rest));
  }
  return card;
}

/**
 * faultAlarm returns the alarm for one fault. Its button previews the server's action if there is one, and otherwise
 * opens the affected resource or node. The screen of that resource or node has its own buttons.
 * @param {{problems: api.Problem[], severity: Severity}} fault
 */
function faultAlarm({ problems, severity }) {
  const [first] = problems,
    onOwnScreen = isCurrentScreen(subjectURL(first)),
    fix = hasPermission("write") ? problems.find((p) => p.action) : undefined;
  const texts = new Set(problems.flatMap((p) => p.fix ?? []).filter((text) => text !== fix?.fix?.[0]));
  const action = !onOwnScreen && subjectLink(first, "Details", "button");
  const item = alarm({
    severity,
    text: first.summary,
    details: [
      problems.map((p) => p.text !== first.summary && h("p", {}, p.text, " ", subjectLink(p, "Details"))),
      [...texts].map((text) => h("p", {}, text)),
      first.incident && incidentDetails(first.incident),
    ],
    action: action || h("span"),
  });
  if (fix && !onOwnScreen)
    import("./remedies.js")
      .then(({ actionButton }) => setChildren(find(item, ".alarm-actions"), actionButton(must(fix.action))))
      .catch(() => {}); // the link remains, and the header reports a lost connection
  const addOutput = async () =>
    (await import("./failures.js")).showFailures(find(item, ".alarm-details"), must(first.resource));
  const details = item.querySelector("details");
  details?.setAttribute("data-key", faultKey(first)); // the summary changes as the fault develops
  if (first.resource && !onOwnScreen) details?.addEventListener("toggle", addOutput, { once: true });
  return item;
}

/**
 * incidentDetails returns the times of an incident, what the cluster did, and the output of the failed service.
 * @param {string} id
 */
function incidentDetails(id) {
  const incident = live.snapshot.state.incidents?.find((i) => i.id === id);
  if (!incident) return null;
  const { began, ended, command, undo, actions, output, event } = incident;
  /** @param {number} ms */
  const time = (ms) => new Date(ms).toLocaleString();
  return [
    h("p", {}, `Began at ${time(began)}, and ${ended ? "ended at " + time(ended) : "has not ended"}.`),
    command && h("p", {}, `It followed ${command}`),
    textList(actions),
    output && h("pre", { tabindex: 0 }, output.join("\n")),
    undo && [h("p", {}, "If the change was a mistake, revert it:"), commandBlock(`pcs undo ${undo}`)],
    event && h("p", {}, h("a", { href: "#/events/" + encodeURIComponent(event) }, "Show each step")),
  ];
}

/** @param {api.Problem} problem */
const subjectURL = ({ resource, node }) =>
  resource ? screenURL("resource", resource) : node && screenURL("node", node);

/** @param {string} [href] */
const isCurrentScreen = (href) => href === location.hash.split("?")[0];

/**
 * subjectLink returns a link to the resource or node of a problem, unless there is none or it is the current screen.
 * @param {api.Problem} problem
 * @param {string} label
 * @param {string} [className]
 */
function subjectLink(problem, label, className) {
  const href = subjectURL(problem);
  return (
    Boolean(href) &&
    !isCurrentScreen(href) &&
    h("a", { class: className, href, "aria-label": `Details of ${problem.resource || problem.node}` }, label)
  );
}
