package program

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/console"
	"gpcs/internal/helper"
	"gpcs/internal/printable"
)

const cibadminOptions = "query|Q xpath|A= scope|o= no-children|n node-path|e local|l sync-call|s force|f modify|M create|C replace|R delete|D " +
	"delete-all|d patch|P xml-text|X= xml-file|x= xml-pipe|p allow-create|c verbose|V timeout|t= version|$ upgrade|u " +
	"erase|E bump|B score empty|a md5-sum|5 user|U= node|N= show-access|S: md5-sum-versioned|6"

// cibadmin reads the document and changes it by the field's operations.
func cibadmin(ctx context.Context, a *answer) int {
	if !a.xml {
		return a.cibCommand(ctx)
	}
	// As XML the same text stands inside a result.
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
	if code, ok := t.cibWhole(ctx); ok {
		return code
	}
	for _, o := range []struct {
		option string
		run    func(context.Context) int
	}{
		{"query", t.cibQuery}, {"delete-all", t.cibDeleteAll}, {"delete", t.cibDelete}, {"modify", t.onGiven("modify")},
		{"create", t.onGiven("create")}, {"replace", t.onGiven("replace")}, {"patch", t.onGiven("patch")},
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
	read := t.document
	if t.has("show-access") {
		if code, ok := t.mayShowAccess(); !ok {
			return code
		}
		read = t.wholeDocument
	}
	doc, err := read(ctx)
	switch {
	case err == errToolStopped:
		fmt.Fprintln(t.Stderr, "cibadmin: Could not connect to the CIB: Transport endpoint is not connected")
		return ExitDisconnected
	case err != nil:
		return t.callFailed(err)
	}
	found, err := t.cibFound(doc)
	if err != nil {
		return t.callFailed(err)
	}
	if t.has("node-path") {
		for _, e := range found {
			fmt.Fprintln(t.Stdout, helper.Path(e))
		}
		return exitOK
	}
	answer := found[0]
	if len(found) > 1 {
		answer = within(cib.NewElement("xpath-query"))
		for _, e := range found {
			answer.AddChild(e.Copy())
		}
	}
	if t.has("show-access") {
		return t.showAccess(doc, answer)
	}
	if answer.Tag == "cib" && t.cibFile() == "" {
		slices.SortStableFunc(answer.Attr, func(a, b cib.Attr) int { return place(a) - place(b) })
	}
	fmt.Fprint(t.Stdout, string(cib.Print(answer)))
	return exitOK
}

// firstAttributes are those of the document as a running cluster has them, in its order.
// Performance Co-Pilot's agent takes the time of the last change from its place among them.
var firstAttributes = strings.Fields("crm_feature_set validate-with epoch num_updates admin_epoch " +
	"cib-last-written update-origin update-client update-user have-quorum dc-uuid")

func place(a cib.Attr) int {
	if i := slices.Index(firstAttributes, a.Key); i >= 0 {
		return i
	}
	return len(firstAttributes)
}

// cibFound returns the parts of the document that are asked for.
func (t *toolCall) cibFound(doc *cib.Document) ([]*cib.Element, error) {
	scope := t.last("scope")
	if !helper.IsSection(scope) {
		scope = "" // it was warned of
	}
	found, err := helper.Query(doc, scope, t.last("xpath"))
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
	text, out := string(doc.ShowAccess(part, *t.actingUser(), t.accessStyle())), t.Stdout
	if terminal := console.Under(out); console.IsTerminal(terminal) {
		pieces := strings.Split(text, "\x1b") // XML cannot hold ESC, so each one begins a color of ShowAccess
		for i := range pieces {
			pieces[i] = printable.Text(pieces[i])
		}
		text, out = strings.Join(pieces, "\x1b"), terminal
	}
	fmt.Fprint(out, text)
	return exitOK
}

// accessStyle is the form of --show-access: colors for people at a terminal
// unless another is asked for.
func (t *toolCall) accessStyle() string {
	style := t.last("show-access")
	if style != "" && style != "auto" {
		return style
	}
	if console.IsTerminal(console.Under(t.Stdout)) {
		return "color"
	}
	return "text"
}

// mayShowAccess tells whether --show-access can be answered, or says why not.
func (t *toolCall) mayShowAccess() (status int, ok bool) {
	style, as := t.accessStyle(), t.actingUser()
	switch {
	case !slices.Contains(cib.AccessStyles, style):
		return t.fails(exitUsage, "Unrecognized value for --show-access: \"%s\"", style), false
	case as == nil:
		return t.fails(exitUsage, "The supplied command requires -U user specified."), false
	case as.User == "root" || as.User == "hacluster":
		return t.fails(exitConfig, "Could not evaluate access per request (%s, error: Already in requested state)", as.User), false
	}
	return exitOK, true
}
