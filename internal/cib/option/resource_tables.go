package option

import "slices"

// Roles are the roles that operations and constraints can name.
var Roles = []string{"Promoted", "Started", "Stopped", "Unpromoted"}

// OnFailActions are the values of the operation option on-fail.
var OnFailActions = []string{"block", "demote", "fence", "ignore", "restart", "restart-container", "standby", "stop"}

// Names returns the names of the options in a table.
func Names(table []Property) []string {
	names := make([]string, len(table))
	for i, p := range table {
		names[i] = p.Name
	}
	return names
}

// CloneMetaAttributes returns the meta attributes that only clones have.
func CloneMetaAttributes() []Property {
	return []Property{
		{Name: "promotable", Type: "boolean", Default: "false", Summary: "Whether instances can be promoted"},
		{Name: "clone-max", Type: "integer", Summary: "Maximum number of instances. The default is the number of nodes."},
		{Name: "clone-node-max", Type: "integer", Default: "1", Summary: "Maximum number of instances on one node"},
		{Name: "clone-min", Type: "integer", Default: "0",
			Summary: "Minimum number of runnable instances required to start resources that are ordered after the clone"},
		{Name: "promoted-max", Type: "integer", Default: "1", Summary: "Maximum number of promoted instances"},
		{Name: "promoted-node-max", Type: "integer", Default: "1", Summary: "Maximum number of promoted instances on one node"},
		{Name: "notify", Type: "boolean", Default: "false", Summary: "Whether instances are notified before and after the actions of other instances"},
		{Name: "interleave", Type: "boolean", Default: "false",
			Summary: "Whether ordering constraints between this clone and another apply only to instances on the same node"},
		{Name: "ordered", Type: "boolean", Default: "false", Summary: "Whether instances start one after another"},
		{Name: "globally-unique", Type: "boolean", Summary: "Whether the instances are distinct rather than interchangeable"},
	}
}

// OperationOptions returns the options of a resource's operation.
func OperationOptions() []Property {
	return []Property{
		{Name: "name", Type: "string", Summary: "The agent's action, such as monitor, start or stop"},
		{Name: "interval", Type: "duration", Summary: "Time between two runs of a recurring operation",
			Description: "Each monitor of a resource needs a different interval. Use 0 for start, stop, promote and demote."},
		{Name: "timeout", Type: "timeout", Default: DefaultTimeout.String(), Summary: "Time after which the operation is considered to have failed"},
		{Name: "role", Type: "select", Values: Roles, Summary: "The role in which a monitor runs"},
		{Name: "on-fail", Type: "select", Values: OnFailActions, Summary: "What to do if the operation fails",
			Description: "The default is restart. After a failed stop, the default is fence, or block if fencing is disabled."},
		{Name: "enabled", Type: "boolean", Default: "true", Summary: "Whether the recurring operation runs"},
		{Name: "start-delay", Type: "duration", Summary: "Delay before the operation runs for the first time"},
		{Name: "interval-origin", Type: "string", Summary: "Date and time to which the interval is aligned"},
		{Name: "record-pending", Type: "boolean", Default: "true", Summary: "Whether the status shows the operation while it is in progress"},
		{Name: FailureThreshold, Type: "integer", Own: failureThresholds, Default: "1",
			Summary: "Number of consecutive failures after which a recurring monitor is considered to have failed"},
		{Name: "OCF_CHECK_LEVEL", Type: "integer", Summary: "Depth of the agent's check: 0, 10 or 20"},
		{Name: "description", Type: "string", Summary: "A comment"},
		{Name: "id", Type: "string", Summary: "ID of the operation"},
	}
}

// OperationDefaults returns the operation options for which a cluster-wide default is useful.
func OperationDefaults() []Property {
	return slices.DeleteFunc(OperationOptions(), func(p Property) bool {
		return !slices.Contains([]string{"timeout", "on-fail", "enabled", "record-pending", FailureThreshold}, p.Name)
	})
}
