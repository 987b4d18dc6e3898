package command

import (
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
)

// The requests in this file have no Run or Query method, because their implementations prompt or format text for a
// terminal. The function that runs each of them is in the CLI, and the worker calls that function.

// ShowStatus returns the text of "pcs status".
type ShowStatus struct{ Full, HideInactive bool }

var _ = declare(plain, func(r *ShowStatus) Descriptor {
	return Descriptor{API: []API{
		endpoint("status.full_cluster_status_plaintext", auth.Read,
			param.Bool("hide_inactive_resources", &r.HideInactive).Optional(),
			param.Bool("verbose", &r.Full).Optional()).onlyInV1(),
	}}
})

// Undo reverts a change in the history.
type Undo struct {
	Change    string // if empty, the last change that a user made
	Confirmed bool   // do not prompt
}

var _ = declare(reversible, func(r *Undo) Descriptor {
	return Descriptor{
		Name:   "undo",
		Syntax: Syntax{optionalArg(&r.Change), flag(opt.Yes, &r.Confirmed)},
		API: []API{endpoint("history.undo", auth.Write,
			param.Text("change", &r.Change).Optional(), set(&r.Confirmed, true)).needsWholeCIB()},
	}
})

// CheckDaemons returns a map from each node to the state of its daemon, as "pcs status pcsd" shows it.
type CheckDaemons struct{ Nodes []string }

var _ = declare(plain, func(*CheckDaemons) Descriptor {
	return Descriptor{}
})
