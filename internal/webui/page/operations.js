// Helpers that the screens and banners of the operations features share.

import { h } from "./dom.js";
import { commandError, post } from "./api.js";

/** @type {Promise<Event> | undefined} */
let styles;

// loadStyles adds operations.css to the page. It resolves when the file has loaded or has failed to load.
export const loadStyles = () =>
  (styles ??= new Promise((resolve) =>
    document.head.append(h("link", { rel: "stylesheet", href: "operations.css", onload: resolve, onerror: resolve })),
  ));

/**
 * runQuery runs an API command that changes nothing, and returns its result and its messages. If the command fails, it
 * throws a RefusalsError.
 * @template {keyof QueryResults} Query
 * @param {Query} command
 * @param {Params} [params]
 */
export async function runQuery(command, params = {}) {
  const response = await post("do", { command, params });
  if (!response.ok) throw commandError(response);
  return { result: /** @type {QueryResults[Query]} */ (response.result), lines: response.lines };
}
