// Converts the API v2 commands that the UI uses to pcs command lines. Tooltips and forms need the command line without
// a request. A plan shows the command line that the server returns.

const pairs = (values) =>
  Object.entries(values ?? {})
    .map(([name, value]) => `${name}=${value}`)
    .sort();
const section = (keyword, args) => (args.length > 0 ? [keyword, ...args] : []);
const operations = (list) =>
  section(
    "op",
    (list ?? []).flatMap(({ name, ...options }) => [name, ...pairs(options)]),
  );
const nonEmpty = (...args) => args.filter((arg) => arg);

const settings = (p) => [
  ...pairs(p.instance_attributes),
  ...operations(p.operation_list ?? p.operations),
  ...section("meta", pairs(p.meta_attributes)),
];
const create = (group) => (p) => [group, "create", p[group + "_id"], p[group + "_agent_name"], ...settings(p)];
const resourceOnNode = (subcommand) => (p) =>
  nonEmpty("resource", subcommand, p.resource_id, p.node, p.master && "--promoted");
const resourceList = (subcommand) => (p) => ["resource", subcommand, ...p.resource_or_tag_ids];
const deviceList = (subcommand) => (p) => ["stonith", subcommand, ...p.stonith_ids];
const cleanup = (group, subcommand) => (p) => nonEmpty(group, subcommand, p[group + "_id"], p.node && "node=" + p.node);
const nodeMode = (subcommand) => (p) => ["node", p[subcommand] ? subcommand : "un" + subcommand, ...p.node_names];
const levelTarget = ({ target_type: kind, target_value: value }) =>
  kind === "attribute" ? "attrib%" + value.join("=") : kind === "regexp" ? "regexp%" + value : value;
const cluster = (subcommand) => (p) => ["cluster", subcommand, ...(p.nodes?.length > 0 ? p.nodes : ["--all"])];

