// The page that exports the configuration as a YAML file, compares a file with the cluster, and applies it.

import { download, h, setChildren, syncChildren } from "./dom.js";
import { post, refusalText, refusalsOf } from "./api.js";
import { live, hasPermission } from "./live.js";
import { diffView, textList } from "./dialog.js";
import { previewCommand } from "./plan.js";
import { loadStyles, runQuery } from "./operations.js";

const maxFileBytes = 4 << 20; // the API's limit for a request

/**
 * decodeFile returns the text of a file in UTF-8, or in UTF-16 with a byte order mark.
 * @param {File} file
 */
async function decodeFile(file) {
  if (file.size > maxFileBytes)
    throw new Error(`${file.name} is larger than 4 MiB. Apply it from the command line on a node.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.slice(0, 2).join()] ?? "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error(`${file.name} is not a text file in ${encoding.toUpperCase()}. Save it as UTF-8.`);
  }
}

/**
 * secretNames returns the names in the references of the form {env: NAME}.
 * @param {string} text
 */
const secretNames = (text) => [
  ...new Set([...text.matchAll(/(?:\{|^)\s*["']?env["']?\s*:\s*["']?([A-Za-z_]\w*)/gm)].map((match) => match[1])),
];

/** @param {Difference} difference */
const differenceLines = ({ path, old, new: value }) => [
  ...(old ? [`- ${path}: ${old}`] : []),
  ...(value ? [`+ ${path}: ${value}`] : []),
];

/** @param {string} label @param {() => unknown} onclick @param {string} [className] */
const actionButton = (label, onclick, className) =>
  h("button", { type: "button", class: className, "data-action": true, disabled: live.disconnected, onclick }, label);

// FileEditor holds the text of a file, and compares or applies it.
class FileEditor {
  constructor() {
    this.text = h("textarea", {
      class: "code config-text",
      rows: 16,
      spellcheck: "false",
      autocapitalize: "off",
      placeholder: "Paste a file here",
      oninput: () => this.textChanged(),
    });
    this.secretFields = h("div", { class: "fields" });
    this.secrets = h(
      "fieldset",
      { hidden: true, class: "stack" },
      h("legend", {}, "Secrets"),
      h(
        "p",
        { class: "muted" },
        "The file refers to these variables. Leave a field empty to keep the cluster's value.",
      ),
      this.secretFields,
    );
    this.prune = h("input", { type: "checkbox", onchange: () => this.showResult() });
    this.result = h("div", { class: "stack", role: "status" });
    const upload = h("input", { type: "file", accept: ".yaml,.yml,.json,.txt", onchange: () => this.open(upload) });
    this.element = h(
      "section",
      { class: "card stack" },
      h("h2", {}, "Apply a file"),
      h("label", { class: "config-upload" }, "Upload", upload),
      h("label", {}, "File content (YAML)", this.text),
      this.secrets,
      h("label", { class: "check" }, this.prune, "Prune: delete everything that the file does not list"),
      h(
        "div",
        { class: "row" },
        actionButton("Preview and apply", () => this.attempt(() => this.apply()), "primary"),
        actionButton("Compare with the cluster", () => this.attempt(() => this.compare())),
      ),
      this.result,
    );
  }

  /** @param {string} text */
  setText(text) {
    this.text.value = text;
    this.textChanged();
  }

  textChanged() {
    const names = secretNames(this.text.value);
    syncChildren(
      this.secretFields,
      names,
      (name) => name,
      (name) => h("label", {}, name, h("input", { type: "password", name, autocomplete: "new-password" })),
    );
    this.secrets.hidden = names.length === 0;
    this.showResult();
  }

  /** @param {HTMLInputElement} input */
  open(input) {
    const [file] = input.files ?? [];
    // Clear the input, so that the same file can be uploaded again after it has been corrected.
    if (file) this.attempt(async () => this.setText(await decodeFile(file))).then(() => (input.value = ""));
  }

  params() {
    if (!this.text.value.trim()) throw new Error("Upload or paste a file first.");
    const given = [...this.secretFields.querySelectorAll("input")].filter((input) => input.value);
    return { config: this.text.value, secrets: Object.fromEntries(given.map((input) => [input.name, input.value])) };
  }

  /** @param {...Child} content */
  showResult(...content) {
    setChildren(this.result, content);
  }

  /**
   * attempt runs an action and shows its errors.
   * @param {() => unknown} action
   */
  async attempt(action) {
    try {
      await action();
    } catch (error) {
      this.showResult(refusalsOf(error).map((refusal) => this.errorView(refusal)));
    }
  }

  /**
   * errorView renders an error. If it has a line, the view quotes that line and has a button that selects it.
   * @param {api.Refusal} refusal
   */
  errorView(refusal) {
    const number = refusal.line ?? 0,
      line = this.text.value.split("\n")[number - 1];
    return h(
      "div",
      { class: "callout stack", "data-tone": "bad" },
      h("p", {}, refusalText(refusal)),
      line !== undefined && [
        h("pre", {}, line),
        h("p", {}, h("button", { type: "button", onclick: () => this.selectLine(number) }, `Go to line ${number}`)),
      ],
    );
  }

  /** @param {number} number */
  selectLine(number) {
    const lines = this.text.value.split("\n"),
      start = lines.slice(0, number - 1).reduce((sum, line) => sum + line.length + 1, 0);
    this.text.focus();
    this.text.setSelectionRange(start, start + lines[number - 1].length);
    this.text.scrollTop = (number - 4) * parseFloat(getComputedStyle(this.text).lineHeight);
  }

  async compare() {
    const params = this.params();
    this.showResult(h("p", { class: "muted" }, "Comparing ..."));
    const { result: differences, lines } = await runQuery("config.diff", params);
    if (params.config !== this.text.value) return;
    this.showResult(
      textList(lines, { class: "warnings" }),
      differences.length === 0
        ? h("p", { class: "good" }, "The cluster matches the file.")
        : diffView(differences.flatMap(differenceLines)),
      differences.some((d) => !d.new) &&
        !this.prune.checked &&
        h("p", { class: "muted" }, "What the file does not list is deleted only if you select Prune."),
    );
  }

  // apply shows errors in the file next to the text. It leaves those that can be overridden to the plan dialog.
  async apply() {
    const params = { ...this.params(), prune: this.prune.checked };
    this.showResult(h("p", { class: "muted" }, "Checking ..."));
    const { errors = [] } = await post("plan", { command: "config.apply", params });
    if (errors.some((e) => !e.force)) return this.showResult(errors.map((e) => this.errorView(e)));
    this.showResult();
    if (await previewCommand("config.apply", params, { title: "Apply the file" }))
      this.showResult(h("p", { class: "good" }, "The file was applied."));
  }
}

/** @param {HTMLElement} root */
export async function show(root) {
  if (!hasPermission("write"))
    return setChildren(
      root,
      h("p", { class: "card" }, "Exporting and applying the file require the write permission."),
    );
  await loadStyles();
  const editor = new FileEditor(),
    message = h("p", { class: "bad status-message", role: "alert" });
  /** @param {(text: string) => void} use */
  const withExport = (use) => async () => {
    setChildren(message);
    await runQuery("config.export").then(
      ({ result }) => use(result),
      (error) => setChildren(message, `Cannot export the configuration: ${error.message}`),
    );
  };
  /** @param {string} text */
  const edit = (text) => {
    editor.setText(text);
    editor.text.focus();
    editor.text.setSelectionRange(0, 0);
    editor.text.scrollTop = 0;
  };
  setChildren(
    root,
    h(
      "section",
      { class: "card stack" },
      h("h2", {}, "Export"),
      h(
        "p",
        { class: "muted" },
        "The file has the resources, constraints and properties. Secrets are references, not values.",
      ),
      h(
        "div",
        { class: "row" },
        actionButton(
          "Download",
          withExport((text) => download(`${live.session.cluster}.yaml`, new Blob([text], { type: "application/yaml" }))),
        ),
        actionButton("Edit here", withExport(edit)),
      ),
      message,
    ),
    editor.element,
  );
}
