package configcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/cibpush"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/verify"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cluster/lostchanges"
	"gpcs/internal/history"
)

// The requests in this file change the CIB as a whole. Most hold parsed XML, so a Job cannot carry them.

// UpgradeCIB converts the CIB to the newest schema.
type UpgradeCIB struct{}

// Run implements Change.
func (UpgradeCIB) Run(ctx context.Context, env command.Env) error {
	err := env.EditCIB(ctx, func(doc *cib.Document) report.List {
		if upgrade.Obstacles(doc) != nil {
			return verify.CheckSchema(nil, doc, "unable to upgrade cluster:")
		}
		return upgrade.UpgradeSchema(doc)
	})
	if err == nil {
		env.Report(report.NewInfo("", "Cluster CIB has been upgraded to latest version"))
	}
	return err
}

var _ = command.Declare(command.Plain, func(*UpgradeCIB) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster cib-upgrade",
		Summary:    "Upgrade the CIB to the newest schema.",
		Examples:   []string{""},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Accepts(opt.File)},
	}
})

// PushCIB replaces the CIB or one of its sections, or applies the difference between two CIBs.
type PushCIB struct {
	// Section, if not nil, contains the section that Scope names, which replaces that section of the CIB.
	Section *cib.Element
	Scope   string
	// Otherwise, New replaces the CIB. If Original is not nil, only the differences between them are applied.
	New, Original *cib.Document
	Wait          command.Wait
	// Verified receives the errors in the resulting configuration. It is called again if the edit is repeated.
	Verified func(errors []string)
}

// Run implements Change.
func (r PushCIB) Run(ctx context.Context, env command.Env) error {
	return r.Wait.AfterEdit(ctx, env, nil, func(doc *cib.Document) (out report.List) {
		before := doc.Bytes()
		switch {
		case r.Section != nil:
			out = cibpush.Section(doc, r.Section, r.Scope)
		case r.Original != nil:
			_, out = cibpush.Diff(doc, r.Original, r.New)
		default:
			out = cibpush.Whole(doc, r.New, !env.Offline())
		}
		out = append(out, verify.CheckSchema(before, doc, "unable to push cib")...)
		r.Verified(verify.CIB(doc))
		return out
	})
}

// PushCIBFile names the files of "pcs cluster cib-push". The front end reads them and runs a PushCIB.
type PushCIBFile struct {
	File     string
	Original string // if not empty, only the differences from this file are applied
	Scope    string // the section to replace; empty for the whole CIB
}

var _ = command.Declare(command.Plain, func(r *PushCIBFile) command.Descriptor {
	return command.Descriptor{
		Name:    "cluster cib-push",
		Usage:   "<filename> [--wait[=<n>]] [diff-against=<filename_original> | scope=<scope> | --config]",
		Summary: "Replace the CIB with the contents of a file.",
		Details: "With diff-against, apply only the differences from the original file, and keep other changes " +
			"made since then.",
		Examples:   []string{"new.xml --config", "new.xml diff-against=original.xml"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Irregular(0, r.parse, r.print).AtMost(2), command.Accepts(opt.ConfigScope, opt.Wait, opt.File)},
	}
})

func (r *PushCIBFile) parse(_ context.Context, in *command.Input) (err error) {
	scopeArg := ""
	for _, arg := range in.Args {
		switch option, value, isOption := strings.Cut(arg, "="); {
		case !isOption:
			r.File = arg
		case option == "diff-against":
			r.Original = value
		case option == "scope":
			scopeArg = arg
		default:
			return grammar.ErrUsage
		}
	}
	switch r.Scope, err = in.Scope(scopeArg); {
	case err != nil:
		return err
	case r.Scope != "" && r.Original != "":
		return grammar.Fail("Cannot use both scope and diff-against")
	case r.File == "":
		return grammar.ErrUsage
	}
	return nil
}

func (r *PushCIBFile) print(l command.Line) command.Line {
	return l.Arg(r.File).Pair("diff-against", r.Original).Pair("scope", r.Scope)
}

// RestoreCheckpoint replaces the configuration with an earlier one. It keeps the status section.
type RestoreCheckpoint struct {
	Number     string        // the checkpoint that the front end reads
	Checkpoint *cib.Document `json:"-"`
}

