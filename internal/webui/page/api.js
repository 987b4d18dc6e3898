// HTTP client for the REST API of the node that serves the web UI.

import { messageOf } from "./dom.js";

const apiRoot = "/api/gpcs/v1/";

/** RequestError is a failed request. */
export class RequestError extends Error {
  /**
   * @param {number} status the HTTP status, or 0 if the node did not respond
   * @param {Partial<api.Error> & {message: string}} details
   */
  constructor(status, { code, message, wait = 0, refusal }) {
    super(refusal ? refusalText(refusal) : message);
    this.refusal = refusal;
    this.status = status;
    this.code = code;
    /** The number of milliseconds to wait before a retry. */
    this.wait = wait;
  }
}

/** @param {unknown} error @returns {number} the HTTP status of a failed request, or 0 if there was no response */
export const statusOf = (error) => (error instanceof RequestError ? error.status : 0);

/**
 * refusalText returns the text of a command's error. It does not name the overriding option, for which a plan has a
 * button.
 * @param {api.Refusal} refusal
 * @returns {string}
 */
export const refusalText = ({ text, message = text, step, line }) =>
  (step ? `Edit ${step}: ` : "") + (line ? `Line ${line}: ` : "") + message;

/** RefusalsError is a failure with several errors, which a form shows separately. */
export class RefusalsError extends Error {
  /** @param {api.Refusal[]} refusals */
  constructor(refusals) {
    super(refusals.map(refusalText).join(" "));
    this.refusals = refusals;
  }
}

/** @param {unknown} error a caught value @returns {api.Refusal[]} */
export const refusalsOf = (error) =>
  error instanceof RefusalsError
    ? error.refusals
    : [(error instanceof RequestError && error.refusal) || { text: messageOf(error) }];

/**
 * commandError returns the error for a command that has failed.
 * @param {api.CommandResult} result
 */
export const commandError = ({ errors, lines }) =>
  new RefusalsError(lines.map((text) => errors?.find((e) => e.text === text) ?? { text }));

const csrfHeaders = { "X-Requested-With": "XMLHttpRequest" }; // a cross-origin page cannot send this header

// Request the session and the status while the other modules are still loading. The status waits for the session,
// because without one the request would fail, and the browser would log an error.
const prefetchedSession = fetch(apiRoot + "session", { headers: csrfHeaders });
/** @type {Record<string, Promise<Response | null>>} */
const prefetched = {
  session: prefetchedSession,
  status: prefetchedSession.then(
    async (response) =>
      response.ok && (await response.clone().json()).user
        ? fetch(apiRoot + "status", { headers: csrfHeaders })
        : null,
    () => null,
  ),
};
for (const path in prefetched) prefetched[path].catch(() => {}); // send() reports the error when it uses the response

// A request that does not follow an input of the user must not keep the session alive.
let lastInput = Date.now();
for (const kind of ["keydown", "pointerdown"]) addEventListener(kind, () => (lastInput = Date.now()), { capture: true });

/** @typedef {{body?: unknown, signal?: AbortSignal, tag?: string}} RequestOptions */

/**
 * send makes one request and returns the response. If tag is the ETag of an earlier response and nothing has changed,
 * the response has status 304.
 * @param {string} method
 * @param {string} path
 * @param {RequestOptions} [requestOptions]
 */
export async function send(method, path, { body, signal, tag } = {}) {
  const headers = {
    ...csrfHeaders,
    ...(body !== undefined && { "Content-Type": "application/json" }),
    ...(Date.now() - lastInput > 10_000 && { "X-Gpcs-Background": "1" }),
    ...(tag && { "If-None-Match": tag }),
  };
  const pending = method === "GET" && prefetched[path];
  if (pending) delete prefetched[path];
  let response;
  try {
    response =
      (await pending) ||
      (await fetch(apiRoot + path, {
        method,
        headers,
        signal,
        body: body === undefined ? undefined : JSON.stringify(body),
      }));
  } catch {
    throw new RequestError(0, { message: "The node is not responding." });
  }
  if (response.ok || response.status === 304) return response;
  const text = await response.text().catch(() => "");
  let details = {};
  try {
    details = JSON.parse(text);
  } catch {
    // A proxy may respond with something other than JSON.
  }
  throw new RequestError(response.status, { message: text.trim() || response.statusText, ...details });
}

/** @type {(() => Promise<unknown>) | undefined} */
let renewSession;
let waitingRequests = 0;

/**
 * onSessionExpired sets the function that opens a new session when the current one has expired.
 * @param {() => Promise<unknown>} f
 */
export const onSessionExpired = (f) => (renewSession = f);

// isRenewingSession reports whether any request is waiting for a new session.
export const isRenewingSession = () => waitingRequests > 0;

/**
 * request is like send, but it renews an expired session and retries.
 * @param {string} method
 * @param {string} path
 * @param {RequestOptions} [options]
 */
export async function request(method, path, options) {
  for (;;) {
    try {
      return await send(method, path, options);
    } catch (error) {
      if (statusOf(error) !== 401 || !renewSession) throw error;
      waitingRequests++;
      await renewSession().finally(() => waitingRequests--);
    }
  }
}

/**
 * get requests a route of openapi.json, such as "agents/{agent}". The other parameters form the query.
 * @template {Route} R
 * @param {R} route
 * @param {GetParameters<R>} [parameters]
 * @returns {Promise<ResponseBody<R, "get">>}
 */
export async function get(route, parameters) {
  let path = String(route);
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters ?? {})) {
    if (route.includes(`{${name}}`)) path = path.replace(`{${name}}`, encodeURIComponent(String(value)));
    else if (value) query.set(name, String(value));
  }
  return (await request("GET", query.size > 0 ? `${path}?${query}` : path)).json();
}

/**
 * post is for the routes that plan and run commands.
 * @template {Route} R
 * @param {R} route
 * @param {RequestBody<R>} body
 * @returns {Promise<ResponseBody<R, "post">>}
 */
export async function post(route, body) {
  return (await request("POST", route, { body })).json();
}
