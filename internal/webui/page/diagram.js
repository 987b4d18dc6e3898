// The constraint diagram. Columns show the start order, arrows show order constraints, frames enclose colocated
// resources, and flags show location and ticket constraints. The constraint table has the same information as text.

import { must, svg } from "./dom.js";

/**
 * @typedef {object} Box a top-level resource. layOut sets its lines, its position and its height.
 * @property {string} id
 * @property {number} level the column
 * @property {{c: api.ConfigConstraint, text: string}[]} flags
 * @property {string[]} members
 * @property {string[]} lines
 * @property {number} x
 * @property {number} y
 * @property {number} height
 */

/** @typedef {{a: Box, b: Box, c: api.ConfigConstraint, text?: string}} Edge */

/** @typedef {ReturnType<typeof unionFind>} BoxSets */

const lineHeight = 18,
  gap = 16,
  column = 60; // px
/** @param {string} [score] */
const isNegative = (score) => score?.startsWith("-");

/**
 * resourcePairs returns the pairs of resources that a constraint relates. The server expands resource sets.
 * @param {api.ConfigConstraint} c
 */
const resourcePairs = (c) => c.pairs ?? c.resources.slice(1).map((id, n) => [c.resources[n], id]);

/**
 * flagText returns the label for a location or ticket constraint.
 * @param {api.ConfigConstraint} c
 */
const flagText = (c) =>
  c.kind === "ticket"
    ? `requires ticket ${c.ticket}`
    : c.rule
      ? "location rule"
      : `${isNegative(c.score) ? "avoids" : "prefers"} ${c.node}${scoreSuffix(c)}`;

/** @param {api.ConfigConstraint} c */
const scoreSuffix = (c) => (c.mandatory || !c.score ? "" : ` (${c.score.replace("-", "")})`);

/**
 * buildGraph returns a box for each top-level resource that has constraints, and the edges between the boxes.
 * @param {api.Config} config
 */
function buildGraph(config) {
  const byID = new Map(config.resources.map((r) => [r.id, r]));
  /** @type {Map<string, Box>} */
  const boxes = new Map();
  /** @type {Edge[]} */
  const arrows = [];
  /** @type {Edge[]} */
  const colocations = [];
  /** @param {string} id */
  const box = (id) => {
    let top = byID.get(id);
    while (top?.parent) top = byID.get(top.parent);
    const topID = top?.id ?? id;
    if (!boxes.has(topID))
      boxes.set(topID, {
        id: topID,
        level: 0,
        flags: [],
        members: config.resources.filter((r) => r.parent === topID).map((r) => r.id),
        lines: [],
        x: 0,
        y: 0,
        height: 0,
      });
    return must(boxes.get(topID));
  };
  const frame = unionFind(),
    components = unionFind();
  for (const c of config.constraints) {
    if (c.kind !== "order" && c.kind !== "colocation") {
      c.resources.forEach((id) => box(id).flags.push({ c, text: flagText(c) }));
      continue;
    }
    for (const [a, b] of resourcePairs(c).map((ids) => ids.map(box))) {
      if (a === b) continue;
      components.join(a, b);
      if (c.kind === "order") arrows.push({ a, b, c });
      else if (!isNegative(c.score) && c.mandatory) frame.join(a, b);
      else colocations.push({ a, b, c, text: isNegative(c.score) ? "apart" : "near" });
    }
  }
  return { boxes: [...boxes.values()], arrows, colocations, frame, components };
}

// unionFind returns a disjoint-set structure. find returns the representative of an element's set.
function unionFind() {
  /** @type {Map<Box, Box>} */
  const parents = new Map();
  /** @param {Box} x @returns {Box} */
  const find = (x) => (parents.has(x) ? find(must(parents.get(x))) : x);
  /** @param {Box} a @param {Box} b */
  const join = (a, b) => find(a) !== find(b) && parents.set(find(a), find(b));
  return { find, join };
}

/**
 * layOut positions the boxes of one connected component. It returns the frames and the total height.
 * @param {Box[]} boxes
 * @param {Edge[]} arrows
 * @param {BoxSets} frame
 * @param {number} width
 */
function layOut(boxes, arrows, frame, width) {
  // A resource that starts later is further to the right. The bound on n ends the loop if the order has a cycle.
  for (let changed = true, n = 0; changed && n < boxes.length; n++) {
    changed = false;
    for (const { a, b } of arrows) if (b.level <= a.level) [b.level, changed] = [a.level + 1, true];
  }
  // A frame spans the columns from its first to its last box, below anything that is already in those columns.
  const frames = [...Map.groupBy(boxes, frame.find).values()];
  /** @param {Box[]} f */
  const first = (f) => Math.min(...f.map((b) => b.level));
  /** @type {number[]} */
  const bottoms = [];
  for (const f of frames.sort((a, b) => first(a) - first(b) || b.length - a.length)) {
    const from = first(f),
      to = Math.max(...f.map((b) => b.level)) + 1;
    const top = Math.max(gap, ...bottoms.slice(from, to).filter(Boolean));
    /** @type {Record<number, number>} */
    const heights = {};
    for (const b of f) {
      b.lines = [...b.members.slice(0, 4), ...(b.members.length > 4 ? [`and ${b.members.length - 4} more`] : [])];
      b.height = (1 + b.lines.length + b.flags.length) * lineHeight + 12;
      b.x = gap + b.level * (width + column);
      b.y = heights[b.level] ?? top;
      heights[b.level] = b.y + b.height + gap;
    }
    for (let level = from; level < to; level++) bottoms[level] = Math.max(...Object.values(heights)) + gap;
  }
  return { frames: frames.filter((f) => f.length > 1), height: Math.max(...bottoms.filter(Boolean)) };
}

