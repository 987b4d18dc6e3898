// Fields that the wizards share.

import { find, h, messageOf, setChildren } from "./dom.js";
import { get } from "./api.js";
import { agentNotFound, field, findAgent } from "./fields.js";

/** @param {HTMLElement} element */
export const valueOf = (element) => find(element, "input, select").value.trim();

/** @param {string} name */
export const fetchAgent = (name) => get("agents/{agent}", { agent: name });

/**
 * freeID returns name, with a number appended if a resource already has that ID.
 * @param {api.Config} config
 * @param {string} name
 */
export function freeID(config, name) {
  for (let n = 1; ; n++) {
    const id = n === 1 ? name : `${name}-${n}`;
    if (!config.resources.some((r) => r.id === id)) return id;
  }
}

/**
 * agentChooser returns a field for one of the given agents, followed by the fields for that agent. render(metadata)
 * returns those as { content, read }. The chooser's read() calls that read, and its redraw() calls render again.
 * @template T
 * @param {string} label
 * @param {string[]} agents
 * @param {string} initial
 * @param {(agent: api.Agent) => {content: Child, read: () => T}} render
 */
export async function agentChooser(label, agents, initial, render) {
  const choice = field("_agent", {
      label,
      value: initial,
      required: true,
      suggestions: agents,
      placeholder: "Type to search",
    }),
    input = find(choice, "input"),
    area = h("div", { class: "stack" });
  /** @type {api.Agent | null} */
  let agent = null;
  /** @type {{content: Child, read: () => T} | null} */
  let fields = null;
  const chosen = () => findAgent(agents, valueOf(choice));
  const redraw = () => {
    fields = agent && render(agent);
    setChildren(area, agent?.shortdesc && h("p", { class: "muted" }, agent.shortdesc), fields?.content);
  };
  const load = async () => {
    const name = chosen();
    if (!name || name === agent?.name) return;
    try {
      const loaded = await fetchAgent(name);
      if (name !== chosen()) return;
      agent = loaded;
      redraw();
    } catch (error) {
      agent = null;
      setChildren(area, h("p", { class: "bad", role: "alert" }, messageOf(error)));
    }
  };
  choice.addEventListener("input", load);
  choice.addEventListener("change", () => (input.value = chosen() ?? input.value));
  await load();
  const read = () => {
    if (!agent || !fields || chosen() !== agent.name) throw new Error(agentNotFound(valueOf(choice)));
    return fields.read();
  };
  return { element: h("div", { class: "stack" }, choice, area), read, redraw };
}
