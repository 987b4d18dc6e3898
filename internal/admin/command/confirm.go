package command

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/strict"
	"gpcs/internal/cib/unconfirmed"
)

// ConfirmChange confirms a pending change, which cancels its automatic rollback.
type ConfirmChange struct {
	// Change is the history ID of the change that the user has checked, such as "c42". If it is empty, the command
	// confirms whichever change is waiting.
	Change string
}

// ApplyWithRollback runs the command that forms the arguments of "pcs apply". The cluster rolls its change back unless
// it is confirmed within Timeout.
type ApplyWithRollback struct{ Timeout time.Duration }

var _ = Declare(Plain, func(r *ConfirmChange) Descriptor {
	return Descriptor{
		Name:    "apply",
		Usage:   "--confirm-within <time> -- <command that changes the configuration> | --confirm",
		Summary: "Make a change that is rolled back unless you confirm it in time.",
		Details: "The cluster rolls the change back even if this node becomes unreachable. " +
			"The command must modify only the CIB.",
		Examples:   []string{"--confirm-within 5min -- node standby node1", "--confirm"},
		Permission: auth.Write, NotInPcs: true, WrapsCommand: true,
		Exempt: Exemptions{Plan: "it runs or confirms another command; plan that command instead"},
		Syntax: Syntax{Irregular(0, parseApply, nil),
			Accepts(opt.ConfirmWithin.WithHelp("Roll the change back after this time, from 5s to 168h.")),
			PrintedFlag(opt.Confirm.WithHelp("Keep the change that is waiting for confirmation.")),
			Accepts(opt.Reason)},
		API: []API{NewAPI("history.confirm", auth.Write, param.Text("change", &r.Change).Optional())},
	}
})

// parseApply accepts "--confirm" on its own. "--confirm-within" with a command results in an ApplyWithRollback.
func parseApply(_ context.Context, in *Input) error {
	hasTimeout, hasCommand := in.Has("--confirm-within"), len(in.Args) > 0
	switch {
	case in.Offline():
		return errRollbackInFile
	case in.Has("--confirm") && !hasTimeout && !hasCommand:
		return nil
	case in.Has("--confirm") || !hasTimeout || !hasCommand:
		return grammar.ErrUsage
	}
	timeout, err := in.ConfirmTimeout()
	if err != nil {
		return err
	}
	return in.ResultIn(ApplyWithRollback{Timeout: timeout})
}

var errRollbackInFile = grammar.Fail("-f cannot be used, because only a live cluster can roll a change back")

var confirmTimeouts = strict.Duration{Min: MinConfirmTimeout, Max: MaxConfirmTimeout, WholeSeconds: true, Example: "5min"}

// ConfirmTimeout returns the value of --confirm-within.
func (in *Input) ConfirmTimeout() (time.Duration, error) {
	if in.Offline() {
		return 0, errRollbackInFile
	}
	return in.Duration("--confirm-within", confirmTimeouts)
}

// Run implements Change.
func (r ConfirmChange) Run(ctx context.Context, env Env) error {
	if env.DryRun() {
		doc, err := env.ReadCIB(ctx)
		if err == nil {
			_, err = AwaitingConfirmation(doc, r.Change)
		}
		return err
	}
	u, err := env.ConfirmChange(ctx, r.Change)
	if err == nil {
		env.Report(report.NewInfo("CHANGE_CONFIRMED", u.String()+" is confirmed"))
	}
	return err
}

// AwaitingConfirmation returns the record of the changes that await confirmation. It fails if there is none, or if id
// is not empty and the record does not list it.
func AwaitingConfirmation(doc *cib.Document, id string) (*unconfirmed.Record, error) {
	u := unconfirmed.Read(doc)
	if u == nil || id != "" && !slices.Contains(u.Changes, id) {
		return nil, Errorf("NOTHING_TO_CONFIRM", nil, "%s awaiting confirmation. %s was confirmed or rolled back; see 'pcs history'",
			Choose(id == "", "no change is", "change '"+id+"' is not"), Choose(id == "", "Any earlier change", "If it was pending, it"))
	}
	return u, nil
}
