// The screen for one resource: where it is running and why, its configuration, and the available actions.

import { h, hasItems, setChildren } from "./dom.js";
import { get } from "./api.js";
import { fetchHistory, isGroup, live } from "./live.js";
import { fixView } from "./remedies.js";
import { failureCard } from "./failures.js";
import { timelineChart } from "./timeline.js";
import { commandButton } from "./plan.js";
import { findResource, renderIfChanged, recentEvents, screenURL, valueList, placement } from "./components.js";
import { problemList } from "./problems.js";
import { actionButtons } from "./resource-actions.js";
import {
  constraintsCard,
  membersCard,
  metaCard,
  operationsCard,
  parametersCard,
  utilizationCard,
} from "./resource-config.js";
import { card } from "./resource-forms.js";
import { replicationCard } from "./replication.js";
import { needsAttention, serviceNotice } from "./services.js";

// tabs maps the value of the URL parameter "tab" to a label, and to a function that returns the tab's cards. The Status
// tab shows its cards next to the placement and the events.
/** @type {Record<string, [label: string, cards: (definition: api.ConfigResource, config: api.Config) => Child]>} */
const tabs = {
  status: [
    "Status",
    (d, config) => [membersCard(d, config), d.agent && card("Parameters", null, valueList(d.parameters))],
  ],
  configuration: [
    "Configuration",
    (d) =>
      d.agent
        ? h(
            "div",
            { class: "columns" },
            h("div", {}, parametersCard(d), operationsCard(d)),
            h("div", {}, metaCard(d), utilizationCard(d)),
          )
        : metaCard(d),
  ],
  constraints: ["Constraints", constraintsCard],
};

/** @param {string} id @param {string} current */
const tabLinks = (id, current) =>
  h(
    "nav",
    { class: "tabs", "aria-label": "Resource details" },
    Object.entries(tabs).map(([tab, [label]]) =>
      h(
        "a",
        {
          href: screenURL("resource", id) + (tab === "status" ? "" : "?tab=" + tab),
          "aria-current": tab === current ? "page" : null,
        },
        label,
      ),
    ),
  );

/** @param {RouteParams} params */
export const title = ({ id = "" }) => id;

/**
 * show displays the resource while it exists. The resource can be deleted, and restored by an undo, at any time.
 * @param {HTMLElement} root
 * @param {RouteParams} params
 */
export async function show(root, { id = "", tab = "" }) {
  /** @type {boolean | undefined} */
  let existed;
  /** @type {Stop | void} */
  let cleanup;
  const checkExistence = async () => {
    const exists = (await live.config()).resources.some((r) => r.id === id);
    if (exists === existed) return;
    existed = exists;
    cleanup?.();
    cleanup = await (exists ? showResource : showMissing)(root, id, Object.hasOwn(tabs, tab) ? tab : "status");
  };
  await checkExistence();
  const unsubscribe = live.on("snapshot", () => checkExistence().catch(() => {}));
  return () => {
    unsubscribe();
    cleanup?.();
  };
}

