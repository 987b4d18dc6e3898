package cli

import (
	"context"
	"os"

	"gpcs/internal/admin/archive"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/printable"
	"gpcs/internal/base/version"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/subcommand"
)

func newExplain() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "explain",
		Usage:   "<path> [--html <file> [--overwrite]] [--output-format text|json]",
		Summary: "Explain the incidents and the findings in a report from a Pacemaker or gpcs cluster.",
		Details: "The path is the output of crm_report, 'pcs cluster report' or 'sos report', or a directory of scheduler inputs. It may be " +
			"unpacked, or a tar archive that is compressed with gzip, bzip2 or xz. The command needs no cluster, and extracts nothing.",
		Syntax: command.Options(
			opt.HTML.WithHelp("Also write a self-contained page with the timeline to this file."),
			opt.Overwrite.WithHelp("Replace an existing HTML file."),
			opt.TextOrJSON,
		),
		Examples:   []string{"report.tar.bz2", "sosreport-node1.tar.xz --html outage.html", "pengine/ --output-format json"},
		Permission: auth.None,
		ReadOnly:   true,
		NotInPcs:   true,
	}, subcommand.Exactly(1, explainArchive))
}

func explainArchive(ctx context.Context, c *console.Call) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	page, wantsPage := c.Value("--html")
	if c.Has("--overwrite") && !wantsPage {
		return console.Fail("--overwrite cannot be used without --html")
	}
	if _, err := os.Lstat(page); err == nil && !c.Has("--overwrite") {
		return console.Fail("File '%s' already exists, use --overwrite to override", page)
	}
	explanation, err := archive.Explain(ctx, c.Args[0], c.Clock())
	if err != nil {
		return console.Fail("%s", printable.Line(err.Error())) // it can quote names from the archive
	}
	if wantsPage {
		html, err := explanation.HTML()
		if err == nil {
			err = atomicfile.Write(page, html, 0o600)
		}
		if err != nil {
			return console.Fail("unable to write '%s': %s", page, console.PathReason(err))
		}
	}
	if !version.IsOwnDC(explanation.Version) {
		c.Stdout = ownName{c.Stdout}
	}
	if format == "json" {
		return history.PrintJSON(c, explanation)
	}
	c.PrintLines(explanation.Lines())
	return nil
}
