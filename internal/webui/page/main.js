// Entry point of the web UI: logs the user in, loads the cluster status and routes URLs to screens.

import { findAll, h, messageOf, setChildren } from "./dom.js";
import { get, onSessionExpired } from "./api.js";
import { ClusterStoppedError, live, refresh, startEventStream } from "./live.js";
import { faultsOf } from "./problems.js";
import { header } from "./header.js";

/** @type {Record<string, string>} */
const screens = {
  "": "overview",
  resource: "resource",
  resources: "resources",
  node: "node",
  nodes: "nodes",
  constraints: "constraints",
  events: "events",
  fencing: "fencing",
  setup: "setup",
  wizard: "wizard",
  changes: "changes",
  doctor: "doctor",
  create: "create",
  settings: "settings",
};
const main = h("main", { id: "screen", tabindex: -1 });
/** @type {Map<string | undefined, {y: number, key?: string}>} */
const savedPositions = new Map(); // by URL fragment: the scroll position and focus when the user left the screen
let closeScreen = () => {},
  latestNavigation = 0,
  screenTitle = "";
/** @type {string | undefined} */
let currentHash;

// parseRoute splits the URL fragment into a screen name and parameters. For "#/resource/web?node=n1", they are
// "resource" and {id: "web", node: "n1"}.
function parseRoute() {
  const [path, query] = location.hash.replace(/^#?\/?/, "").split("?");
  const [name, id] = path.split("/").map(decodeURIComponent);
  return { name, params: { ...Object.fromEntries(new URLSearchParams(query)), ...(id && { id }) } };
}

async function route() {
  const navigationID = ++latestNavigation,
    first = currentHash === undefined;
  if (!first) {
    savedPositions.set(currentHash, { y: scrollY, key: document.activeElement?.id });
    refresh().catch(() => {}); // some values change without an event
  }
  const root = h("div", { class: "screen" });
  let cleanup = () => {};
  try {
    const { name, params } = parseRoute();
    if (!Object.hasOwn(screens, name)) throw new Error("Page not found.");
    root.classList.add(screens[name]);
    /** @type {ScreenModule} */
    const screen = await import(`./${screens[name]}.js`);
    if (navigationID !== latestNavigation) return;
    closeScreen();
    closeScreen = () => {};
    currentHash = location.hash;
    mountScreen(root);
    screenTitle = screen.title(params);
    updateTitle();
    cleanup = (await screen.show(root, params)) ?? cleanup;
  } catch (error) {
    const content = await errorContent(error);
    if (navigationID !== latestNavigation) return;
    closeScreen();
    currentHash = location.hash;
    mountScreen(root);
    screenTitle = "";
    updateTitle();
    setChildren(root, content);
    const running = !(error instanceof ClusterStoppedError) && live.snapshot.state.running;
    // Retry when cluster services start or stop, because that may have caused the error.
    cleanup = live.on("snapshot", ({ state }) => state.running !== running && route());
  }
  if (navigationID !== latestNavigation) return cleanup();
  closeScreen = cleanup;
  main.dataset.loaded = location.hash; // browser tests wait for this
  const saved = savedPositions.get(location.hash);
  savedPositions.delete(location.hash);
  scrollTo(0, saved?.y ?? 0);
  // Restore the focus on a screen that the user returns to. On any other screen, focus the heading.
  const focus = saved && (document.getElementById(saved.key ?? "") ?? findAll(root, '[tabindex="0"]').at(0));
  if (!first) (focus ?? heading(root)).focus({ preventScroll: true });
}

/**
 * errorContent returns what replaces a screen that failed to load. A stopped node offers to start the cluster.
 * @param {unknown} error
 */
async function errorContent(error) {
  const welcome = error instanceof ClusterStoppedError && (await import("./welcome.js").catch(() => null));
  if (welcome)
    return [
      h("h1", {}, "This page needs a running cluster"),
      welcome.welcomeCard({ ...live.snapshot.state, running: false }),
    ];
  console.error(error);
  return h(
    "div",
    { class: "card notice" },
    h("h1", {}, "Cannot display this page"),
    h("p", {}, messageOf(error)),
    h(
      "p",
      {},
      h("button", { type: "button", onclick: () => location.reload() }, "Reload"),
      " ",
      h("a", { href: "#/" }, "Go to the overview"),
    ),
  );
}

/**
 * mountScreen shows a screen. The header is added together with the first screen, so that layout runs only once.
 * @param {HTMLElement} root
 */
function mountScreen(root) {
  setChildren(main, root);
  if (!headerElement.isConnected) main.before(headerElement);
}

// updateTitle sets the title of the browser tab, which includes the number of alarms.
function updateTitle() {
  const count = faultsOf(live.snapshot.problems).filter((fault) => fault.severity !== "info").length;
  document.title =
    (count > 0 ? `(${count}) ` : "") + [screenTitle, live.session.cluster || "gpcs"].filter(Boolean).join(" · ");
}

/** @param {HTMLElement} root */
function heading(root) {
  const h1 = root.querySelector("h1") ?? main;
  h1.tabIndex = -1;
  return h1;
}

/**
 * retryUntilReady calls f until it succeeds, and shows the latest error meanwhile. A node that is starting cannot
 * respond yet.
 * @template T
 * @param {() => Promise<T>} f
 */
async function retryUntilReady(f) {
  for (;;) {
    try {
      return await f();
    } catch (error) {
      setChildren(
        main,
        h(
          "div",
          { class: "card", role: "alert" },
          h("h1", {}, "Waiting for the node"),
          h("p", {}, messageOf(error)),
          h("p", { class: "muted" }, "Retrying automatically."),
        ),
      );
      await new Promise((resolve) => setTimeout(resolve, 2000));
    }
  }
}

/**
 * importWithRetry loads a module in the background, and retries after a network error.
 * @template T
 * @param {() => Promise<T>} load
 */
async function importWithRetry(load) {
  for (;;) {
    try {
      return await load();
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 2000));
    }
  }
}

// Escape returns to the previous screen.
addEventListener("keydown", (event) => {
  if (
    event.key !== "Escape" ||
    event.defaultPrevented ||
    document.querySelector("dialog[open]") ||
    location.hash.length < 3
  )
    return;
  if (savedPositions.size > 0) history.back();
  else location.hash = "#/";
});

const login = async () => (await import("./login.js")).login();

document.documentElement.dataset.scheme = localStorage.getItem("gpcs-colours") ?? "";
document.body.append(main);
live.session = await retryUntilReady(() => get("session"));
if (!live.session.user) await login();
onSessionExpired(login);
await retryUntilReady(refresh);
const headerElement = header(screens);
live.on("snapshot", updateTitle);
addEventListener("hashchange", route);
await route();

// Load the remaining modules after the first paint, so that they are available if the connection is lost.
requestAnimationFrame(() =>
  setTimeout(async () => {
    startEventStream();
    document.body.append((await importWithRetry(() => import("./announcer.js"))).announcer());
    headerElement.append((await importWithRetry(() => import("./banners.js"))).banners());
    await importWithRetry(() => import("./tray.js"));
    await importWithRetry(() => import("./cell.js"));
    await importWithRetry(() => import("./login.js"));
  }),
);

// Background requests do not keep the session alive. User input does, with at most one request per five minutes.
let lastKeepAlive = Date.now();
const keepSessionAlive = () => {
  if (Date.now() - lastKeepAlive < 300_000 || live.disconnected) return;
  lastKeepAlive = Date.now();
  get("session").catch(() => {});
};
for (const kind of ["keydown", "pointerdown"]) addEventListener(kind, keepSessionAlive, { passive: true });
