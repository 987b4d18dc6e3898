package cluster

import "gpcs/internal/admin/command/opt"

// Options that several commands share.
var (
	configScope  = opt.Config.WithHelp("Same as scope=configuration: omit the status section.")
	forceAsYes   = opt.Force.WithHelp("Deprecated. Use --yes.")
	waitForStart = opt.Wait.WithHelp("Wait until the nodes have started. The default timeout is 15 minutes.")
)
