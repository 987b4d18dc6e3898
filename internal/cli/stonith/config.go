package stonith

import (
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
)

func newConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "stonith config",
		Usage:      "[--show-secrets] [--output-format text|cmd|json] [<stonith id>]...",
		Summary:    "Show the configuration of the named fence devices, or of all fence devices.",
		Syntax:     command.Options(opt.File, opt.OutputFormat, opt.ShowSecrets),
		Examples:   []string{"fence-node1"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithFormatAndCIB(config))
}

// config prints the configuration of fence devices. The formats text and cmd include the fencing levels.
func config(c *console.Call, format string, doc *cib.Document) error {
	all, _ := listing.ReadResources(doc, c.Clock())
	devices := all.Stonith()
	if len(c.Args) > 0 {
		var known []string
		for _, id := range c.Args {
			if name, found := resource.AgentOf(doc, id); found && name.IsStonith() {
				known = append(known, id)
			} else {
				c.Report(report.NewWarning("RESOURCE_NOT_FOUND", fmt.Sprintf("Unable to find stonith device '%s'", id)))
			}
		}
		if known == nil {
			return console.Fail("No stonith device found")
		}
		devices = devices.Filter(known)
	}
	switch format {
	case "json":
		c.Report(report.NewWarning("FENCING_LEVELS_NOT_INCLUDED", "Fencing levels are not included because this command could only export "+
			"stonith configuration previously. This cannot be changed to avoid breaking existing tooling. To export fencing levels, "+
			"run 'pcs stonith level config --output-format=json'"))
		fmt.Fprintln(c.Stdout, edit.JSONLine(devices))
	case "cmd":
		commands := devices.Commands()
		c.PrintLines([]string{strings.Join(append(commands, stonith.ReadLevels(doc).Commands()...), ";\n")})
	default:
		c.PrintLines(listing.View{All: devices, Secrets: c.Has("--show-secrets")}.StonithText())
		if levels := status.LevelsText(doc, "  "); levels != "" {
			fmt.Fprintf(c.Stdout, "\nFencing Levels:\n%s", levels)
		}
	}
	return nil
}
