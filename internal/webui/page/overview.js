// The Overview screen: services, problems, the state of every resource on every node, and recent events.

import { childByKey, findAll, h, must, setChildren, syncChildren, targetOf } from "./dom.js";
import { live } from "./live.js";
import {
  pageHeader,
  capitalize,
  renderIfChanged,
  recentEvents,
  nodeState,
  shortNodeName,
  screenURL,
  placement,
  placementParts,
  stateLabels,
} from "./components.js";
import { problemList } from "./problems.js";
import { needsAttention, serviceList } from "./services.js";

export const title = () => "";

/** @typedef {api.StatusResource & {hasMembers?: boolean, open?: boolean, fences?: boolean, parent?: string}} Row */

/** @type {Map<string, boolean>} */
const expandedGroups = new Map(); // by group ID: whether the user expanded or collapsed it
const maxExpandedRows = 40; // groups start expanded if the table has at most this many rows
const rowsPerFrame = 20; // rows added per animation frame
let renderedRows = innerHeight / 30; // initially about one screenful
let filter = "",
  focusedCell = ["", ""]; // the focused cell, as [resource ID, node name]

/** @param {HTMLElement} root */
export function show(root) {
  const summary = h("section", { class: "overview-summary", "aria-label": "Services and problems" }),
    description = h("span"),
    maintenanceToggle = h("div"),
    matrix = new Matrix(),
    events = recentEvents({});
  const draw = () => {
    const { state, status, problems, services, witness } = live.snapshot;
    const empty = !state.running || status.resources.length === 0;
    renderIfChanged(summary, [state.running, state.node, problems, services, witness, empty], () => {
      const placeholder = h("div");
      const isCalm = !empty && !services?.some(needsAttention);
      setChildren(
        summary,
        empty ? placeholder : serviceList(services, witness),
        state.restricted && h("p", { class: "card muted" }, "The state of the services is not shown, because ACLs apply to you."),
        problemList(problems) ?? (isCalm && !state.restricted && allClear()),
      );
      if (empty)
        import("./welcome.js").then(({ welcomeCard }) => placeholder.replaceWith(welcomeCard(state)), console.error);
    });
    matrix.element.hidden = !state.running || status.nodes.length === 0;
    matrix.draw();
    setChildren(description, live.snapshot.dashboard && describeCluster(live.snapshot));
    maintenanceToggle.hidden = !state.running;
    if (state.running) drawMaintenanceToggle(maintenanceToggle).catch(() => {}); // the next update retries
    updateLayout();
  };
  // updateLayout shows labels in the cells, only icons, or a list instead of the table, depending on the width.
  const updateLayout = () => {
    const count = live.snapshot.status.nodes.length,
      sideBySide = count <= 5 && innerWidth >= 1280;
    const columnWidth = (Math.min(innerWidth - (innerWidth >= 896 ? 208 : 0), 1600) - (sideBySide ? 640 : 300)) / count;
    root.classList.toggle("side-by-side", sideBySide);
    root.classList.toggle(
      "vertical-headers",
      8 * Math.max(...live.snapshot.status.nodes.map((n) => shortNodeName(n.name).length)) > columnWidth,
    );
    root.dataset.layout = innerWidth < 640 || columnWidth < 30 ? "list" : columnWidth < 128 ? "icons" : "labels";
  };
  draw();
  setChildren(root, pageHeader("Overview", description, maintenanceToggle), summary, matrix.element, events.element);
  addEventListener("resize", updateLayout);
  const unsubscribe = live.on("snapshot", draw);
  return () => {
    unsubscribe();
    events.stop();
    removeEventListener("resize", updateLayout);
  };
}

/**
 * describeCluster returns a sentence with the number of online nodes and started resources.
 * @param {Snapshot} snapshot
 */
