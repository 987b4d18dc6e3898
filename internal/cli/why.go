package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/fix"
	"gpcs/internal/admin/pacemaker"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/nodestate"
	"gpcs/internal/status/service"
)

func newWhy() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "why",
		Usage:   "[<resource id> | <node>] [--output-format text|json]",
		Summary: "Explain why a resource is stopped or runs where it does, or explain the state of a node.",
		Details: "The explanation covers failures, constraints and nodes that cannot run the resource. It " +
			"also suggests commands that would change this state. Without an argument, the command says what is wrong now, and " +
			"explains the last incident.",
		Syntax:     command.Options(opt.File, opt.TextOrJSON),
		Examples:   []string{"", "db", "node1"},
		Permission: auth.Read,
		Prose:      true,
		Plan:       command.PlanCIB,
		NotInPcs:   true,
	}, func(ctx context.Context, c *console.Call) error {
		if len(c.Args) == 0 {
			return whyCluster(ctx, c)
		}
		return subcommand.Exactly(1, whyResource)(ctx, c)
	})
}

// whyInput holds what an explanation is based on.
type whyInput struct {
	format string
	doc    *cib.Document
	// state is this node's state. It is zero for a file, and if stateError is set.
	state      api.State
	stateError error
	// isLive is true if doc comes from gpcsd, and isPacemaker if it comes from a running Pacemaker.
	isLive, isPacemaker bool
}

func readWhyInput(ctx context.Context, c *console.Call) (in whyInput, err error) {
	isFile := c.Has("-f") || c.Plan != nil
	if in.isPacemaker = !isFile && c.BesidePacemaker(); in.isPacemaker {
		var cluster pacemaker.Cluster
		cluster, err = c.ReadPacemaker(ctx)
		in.doc, in.state = cluster.CIB, cluster.State
	} else {
		in.doc, err = c.ReadCIB(ctx)
	}
	if err != nil {
		return in, err
	}
	if in.format, err = c.OutputFormat(); err != nil {
		return in, err
	}
	c.WarnIfNoStatus(in.doc)
	if in.isLive = !isFile && !in.isPacemaker; in.isLive {
		in.state, in.stateError = c.LocalState(ctx)
	}
	in.doc, err = c.ForAnalysis(in.state, in.doc)
	return in, err
}

func whyResource(ctx context.Context, c *console.Call) error {
	in, err := readWhyInput(ctx, c) // without the node's state, the CIB alone explains the resource
	if err != nil {
		return err
	}
	doc, votes, warnings := in.doc, nodestate.ExplainVotes(in.state), slices.Concat(in.state.Warnings, in.state.Notices)
	chain, err := decisions.Why(doc, decisions.Context{Votes: votes, Apply: fix.ApplyStep}, c.Args[0], c.Clock())
	if errors.Is(err, decisions.ErrNoResource) {
		return console.Fail("resource or group '%s' does not exist. Run 'pcs resource' to list the resources", c.Args[0])
	}
	if err != nil {
		return console.Fail("cannot compute the cluster state: %v", err)
	}
	for _, text := range warnings { // the daemons know conditions that are not in the CIB, such as a drain
		if strings.Contains(text, "'"+chain.Resource+"'") {
			chain.Details = append(chain.Details, "note: "+text)
		}
	}
	chain.Details = append(chain.Details, clientTestNotes(in, chain.Resource, c.Clock())...)
	answer := api.Why{Lines: chain.Lines(), Chain: chain.Wire()}
	if in.isLive {
		answer.Since = history.Since(ctx, c, doc, c.Args[0])
	}
	if in.format == "json" {
		return history.PrintJSON(c, answer)
	}
	c.PrintLines(slices.Concat(answer.Lines, answer.Since))
	return nil
}

// clientTestNotes describes the service of a resource if it runs, but fails its client test.
func clientTestNotes(in whyInput, id string, now time.Time) (notes []string) {
	if len(in.state.ClientTests)+len(in.state.Outages) == 0 {
		return nil
	}
	services, _ := service.Current(nodestate.Services(in.state, in.doc, now)) // the explanation has read the same CIB
	for _, s := range services {
		if s.Test != nil && s.Test.Error != "" && s.Nodes != nil && (s.Name == id || slices.Contains(s.Resources, id)) {
			notes = append(notes, "note: "+s.Name+" "+s.State.Phrase()+": "+s.Reason)
		}
	}
	return notes
}
