// The Settings screen: tabs that lead to the pages for the configuration of the whole cluster. Each page is a
// module whose show(root) returns a function that stops its updates.

import { h, setChildren } from "./dom.js";
import { hasPermission } from "./live.js";
import { pageHeader } from "./components.js";

if (!document.querySelector("link[href='settings.css']"))
  document.head.append(h("link", { rel: "stylesheet", href: "settings.css" }));

/** @type {Record<string, string>} */
const pages = {
  properties: "Properties",
  defaults: "Defaults",
  links: "Links",
  quorum: "Quorum device",
  sbd: "SBD",
  alerts: "Alerts",
  acls: "ACLs",
  permissions: "Permissions",
  file: "Configuration file",
};

/** @param {RouteParams} params */
export const title = ({ id = "properties" }) => (Object.hasOwn(pages, id) ? `${pages[id]} · Settings` : "Settings");

/** @param {HTMLElement} root @param {RouteParams} params */
export async function show(root, { id = "properties" }) {
  if (!Object.hasOwn(pages, id)) throw new Error("Page not found.");
  const body = h("div", { class: "settings-page" });
  const tabs = Object.entries(pages)
    .filter(([name]) => name !== "permissions" || name === id || hasPermission("grant"))
    .map(([name, label]) => h("a", { href: "#/settings/" + name, "aria-current": name === id ? "page" : null }, label));
  setChildren(root, pageHeader("Settings"), h("nav", { class: "tabs", "aria-label": "Settings" }, tabs), body);
  return (await import(`./settings-${id}.js`)).show(body);
}
