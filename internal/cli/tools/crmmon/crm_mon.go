package crmmon

import (
	"context"
	"errors"
	"fmt"
	"html"
	"slices"
	"sort"
	"strconv"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/fence"
	"gpcs/internal/status"
)

const crmMonOptions = `
one-shot|1                Print the status once and exit. This is the default without --interval.
inactive|r                Include resources that are not running.
show-node-attributes|A    Show node attributes.
failcounts|f              Show fail counts.
group-by-node|n           Group the resources by node.
as-xml|X                  Print XML in the deprecated format. Use --output-as=xml.
operations|o              Show the operation history.
timing-details|t          Show the operation history with times.
tickets|c                 Show tickets.
fence-history|m:LEVEL     Show the fencing history, by level: 0 none, 1 failed and pending, 2 also the last successes, 3 all.
neg-locations|L:PREFIX    Show bans, optionally only those whose IDs have this prefix.
hide-headers|D            Omit the cluster summary.
show-detail|R             Show more details, such as node IDs and clone instances.
brief|b                   Summarize the resources by agent.
simple-status|s           Print one line for monitoring systems.
include|I=SECTIONS        Add these comma-separated sections.
exclude|U=SECTIONS        Omit these comma-separated sections.
node=NODE                 Show only this node or tag.
resource=RESOURCE         Show only this resource or tag.
disable-ncurses|N         Same as --output-as=text.
pending|j                 Show pending operations. This is the default.
interval|i=TIME           Update the terminal, or with --daemonize the file, at this interval.
html-title=TEXT           The title of the HTML page.
html-cgi                  Print CGI headers before the HTML page.
html-stylesheet=URL       Link this style sheet from the HTML page.
show-description          Show the descriptions of resources.
xml-file|x=FILE           Read the CIB from this file.
daemonize|d               Run in the background and keep the --output-to file up to date.
pid-file|p=FILE           With --daemonize, write the process ID to this file.
external-agent|E=PROGRAM  With --daemonize, run this program for each new operation result.
external-recipient|e=RECIPIENT  Pass this value to the program in CRM_notify_recipient.
watch-fencing|W           Also run the --external-agent program for each fencing result.
web-cgi|w                 Same as --output-as=html --html-cgi.
as-html|h=FILE            Same as --output-as=html --output-to=FILE.
`

// showCluster prints the cluster status once, as "crm_mon --one-shot" does.
func showCluster(ctx context.Context, t *tool.Invocation) int {
	a, code, done := t.Start(crmMonOptions, "html", "console")
	if done {
		return code
	}
	if text := checkMonOptions(a); text != "" {
		return a.InvalidOption("%s", text)
	}
	show, err := monShow(a.Invocation, a.XML || a.HasOption("as-xml"))
	if err != nil {
		return a.End(tool.ExitUsage, "%v", err)
	}
	t.XMLFile = a.LastValue("xml-file")
	stopped := errors.New("stopped")
	s, err := a.LoadStatus(ctx, stopped)
	switch {
	case err == stopped:
		a.Errors = console.NotConnected
		return a.End(tool.ExitDisconnected, "")
	case err != nil:
		return a.End(tool.ExitError, "%v", err)
	}
	view, err := s.View()
	if err != nil {
		return a.End(tool.ExitError, "%v", err)
	}
	if name, ok := a.Option("node"); ok {
		show.OnlyNode = console.NodesNamed(s.Doc, name)
	}
	if name, ok := a.Option("resource"); ok {
		if show.OnlyResource = console.ResourcesNamed(s.Doc, view, name); show.OnlyResource == nil {
			show.OnlyResource = []string{}
		}
	}
	filterHistory(a.Invocation, view)
	return printStatus(a, view, show)
}

// filterHistory removes the bans and the fencing events that the options exclude from a view.
func filterHistory(t *tool.Invocation, view *status.View) {
	banPrefix := t.LastValue("neg-locations")
	hidden := map[string]bool{} // fencing event states to hide
	for _, o := range t.Options {
		for name := range strings.SplitSeq(o.Value, ",") {
			if prefix, ok := strings.CutPrefix(name, "bans:"); ok && o.Name == "include" {
				banPrefix = prefix
			}
			if o.Name == "include" || o.Name == "exclude" {
				for _, state := range fencingSections[name] {
					hidden[state] = o.Name == "exclude"
				}
			}
		}
	}
	view.Bans = slices.DeleteFunc(view.Bans, func(b status.Ban) bool { return !strings.HasPrefix(b.ID, banPrefix) })
	level := t.LastValue("fence-history")
	isHidden := func(r fence.Record) bool {
		return hidden[r.State] || level == "0" || level == "1" && r.State == fence.Success
	}
	view.Fencing, view.PendingFencing = slices.DeleteFunc(view.Fencing, isHidden), slices.DeleteFunc(view.PendingFencing, isHidden)
	if level == "2" {
		view.Fencing = crmtools.LastFencingOfEachKind(view.Fencing)
	}
}

// fencingSections maps the sections of --include and --exclude to the states of the fencing events in them.
var fencingSections = map[string][]string{
	"fencing": {fence.Failed, fence.StatePending, fence.Success}, "fencing-failed": {fence.Failed},
	"fencing-pending": {fence.StatePending}, "fencing-succeeded": {fence.Success},
}

