// Package tool has what the Pacemaker and Corosync tools share: option parsing and help, access to the CIB, text and XML
// output, and exit statuses.
package tool

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	"gpcs/internal/base/machine"
	"gpcs/internal/cli/console"
)

// Main is the entry point of a Pacemaker or Corosync tool. It returns the exit status.
type Main func(ctx context.Context, t *Invocation) int

// Tool declares a Pacemaker or Corosync tool. Its options are in a table next to its implementation.
type Tool struct {
	Summary  string
	Commands []Command // the subcommands, if the tool has any
	Example  string    // the arguments of a typical call
	Main     Main
}

// Command is a subcommand of a tool.
type Command struct {
	Syntax string // the name and the arguments, such as "get RESOURCE PARAMETER"
	Help   string
}

// WithXMLOutput returns a tool that parses the options with Start and then calls run.
func WithXMLOutput(options string, run func(context.Context, *Buffered) int) Main {
	return func(ctx context.Context, t *Invocation) int {
		a, code, done := t.Start(options)
		if done {
			return code
		}
		return run(ctx, a)
	}
}

// WithTextOutput returns a tool without XML output that parses the options, handles --version, and then calls run.
func WithTextOutput(options string, run Main) Main {
	return func(ctx context.Context, t *Invocation) int {
		if err := t.Parse(options); err != nil {
			return t.UsageError(err)
		}
		if t.HasOption("version") {
			return t.PrintTextVersion()
		}
		return run(ctx, t)
	}
}

// Pcs is a function that runs a pcs command and returns its exit status. argv does not include the program name.
type Pcs func(ctx context.Context, env console.Env, argv []string) int

// Run runs the tool under the given name. It returns the exit status, which matches that of the original tool. Tools
// call pcs for work that a pcs command already implements.
func (program Tool) Run(ctx context.Context, pcs Pcs, env console.Env, name string, argv []string) (status int) {
	words, err := console.ParseCommandLine(nil)
	if err != nil {
		return ExitUsage
	}
	out := &console.CheckedOutput{W: env.Stdout}
	env.Stdout = out
	if socket := env.Root.RemoteSocket(); isListening(ctx, env, socket) {
		env.Socket = socket
	}
	t := &Invocation{Call: &console.Call{Env: env.WithCommandLine(name, argv), CommandLine: words},
		ToolName: name, Argv: argv, Pcs: pcs, tool: program}
	status = program.Main(ctx, t)
	if t.file != nil {
		if err := t.file.Close(); err != nil && status == ExitOK {
			status = t.Errorf(ExitError, "%v", err)
		}
	}
	status = out.ExitStatus(status, env.Stderr)
	t.logf(logSteps, "exiting with status %d", status)
	return status
}

// isListening reports whether a process accepts connections on a Unix socket.
func isListening(ctx context.Context, env console.Env, socket string) bool {
	c, err := machine.Or(env.Machine).Dial(ctx, &net.Dialer{}, "unix", socket)
	if err != nil {
		return false
	}
	return c.Close() == nil
}

// Invocation is one invocation of a tool.
type Invocation struct {
	*console.Call
	Pcs      Pcs
	ToolName string
	Argv     []string
	Options  []GivenOption // options in command-line order
	Operands []string      // positional arguments

	XMLFile          string // CIB file named by an option, if any
	LiveOnly         bool   // ignore CIB_file and CIB_shadow
	NoShadow         bool   // use the live CIB even if a shadow copy is active
	CallerWritesFile bool   // the caller writes the file of --output-to, so redirect must not open it

	tool Tool     // provides the help text
	file *os.File // the open file of --output-to, or nil for standard output
}

// Unparsed returns a new invocation of the same tool with the same arguments, which have not been parsed yet.
func (t *Invocation) Unparsed() *Invocation {
	return &Invocation{Call: t.Call, ToolName: t.ToolName, Argv: t.Argv, tool: t.tool}
}

// GivenOption is an option on the command line, identified by its long name.
type GivenOption struct{ Name, Value string }

// UsageError prints an error from Parse and returns ExitUsage. For ErrHelp, it prints nothing and returns ExitOK.
func (t *Invocation) UsageError(err error) int { return t.UsageErrorWithStatus(ExitUsage, err) }

// UsageErrorWithStatus is like UsageError, for a tool that uses a different exit status for usage errors.
func (t *Invocation) UsageErrorWithStatus(status int, err error) int {
	if errors.Is(err, ErrHelp) {
		return ExitOK
	}
	return t.Errorf(status, "%v", err)
}

// HasOption reports whether the option with this long name was given.
func (t *Invocation) HasOption(long string) bool { _, ok := t.Option(long); return ok }

// Option returns the last value of an option.
func (t *Invocation) Option(long string) (string, bool) {
	for i := len(t.Options) - 1; i >= 0; i-- {
		if t.Options[i].Name == long {
			return t.Options[i].Value, true
		}
	}
	return "", false
}

// LastValue returns the last value of an option, or "" if the option was not given.
func (t *Invocation) LastValue(long string) string { v, _ := t.Option(long); return v }

// LastOf returns whichever of the options was given last, or "" if none was. Tools use it to choose among several
// commands.
func (t *Invocation) LastOf(options ...string) string {
	for _, w := range slices.Backward(t.Options) {
		if slices.Contains(options, w.Name) {
			return w.Name
		}
	}
	return ""
}

// Log levels, which are the number of --verbose options that enable a message.
const (
	logChanges = 1
	logSteps   = 4 // Pacemaker logs only errors and warnings up to -VV, and crmsh shows whatever crm_verify -VV prints
)

// logf prints a log message to standard error if --verbose was given at least level times. The message must not contain
// values from the CIB, which can be secret.
func (t *Invocation) logf(level int, format string, args ...any) {
	if len(t.OptionValues("verbose")) >= level {
		fmt.Fprintf(t.Stderr, "%s: info: %s\n", t.ToolName, fmt.Sprintf(format, args...))
	}
}

// Errorf prints a message to standard error, prefixed with the name of the tool, and returns status.
func (t *Invocation) Errorf(status int, format string, args ...any) int {
	fmt.Fprintf(t.Stderr, "%s: %s\n", t.ToolName, fmt.Sprintf(format, args...))
	return status
}

// LoadStatus is like console.Call.ReadStatus, but reads the file from CIBFile if there is one.
func (t *Invocation) LoadStatus(ctx context.Context, stopped error) (*console.StatusSource, error) {
	if t.CIBFile() == "" {
		return t.ReadStatus(ctx, stopped)
	}
	doc, err := t.LoadCIB(ctx)
	return &console.StatusSource{Doc: doc, Now: t.Clock()}, err
}
