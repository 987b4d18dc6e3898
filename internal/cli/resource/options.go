package resource

import "gpcs/internal/admin/command/opt"

// Options that several commands share.
var (
	briefEffects = opt.Brief.WithHelp("List only the affected resources, without the full simulation.")
	simulateOnly = opt.Simulate.WithHelp("Show the effects without changing anything.")
)
