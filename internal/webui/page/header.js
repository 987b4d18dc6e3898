// The header of every screen: cluster name, navigation, and the status of quorum, fencing and the connection.

import { find, h, setChildren, svg, targetOf, timestamp } from "./dom.js";
import { live, hasPermission } from "./live.js";
import { faultsOf } from "./problems.js";

// navigation lists the links of the sidebar: the screen's path, the label, and the icon as a 16 x 16 SVG path.
const navigation = [
  ["", "Overview", "M2 2h5v5H2zM9 2h5v5H9zM2 9h5v5H2zM9 9h5v5H9z"],
  ["resources", "Resources", "M8 1.5 14 4.5v7L8 14.5 2 11.5v-7zM2 4.5l6 3 6-3M8 7.5v7"],
  ["nodes", "Nodes", "M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.75h1M4.5 11.25h1"],
  ["constraints", "Constraints", "M2 2h4v4H2zM10 10h4v4h-4zM4 6v4a2 2 0 0 0 2 2h4"],
  ["fencing", "Fencing", "M8 1.5 13.5 3.5v4c0 3.5-2.3 5.8-5.5 7-3.2-1.2-5.5-3.5-5.5-7v-4z"],
  ["events", "Events", "M1.5 8h3l2-5.5 3 11 2-5.5h3"],
  ["changes", "Changes", "M2 8a6 6 0 1 0 2-4.5L2 5.5M2 2.5v3h3M8 5v3l2 1.5"],
  ["doctor", "Doctor", "M6 2h4v4h4v4h-4v4H6v-4H2V6h4z"],
  ["settings", "Settings", "M2 4h7M13 4h1M2 12h1M7 12h7M11 2v4M5 10v4M2 8h12"],
  ["create", "Create", "M8 3v10M3 8h10"],
];

/** @param {string} d */
const icon = (d) => svg("svg", { class: "icon", viewBox: "0 0 16 16", "aria-hidden": true }, svg("path", { d }));

/**
 * sidebar returns the cluster name and the navigation. In a narrow window, a button opens the navigation.
 * @param {Record<string, string>} screens
 */
function sidebar(screens) {
  const links = navigation
    .filter(([path]) => Object.hasOwn(screens, path) && (path !== "create" || hasPermission("write")))
    .map(([path, label, shape]) => h("a", { href: "#/" + path }, icon(shape), label));
  const toggle = h(
    "button",
    {
      type: "button",
      class: "nav-toggle",
      onclick: () => (toggle.ariaExpanded = String(toggle.ariaExpanded !== "true")),
    },
    icon("M2 4h12M2 8h12M2 12h12"),
    "Menu",
  );
  const markCurrentLink = () => {
    const section = location.hash.split(/[/?]/)[1] ?? "",
      current = links.find((a) => [section, section + "s"].includes(a.hash.slice(2))); // a node belongs to "nodes"
    for (const a of links) a.ariaCurrent = a === current ? "page" : null;
    toggle.ariaExpanded = "false";
  };
  addEventListener("hashchange", markCurrentLink);
  markCurrentLink();
  return h(
    "div",
    { class: "sidebar" },
    h("a", { class: "cluster", href: "#/" }, live.session.cluster || "gpcs"),
    toggle,
    h("nav", { "aria-label": "Main" }, links),
  );
}

/**
 * header returns the header. The navigation has a link for each of its paths that is a key of screens.
 * @param {Record<string, string>} screens
 */
export function header(screens) {
  const health = h("div", { class: "health" }),
    disconnectedBanner = h("div", { class: "banner", "data-severity": "critical", role: "alert", hidden: true });
  const fencing = h("a", { class: "indicator", href: "#/fencing" });

  function draw() {
    if (live.snapshot.dashboard) drawFencing(fencing, live.snapshot.dashboard.fencing);
    const { state } = live.snapshot,
      { quorum, view } = state;
    setChildren(
      health,
      !state.running
        ? indicator("bad", "Cluster stopped", `on ${state.node}`)
        : [
            view.quorate
              ? indicator("good", "Quorate", `${quorum.total} of ${quorum.expected} votes`)
              : indicator("bad", "No quorum", `${quorum.total} of ${quorum.expected} votes`),
            fencing,
          ],
      live.disconnected
        ? indicator("bad", "Disconnected", `from ${state.node}`)
        : indicator(
            live.streamError ? "warn" : "good",
            live.streamError ? "Polling" : "Connected",
            `${live.streamError ? "" : "to "}${state.node}`,
            "connection",
          ),
      outageCount(),
      alarmCount(),
    );
  }

  function showDisconnected() {
    const others = (live.snapshot.state.view.members ?? []).filter((m) => m.name !== live.snapshot.state.node);
    setChildren(
      disconnectedBanner,
      h(
        "p",
        {},
        h("b", {}, `No response from ${live.snapshot.state.node} since `, timestamp(live.lastContact), ". "),
        "The information below may be out of date. The page reconnects automatically.",
      ),
      others.length > 0 &&
        h(
          "p",
          {},
          "Other nodes: ",
          others.map((m) => [h("a", { href: urlOnNode(m) }, m.name), " "]),
        ),
    );
    disconnectedBanner.hidden = false;
    document.documentElement.classList.add("is-disconnected");
    draw();
  }

  live.on("snapshot", draw);
  live.on("disconnected", showDisconnected);
  live.on("reconnected", () => {
    disconnectedBanner.hidden = true;
    document.documentElement.classList.remove("is-disconnected");
    draw();
  });
  draw();
  return h(
    "header",
    { class: "top" },
    sidebar(screens),
    h("div", { class: "bar" }, health, userMenu()),
    disconnectedBanner,
  );
}

