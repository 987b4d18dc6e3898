package constraint

import "gpcs/internal/admin/command/opt"

// Options that several commands share.
var (
	showOptions = opt.List{
		opt.All.WithHelp("Show expired constraints too."),
		opt.Full.WithHelp("Show the IDs of constraints and rules."),
		opt.File, opt.OutputFormat,
	}
	createOptions       = opt.List{opt.ForceConstraint, opt.File, opt.IfNotExists}
	showOrCreateOptions = append(opt.List{opt.ForceConstraint, opt.IfNotExists}, showOptions...)
)