function describeCluster(snapshot) {
  const { total, started, disabled, without_primary: leaderless = 0 } = must(snapshot.dashboard).resources,
    { nodes } = snapshot.status;
  /** @param {number} count @param {number} of @param {string} noun */
  const share = (count, of, noun) => `${count} of ${of} ${noun}${of === 1 ? "" : "s"}`;
  return [
    `${share(nodes.filter((n) => n.online).length, nodes.length, "node")} online`,
    total > 0 && ` · ${share(started - leaderless, total, "resource")} started`,
    leaderless > 0 && `, ${leaderless} without a primary`,
    disabled > 0 && `, ${disabled} disabled`,
  ];
}

const allClear = () => h("p", { class: "card all-clear" }, "Nothing needs attention.");

/**
 * drawMaintenanceToggle shows the button that turns the cluster's maintenance mode on or off.
 * @param {HTMLElement} element
 */
async function drawMaintenanceToggle(element) {
  const { commandButton } = await import("./plan.js"),
    enabled = must(live.snapshot.dashboard).maintenance;
  const label = enabled ? "Leave maintenance mode" : "Enter maintenance mode";
  const params = { cluster_properties: { "maintenance-mode": String(!enabled) } };
  renderIfChanged(element, enabled, () =>
    setChildren(element, commandButton(label, "cluster_property.set_properties", params)),
  );
}

// Matrix is the table of resources by node. The arrow keys move the focus between its cells.
class Matrix {
  constructor() {
    this.pendingFrame = 0;
    this.search = h("input", {
      type: "search",
      value: filter,
      placeholder: "Filter",
      "aria-label": "Filter by name, agent, node or state",
      "aria-keyshortcuts": "/",
      oninput: () => {
        filter = this.search.value;
        this.draw();
      },
    });
    this.count = h("span", { class: "muted small", role: "status" });
    this.head = h("tr", { role: "row" }, h("th", { role: "columnheader", scope: "col" }, "Resource"));
    this.body = h("tbody", { role: "rowgroup" });
    this.table = h(
      "table",
      {
        role: "grid",
        onkeydown: (e) => this.onKeyDown(e),
        onclick: (e) => this.onClick(e),
        onfocusin: (e) => this.onFocus(e),
      },
      h(
        "caption",
        { class: "visually-hidden" },
        "Resources by node. Use the arrow keys to move, Enter to open a cell, and Space to expand or collapse a group.",
      ),
      h("thead", { role: "rowgroup" }, this.head),
      this.body,
    );
    this.nodes = h("ul", { class: "node-links" }); // replaces the column headers in the list layout
    this.element = h(
      "section",
      { class: "card matrix", "aria-label": "Resources" },
      h("div", { class: "row tools" }, h("h2", {}, "Resources"), this.count, this.search),
      this.nodes,
      this.table,
      h(
        "div",
        { class: "legend", "aria-hidden": true },
        Object.entries(stateLabels).map(([state, text]) => h("span", { class: "state", "data-state": state }, text)),
      ),
    );
  }

  draw() {
    const { status, grid } = live.snapshot,
      nodes = status.nodes,
      list = visibleRows(status.resources, grid);
    syncChildren(
      this.head,
      [null, ...nodes],
      (n) => n?.name ?? "",
      (n) => (n ? h("th", { role: "columnheader", scope: "col" }) : this.head.cells[0]),
      (th, n) => n && updateNodeHeader(th, n),
    );
    syncChildren(
      this.nodes,
      nodes,
      (n) => n.name,
      () => h("li"),
      updateNodeHeader,
    );
    if (renderedRows < list.length && !this.pendingFrame)
      this.pendingFrame = requestAnimationFrame(() =>
        setTimeout(() => {
          this.pendingFrame = 0;
          renderedRows += rowsPerFrame;
          this.draw();
        }),
      );
    syncChildren(
      this.body,
      list.slice(0, renderedRows),
      (r) => r.id,
      () => h("tr", { role: "row" }),
      (tr, r) => {
        tr.className = (r.parent ? "member " : "") + (r.fences ? "fences" : "");
        tr.dataset.id = r.id;
        syncChildren(
          tr,
          [null, ...nodes],
          (n) => n?.name ?? "",
          createCell,
          (cell, n) =>
            n
              ? updateCell(cell, grid[r.id]?.[n.name])
              : renderIfChanged(cell, [r, grid[r.id]], () => setChildren(cell, rowHeader(r, grid[r.id]))),
        );
      },
    );
    const all = Object.keys(grid).length;
    this.count.textContent = filter ? `${list.length} of ${all}` : "";
    this.search.hidden = all <= 5 && !filter;
    this.setTabStop();
  }

