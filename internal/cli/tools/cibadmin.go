package tools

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
func cibadmin(ctx context.Context, a *bufferedCall) int {
	if len(a.rest) > 0 {
		return a.end(exitUsage, "non-option ARGV-elements: %s", strings.Join(a.rest, " "))
	}
	timeout, ok := a.timeout()
	if !ok {
		return a.invalidOption(invalidTimeout, a.last("timeout"))
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	if node := a.last("node"); node != "" && a.cibFile() == "" {
		state, err := a.runningState(ctx)
		if err == nil && !slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Online && m.Name == node }) {
			return a.end(exitNoSuch, "Node %s is not an online member of the cluster", node)
		}
	}
	if !a.xml {
		return a.cibCommand(ctx)
	}
	// With --output-as=xml, capture the text output and wrap it in the XML result.
	var out, errs bytes.Buffer
	inner := *a.toolCall
	call := *a.Call
	call.Stdout, call.Stderr = &out, &errs
	inner.Call = &call
	code := inner.cibCommand(ctx)
	switch text := out.String(); {
	case (a.has("md5-sum") || a.has("md5-sum-versioned")) && code == exitOK:
		a.put(cib.NewElement("md5-sum", "digest", strings.TrimSpace(text)), "")
	case text != "":
		output := cib.NewElement("output")
		output.CreateCData(text)
		a.put(output, "")
	}
	for _, line := range strings.Split(strings.TrimSpace(errs.String()), "\n") {
		if line != "" {
			a.addError("%s", line)
		}
	}
	return a.end(code, "")
}

func (t *toolCall) cibCommand(ctx context.Context) int {
	if code, ok := t.runWholeCIBCommand(ctx); ok {
		return code
	}
	for _, o := range []struct {
		option string
		run    func(context.Context) int
	}{
		{"query", t.cibQuery}, {"delete-all", t.cibDeleteAll}, {"delete", t.cibDelete}, {"modify", t.editWithInput("modify")},
		{"create", t.editWithInput("create")}, {"replace", t.editWithInput("replace")}, {"patch", t.editWithInput("patch")},
	} {
		if t.has(o.option) {
			return o.run(ctx)
		}
	}
	return t.cibQuery(ctx)
}

func (t *toolCall) cibQuery(ctx context.Context) int {
	if !t.has("xpath") && t.warnOfScope() && t.last("scope") != "cib" {
		return t.callFailed(cib.ErrNotFound)
	}
	read := t.loadCIB
	if t.has("show-access") {
		if code, ok := t.checkShowAccess(); !ok {
			return code
		}
		read = t.loadUnfilteredCIB
	}
	doc, err := read(ctx)
	switch {
	case err == errToolStopped:
		fmt.Fprintln(t.Stderr, "cibadmin: Could not connect to the CIB: Transport endpoint is not connected")
		return ExitDisconnected
	case err != nil:
		return t.callFailed(err)
	}
	found, err := t.cibMatches(doc)
	if err != nil {
		return t.callFailed(err)
	}
	if t.has("node-path") {
		for _, e := range found {
			fmt.Fprintln(t.Stdout, crmtools.Path(e))
		}
		return exitOK
	}
	result := found[0]
	if len(found) > 1 {
		result = withChildren(cib.NewElement("xpath-query"))
		for _, e := range found {
			result.AddChild(e.Copy())
		}
	}
	if t.has("show-access") {
		return t.showAccess(doc, result)
	}
	if result.Tag == "cib" && t.cibFile() == "" {
		slices.SortStableFunc(result.Attr, func(a, b cib.Attr) int { return rootAttributeRank(a) - rootAttributeRank(b) })
	}
	fmt.Fprint(t.Stdout, string(cib.Print(result)))
	return exitOK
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
func (t *toolCall) cibMatches(doc *cib.Document) ([]*cib.Element, error) {
	scope := t.last("scope")
	if !crmtools.IsSection(scope) {
		scope = "" // warnOfScope has already printed a warning
	}
	found, err := crmtools.Query(doc, scope, t.last("xpath"))
	for i, e := range found {
		if t.has("no-children") {
			found[i] = e.Copy()
			found[i].Child = nil
		}
	}
	return found, err
}

// showAccess prints a part of the CIB with the acting user's access to it.
func (t *toolCall) showAccess(doc *cib.Document, part *cib.Element) int {
	text, out := string(cibacl.ShowAccess(doc, part, *t.actingUser(), t.accessStyle())), t.Stdout
	if terminal := console.UnwrapWriter(out); console.IsTerminal(terminal) {
		pieces := strings.Split(text, "\x1b") // XML cannot contain ESC, so each one starts a color code
		for i := range pieces {
			pieces[i] = printable.Text(pieces[i])
		}
		text, out = strings.Join(pieces, "\x1b"), terminal
	}
	fmt.Fprint(out, text)
	return exitOK
}

// accessStyle returns the style of --show-access. The default is "color" on a terminal and "text" otherwise.
func (t *toolCall) accessStyle() string {
	style := t.last("show-access")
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
func (t *toolCall) checkShowAccess() (status int, ok bool) {
	style, as := t.accessStyle(), t.actingUser()
	switch {
	case !slices.Contains(cibacl.AccessStyles, style):
		return t.errorf(exitUsage, "Unrecognized value for --show-access: \"%s\"", style), false
	case as == nil:
		return t.errorf(exitUsage, "The supplied command requires -U user specified."), false
	case as.User == "root" || as.User == "hacluster":
		return t.errorf(exitConfig, "Could not evaluate access per request (%s, error: Already in requested state)", as.User), false
	}
	return exitOK, true
}