/** @param {HTMLElement} root @param {string} id @param {string} tab */
async function showResource(root, id, tab) {
  const events = tab === "status" && recentEvents({ resource: id }),
    timeline = events && timelineChart({ resource: id }),
    failures = failureCard(id);
  const head = h("div", { class: "title" }),
    problemArea = h("div", { class: "stack" }),
    actions = h("div", { class: "row" }),
    explanation = h("div"),
    replicationArea = h("div"),
    settingsArea = h("div", { class: "stack" });
  const draw = async () => {
    const { grid, status, problems, services } = live.snapshot,
      config = await live.config();
    const r = findResource(status.resources, id),
      definition = config.resources.find((r) => r.id === id);
    if (!definition) return;
    // The only child of a clone or bundle shares its row.
    const cells = grid[id] ?? grid[definition.parent ?? ""] ?? {};
    renderIfChanged(head, [definition, cells, r], () =>
      setChildren(
        head,
        definition.parent && h("p", {}, h("a", { href: screenURL("resource", definition.parent) }, definition.parent)),
        h("h1", {}, id),
        h(
          "p",
          { class: "muted" },
          [definition.agent ?? (definition.promotable ? "promotable clone" : definition.kind), definition.description]
            .filter(Boolean)
            .join(" · "),
        ),
        h(
          "p",
          { class: "row" },
          placement(cells),
          [r?.disabled && "Disabled", r && !r.managed && "Unmanaged", r?.blocked && "Blocked"].map(
            (flag) => flag && h("span", { class: "badge" }, flag),
          ),
        ),
      ),
    );
    const database = status.postgresql?.find((d) => d.id === id || d.clone === id),
      service = services?.find((s) => needsAttention(s) && (s.name === id || s.resources.includes(database?.id ?? id)));
    renderIfChanged(problemArea, [problems, service], () =>
      setChildren(
        problemArea,
        service && serviceNotice(service),
        problemList(problems?.filter((p) => [id, database?.clone ?? id].includes(p.resource ?? ""))),
      ),
    );
    renderIfChanged(replicationArea, database ?? null, () =>
      setChildren(replicationArea, database && replicationCard(database)),
    );
    replicationArea.hidden = !database;
    renderIfChanged(actions, [r, grid[id], config.version], () =>
      setChildren(actions, actionButtons(definition, r, config)),
    );
    renderIfChanged(settingsArea, config.version, () => setChildren(settingsArea, tabs[tab][1](definition, config)));
    problemArea.hidden = !problemArea.firstChild;
  };
  const explain = async () => {
    if (tab !== "status") return;
    const why = await get("why/{id}", { id });
    renderIfChanged(explanation, why, () =>
      setChildren(
        explanation,
        why.since?.map((l) => h("p", { class: "muted since" }, l)),
        why.chain ? h("ul", { class: "cause-chain" }, causeChain(why.chain)) : why.lines?.map((l) => h("p", {}, l)),
      ),
    );
  };
  /** @type {Timer} */
  let timer;
  const scheduleExplain = () =>
    (timer ??= setTimeout(() => {
      timer = undefined;
      explain().catch(() => {});
    }, 500));
  await draw();
  setChildren(
    root,
    h("div", { class: "head" }, head, actions),
    problemArea,
    failures.element,
    tabLinks(id, tab),
    events && timeline
      ? h(
          "div",
          { class: "columns" },
          h("div", {}, replicationArea, card("Placement", null, explanation), timeline.element),
          h("div", {}, settingsArea, events.element),
        )
      : settingsArea,
  );
  explain().catch((error) => setChildren(explanation, h("p", { class: "bad" }, error.message)));
  const unsubscribe = live.on("snapshot", () => {
    draw().catch(() => {});
    scheduleExplain();
  });
  return () => {
    unsubscribe();
    for (const part of [events, timeline, failures]) if (part) part.stop();
    clearTimeout(timer);
  };
}

/**
 * causeChain renders one resource in a chain of causes, with the resources that it depends on nested below it.
 * @param {api.Chain} r
 * @returns {HTMLElement}
 */
const causeChain = (r) =>
  h(
    "li",
    {},
    h("a", { href: screenURL("resource", r.resource) }, r.resource),
    " ",
    r.state,
    r.plans?.map((p) => h("p", { class: "warn" }, p)),
    hasItems(r.causes) &&
      h(
        "ul",
        {},
        r.causes.map((c) =>
          h(
            "li",
            {},
            c.node && [h("b", {}, c.node), ": "],
            c.text,
            c.undo && h("div", {}, fixView(c.undo, c.action)),
            hasItems(c.from) && h("ul", {}, c.from.map(causeChain)),
          ),
        ),
      ),
  );

/**
 * showMissing reports that a resource does not exist, and links to the last change that affected it.
 * @param {HTMLElement} root
 * @param {string} id
 */
async function showMissing(root, id) {
  const history = await fetchHistory({ since: "1970-01-01", resource: id, kind: "change", last: 1 }).catch(() => null);
  const last = history?.all.find(isGroup);
  setChildren(
    root,
    h(
      "div",
      { class: "card notice" },
      h("h1", {}, `Resource ${id} not found`),
      last
        ? h("p", {}, h("a", { href: screenURL("events", last.id) }, last.title))
        : h("p", {}, "The history has no record of it."),
      h(
        "p",
        { class: "row" },
        last?.undoable && commandButton("Undo", "history.undo", { change: last.id }),
        h("a", { class: "button", href: "#/" }, "Go to the overview"),
      ),
    ),
  );
}
