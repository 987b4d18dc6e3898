// The output of failed operations, as "pcs resource failure show" prints it.

import { h, hasItems, messageOf, must, setChildren, timestamp } from "./dom.js";
import { hasPermission, live } from "./live.js";
import { renderIfChanged } from "./components.js";
import { loadStyles, runQuery } from "./operations.js";

/** A node adds the lines from its journal up to five seconds after a failure, and that does not change the status. */
const LATE_OUTPUT_MS = [1000, 6000];

/** @param {string} node @returns {string} */
const withoutOutput = (node) =>
  hasPermission("write")
    ? `No output was recorded. Check the system log of ${node}.`
    : "The output of a failed operation needs the write permission.";

/** @param {Failure} f */
function failureView(f) {
  const subject = `${f.operation} of ${f.resource} on ${f.node}`;
  return h(
    "div",
    { class: "failure" },
    h(
      "p",
      {},
      h("b", {}, subject),
      `: ${f.meaning ?? f.result}`,
      f.exit_reason && !f.output?.some((line) => line.includes(must(f.exit_reason))) && ` (${f.exit_reason})`,
      f.time > 0 && h("span", { class: "muted" }, " · ", timestamp(f.time * 1000)),
    ),
    hasItems(f.output)
      ? h(
          "pre",
          { class: "code", tabindex: 0, role: "group", "aria-label": `Output of ${subject}` },
          f.output.join("\n"),
        )
      : h("p", { class: "muted" }, withoutOutput(f.node)),
  );
}

/**
 * failureViews renders the failures of a resource and its members, newest first.
 * @param {string} resource
 */
async function failureViews(resource) {
  try {
    const [{ result }] = await Promise.all([
      runQuery("resource.get_failures", { resource_id: resource }),
      loadStyles(),
    ]);
    return result.reverse().map(failureView);
  } catch (error) {
    return [h("p", { class: "bad" }, `Cannot read the output of failed operations: ${messageOf(error)}`)];
  }
}

/**
 * showFailures appends the failures of a resource to an element.
 * @param {HTMLElement} element
 * @param {string} resource
 */
export async function showFailures(element, resource) {
  if (hasItems(live.snapshot.status.failures)) element.append(...(await failureViews(resource)));
}

/**
 * failureCard returns a card with the failures of a resource, which is hidden while there are none, and a function that
 * stops its updates.
 * @param {string} resource
 */
export function failureCard(resource) {
  const element = h("section", { class: "card stack", hidden: true });
  let latestRequest = 0;
  /** @type {ReturnType<typeof setTimeout>[]} */
  let timers = [];
  let shownText = "";
  /** @param {api.StatusFailure[]} failures */
  const load = async (failures) => {
    const request = ++latestRequest;
    const content = failures.length > 0 ? await failureViews(resource) : [];
    const text = content.map((view) => view.textContent).join("\n");
    if (request !== latestRequest || text === shownText) return;
    shownText = text;
    setChildren(element, h("h2", {}, "Failed operations"), content);
    element.hidden = content.length === 0;
  };
  const update = () => {
    const failures = live.snapshot.status.failures ?? [];
    renderIfChanged(element, failures, () => {
      timers.forEach(clearTimeout);
      timers = failures.length > 0 ? LATE_OUTPUT_MS.map((delay) => setTimeout(() => load(failures), delay)) : [];
      load(failures);
    });
  };
  update();
  const unsubscribe = live.on("snapshot", update);
  const stop = () => {
    timers.forEach(clearTimeout);
    unsubscribe();
  };
  return { element, stop };
}
