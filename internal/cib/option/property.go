package option

import (
	"slices"

	"gpcs/internal/cib/strict"
)

// Property describes a cluster property or a meta attribute.
type Property struct {
	Name        string
	Type        string // boolean, duration, timeout, integer, nonnegative_integer, percentage, score, select, string, version
	Default     string // "" if there is none
	Values      []string
	Description string
	Summary     string // short description; set only for meta attributes
	Advanced    bool   // listed as an advanced option
	Generated   bool   // set by the cluster itself
	Deprecated  bool   // kept for old configurations
	ReplacedBy  string // the name to use instead
	// Own is the type of the option's values if gpcs defines the option. It is nil for Pacemaker's options, and for
	// free text.
	Own strict.Type
}

var (
	fenceActions   = []string{"reboot", "off"}
	fenceReactions = []string{"rejoin", "stop", "panic"}
)

// Properties returns the cluster properties in the order in which Pacemaker lists them. The names, types and defaults
// are those of Pacemaker 3.0. The properties that exist only in gpcs come last.
func Properties() []Property {
	return slices.Concat(controlProperties(), fencingProperties(), schedulingProperties(), []Property{
		{Name: CorosyncTimeouts, Type: "boolean", Own: strict.Bool{}, Advanced: true,
			Description: "Whether the defaults of totem.token and totem.consensus are those of Corosync even if fencing is " +
				"disabled. If this is not set, they are while a resource may have data. " +
				"A migration from Pacemaker without fencing sets this property."},
		crashDetectionProperty(),
		powerCheckProperty(),
		takeoverProperty(),
		statelessRequiresProperty(),
	}, fencingStandbyProperties())
}

// definitions holds the cluster properties and meta attributes by name. No name is used for both.
var definitions = byName(Properties(), MetaAttributes())

func byName(tables ...[]Property) map[string]Property {
	m := map[string]Property{}
	for _, p := range slices.Concat(tables...) {
		m[p.Name] = p
	}
	return m
}

func controlProperties() []Property {
	return []Property{
		{Name: "dc-version", Type: "version", Generated: true, Description: "The software version on the Designated Controller (DC)"},
		{Name: "cluster-infrastructure", Type: "string", Generated: true, Description: "The messaging layer that the cluster uses"},
		{Name: "cluster-name", Type: "string", Description: "The name of the cluster. It is available to rules as #cluster-name, and agents may also use it."},
		{Name: "dc-deadtime", Type: "duration", Default: "20s",
			Description: "How long a starting cluster waits for unseen nodes before it fences them (startup-fencing)."},
		{Name: "cluster-recheck-interval", Type: "duration", Default: "15min",
			Description: "How often the cluster rechecks its state if no event occurs. Time-based rules take effect no later " +
				"than the next check. 0 disables the checks."},
		{Name: "election-timeout", Type: "duration", Default: "2min", Advanced: true, Description: "Timeout for electing the Designated Controller (DC)"},
		{Name: "shutdown-escalation", Type: "duration", Default: "20min", Advanced: true,
			Description: "How long a node waits for a clean shutdown before it exits anyway"},
		{Name: "join-integration-timeout", Type: "duration", Default: "3min", Advanced: true, Description: "How long a node may take to respond to a join offer"},
		{Name: "join-finalization-timeout", Type: "duration", Default: "30min", Advanced: true,
			Description: "How long a node may take to finish joining the cluster"},
		{Name: "transition-delay", Type: "duration", Default: "0s", Advanced: true,
			Description: "How long to wait for more changes before acting on one. Any value above 0 slows down every recovery."},
		{Name: "no-quorum-policy", Type: "select", Default: "stop",
			Values:      []string{"stop", "freeze", "ignore", "demote", "fence", "suicide"},
			Description: "What nodes do with their resources while they have no quorum"},
		{Name: "shutdown-lock", Type: "boolean", Default: "false",
			Description: "Whether the resources of a cleanly shut down node stay stopped until it returns, instead of moving to other nodes"},
		{Name: "shutdown-lock-limit", Type: "duration", Default: "0",
			Description: "The maximum time that resources wait for their node if shutdown-lock is enabled; 0 means no limit"},
		{Name: "enable-acl", Type: "boolean", Default: "false", Description: "Whether access to the CIB is limited by access control lists"},
		{Name: "symmetric-cluster", Type: "boolean", Default: "true", Description: "Whether resources may run on every node unless a constraint forbids it"},
		{Name: "maintenance-mode", Type: "boolean", Default: "false",
			Description: "Whether the cluster is in maintenance mode, in which it does not start, stop or monitor any resource"},
		{Name: "start-failure-is-fatal", Type: "boolean", Default: "true",
			Description: "Whether one failed start bans a resource from the node. If false, failures are counted and " +
				"migration-threshold applies."},
		{Name: "enable-startup-probes", Type: "boolean", Default: "true", Deprecated: true,
			Description: "Whether the cluster probes for active resources when a node starts"},
	}
}

