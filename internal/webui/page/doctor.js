// The Doctor screen: the findings of "pcs doctor", and the report.

import { h, setChildren, timestamp } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { pageHeader } from "./components.js";
import { reportSection } from "./diagnostics.js";
import { doctorPanel } from "./findings.js";

export const title = () => "Doctor";

/** @param {HTMLElement} root */
export function show(root) {
  if (!hasPermission("full")) {
    const text = "The checks read files on all nodes, so they require the full permission.";
    return setChildren(root, pageHeader("Doctor"), h("p", { class: "card" }, text));
  }
  const checked = h("span", { class: "muted small" });
  const panel = doctorPanel(() => setChildren(checked, "Checked at ", timestamp(Date.now())));
  const again = h(
    "button",
    { type: "button", "data-action": true, disabled: live.disconnected, onclick: () => panel.check() },
    "Check again",
  );
  setChildren(
    root,
    pageHeader("Doctor", "Checks the nodes, the network between them and the configuration.", checked, again),
    panel.element,
    reportSection(),
  );
  panel.check();
}
