package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"

	"gpcs/internal/admin/cibpush"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/configcmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/shell"
	"gpcs/internal/admin/verify"
	"gpcs/internal/admin/warning"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

// clusterCIBCommands returns the subcommands of "pcs cluster" that read or write the whole CIB.
func clusterCIBCommands() []*subcommand.Command {
	return []*subcommand.Command{
		newClusterCIB(),
		newClusterEdit(),
		newClusterVerify(),
	}
}

func newClusterCIB() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster cib",
		Usage:      "[filename] [scope=<scope> | --config]",
		Summary:    "Print the CIB as XML, or save it to a file.",
		Details:    "The scope selects one section, such as resources or constraints.",
		Syntax:     command.Options(opt.ConfigScope, opt.File),
		Examples:   []string{"", "backup.xml --config"},
		Permission: auth.Read,
	}, clusterCIB)
}

func newClusterEdit() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster edit",
		Usage:      "[scope=<scope> | --config] [--wait[=<n>]]",
		Summary:    "Edit the CIB in $EDITOR, then apply the result.",
		Syntax:     command.Options(opt.ConfigScope, opt.Wait, opt.File),
		Examples:   []string{"scope=resources"},
		Permission: auth.Write,
		Via:        []string{api.PathChange},
		Exempt:     command.Exemptions{Plan: "it opens an editor; plan 'cluster cib-push' with the edited file instead"},
	}, clusterEdit)
}

func newClusterVerify() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "cluster verify",
		Usage:      "[--full] [-f <filename>]",
		Summary:    "Check the CIB for errors.",
		Syntax:     command.Options(opt.Full.WithHelp("Show more details."), opt.File),
		Examples:   []string{"", "-f new.xml"},
		Permission: auth.Read,
		Plan:       command.PlanCIB,
	}, subcommand.WithoutArgs(clusterVerify))
}

func clusterCIB(ctx context.Context, c *console.Call) error {
	args := c.Args
	name, option := "", ""
	if len(args) > 0 && !strings.Contains(args[0], "=") {
		name, args = args[0], args[1:]
	}
	if len(args) > 0 && strings.HasPrefix(args[0], "scope=") {
		option, args = args[0], args[1:]
	}
	if len(args) > 0 || option != "" && c.Has("--config") {
		return console.ErrUsage
	}
	text, _, err := readScope(ctx, c, option)
	if err != nil {
		return err
	}
	if name == "" {
		_, err = c.Stdout.Write(text)
		return err
	}
	if err := console.Overwrite(name, text); err != nil {
		return console.Fail("Unable to write to file '%s', %s", name, console.SystemReason(err))
	}
	return nil
}

// readScope returns the XML of the CIB, or of the section that arg ("scope=...") or --config selects.
func readScope(ctx context.Context, c *console.Call, arg string) (text []byte, scope string, err error) {
	if scope, err = c.Input().Scope(arg); err != nil {
		return nil, "", err
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return nil, "", err
	}
	part := cibpush.SectionOf(doc, scope)
	if part == nil {
		return nil, "", console.Fail("unable to get cib, scope '%s' not present in cib", scope)
	}
	return cib.Print(part), scope, nil
}

func clusterVerify(ctx context.Context, c *console.Call) error {
	if name, ok := c.Value("-f"); ok {
		if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
			return console.Fail("unable to verify '%s': the file does not exist", name)
		}
	}
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return err
	}
	faults := verify.CIB(doc)
	if invalid := doc.Violations(); invalid != nil {
		if faults == nil {
			faults = []string{"error: CIB did not pass schema validation", "Configuration invalid"}
		}
		faults = append(verify.FormatViolations(invalid), faults...)
		if upgrade.Obstacles(doc) == nil {
			faults = append(faults, "The CIB uses the syntax of an older schema. Run 'pcs cluster cib-upgrade' to convert it.")
		}
	}
	c.Advise(warning.AboutRemoteNodes(doc, !c.Has("-f"), c.Clock())...)
	var cluster *conf.Corosync
	if !c.Has("-f") {
		cluster, _ = c.CorosyncConf() // 'pcs status' reports an unreadable corosync.conf
	}
	c.Advise(ignored.Warnings(console.OptionsWithoutEffect(doc, cluster))...)
	if faults == nil {
		return nil
	}
	return c.Conclude(report.List{report.NewError("INVALID_CIB_CONTENT", "invalid cib:\n"+strings.Join(faults, "\n")+"\n")})
}

var _ = subcommand.FrontEnd(cibPush)

func cibPush(ctx context.Context, c *console.Call, r configcmd.PushCIBFile) error {
	data, err := readCIBArgument("new", r.File)
	if err != nil {
		return err
	}
	if r.Original == "" {
		return push(ctx, c, r.File, data, r.Scope)
	}
	pushed, err := parseCIBArgument("new", r.File, data)
	if err != nil {
		return err
	}
	if data, err = readCIBArgument("original", r.Original); err != nil {
		return err
	}
	base, err := parseCIBArgument("original", r.Original, data)
	if err != nil {
		return err
	}
	return pushDiff(ctx, c, base, pushed)
}

