package tool

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/report"
	"gpcs/internal/base/version"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/status"
)

// OutputOptions is the table of the options that all tools with XML output accept.
const OutputOptions = `
output-as=FORMAT  Print text (the default), xml or none.
output-to=FILE    Write the output to this file.
version|$         Print the version.
verbose|V         Print more details and log CIB changes. Give it four times to also log reads and the exit status.
quiet|Q           Print only the essential result.
text-fancy        An option of Pacemaker 2.1. Has no effect.
`

// Buffered is an invocation of a tool that can print text or XML. It buffers the output and the errors until End is
// called, because the XML result also contains the exit status.
type Buffered struct {
	*Invocation
	XML bool
	// format is the requested output format: "text", "xml", "none", or a tool-specific one such as "html".
	Format string
	Body   []*cib.Element
	Errors []string
	Text   strings.Builder
}

// Start parses the command line of a tool that can print XML. extraFormats lists the tool's output formats other than
// text, xml and none. done is true if Start has already printed the help, the version or an error; the tool must then
// exit with status.
func (t *Invocation) Start(options string, extraFormats ...string) (a *Buffered, status int, done bool) {
	a = &Buffered{Invocation: t, Format: "text"}
	err := t.Parse(options + " " + OutputOptions)
	if t.ToolName == "crm_mon" {
		t.ExpandHTMLOptions()
	}
	if format, given := t.Option("output-as"); given {
		a.Format = format
	}
	a.XML = a.Format == "xml"
	switch {
	case errors.Is(err, ErrHelp):
		return a, ExitOK, true
	case err != nil:
		return a, a.InvalidOption("%v", err), true
	case !slices.Contains(append(extraFormats, "text", "xml", "none"), a.Format):
		a.Format = "text"
		return a, a.failOutputFormat(t.LastValue("output-as"), errors.New("unknown output format")), true
	}
	if err := t.redirect(); err != nil {
		a.XML, a.Format = false, "text"
		return a, a.failOutputFormat(a.Format, err), true
	}
	if t.HasOption("version") && (t.ToolName != "pacemakerd" || !t.HasOption("features")) { // "pacemakerd --features" prints the version itself
		return a, a.printVersion(), true
	}
	return a, ExitOK, false
}

// redirect sends standard output to the file of --output-to, if any.
func (t *Invocation) redirect() error {
	name := t.LastValue("output-to")
	if name == "" || name == "-" || t.CallerWritesFile {
		return nil
	}
	mode := os.FileMode(0o600) // the output can contain passwords from the CIB
	if t.ToolName == "crm_mon" {
		mode = 0o666 // web servers and monitoring systems read crm_mon's output
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return errors.Unwrap(err) // Pacemaker's message does not include the path
	}
	call := *t.Call
	call.Stdout = file
	t.Call, t.file = &call, file
	return nil
}

// failOutputFormat prints that an output format is unknown or that its file cannot be opened, and returns the exit
// status. As in Pacemaker, the message and the status depend on the tool.
func (a *Buffered) failOutputFormat(format string, cause error) int {
	text := fmt.Sprintf("Error creating output format %s: %s", format, report.Capitalize(cause.Error()))
	if a.ToolName != "crm_simulate" {
		text = a.ToolName + ": " + text
	}
	a.AddError("%s", text)
	switch a.ToolName {
	case "crm_resource":
		a.AddError("Error performing operation: Error occurred")
	case "crm_node", "crm_simulate", "crm_ticket", "iso8601":
		return a.End(ExitNoSuch, "")
	}
	return a.End(ExitError, "")
}

// Put adds an item to the output: the element for XML output, and the formatted text otherwise. xml is nil for an item
// that appears only in text output.
func (a *Buffered) Put(xml *cib.Element, format string, args ...any) {
	if !a.XML {
		fmt.Fprintf(&a.Text, format, args...)
	} else if xml != nil {
		a.Body = append(a.Body, xml)
	}
}

// Succeed calls Put and then finishes the call successfully.
func (a *Buffered) Succeed(xml *cib.Element, format string, args ...any) int {
	a.Put(xml, format, args...)
	return a.End(ExitOK, "")
}

