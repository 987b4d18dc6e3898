package resource

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/crmsimulate"
)

var _ = subcommand.FrontEnd(disable)

func disable(ctx context.Context, c *console.Call, r resourcecmd.DisableResources) error {
	if !c.Has("--brief") {
		r.Simulate = Simulator(c)
	}
	return c.Execute(ctx, r)
}

var _ = subcommand.FrontEnd(simulateDisable)

func simulateDisable(ctx context.Context, c *console.Call, r resourcecmd.SimulateDisable) error {
	if err := resourcecmd.CheckKind(ctx, c, r.Disable.IDs, false, "disable"); err != nil {
		return err
	}
	doc, others, err := r.Disable.SideEffects(ctx, c)
	if err != nil {
		return err
	}
	if c.Has("--brief") {
		c.PrintLines(others)
		return nil
	}
	text, err := Simulator(c)(doc)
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
