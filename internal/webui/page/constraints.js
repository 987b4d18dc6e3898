// The Constraints screen: a diagram, a table, and short forms for the most common constraints.

import { findAll, h, setChildren, syncChildren } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { constraintDiagram } from "./diagram.js";
import { configWithBatch } from "./batch.js";
import { previewCommand } from "./plan.js";
import { pageHeader } from "./components.js";
import { addConstraintButton, constraintButtons } from "./constraint-forms.js";
import { formButton } from "./form.js";
import { showTags } from "./tags.js";
import { resourceLink } from "./resource-forms.js";

export const title = () => "Constraints";

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { id: selectedID }) {
  const diagram = h("div", { class: "scrollable diagram-area" }),
    body = h("tbody"),
    tags = h("div"),
    note = h("p", { class: "muted" }),
    legend = h(
      "p",
      { class: "muted small" },
      "Arrows show the start order. The resources in a dashed frame run on the same node.",
    );
  const table = h(
    "table",
    { class: "constraint-table" },
    h("caption", { class: "visually-hidden" }, "Constraints"),
    h(
      "thead",
      null,
      h(
        "tr",
        null,
        ["Type", "Description", "Resources", "Actions"].map((t) => h("th", { scope: "col" }, t)),
      ),
    ),
    body,
  );
  setChildren(
    root,
    pageHeader(
      "Constraints",
      null,
      addConstraintButton(),
      formButton("Clear ordering ...", "constraint.order.remove_resources"),
    ),
    note,
    diagram,
    legend,
    table,
    hasPermission("write") &&
      h(
        "section",
        { class: "card" },
        h("h2", null, "Add a simple constraint"),
        constraintForms(await configWithBatch()),
      ),
    tags,
  );

  /**
   * Hovering over a row or focusing it highlights its constraint in the diagram.
   * @param {string} [id]
   */
  const highlight = (id) =>
    findAll(diagram, "[data-constraint]").forEach((e) => e.classList.toggle("on", e.dataset.constraint === id));
  /** @param {api.ConfigConstraint} c */
  const constraintRow = (c) =>
    h(
      "tr",
      {
        id: "constraint-" + c.id,
        onmouseenter: () => highlight(c.id),
        onmouseleave: () => highlight(),
        onfocusin: () => highlight(c.id),
      },
      h("td", null, c.kind),
      h("td", null, c.text, h("div", { class: "muted small" }, c.id)),
      h(
        "td",
        null,
        c.resources.map((r, n) => [n > 0 && ", ", resourceLink(r)]),
      ),
      h("td", null, h("div", { class: "row" }, constraintButtons(c))),
    );

  let version = "";
  async function draw() {
    const config = await live.config();
    if (config.version === version) return;
    version = config.version;
    const list = config.constraints ?? [],
      constrained = new Set(list.flatMap((c) => c.resources));
    const unconstrained = config.resources.filter(
      (r) =>
        !r.parent &&
        !r.fences &&
        !constrained.has(r.id) &&
        !config.resources.some((m) => m.parent === r.id && constrained.has(m.id)),
    );
    table.hidden = diagram.hidden = list.length === 0;
    legend.hidden = !list.some((c) => c.kind === "order" || c.kind === "colocation");
    setChildren(
      note,
      list.length === 0
        ? "No constraints are configured. Resources can run on any node and start in any order."
        : unconstrained.length > 0 && [
            "Resources without constraints: ",
            unconstrained.slice(0, 20).map((r, n) => [n > 0 && ", ", resourceLink(r.id)]),
            unconstrained.length > 20 && ` and ${unconstrained.length - 20} more`,
          ],
    );
    setChildren(diagram, constraintDiagram({ ...config, constraints: list }));
    syncChildren(body, list, (c) => JSON.stringify(c), constraintRow);
    if (selectedID) document.getElementById("constraint-" + selectedID)?.scrollIntoView({ block: "center" });
    selectedID = undefined;
  }
  await draw();
  const stops = [await showTags(tags), live.on("snapshot", () => draw().catch(() => {}))];
  return () => stops.forEach((stop) => stop());
}