const commands = {
  "resource.create": create("resource"),
  "resource.create_in_group": (p) => [...create("resource")(p), "--group=" + p.group_id],
  "resource.create_as_clone": (p) => [...create("resource")(p), "clone", ...pairs(p.clone_meta_options)],
  "stonith.create": create("stonith"),
  "resource.update": (p) => ["resource", "update", p.resource_id, ...settings(p)],
  "stonith.update": (p) => ["stonith", "update", p.stonith_id, ...settings(p)],
  "stonith.delete": (p) => ["stonith", "delete", p.stonith_id],
  "stonith.enable": deviceList("enable"),
  "stonith.disable": deviceList("disable"),
  "stonith.cleanup": cleanup("stonith", "cleanup"),
  "stonith.refresh": cleanup("stonith", "refresh"),
  "resource.meta": (p) => ["resource", "meta", p.resource_id, ...pairs(p.meta_attributes)],
  "resource.remove_operation": (p) => ["resource", "op", "remove", p.operation_id],
  "cluster_property.set_properties": (p) => ["property", "set", ...pairs(p.cluster_properties)],
  "resource.delete": (p) => ["resource", "delete", p.resource_id],
  "resource.unclone": resourceOnNode("unclone"),
  "resource.group_add": (p) => [
    ...["resource", "group", "add", p.group_id, ...p.resource_id_list],
    ...nonEmpty(p.adjacent_resource_id && `--${p.put_after_adjacent ? "after" : "before"}=${p.adjacent_resource_id}`),
  ],
  "resource.group_remove": (p) => ["resource", "group", "remove", p.group_id, ...(p.resource_id_list ?? [])],
  "tag.remove": (p) => ["tag", "remove", ...p.tag_list],
  "cib_options.resource_defaults_remove": (p) => ["resource", "defaults", "set", "delete", ...p.nvset_id_list],
  "cib_options.operation_defaults_remove": (p) => ["resource", "op", "defaults", "set", "delete", ...p.nvset_id_list],
  "resource.enable": resourceList("enable"),
  "resource.disable": resourceList("disable"),
  "resource.manage": resourceList("manage"),
  "resource.unmanage": resourceList("unmanage"),
  "resource.move_autoclean": resourceOnNode("move"),
  "resource.ban": resourceOnNode("ban"),
  "resource.restart": resourceOnNode("restart"),
  "resource.unmove_unban": resourceOnNode("clear"),
  "resource.cleanup": cleanup("resource", "cleanup"),
  "resource.refresh": cleanup("resource", "refresh"),
  "node.standby_unstandby_list": nodeMode("standby"),
  "node.maintenance_unmaintenance_list": nodeMode("maintenance"),
  "cluster.start": cluster("start"),
  "cluster.stop": cluster("stop"),
  "constraint.location.create": (p) => [
    "constraint",
    "location",
    p.resource_id,
    p.score.startsWith("-") ? "avoids" : "prefers",
    `${p.node}=${p.score.replace("-", "")}`,
  ],
  "constraint.colocation.create": (p) => [
    "constraint",
    "colocation",
    "add",
    p.resource_id,
    "with",
    p.with_resource_id,
    p.score,
  ],
  "constraint.order.create": (p) =>
    nonEmpty("constraint", "order", p.first_resource_id, "then", p.then_resource_id, p.kind && "kind=" + p.kind),
  "constraint.delete": (p) => ["constraint", "delete", p.constraint_id],
  "history.confirm": () => ["apply", "--confirm"],
  "cluster.reboot_resume": () => ["cluster", "reboot", "--resume"],
  "cluster.reboot_abort": () => ["cluster", "reboot", "--abort"],
  "history.undo": (p) => nonEmpty("undo", p.change, "--yes"),
  "fencing_topology.add_level": (p) => ["stonith", "level", "add", p.level, levelTarget(p), ...p.devices],
  "fencing_topology.remove_levels_by_params": (p) => ["stonith", "level", "delete", p.level, "target", levelTarget(p)],
  "alert.remove_alert": (p) => ["alert", "remove", ...p.alert_id_list],
  "alert.remove_recipient": (p) => ["alert", "recipient", "remove", ...p.recipient_id_list],
  "acl.remove_role": (p) => ["acl", "role", "delete", p.role_id],
  "acl.remove_permission": (p) => ["acl", "permission", "delete", p.permission_id],
  "acl.remove_target": (p) => ["acl", "user", "delete", p.target_id],
  "acl.remove_group": (p) => ["acl", "group", "delete", p.group_id],
  "acl.unassign_role_from_target": (p) => ["acl", "role", "unassign", p.role_id, "from", "user", p.target_id],
  "acl.unassign_role_from_group": (p) => ["acl", "role", "unassign", p.role_id, "from", "group", p.group_id],
  "permissions.set": (p) => ["pcsd", "permissions", p.allow.length > 0 ? "set" : "remove", p.type, p.name, ...p.allow],
  "host.auth": (p) => nonEmpty("host", "auth", p.host_name, p.address && "addr=" + p.address),
  "cluster.node_remove": (p) => ["cluster", "node", "remove", ...p.node_names],
  "cluster.node_remove_remote": (p) => ["cluster", "node", "remove-remote", p.node_name],
  "cluster.remove_links": (p) => ["cluster", "link", "delete", ...p.linknumber_list],
  "quorum.remove_device": () => ["quorum", "device", "delete"],
  "sbd.disable_sbd": () => ["stonith", "sbd", "disable"],
  "stonith.fence": (p) => nonEmpty("stonith", "fence", p.node, p.off && "--off"),
  "stonith.confirm": (p) => ["stonith", "confirm", p.node],
};

const shellQuote = (arg) => (/^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`);

// commandLine returns a command as the user would type it, or undefined if the command is not in the table.
export const commandLine = (command, params) =>
  commands[command] && ["pcs", ...commands[command](params).map((arg) => shellQuote(String(arg)))].join(" ");