  /**
   * setTabStop makes one cell the table's only tab stop, because the table can have thousands of cells.
   * @param {HTMLElement} [next]
   */
  setTabStop(next) {
    const old = this.table.querySelector('[tabindex="0"]'),
      row = childByKey(this.body, focusedCell[0]) ?? this.body.rows[0];
    const cell = next ?? ((focusedCell[1] && row && childByKey(row, focusedCell[1])) || row?.querySelector("a"));
    if (old !== cell) {
      old?.setAttribute("tabindex", "-1");
      cell?.setAttribute("tabindex", "0");
    }
  }

  /** @param {FocusEvent} event */
  onFocus(event) {
    const target = targetOf(event);
    if (!target.matches("td, th a")) return;
    focusedCell = [resourceOf(target), target.dataset.node ?? ""];
    this.setTabStop(target);
  }

  /** @param {KeyboardEvent} event */
  onKeyDown(event) {
    const cell = /** @type {HTMLTableCellElement} */ (targetOf(event).closest("td, th")),
      row = rowOf(cell),
      table = [...this.table.rows];
    const [x, y] = [cell.cellIndex, table.indexOf(row)];
    const next = {
      ArrowLeft: [x - 1, y],
      ArrowRight: [x + 1, y],
      ArrowUp: [x, y - 1],
      ArrowDown: [x, y + 1],
      Home: [0, y],
      End: [row.cells.length - 1, y],
    }[event.key];
    if (next) {
      const target = table[next[1]]?.cells[next[0]];
      (target?.querySelector("a") ?? target)?.focus();
    } else if (event.key === "Enter" && cell.matches("td")) this.open(cell);
    else if (event.key === " " && row.querySelector("[aria-expanded]")) this.toggleGroup(resourceOf(row));
    else return;
    event.preventDefault();
  }

  /** @param {MouseEvent} event */
  onClick(event) {
    const target = targetOf(event),
      cell = target.closest("td");
    if (target.closest("[aria-expanded]")) this.toggleGroup(resourceOf(target));
    else if (cell) this.open(cell);
  }

  /** @param {string} id */
  toggleGroup(id) {
    expandedGroups.set(id, !childByKey(this.body, id)?.querySelector("[aria-expanded=true]"));
    this.draw();
  }

  /**
   * open shows the dialog for a cell.
   * @param {HTMLElement} cell
   */
  async open(cell) {
    cell.focus();
    const { show } = await import("./cell.js");
    if (!document.querySelector("dialog[open]"))
      show(resourceOf(cell), must(cell.dataset.node), rowOf(cell).matches(".fences"));
  }
}

/** @param {Element} element */
const rowOf = (element) => must(element.closest("tr"));

/** @param {Element} element @returns {string} the ID of the resource in whose row the element is, or "" */
const resourceOf = (element) => rowOf(element).dataset.id ?? "";

// Cells are cloned from these templates, which is about three times as fast as creating each one.
const cellTemplate = h("td", { role: "gridcell", tabindex: -1 }),
  stateTemplates = Object.fromEntries(
    Object.entries(stateLabels).map(([state, text]) => [
      state,
      h("span", { class: "state", "data-state": state }, text),
    ]),
  );

/** @param {api.StatusNode | null} node */
function createCell(node) {
  if (!node) return h("th", { role: "rowheader", scope: "row" });
  const td = /** @type {HTMLTableCellElement} */ (cellTemplate.cloneNode());
  td.dataset.node = node.name;
  return td;
}

/** @type {WeakMap<HTMLElement, Cell>} */
const shownCells = new WeakMap();

/**
 * updateCell shows the state of a resource on a node in td.
 * @param {HTMLElement} td
 * @param {Cell} [cell]
 */