func fencingProperties() []Property {
	return []Property{
		{Name: "fence-remote-without-quorum", Type: "boolean", Default: "false", Advanced: true,
			Description: "Whether remote nodes may be fenced by a partition without quorum"},
		{Name: "fencing-enabled", Type: "boolean", Default: "true", Advanced: true,
			Description: "Whether nodes are fenced when recovery requires it. If false, data on shared storage is at risk."},
		{Name: "stonith-enabled", Type: "boolean", Default: "true", Advanced: true, ReplacedBy: "fencing-enabled", Description: "Older name of fencing-enabled"},
		{Name: "fencing-action", Type: "select", Default: "reboot", Values: fenceActions, Description: "The action that fence devices perform to fence a node"},
		{Name: "stonith-action", Type: "select", Default: "reboot", Values: fenceActions, ReplacedBy: "fencing-action", Description: "Older name of fencing-action"},
		{Name: "fencing-reaction", Type: "select", Default: "rejoin", Values: fenceReactions,
			Description: "How a running node reacts if it learns that it has been fenced: stop its resources and rejoin, stop " +
				"cluster services, or panic and reboot immediately"},
		{Name: "fence-reaction", Type: "select", Default: "rejoin", Values: fenceReactions, ReplacedBy: "fencing-reaction",
			Description: "Older name of fencing-reaction"},
		{Name: "fencing-timeout", Type: "duration", Default: "60s", Description: "Timeout for a fence action, unless the device sets its own"},
		{Name: "stonith-timeout", Type: "duration", Default: "60s", ReplacedBy: "fencing-timeout", Description: "Older name of fencing-timeout"},
		{Name: "have-watchdog", Type: "boolean", Default: "false", Generated: true,
			Description: "Whether a watchdog and sbd are in use; detected automatically by the cluster"},
		{Name: "fencing-watchdog-timeout", Type: "timeout", Default: "0",
			Description: "How long to wait after losing a node before assuming that its watchdog has reset it. 0 means that a " +
				"watchdog alone does not count as fencing."},
		{Name: "stonith-watchdog-timeout", Type: "timeout", Default: "0", ReplacedBy: "fencing-watchdog-timeout",
			Description: "Older name of fencing-watchdog-timeout"},
		{Name: "fencing-max-attempts", Type: "score", Default: "10",
			Description: "How many times fencing a node may fail before the cluster stops retrying immediately"},
		{Name: "stonith-max-attempts", Type: "score", Default: "10", ReplacedBy: "fencing-max-attempts", Description: "Older name of fencing-max-attempts"},
		{Name: "concurrent-fencing", Type: "boolean", Default: "true", Deprecated: true, Description: "Whether several nodes may be fenced at the same time"},
		{Name: "startup-fencing", Type: "boolean", Default: "true", Advanced: true,
			Description: "Whether nodes that have not been seen since the cluster started are fenced. If false, data on shared " +
				"storage is at risk."},
		{Name: "priority-fencing-delay", Type: "duration", Default: "0",
			Description: "How long to wait before fencing the partition whose resources have the higher priority, so that it " +
				"wins if both partitions try to fence each other"},
		{Name: "node-pending-timeout", Type: "duration", Default: "0",
			Description: "How long a node may stay pending (a cluster member that has not joined the controller group) before it " +
				"is fenced; 0 means no limit"},
	}
}

func schedulingProperties() []Property {
	return []Property{
		{Name: "cluster-delay", Type: "duration", Default: "60s",
			Description: "The maximum network delay between nodes. An action is considered failed if its node has not responded " +
				"within the action's timeout plus this time."},
		{Name: "load-threshold", Type: "percentage", Default: "80%", Description: "The system load above which a node runs fewer actions concurrently"},
		{Name: "node-action-limit", Type: "integer", Default: "0",
			Description: "How many actions may run on one node at a time; 0 means twice the number of its CPU cores"},
		{Name: "batch-limit", Type: "integer", Default: "0",
			Description: "How many actions may run in the whole cluster at a time; 0 means that the limit depends on the load of the nodes"},
		{Name: "migration-limit", Type: "integer", Default: "-1", Description: "How many live migrations may run on one node at a time; -1 means no limit"},
		{Name: "cluster-ipc-limit", Type: "nonnegative_integer", Deprecated: true, Description: "Has no effect"},
		{Name: "stop-all-resources", Type: "boolean", Default: "false", Description: "Whether the cluster stops all resources"},
		{Name: "stop-removed-resources", Type: "boolean", Default: "true", Deprecated: true,
			Description: "Whether resources that were removed from the configuration are stopped"},
		{Name: "stop-orphan-resources", Type: "boolean", Default: "true", ReplacedBy: "stop-removed-resources", Description: "Older name of stop-removed-resources"},
		{Name: "cancel-removed-actions", Type: "boolean", Default: "true", Deprecated: true,
			Description: "Whether recurring actions that were removed from the configuration are cancelled"},
		{Name: "stop-orphan-actions", Type: "boolean", Default: "true", ReplacedBy: "cancel-removed-actions", Description: "Older name of cancel-removed-actions"},
		{Name: "pe-error-series-max", Type: "integer", Default: "-1", Description: "How many scheduler inputs with errors are saved; -1 saves all, 0 saves none"},
		{Name: "pe-warn-series-max", Type: "integer", Default: "5000", Description: "How many scheduler inputs with warnings are saved; -1 saves all, 0 saves none"},
		{Name: "pe-input-series-max", Type: "integer", Default: "4000",
			Description: "How many scheduler inputs without errors or warnings are saved; -1 saves all, 0 saves none"},
		{Name: "node-health-strategy", Type: "select", Default: "none",
			Values:      []string{"none", "migrate-on-red", "only-green", "progressive", "custom"},
			Description: "How node attributes whose names start with #health affect resource placement"},
		{Name: "node-health-base", Type: "score", Default: "0", Description: "The base health score of every node if node-health-strategy is progressive"},
		{Name: "node-health-green", Type: "score", Default: "0",
			Description: "The score of a health attribute with the value green if node-health-strategy is custom or progressive"},
		{Name: "node-health-yellow", Type: "score", Default: "0",
			Description: "The score of a health attribute with the value yellow if node-health-strategy is custom or progressive"},
		{Name: "node-health-red", Type: "score", Default: "-INFINITY", Description: "The score of a health attribute with the value red"},
		{Name: "placement-strategy", Type: "select", Default: "default",
			Values:      []string{"default", "utilization", "minimal", "balanced"},
			Description: "How node capacity and resource utilization affect resource placement"},
	}
}
