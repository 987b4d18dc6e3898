package fencing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/fence"
)

const stonithAdminOptions = `
register|R=DEVICE          Add an unmanaged fence device to the CIB. Requires --agent, and takes --option and --env-option.
deregister|D=DEVICE        Delete a device that was added with --register.
register-level|r=TARGET    Add devices to a fencing level of NODE, @PATTERN or ATTRIBUTE=VALUE. Requires --index and --device.
deregister-level|d=TARGET  Delete a level that was added with --register-level. Requires --index.
list|l=NODE                List the devices that this node can use to fence NODE.
list-registered|L          List the devices that this node may use.
list-installed|I           List the installed fence agents.
list-targets|s=DEVICE      List the machines that a device controls.
metadata|M                 Print the metadata of a fence agent. Requires --agent.
query|Q=DEVICE             Check that a device works from this node.
history|H=NODE             Show the last successful fencing of a node, or of any node with '*'. --verbose shows all events.
last|h=NODE                Print when a node was last fenced.
validate|K                 Ask a fence agent whether parameters are valid. Requires --agent, and takes --option and --env-option.
fence|F=NODE               Power a node off.
unfence|U=NODE             Power a node on, or give it access to its storage again.
reboot|B=NODE              Reboot a node.
confirm|C=NODE             Tell the cluster that a node is powered off. If it is still running, data can be corrupted.
cleanup|c                  With --history, clear the history.
broadcast|b                With --history, read the DC's history instead of this node's copy.
agent|a=AGENT              The fence agent.
option|o=NAME=VALUE        A parameter of the device. Can be repeated.
env-option|e=NAME          A parameter whose value is in the environment variable OCF_RESKEY_NAME. Can be repeated.
tag|T=TAG                  Record the request in the history as coming from stonith_admin.TAG.
device|v=DEVICE            A device of the level, or the name of the device to validate. Can be repeated.
index|i=LEVEL              The number of the level, from 1 to 9.
timeout|t=SECONDS          The timeout for each device. The default is stonith-timeout.
delay|y=SECONDS            Wait this long before fencing, in addition to the delays of the device. -1 disables the device delays.
as-node-id|n               With --last, treat NODE as a node ID.
tolerance=SECONDS          Do nothing if the same action succeeded on the node within this many seconds.
quiet-old|q                Print only the essential result.
html-cgi                   With --output-as=html, print a CGI header.
html-stylesheet=URL        With --output-as=html, link to a style sheet.
html-title=TEXT            With --output-as=html, set the title of the page.
`

// stonithCall is one invocation of stonith_admin.
type stonithCall struct {
	*tool.Buffered
	page    strings.Builder // the body of the HTML output
	subject string          // the device or node given as the value of the command option
	params  edit.Pairs

	timeout, delay, tolerance, index int32
}

// stonithCommand is a command of stonith_admin.
type stonithCommand struct {
	option     string
	run        func(*stonithCall, context.Context) int
	needsAgent bool
	// ownsConnection is true if the command does not need a running cluster, or reports a stopped cluster itself.
	ownsConnection bool
	// readsFile is true if the command reads CIB_file while the cluster is stopped. Pacemaker fails then.
	readsFile bool
}

// stonithCommands returns the commands. If several are given, the last one in this list applies, as in Pacemaker.
func stonithCommands() []stonithCommand {
	fence := func(do string) func(*stonithCall, context.Context) int {
		return func(s *stonithCall, ctx context.Context) int { return s.fence(ctx, do) }
	}
	return []stonithCommand{
		{option: "reboot", run: fence(api.FenceReboot), ownsConnection: true},
		{option: "confirm", run: fence(api.FenceConfirm)},
		{option: "deregister", run: (*stonithCall).deregister},
		{option: "fence", run: fence(api.FenceOff), ownsConnection: true},
		{option: "history", run: (*stonithCall).showHistory, ownsConnection: true, readsFile: true},
		{option: "list-installed", run: (*stonithCall).listInstalled, ownsConnection: true},
		{option: "validate", run: (*stonithCall).validateDevice, ownsConnection: true, needsAgent: true},
		{option: "list-registered", run: (*stonithCall).listDevices, ownsConnection: true, readsFile: true},
		{option: "metadata", run: (*stonithCall).showMetadata, ownsConnection: true, needsAgent: true},
		{option: "query", run: (*stonithCall).queryDevice},
		{option: "register", run: (*stonithCall).register, needsAgent: true},
		{option: "unfence", run: fence(api.FenceOn), ownsConnection: true},
		{option: "deregister-level", run: (*stonithCall).deregisterLevel},
		{option: "last", run: (*stonithCall).showLast, ownsConnection: true, readsFile: true},
		{option: "list", run: (*stonithCall).listDevices, ownsConnection: true, readsFile: true},
		{option: "register-level", run: (*stonithCall).registerLevel},
		{option: "list-targets", run: (*stonithCall).listTargets},
	}
}

