// The verdict on each service, and the state of the witness.

import { h } from "./dom.js";
import { screenURL, shortNodeName } from "./components.js";

/** @type {Record<api.Service["state"], {label: string, tone?: string}>} */
const states = {
  up: { label: "Up", tone: "good" },
  "at-risk": { label: "At risk", tone: "warn" },
  down: { label: "Down", tone: "bad" },
  stopped: { label: "Stopped" },
  unknown: { label: "Unknown", tone: "warn" },
};

// Further services are folded, so that they do not push the problems off the screen.
const maxVisibleServices = 4;

/** @param {api.Service} service @returns {boolean} */
export const needsAttention = (service) => service.state !== "up" && service.state !== "stopped";

/**
 * serviceList returns a card with the services in the server's order, the most urgent first, or null if there is nothing to show.
 * @param {api.Service[]} [services]
 * @param {api.Witness} [witness]
 */
export function serviceList(services = [], witness = undefined) {
  if (services.length === 0 && !witness) return null;
  const visible = services.length <= maxVisibleServices ? services.length : maxVisibleServices - 1,
    hidden = services.slice(visible),
    urgent = hidden.filter(needsAttention).length;
  return h(
    "div",
    { class: "card services" },
    h("ul", { class: "alarms", "aria-label": "Services" }, services.slice(0, visible).map(serviceItem), witness && witnessItem(witness)),
    hidden.length > 0 &&
      h(
        "details",
        { class: "more-alarms", "data-key": "more-services" },
        h("summary", {}, `${hidden.length} more services`, urgent > 0 && `, of which ${urgent} are not up`),
        h("ul", { class: "alarms" }, hidden.map(serviceItem)),
      ),
  );
}

/** @param {api.Service} service */
function serviceItem(service) {
  const { name, state, reason, remedy, nodes = [], addresses = [], client_test: test, takeover } = service,
    facts = [
      addresses.join(", "),
      (state === "up" || state === "at-risk") && nodes.length > 0 && "on " + nodes.map(shortNodeName).join(", "),
      test && !test.error && state !== "down" && `tested from ${shortNodeName(test.node)}`,
    ].filter(Boolean);
  const isUrgent = needsAttention(service),
    href = screenURL("resource", name);
  const li = item(
    states[state].label,
    states[state].tone,
    h("a", { href, "aria-label": `Service ${name}` }, name),
    h("span", { class: "muted" }, " ", facts.join(" · ")),
    reason && h("p", { class: isUrgent ? "service-reason" : "muted", title: isUrgent && reason }, reason, "."),
    takeover && h("p", { class: "muted" }, "Forecast: ", takeover.text, "."),
    nextStep(remedy),
  );
  if (!isUrgent) return li;
  const link = { class: state === "down" ? "button primary" : "button", href, "aria-label": `Show the cause for ${name}` };
  li.append(h("div", { class: "alarm-actions row" }, h("a", link, "Show the cause")));
  return li;
}

/**
 * serviceNotice returns a card with the whole verdict on a service, for the screens of its resources.
 * @param {api.Service} service
 */
export const serviceNotice = ({ name, state, reason, remedy }) =>
  h(
    "div",
    { class: "card services" },
    h(
      "ul",
      { class: "alarms", "aria-label": "State of the service" },
      item(states[state].label, states[state].tone, h("b", {}, `Service ${name}`), reason && h("p", {}, reason, "."), nextStep(remedy)),
    ),
  );

/** @param {string} [remedy] */
const nextStep = (remedy) => remedy && h("p", {}, h("b", {}, "Next: "), remedy);

/** @param {api.Witness} witness */
function witnessItem({ host, without_vote: nodes = [] }) {
  if (nodes.length === 0) return item("Up", "good", "Witness ", host);
  return item("No vote", "warn", "Witness ", host, h("p", {}, `It is not available to ${nodes.join(", ")}.`));
}

/** @param {string} label @param {string | undefined} tone @param {Child[]} content */
const item = (label, tone, ...content) =>
  h(
    "li",
    { class: "alarm", "data-tone": tone },
    h("div", { class: "alarm-line" }, h("span", { class: "badge" }, label), " ", h("div", {}, content)),
  );
