// The Tags card of the Constraints screen. A tag names several resources in commands and constraints.

import { setChildren } from "./dom.js";
import { formButton } from "./form.js";
import { commandButton } from "./plan.js";
import { emptyState } from "./components.js";
import { actionTable, card, named, onConfig, resourceLink } from "./resource-forms.js";

/** @param {string} tag @param {string[]} members */
const tagButtons = (tag, members) => [
  named(commandButton("Enable", "resource.enable", { resource_or_tag_ids: [tag] }), `Enable ${tag}`),
  named(commandButton("Disable", "resource.disable", { resource_or_tag_ids: [tag] }), `Disable ${tag}`),
  formButton("Change ...", "tag.update", {
    title: `Change tag ${tag}`,
    name: `Change ${tag} ...`,
    fixed: { tag_id: tag },
    fields: [
      {
        name: "idref_add",
        choices: (config) => config.resources.map((r) => r.id).filter((id) => !members.includes(id)),
      },
      { name: "idref_remove", choices: members },
    ],
  }),
  named(commandButton("Remove", "tag.remove", { tag_list: [tag] }, { title: `Remove tag ${tag}` }), `Remove ${tag}`),
];

/**
 * showTags keeps the card in root up to date. It returns a function that stops the updates.
 * @param {HTMLElement} root
 */
export const showTags = (root) =>
  onConfig((config) => {
    const rows = Object.entries(config.tags ?? {}).map(([tag, members]) => [
      tag,
      members.map((id, n) => [n > 0 && ", ", resourceLink(id)]),
      tagButtons(tag, members),
    ]);
    setChildren(
      root,
      card(
        "Tags",
        formButton("Create tag ...", "tag.create"),
        rows.length > 0
          ? actionTable("Tags", ["Tag", "Resources"], rows)
          : emptyState("No tags", "A tag names several resources, so that you can enable or disable them together."),
      ),
    );
  });