// readCIBArgument reads a CIB file named on the command line, and decompresses it if necessary. Its errors imitate
// those of pcs. They refer to the file by label, which is "new" or "original".
func readCIBArgument(label, name string) ([]byte, error) {
	data, err := bounded.ReadFile(name, cib.MaxSize)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, console.Fail("unable to parse %s cib: [Errno 2] No such file or directory: '%s'", label, name)
	case err != nil:
		return nil, console.Fail("unable to parse %s cib: %s: '%s'", label, console.SystemReason(err), name)
	case len(bytes.TrimSpace(data)) == 0:
		return nil, console.Fail("unable to parse %s cib: no element found: line 1, column 0", label)
	}
	if data, err = console.Decompress(data); err != nil {
		return nil, console.Fail("unable to parse %s cib: %v: '%s'", label, err, name)
	}
	return data, nil
}

func parseCIBArgument(label, name string, data []byte) (*cib.Document, error) {
	doc, err := cib.Parse(data)
	if err != nil {
		return nil, console.Fail("unable to parse %s cib: syntax error: %v: '%s'", label, err, name)
	}
	return doc, nil
}

// push replaces the CIB, or the section that scope names, with data, which was read from the named file. If scope is
// empty and the root element of data is a section, as saved by "pcs cluster cib scope=...", push replaces that section.
func push(ctx context.Context, c *console.Call, name string, data []byte, scope string) error {
	root, err := cib.ParseElement(data)
	if err != nil {
		return console.Fail("unable to parse new cib: syntax error: %v: '%s'", err, name)
	}
	if scope == "" && slices.Contains(cibpush.Scopes, root.Tag) {
		scope = root.Tag
	}
	if scope != "" {
		return pushCIB(ctx, c, configcmd.PushCIB{Section: root, Scope: scope})
	}
	whole, err := parseCIBArgument("new", name, data)
	if err != nil {
		return err
	}
	return pushCIB(ctx, c, configcmd.PushCIB{New: whole})
}

func pushDiff(ctx context.Context, c *console.Call, original, pushed *cib.Document) error {
	if cib.DiffEmpty(cib.Diff(original, pushed)) {
		c.Done("The new CIB is the same as the original CIB, nothing to push.")
		return nil
	}
	return pushCIB(ctx, c, configcmd.PushCIB{New: pushed, Original: original})
}

// pushCIB runs a request. On success, it prints a confirmation, followed by any configuration errors in the
// resulting CIB.
func pushCIB(ctx context.Context, c *console.Call, request configcmd.PushCIB) error {
	wait, err := c.WaitSeconds()
	if err != nil {
		return err
	}
	var faults []string
	request.Wait, request.Verified = command.WaitFor(wait), func(found []string) { faults = found }
	if err := c.Execute(ctx, request); err != nil {
		return err
	}
	c.Done("CIB updated")
	for _, f := range faults {
		fmt.Fprintln(c.Stderr, f)
	}
	return nil
}

func clusterEdit(ctx context.Context, c *console.Call) error {
	editor := os.Getenv("EDITOR")
	if editor == "" {
		return console.Fail("$EDITOR environment variable is not set")
	}
	if len(c.Args) > 1 {
		return console.ErrUsage
	}
	arg := strings.Join(c.Args, "")
	if arg != "" && !strings.HasPrefix(arg, "scope=") {
		return console.ErrUsage
	}
	text, scope, err := readScope(ctx, c, arg)
	if err != nil {
		return err
	}
	file, err := os.CreateTemp("", "cib-*.xml")
	if err != nil {
		return console.Fail("unable to create a temporary file for the editor: %v", err)
	}
	keep := false
	defer func() {
		if !keep {
			_ = os.Remove(file.Name())
		}
	}()
	_, err = file.Write(text)
	if err = errors.Join(err, file.Close()); err != nil {
		return console.Fail("unable to write '%s': %v", file.Name(), err)
	}
	edited, err := editFile(ctx, c, editor, file.Name())
	if err != nil {
		return err
	}
	if bytes.Equal(edited, text) {
		fmt.Fprintln(c.Stderr, "CIB not updated, no changes detected")
		return nil
	}
	if err = push(ctx, c, file.Name(), edited, scope); err != nil {
		keep = true
		retryArgs := []string{"cluster", "cib-push", file.Name()}
		if name, ok := c.Value("-f"); ok {
			retryArgs = append(retryArgs, "-f", name)
		}
		c.Report(report.NewInfo("CIB_EDIT_KEPT", "Your edits were saved to a file. Correct them, then run: pcs "+shell.Join(retryArgs)))
	}
	return err
}

// editFile opens a file in the user's editor, and returns its contents after the editor exits.
func editFile(ctx context.Context, c *console.Call, editor, name string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", editor+` "$0"`, name)
	// The editor needs the terminal itself, not the writers that wrap it.
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Stdin, console.UnwrapWriter(c.Stdout), console.UnwrapWriter(c.Stderr)
	if err := cmd.Run(); err != nil {
		return nil, console.Fail("unable to open file with $EDITOR: %s", editor)
	}
	return os.ReadFile(name)
}
