package resource

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/crmsimulate"
)

func newDisable() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use: "disable <resource id | tag id>... [--safe [--brief] [--no-strict]] [--simulate [--brief]] " +
			"[--for <duration>] [--wait[=n]]",
		Summary: "Stop resources and keep them stopped.",
		Options: opt.List{
			opt.NoStrict.WithHelp("Like --safe, but allow other resources to move."),
			opt.Safe.WithHelp("Fail without a change if any other resource would be affected."),
			opt.File, opt.For, briefEffects, simulateOnly, opt.Wait,
		},
		Examples:   []string{"web --wait=60", "db --safe", "web --for 30min"},
		Permission: subcommand.Write,
		Plan:       subcommand.PlanCIB,
		Run:        disable,
	})
}

func disable(ctx context.Context, c *console.Call) error {
	if len(c.Args) > 0 && c.Has("-f") {
		if c.Has("--simulate") {
			return console.Fail("Only one of '--simulate', '-f' can be used")
		}
		for _, option := range []string{"--safe", "--no-strict", "--brief"} {
			if c.Has(option) {
				return console.Fail("'%s' cannot be used with '-f'", option)
			}
		}
	}
	return stop(ctx, c, c.Has("--safe") || c.Has("--no-strict"))
}

// stop disables resources, or only shows the effect if --simulate is given.
func stop(ctx context.Context, c *console.Call, safe bool) error {
	duration, err := c.Input().ForOption()
	if err != nil {
		return err
	}
	r := command.DisableResources{IDs: c.Args, Safe: safe, AllowMoves: c.Has("--no-strict"), For: duration}
	if !c.Has("--brief") {
		r.Simulate = Simulator(c)
	}
	if len(c.Args) > 0 && c.Has("--simulate") {
		return simulateDisable(ctx, c, r)
	}
	if err := command.CheckStateArgs(ctx, c.Input(), false, "disable"); err != nil {
		return err
	}
	if r.Wait, err = c.Input().ResourceWaitOption(); err != nil {
		return err
	}
	return c.Execute(ctx, r)
}

func simulateDisable(ctx context.Context, c *console.Call, r command.DisableResources) error {
	if err := command.CheckKind(ctx, c, r.IDs, false, "disable"); err != nil {
		return err
	}
	doc, others, err := r.SideEffects(ctx, c)
	if err != nil {
		return err
	}
	if r.Simulate == nil {
		c.PrintLines(others)
		return nil
	}
	text, err := r.Simulate(doc)
	if err != nil {
		return console.Fail("unable to simulate changes in CIB: %v", err)
	}
	fmt.Fprint(c.Stdout, text)
	return nil
}

// Simulator returns a function that returns the output of "crm_simulate --simulate" for a CIB.
func Simulator(c *console.Call) func(*cib.Document) (string, error) {
	return func(doc *cib.Document) (string, error) {
		s := crmsimulate.NewSimulation(c, doc, "simulate")
		err := s.Run()
		return s.Text.String(), err
	}
}
