// The Setup screen: creates a cluster in steps, on a node that does not belong to one.

import { find, h, setChildren } from "./dom.js";
import { RefusalsError, commandError, post, refusalsOf } from "./api.js";
import { live, hasPermission, refresh } from "./live.js";
import { commandLine } from "./command-lines.js";
import { pageHeader } from "./components.js";
import { commandBlock } from "./dialog.js";
import { callout } from "./effects.js";
import { field } from "./fields.js";
import { doctorPanel } from "./findings.js";
import { onSubmit } from "./form.js";

export const title = () => "Create a cluster";

/**
 * @typedef {object} Draft the cluster to create
 * @property {string} name
 * @property {{name: string, address?: string}[]} nodes
 * @property {Set<string>} authenticated the keys of the hosts for which this node has a token
 * @property {string[]} output the output of cluster.setup
 */

/**
 * @typedef {object} Step
 * @property {string} heading
 * @property {Child} content
 * @property {string} [action] the label of the submit button
 * @property {() => unknown} submit throws an error to stay on the step
 * @property {boolean} [last]
 */

/** @type {[label: string, render: (cluster: Draft) => Step][]} */
const steps = [
  ["Nodes", nodesStep],
  ["Authentication", authenticationStep],
  ["Checks", checksStep],
  ["Review", reviewStep],
  ["Done", doneStep],
];

/** @param {HTMLElement} root */
export function show(root) {
  const { cluster_name: existing, node } = live.snapshot.state;
  if (existing || !hasPermission("full")) {
    const text = existing
      ? `${node} already belongs to the cluster ${existing}.`
      : "To create a cluster, log in as hacluster.";
    return setChildren(root, pageHeader(title()), h("p", { class: "card" }, text));
  }
  /** @type {Draft} */
  const cluster = { name: "", nodes: [{ name: node }, { name: "" }], authenticated: new Set(), output: [] };
  /** @param {number} current */
  const showStep = (current) => {
    const [label, render] = steps[current];
    const form = stepForm(label, render(cluster), current > 0 && (() => showStep(current - 1)), () =>
      showStep(current + 1),
    );
    setChildren(
      root,
      pageHeader(title()),
      h(
        "ol",
        { class: "stepper" },
        steps.map(([name], n) => h("li", { "aria-current": n === current ? "step" : null }, name)),
      ),
      form,
    );
    find(form, "h2").focus();
  };
  showStep(0);
}

/**
 * stepForm returns the form of a step.
 * @param {string} label
 * @param {Step} step
 * @param {(() => void) | false} back
 * @param {() => void} next
 */
function stepForm(label, { heading, content, action = "Next", submit, last }, back, next) {
  const message = h("div", { class: "callout", "data-tone": "bad", role: "alert", hidden: true });
  const form = h(
    "form",
    { class: "form wizard-form", "aria-label": label },
    h("div", { class: "stack" }, h("h2", { tabindex: -1 }, heading), content),
    message,
    h(
      "div",
      { class: "foot row" },
      h("button", { class: "primary" }, action),
      back && !last && h("button", { type: "button", onclick: () => form.ariaBusy || back() }, "Back"),
    ),
  );
  onSubmit(form, message, async () => {
    await submit();
    if (!last && form.isConnected) next();
  });
  return form;
}

/** @param {Element} element */
const valueOf = (element) => find(element, "input").value.trim();

/**
 * run runs an API command and returns its output. It throws the output if the command fails.
 * @param {string} command
 * @param {Params} params
 */
async function run(command, params) {
  const result = await post("do", { command, params });
  if (!result.ok) throw commandError(result);
  return result.lines;
}

/** @param {Draft} cluster @returns {Step} */
function nodesStep(cluster) {
  const name = field("cluster_name", { label: "Cluster name", value: cluster.name, required: true }),
    rows = h("div", { class: "stack" });
  const read = () =>
    [...rows.children].map((row) => ({ name: valueOf(row.children[0]), address: valueOf(row.children[1]) }));
  const add = h(
    "button",
    { type: "button", onclick: () => find(draw([...read(), { name: "" }]), ":scope > :last-child input").focus() },
    "Add a node",
  );
  /** @param {Draft["nodes"]} nodes */
  const draw = (nodes) => {
    /** @param {number} n */
    const remove = (n) => (draw(read().toSpliced(n, 1)), add.focus());
    setChildren(
      rows,
      nodes.map((node, n) =>
        h(
          "div",
          { class: "node-row" },
          field("node", { label: `Node ${n + 1}`, value: node.name, required: true }),
          field("address", {
            label: `Address of node ${n + 1}`,
            value: node.address,
            placeholder: "Default: the node's name",
          }),
          n > 0 &&
            h("button", { type: "button", "aria-label": `Remove node ${n + 1}`, onclick: () => remove(n) }, "Remove"),
        ),
      ),
    );
    return rows;
  };
  return {
    heading: "Name the cluster and its nodes",
    content: [
      h("p", { class: "muted" }, "gpcsd must be running on every node."),
      name,
      draw(cluster.nodes),
      h("div", null, add),
    ],
    submit() {
      const nodes = read(),
        repeated = nodes.find((node, n) => nodes.findIndex((other) => other.name === node.name) < n);
      if (repeated) throw new Error(`${repeated.name} is listed more than once.`);
      Object.assign(cluster, { name: valueOf(name), nodes });
    },
  };
}

