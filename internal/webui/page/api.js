// HTTP client for the REST API of the node that serves the web UI.

import { adaptMessages, forWeb } from "./wording.js";

const apiRoot = "/api/gpcs/v1/";

// RequestError is a failed request. status is the HTTP status, or 0 if the node did not respond. wait is the number of
// milliseconds to wait before a retry.
class RequestError extends Error {
  constructor(status, { code = "", message, wait = 0 }) {
    super(forWeb(message));
    Object.assign(this, { status, code, wait });
  }
}

const csrfHeaders = { "X-Requested-With": "XMLHttpRequest" }; // a cross-origin page cannot send this header

// Request the session and the status while the other modules are still loading. The status waits for the session,
// because without one the request would fail, and the browser would log an error.
const prefetch = (path) => fetch(apiRoot + path, { headers: csrfHeaders });
const prefetched = { session: prefetch("session") };
prefetched.status = prefetched.session.then(
  async (response) => response.ok && (await response.clone().json()).user && prefetch("status"),
  () => null,
);
for (const path in prefetched) prefetched[path].catch(() => {}); // send() reports the error when it uses the response

// send makes one request and returns the response. If tag is the ETag of an earlier response and nothing has changed,
// the response has status 304.
export async function send(method, path, { body, signal, tag } = {}) {
  const headers = {
    ...csrfHeaders,
    ...(body !== undefined && { "Content-Type": "application/json" }),
    ...(tag && { "If-None-Match": tag }),
  };
  const pending = method === "GET" && prefetched[path];
  if (pending) delete prefetched[path];
  let response;
  try {
    response =
      (await pending) ||
      (await fetch(apiRoot + path, { method, headers, signal, body: body === undefined ? undefined : JSON.stringify(body) }));
  } catch {
    throw new RequestError(0, { message: "The node is not responding." });
  }
  if (response.ok || response.status === 304) return response;
  const text = await response.text().catch(() => "");
  let details = {};
  try {
    details = JSON.parse(text);
  } catch {} // a proxy may respond with something other than JSON
  throw new RequestError(response.status, { message: text.trim() || response.statusText, ...details });
}

let renewSession,
  waitingRequests = 0;

// onSessionExpired sets the function that opens a new session when the current one has expired.
export const onSessionExpired = (f) => (renewSession = f);

// isRenewingSession reports whether any request is waiting for a new session.
export const isRenewingSession = () => waitingRequests > 0;

// request is like send, but it renews an expired session and retries.
export async function request(method, path, options) {
  for (;;) {
    try {
      return await send(method, path, options);
    } catch (error) {
      if (error.status !== 401 || !renewSession) throw error;
      waitingRequests++;
      await renewSession().finally(() => waitingRequests--);
    }
  }
}

export const get = async (path) => (await request("GET", path)).json();

// post is for the routes that plan and run commands. It adapts their messages, but not the result of a query.
export async function post(path, body) {
  const response = await (await request("POST", path, { body })).json();
  return path === "do" ? { ...response, lines: response.lines.map(forWeb) } : adaptMessages(response);
}
