// The Fencing screen: whether each node can be fenced, device test results, fencing levels and fencing history.

import { find, h, must, relativeTime, setChildren, syncChildren, timestamp } from "./dom.js";
import { reloadOnEvents, live, hasPermission, fetchHistory } from "./live.js";
import { syncHistory } from "./events.js";
import { fenceDialog, readinessItems, readinessLabels } from "./fence.js";
import { commandLine } from "./command-lines.js";
import { renderIfChanged } from "./components.js";
import { commandButton } from "./plan.js";
import { levelsCard } from "./fence-levels.js";
import { protectButton } from "./protect.js";

export const title = () => "Fencing";

/**
 * fenceButton returns a button that opens the fencing dialog for a node.
 * @param {string} node
 */
function fenceButton(node) {
  const button = h(
    "button",
    {
      type: "button",
      class: "danger",
      "data-action": true,
      disabled: live.disconnected,
      onclick: () => fenceDialog(node),
    },
    "Fence ...",
  );
  commandLine("stonith.fence", { node }).then((line) => (button.title = line));
  return button;
}

/** @param {HTMLElement} root */
export async function show(root) {
  const ready = h("ul", { class: "list ready" }),
    levels = h("div"),
    historyList = h("ol", { class: "timeline" }),
    emptyNote = h("p", { class: "muted" }),
    warning = h("p", { class: "bad" }),
    protection = h("p", null, protectButton());
  const table = h(
    "table",
    { class: "tests" },
    h("caption", { class: "visually-hidden" }, "Device tests"),
    h(
      "thead",
      null,
      h(
        "tr",
        null,
        ["Device", "Passed on", "Failed on", "Actions"].map((t) => h("th", { scope: "col" }, t)),
      ),
    ),
    h("tbody"),
  );
  const noDevicesNote = h(
    "p",
    null,
    "No fence device is configured. ",
    hasPermission("write") && h("a", { href: "#/create?kind=fence" }, "Create a fence device"),
  );
  setChildren(
    root,
    h("h1", null, "Fencing"),
    h("p", { class: "muted" }, "The resources of a lost node are recovered only after the node has been fenced."),
    warning,
    protection,
    ready,
    h("h2", null, "Device tests"),
    noDevicesNote,
    h("div", { class: "scrollable" }, table),
    levels,
    h("h2", null, "Fencing history"),
    emptyNote,
    historyList,
  );

  async function draw() {
    const config = await live.config(),
      nodes = config.nodes.map((n) => n.name),
      devices = config.resources.filter((r) => r.fences);
    const { state: overall, nodes: states } = must(live.snapshot.dashboard).fencing;
    const { fencing } = live.snapshot.state;
    const isUnprotected = overall === "disabled" || states.some((n) => n.state === "unfenceable");
    protection.querySelector("button")?.classList.toggle("primary", isUnprotected);
    setChildren(
      warning,
      overall === "disabled" && "Fencing is disabled. In a split brain, two nodes can write to the same data.",
      overall === "unknown" && "ACLs hide a part of the fencing configuration from you.",
    );
    syncChildren(
      ready,
      states,
      (n) => n.name,
      ({ name: node }) =>
        h(
          "li",
          null,
          h("a", { href: "#/node/" + encodeURIComponent(node) }, node),
          h("span", { class: "state" }),
          h("ul", { class: "small" }),
          hasPermission("full") && fenceButton(node),
        ),
      (item, readiness) => {
        const state = find(item, ".state");
        [state.dataset.state, state.textContent] = readinessLabels[readiness.state];
        setChildren(find(item, "ul"), readinessItems(readiness));
      },
    );
    [table.hidden, noDevicesNote.hidden] = [devices.length === 0, devices.length > 0];
    syncChildren(
      table.tBodies[0],
      devices,
      (device) => device.id,
      deviceRow,
      (row, device) =>
        renderIfChanged(row, [device, fencing?.filter((t) => t.device === device.id)], () =>
          updateDeviceRow(row, device),
        ),
    );
    renderIfChanged(levels, [config.levels, devices.length, nodes], () =>
      setChildren(levels, (config.levels.length > 0 || devices.length > 0) && levelsCard(config.levels, nodes)),
    );
  }

  const unsubscribe = live.on("snapshot", () => draw().catch(() => {}));
  await draw();
  const stopReloading = await reloadOnEvents(async () => {
    const { all, oldest = 0 } = await fetchHistory({ kind: "fencing", since: "1970-01-01", last: 100 });
    syncHistory(historyList, all.slice(0, 100));
    setChildren(
      emptyNote,
      all.length === 0 && ["No node has been fenced", oldest > 0 && [" since ", timestamp(oldest)], "."],
    );
  });
  return () => {
    unsubscribe();
    stopReloading();
  };
}

/**
 * deviceRow creates the row for a device. updateDeviceRow fills in the nodes on which its test passed or failed.
 * @param {api.ConfigResource} device
 */
const deviceRow = (device) =>
  h(
    "tr",
    null,
    h("th", { scope: "row" }),
    h("td"),
    h("td"),
    h(
      "td",
      null,
      commandButton("Test now", "stonith.refresh", { stonith_id: device.id }, { title: `Test ${device.id}` }),
    ),
  );

/** @param {HTMLTableRowElement} row @param {api.ConfigResource} device */
function updateDeviceRow(row, device) {
  const [head, passedCell, failedCell] = row.cells,
    tests = (live.snapshot.state.fencing ?? []).filter((t) => t.device === device.id),
    results = Object.groupBy(tests, (t) => (t.error ? "bad" : "good"));
  /** @param {api.FenceTest} t @param {string} state @param {number} time */
  const testResult = (t, state, time) =>
    h("span", { class: "test" }, h("span", { class: "state", "data-state": state }, t.node), " ", relativeTime(time));
  setChildren(
    head,
    h("a", { href: "#/resource/" + encodeURIComponent(device.id) }, device.id),
    h("div", { class: "muted small" }, device.targets ? "Targets: " + device.targets.join(", ") : "No known targets"),
  );
  setChildren(
    passedCell,
    results.good?.map((t) => testResult(t, "started", t.last_good)) ??
      h("span", { class: "muted" }, "No test has passed"),
  );
  setChildren(
    failedCell,
    !results.bad && h("span", { class: "muted" }, "No failures"),
    [...Map.groupBy(results.bad ?? [], (t) => t.error)].map(([error, failures]) =>
      h(
        "div",
        null,
        failures.map((t) => testResult(t, "failed", t.last_tried)),
        h("div", { class: "small" }, error),
      ),
    ),
  );
}