/** @param {Draft["nodes"][number]} node */
const hostKey = ({ name, address }) => `${name} ${address}`;

/**
 * authenticationStep tries the password on the nodes that have not accepted one yet, so passwords may differ.
 * @param {Draft} draft
 * @returns {Step}
 */
function authenticationStep({ nodes, authenticated }) {
  const password = field("password", { label: "Password of hacluster", secret: true }),
    input = find(password, "input"),
    list = h("dl", { class: "values", "aria-live": "polite" });
  const remaining = () => nodes.filter((node) => !authenticated.has(hostKey(node)));
  const draw = () => {
    input.required = remaining().length > 0;
    /** @param {Draft["nodes"][number]} node */
    const state = (node) =>
      remaining().includes(node)
        ? h("span", { class: "muted" }, "Not authenticated")
        : h("span", { class: "good" }, "Authenticated");
    setChildren(
      list,
      nodes.map((node) => [h("dt", null, node.name), h("dd", null, state(node))]),
    );
  };
  draw();
  const intro =
    "The nodes exchange tokens, and do not store the password. If the nodes have different passwords, enter one after the other.";
  return {
    heading: "Authenticate the nodes",
    content: [h("p", { class: "muted" }, intro), list, password],
    action: "Authenticate",
    async submit() {
      /** @type {api.Refusal[]} */
      const errors = [];
      for (const node of remaining()) {
        await run("host.auth", {
          host_name: node.name,
          address: node.address || undefined,
          password: input.value,
        }).then(
          () => authenticated.add(hostKey(node)),
          (error) => errors.push(...refusalsOf(error)),
        );
        draw();
      }
      if (errors.length > 0) throw new RefusalsError(errors);
    },
  };
}

/** @param {Draft["nodes"]} nodes */
const nodeParams = (nodes) => nodes.map(({ name, address }) => ({ name, ...(address && { addrs: [address] }) }));

/** @param {Draft} draft @returns {Step} */
function checksStep({ nodes }) {
  const accept = h("input", { type: "checkbox", name: "accept" }),
    acceptLabel = h("label", { class: "check", hidden: true }, accept, "Continue although the checks did not pass");
  let running = Promise.resolve(),
    passed = false;
  /** @param {Finding[] | null} findings */
  const record = (findings) => {
    passed = findings !== null && !findings.some((f) => f.severity === "error");
    acceptLabel.hidden = passed;
  };
  const panel = doctorPanel(record);
  const check = () => {
    accept.checked = false;
    running = panel.check(nodeParams(nodes)).then(record);
  };
  check();
  return {
    heading: "Check the nodes and the network",
    content: [
      panel.element,
      h("div", null, h("button", { type: "button", onclick: check }, "Check again")),
      acceptLabel,
    ],
    async submit() {
      await running;
      if (!passed && !accept.checked) throw new Error("The checks did not pass. Fix the problems, and check again.");
    },
  };
}

/** @param {Draft} cluster @returns {Step} */
function reviewStep(cluster) {
  const enable = h("input", { type: "checkbox", name: "enable", checked: true, onchange: () => drawCommand() }),
    command = h("div"),
    progress = h("p", { role: "status", class: "muted" });
  const params = () => ({
    cluster_name: cluster.name,
    nodes: nodeParams(cluster.nodes),
    start: true,
    wait: true,
    enable: enable.checked,
  });
  const drawCommand = async () => {
    const enabled = enable.checked,
      line = await commandLine("cluster.setup", params());
    if (enabled === enable.checked) setChildren(command, line !== "" && commandBlock(line));
  };
  drawCommand();
  return {
    heading: `Create ${cluster.name}`,
    content: [
      h(
        "p",
        null,
        `This writes the configuration and new keys to ${cluster.nodes.map((n) => n.name).join(", ")}, and starts the cluster.`,
      ),
      h("label", { class: "check" }, enable, "Start the cluster when a node boots"),
      command,
      progress,
    ],
    action: "Create the cluster",
    async submit() {
      progress.textContent = "Creating and starting the cluster ...";
      cluster.output = await run("cluster.setup", params()).finally(() => (progress.textContent = ""));
      await refresh().catch(() => {}); // the header reports a lost connection
    },
  };
}

/** @param {Draft} draft @returns {Step} */
function doneStep({ name, nodes, output }) {
  const isMember = Boolean(live.snapshot.state.cluster_name);
  return {
    heading: `${name} is running`,
    content: [
      callout("info", ["Set up fencing next. The cluster starts no resources until it can fence a failed node."]),
      !isMember && h("p", null, `This node is not a member. To continue, open the web UI on ${nodes[0].name}.`),
      h("details", null, h("summary", null, "Output"), h("pre", { class: "code" }, output.join("\n"))),
    ],
    action: isMember ? "Set up fencing" : "Close",
    last: true,
    submit() {
      history.replaceState(null, "", isMember ? "#/wizard/fencing" : "#/");
      location.reload(); // the session now has a cluster and its permissions
    },
  };
}
