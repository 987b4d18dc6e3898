package resource

import (
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

func newConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "resource config",
		Usage:      "[--show-secrets] [--output-format text|cmd|json] [<resource id>]...",
		Summary:    "Show the configuration of the named resources, or of all resources.",
		Syntax:     command.Options(opt.File, opt.OutputFormat, opt.ShowSecrets),
		Examples:   []string{"web", "--output-format cmd"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithFormatAndCIB(config))
}

func config(c *console.Call, format string, doc *cib.Document) error {
	all, reports := listing.ReadResources(doc, c.Clock())
	c.Report(reports...)
	ids := c.Args
	if len(ids) > 0 {
		known, unknown := all.SplitKnown(ids)
		for _, id := range unknown {
			c.Report(report.NewWarning("RESOURCE_NOT_FOUND", fmt.Sprintf("Unable to find resource '%s'", id)))
		}
		if ids = known; len(ids) == 0 {
			return console.Fail("No resource found")
		}
	}
	if format == "text" {
		c.PrintLines(listing.View{All: all, Only: ids, Secrets: c.Has("--show-secrets")}.Text())
		return nil
	}
	chosen, reports := all.Filter(ids).WithoutStonith()
	if format == "json" {
		fmt.Fprintln(c.Stdout, edit.JSONLine(chosen))
		return nil
	}
	c.Report(reports...)
	c.PrintLines([]string{strings.Join(chosen.Commands(), ";\n")})
	return nil
}
