package resource

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin"
	"gpcs/internal/cli/opt"
	"gpcs/internal/cli/verb"
	"gpcs/internal/console"
	"gpcs/internal/engine/sched"
	"gpcs/internal/helper/program"
	"gpcs/internal/report"
)

func newDisable() *verb.Command {
	return verb.New(verb.Spec{
		Use: "disable <resource id | tag id>... [--safe [--brief] [--no-strict]] [--simulate [--brief]] " +
			"[--wait[=n]]",
		Summary: "Stop resources and keep them stopped.",
		Options: opt.List{
			opt.NoStrict.WithHelp("Like --safe, but allow other resources to move."),
			opt.Safe.WithHelp("Fail without a change if any other resource would be affected."),
			opt.File, briefEffects, simulateOnly, opt.Wait,
		},
		Examples:   []string{"web --wait=60", "db --safe"},
		Permission: verb.Write,
		Plan:       verb.PlanCIB,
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

// stop stops resources. If safe is set it asks the scheduler first what
// would come of it, and does nothing if that touches others.
func stop(ctx context.Context, c *console.Call, safe bool) error {
	if len(c.Args) > 0 && (safe || c.Has("--simulate")) {
		plan, err := simulateDisable(ctx, c)
		if err != nil {
			return err
		}
		others := plan.others(c.Has("--no-strict"))
		if c.Has("--simulate") {
			if c.Has("--brief") {
				c.PrintLines(others)
			} else {
				fmt.Fprint(c.Stdout, plan.text)
			}
			return nil
		}
		if len(others) > 0 {
			return refuseDisable(c, plan, others)
		}
	}
	return changeState(ctx, c, "disable", admin.DisableResources)
}

func refuseDisable(c *console.Call, plan sideEffects, others []string) error {
	if !c.Has("--brief") {
		c.Say(report.NewInfo("PACEMAKER_SIMULATION_RESULT", "\nSimulation result:\n"+strings.TrimRight(plan.text, "\n")))
	}
	this := "this"
	if len(others) > 1 {
		this = "these"
	}
	return c.Conclude(report.List{report.NewError("RESOURCE_DISABLE_AFFECTS_OTHER_RESOURCES", fmt.Sprintf(
		"Disabling specified %s would have an effect on %s %s: %s", console.PluralWord("resource", len(plan.disabled)), this,
		console.PluralWord("resource", len(others)), report.Quote(others)))})
}

// simulateDisable disables resources on paper and lets the scheduler say what the
// cluster would do.
func simulateDisable(ctx context.Context, c *console.Call) (sideEffects, error) {
	plan := sideEffects{own: map[string]bool{}, actions: map[string][]string{}}
	if err := refuseStonith(ctx, c, c.Args, "stonith disable"); err != nil {
		return plan, err
	}
	live, err := c.ReadCIB(ctx)
	if err != nil {
		return plan, err
	}
	doc := live.Copy()
	if reports := admin.DisableResources(doc, c.Args); reports.Failed() {
		return plan, c.Conclude(reports)
	}
	plan.disabled = admin.ExpandTags(doc, c.Args)
	for _, id := range admin.WithMembers(doc, plan.disabled) {
		plan.own[id] = true
	}
	s := program.NewSimulation(c, doc, "simulate")
	result, err := sched.Schedule(doc, sched.Options{Now: s.Now.Unix(), Sanitized: true})
	if err != nil {
		return plan, console.Fail("unable to simulate changes in CIB: %v", err)
	}
	plan.collect(result)
	if err := s.Run(); err != nil {
		return plan, console.Fail("unable to simulate changes in CIB: %v", err)
	}
	plan.text = s.Text.String()
	return plan, nil
}
