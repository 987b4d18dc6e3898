// Helpers that the screens and banners of the operations features share.

import { h } from "./dom.js";
import { MessagesError, post } from "./api.js";

/** @type {Promise<Event> | undefined} */
let styles;

// loadStyles adds operations.css to the page. It resolves when the file has loaded or has failed to load.
export const loadStyles = () =>
  (styles ??= new Promise((resolve) =>
    document.head.append(h("link", { rel: "stylesheet", href: "operations.css", onload: resolve, onerror: resolve })),
  ));

/**
 * runQuery runs an API command that changes nothing, and returns its result and its messages. If the command fails, it
 * throws a MessagesError.
 * @template {keyof QueryResults} Query
 * @param {Query} command
 * @param {Params} [params]
 */
export async function runQuery(command, params = {}) {
  const { ok, lines, result } = await post("do", { command, params });
  if (!ok) throw new MessagesError(lines);
  return { result: /** @type {QueryResults[Query]} */ (result), lines };
}
