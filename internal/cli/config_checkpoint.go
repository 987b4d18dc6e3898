package cli

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/auth"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/linediff"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newConfigCheckpoint() *subcommand.Command {
	list := subcommand.New(command.Descriptor{
		Name:       "config checkpoint list",
		Summary:    "List the checkpoints on this node.",
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
		Hidden:     true,
		Default:    true,
	}, subcommand.WithoutArgs(checkpointList))
	return subcommand.Group(command.Descriptor{
		Name:     "config checkpoint",
		Summary:  "List, compare and restore checkpoints, which are earlier versions of the CIB.",
		Examples: []string{""},
	},
		list,
		newConfigCheckpointView(), newConfigCheckpointDiff(),
	)
}

func newConfigCheckpointView() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "config checkpoint view",
		Usage:      "<checkpoint_number>",
		Summary:    "Show the configuration in a checkpoint.",
		Examples:   []string{"12"},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.Exactly(1, checkpointView))
}

func newConfigCheckpointDiff() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "config checkpoint diff",
		Usage:      "<checkpoint_number> <checkpoint_number>",
		Summary:    "Show the differences between two checkpoints.",
		Details:    "Use 'live' for the current configuration.",
		Syntax:     command.Options(opt.File),
		Examples:   []string{"12 live"},
		Permission: auth.Super,
		ReadOnly:   true,
		Plan:       command.PlanCIB,
	}, subcommand.Exactly(2, checkpointDiff))
}

var checkpointName = lazyregexp.Of(`^cib-([0-9]+)\.raw$`)

func checkpointList(_ context.Context, c *console.Call) error {
	entries, err := os.ReadDir(c.Root.CIBDir())
	if err != nil {
		return console.Fail("unable to list checkpoints: %s: '%s'", console.PathReason(err), c.Root.CIBDir())
	}
	type checkpoint struct {
		number string
		at     time.Time
	}
	var found []checkpoint
	for _, e := range entries {
		m := checkpointName().FindStringSubmatch(e.Name())
		info, err := e.Info()
		if m != nil && err == nil && info.Mode().IsRegular() {
			found = append(found, checkpoint{m[1], info.ModTime()})
		}
	}
	if len(found) == 0 {
		fmt.Fprintln(c.Stderr, "No checkpoints available")
		return nil
	}
	slices.SortFunc(found, func(a, b checkpoint) int { return a.at.Compare(b.at) })
	for _, f := range found {
		fmt.Fprintf(c.Stdout, "checkpoint %s: date %s\n", f.number, f.at.Round(time.Second).Format(time.DateTime))
	}
	return nil
}

// checkpoint reads the archived CIB with the given number.
func checkpoint(c *console.Call, number string) (*cib.Document, error) {
	if !checkpointName().MatchString("cib-" + number + ".raw") {
		return nil, os.ErrNotExist
	}
	data, err := os.ReadFile(filepath.Join(c.Root.CIBDir(), "cib-"+number+".raw"))
	if err != nil {
		return nil, err
	}
	return cib.Parse(data)
}

func cibLines(c *console.Call, doc *cib.Document) []string {
	return listing.ConfigLines(doc, false, c.Clock())
}

func checkpointView(_ context.Context, c *console.Call) error {
	doc, err := checkpoint(c, c.Args[0])
	if err != nil {
		return console.Fail("unable to read the checkpoint")
	}
	c.PrintLines(cibLines(c, doc))
	return nil
}

func checkpointDiff(ctx context.Context, c *console.Call) error {
	if c.Args[0] == c.Args[1] {
		return console.Fail("cannot diff a checkpoint against itself")
	}
	var texts [2][]string
	var names [2]string
	var errs []string
	for i, which := range c.Args {
		var doc *cib.Document
		var err error
		if names[i] = "checkpoint " + which; which == "live" {
			names[i] = "live configuration"
			if doc, err = c.ReadCIB(ctx); err != nil {
				return err
			}
		} else if doc, err = checkpoint(c, which); err != nil {
			errs = append(errs, "unable to read checkpoint '"+which+"'")
			continue
		}
		texts[i] = cibLines(c, doc)
	}
	if len(errs) > 0 {
		return console.Fail("%s", strings.Join(errs, "\n"))
	}
	fmt.Fprintf(c.Stdout, "Differences between %s (-) and %s (+):\n", names[0], names[1])
	c.PrintLines(linediff.Compare(texts[0], texts[1]))
	return nil
}

var _ = subcommand.FrontEnd(checkpointRestore)

func checkpointRestore(ctx context.Context, c *console.Call, r configcmd.RestoreCheckpoint) (err error) {
	if r.Checkpoint, err = checkpoint(c, r.Number); err != nil {
		return console.Fail("unable to read the checkpoint: %s", console.PathReason(err))
	}
	return c.Execute(ctx, r)
}
