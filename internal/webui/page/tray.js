// The tray below the header, which lists the edits of the batch on every screen.

import { find, h, setChildren } from "./dom.js";
import { live } from "./live.js";
import { dialog } from "./dialog.js";
import { batch, batchSteps, discardBatch, isBatchComplete, removeFromBatch } from "./batch.js";
import { previewCommand } from "./plan.js";

const count = h("b", { "aria-live": "polite" }),
  list = h("ol", { class: "list" }),
  review = h("button", { type: "button", class: "primary", onclick: reviewBatch }, "Review and apply");
const summary = h("summary", null, count, h("span", { class: "muted" }, " · not applied yet")),
  details = h("details", null, summary, list);
const tray = h(
  "section",
  { class: "banner tray", "data-severity": "info", "aria-label": "Batch" },
  details,
  h("div", { class: "row" }, review, h("button", { type: "button", onclick: confirmDiscard }, "Discard")),
);

const editCount = () => (batch.edits.length === 1 ? "1 edit" : `${batch.edits.length} edits`);

/** @param {import("./batch.js").BatchEdit} edit @param {number} n */
function editItem(edit, n) {
  const remove = () => {
    removeFromBatch(edit);
    (tray.hidden ? find(document, "main") : summary).focus();
  };
  return h(
    "li",
    null,
    h("span", { class: "muted" }, `${n + 1}.`),
    h(
      "div",
      null,
      h("code", null, edit.line),
      !edit.step &&
        h("p", { class: "bad" }, "The password was not kept across the reload. Remove this edit, and enter it again."),
    ),
    h("button", { type: "button", "aria-label": `Remove edit ${n + 1}`, onclick: remove }, "Remove"),
  );
}

function draw() {
  tray.hidden = batch.edits.length === 0;
  review.disabled = live.disconnected || !isBatchComplete();
  details.open ||= !isBatchComplete();
  setChildren(count, `Batch of ${editCount()}`);
  setChildren(list, batch.edits.map(editItem));
}

function reviewBatch() {
  const title = `Apply ${editCount()} as one change`,
    reason = [...new Set(batch.edits.map((edit) => edit.reason).filter(Boolean))].join("; ");
  previewCommand("batch", { steps: batchSteps() }, { title, reason, onBatchApplied: discardBatch });
}

function confirmDiscard() {
  const modal = dialog(
    "Discard the batch?",
    h("p", null, `This discards ${editCount()}. The cluster is not affected.`),
    h(
      "form",
      { method: "dialog", class: "foot row" },
      h("button", { class: "danger", onclick: discardBatch }, "Discard the batch"),
      h("button", null, "Keep"),
    ),
  );
  modal.addEventListener("close", () => tray.hidden && find(document, "main").focus());
}

batch.onChange = draw;
live.on("disconnected", draw);
live.on("reconnected", draw);
draw();
find(document, "main").before(tray);
