package constraint

import "gpcs/internal/cli/opt"

// Options that several commands share.
var (
	showOptions = opt.List{
		opt.All.WithHelp("Show expired constraints too."),
		opt.Full.WithHelp("Show the IDs of constraints and rules."),
		opt.File, opt.OutputFormat,
	}
	forceCreate         = opt.Force.WithHelp("Allow duplicate constraints, unknown options, and resources inside a clone or bundle.")
	createOptions       = opt.List{forceCreate, opt.File, opt.IfNotExists}
	showOrCreateOptions = append(opt.List{forceCreate, opt.IfNotExists}, showOptions...)
)
