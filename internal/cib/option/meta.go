package option

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
)

// KillLeftovers is the name of the meta attribute that decides whether a start first kills the resource's old processes.
const KillLeftovers = "kill-leftover-processes"

// MetaAttributes returns the meta attributes of primitives that Pacemaker 3.0 supports, followed by those of gpcs.
func MetaAttributes() []Property {
	return append([]Property{
		{Name: "priority", Type: "score", Default: "0", Summary: "Priority of the resource",
			Description: "If not all resources can run, those with a lower priority are stopped first."},
		{Name: "critical", Type: "boolean", Default: "true", Summary: "Default for the influence option of colocation constraints",
			Description: "Whether this resource's location preferences and failures can move the resources that it is colocated " +
				"with. Applies to constraints that do not set influence."},
		{Name: "target-role", Type: "select", Default: "Started", Values: []string{"Stopped", "Started", "Unpromoted", "Promoted"},
			Summary:     "The state to keep the resource in",
			Description: "Stopped keeps the resource stopped. Unpromoted lets it run but prevents promotion. Started and Promoted let it run and be promoted."},
		{Name: "is-managed", Type: "boolean", Default: "true", Summary: "Whether the cluster may start and stop the resource",
			Description: "If false, the cluster leaves the resource in its current state but still monitors it."},
		{Name: "maintenance", Type: "boolean", Default: "false", Summary: "Whether the resource is in maintenance mode",
			Description: "If true, the cluster runs no actions for the resource and pauses its monitors."},
		{Name: "resource-stickiness", Type: "score", Summary: "Score added to the node on which the resource is running",
			Description: "How strongly the resource prefers to stay on its current node. The default is 1 for clone " +
				"instances and 0 for other resources. A new cluster has a resource default of 1."},
		{Name: "requires", Type: "select", Values: []string{"nothing", "quorum", "fencing", "unfencing"}, Summary: "Condition for starting the resource",
			Description: "'nothing' lets the resource always start. 'quorum' requires quorum. 'fencing' also requires that " +
				"failed nodes have been fenced. 'unfencing' also requires that the resource's own node has been unfenced."},
		{Name: "migration-threshold", Type: "score", Default: "INFINITY", Summary: "Number of failures on a node before the resource moves",
			Description: "After this many failures on a node, the resource cannot run there until the failures are cleaned up."},
		{Name: "failure-timeout", Type: "duration", Default: "0", Summary: "Time after which a failure expires",
			Description: "A value of 0 keeps failures until they are cleaned up."},
		{Name: "multiple-active", Type: "select", Default: "stop_start",
			Values:  []string{"block", "stop_only", "stop_start", "stop_unexpected"},
			Summary: "What to do if the resource is active on more than one node",
			Description: "block takes no action. stop_only stops all instances. stop_start stops all instances and then starts " +
				"one. stop_unexpected stops only the extra instances."},
		{Name: "allow-migrate", Type: "boolean", Summary: "Whether the resource supports live migration",
			Description: "If true, the cluster moves the resource with migrate_to and migrate_from instead of stop and start."},
		{Name: "allow-unhealthy-nodes", Type: "boolean", Default: "false", Summary: "Whether the resource may run on unhealthy nodes",
			Description: "If true, node health attributes do not affect the placement of this resource."},
		{Name: "container-attribute-target", Type: "string", Summary: "Where the node attributes of a bundled resource are stored",
			Description: "If set to 'host', attributes are stored on the node that hosts the container. Otherwise, they are stored on the bundle node."},
		{Name: "remote-node", Type: "string", Summary: "Name of the guest node that the resource defines",
			Description: "Turns a virtual machine or container into a guest node with this name."},
		{Name: "remote-addr", Type: "string", Summary: "Address of the guest node",
			Description: "The IP address or host name used to connect to the guest node. The default is the node name."},
		{Name: "remote-port", Type: "port", Default: "3121", Summary: "Port of the guest node",
			Description: "The TCP port used to connect to the guest node."},
		{Name: "remote-connect-timeout", Type: "timeout", Default: "60s", Summary: "Timeout for connecting to the guest node",
			Description: "If no connection is established within this time, the guest node is considered lost."},
		{Name: "remote-allow-migrate", Type: "boolean", Default: "true", Summary: "Whether the connection supports live migration",
			Description: "Whether the connection to the guest node can be migrated."},
		{Name: KillLeftovers, Type: "boolean", Own: strict.Bool{}, Default: "true",
			Summary: "Whether leftover processes are killed before a start",
			Description: "If true, processes that the resource's agent started earlier on a node are killed before the resource " +
				"starts there again. Pacemaker ignores this attribute and never kills them."},
		{Name: FollowCheck, Type: "string", Summary: "ID of the check that the resource follows",
			Description: "The resource runs on a node on which this ocf:gpcs:check resource passes, if there is one. " +
				"Clones, bundles and Pacemaker ignore this attribute."},
		{Name: HealthCheck, Type: "string", Summary: "ID of the check that tests the resource",
			Description: "The resource is restarted if this ocf:gpcs:check resource shows that it has hung, and 'pcs resource files sync' " +
				"updates one node after the other. Pacemaker ignores this attribute."},
		monitorOnCrashAttribute(),
		trustPowerStatusAttribute(),
		clientTestAttribute(),
		endConnectionsAttribute(),
	}, HealthMetaAttributes()...)
}

// Managed reports whether the cluster starts and stops a primitive. It ignores the cluster-wide maintenance mode and
// attribute sets that have rules.
func (r *Reader) Managed(p *cib.Element) bool {
	meta := r.Inherited(p, cib.MetaAttributes, r.At(0))
	return meta.Flag("is-managed") && !meta.Flag("maintenance")
}
