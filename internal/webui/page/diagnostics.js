// A node's log, and the download of the cluster's report.

import { download, h, messageOf, setChildren } from "./dom.js";
import { hasPermission, live } from "./live.js";
import { loadStyles, runQuery } from "./operations.js";
import { section } from "./sections.js";

/**
 * queryButton returns a button that is disabled while its action runs. A failure is shown in output.
 * @param {string} label
 * @param {HTMLElement} output
 * @param {() => Promise<void>} action
 */
function queryButton(label, output, action) {
  const onclick = async () => {
    if (button.ariaDisabled === "true") return;
    button.ariaDisabled = "true"; // a disabled button would lose the focus
    setChildren(output, h("p", { class: "muted", role: "status" }, "Collecting ..."));
    await action().catch((error) => setChildren(output, h("p", { class: "bad", role: "alert" }, messageOf(error))));
    button.ariaDisabled = "false";
  };
  const button = h("button", { type: "button", "data-action": true, disabled: live.disconnected, onclick }, label);
  return button;
}

/**
 * logSection returns the card that shows a node's log on request, or false if the user may not read it.
 * @param {string} node
 */
export function logSection(node) {
  const output = h("div", { class: "stack" });
  const button = queryButton("Show the log", output, async () => {
    const [{ result }] = await Promise.all([runQuery("node.get_log", { node }), loadStyles()]);
    const attributes = { class: "code log", tabindex: 0, role: "group", "aria-label": `Log of ${node}` };
    const text = h("pre", attributes, result.lines.join("\n"));
    setChildren(output, result.lines.length > 0 ? text : h("p", { role: "status" }, "Nothing was logged."));
    text.scrollTop = text.scrollHeight;
  });
  const description = "The newest 1,000 lines of the last 24 hours. Secrets are masked.";
  return hasPermission("full") && section("Log", description, button, output);
}

// reportSection returns the card that downloads the report of all nodes.
export function reportSection() {
  const output = h("div", { class: "stack" });
  const button = queryButton("Download the report", output, async () => {
    const { result, lines } = await runQuery("cluster.get_report");
    download(result.name, new Blob([Uint8Array.from(atob(result.data), (c) => c.charCodeAt(0))]));
    setChildren(
      output,
      h("p", { role: "status" }, `Unpack ${result.name}, and open summary.html.`),
      lines.map((line) => h("p", { class: "callout", "data-tone": "warn" }, line)),
    );
  });
  const description = "The events, logs and configuration of all nodes for the last 24 hours. Secrets are masked.";
  return section("Report", description, button, output);
}
