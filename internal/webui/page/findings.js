// The findings of "pcs doctor", for the Doctor screen and for the checks before a cluster is created.

import { h, hasItems, messageOf, must, setChildren } from "./dom.js";
import { live } from "./live.js";
import { screenURL } from "./components.js";
import { alarm, alarmList } from "./problems.js";
import { formButton } from "./form.js";
import { previewCommand } from "./plan.js";
import { runQuery } from "./operations.js";

/** @typedef {{name: string, addrs?: string[]}} PlannedNode */

/**
 * runDoctor returns { findings, accepted } for the cluster, causes before effects. If nodes is given, it checks
 * those authenticated hosts as the members of a future cluster instead.
 * @param {PlannedNode[]} [nodes]
 */
const runDoctor = async (nodes) => (await runQuery("doctor.check", { nodes })).result;

/**
 * findingList renders one line per finding, which unfolds to the evidence and the fix.
 * @param {Finding[]} findings
 * @param {(finding: Finding) => Child} buttons
 * @returns {HTMLElement}
 */
const findingList = (findings, buttons) =>
  alarmList(
    findings.map((f) =>
      alarm({
        severity: f.reason ? "info" : alarmSeverities[f.severity],
        text: [f.summary, hasItems(f.nodes) && [" ", h("span", { class: "tag" }, nodeSummary(f.nodes))]],
        details: findingDetails(f),
        action: buttons(f),
      }),
    ),
  );

/** @type {Record<Finding["severity"], Severity>} */
const alarmSeverities = { error: "critical", warning: "warning", note: "info" };

/** @param {string[]} nodes */
const nodeSummary = (nodes) => (nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(", "));

/** @param {Finding} f */
const findingDetails = (f) =>
  h(
    "dl",
    { class: "values" },
    hasItems(f.evidence) && [
      h("dt", {}, "Evidence"),
      h(
        "dd",
        {},
        f.evidence.map((line) => h("p", {}, line)),
      ),
    ],
    f.reason && [h("dt", {}, "Accepted because"), h("dd", {}, f.reason)],
    f.fix && (!f.action || f.reason) ? [h("dt", {}, "Fix"), h("dd", {}, f.fix)] : null,
    f.nodes && f.nodes.length > 3 && [h("dt", {}, "Nodes"), h("dd", {}, f.nodes.join(", "))],
    f.resource && [
      h("dt", {}, "Resource"),
      h("dd", {}, h("a", { href: screenURL("resource", f.resource) }, f.resource)),
    ],
    [h("dt", {}, "Code"), h("dd", {}, h("code", {}, f.code))],
  );

/**
 * previewButton returns a button that previews a command for a finding.
 * @param {Finding} finding
 * @param {api.Action} action
 * @param {() => void} onApplied
 * @returns {HTMLElement}
 */
const previewButton = (finding, { label, command, params }, onApplied) =>
  h(
    "button",
    {
      type: "button",
      "aria-description": finding.summary,
      "data-action": true,
      disabled: live.disconnected,
      onclick: async () => (await previewCommand(command, params, { title: label })) && onApplied(),
    },
    label,
  );

/** @param {Finding} f @returns {api.Action | undefined} */
const fixOf = (f) =>
  f.repair
    ? {
        label: "Repair",
        command: "doctor.repair",
        params: { repair: f.repair.do, unit: f.repair.unit, zone: f.repair.zone, node_names: f.nodes },
      }
    : f.action;

/** @param {Finding} f @param {string[]} [objects] @returns {string[]} the names by which f is accepted */
const acceptanceNames = (f, objects = f.objects) => objects?.map((object) => `${f.code}:${object}`) ?? [f.code];

/**
 * acceptButton returns the button that accepts a finding for some or all of its objects.
 * @param {Finding} f
 * @param {() => void} onApplied
 * @returns {HTMLElement | null}
 */
const acceptButton = (f, onApplied) =>
  formButton("Accept ...", "doctor.accept", {
    permission: "full",
    title: "Accept a finding",
    intro: `${f.summary}. The doctor lists an accepted finding separately, and no longer reports it as a problem.`,
    fields: [
      f.objects &&
        f.objects.length > 1 && {
          name: "_objects",
          type: "list",
          label: "Accept it for",
          required: true,
          choices: f.objects,
          value: f.objects,
        },
      { name: "comment", label: "Reason", required: true },
    ],
    build: ({ _objects, comment }) => [
      "doctor.accept",
      { findings: acceptanceNames(f, /** @type {string[] | undefined} */ (_objects)), comment },
    ],
    onApplied,
  });

/** @param {Finding[]} findings */
const countFindings = ({ length }) => (length === 1 ? "1 finding" : `${length} findings`);

/**
 * doctorPanel returns an element that shows the result of the checks, and the function check that runs them. check
 * takes the same argument as runDoctor. It resolves to the findings, or to null if the checks could not be run or a
 * newer run has started. onResult receives the findings of each run, including the run that follows a repair.
 * @param {(findings: Finding[]) => void} [onResult]
 */
export function doctorPanel(onResult) {
  const message = h("p", { role: "status" }),
    body = h("div", { class: "stack" });
  let latestRun = 0;
  /** @param {PlannedNode[]} [nodes] @returns {Promise<Finding[] | null>} */
  async function check(nodes) {
    const run = ++latestRun;
    setChildren(message, h("span", { class: "muted" }, "Checking ..."));
    let findings, accepted;
    try {
      ({ findings, accepted } = await runDoctor(nodes));
    } catch (error) {
      if (run !== latestRun) return null;
      setChildren(message, h("span", { class: "bad" }, `Cannot run the checks: ${messageOf(error)}`));
      setChildren(body);
      return null;
    }
    if (run !== latestRun) return null;
    setChildren(
      message,
      findings.length > 0 ? countFindings(findings) : h("span", { class: "good" }, "No problems found."),
    );
    const again = () => check(nodes),
      canAccept = !nodes && live.snapshot.state.running; // the CIB records accepted findings
    /** @param {Finding} f */
    const reportAgain = (f) => ({
      label: "Report again",
      command: "doctor.unaccept",
      params: { findings: acceptanceNames(f) },
    });
    setChildren(
      body,
      findings.length > 0 &&
        findingList(findings, (f) => [
          fixOf(f) && previewButton(f, must(fixOf(f)), again),
          canAccept && acceptButton(f, again),
        ]),
      hasItems(accepted) && [
        h("h2", {}, "Accepted findings"),
        findingList(accepted, (f) => canAccept && previewButton(f, reportAgain(f), again)),
      ],
    );
    onResult?.(findings);
    return findings;
  }
  return { element: h("div", { class: "stack" }, message, body), check };
}
