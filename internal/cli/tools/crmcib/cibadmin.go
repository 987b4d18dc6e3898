package crmcib

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/api"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

const cibadminOptions = `
query|Q              Print the CIB, or the part that --scope or --xpath selects.
xpath|A=XPATH        Apply to the elements that match this expression.
scope|o=SECTION      Apply to this section, such as resources or constraints.
no-children|n        With --query, omit the children of the element.
node-path|e          With --xpath, print the paths of the matches instead of their XML.
local|l              An option of Pacemaker 2.1. Queries always read this node's copy of the CIB.
sync-call|s          Wait for the call to complete. This is the default.
force|f              Allow --erase, --upgrade and --delete-all.
modify|M             Merge the input into the element with the same tag and ID.
create|C             Add the input to the CIB.
replace|R            Replace the matching element with the input.
delete|D             Delete the first element that matches the input or --xpath.
delete-all|d         Delete all elements that match --xpath.
patch|P              Apply the input as a patch in the format of crm_diff.
xml-text|X=XML       Use this text as the input.
xml-file|x=FILE      Read the input from this file.
xml-pipe|p           Read the input from standard input.
allow-create|c       With --modify, create the element if it does not exist.
verbose|V            Print more details and log CIB changes. Give it four times to also log reads and the exit status.
timeout|t=SECONDS    Fail if the cluster has not responded within this time.
version|$            Print the version.
upgrade|u            Upgrade the CIB to the newest schema.
erase|E              Delete the whole configuration.
bump|B               Increase the epoch of the CIB by one.
score                With --modify, treat the values NAME++ and NAME+=N as additions. This is the default.
empty|a:SCHEMA       Print an empty CIB that uses this schema, or the newest one.
features|!           Print the version and the supported features.
md5-sum|5            Print the on-disk digest of the input.
user|U=USER          Apply the ACLs of this user.
node|N=NODE          Fail unless this node is online. All online nodes share one CIB.
show-access|S:STYLE  Mark the user's access to each element: namespace, text or color.
md5-sum-versioned|6  Print the versioned digest of the input.
`

// cibadmin implements cibadmin(8), which queries and changes the CIB as XML.
func cibadmin(ctx context.Context, a *tool.Buffered) int {
	if len(a.Operands) > 0 { // Pacemaker refuses them, but scripts for gpcs may have them
		a.Errorf(tool.ExitOK, "warning: ignoring the extra arguments '%s'. To select a section, use --scope", strings.Join(a.Operands, " "))
	}
	timeout, ok := a.TimeoutOption()
	if !ok {
		return a.InvalidOption(tool.InvalidTimeout, a.LastValue("timeout"))
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	if node := a.LastValue("node"); node != "" && a.CIBFile() == "" {
		state, err := a.RunningState(ctx)
		if err == nil && !slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Online && m.Name == node }) {
			return a.End(tool.ExitNoSuch, "Node %s is not an online member of the cluster", node)
		}
	}
	if !a.XML {
		return cibCommand(ctx, a.Invocation)
	}
	// With --output-as=xml, capture the text output and wrap it in the XML result.
	var out, errs bytes.Buffer
	inner := *a.Invocation
	call := *a.Call
	call.Stdout, call.Stderr = &out, &errs
	inner.Call = &call
	code := cibCommand(ctx, &inner)
	switch text := out.String(); {
	case (a.HasOption("md5-sum") || a.HasOption("md5-sum-versioned")) && code == tool.ExitOK:
		a.Put(cib.NewElement("md5-sum", "digest", strings.TrimSpace(text)), "")
	case text != "":
		output := cib.NewElement("output")
		output.CreateCData(text)
		a.Put(output, "")
	}
	for _, line := range strings.Split(strings.TrimSpace(errs.String()), "\n") {
		if line != "" {
			a.AddError("%s", line)
		}
	}
	return a.End(code, "")
}

func cibCommand(ctx context.Context, t *tool.Invocation) int {
	if code, ok := runWholeCIBCommand(ctx, t); ok {
		return code
	}
	for _, o := range []struct {
		option string
		run    tool.Main
	}{
		{"query", cibQuery}, {"delete-all", cibDeleteAll}, {"delete", cibDelete}, {"modify", editWithInput("modify")},
		{"create", editWithInput("create")}, {"replace", editWithInput("replace")}, {"patch", editWithInput("patch")},
	} {
		if t.HasOption(o.option) {
			return o.run(ctx, t)
		}
	}
	return cibQuery(ctx, t)
}

