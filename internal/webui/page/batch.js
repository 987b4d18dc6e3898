// The batch: edits that the user collects in one browser tab, to apply them as one change.
//
// The batch is kept in sessionStorage, so that it survives a reload. The parameters of an edit that has a secret stay
// in memory. After a reload, only its masked command line remains, and the user has to enter the edit again.

import { hasItems, must } from "./dom.js";
import { post } from "./api.js";
import { live } from "./live.js";

const storageKey = "gpcs-batch";
const logoutChannel = new BroadcastChannel("gpcs-logout");

/**
 * @typedef {object} BatchEdit
 * @property {api.CommandRequest} [step] the item of the API command "batch"; missing if it was lost in a reload
 * @property {string} line
 * @property {boolean} [hasSecret]
 * @property {api.ConfigResource[]} created the resources that the edit creates
 * @property {string} [reason]
 */

export const batch = { edits: load(), onChange: () => {} };

/** @returns {BatchEdit[]} */
function load() {
  try {
    /** @type {{user?: string, edits: BatchEdit[]}} */
    const { user, edits } = JSON.parse(sessionStorage.getItem(storageKey) ?? "{}");
    if (user === live.session.user) return edits;
  } catch {
    // The browser denies access.
  }
  return [];
}

/** @param {BatchEdit[]} edits */
function setEdits(edits) {
  batch.edits = edits;
  const storable = edits.map((edit) => (edit.hasSecret ? { ...edit, step: undefined } : edit));
  try {
    sessionStorage.removeItem(storageKey);
    if (edits.length > 0)
      sessionStorage.setItem(storageKey, JSON.stringify({ user: live.session.user, edits: storable }));
  } catch {
    // The batch remains in memory.
  }
  batch.onChange();
}

export const batchSteps = () => batch.edits.map((edit) => edit.step);
export const isBatchComplete = () => batchSteps().every(Boolean);
/** @param {BatchEdit} edit */
export const removeFromBatch = (edit) => setEdits(batch.edits.filter((other) => other !== edit));
export const discardBatch = () => setEdits([]);

// discardAllBatches discards the batch of every tab. A logout calls it.
export function discardAllBatches() {
  discardBatch();
  logoutChannel.postMessage("discard");
}
logoutChannel.onmessage = discardBatch;

/**
 * stepsOf returns the steps for a request, which may itself be a batch.
 * @param {api.CommandRequest} request
 */
const stepsOf = ({ command, params, force }) =>
  command === "batch" ? /** @type {api.CommandRequest[]} */ (params?.steps) : [{ command, params, force }];

/**
 * planWithBatch returns the plan of the batch followed by a request.
 * @param {api.CommandRequest} request
 * @returns {Promise<api.Plan>}
 */
export async function planWithBatch(request) {
  if (!isBatchComplete()) {
    const text = "The batch has an edit whose password was not kept. Remove that edit first.";
    return { line: "", version: "", diff: [], stages: [], errors: [{ text }] };
  }
  return post("plan", { command: "batch", params: { steps: [...batchSteps(), ...stepsOf(request)] } });
}

/** @param {api.Refusal[]} errors */
const canForce = (errors) => errors.every((e) => e.force);

/**
 * dependentPlan returns the plan of the batch followed by a request, if the batch removes the errors of the request's
 * own plan. That is the case if the request refers to something that the batch creates. Otherwise it returns null.
 * @param {api.CommandRequest} request
 * @param {api.Plan} plan
 */
export async function dependentPlan(request, { errors = [], batchable }) {
  if (errors.length === 0 || batch.edits.length === 0 || !(batchable || request.command === "batch")) return null;
  const plan = await planWithBatch(request);
  return !plan.errors?.length || (canForce(plan.errors) && !canForce(errors)) ? plan : null;
}

/**
 * addToBatch appends a request to the batch, unless the batch would then fail. It returns the errors in that case, and
 * an empty list otherwise.
 * @param {api.CommandRequest} request
 * @returns {Promise<api.Refusal[]>}
 */
export async function addToBatch(request) {
  const plan = await planWithBatch(request);
  if (hasItems(plan.errors)) return plan.errors;
  /** @type {BatchEdit[]} */
  const added = stepsOf(request).map((step, n) => {
    const { line, has_secret: hasSecret } = must(plan.commands)[batch.edits.length + n];
    return { step, line, hasSecret, created: [] };
  });
  added[0].reason = request.reason;
  must(added.at(-1)).created = (plan.created ?? []).filter((r) => !createdResources().some(({ id }) => id === r.id));
  setEdits([...batch.edits, ...added]);
  return [];
}

const createdResources = () => batch.edits.flatMap((edit) => edit.created);

// configWithBatch is like live.config, but includes the resources that the batch creates, so that forms can offer them.
export async function configWithBatch() {
  const config = await live.config(),
    created = createdResources().filter((r) => !config.resources.some(({ id }) => id === r.id));
  return { ...config, resources: [...config.resources, ...created] };
}