// checkMonOptions returns the error message for an invalid option value, or "" if all values are valid.
func checkMonOptions(a *tool.Buffered) string {
	if level, err := strconv.Atoi(a.LastValue("fence-history")); err == nil && (level < 0 || level > 3) {
		return "Fence history must be 0-3"
	}
	if span, given := a.Option("interval"); given {
		if _, ok := tool.DurationMS(span); !ok {
			return "Invalid value for -i: " + span
		}
	}
	return ""
}

// printStatus prints the view in the requested format and returns the exit status.
func printStatus(a *tool.Buffered, view *status.View, show status.Show) int {
	if view.Summary.DC == nil {
		show.Sections |= status.DC // always show the DC line if the cluster has no DC
	}
	switch {
	case a.HasOption("as-xml"):
		fmt.Fprint(a.Stdout, view.OldXML(show))
	case a.HasOption("simple-status"):
		line, ok := view.Simple()
		fmt.Fprintln(a.Stdout, line)
		if !ok {
			return tool.ExitError
		}
	case a.Format == "html":
		page := view.HTML(show, a.LastValue("html-title"))
		if sheet, ok := a.Option("html-stylesheet"); ok {
			page = strings.Replace(page, "</head>", `<link rel="stylesheet" href="`+html.EscapeString(sheet)+"\">\n</head>", 1)
		}
		if a.HasOption("html-cgi") {
			page = "Content-Type: text/html\n\n" + page
		}
		fmt.Fprint(a.Stdout, page)
	case a.XML:
		a.Body = view.Elements(show)
		return a.End(tool.ExitOK, "")
	default:
		return a.Succeed(nil, "%s", view.Text(show))
	}
	return tool.ExitOK
}

// monSections maps the section names of --include and --exclude to status sections.
var monSections = map[string]status.Section{
	"attributes": status.Attributes, "bans": status.Bans, "counts": status.Counts, "dc": status.DC,
	"failcounts": status.Failcounts, "failures": status.Failures, "nodes": status.Nodes,
	"operations": status.Operations, "options": status.Props, "resources": status.Resources, "stack": status.Stack,
	"summary": status.Headers, "tickets": status.Tickets, "times": status.Times,
	"all": status.All &^ status.Props, "default": status.Default,
	"fencing": status.Fencing, "fencing-succeeded": status.Fencing,
	// These names are accepted but select no section. filterHistory handles failed and pending fencing.
	"fencing-failed": 0, "fencing-pending": 0, "maint-mode": 0, "none": 0,
}

// sectionNames returns the valid values of the option "include" or "exclude", for an error message.
func sectionNames(option string) string {
	var names []string
	for name := range monSections {
		switch {
		case option == "include" && name == "bans":
			name = "bans[:PREFIX]"
		case option == "exclude" && name == "default":
			continue
		}
		if name != "all" {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return "all, " + strings.Join(names, ", ")
}

func monShow(t *tool.Invocation, xml bool) (status.Show, error) {
	show := status.Show{
		Sections: status.Default, Inactive: t.HasOption("inactive") || xml, Detail: t.HasOption("show-detail"),
		ByNode: t.HasOption("group-by-node"), Brief: t.HasOption("brief"), Timing: t.HasOption("timing-details"),
		Describe: t.HasOption("show-description"),
	}
	if xml {
		show.Sections = status.All
	}
	if t.HasOption("quiet") {
		show.Sections &^= status.Times
	}
	defaults := show.Sections
	for _, o := range t.Options {
		switch o.Name {
		case "show-node-attributes":
			show.Sections |= status.Attributes
		case "failcounts":
			show.Sections |= status.Failcounts
		case "operations", "timing-details":
			show.Sections |= status.Operations
		case "tickets":
			show.Sections |= status.Tickets
		case "neg-locations":
			show.Sections |= status.Bans
		case "fence-history":
			if o.Value != "0" && o.Value != "1" {
				show.Sections |= status.Fencing
			}
		case "hide-headers":
			show.Sections &^= status.Headers
		case "include", "exclude":
			if err := selectSections(t, &show, o, defaults); err != nil {
				return show, err
			}
		}
	}
	return show, nil
}

// selectSections applies one --include or --exclude option to show. defaults is the set of sections shown without such
// options.
func selectSections(t *tool.Invocation, show *status.Show, o tool.GivenOption, defaults status.Section) error {
	include := o.Name == "include"
	for _, name := range strings.Split(o.Value, ",") {
		if strings.HasPrefix(name, "bans:") {
			name = "bans"
		}
		section, ok := monSections[name]
		switch {
		case name == "": // an empty list
		case !ok, !include && name == "default":
			return fmt.Errorf("--%s options: %s", o.Name, sectionNames(o.Name))
		case include && name == "default":
			show.Sections = defaults
		case include && name == "none", !include && name == "all":
			show.Sections = 0
		case !include && name == "none":
			show.Sections = monSections["all"]
		case include:
			show.Sections |= section
		default:
			show.Sections &^= section
		}
	}
	return nil
}
