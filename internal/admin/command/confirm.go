package command

import (
	"context"
	"slices"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/unconfirmed"
)

// ConfirmChange confirms a pending change, which cancels its automatic rollback.
type ConfirmChange struct {
	// Change is the history ID of the change that the user has checked, such as "c42". If it is empty, the command
	// confirms whichever change is waiting.
	Change string
}

var _ = declare(plain, func(r *ConfirmChange) Descriptor {
	return Descriptor{
		Name:   "apply",
		Syntax: Syntax{flag(opt.Confirm, new(true))},
		API:    []API{endpoint("history.confirm", auth.Write, param.Text("change", &r.Change).Optional())},
	}
})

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
			choose(id == "", "no change is", "change '"+id+"' is not"), choose(id == "", "Any earlier change", "If it was pending, it"))
	}
	return u, nil
}