// stonithAdmin implements stonith_admin(8).
func stonithAdmin(ctx context.Context, t *tool.Invocation) int {
	a, code, done := t.Start(stonithAdminOptions, "html")
	if done {
		return code
	}
	s := &stonithCall{Buffered: a}
	s.LiveOnly = true // the tool is a client of the fencer, not of the CIB
	if err := s.readValues(); err != nil {
		return t.UsageError(err)
	}
	for _, command := range slices.Backward(stonithCommands()) {
		var given bool
		if s.subject, given = a.Option(command.option); !given {
			continue
		}
		if command.needsAgent && !a.HasOption("agent") {
			return s.endWith(tool.ExitUsage, "Please specify an agent to query using -a,--agent [value]")
		}
		if command.readsFile && !a.HasOption("cleanup") && !a.HasOption("broadcast") {
			_, err := a.RunningState(ctx)
			s.LiveOnly = err == nil
		}
		if !command.ownsConnection {
			if _, err := a.RunningState(ctx); err != nil {
				return s.fail(err)
			}
		}
		return command.run(s, ctx)
	}
	return s.end(tool.ExitUsage, "no command given. See 'stonith_admin --help'")
}

// readValues parses the numbers and the device parameters on the command line.
func (s *stonithCall) readValues() error {
	numbers := map[string]*int32{"timeout": &s.timeout, "delay": &s.delay, "tolerance": &s.tolerance, "index": &s.index}
	for _, w := range s.Options {
		switch w.Name {
		case "option":
			name, value, ok := strings.Cut(w.Value, "=")
			if !ok || name == "" || value == "" {
				return console.Fail("Invalid option: -o %s: Operation not permitted", w.Value)
			}
			s.params = s.params.With(name, value)
		case "env-option":
			value, ok := os.LookupEnv("OCF_RESKEY_" + w.Value)
			if !ok {
				return console.Fail("Invalid option: -e %s", w.Value)
			}
			s.params = s.params.With(w.Value, value)
		case "tolerance": // unlike the other numeric options, this one accepts a unit
			ms, ok := value.Milliseconds(w.Value)
			if !ok || ms < 0 {
				s.AddError("%s: ignoring invalid --tolerance value %q: expected a duration such as 30s", s.ToolName, w.Value)
				ms = 0 // an invalid tolerance must not prevent fencing
			}
			s.tolerance = int32(min(ms/1000, math.MaxInt32))
		case "timeout", "delay", "index":
			n, err := strconv.ParseInt(w.Value, 10, 32)
			if err != nil {
				return console.Fail("Cannot parse integer value “%s” for %s", w.Value, s.spelling(w.Name))
			}
			*numbers[w.Name] = int32(n)
		}
	}
	s.timeout, s.delay = max(s.timeout, 0), max(s.delay, -1)
	return nil
}

// spelling returns an option as it appears on the command line.
func (s *stonithCall) spelling(long string) string {
	if slices.ContainsFunc(s.Argv, func(arg string) bool { return strings.HasPrefix(arg, "--"+long) }) {
		return "--" + long
	}
	return map[string]string{"timeout": "-t", "delay": "-y", "index": "-i"}[long]
}

const notConnected = "Transport endpoint is not connected"

