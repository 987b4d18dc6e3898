// Helpers for the Settings pages that change files on all nodes. These pages also work while the cluster is stopped.

import { h, setChildren } from "./dom.js";
import { live } from "./live.js";
import { renderIfChanged } from "./components.js";
import { runQuery } from "./operations.js";
import { commandButton } from "./plan.js";

/**
 * drawQuery fills root with draw(result, view), where result is that of a query and view is select(snapshot). No event
 * announces a changed file, so it repeats the query whenever the view changes or a dialog closes.
 * @template {keyof QueryResults} Query
 * @template View
 * @param {HTMLElement} root
 * @param {Query} query the name of an API command without parameters
 * @param {(snapshot: Snapshot) => View} select
 * @param {(result: QueryResults[Query], view: View) => Child} draw
 * @returns {Promise<() => void>} a function that stops the updates
 */
export async function drawQuery(root, query, select, draw) {
  let latestRequest = 0,
    lastView = "";
  const load = async () => {
    const request = ++latestRequest,
      view = select(live.snapshot);
    lastView = JSON.stringify(view);
    const { result } = await runQuery(query);
    if (request === latestRequest) renderIfChanged(root, [result, view], () => setChildren(root, draw(result, view)));
  };
  const reload = () => load().catch(() => (lastView = "")); // the next snapshot retries
  await load();
  const unsubscribe = live.on("snapshot", (snapshot) => JSON.stringify(select(snapshot)) !== lastView && reload());
  document.addEventListener("close", reload, true);
  return () => {
    unsubscribe();
    document.removeEventListener("close", reload, true);
  };
}

/**
 * restartRow returns an explanation, and the button that stops or starts the whole cluster.
 * @param {boolean} running
 * @param {string} text
 * @returns {HTMLElement}
 */
export const restartRow = (running, text) =>
  h(
    "div",
    { class: "row spread restart" },
    h("p", { class: "muted" }, text),
    running
      ? commandButton(
          "Stop the cluster",
          "cluster.stop",
          { nodes: [] },
          { title: "Stop the cluster on all nodes", class: "danger" },
        )
      : commandButton("Start the cluster", "cluster.start", { nodes: [] }, { title: "Start the cluster on all nodes" }),
  );

/**
 * pairList converts an object to the argument of valueList.
 * @param {Record<string, string>} [values]
 * @returns {{name: string, value: string}[]}
 */
export const pairList = (values) => Object.entries(values ?? {}).map(([name, value]) => ({ name, value }));
