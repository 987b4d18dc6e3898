package library

import (
	"cmp"
	"strings"

	"gpcs/internal/admin/constraint"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib/option"
)

// optionTables returns the tables that parameterHelp.options refers to.
func optionTables() map[string][]option.Property {
	return map[string][]option.Property{
		"properties": option.Properties(), "meta": option.MetaAttributes(), "clone": option.CloneMetaAttributes(),
		"operation": option.OperationOptions(), "operation_defaults": option.OperationDefaults(),
		"resource_set": constraint.SetOptions(), "colocation_set": constraint.ColocationSetOptions(),
		"order_set": constraint.OrderSetOptions(), "ticket_set": constraint.TicketSetOptions(), "ticket": constraint.TicketOptions(),
		"link": linkOptions, "qnetd": qnetdOptions, "quorum_device": quorumDeviceOptions, "heuristics": heuristicsOptions, "sbd": sbdOptions,
	}
}

// parameterHelp holds a parameter's label, help text and other metadata that cannot be derived from its decoder.
type parameterHelp struct {
	label, text     string
	defaultValue    string
	choices         []string
	refers, options string // see api.CommandParameter
}

func (h parameterHelp) addTo(d *api.CommandParameter) {
	words := strings.ReplaceAll(d.Name, "_", " ")
	d.Label = cmp.Or(h.label, strings.ToUpper(words[:1])+words[1:])
	d.Description, d.Choices, d.Refers, d.Options = h.text, h.choices, h.refers, h.options
	d.Default = cmp.Or(h.defaultValue, d.Default)
}

// helpFor returns the entry of parameterHelps for a parameter of a command. The entry with the longest prefix of the
// command's name takes precedence.
func helpFor(command, name string) parameterHelp {
	for end := len(command); end > 0; end-- {
		if h, found := parameterHelps[command[:end]+" "+name]; found {
			return h
		}
	}
	return parameterHelps[name]
}

const scoreHelp = "A number, INFINITY or -INFINITY. "

