// Renders a plan: its effects on resources, its commands and its diff.

import { h, hasItems } from "./dom.js";
import { commandBlock, diffView, textList } from "./dialog.js";

/** @param {api.Plan} plan */
const effectLines = (plan) => [
  ...(plan.stages ?? []).flatMap((stage) => stage.changes ?? []),
  ...(plan.stopped ?? []),
  ...(plan.work ?? []),
];

/**
 * callout returns one paragraph per text in a box of the given tone, or false if there are no texts.
 * @param {string | null} tone
 * @param {Child[]} [texts]
 * @param {Attributes} [attributes]
 */
export const callout = (tone, texts, attributes) =>
  hasItems(texts) &&
  h(
    "div",
    { class: "callout", "data-tone": tone, ...attributes },
    texts.map((text) => h("p", null, text)),
  );

/**
 * planEffects renders the expected effects of a plan, starting with the resources that would be down. If old is an
 * earlier plan, the differences from it are marked.
 * @param {api.Plan} plan
 * @param {api.Plan} [old]
 */
export function planEffects(plan, old) {
  const oldLines = old && effectLines(old),
    newLines = effectLines(plan),
    disruptive = new Set(plan.stages?.flatMap((stage) => stage.disruptive ?? []));
  /** @param {string} text */
  const marked = (text) => [oldLines && !oldLines.includes(text) && h("strong", { class: "changed" }, "new: "), text];
  /** @param {string[] | null} [texts] @param {"ul" | "ol"} [tag] */
  const effectList = (texts, tag = "ul") =>
    hasItems(texts) &&
    h(
      tag,
      null,
      texts.map((text) => h("li", { class: disruptive.has(text) && "disruptive" }, marked(text))),
    );
  return [
    newLines.length === 0 && callout("good", ["No resource would be started, stopped or moved."]),
    callout("warn", [...(plan.stopped ?? []).map(marked), ...(plan.downtimes ?? [])]),
    plan.stages?.map((stage, n) => [
      n > 0 && hasItems(stage.changes) && h("h4", null, "Then"),
      effectList(stage.changes),
      hasItems(stage.steps) &&
        h(
          "details",
          { open: stage.steps.length <= 6 },
          h("summary", null, `Actions in order (${stage.steps.length})`),
          textList(stage.steps, null, "ol"),
        ),
      stage.never_settles && callout("bad", ["The cluster would never become idle, because constraints conflict."]),
    ]),
    effectList(plan.work, "ol"),
    oldLines?.some((text) => !newLines.includes(text)) && [
      h("h4", null, "No longer expected"),
      h(
        "ul",
        { class: "muted" },
        oldLines.filter((text) => !newLines.includes(text)).map((text) => h("li", null, h("del", null, text))),
      ),
    ],
    hasItems(plan.already_pending) && [
      h("h3", null, "Already pending, regardless of this change"),
      textList(plan.already_pending, { class: "muted" }),
    ],
  ];
}

/**
 * planCommands renders the command line of a plan, or the numbered command lines of a batch.
 * @param {api.Plan} plan
 */
export const planCommands = ({ line, commands }) =>
  commands
    ? [
        h("h3", null, "Commands, applied as one change"),
        h(
          "ol",
          { class: "commands" },
          commands.map((c) => h("li", null, commandBlock(c.line))),
        ),
      ]
    : line && [h("h3", null, "Command"), commandBlock(line)];

/**
 * planDiff renders the configuration diff of a plan. A long diff is collapsed.
 * @param {api.Plan} plan
 */
export const planDiff = ({ diff, work }) => [
  h("h3", null, "Configuration diff"),
  !diff?.length
    ? h("p", { class: "muted" }, work?.length ? "The steps above are not shown as a diff" : "No changes")
    : diff.length <= 12
      ? diffView(diff)
      : h("details", null, h("summary", null, `Show ${diff.length} lines`), diffView(diff)),
];
