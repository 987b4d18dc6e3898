package console

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gpcs/internal/admin/command"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/api/client"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/unconfirmed"
	"gpcs/internal/history"
)

// Env holds the standard streams, the root directory and other process-level inputs of a command.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Root           paths.Root
	Machine        machine.Machine
	// BeforeRollout, if set, is called before a plan changes any node.
	BeforeRollout func()
	Socket        string // socket of the local daemon; see client.Options
	// HistoryLine is the command line as the cluster history shows it, with secrets masked.
	HistoryLine string
	// Invocation identifies this run of the command in the history. It is set together with HistoryLine.
	Invocation string
	// Time overrides the current time. If it is zero, the system clock is used.
	Time time.Time
	// Intercept, if not nil, receives the request that a command line results in, and the request is not run. Tests use
	// it to check the parsers.
	Intercept func(command.Request) error
}

// WithCommandLine returns a copy of e whose HistoryLine is set from program and argv. If HistoryLine is already set, it
// is kept, so that a nested command is recorded as the command that the user typed.
func (e Env) WithCommandLine(program string, argv []string) Env {
	if e.HistoryLine == "" {
		for i, arg := range argv { // the history stores the reason separately
			if arg == "--reason" && i+1 < len(argv) {
				argv = slices.Delete(slices.Clone(argv), i, i+2)
				break
			} else if strings.HasPrefix(arg, "--reason=") {
				argv = slices.Delete(slices.Clone(argv), i, i+1)
				break
			}
		}
		e.HistoryLine, e.Invocation = command.FormatLine(program, argv), newInvocation(os.Getenv)
	}
	return e
}

// newInvocation returns an ID for this run of a command. The ID shows whether a resource agent runs the command.
func newInvocation(getenv func(string) string) string {
	id := RandomID()[:16]
	// Administrators also set OCF_RESOURCE_INSTANCE, because crm_master requires it.
	if getenv("OCF_RESOURCE_INSTANCE") != "" && getenv("OCF_RA_VERSION_MAJOR") != "" {
		return history.AgentInvocationPrefix + id
	}
	return id
}

// Clock returns e.Time if it is set, and otherwise the current time.
func (e Env) Clock() time.Time {
	if e.Time.IsZero() {
		return time.Now()
	}
	return e.Time
}

// Call holds the state of one running command.
type Call struct {
	Env
	*CommandLine
	Cmd           *cobra.Command
	daemons       *client.Client // created on first use by Daemons
	Progress      *progress      // nil if stderr is not a terminal
	lines         *lineReader    // reads Stdin; created on first use by stdinLine
	piped         *cib.Document  // the CIB from Stdin; set on first use by stdinCIB
	Plan          *Planned       // nil unless this is a dry run
	ReadOnly      bool           // the command changes nothing, so ReadCIB need not wait for the end of an outage
	ConfirmWithin time.Duration  // time allowed for confirming a change; 0 if no confirmation is needed
	edits         editHistory
	hasWaited     bool                // WaitIdle was called outside a dry run
	unconfirmed   *unconfirmed.Record // this command's change that awaits confirmation, or nil
	warned        []string            // the texts that Advise has reported
	reasonUsed    bool                // set by Reason once the --reason text has been used
	Base          []byte              // corosync.conf as the command read it before editing
	record        *pendingRecord      // history record; set by the command's first action that is not a CIB edit
	// PlannedOn, if not nil, is the live CIB on which the command has based a decision. EditCIB then changes nothing and returns
	// cib.ErrConflict if the configuration or the status has changed since.
	PlannedOn *cib.Document
	// Undoes lists the IDs of the changes that the command reverts. The history records them with its edit.
	Undoes []string
	// OnReport, if not nil, receives the reports that Report would otherwise print.
	OnReport func(report.Report)
	// Job holds the settings of a request from gpcsd, such as the expected CIB version. It is zero for a CLI command.
	Job command.Job
}

// Done prints a success message as an info report. It prints nothing in a dry run.
func (c *Call) Done(text string) { c.Report(report.NewInfo("", text)) }

// Report prints reports on stderr, each on its own line.
func (c *Call) Report(reports ...report.Report) {
	for _, r := range reports {
		if c.Plan != nil && r.Severity == report.Info {
			continue // skip info reports in a dry run, because they describe completed work
		}
		if c.OnReport != nil {
			c.OnReport(r)
			continue
		}
		fmt.Fprintln(c.Stderr, r.String())
	}
}

// Conclude prints reports and returns the error that the command should return. The result is nil if no report is an
// error. Otherwise it is ErrUnable, or a silent ExitError for an error after which pcs omits its closing line.
func (c *Call) Conclude(reports report.List) error {
	c.Report(reports...)
	switch {
	case !reports.Failed():
		return nil
	case reports.EndedFatally():
		return ExitError{Code: 1}
	}
	return ErrUnable
}

// ErrUnable is the closing line that pcs prints after it has reported errors.
var ErrUnable = Fail("Errors have occurred, therefore pcs is unable to continue")

// Agents returns a finder for the agents that are installed on this node.
func (c *Call) Agents() catalog.Finder { return catalog.Finder{Root: c.Root, Machine: c.Machine} }
