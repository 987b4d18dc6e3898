// The cluster state that all screens share, and the event stream that keeps it up to date.
//
// A browser opens at most six connections to a host, and an event stream occupies one permanently. Therefore only the
// tab that holds a Web Lock reads the stream, and it broadcasts the messages to the other tabs.

import { messageOf, must } from "./dom.js";
import { get, isRenewingSession, request, statusOf } from "./api.js";

// The node sends a heartbeat every second. After this much silence, the connection is considered lost.
const contactTimeoutMS = 3000;
const channel = new BroadcastChannel("gpcs-events");

/**
 * @typedef {object} Notifications the argument of each kind of listener
 * @property {Snapshot} snapshot
 * @property {StreamEvent} event
 * @property {undefined} disconnected
 * @property {undefined} reconnected
 */

/**
 * @typedef {object} StreamMessage a message from the tab that reads the stream
 * @property {string} [kind] the type of a server-sent event, or "trying" while the tab connects
 * @property {Omit<StreamEvent, "kind">} [data]
 * @property {string} [id] the event's ID
 * @property {number} [within] the maximum time until the next message, in milliseconds
 * @property {string} [slow] why the node refuses the stream
 */

/** @type {{[Kind in keyof Notifications]: Set<(data: Notifications[Kind]) => unknown>}} */
const listeners = { snapshot: new Set(), event: new Set(), disconnected: new Set(), reconnected: new Set() };

// ClusterStoppedError reports that there is no configuration, because cluster services are not running on the node.
export class ClusterStoppedError extends Error {
  message = "Cluster services are not running on this node.";
}

/** @type {Snapshot | undefined} */
let snapshot;

export const live = {
  /** The latest status. main.js loads it before it shows anything that reads it. */
  get snapshot() {
    return must(snapshot);
  },
  /** @type {api.Session} */
  session: { user: "", permissions: [], node: "", cluster: "" },
  disconnected: false, // if true, the snapshot is stale and all actions are disabled
  lastContact: Date.now(), // when the node was last known to respond
  clockOffsetMS: 0, // the node's clock minus performance.now(); up to 1 s too high, so that no countdown runs late
  streamError: "", // why the node refuses the event stream, or "" if the stream works

  // config returns a promise for the current configuration, which is cached until the CIB's epoch changes.
  config() {
    if (live.snapshot.state.running === false) return Promise.reject(new ClusterStoppedError());
    const version = live.snapshot.version.split(".", 2).join(".");
    if (!config || configVersion !== version) {
      configVersion = version;
      config = get("config");
      config.catch(() => (config = null));
    }
    return config;
  },

  /**
   * on adds a listener for one kind of notification. It returns a function that removes the listener.
   * @template {keyof Notifications} Kind
   * @param {Kind} kind
   * @param {(data: Notifications[Kind]) => unknown} f
   * @returns {Stop}
   */
  on(kind, f) {
    listeners[kind].add(f);
    return () => listeners[kind].delete(f);
  },
};

/** @type {Promise<api.Config> | null} */
let config = null;
let configVersion = "";

/**
 * hasPermission reports whether the user has a permission. The UI hides actions that the user may not perform.
 * @param {PermissionLevel} permission
 */
export const hasPermission = (permission) => live.session.permissions.includes(permission);

/**
 * @template {keyof Notifications} Kind
 * @param {Kind} kind
 * @param {Notifications[Kind]} data
 */
function emit(kind, data) {
  for (const f of [...listeners[kind]]) {
    try {
      f(data);
    } catch (error) {
      console.error(error); // a failing listener must not stop the others
    }
  }
}

/** @type {Promise<void> | null} */
let fetching = null;
let stale = false,
  statusETag = "";

// refresh fetches the current status. Calls made during a fetch cause one more fetch after it.
export function refresh() {
  stale = true;
  return (fetching ??= (async () => {
    try {
      while (stale) {
        stale = false;
        const response = await request("GET", "status", { tag: statusETag });
        live.clockOffsetMS = Date.parse(response.headers.get("Date") ?? "") + 1000 - performance.now();
        if (response.status === 304) continue;
        /** @type {api.Status} */
        const body = await response.json();
        statusETag = response.headers.get("ETag") ?? "";
        snapshot = { ...body, status: body.status ?? { nodes: [], resources: [], summary: {} } };
        showDetails(snapshot.grid);
        omitBannerWarnings(snapshot);
        emit("snapshot", snapshot);
      }
    } finally {
      fetching = null;
    }
  })());
}

/**
 * showDetails replaces the state of each cell with its detail, such as "unpromoted", if the server has sent one.
 * A node to which a resource would follow its partners counts as allowed.
 * @param {Snapshot["grid"]} grid
 */
function showDetails(grid) {
  for (const cell of Object.values(grid).flatMap((row) => Object.values(row)))
    if (cell.lacks_primary) cell.state = "no-primary";
    else cell.state = cell.detail === "follows" ? "allowed" : (cell.detail ?? cell.state);
}

/**
 * omitBannerWarnings removes the warning about a change that awaits confirmation, because a banner shows that change.
 * @param {Snapshot} snapshot
 */
function omitBannerWarnings(snapshot) {
  snapshot.problems = snapshot.problems.filter((p) => p.code !== "change-unconfirmed");
}

/**
 * reloadOnEvents calls f now, and again after each event or reconnection, with a minimum interval of one second. It
 * returns a function that stops the calls.
 * @param {() => Promise<unknown>} f
 */