// parameterHelps is keyed by "PARAMETER", or by "COMMAND-PREFIX PARAMETER" if the meaning depends on the command.
var parameterHelps = map[string]parameterHelp{
	"wait":       {text: "Wait up to this many seconds for the cluster to apply the change."},
	"for":        {label: "Duration", text: "Restore the earlier state after this time, such as 30min, 2h or 1d."},
	"node":       {refers: "node"},
	"node_name":  {label: "Node", refers: "node"},
	"node_names": {label: "Nodes", refers: "node"},
	"node_list":  {label: "Nodes", refers: "node"},
	"devices":    {label: "Fence devices", refers: "device"},

	"cluster_properties": {options: "properties"},
	"utilization":        {text: "Each value is an integer. Utilization has an effect only if placement-strategy is set."},

	"fencing_topology. level": {choices: strings.Fields("1 2 3 4 5 6 7 8 9"), text: "Lower levels are tried first."},
	"target_type":             {label: "Select nodes by", choices: []string{"node", "regexp", "attribute"}},
	"target_value":            {label: "Target"},

	"host_name":               {text: "The name by which the cluster knows the host."},
	"host. address":           {text: "ADDRESS or ADDRESS:PORT. The default is the host name."},
	"host. password":          {label: "Password of hacluster"},
	"addresses":               {label: "Link addresses", text: "One address for each link, separated by spaces. The default is the login address."},
	"watchdog":                {text: "Used only if SBD is enabled. The default is /dev/watchdog."},
	"sbd_devices":             {label: "SBD devices", text: "Used only if SBD uses shared disks. Separate the paths with spaces."},
	"cluster.node_add start":  {label: "Start cluster services on the node"},
	"cluster.node_add enable": {label: "Start cluster services at boot"},
	"server":                  {label: "Connection address", text: "The address to which the cluster connects. The default is the login address."},

	"node_addr_map":       {label: "Addresses", text: "The address of each node on this link."},
	"link_options":        {label: "Options", options: "link"},
	"model_options":       {label: "qnetd server", options: "qnetd"},
	"generic_options":     {label: "Timeouts", options: "quorum_device"},
	"heuristics_options":  {label: "Heuristics", options: "heuristics", text: "Each option whose name starts with exec_ is a command. The server prefers a partition whose commands succeed."},
	"sbd_options":         {label: "Options", options: "sbd"},
	"default_watchdog":    {label: "Watchdog", defaultValue: "/dev/watchdog"},
	"watchdog_dict":       {label: "Watchdogs of single nodes"},
	"default_device_list": {label: "Shared disks", text: "Up to three disks that are initialized for SBD, separated by spaces. Leave it empty to use only watchdogs."},

	"permissions. type":  {choices: []string{"user", "group"}},
	"permissions. allow": {label: "Permissions", choices: auth.GrantableLevels()},
	"role_id":            {label: "Role"},
	"role_list":          {label: "Roles"},
	"target_id":          {label: "User"},

	"alert_id":                       {label: "Name"},
	"alert. path":                    {label: "Agent", text: "The path of an executable file that exists on every node."},
	"alert. instance_attribute_dict": {label: "Options", text: "The alert agent receives these options as environment variables."},
	"alert. meta_attribute_dict":     {label: "Meta attributes", text: "For example timeout, timestamp-format and enabled."},
	"recipient_id":                   {label: "Recipient ID"},
	"recipient_value":                {label: "Recipient", text: "The alert agent receives this value in CRM_alert_recipient. It is often an email address or a URL."},

	"resource_id":                 {label: "Resource", refers: "resource"},
	"resource.create resource_id": {label: "Name"},
	"stonith_id":                  {label: "Fence device", refers: "device"},
	"stonith.create stonith_id":   {label: "Name"},
	"stonith_ids":                 {label: "Fence devices", refers: "device"},
	"resource_or_tag_ids":         {label: "Resources", refers: "resource"},
	"resource_agent_name":         {label: "Agent"},
	"stonith_agent_name":          {label: "Agent"},
	"instance_attributes":         {label: "Parameters"},
	"meta_attributes":             {options: "meta"},
	"operation_list":              {label: "Operations", options: "operation"},
	"operations":                  {options: "operation"},
	"with_monitor":                {label: "Include the monitors", text: "Monitors are disabled while the resource is unmanaged."},

	"resource.add_operation operation":    {options: "operation"},
	"resource.update_operation operation": {options: "operation"},
	"stonith.add_operation operation":     {options: "operation"},
	"stonith.update_operation operation":  {options: "operation"},
	"cib_options.resource nvpairs":        {label: "Defaults", options: "meta"},
	"cib_options.operation nvpairs":       {label: "Defaults", options: "operation_defaults"},
	"cib_options.resource nvset_rule":     {label: "Rule", text: "Applies the defaults only to matching resources, for example: resource ocf:heartbeat:IPaddr2."},
	"cib_options.operation nvset_rule":    {label: "Rule", text: "Applies the defaults only to matching operations, for example: op monitor and resource ::pgsql."},
	"nvset_options":                       {label: "Set options", text: "If several sets apply, the one with the highest score takes precedence."},

	"group_id":             {label: "Group", refers: "group"},
	"acl. group_id":        {label: "Group"},
	"resource_id_list":     {label: "Resources", refers: "resource", text: "Group members start in this order and stop in reverse order."},
	"adjacent_resource_id": {label: "Next to", refers: "resource", text: "A member of the group. The default is the end of the group."},
	"put_after_adjacent":   {label: "Insert after that member instead of before it"},
	"clone_id":             {label: "Clone name", text: "The default is the resource's name followed by -clone."},
	"clone_meta_options":   {label: "Clone options", options: "clone"},

	"master":   {label: "Only the promoted role"},
	"lifetime": {text: "An ISO 8601 duration, such as PT30M or P1D. Without it, the constraint stays until it is cleared."},
	"expired":  {label: "Only expired constraints"},

	"tag_id":            {label: "Tag", refers: "tag"},
	"tag.create tag_id": {label: "Name"},
	"tag_list":          {label: "Tags", refers: "tag"},
	"idref_list":        {label: "Resources", refers: "resource"},
	"idref_add":         {label: "Add resources", refers: "resource"},
	"idref_remove":      {label: "Remove resources", refers: "resource"},

	"constraint.delete constraint_id": {label: "Constraint", refers: "constraint"},
	"constraint_id":                   {label: "Constraint ID", text: "The default is a generated ID."},
	"constraint.location score": {defaultValue: "INFINITY",
		text: scoreHelp + "A positive score prefers the node, and a negative score avoids it. -INFINITY bans the resource."},
	"constraint.location role": {choices: constraint.LocationRoles, text: "Applies the constraint only to this role of a promotable clone."},
	"constraint.location rule": {text: "For example: #uname eq node1, not_defined pingd or pingd lt 1, date gt 2030-01-01."},
	"constraint.colocation score": {defaultValue: "INFINITY",
		text: scoreHelp + "A positive score keeps the resources together, and a negative score keeps them apart."},
	"with_resource_id":   {label: "With resource", refers: "resource", text: "The cluster places this resource first."},
	"resource_role":      {label: "Role", choices: option.Roles, defaultValue: "Started"},
	"with_resource_role": {label: "With role", choices: option.Roles, defaultValue: "Started"},
	"first_resource_id":  {label: "First resource", refers: "resource"},
	"then_resource_id":   {label: "Then resource", refers: "resource"},
	"first_action":       {choices: constraint.OrderActions, defaultValue: "start"},
	"then_action":        {choices: constraint.OrderActions, defaultValue: "start"},
	"constraint.order kind": {choices: constraint.OrderKinds, defaultValue: "Mandatory",
		text: "Optional applies only if both actions are scheduled. Serialize only prevents them from running concurrently."},
	"symmetrical":                              {text: "Also orders the opposite actions (stop, demote), in reverse."},
	"ticket_key":                               {label: "Ticket", text: "The resource runs only while this site holds the ticket."},
	"constraint.ticket options":                {options: "ticket"},
	"resource_set_list":                        {label: "Resource sets", options: "resource_set"},
	"constraint.colocation constraint_options": {options: "colocation_set"},
	"constraint.order constraint_options":      {options: "order_set"},
	"constraint.ticket constraint_options":     {options: "ticket_set"},
}