func cibQuery(ctx context.Context, t *tool.Invocation) int {
	if !t.HasOption("xpath") && warnOfScope(t) && t.LastValue("scope") != "cib" {
		return callFailed(t, cib.ErrNotFound)
	}
	read := t.LoadCIB
	if t.HasOption("show-access") {
		if code, ok := checkShowAccess(t); !ok {
			return code
		}
		read = t.LoadUnfilteredCIB
	}
	doc, err := read(ctx)
	switch {
	case err == tool.ErrStopped:
		fmt.Fprintln(t.Stderr, "cibadmin: Could not connect to the CIB: Transport endpoint is not connected")
		return tool.ExitDisconnected
	case err != nil:
		return callFailed(t, err)
	}
	found, err := cibMatches(t, doc)
	if err != nil {
		return callFailed(t, err)
	}
	if t.HasOption("node-path") {
		for _, e := range found {
			fmt.Fprintln(t.Stdout, crmtools.Path(e))
		}
		return tool.ExitOK
	}
	result := found[0]
	if len(found) > 1 {
		result = tool.WithChildren(cib.NewElement("xpath-query"))
		for _, e := range found {
			result.AddChild(e.Copy())
		}
	}
	if t.HasOption("show-access") {
		return showAccess(t, doc, result)
	}
	if result.Tag == "cib" && t.CIBFile() == "" {
		slices.SortStableFunc(result.Attr, func(a, b cib.Attr) int { return rootAttributeRank(a) - rootAttributeRank(b) })
	}
	fmt.Fprint(t.Stdout, string(cib.Print(result)))
	return tool.ExitOK
}

// rootAttributeOrder lists the attributes of the cib element in the order in which a running Pacemaker cluster prints
// them. The Performance Co-Pilot agent finds the time of the last change by its position.
var rootAttributeOrder = strings.Fields("crm_feature_set validate-with epoch num_updates admin_epoch " +
	"cib-last-written update-origin update-client update-user have-quorum dc-uuid")

func rootAttributeRank(a cib.Attr) int {
	if i := slices.Index(rootAttributeOrder, a.Key); i >= 0 {
		return i
	}
	return len(rootAttributeOrder)
}

// cibMatches returns the CIB elements that --scope and --xpath select. With --no-children, it returns copies without
// children.
func cibMatches(t *tool.Invocation, doc *cib.Document) ([]*cib.Element, error) {
	scope := t.LastValue("scope")
	if !crmtools.IsSection(scope) {
		scope = "" // warnOfScope has already printed a warning
	}
	found, err := crmtools.Query(doc, scope, t.LastValue("xpath"))
	for i, e := range found {
		if t.HasOption("no-children") {
			found[i] = e.Copy()
			found[i].Child = nil
		}
	}
	return found, err
}

// showAccess prints a part of the CIB with the acting user's access to it.
func showAccess(t *tool.Invocation, doc *cib.Document, part *cib.Element) int {
	text, out := string(cibacl.ShowAccess(doc, part, *t.ActingUser(), accessStyle(t))), t.Stdout
	if terminal := console.UnwrapWriter(out); console.IsTerminal(terminal) {
		pieces := strings.Split(text, "\x1b") // XML cannot contain ESC, so each one starts a color code
		for i := range pieces {
			pieces[i] = printable.Text(pieces[i])
		}
		text, out = strings.Join(pieces, "\x1b"), terminal
	}
	fmt.Fprint(out, text)
	return tool.ExitOK
}

// accessStyle returns the style of --show-access. The default is "color" on a terminal and "text" otherwise.
func accessStyle(t *tool.Invocation) string {
	style := t.LastValue("show-access")
	if style != "" && style != "auto" {
		return style
	}
	if console.IsTerminal(console.UnwrapWriter(t.Stdout)) {
		return "color"
	}
	return "text"
}

// checkShowAccess reports whether the options are valid for --show-access. If not, it prints the reason and returns the
// exit status.
func checkShowAccess(t *tool.Invocation) (status int, ok bool) {
	style, as := accessStyle(t), t.ActingUser()
	switch {
	case !slices.Contains(cibacl.AccessStyles, style):
		return t.Errorf(tool.ExitUsage, "Unrecognized value for --show-access: \"%s\"", style), false
	case as == nil:
		return t.Errorf(tool.ExitUsage, "The supplied command requires -U user specified."), false
	case as.User == "root" || as.User == "hacluster":
		return t.Errorf(tool.ExitConfig, "Could not evaluate access per request (%s, error: Already in requested state)", as.User), false
	}
	return tool.ExitOK, true
}
