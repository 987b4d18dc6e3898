// Adapts the messages of commands to the web UI. They are written for pcs, so they name its options and subcommands.
// A subcommand that the UI has no equivalent for stays in the message, because the user has to run it on a node.

/** @param {string} label @returns {(id?: string) => string} */
const onPageOf = (label) => (id) => (id ? `“${label}” on the page of ${id}` : `“${label}” on the resource's page`);

/**
 * places maps a subcommand to where the UI offers it. A function receives the first argument. A subcommand that has
 * null is not in the UI, although a shorter one is.
 * @type {Record<string, string | null | ((argument?: string) => string)>}
 */
const places = {
  "acl enable": "Settings › ACLs",
  "alert config": "Settings › Alerts",
  "apply --confirm": "“Confirm” in the banner",
  "cluster link": "Settings › Links",
  "cluster node add": "the Nodes page",
  "cluster node remove": "the Nodes page",
  "cluster node remove-remote": "the Nodes page",
  "cluster protect": "“Protect the cluster” on the Fencing page",
  "cluster reboot": "Settings › Rolling reboot",
  "cluster drill": "Settings › Drill",
  "cluster report": () => "“Download the report” on the Doctor page",
  "cluster start": (node) => (node ? `“Start cluster services” on the page of ${node}` : "“Start cluster services”"),
  "cluster stop": "“Stop cluster services”",
  "config diff": "“Compare with the cluster”",
  "config export": "Settings › Configuration file",
  constraint: "the Constraints page",
  doctor: "the Doctor page",
  "doctor --accept": "“Accept” on the Doctor page",
  history: "the Events page",
  "host auth": "“Authenticate host” on the Nodes page",
  "node unmaintenance": onPageOf("Leave maintenance"),
  "node unstandby": onPageOf("Leave standby"),
  "node utilization": onPageOf("Utilization"),
  "property set": "Settings › Properties",
  "quorum device": "Settings › Quorum device",
  "quorum device setup_local_qnetd_certs": null,
  "quorum status": "Settings › Quorum device",
  "resource ban": onPageOf("Ban"),
  "resource cleanup": onPageOf("Clean up"),
  "resource clear": onPageOf("Clear"),
  "resource config": onPageOf("Configuration"),
  "resource defaults": "Settings › Defaults",
  "resource delete": onPageOf("Delete"),
  "resource disable": onPageOf("Disable"),
  "resource enable": onPageOf("Enable"),
  "resource failure show": "the resource's page",
  "resource manage": onPageOf("Manage"),
  "resource meta": onPageOf("Edit"),
  "resource move": onPageOf("Move"),
  "resource refresh": onPageOf("Refresh"),
  "resource ungroup": onPageOf("Ungroup"),
  "resource unmanage": onPageOf("Unmanage"),
  "resource update": onPageOf("Edit"),
  "resource utilization": onPageOf("Utilization"),
  status: "the Overview",
  "status nodes": "the Nodes page",
  "stonith cleanup": onPageOf("Clean up"),
  "stonith config": onPageOf("Configuration"),
  "stonith confirm": (node) => `“Confirm that it is powered off” under ${node ? onPageOf("Fence")(node) : "“Fence”"}`,
  "stonith create": "the Create page",
  "stonith history": "the Fencing page",
  "stonith level": "the Fencing page",
  "stonith sbd disable": "Settings › SBD",
  "stonith sbd enable": "Settings › SBD",
  "stonith status": "the Fencing page",
  "stonith update": onPageOf("Edit"),
  "tag remove": "the Constraints page",
  undo: "“Undo” on the Changes page",
  why: (id) => `the page of ${id ?? "the resource"}`,
};

/**
 * placeOf returns where the UI offers a command, with the values to enter, or null if it does not.
 * @param {string} line a command line without "pcs"
 * @returns {string | null}
 */
function placeOf(line) {
  const words = line.replace(/^plan -- /, "").split(" "); // the UI previews every change
  for (let length = words.length; length > 0; length--) {
    const name = words.slice(0, length).join(" ");
    if (!Object.hasOwn(places, name)) continue;
    const place = places[name],
      rest = words.slice(length).filter((word) => !/^(--|\.\.\.)/.test(word));
    if (place === null) return null;
    if (typeof place === "string") return withValues(place, rest);
    const hasSubject = rest.length > 0 && !/[=<>]/.test(rest[0]);
    return withValues(place(hasSubject ? rest[0] : undefined), rest.slice(hasSubject ? 1 : 0));
  }
  return null;
}

