package cli

import "gpcs/internal/cli/subcommand"

// helpSections divides the top-level commands by task. Each section starts with the commands that people use most.
var helpSections = []subcommand.Section{
	{Title: "Set up and operate a cluster", Commands: []string{"host", "cluster", "node", "stonith", "quorum", "qdevice", "property", "migrate"}},
	{Title: "Run services", Commands: []string{"resource", "application", "postgresql", "constraint", "tag", "alert"}},
	{Title: "Check the cluster and diagnose problems", Commands: []string{"status", "doctor", "why", "incident", "history", "blame", "at", "explain", "version"}},
	{Title: "Preview, revert and save changes", Commands: []string{"plan", "apply", "undo", "config", "cib"}},
	{Title: "Control access", Commands: []string{"acl", "pcsd", "client"}},
	{Title: "Connect several sites", Commands: []string{"booth", "dr"}},
}

// helpGuides says where to begin, and which command to use if several have a similar effect.
var helpGuides = []subcommand.Guide{
	{
		Title:    "Where to begin",
		ShownFor: []string{""},
		Items: []string{
			"To create a cluster, run 'pcs host auth', then 'pcs cluster setup', then 'pcs cluster protect' to set up fencing.",
			"To add a service, use 'pcs resource create'. For a PostgreSQL database, use 'pcs postgresql create'.",
			"To check a cluster, run 'pcs status' for its state, and 'pcs doctor' for its problems and their fixes.",
			"To move or stop a service, see 'pcs resource --help', which compares the commands.",
			"To preview a change, use 'pcs plan'. To revert one, use 'pcs undo'.",
		},
	},
	{
		Title: "Which command moves a resource",
		ShownFor: []string{"resource", "resource move", "resource switchover", "resource move-with-constraint", "resource ban",
			"resource relocate", "resource relocate run"},
		Items: []string{
			"To move a resource once, use 'pcs resource move'. This is the usual choice, and leaves no constraint behind.",
			"To move a database's primary, another promoted role or a group with a single outage, use 'pcs resource switchover'.",
			"To move a resource and keep it there until 'pcs resource clear', use 'pcs resource move-with-constraint'.",
			"To keep a resource off one node until 'pcs resource clear', use 'pcs resource ban'.",
			"To return resources to their preferred nodes after a failover, use 'pcs resource relocate run'.",
			"To move all resources off a node, use 'pcs node standby'.",
			"To set a permanent preference for a node, use 'pcs constraint location'.",
			"Colocated resources move too, and a database's primary follows its virtual IP. To see all moves first, use 'pcs plan'.",
		},
	},
	{
		Title:    "Which command changes the primary",
		ShownFor: []string{"postgresql", "postgresql promote"},
		Items: []string{
			"To move the primary to another node without losing a commit, use 'pcs resource switchover'. This is the usual choice.",
			"If the primary is lost for good and the cluster promotes no standby, use 'pcs postgresql promote'.",
		},
	},
	{
		Title:    "Which command to use for maintenance",
		ShownFor: []string{"resource", "resource disable", "resource safe-disable", "resource unmanage", "node", "node standby", "node maintenance"},
		Items: []string{
			"To stop a resource and those that depend on it, use 'pcs resource disable'.",
			"To stop a resource only if no other resource is affected, use 'pcs resource safe-disable'.",
			"To leave a resource running while you work on it by hand, use 'pcs resource unmanage'.",
			"To move all resources off a node before you work on it, use 'pcs node standby'.",
			"To leave a node's resources running without management or monitoring, use 'pcs node maintenance'.",
		},
	},
	{
		Title:    "Which command clears a failure",
		ShownFor: []string{"resource", "resource cleanup", "resource refresh", "resource clear"},
		Items: []string{
			"After you have fixed the cause of a failure, use 'pcs resource cleanup'.",
			"If a resource was started or stopped outside the cluster, use 'pcs resource refresh' to detect its state again.",
			"To remove the constraints of a ban or a move, use 'pcs resource clear'. It does not clear failures.",
		},
	},
	{
		Title:    "Which command explains a problem",
		ShownFor: []string{"doctor", "why", "incident", "history", "explain"},
		Items: []string{
			"To find mistakes in the nodes, the network and the configuration, use 'pcs doctor'.",
			"To learn why a resource or a node is in its current state, use 'pcs why'.",
			"To see a failure and the recovery from it, use 'pcs incident'. To list all events, use 'pcs history'.",
			"To analyze a report that was collected from a cluster, use 'pcs explain'.",
		},
	},
	{
		Title:    "Which command reverts a change",
		ShownFor: []string{"undo", "apply", "config", "config restore", "config checkpoint restore"},
		Items: []string{
			"To revert one command and keep later changes, use 'pcs undo'. This is the usual choice.",
			"To make a change that reverts itself unless you confirm it, use 'pcs apply'. To apply a YAML file, use 'pcs config apply' instead.",
			"To return the whole CIB configuration to an earlier version, use 'pcs config checkpoint restore'.",
			"To rebuild the nodes' configuration from the archive of 'pcs config backup', use 'pcs config restore'.",
		},
	},
}