var _ = command.Declare(command.Plain, func(r *RestoreCheckpoint) command.Descriptor {
	return command.Descriptor{
		Name:       "config checkpoint restore",
		Usage:      "<checkpoint_number>",
		Summary:    "Replace the current configuration with a checkpoint.",
		Examples:   []string{"12"},
		Permission: auth.Super, Plan: command.PlanCIB,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Arg(&r.Number), command.Accepts(opt.File)},
	}
})

// Run implements Change.
func (r RestoreCheckpoint) Run(ctx context.Context, env command.Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		current := doc.Copy()
		reports := cibpush.Section(doc, r.Checkpoint.Root(), "configuration")
		if reports.Failed() || env.Offline() {
			return reports
		}
		return append(reports, command.ReinstateOverrides(current, doc, r.Checkpoint, env.Clock())...)
	})
}

// ApplyLostChanges applies changes that were discarded after a network partition: all of them, or none.
type ApplyLostChanges struct {
	Names   []string              // the entries that the front end reads; empty for all entries
	Entries []lostchanges.Changes `json:"-"`
}

var _ = command.Declare(command.Plain, func(r *ApplyLostChanges) command.Descriptor {
	return command.Descriptor{
		Name:       "cluster lost-changes apply",
		Usage:      "[<name>]...",
		Summary:    "Apply the named entries, or all entries, to the running cluster.",
		Details:    "Either all changes are applied or none. The entries are deleted afterwards.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanEffects,
		Via:    []string{api.PathChange},
		Syntax: command.Syntax{command.Args(0, &r.Names)},
	}
})

// Run implements Change.
func (r ApplyLostChanges) Run(ctx context.Context, env command.Env) error {
	losers := make([]*cib.Document, len(r.Entries))
	for i, entry := range r.Entries {
		var err error
		if losers[i], err = entry.ReadCIB(); err != nil {
			return fmt.Errorf("unable to read lost changes: %w", err)
		}
	}
	apply := func(doc *cib.Document) report.List {
		next, current := doc, doc.Copy()
		for _, entry := range r.Entries {
			var err error
			if next, err = entry.Apply(next); err != nil {
				return report.List{report.Stop("LOST_CHANGES", fmt.Sprintf(
					"lost changes '%s' conflict with the current configuration, so nothing was changed: %v\n"+
						"Run 'pcs cluster lost-changes show %[1]s' to see them. Repeat the changes that you still need, "+
						"then clear the entry", entry.Name, err))}
			}
		}
		reports := cibpush.Section(doc, next.Root(), "configuration")
		for _, loser := range losers {
			reports = append(reports, command.ReinstateOverrides(current, doc, loser, env.Clock())...)
		}
		return reports
	}
	return command.StopBeforeDelete(ctx, env, command.DeletingEdit{Edit: apply, DeletesUnmanaged: true, Remedy: "The lost changes were not applied"})
}

// RevertChanges reverts recorded changes, which are listed from the newest to the oldest. It is the edit of Undo.
type RevertChanges struct {
	History *history.History
	Changes []RecordedChange
}

// RecordedChange is a change in the history, with the CIBs before and after it.
type RecordedChange struct {
	Record        *history.Record
	Before, After *cib.Document
}

// Apply reverts the changes in doc and does not store it.
func (r RevertChanges) Apply(doc *cib.Document, now time.Time) (warnings report.List, err error) {
	remaining, current := r.History, doc.Copy()
	for _, change := range r.Changes {
		if err := remaining.Reverse(doc, change.Before, change.After, change.Record); err != nil {
			return nil, err
		}
		remaining = remaining.Without(change.Record.ID)
	}
	return command.ReinstateOverrides(current, doc, r.Changes[len(r.Changes)-1].Before, now), nil
}

// Run implements Change.
func (r RevertChanges) Run(ctx context.Context, env command.Env) error {
	revert := func(doc *cib.Document) report.List {
		warnings, err := r.Apply(doc, env.Clock())
		if err != nil {
			return report.List{report.Stop("UNDO_NOT_POSSIBLE", err.Error())}
		}
		return warnings
	}
	return command.StopBeforeDelete(ctx, env, command.DeletingEdit{Edit: revert, DeletesUnmanaged: true,
		Remedy: "Fix the cause, then run 'pcs undo " + r.History.Name(r.Changes[0].Record.ID) + "'"})
}