/** @param {string} place @param {string[]} args @returns {string} */
const withValues = (place, args) => (args.length > 0 && !/[<>]/.test(args[0]) ? `${place} (${args.join(" ")})` : place);

// commandPattern matches a quoted command, or one that follows a colon or starts a line, with the verb before it.
const commandPattern =
  /(?:\b([Rr])un:? |\b(see): |(: |^))pcs ([a-z].*?)(?=$|[,;] | \(| shows )|(?:\b([Rr])un )?'pcs ([^'\n]+)'(?: command\b)?/gm;

/** @param {string} name an API parameter @returns {string} */
const fieldLabel = (name) => `“${name.replace(/_(id|ids|list|dict|map)$/, "").replaceAll("_", " ")}”`;

/** @type {[RegExp, string | ((...match: string[]) => string)][]} */
const replacements = [
  [/[,.] [Uu]se --(?:force|skip-offline) to override\b| \(use --force to override\)/g, ""], // the plan has a button
  [/ Specify --agent-validation to [^.]*\./g, ""],
  [/\b([Bb]ecause) --force was specified/g, "$1 the checks were overridden"],
  [/\b(use|with) --skip-offline/g, "$1 “Skip unreachable nodes”"],
  [/\b([Uu]se|what) --prune/g, "$1 “Prune”"],
  [/\b(leave out|omit) --for\b/g, "$1 the duration"],
  [/^Step (\d+) \([a-z_.]+\): /g, "Edit $1: "],
  [/ && pcs /g, ", then run: pcs "],
  [/Invalid command payload: /g, ""],
  [
    /(?:field "(\w+)" is empty|missing value for field "(\w+)")/g,
    (_, a, b) => `Enter a value for ${fieldLabel(a ?? b)}`,
  ],
  [
    /wrong value type for field "(\w+)" - should be "[^"]*"/g,
    (_, name) => `The value of ${fieldLabel(name)} is not valid`,
  ],
  [/ not known to pcs, /g, " not known to the cluster, "],
  [
    /the constraint was created by 'pcs resource move' or 'pcs resource ban'/g,
    "a move or a ban created the constraint",
  ],
];

/** @type {Record<string, string | undefined>} */
const verbs = { R: "Use ", r: "use " };

/**
 * forWeb returns a message with the buttons and pages of the UI in place of options and commands.
 * @param {string} message
 * @returns {string}
 */
export function forWeb(message) {
  if (!/pcs |--|field "|^Step |payload/.test(message)) return message; // the grid has thousands of messages
  const text = replacements.reduce(
    (rest, [pattern, replacement]) => rest.replace(pattern, /** @type {string} */ (replacement)),
    message,
  );
  return text.replace(commandPattern, (whole, run, see, start, line, runQuoted, quoted, offset) => {
    const place = placeOf(line ?? quoted),
      verb = verbs[run ?? runQuoted];
    if (!place) return whole;
    if (start === ": " && text.endsWith(" with", offset)) return " " + place;
    if (start === "" && !text.startsWith(whole + " shows ")) return "Use " + place;
    return (verb ?? (see ? "see " : start === ": " ? ": use " : "")) + place;
  });
}

/** The fields of plans, problems, causes and findings that hold messages. */
const messageFields = new Set(["text", "summary", "why", "fix", "undo", "evidence", "warnings", "stopped", "work"]);

/**
 * adaptMessages applies forWeb to all messages in a response, in place. It leaves the parameters of actions alone.
 * @template T
 * @param {T} value
 * @param {boolean} [isMessage] whether a string in value is a message
 * @returns {T}
 */
export function adaptMessages(value, isMessage = false) {
  if (typeof value === "string") return isMessage ? /** @type {T} */ (forWeb(value)) : value;
  const members = /** @type {Record<string, unknown>} */ (value ?? {});
  for (const [key, item] of Object.entries(members))
    if (key !== "params") members[key] = adaptMessages(item, Array.isArray(value) ? isMessage : messageFields.has(key));
  return value;
}
