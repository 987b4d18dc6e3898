// The field of the plan dialog that makes a standby, maintenance, disable, unmanage or ban expire.

import { h } from "./dom.js";
import { commandCatalog } from "./catalog.js";

/** @type {Record<string, string>} */
const durations = {
  "": "Until it is ended manually",
  "15m": "15 minutes",
  "30m": "30 minutes",
  "1h": "1 hour",
  "2h": "2 hours",
  "4h": "4 hours",
  "8h": "8 hours",
  "1d": "1 day",
  "3d": "3 days",
  "7d": "7 days",
};

/**
 * setsOverride reports whether the parameters of a command that accepts a duration turn something on that can expire.
 * @param {{standby?: boolean, maintenance?: boolean, cluster_properties?: Params}} params
 */
function setsOverride({ standby, maintenance, cluster_properties: properties }) {
  if (properties) return Object.keys(properties).length === 1 && properties["maintenance-mode"] === "true";
  return standby ?? maintenance ?? true;
}

/**
 * durationField returns a field that sets the parameter "for" of a request and then calls onChange. It stays hidden
 * unless the command has that parameter.
 * @param {api.CommandRequest} request
 * @param {() => unknown} onChange
 */
export function durationField(request, onChange) {
  const initial = String(request.params?.for ?? "");
  const onchange = () => {
    request.params = { ...request.params, for: select.value || undefined };
    onChange();
  };
  const options = Object.entries({ ...durations, [initial]: durations[initial] ?? initial }).map(([value, label]) =>
    h("option", { value, selected: value === initial }, label),
  );
  const select = h("select", { name: "for", onchange }, options),
    field = h("label", { hidden: true }, "Duration", select);
  commandCatalog()
    .then(({ commands }) => {
      const hasParameter = commands[request.command]?.parameters.some((p) => p.name === "for");
      field.hidden = !(hasParameter && setsOverride(request.params ?? {}));
    })
    .catch(() => {}); // the dialog reports a lost connection
  return field;
}
