// Helpers that build DOM elements. Strings always become text nodes, so nothing needs to be escaped.

// h creates an HTML element. An on* attribute adds an event listener. Attributes and children that are false or null
// are omitted, except that an aria-* attribute keeps "false", which differs from an absent attribute.
export const h = (tag, attributes, ...children) => populate(document.createElement(tag), attributes, children);

// svg is like h, but creates an SVG element.
export const svg = (tag, attributes, ...children) =>
  populate(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

function populate(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name.startsWith("aria-") && value != null) element.setAttribute(name, value);
    else if (value != null && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  setChildren(element, ...children);
  return element;
}

// setChildren replaces the children of an element.
export function setChildren(element, ...children) {
  element.replaceChildren(
    ...children
      .flat(Infinity)
      .filter((c) => c != null && c !== false)
      .map((c) => (c instanceof Node ? c : escapeInvisible(c))),
  );
}

// escapeInvisible replaces invisible and bidirectional control characters with \u escapes, so that one name cannot be
// made to look like another.
const escapeInvisible = (text) =>
  String(text).replace(
    /[\0-\x08\x0b-\x1f\x7f-\x9f\xad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

// syncChildren gives parent one child per item, in the order of items. A child whose key is unchanged is reused, which
// avoids flicker and keeps the focus. make(item) creates a child. update(child, item) is called for every child,
// whether it is new or reused.
export function syncChildren(parent, items, key, make, update = () => {}) {
  const old = parent.childrenByKey ?? new Map(),
    current = new Map(items.map((item) => [key(item), item]));
  for (const [k, child] of old) if (!current.has(k)) child.remove();
  let cursor = parent.firstChild;
  parent.childrenByKey = new Map();
  for (const [k, item] of current) {
    const child = old.get(k) ?? make(item);
    parent.childrenByKey.set(k, child);
    if (child === cursor) cursor = cursor.nextSibling;
    else {
      const focus = old.has(k) && child.contains(document.activeElement) && document.activeElement;
      parent.insertBefore(child, cursor);
      if (focus) focus.focus({ preventScroll: true });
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

const timeElement = (ms, text) =>
  h("time", { datetime: new Date(ms).toISOString(), title: fullFormat.format(ms) }, text);

// timestamp renders a time in the browser's time zone: "08:14:02" for today, and "3 May 08:14:02" for another day.
export function timestamp(ms) {
  const today = new Date(ms).toDateString() === new Date().toDateString();
  return timeElement(ms, (today ? "" : dayFormat.format(ms) + " ") + timeFormat.format(ms));
}

// relativeTime renders a time such as "5 min ago". The timer at the end of this file keeps the text up to date.
export function relativeTime(ms) {
  const element = timeElement(ms, formatElapsed(ms) + " ago");
  element.classList.add("ago");
  return element;
}

// formatElapsed formats the time that has passed since ms.
const formatElapsed = (ms) => formatDuration(Date.now() - ms);

// formatDuration formats a duration as "12 s", "5 min", "3 h" or "4 days".
export function formatDuration(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  if (seconds < 129600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

setInterval(() => {
  if (document.hidden) return;
  for (const element of document.querySelectorAll("time.ago")) {
    const text = formatElapsed(Date.parse(element.dateTime)) + " ago";
    if (element.textContent !== text) element.textContent = text;
  }
}, 10_000);
