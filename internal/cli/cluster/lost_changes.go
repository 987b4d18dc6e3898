package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cluster/lostchanges"
)

// newLostChanges returns the command group "pcs cluster lost-changes". It manages the changes that were discarded when
// another partition's CIB replaced this node's. pcs has no such command, because Pacemaker does not keep them.
func newLostChanges() *subcommand.Command {
	return subcommand.Group(command.Descriptor{
		Name:     "cluster lost-changes",
		Summary:  "Manage this node's CIB changes that were discarded after a network partition.",
		NotInPcs: true,
	},
		newClusterLostChangesList(), newClusterLostChangesShow(), newClusterLostChangesClear(),
	)
}

func newClusterLostChangesList() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster lost-changes [list]",
		Summary:    "List the discarded changes. Each overwrite of this node's CIB creates one entry.",
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
		Default:    true,
	}, subcommand.WithoutArgs(subcommand.With(lostChanges, lostList)))
}

func newClusterLostChangesShow() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster lost-changes show",
		Usage:      "[<name>]...",
		Summary:    "Print the named entries, or all entries, as patches.",
		Details:    "If the patches are incomplete, the whole discarded CIB is printed instead.",
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.With(lostChanges, lostShow))
}

func newClusterLostChangesClear() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster lost-changes clear",
		Usage:      "[<name>]...",
		Summary:    "Permanently delete the named entries, or all entries.",
		Examples:   []string{""},
		Permission: auth.Super,
		Exempt:     command.LocalFiles,
	}, subcommand.With(lostChanges, lostClear))
}

// lostChanges loads the entries named on the command line, or all entries if none is named.
func lostChanges(c *console.Call) ([]lostchanges.Changes, error) { return loadLostChanges(c, c.Args) }

// loadLostChanges loads the named entries, or all entries if names is empty.
func loadLostChanges(c *console.Call, names []string) ([]lostchanges.Changes, error) {
	if len(names) == 0 {
		var err error
		if names, err = lostchanges.Names(c.Root); err != nil {
			return nil, console.Fail("unable to read lost changes: %v", err)
		}
	}
	var out []lostchanges.Changes
	for _, name := range names {
		changes, err := lostchanges.Load(c.Root, name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, console.Fail("there are no lost changes '%s' on this node", name)
		}
		if err != nil {
			return nil, console.Fail("unable to read lost changes: %v", err)
		}
		out = append(out, changes)
	}
	return out, nil
}

func lostList(_ context.Context, c *console.Call, list []lostchanges.Changes) error {
	if len(list) == 0 {
		fmt.Fprintln(c.Stderr, "No lost changes on this node")
	}
	for _, l := range list {
		fmt.Fprintf(c.Stdout, "%s: version %s was replaced by %s at %s, requests: %d\n",
			l.Name, l.Version, l.Winner, l.At.Local().Format(time.ANSIC), l.Requests)
		if l.CIBFile != "" {
			fmt.Fprintf(c.Stdout, "  The whole CIB is saved in %s\n", l.CIBFile)
		}
	}
	return nil
}

func lostShow(_ context.Context, c *console.Call, list []lostchanges.Changes) error {
	for _, l := range list {
		if l.Incomplete {
			whole, err := os.ReadFile(l.CIBFile)
			if err != nil {
				return console.Fail("unable to read the CIB of lost changes '%s': %v", l.Name, err)
			}
			fmt.Fprintf(c.Stdout, "%s", whole)
			continue
		}
		for _, p := range l.Patches {
			c.Print(string(cib.Print(p)))
		}
	}
	return nil
}

var _ = subcommand.FrontEnd(lostApply)

func lostApply(ctx context.Context, c *console.Call, r configcmd.ApplyLostChanges) error {
	list, err := loadLostChanges(c, r.Names)
	if err != nil {
		return err
	}
	if len(list) == 0 {
		return console.Fail("there are no lost changes on this node")
	}
	for _, l := range list {
		if l.Incomplete {
			return console.Fail("lost changes '%s' were saved as a complete CIB instead of patches, so they cannot be merged. To replace the current "+
				"configuration with it, run 'pcs cluster cib-push %s --config', then 'pcs cluster lost-changes clear %s'",
				l.Name, l.CIBFile, l.Name)
		}
	}
	r.Entries = list
	if err := c.Execute(ctx, r); err != nil {
		return err
	}
	if c.Plan != nil {
		return nil
	}
	fmt.Fprintln(c.Stderr, "CIB updated")
	return lostClear(ctx, c, list)
}

func lostClear(_ context.Context, c *console.Call, list []lostchanges.Changes) error {
	for _, l := range list {
		if err := lostchanges.Remove(c.Root, l.Name); err != nil {
			return console.Fail("unable to clear lost changes '%s': %v", l.Name, err)
		}
		fmt.Fprintf(c.Stderr, "Lost changes '%s' cleared\n", l.Name)
	}
	return nil
}
