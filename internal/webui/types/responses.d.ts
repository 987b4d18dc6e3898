// The types of requests and responses. scripts/lint-web generates the namespace api from openapi.json.

/** Operation is the description of a route below /api/gpcs/v1/. */
type Operation<Route extends string, Method extends "get" | "post"> = api.paths[`/api/gpcs/v1/${Route}` &
  keyof api.paths][Method];

type Route<Path = keyof api.paths> = Path extends `/api/gpcs/v1/${infer Rest}` ? Rest : never;

type JSONContent<T> = T extends { content: { "application/json": infer Body } } ? Body : never;

type ResponseBody<R extends Route, Method extends "get" | "post"> =
  Operation<R, Method> extends { responses: { 200: infer Success } } ? JSONContent<Success> : never;

type RequestBody<R extends Route> =
  Operation<R, "post"> extends { requestBody: infer Body } ? JSONContent<Body> : never;

/** GetParameters holds the path and query parameters of a route. Those without a value are not sent. */
type GetParameters<R extends Route> =
  Operation<R, "get"> extends { parameters: { path?: infer Path; query?: infer Query } }
    ? { [Name in KeysOf<Path> | KeysOf<Query>]?: string | number }
    : never;

type KeysOf<T> = T extends object ? keyof T : never;

/** Snapshot is a status response after live.js has normalized it. */
interface Snapshot extends Omit<api.Status, "status" | "grid"> {
  /** While cluster services are stopped, the lists are empty and the other properties are missing. */
  status: Partial<Omit<ClusterStatus, "summary">> &
    Pick<ClusterStatus, "nodes" | "resources"> & { summary: Partial<api.StatusSummary> };
  grid: Record<string, Cells>;
}

type ClusterStatus = NonNullable<api.ClusterStatus>;

/** Cell is the state of a resource on a node. If the server sent a detail, the detail has replaced the state. */
interface Cell extends Omit<api.Cell, "state"> {
  state: api.Cell["state"] | "partial" | "unpromoted" | "no-primary";
}

/** Cells holds the cells of one resource, by node name. */
type Cells = Record<string, Cell>;

type PermissionLevel = api.Session["permissions"][number];

type Severity = NonNullable<api.Problem["severity"]>;

type HistoryEntry = api.EventGroup | api.Gap;

/** StreamEvent holds the properties of a history event that the UI reads from the event stream. */
interface StreamEvent {
  kind: string;
  id?: string;
  command?: string;
  text?: string;
  ok?: boolean;
  operation?: string;
  interval?: number;
  because?: { kind: string };
}

/** Params holds the parameters of an API command. TestFiles_NameOnlyExistingCommands checks their names. */
type Params = Record<string, unknown>;

/** Command is the name of an API command and its parameters. */
type Command = [name: string, params: Params];

/** QueryResults holds the result of each query that the UI runs. openapi.json does not describe these. */
interface QueryResults {
  "cib_options.operation_defaults_config": Defaults;
  "cib_options.resource_defaults_config": Defaults;
  "cluster.get_corosync_conf_struct": CorosyncConfig;
  "cluster.get_report": { name: string; data: string };
  "config.diff": Difference[];
  "config.export": string;
  "doctor.check": { findings: Finding[]; accepted?: Finding[] };
  "node.get_log": { lines: string[] };
  "resource.get_failures": Failure[];
  "sbd.get_config": SBDNode[];
}

interface Defaults {
  meta_attributes: DefaultsSet[];
}

interface DefaultsSet {
  id: string;
  nvpairs: api.ConfigValue[];
  rule: { as_string: string } | null;
}

interface CorosyncConfig {
  nodes: { name: string; addrs: { link: string; addr: string }[] }[];
  links_options: Record<string, Record<string, string>>;
  quorum_device: CorosyncDevice | null;
}

type CorosyncDevice = Record<"model_options" | "generic_options" | "heuristics_options", Record<string, string>>;

/** Difference mirrors configfile.Difference. */
interface Difference {
  path: string;
  old?: string;
  new?: string;
}

/** Finding mirrors finding.Finding. */
interface Finding {
  code: string;
  severity: "error" | "warning" | "note";
  nodes?: string[];
  resource?: string;
  summary: string;
  evidence: string[] | null;
  fix: string;
  repair?: api.Repair;
  action?: api.Action;
  objects?: string[];
  /** Why the finding was accepted. */
  reason?: string;
}

/** Failure mirrors status.Failure. */
interface Failure {
  resource: string;
  node: string;
  operation: string;
  /** Unix time in seconds, or 0 if unknown. */
  time: number;
  result: string;
  meaning?: string;
  exit_reason?: string;
  output?: string[];
}

interface SBDNode {
  node: string;
  /** Why the other properties are unknown. */
  error?: string;
  enabled: boolean;
  running: boolean;
  watchdog?: string;
  devices?: string[];
  options?: Record<string, string>;
  /** How long watchdog fencing should wait for the node. */
  fencing_timeout?: string;
}
