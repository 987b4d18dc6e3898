package cli

import (
	"io"
	"slices"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/pacemaker"
	"gpcs/internal/auth"
	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cli/console"
)

// readOnlyCommands lists the commands that work on a Pacemaker host although their declarations do not show that they only read
// the CIB. An entry includes its subcommands.
var readOnlyCommands = []string{"config diff", "doctor", "migrate", "plan", "resource relocate show"}

// checkPacemakerHost refuses a command that could change a Pacemaker host or its cluster. Such a host has a second guard:
// Call.Daemons fails.
func checkPacemakerHost(c *console.Call, parsed *parsedCommand) error {
	d := parsed.descriptor()
	name := strings.TrimPrefix(parsed.cmd.CommandPath(), "pcs ")
	isListed := slices.ContainsFunc(readOnlyCommands, func(entry string) bool { return strings.HasPrefix(name+" ", entry+" ") })
	switch {
	case name == "doctor" && (c.Has("--fix") || c.Has("--accept") || c.Has("--unaccept")):
		return console.Fail("gpcs is read-only on this host, because its cluster is Pacemaker's. 'doctor' was not run. " +
			"Omit --fix, --accept and --unaccept, and apply the fixes that it prints with pcs")
	case name == "cluster cib":
		return checkOutputFiles(c, name, slices.DeleteFunc(slices.Clone(parsed.args), func(arg string) bool { return strings.Contains(arg, "=") }))
	case name == "explain":
		return checkOutputFiles(c, name, c.Values["--html"])
	case parsed.dispatches(), isListed, d.Permission == auth.None:
		return nil
	case d.Permission == auth.Read && d.Plan&command.PlanCIB != 0:
		return nil
	case editedFiles(c, d) != nil:
		return checkOutputFiles(c, name, editedFiles(c, d))
	case d.Permission == auth.Read:
		return console.ErrNeedsDaemon
	}
	advice := "Use pcs instead"
	if d.Plan&(command.PlanCIB|command.PlanEffects) != 0 {
		advice += ", or preview the command with 'gpcs plan -- " + name + " ...'"
	}
	return console.Fail("gpcs is read-only on this host, because its cluster is Pacemaker's. '%s' was not run. %s", name, advice)
}

// editedFiles returns the files that the command is given to edit instead of the cluster.
func editedFiles(c *console.Call, d *command.Descriptor) (files []string) {
	for _, option := range []string{"-f", "--corosync_conf"} {
		if name, given := c.Value(option); given && slices.Contains(d.Syntax.Options().Names(), option) {
			files = append(files, name)
		}
	}
	return files
}

// checkOutputFiles refuses a command that would write to a file of the cluster software.
func checkOutputFiles(c *console.Call, command string, files []string) error {
	for _, name := range files {
		if pacemaker.OwnsFile(c.Root, name) {
			return console.Fail("gpcs is read-only on this host, because its cluster is Pacemaker's. '%s' was not run, because the cluster "+
				"software may use '%s'. Name a file elsewhere, such as in your home directory", command, name)
		}
	}
	return nil
}

// ownCommand matches the commands that explanations suggest, and that the pcs of a Pacemaker host lacks.
var ownCommand = lazyregexp.Of(`\bpcs (why|plan|doctor|migrate|explain)\b`)

// ownName is a writer that names those commands gpcs. Each command must be in one call to Write.
type ownName struct{ io.Writer }

func (w ownName) Write(text []byte) (int, error) {
	_, err := w.Writer.Write(ownCommand().ReplaceAll(text, []byte("gpcs $1")))
	return len(text), err
}
