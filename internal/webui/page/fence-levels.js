// The card of the Fencing screen that lists, adds and removes fencing levels.

import { h } from "./dom.js";
import { emptyState, screenURL } from "./components.js";
import { formButton } from "./form.js";
import { rowButton, section, table } from "./sections.js";

/**
 * levelsCard returns the card. nodes holds the names to suggest as targets.
 * @param {api.ConfigFenceLevel[]} levels
 * @param {string[]} nodes
 */
export function levelsCard(levels, nodes) {
  const sorted = levels.toSorted((a, b) => a.target.localeCompare(b.target) || Number(a.level) - Number(b.level));
  return section(
    "Fencing levels",
    "All devices of a level must succeed. If one fails, the next level is tried.",
    addButton(nodes),
    levels.length === 0
      ? emptyState("No levels", "The cluster tries each device that can fence the node, until one succeeds.")
      : table("Fencing levels", ["Target", "Level", "Devices"], sorted.map(levelRow)),
  );
}

/** @param {api.ConfigFenceLevel} fenceLevel */
function levelRow({ target, level, devices }) {
  const params = parseTarget(target),
    { target_type: kind, target_value: value } = params;
  const name =
    kind === "node"
      ? value
      : kind === "regexp"
        ? `Nodes that match ${value}`
        : `Nodes with ${[value].flat().join("=")}`;
  return [
    name,
    `Level ${level}`,
    devices.map((id, n) => [n > 0 && " and ", h("a", { href: screenURL("resource", id) }, id)]),
    rowButton("Remove", `Remove level ${level} of ${name}`, "fencing_topology.remove_levels_by_params", {
      level,
      ...params,
    }),
  ];
}

/**
 * parseTarget converts the target of a level ("regexp%web.*", "attrib%rack=1" or a node name) to command parameters.
 * @param {string} text
 */
function parseTarget(text) {
  const [, kind, value] = text.match(/^(regexp|attrib)%(.*)$/s) ?? [text, "node", text];
  return kind === "attrib"
    ? { target_type: "attribute", target_value: splitAttribute(value) }
    : { target_type: kind, target_value: value };
}

/** @param {string} text */
function splitAttribute(text) {
  const [, name, value] = text.match(/^([^=]+)=(.+)$/s) ?? [];
  return name && [name, value];
}

/** @param {string[]} nodes */
const addButton = (nodes) =>
  formButton("Add level ...", "fencing_topology.add_level", {
    fields: [
      {
        name: "target_type",
        required: true,
        choices: [
          ["node", "Node name"],
          ["regexp", "Name pattern"],
          ["attribute", "Node attribute"],
        ],
      },
      {
        name: "target_value",
        type: "string",
        choices: nodes,
        open: true,
        description: "A node name, a regular expression, or an attribute such as rack=7.",
      },
      "level",
      "devices",
    ],
    values: { target_type: "node", level: "1" },
    build(params) {
      const text = String(params.target_value ?? ""),
        target = params.target_type === "attribute" ? splitAttribute(text) : text;
      if (!target) throw new Error(`Invalid target '${text}'. Write an attribute as NAME=VALUE.`);
      return ["fencing_topology.add_level", { ...params, target_value: target }];
    },
  });