const fencingIndicators = {
  ready: ["good", "Fencing ready"],
  untested: ["warn", "Fencing not verified"],
  incomplete: ["bad", "Fencing incomplete"],
  unavailable: ["bad", "Fencing unavailable"],
  disabled: ["bad", "Fencing disabled"],
  unknown: ["warn", "Fencing state hidden"],
};

/**
 * drawFencing shows the cluster's fencing readiness in a link.
 * @param {HTMLElement} link
 * @param {api.FencingReadiness} fencing
 */
function drawFencing(link, { state, nodes }) {
  const [tone, label] = fencingIndicators[state],
    unfenceable = nodes.filter((n) => ["failing", "unfenceable"].includes(n.state)).map((n) => n.name);
  link.dataset.state = tone;
  link.title = state !== "disabled" && unfenceable.length > 0 ? `Cannot fence ${unfenceable.join(", ")}` : "";
  setChildren(link, h("b", {}, label));
}

/**
 * urlOnNode returns the URL of the current screen on another node. It keeps the form of the current host: an IP
 * address, or a node name with its domain.
 * @param {api.Member} member
 */
function urlOnNode({ name, address }) {
  const host = /^[\d.]+$|:/.test(location.hostname)
    ? address
    : location.hostname.startsWith(live.snapshot.state.node)
      ? location.hostname.replace(live.snapshot.state.node, name)
      : name;
  const url = new URL(location.href);
  url.hostname = host.includes(":") ? `[${host}]` : host;
  return url;
}

// outageCount returns a link to the overview with the number of services that a fault keeps down, or false if there are none.
function outageCount() {
  const count = live.snapshot.services?.filter((s) => s.state === "down" && s.fault).length ?? 0;
  return (
    count > 0 &&
    h(
      "a",
      { class: "indicator alarm-count", "data-state": "bad", href: "#/" },
      h("b", {}, count === 1 ? "1 service down" : `${count} services down`),
    )
  );
}

// alarmCount returns a link to the overview with the number of alarms, or false if there are none.
function alarmCount() {
  const faults = faultsOf(live.snapshot.problems).filter((fault) => fault.severity !== "info");
  return (
    faults.length > 0 &&
    h(
      "a",
      { class: "indicator alarm-count", "data-state": faults[0].severity === "critical" ? "bad" : "warn", href: "#/" },
      h("b", {}, faults.length === 1 ? "1 alarm" : `${faults.length} alarms`),
    )
  );
}

/** @param {string} severity @param {string} label @param {string} detail @param {string} [className] */
const indicator = (severity, label, detail, className = "") =>
  h("span", { class: "indicator " + className, "data-state": severity }, h("b", {}, label), " ", h("span", {}, detail));

// userMenu returns the menu of the logged-in user.
function userMenu() {
  const theme = localStorage.getItem("gpcs-colours") ?? "";
  /** @param {string} value @param {string} text */
  const themeOption = (value, text) =>
    h(
      "label",
      {},
      h("input", {
        type: "radio",
        name: "colours",
        value,
        checked: value === theme,
        onchange: () => {
          localStorage.setItem("gpcs-colours", value);
          document.documentElement.dataset.scheme = value;
        },
      }),
      text,
    );
  const menu = h(
    "details",
    {
      class: "user",
      onkeydown: (e) => {
        if (e.key !== "Escape" || !menu.open) return;
        e.preventDefault();
        menu.open = false;
        find(menu, "summary").focus();
      },
    },
    h("summary", {}, live.session.user),
    h(
      "div",
      { class: "menu" },
      h(
        "fieldset",
        {},
        h("legend", { class: "muted small" }, "Theme"),
        themeOption("", "System"),
        themeOption("light", "Light"),
        themeOption("dark", "Dark"),
      ),
      h("button", { type: "button", onclick: async () => (await import("./login.js")).logout() }, "Log out"),
    ),
  );
  addEventListener("click", (e) => !menu.contains(targetOf(e)) && (menu.open = false));
  return menu;
}