/** @param {string} text */
const truncate = (text) => (text.length > 26 ? text.slice(0, 25) + "…" : text);

/**
 * constraintDiagram returns one SVG element for each connected component of the constraint graph.
 * @param {api.Config} config
 */
export function constraintDiagram(config) {
  const { boxes, arrows, colocations, frame, components } = buildGraph(config);
  return [...Map.groupBy(boxes, components.find).values()]
    .sort((a, b) => b.length - a.length)
    .map((component) => {
      /** @param {Edge} edge */
      const inComponent = ({ a }) => component.includes(a);
      return draw(component, arrows.filter(inComponent), colocations.filter(inComponent), frame);
    });
}

/**
 * labelPosition returns a point on a line at which no box hides a short label. It is the middle one of all such points.
 * @param {number[]} line
 * @param {Box[]} boxes
 * @param {number} width
 */
function labelPosition([x1, y1, x2, y2], boxes, width) {
  const steps = 200,
    halfWidth = 20,
    halfHeight = lineHeight / 2 - 1;
  const points = Array.from({ length: steps + 1 }, (_, n) => ({
    x: x1 + ((x2 - x1) * n) / steps,
    y: y1 + ((y2 - y1) * n) / steps,
  }));
  /** @param {Box} b @param {{x: number, y: number}} point */
  const covers = (b, { x, y }) =>
    x + halfWidth > b.x && x - halfWidth < b.x + width && y + halfHeight > b.y && y - halfHeight < b.y + b.height;
  const free = points.filter((point) => !boxes.some((b) => covers(b, point)));
  return free[Math.floor(free.length / 2)] ?? points[steps / 2];
}

/** @param {Box[]} boxes @param {Edge[]} arrows @param {Edge[]} colocations @param {BoxSets} frame */
function draw(boxes, arrows, colocations, frame) {
  const longest = Math.max(
    10,
    ...boxes.flatMap((b) => [b.id, ...b.members, ...b.flags.map((f) => "⚑ " + f.text)]).map((t) => t.length),
  );
  const width = Math.min(longest, 26) * 7.4 + 20,
    { frames, height } = layOut(boxes, arrows, frame, width),
    right = Math.max(...boxes.map((b) => b.x + width)) + gap;
  /** @param {api.ConfigConstraint} c */
  const mark = (c) => ({ "data-constraint": c.id });
  const shape = {
    /** @param {Box[]} f */
    frame: (f) => {
      const x = Math.min(...f.map((b) => b.x)) - 8,
        y = Math.min(...f.map((b) => b.y)) - 8;
      return svg("rect", {
        class: "frame",
        x,
        y,
        width: Math.max(...f.map((b) => b.x)) + width + 8 - x,
        height: Math.max(...f.map((b) => b.y + b.height)) + 8 - y,
        rx: 10,
      });
    },
    /** @param {Edge} edge */
    arrow: ({ a, b, c }) => {
      const y1 = a.y + 18,
        y2 = b.y + 18,
        x1 = a.x + width,
        x2 = b.x - 4,
        curve = b.level > a.level + 1 && y1 === y2 ? -34 : 0,
        half = Math.max(column / 2, (x2 - x1) / 3);
      return svg(
        "path",
        {
          class: "order",
          d: `M${x1} ${y1}C${x1 + half} ${y1 + curve} ${x2 - half} ${y2 + curve} ${x2} ${y2}`,
          "marker-end": "url(#head)",
          ...mark(c),
        },
        svg("title", null, c.text),
      );
    },
    /** @param {Edge} edge */
    colocation: ({ a, b, c, text }) => {
      const [x1, y1, x2, y2] = [a.x + width / 2, a.y + a.height / 2, b.x + width / 2, b.y + b.height / 2];
      return svg(
        "g",
        { class: "colocation", ...mark(c) },
        svg("path", { d: `M${x1} ${y1}L${x2} ${y2}` }),
        svg("text", labelPosition([x1, y1, x2, y2], boxes, width), text),
      );
    },
    /** @param {Box} b */
    box: (b) =>
      svg(
        "a",
        { href: "#/resource/" + encodeURIComponent(b.id), tabindex: "-1" },
        svg("title", null, b.id),
        svg("rect", { class: "box", x: b.x, y: b.y, width, height: b.height, rx: 6 }),
        /** @type {{text: string, className: string, c?: api.ConfigConstraint}[]} */ ([
          { text: b.id, className: "name" },
          ...b.lines.map((text) => ({ text, className: "member" })),
          ...b.flags.map(({ text, c }) => ({ text: "⚑ " + text, className: "flag", c })),
        ]).map(({ text, className, c }, n) =>
          svg(
            "text",
            { class: className, x: b.x + 10, y: b.y + 20 + n * lineHeight, ...(c && mark(c)) },
            truncate(text),
          ),
        ),
      ),
  };
  return svg(
    "svg",
    { class: "diagram", "aria-hidden": "true", viewBox: `0 0 ${right} ${height}`, width: right, height },
    svg(
      "defs",
      null,
      svg(
        "marker",
        { id: "head", viewBox: "0 0 8 8", refX: 7, refY: 4, markerWidth: 7, markerHeight: 7, orient: "auto" },
        svg("path", { d: "M0 0L8 4L0 8z" }),
      ),
    ),
    frames.map(shape.frame),
    colocations.map(shape.colocation),
    arrows.map(shape.arrow),
    boxes.map(shape.box),
  );
}
