// The Resources screen: a list of all resources, with their agents and where they are running.

import { h, setChildren } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { emptyState, pageHeader, placement, renderIfChanged, screenURL } from "./components.js";
import { section, table } from "./sections.js";

/**
 * @typedef {object} Row
 * @property {string} id
 * @property {string} type the agent, or the kind of a resource that has none
 * @property {string} [parent] the group or clone that contains the resource
 * @property {string[]} flags
 * @property {Cells} cells
 */

/** @returns {string} */
export const title = () => "Resources";

/**
 * @param {HTMLElement} root
 * @returns {Promise<() => void>} a function that stops the updates
 */
export async function show(root) {
  const lists = h("div", { class: "stack" });
  const search = h("input", {
    type: "search",
    placeholder: "Filter",
    "aria-label": "Filter by name or agent",
    oninput: () => update(),
  });
  const draw = async () => {
    const { resources } = await live.config(),
      terms = search.value.toLowerCase().split(/\s+/);
    /** @param {Row} row */
    const matches = (row) =>
      terms.every((term) => [row.id, row.type, row.parent].join(" ").toLowerCase().includes(term));
    const [services, devices] = [false, true].map((fences) => rowsOf(resources, fences).filter(matches));
    renderIfChanged(lists, [services, devices], () =>
      setChildren(
        lists,
        services.length > 0 && resourceTable("Services", services),
        devices.length > 0 && resourceTable("Fence devices", devices),
        services.length + devices.length === 0 &&
          h(
            "div",
            { class: "card" },
            emptyState(resources.length > 0 ? "No resource matches the filter" : "No resources"),
          ),
      ),
    );
  };
  const update = () => draw().catch(() => {}); // the header reports a lost connection
  await draw();
  const create = hasPermission("write") && h("a", { class: "button primary", href: "#/create" }, "New resource");
  setChildren(root, pageHeader("Resources", null, search, create), lists);
  return live.on("snapshot", update);
}

/**
 * rowsOf returns a row for each fence device, or for each other resource. A clone shares a row with its primitive.
 * @param {api.ConfigResource[]} resources the resources of the configuration
 * @param {boolean} fences
 * @returns {Row[]}
 */
function rowsOf(resources, fences) {
  const { grid, status } = live.snapshot;
  /** @param {api.StatusResource[]} list @returns {api.StatusResource[]} */
  const withMembers = (list) => list.flatMap((r) => [r, ...withMembers(r.children ?? [])]);
  const states = new Map(withMembers(status.resources).map((r) => [r.id, r]));
  const children = Map.groupBy(resources, (r) => r.parent);
  return resources
    .filter((r) => r.id in grid && Boolean(r.fences) === fences)
    .map(({ id, kind, agent, parent, promotable }) => {
      const state = states.get(id),
        inner = kind !== "group" && children.get(id)?.[0].agent;
      return {
        id,
        parent,
        type: agent ?? [promotable ? "promotable clone" : kind, inner].filter(Boolean).join(" of "),
        flags: [
          state?.disabled && "Disabled",
          state?.blocked && "Blocked",
          state?.managed === false && "Unmanaged",
        ].filter((flag) => typeof flag === "string"),
        cells: grid[id],
      };
    });
}

/** @param {string} heading @param {Row[]} rows @returns {HTMLElement} */
function resourceTable(heading, rows) {
  /** @param {Row} row */
  const cells = ({ id, type, parent, flags, cells }) => [
    [h("a", { href: screenURL("resource", id) }, id), parent && h("div", { class: "small muted" }, `in ${parent}`)],
    h("span", { class: "muted" }, type),
    h(
      "div",
      { class: "row" },
      placement(cells),
      flags.map((flag) => h("span", { class: "badge" }, flag)),
    ),
    null,
  ];
  return section(heading, null, null, table(heading, ["Resource", "Type", "State"], rows.map(cells)));
}