export async function reloadOnEvents(f) {
  /** @type {Timer} */
  let timer;
  const scheduleReload = () =>
    (timer ??= setTimeout(() => {
      timer = undefined;
      f().catch(() => {}); // the header reports a lost connection, and f runs again after reconnecting
    }, 1000));
  const unsubscribers = [live.on("event", scheduleReload), live.on("reconnected", scheduleReload)];
  await f();
  return () => {
    clearTimeout(timer);
    unsubscribers.forEach((unsubscribe) => unsubscribe());
  };
}

/**
 * fetchHistory queries the history. The result's field "all" has the event groups and gaps, newest first. Set
 * query.last, because the cost grows with the number of groups.
 * @param {GetParameters<"history">} query
 */
export async function fetchHistory(query) {
  const response = await get("history", query);
  return { ...response, all: [...response.groups, ...(response.gaps ?? [])].sort((a, b) => startOf(b) - startOf(a)) };
}

/** @param {HistoryEntry} entry */
export const isGroup = (entry) => "id" in entry;

/** @param {HistoryEntry} entry */
const startOf = (entry) => (isGroup(entry) ? entry.at : entry.from);

let contactTimer = 0,
  leaderTimer = 0,
  lastEventID = "";
/** @type {AbortController | null} */
let stream = null;

// markAlive records that the node has responded. The connection is considered lost after timeoutMS of silence.
function markAlive(timeoutMS = contactTimeoutMS) {
  live.lastContact = Date.now();
  clearTimeout(contactTimer);
  contactTimer = setTimeout(markDisconnected, timeoutMS);
  if (!live.disconnected) return;
  live.disconnected = false;
  emit("reconnected", undefined);
}

function markDisconnected() {
  if (isRenewingSession()) return markAlive(); // the node is responding, but requires a login
  stream?.abort();
  if (live.disconnected) return;
  live.disconnected = true;
  emit("disconnected", undefined);
}

/**
 * handleMessage processes a message from the tab that reads the stream, which may be this tab.
 * @param {StreamMessage} message
 */
function handleMessage({ kind, data, id, within, slow }) {
  if (id) lastEventID = id;
  clearTimeout(leaderTimer);
  // If the messages stop, the tab that reads the stream is suspended.
  if (!stream) leaderTimer = setTimeout(() => becomeLeader({ steal: true }), 3 * contactTimeoutMS);
  if (kind === "trying") return;
  if (live.streamError !== (slow ?? "")) {
    live.streamError = slow ?? "";
    if (snapshot) emit("snapshot", snapshot);
  }
  markAlive(within);
  if (kind === "status") refresh().catch(() => {});
  else if (kind) emit("event", { kind, ...data });
}

/** @param {StreamMessage} message */
function broadcast(message) {
  channel.postMessage(message);
  handleMessage(message);
}

channel.addEventListener("message", ({ data }) => handleMessage(data));

// startEventStream starts to receive events. The user must be logged in.
export function startEventStream() {
  markAlive(2 * contactTimeoutMS);
  becomeLeader({});
}

let term = 0;

/**
 * becomeLeader waits for the lock, then reads the stream until another tab steals the lock.
 * @param {LockOptions} lockOptions
 */
async function becomeLeader(lockOptions) {
  const ownTerm = ++term;
  try {
    await navigator.locks.request("gpcs-events", lockOptions, async () => {
      while (ownTerm === term)
        await new Promise((resolve) => readStream().then((delayMS) => setTimeout(resolve, delayMS)));
    });
  } catch {
    term++; // another tab stole the lock while this tab was suspended
    stream?.abort();
    stream = null;
    becomeLeader({});
  }
}

// readStream reads the event stream until it ends. It returns the delay in milliseconds before the next attempt.
async function readStream() {
  const controller = (stream = new AbortController());
  const connectTimer = setTimeout(() => controller.abort(), contactTimeoutMS);
  broadcast({ kind: "trying" });
  try {
    const response = await request("GET", "events" + (lastEventID ? "?since=" + encodeURIComponent(lastEventID) : ""), {
      signal: controller.signal,
    });
    clearTimeout(connectTimer);
    broadcast({ kind: "status" }); // the status may have changed before the stream was opened
    const reader = must(response.body).pipeThrough(new TextDecoderStream()).getReader();
    for (let text = ""; ;) {
      const { value, done } = await reader.read();
      if (done) return 500;
      const frames = (text + value).split("\n\n");
      text = frames.pop() ?? "";
      for (const frame of frames) broadcast(parseFrame(frame));
    }
  } catch (error) {
    if (!statusOf(error)) return 1000;
    // The node refused the stream, for example because it has too many clients. Poll instead.
    broadcast({ kind: "status", slow: messageOf(error), within: 3 * contactTimeoutMS });
    return 2 * contactTimeoutMS;
  }
}

/**
 * parseFrame parses one server-sent event. See https://html.spec.whatwg.org/multipage/server-sent-events.html.
 * @param {string} frame
 * @returns {StreamMessage}
 */
function parseFrame(frame) {
  /** @type {Record<string, string>} */
  const fields = {};
  for (const line of frame.split("\n")) {
    const separator = line.indexOf(": ");
    if (separator > 0)
      fields[line.slice(0, separator)] = (fields[line.slice(0, separator)] ?? "") + line.slice(separator + 2);
  }
  return fields.data ? { kind: fields.event, id: fields.id, data: JSON.parse(fields.data) } : {};
}
