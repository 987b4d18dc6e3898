// Requests the pcs command lines of API commands from the node, for tooltips and form previews.

import { post } from "./api.js";

const maxCommands = 200; // the API's limit for one request
const maxCached = 2000;

/** @type {Map<string, Promise<string>>} */
const cache = new Map();

/** @type {{key: string, request: api.CommandRequest, resolve: (line: string) => void}[]} */
const queue = [];

/**
 * commandLine returns a command as the user would type it, or "" if the request fails. The calls of one rendering share
 * a request.
 * @param {string} command
 * @param {Params} params
 * @returns {Promise<string>}
 */
export function commandLine(command, params) {
  const request = { command, params },
    key = JSON.stringify(request);
  if (cache.size >= maxCached) cache.clear();
  const line =
    cache.get(key) ??
    new Promise((resolve) => {
      if (queue.push({ key, request, resolve }) % maxCommands === 1) queueMicrotask(sendQueued);
    });
  cache.set(key, line);
  return line;
}

async function sendQueued() {
  const items = queue.splice(0, maxCommands);
  const response = await post("command-lines", { commands: items.map((item) => item.request) }).catch(() => null);
  items.forEach(({ key, resolve }, n) => {
    if (!response) cache.delete(key); // the header reports a lost connection, and the next call retries
    resolve(response?.lines[n] ?? "");
  });
}