// WithChildren appends the inner elements to outer and returns outer.
func WithChildren(outer *cib.Element, inner ...*cib.Element) *cib.Element {
	for _, e := range inner {
		outer.AddChild(e)
	}
	return outer
}

// TextElement returns an element that contains text.
func TextElement(tag, text string) *cib.Element {
	e := cib.NewElement(tag)
	e.SetText(text)
	return e
}

// AddError buffers an error message for End to print.
func (a *Buffered) AddError(format string, args ...any) {
	a.Errors = append(a.Errors, fmt.Sprintf(format, args...))
}

// End prints the buffered output and errors, and returns code. If format is not "", it first adds a final error
// message, prefixed with the name of the tool.
func (a *Buffered) End(code int, format string, args ...any) int {
	if format != "" {
		a.AddError(a.ToolName+": "+format, args...)
	}
	if !a.XML {
		if a.Format == "none" {
			return code
		}
		for _, e := range a.Errors {
			fmt.Fprintln(a.Stderr, e)
		}
		fmt.Fprint(a.Stdout, a.Text.String())
		return code
	}
	fmt.Fprint(a.Stdout, status.Result{Version: version.Output, Request: a.QuotedCommandLine(), Body: a.Body,
		Code: code, Message: ExitText(code), Errors: a.Errors}.XML())
	return code
}

// EndSilently is like End, for a failure that Pacemaker reports only by its exit status. It prints the reason only if
// standard error is a terminal.
func (a *Buffered) EndSilently(code int, reason string) int {
	if console.IsTerminal(console.UnwrapWriter(a.Stderr)) {
		return a.End(code, "%s", reason)
	}
	return a.End(code, "")
}

// QuotedCommandLine returns the command line, quoted for a shell.
func (t *Invocation) QuotedCommandLine() string {
	args := []string{t.ToolName}
	for _, w := range t.Argv {
		if w == "" || strings.ContainsAny(w, " \t\n'\"\\$`&|;<>()*?[]#~!{}") {
			w = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		args = append(args, w)
	}
	return strings.Join(args, " ")
}

// RunPcs runs a pcs command that does the work of the tool. The command's messages become the tool's
// text output if it succeeds, and the tool's errors if it fails.
func (a *Buffered) RunPcs(ctx context.Context, args ...string) int {
	var messages strings.Builder
	env := a.Env
	env.Stdout, env.Stderr = &messages, &messages
	code := a.Pcs(ctx, env, args)
	if code == ExitOK {
		return a.Succeed(nil, "%s", messages.String())
	}
	a.AddError("%s", strings.TrimSuffix(messages.String(), "\n"))
	return a.End(code, "")
}

// CIBError reports that the CIB could not be read or changed, in the requested format.
func (a *Buffered) CIBError(err error) int {
	if errors.Is(err, ErrStopped) {
		return a.End(ExitDisconnected, "Could not connect to the CIB: Transport endpoint is not connected")
	}
	return a.End(ExitError, "%s", console.ErrorReason(err))
}

// ListOptions prints the descriptions of the options in l. Text output includes advanced and deprecated options only
// with --all.
func (a *Buffered) ListOptions(l crmtools.OptionList) int {
	return a.Succeed(l.XML(version.Pacemaker), "%s", l.Lines(a.HasOption("all")))
}

// Features are the optional parts of Pacemaker that gpcs implements.
const Features = "agent-manpages cibsecrets corosync-ge-2 lsb monotonic remote service systemd"

// printVersion prints the Pacemaker version that the tools emulate.
func (a *Buffered) printVersion() int {
	e := cib.NewElement("version", "program", "Pacemaker", "version", version.Pacemaker, "author", "the gpcs contributors",
		"build", "gpcs", "features", Features)
	return a.Succeed(e, "Pacemaker %s\n", version.Pacemaker)
}

// PrintTextVersion is like printVersion, for a tool that has only text output.
func (t *Invocation) PrintTextVersion() int { return (&Buffered{Invocation: t}).printVersion() }