// end extends Buffered.End with support for HTML output.
func (s *stonithCall) end(code int, format string, args ...any) int {
	if s.Format != "html" {
		return s.Buffered.End(code, format, args...)
	}
	if format != "" {
		s.AddError(s.ToolName+": "+format, args...)
	}
	if s.page.Len() == 0 && s.Text.Len() > 0 {
		fmt.Fprintf(&s.page, "<pre>%s</pre>\n", html.EscapeString(s.Text.String()))
	}
	s.page.WriteString(htmlList(s.Errors))
	if s.HasOption("html-cgi") {
		fmt.Fprint(s.Stdout, "Content-Type: text/html\n\n")
	}
	head := "<title>" + html.EscapeString(cmp.Or(s.LastValue("html-title"), s.QuotedCommandLine())) + "</title>\n<meta charset=\"utf-8\">\n"
	if link, ok := s.Option("html-stylesheet"); ok {
		head += "<link rel=\"stylesheet\" href=\"" + html.EscapeString(link) + "\">\n"
	}
	fmt.Fprintf(s.Stdout, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n%s</head>\n<body>\n%s</body>\n</html>\n", head, &s.page)
	return code
}

func htmlList(items []string) string {
	if len(items) == 0 {
		return ""
	}
	list := "<ul>\n"
	for _, item := range items {
		list += "<li>" + html.EscapeString(item) + "</li>\n"
	}
	return list + "</ul>\n"
}

// endWith is like end, but does not put the name of the tool before the message.
func (s *stonithCall) endWith(code int, format string, args ...any) int {
	s.AddError(format, args...)
	return s.end(code, "")
}

// print extends Buffered.Succeed with support for HTML output.
func (s *stonithCall) print(xml *cib.Element, format string, args ...any) int {
	s.Put(xml, format, args...)
	return s.end(tool.ExitOK, "")
}

func (s *stonithCall) isQuiet() bool { return s.HasOption("quiet-old") || s.HasOption("quiet") }

// fail reports an error and returns its exit status.
func (s *stonithCall) fail(err error) int {
	if errors.Is(err, tool.ErrStopped) {
		return s.endWith(tool.ExitDisconnected, "Could not connect to fencer: %s", notConnected)
	}
	return s.end(stonithExitStatus(err), "%s", console.ErrorReason(err))
}

func stonithExitStatus(err error) int {
	var failure *client.Failure
	if errors.As(err, &failure) {
		switch cause := fence.Cause(failure.Cause); {
		case failure.Code == api.CodeNotFound, cause == fence.NoDevice:
			return tool.ExitNoSuch
		case failure.Code == api.CodeTimeout, cause == fence.TimedOut:
			return tool.ExitTimeout
		}
	}
	return tool.ExitError
}

func (s *stonithCall) send(ctx context.Context, r api.FenceRequest) error {
	if _, err := s.RunningState(ctx); err != nil {
		return err
	}
	daemon, err := s.Local()
	if err != nil {
		return err
	}
	r.User, r.Command = console.UserName(), s.HistoryLine
	return daemon.Fence(ctx, r)
}

func (s *stonithCall) fence(ctx context.Context, do string) int {
	r := api.FenceRequest{Do: do, Node: s.subject, Timeout: s.timeout, Delay: s.delay, Tolerance: s.tolerance}
	if tag, ok := s.Option("tag"); ok {
		r.Client = s.ToolName + "." + tag
	}
	verb := "fence"
	if do == api.FenceOn {
		verb = "unfence"
	}
	switch err := s.send(ctx, r); {
	case errors.Is(err, tool.ErrStopped):
		return s.end(tool.ExitDisconnected, "Couldn't %s %s: %s", verb, s.subject, notConnected)
	case err != nil:
		return s.end(stonithExitStatus(err), "Couldn't %s %s: %s", verb, s.subject, console.ErrorReason(err))
	}
	return s.end(tool.ExitOK, "")
}

// printList prints a list. Its items are either lines of text or, for XML, elements.
func (s *stonithCall) printList(title, noun string, lines []string, elements []*cib.Element) int {
	for _, line := range lines {
		s.Put(nil, "%s\n", line)
	}
	fmt.Fprintf(&s.page, "<h2>%s</h2>\n%s", title, htmlList(lines))
	list := tool.WithChildren(cib.NewElement("list", "name", strings.ToLower(title), "count", strconv.Itoa(len(elements))), elements...)
	return s.print(list, "%s\n", countFound(len(lines), noun))
}

// printNames prints a list of names. kind, unless empty, is the "name" attribute of each XML item.
func (s *stonithCall) printNames(title, noun, kind string, names []string) int {
	var items []*cib.Element
	for _, name := range names {
		item := tool.TextElement("item", name)
		if kind != "" {
			item.CreateAttr("name", kind)
		}
		items = append(items, item)
	}
	return s.printList(title, noun, names, items)
}

func countFound(n int, noun string) string {
	return fmt.Sprintf("%d %s found", n, report.Plural(n, noun))
}
