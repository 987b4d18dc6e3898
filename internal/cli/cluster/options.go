package cluster

import "gpcs/internal/cli/opt"

// Options that several commands share.
var (
	boothName      = opt.Name.WithHelp("Use this booth instance instead of 'booth'.")
	configScope    = opt.Config.WithHelp("Same as scope=configuration: omit the status section.")
	forceAddresses = opt.Force.WithHelp("Allow addresses that cannot be resolved.")
	forceAsYes     = opt.Force.WithHelp("Deprecated. Use --yes.")
	forceOptions   = opt.Force.WithHelp("Allow options that fail validation.")
	waitForStart   = opt.Wait.WithHelp("Wait until the nodes have started. The default timeout is 15 minutes.")
)
