package cluster

import (
	"context"
	"fmt"
	"strings"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/command/boothcmd"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

// checkBoothUnused returns an error report for each remaining use of a booth instance: a cluster resource, or a systemd
// unit that is running or enabled. doc is nil on a host that is not in a cluster.
func checkBoothUnused(ctx context.Context, c *console.Call, b boothFiles, doc *cib.Document) report.List {
	var out report.List
	used := func(how string) {
		out = append(out, report.NewError("BOOTH_CONFIG_IS_USED", fmt.Sprintf("booth instance '%s' is used %s", b.instance, how)))
	}
	if doc != nil {
		if ids := booth.Resources(doc, b.confOnNode); len(ids) > 0 {
			used("in cluster resource '" + ids[0] + "'")
		}
	}
	unit := "booth@" + b.instance
	if c.UnitIs(ctx, "is-active", unit) {
		used("- it is running by systemd")
	}
	if c.UnitIs(ctx, "is-enabled", unit) {
		used("- it is enabled in systemd")
	}
	return out
}

var _ = subcommand.FrontEnd(boothCreate)

func boothCreate(ctx context.Context, c *console.Call, r boothcmd.CreateBoothSite) error {
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	if len(booth.Resources(doc, b.confOnNode)) > 0 {
		return c.Conclude(report.List{report.NewError("BOOTH_ALREADY_IN_CIB",
			fmt.Sprintf("booth instance '%s' is already created as cluster resource", b.instance))})
	}
	config, err := boothcmd.ReadBooth(c, b.conf)
	if err != nil {
		return err
	}
	c.Advise(config.TimingWarnings()...)
	r.Site.Instance, r.Site.Config = b.instance, b.confOnNode
	return c.Execute(ctx, r)
}

func boothDelete(ctx context.Context, c *console.Call) error {
	doc, ids, err := boothResources(ctx, c)
	if err != nil {
		return err
	}
	ids = booth.WithAddresses(doc, ids)
	if err := grammar.UniqueArgs(ids); err != nil {
		return err
	}
	return c.Execute(ctx, resourcecmd.DeleteResources{IDs: ids, NoStop: c.Has("--no-stop"), Force: c.Has("--force")})
}

// boothResources returns the CIB and the IDs of the resources that run the selected booth instance. It fails if there
// are none, or if there are several and --force is not given.
func boothResources(ctx context.Context, c *console.Call) (*cib.Document, []string, error) {
	b, err := selectBooth(c)
	if err != nil {
		return nil, nil, err
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return nil, nil, err
	}
	var out report.List
	ids := booth.Resources(doc, b.confOnNode)
	switch {
	case len(ids) == 0:
		if c.Has("-f") {
			out = append(out, report.NewWarning("STOPPING_RESOURCES_BEFORE_DELETING_SKIPPED",
				"Resources are not going to be stopped before deletion because the command does not run on a live cluster"))
		}
		out = append(out, report.NewError("BOOTH_NOT_EXISTS_IN_CIB", fmt.Sprintf("booth instance '%s' not found in cib", b.instance)))
	case len(ids) > 1:
		out = append(out, report.NewOverridable("BOOTH_MULTIPLE_TIMES_IN_CIB",
			fmt.Sprintf("found more than one booth instance '%s' in cib", b.instance), report.Force, c.Has("--force")))
	}
	return doc, ids, c.Conclude(out)
}

func boothRestart(ctx context.Context, c *console.Call) error {
	_, ids, err := boothResources(ctx, c)
	if err != nil {
		return err
	}
	timeout, err := c.WaitSeconds()
	if err != nil {
		return err
	}
	for _, id := range ids {
		if err := c.Execute(ctx, resourcecmd.RestartResource{ID: id, Timeout: max(timeout, 0)}); err != nil {
			return err
		}
	}
	return nil
}

func boothService(ctx context.Context, c *console.Call, action string) error {
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	unit := "booth@" + b.instance
	return c.ManageUnit(ctx, action, unit, unit)
}

// BoothStatus implements "pcs booth status".
func BoothStatus(ctx context.Context, c *console.Call) error {
	b, err := selectBooth(c)
	if err != nil {
		return err
	}
	var instanceArgs []string
	if c.Has("--name") {
		instanceArgs = []string{"-c", b.instance}
	}
	var text strings.Builder
	for _, part := range []struct{ title, command, what string }{
		{"TICKETS:", "list", "booth tickets"}, {"PEERS:", "peers", "booth peers"}, {"DAEMON STATUS:", "status", "booth daemon"}} {
		out, errs, code, err := c.RunProgram(ctx, console.Booth, append([]string{part.command}, instanceArgs...)...)
		notRunning := part.command == "status" && code == 7 // OCF_NOT_RUNNING
		switch {
		case err != nil:
			return console.Fail("unable to get status of %s: %v", part.what, err)
		case code != 0 && !notRunning:
			return console.Fail("unable to get status of %s: %s", part.what, console.Reason(out, errs))
		case out != "":
			fmt.Fprintf(&text, "%s\n%s\n", part.title, out)
		}
	}
	_, err = fmt.Fprint(c.Stdout, text.String())
	return err
}
