// The Settings page for cluster properties and maintenance mode. Names, defaults and help come from the option table
// that the CLI validates against.

import { find, findAll, h, must, setChildren } from "./dom.js";
import { live } from "./live.js";
import { commandButton } from "./plan.js";
import { commandCatalog } from "./catalog.js";
import { formButton } from "./form.js";
import { field } from "./fields.js";
import { drawConfig, rowButton, section, table } from "./sections.js";

// The cluster sets these properties itself. 'pcs cluster rename' changes the name.
const readOnly = ["cluster-name", "cluster-infrastructure", "dc-version", "have-watchdog", "last-lrm-refresh"];

/** @param {HTMLElement} root */
export async function show(root) {
  const { properties: known } = (await commandCatalog()).options;
  const maintenance = h("div"),
    list = h("div", { class: "properties" }),
    count = h("span", { class: "muted", role: "status" });
  const search = h("input", { type: "search", "aria-label": "Search properties", placeholder: "Search properties" }),
    onlySet = h("input", { type: "checkbox" });
  const filter = () => {
    const words = search.value.toLowerCase().split(/\s+/),
      rows = findAll(list, "tbody tr");
    for (const row of rows) {
      const text = find(row, "th").textContent.toLowerCase();
      row.hidden = !words.every((w) => text.includes(w)) || (onlySet.checked && !row.querySelector("[data-set]"));
    }
    count.textContent = `${rows.filter((row) => !row.hidden).length} of ${rows.length} properties`;
  };
  const controls = h(
    "div",
    { class: "row property-filter", oninput: filter },
    search,
    h("label", { class: "check" }, onlySet, "Only properties that are set"),
    count,
  );
  setChildren(root, maintenance, section("Cluster properties", null, null, controls, list));
  return drawConfig(
    list,
    (config) => ({ configured: config.properties, inMaintenance: must(live.snapshot.dashboard).maintenance }),
    ({ configured, inMaintenance }) => {
      setChildren(maintenance, maintenanceCard(inMaintenance));
      queueMicrotask(filter);
      return table("Cluster properties", ["Property", "Value"], mergeProperties(known, configured).map(propertyRow));
    },
  );
}

/** @param {boolean} enabled */
function maintenanceCard(enabled) {
  return section(
    ["Maintenance mode ", h("span", { class: "badge", "data-tone": enabled && "warn" }, enabled ? "On" : "Off")],
    "In maintenance mode, the cluster does not start, stop, monitor or recover any resource.",
    commandButton(
      enabled ? "Leave maintenance mode" : "Enter maintenance mode",
      "cluster_property.set_properties",
      { cluster_properties: { "maintenance-mode": String(!enabled) } },
      { class: enabled && "primary" },
    ),
  );
}

/** @typedef {KnownOption & {names: string[], set: api.ConfigValue[]}} Property */

/**
 * mergeProperties returns one item per property, sorted by name. Its "set" lists the configured values under the
 * current name and the older name, in order of precedence. A configured property that is not known has its own item.
 * @param {api.AgentParameter[]} known
 * @param {api.ConfigValue[]} configured
 */
function mergeProperties(known, configured) {
  /** @type {Property[]} */
  const items = known
    .filter((p) => !p.replaced_by)
    .map((p) => {
      const names = [p.name, ...known.filter((old) => old.replaced_by === p.name).map((old) => old.name)];
      return { ...p, names, set: names.flatMap((name) => configured.filter((v) => v.name === name)) };
    });
  for (const v of configured)
    if (!items.some((p) => p.names.includes(v.name))) items.push({ name: v.name, names: [v.name], set: [v] });
  return items.sort((a, b) => a.name.localeCompare(b.name));
}

/** @param {Property} p */
function propertyRow(p) {
  const [current] = p.set,
    olderNames = p.names.slice(1).join(", ");
  const heading = [
    p.name,
    p.advanced && [" ", h("span", { class: "badge" }, "Advanced")],
    h("div", { class: "small muted" }, [
      p.shortdesc?.replace(/\.?$/, "."),
      olderNames && ` Older name: ${olderNames}.`,
    ]),
  ];
  const notes = [current && current.name !== p.name && `Set as ${current.name}`, p.default && `Default: ${p.default}`];
  const value = current
    ? [
        h("b", { "data-set": true }, current.secret ? "••••••" : current.value),
        notes.filter(Boolean).map((text) => h("div", { class: "small muted" }, text)),
      ]
    : h("span", { class: "muted" }, p.default ? `${p.default} (default)` : "Not set");
  return [heading, value, !readOnly.includes(p.name) && propertyButtons(p)];
}

/** @param {Property} p */
function propertyButtons(p) {
  const [current] = p.set,
    name = current?.name ?? p.name, // change the value that is in effect, under whichever name it has
    permission = name === "enable-acl" ? "grant" : "write";
  const control = () => {
    const spec = { ...p, short: p.shortdesc, value: current?.value, placeholder: p.default, secret: current?.secret };
    const element = field(name, { ...spec, required: !current });
    element.classList.add("wide");
    return { element, read: () => ({ [name]: find(element, "input, select").value.trim() }) };
  };
  return [
    current &&
      rowButton(
        "Reset",
        `Reset ${p.name}`,
        "cluster_property.set_properties",
        { cluster_properties: Object.fromEntries(p.set.map((v) => [v.name, ""])) },
        { permission },
      ),
    formButton("Edit", "cluster_property.set_properties", {
      name: `Edit ${p.name}`,
      title: `Edit ${p.name}`,
      permission,
      fields: [{ name: "cluster_properties", control }],
    }),
  ];
}
