// Dialogs, and the command, list and diff elements that several screens use.

import { find, h, hasItems } from "./dom.js";

let dialogCount = 0;

/**
 * dialog opens a modal dialog. Closing the dialog removes it and returns the focus to the element that had it before,
 * or to the screen's heading if that element no longer exists.
 * @param {string} title
 * @param {...Child} content
 */
export function dialog(title, ...content) {
  const previousFocus = document.activeElement;
  const heading = h("h2", { id: `dialog-${++dialogCount}`, tabindex: "-1" }, title);
  const modal = h("dialog", { "aria-labelledby": heading.id }, heading, ...content);
  modal.addEventListener("close", () => {
    modal.remove();
    const focusTarget =
      previousFocus instanceof HTMLElement && previousFocus.isConnected && previousFocus !== document.body
        ? previousFocus
        : find(document, "main h1, main");
    focusTarget.focus({ preventScroll: true });
  });
  document.body.append(modal);
  modal.showModal();
  heading.focus();
  return modal;
}

/**
 * copyButton returns a button that copies the current result of text() to the clipboard and shows a confirmation.
 * @param {() => string} text
 * @param {string} [label]
 * @param {string} [subject]
 */
export function copyButton(text, label = "Copy", subject) {
  const name = subject ? "Copy " + subject : null;
  const button = h(
    "button",
    {
      type: "button",
      class: "copy",
      "aria-label": name,
      onclick: async () => {
        const result = await navigator.clipboard.writeText(text()).then(
          () => "Copied",
          () => "Clipboard access denied",
        );
        [button.textContent, button.ariaLabel] = [result, null]; // screen readers announce the visible text
        setTimeout(() => ([button.textContent, button.ariaLabel] = [label, name]), 2000);
      },
    },
    label,
  );
  return button;
}

/**
 * commandBlock returns a command line with a Copy button.
 * @param {string} text
 */
export const commandBlock = (text) =>
  h(
    "div",
    { class: "command" },
    h("code", null, text),
    copyButton(() => text, "Copy", text),
  );

/**
 * textList returns a list with one item per line, or false if there are no lines.
 * @param {string[]} [lines]
 * @param {Attributes | null} [attributes]
 * @param {"ul" | "ol"} [tag]
 */
export const textList = (lines, attributes, tag = "ul") =>
  hasItems(lines) &&
  h(
    tag,
    attributes,
    lines.map((line) => h("li", null, line)),
  );

/** @type {Record<string, [className: string, spokenPrefix: string]>} */
const diffMarkers = { "-": ["minus", "removed: "], "+": ["plus", "added: "] };

/**
 * diffView renders lines that begin with "- " or "+ ". Screen readers announce a word in place of the color.
 * @param {string[]} lines
 */
export const diffView = (lines) =>
  h(
    "div",
    { class: "diff", tabindex: "0", role: "group", "aria-label": "Diff" },
    lines.map((line) => {
      const [className, spokenPrefix] = diffMarkers[line[0]] ?? [];
      return h(
        "div",
        { class: className },
        spokenPrefix && h("span", { class: "visually-hidden" }, spokenPrefix),
        line,
      );
    }),
  );