function updateCell(td, cell = { state: "not-allowed" }) {
  const shown = shownCells.get(td);
  if (shown?.state === cell.state && shown.why === cell.why) return;
  const label = /** @type {HTMLElement} */ (stateTemplates[cell.state].cloneNode(true));
  if (shown) label.classList.add("updated");
  if (cell.why) label.title = cell.why;
  td.replaceChildren(label);
  shownCells.set(td, cell);
}

/**
 * updateNodeHeader shows a node's name, its state unless it is online, and whether it is the DC. A remark such as
 * "(with active resources)" does not fit, and appears only in the tooltip.
 * @param {HTMLElement} element
 * @param {api.StatusNode} n
 */
const updateNodeHeader = (element, n) => {
  const isDC = n.name === live.snapshot.status.summary.dc;
  renderIfChanged(element, n.state + nodeState(n) + isDC, () =>
    setChildren(
      element,
      h(
        "a",
        { href: screenURL("node", n.name), tabindex: element.matches("th") && -1, title: n.name },
        shortNodeName(n.name),
      ),
      n.state !== "online" &&
        h(
          "span",
          { class: "state", "data-state": nodeState(n), title: n.state },
          n.unclean ? "Unclean" : capitalize(nodeState(n)),
        ),
      isDC && h("abbr", { title: "Designated Controller: the node that schedules all resources" }, "DC"),
    ),
  );
};

/** @param {Row} r @param {Cells} cells */
function rowHeader(r, cells) {
  const flag = [
    r.disabled && "disabled",
    r.blocked && "blocked",
    r.orphaned && "orphaned",
    !r.managed && "unmanaged",
    placementParts(cells)[0].state === "stopped" && "stopped",
  ].find(Boolean);
  return h(
    "div",
    { class: "row-header" },
    h(
      "div",
      { class: "name" },
      r.hasMembers &&
        h("button", { class: "expander", tabindex: -1, "aria-expanded": r.open, "aria-label": `Members of ${r.id}` }),
      h("a", { href: screenURL("resource", r.id), tabindex: -1 }, r.id),
      h("span", { class: "muted small agent-type" }, r.agent?.split(":").pop() ?? r.kind),
      flag && h("span", { class: "tag", "data-state": flag }, capitalize(flag)),
    ),
    h("div", { class: "placement" }, placement(cells)),
  );
}

/**
 * visibleRows returns the rows that match the filter. Members follow their expanded group, and fence devices are last.
 * @param {api.StatusResource[]} resources
 * @param {Snapshot["grid"]} grid
 */
function visibleRows(resources, grid) {
  const terms = filter.toLowerCase().split(/\s+/).filter(Boolean);
  /** @param {api.StatusResource} r */
  const isFenceDevice = (r) => Boolean(r.agent?.startsWith("stonith:"));
  /** @param {api.StatusResource} r */
  const matches = (r) => {
    const text = [
      r.id,
      r.agent,
      r.kind,
      r.disabled && "disabled",
      r.failed && "failed",
      ...placementParts(grid[r.id]).map((part) => part.text),
    ]
      .join(" ")
      .toLowerCase();
    return terms.every((w) => text.includes(w));
  };
  /** @type {Row[]} */
  const out = [];
  const expandByDefault = Object.keys(grid).length <= maxExpandedRows;
  for (const r of [...resources].sort((a, b) => Number(isFenceDevice(a)) - Number(isFenceDevice(b)))) {
    const members = (r.children ?? []).filter((c) => c.id in grid),
      found = members.filter(matches);
    if (!matches(r) && found.length === 0) continue;
    const open = terms.length > 0 ? found.length > 0 : (expandedGroups.get(r.id) ?? expandByDefault);
    out.push({ ...r, hasMembers: members.length > 0, open, fences: isFenceDevice(r) });
    if (open) out.push(...(terms.length > 0 ? found : members).map((c) => ({ ...c, parent: r.id })));
  }
  return out;
}

addEventListener("keydown", (event) => {
  const [search] = findAll(document, ".matrix input");
  if (event.key !== "/" || !search || targetOf(event).matches("input, textarea, select")) return;
  event.preventDefault();
  search.focus();
});
