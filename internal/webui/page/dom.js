// Helpers that build DOM elements. Strings always become text nodes, so nothing needs to be escaped.

/**
 * h creates an HTML element. An on* attribute adds an event listener. Attributes and children that are false or null
 * are omitted, except that an aria-* attribute keeps "false", which differs from an absent attribute.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes | null} [attributes]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export const h = (tag, attributes, ...children) => populate(document.createElement(tag), attributes, children);

/**
 * svg is like h, but creates an SVG element.
 * @param {string} tag
 * @param {Attributes | null} [attributes]
 * @param {...Child} children
 */
export const svg = (tag, attributes, ...children) =>
  populate(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes | null | undefined} attributes
 * @param {Child[]} children
 */
function populate(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === "function") element.addEventListener(name.slice(2), /** @type {EventListener} */ (value));
    else if (name.startsWith("aria-") && value != null) element.setAttribute(name, String(value));
    else if (value != null && value !== false) element.setAttribute(name, value === true ? "" : String(value));
  }
  setChildren(element, ...children);
  return element;
}

/**
 * setChildren replaces the children of an element.
 * @param {Element} element
 * @param {...Child} children
 */
export function setChildren(element, ...children) {
  element.replaceChildren(
    ...flatten(children)
      .filter((c) => c != null && c !== false)
      .map((c) => (c instanceof Node ? c : escapeInvisible(c))),
  );
}

/** @typedef {Exclude<Child, readonly Child[]>} Leaf */

/** @param {Child} content @returns {Leaf[]} the items of content and of its nested lists */
export const flatten = (content) => /** @type {Leaf[]} */ (/** @type {unknown[]} */ ([content]).flat(Infinity));

/**
 * must returns a value that the caller knows to be present.
 * @template T
 * @param {T | null | undefined} value
 */
export function must(value) {
  if (value == null) throw new TypeError("A required value is missing.");
  return value;
}

/**
 * hasItems reports whether a list, which the API may omit, has at least one item.
 * @template T
 * @param {T[] | null | undefined} list
 * @returns {list is T[] & {0: T}}
 */
export const hasItems = (list) => list != null && list.length > 0;

/**
 * find returns the first element in root that matches a selector. There must be one.
 * @template {string} Selector
 * @param {ParentNode} root
 * @param {Selector} selector
 */
export const find = (root, selector) => /** @type {Selected<Selector>} */ (must(root.querySelector(selector)));

/**
 * findAll returns the elements in root that match a selector.
 * @template {string} Selector
 * @param {ParentNode} root
 * @param {Selector} selector
 */
export const findAll = (root, selector) => /** @type {Selected<Selector>[]} */ ([...root.querySelectorAll(selector)]);

/** @param {Event} event an event of an HTML element */
export const targetOf = (event) => /** @type {HTMLElement} */ (event.target);

/** @param {unknown} error a caught value */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/**
 * escapeInvisible replaces invisible and bidirectional control characters with \u escapes, so that one name cannot be
 * made to look like another.
 * @param {string | number} text
 */
const escapeInvisible = (text) =>
  String(text).replace(
    // eslint-disable-next-line no-control-regex -- the control characters are what this function replaces
    /[\0-\x08\x0b-\x1f\x7f-\x9f\xad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

/** @type {WeakMap<Element, Map<string, Element>>} */
const childrenByKey = new WeakMap();

/** @param {Element} parent an element that syncChildren has filled @param {string} key */
export const childByKey = (parent, key) => childrenByKey.get(parent)?.get(key);

/**
 * syncChildren gives parent one child per item, in the order of items. A child whose key is unchanged is reused, which
 * avoids flicker and keeps the focus. make(item) creates a child. update(child, item) is called for every child,
 * whether it is new or reused.
 * @template Item
 * @template {Element} E
 * @param {Element} parent
 * @param {Item[]} items
 * @param {(item: Item) => string} key
 * @param {(item: Item) => E} make
 * @param {(child: E, item: Item) => unknown} [update]
 */
export function syncChildren(parent, items, key, make, update = () => {}) {
  const old = /** @type {Map<string, E>} */ (childrenByKey.get(parent) ?? new Map()),
    children = new Map(),
    current = new Map(items.map((item) => [key(item), item]));
  for (const [k, child] of old) if (!current.has(k)) child.remove();
  let cursor = parent.firstChild;
  childrenByKey.set(parent, children);
  for (const [k, item] of current) {
    const child = old.get(k) ?? make(item);
    children.set(k, child);
    if (child === cursor) cursor = child.nextSibling;
    else {
      const focus = old.has(k) && child.contains(document.activeElement) && document.activeElement;
      parent.insertBefore(child, cursor);
      if (focus instanceof HTMLElement) focus.focus({ preventScroll: true });
    }
    update(child, item);
  }
}

const dayFormat = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });
const timeFormat = new Intl.DateTimeFormat(undefined, {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23",
});
const fullFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "full", timeStyle: "long" });

/** @param {number} ms @param {string} text */
const timeElement = (ms, text) =>
  h("time", { datetime: new Date(ms).toISOString(), title: fullFormat.format(ms) }, text);

/**
 * timestamp renders a time in the browser's time zone: "08:14:02" for today, and "3 May 08:14:02" for another day.
 * @param {number} ms
 */
export function timestamp(ms) {
  const today = new Date(ms).toDateString() === new Date().toDateString();
  return timeElement(ms, (today ? "" : dayFormat.format(ms) + " ") + timeFormat.format(ms));
}

/**
 * relativeTime renders a time such as "5 min ago". The timer at the end of this file keeps the text up to date.
 * @param {number} ms
 */
export function relativeTime(ms) {
  const element = timeElement(ms, formatElapsed(ms) + " ago");
  element.classList.add("ago");
  return element;
}

/**
 * formatElapsed formats the time that has passed since ms.
 * @param {number} ms
 */
const formatElapsed = (ms) => formatDuration(Date.now() - ms);

/**
 * formatDuration formats a duration as "12 s", "5 min", "3 h" or "4 days".
 * @param {number} ms
 */
export function formatDuration(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  if (seconds < 129600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

setInterval(() => {
  if (document.hidden) return;
  for (const element of findAll(document, "time.ago")) {
    const text = formatElapsed(Date.parse(must(element.getAttribute("datetime")))) + " ago";
    if (element.textContent !== text) element.textContent = text;
  }
}, 10_000);

/**
 * download lets the browser save a file.
 * @param {string} name
 * @param {Blob} content
 */
export function download(name, content) {
  const url = URL.createObjectURL(content);
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