/**
 * constraintForms returns one form for each type of constraint. Each form reads like a sentence.
 * @param {api.Config} config
 */
function constraintForms(config) {
  const resources = config.resources
      .toSorted((a, b) => Number(a.fences ?? false) - Number(b.fences ?? false))
      .map((r) => r.id),
    others = [...resources.slice(1), resources[0]],
    nodes = config.nodes.map((n) => n.name);
  // A promotable clone is offered with its promoted role first, because an address or a service usually needs that one.
  const promotable = config.resources.filter((r) => r.promotable).map((r) => r.id);
  /** @param {string[]} ids @returns {Choice[]} */
  const withRoles = (ids) =>
    ids.flatMap((id) =>
      promotable.includes(id)
        ? /** @type {Choice[]} */ ([
            [`${id} promoted`, `${id} (promoted)`],
            [id, `${id} (any instance)`],
          ])
        : [id],
    );
  /** @param {unknown} choice */
  const parse = (choice) => ({ id: String(choice).split(" ")[0], isPromoted: String(choice).includes(" ") });
  /** @param {string} name @param {string} label @param {Choice[]} values */
  const select = (name, label, values) =>
    h(
      "select",
      { name, "aria-label": label, required: true },
      values.map((v) => (Array.isArray(v) ? h("option", { value: v[0] }, v[1]) : h("option", { value: v }, v))),
    );
  const score = () =>
    h(
      "label",
      null,
      "score ",
      h("input", {
        name: "score",
        value: "INFINITY",
        size: "9",
        required: true,
        pattern: "INFINITY|[0-9]+",
        title: "A number, or INFINITY to make the constraint mandatory",
      }),
    );
  /**
   * @param {string} label
   * @param {(data: Params, signedScore: unknown) => Command} toCommand
   * @param {...Child} controls
   */
  const form = (label, toCommand, ...controls) =>
    h(
      "form",
      {
        class: "inline-form",
        "aria-label": label,
        onsubmit: (e) => {
          e.preventDefault();
          const data = Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (e.target)));
          const [command, params] = toCommand(data, data.sign === "negative" ? "-" + data.score : data.score);
          previewCommand(command, params, { title: "Add a constraint" });
        },
      },
      controls,
      h("button", { "data-action": true, disabled: live.disconnected }, "See the plan"),
    );
  if (resources.length === 0) return h("p", null, "There are no resources yet.");
  return [
    form(
      "Location constraint",
      (data, signedScore) => [
        "constraint.location.create",
        { resource_id: data.a, node: data.node, score: signedScore },
      ],
      select("a", "Resource", resources),
      select("sign", "Preference", [
        ["positive", "prefers"],
        ["negative", "avoids"],
      ]),
      select("node", "Node", nodes),
      score(),
    ),
    resources.length > 1 &&
      form(
        "Colocation constraint",
        (data, signedScore) => {
          const { id, isPromoted } = parse(data.b),
            role = isPromoted && { with_resource_role: "Promoted" };
          return ["constraint.colocation.create", { resource_id: data.a, with_resource_id: id, ...role, score: signedScore }];
        },
        select("a", "Resource", resources),
        " runs ",
        select("sign", "Placement", [
          ["positive", "where"],
          ["negative", "never where"],
        ]),
        select("b", "Other resource", withRoles(others)),
        " runs, ",
        score(),
      ),
    resources.length > 1 &&
      form(
        "Order constraint",
        (data) => {
          const { id, isPromoted } = parse(data.a),
            actions = isPromoted && { first_action: "promote", then_action: "start" };
          return ["constraint.order.create", { first_resource_id: id, then_resource_id: data.b, ...actions }];
        },
        select("a", "First resource", withRoles(resources)),
        " starts before ",
        select("b", "Second resource", others),
      ),
  ];
}
