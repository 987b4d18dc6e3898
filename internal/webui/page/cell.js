// The dialog for one cell of the overview: the state of a resource on a node, the reason, and the available actions.

import { h } from "./dom.js";
import { live } from "./live.js";
import { commandButton, moveTargets } from "./plan.js";
import { choiceDialog, screenURL, placementParts, stateLabels } from "./components.js";

/** @param {string} id @param {string} node @param {boolean} isFenceDevice */
export function show(id, node, isFenceDevice) {
  const cells = live.snapshot.grid[id],
    { state, why } = cells?.[node] ?? { state: "not-allowed" };
  choiceDialog(
    `${id} on ${node}`,
    h("p", {}, h("span", { class: "state", "data-state": state }, stateLabels[state])),
    why && h("p", {}, why),
    h(
      "p",
      { class: "row" },
      !isFenceDevice &&
        placementParts(cells)[0].state !== "stopped" &&
        moveTargets(id).includes(node) &&
        commandButton("Move here", "resource.move_autoclean", { resource_id: id, node }),
      state === "failed" &&
        (isFenceDevice
          ? commandButton("Clean up", "stonith.cleanup", { stonith_id: id, node })
          : commandButton("Clean up", "resource.cleanup", { resource_id: id, node })),
      h("a", { class: "button", href: screenURL("resource", id) }, `Details of ${id}`),
      h("a", { class: "button", href: screenURL("node", node) }, `Details of ${node}`),
    ),
  );
}
