// Renders the fix that the server suggests for a problem, a cause or a finding.

import { h } from "./dom.js";
import { hasPermission } from "./live.js";
import { commandButton } from "./plan.js";

/**
 * actionButton returns a button that previews an action, or null if the user may not run it.
 * @param {api.Action} action
 * @returns {HTMLElement | null}
 */
export const actionButton = ({ label, command, params }) => commandButton(label, command, params);

/**
 * fixView returns the button for an action. Without an action that the user may run, it returns the text of the fix.
 * @param {string} text
 * @param {api.Action} [action]
 * @returns {HTMLElement | null}
 */
export const fixView = (text, action) => (action && hasPermission("write") ? actionButton(action) : h("p", null, text));
