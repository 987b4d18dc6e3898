package crmattr

import (
	"cmp"
	"context"
	"reflect"
	"regexp"
	"slices"
	"time"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

const attrdUpdaterOptions = `
name|n=NAME          The name of the attribute.
node|N=NODE          The node. The default is this node.
update|U=VALUE       Set the attribute to this value.
update|v=VALUE       Same as --update.
update-both|B=VALUE  Like --update and --update-delay together.
update-delay|Y       Make --delay the default for later changes of the attribute.
delete|D             Delete the attribute.
query|Q              Print the value of the attribute. This is the default.
all|A                With --query, print the value on every node.
delay|d=TIME         Wait this long for further changes before writing the value to the CIB.
private|p            Do not write the attribute to the CIB.
set|s=ID             Put a new attribute into the attribute set with this ID.
set-name=ID          Same as --set.
section|S=SECTION    Ignored, as in Pacemaker.
refresh|R            Check that the cluster is running. The CIB always has the current values.
quiet|q              An option of Pacemaker 2.1. Has no effect.
pattern|P=REGEXP     Apply to all attributes whose names match.
utilization|z        Set a utilization attribute.
wait|W=UNTIL         With local or cluster, return only when the change is in the CIB. The default is no.
lifetime|l=LIFETIME  Ignored, as in Pacemaker.
`

// attrdUpdater implements attrd_updater(8), which reads and writes transient node attributes.
func attrdUpdater(ctx context.Context, a *tool.Buffered) int {
	a.RenameOptions(map[string]string{"set-name": "set"})
	// Some fence agents pass two commands. The last one applies.
	command := cmp.Or(a.LastOf("query", "update", "update-both", "update-delay", "delete", "refresh"), "query")
	if command == "update-delay" && a.HasOption("update") {
		command = "update-both"
	}
	pattern, err := regexp.Compile(a.LastValue("pattern"))
	switch name := a.LastValue("name"); {
	case !validWait(a.Invocation):
		return a.InvalidOption(invalidWait)
	case name == "" && !a.HasOption("pattern") && command != "refresh":
		return a.End(tool.ExitUsage, "Command requires --name or --pattern argument")
	case err != nil || a.HasOption("pattern") && (name != "" || command == "query"):
		return a.End(tool.ExitUsage, "--pattern requires a valid regular expression, and cannot be used with --name or --query")
	}
	doc, err := a.LoadCIB(ctx)
	switch {
	case err == tool.ErrStopped && command == "query":
		return a.End(tool.ExitDisconnected, "Could not connect to attribute manager: Connection refused")
	case err == tool.ErrStopped:
		return a.End(tool.ExitDisconnected, "Could not update %s=%s: Connection refused (111)",
			cmp.Or(a.LastValue("name"), a.LastValue("pattern"), "(null)"), cmp.Or(a.LastValue(a.LastOf("update", "update-both")), "(null)"))
	case err != nil:
		return a.CIBError(err)
	case command == "refresh":
		return a.End(tool.ExitOK, "")
	}
	private := privateAttributes(ctx, a.Invocation)
	if command == "query" {
		return queryAttribute(ctx, a, private.In(doc), a.LastValue("name"))
	}
	u := attributeUpdate{Buffered: a, command: command, doc: doc, private: private}
	if u.delayMS, err = parseDelayMS(a.Invocation); err != nil {
		return a.End(tool.ExitUsage, "%v", err)
	}
	if u.place, err = a.ResolveNode(ctx, doc, crmtools.AttributePlace{Scope: "status"}, a.LastValue("node")); err != nil {
		return a.End(tool.ExitNoSuch, "%v", err)
	}
	names := []string{a.LastValue("name")}
	if a.HasOption("pattern") {
		names = u.place.Named(private.In(doc), pattern)
	}
	for _, name := range names {
		if err := u.apply(ctx, name); err != nil {
			return a.CIBError(err)
		}
	}
	return a.End(tool.ExitOK, "")
}

const invalidWait = "--wait= must be one of 'no', 'local', 'cluster'"

// validWait reports whether --wait is absent or has a valid value.
func validWait(t *tool.Invocation) bool {
	return !t.HasOption("wait") || slices.Contains([]string{"no", "local", "cluster"}, t.LastValue("wait"))
}

// attributeUpdate is an invocation of attrd_updater that changes attributes.
type attributeUpdate struct {
	*tool.Buffered
	command string
	doc     *cib.Document
	private crmtools.PrivateAttributes
	place   crmtools.AttributePlace
	delayMS int64
}

// apply changes the value or the default delay of one attribute, or both.
func (u attributeUpdate) apply(ctx context.Context, name string) error {
	live := u.CIBFile() == ""
	if live && u.HasOption("delay") && (u.command == "update-delay" || u.command == "update-both") {
		if err := u.Submit(ctx, u.place.SetDelay(name, u.delayMS)); err != nil {
			return err
		}
	}
	if u.command == "update-delay" {
		return nil
	}
	if !u.HasOption("delay") {
		u.delayMS = u.private.DelayMS(u.place.NodeID, name)
	}
	var value *string
	if text := u.LastValue(u.LastOf("update", "update-both")); u.command != "delete" {
		value = &text
	}
	place := u.place.Transient(u.doc, name, value != nil && u.HasOption("utilization"))
	before := place.Value(u.doc, name)
	if before == nil {
		place.Set = u.LastValue("set")
	}
	hidden := u.private.Hides(u.doc, name, u.HasOption("private") && live)
	if err := u.Submit(ctx, place.Change(u.doc, name, value, u.delayMS, hidden)); err != nil {
		return err
	}
	if hidden || !live || u.delayMS == 0 || cmp.Or(u.LastValue("wait"), "no") == "no" || reflect.DeepEqual(before, value) {
		return nil
	}
	return u.awaitChange(ctx, place, name, before)
}

// awaitChange waits until the attribute's value differs from before, because of the delayed change or a later one.
func (u attributeUpdate) awaitChange(ctx context.Context, place crmtools.AttributePlace, name string, before *string) error {
	// Wait longer than the delay, because a change on another node restarts the delay timer.
	timeout := 2*time.Duration(u.delayMS)*time.Millisecond + 15*time.Second
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if doc, err := u.LoadCIB(ctx); err != nil || !reflect.DeepEqual(place.Value(doc, name), before) {
			return err
		}
	}
	return console.Fail("The change of %s has not taken effect within %v. It may still be applied later.", name, timeout)
}

// parseDelayMS returns the value of --delay in milliseconds, or 0 if the option is absent.
func parseDelayMS(t *tool.Invocation) (int64, error) {
	delay, given := t.Option("delay")
	ms, ok := value.Milliseconds(delay)
	if given && (!ok || ms < 0) {
		return 0, console.Fail("Invalid delay '%s'", delay)
	}
	return ms, nil
}

// queryAttribute prints the value of an attribute on one node, or with --all on every node. If only other nodes have
// the attribute, it prints an empty value instead of failing, because agents query each node in turn.
func queryAttribute(ctx context.Context, a *tool.Buffered, doc *cib.Document, name string) int {
	var only string
	if !a.HasOption("all") {
		place, err := a.ResolveNode(ctx, doc, crmtools.AttributePlace{Scope: "status"}, a.LastValue("node"))
		if err != nil {
			return a.End(tool.ExitNoSuch, "%v", err)
		}
		only = place.NodeName
	}
	known, printed := false, false
	putValue := func(host, value string) {
		printed = true
		a.Put(cib.NewElement("attribute", "name", name, "value", value, "host", host), "name=\"%s\" host=\"%s\" value=\"%s\"\n", name, host, value)
	}
	for _, n := range cib.NodeStates(doc) {
		at := crmtools.AttributePlace{Scope: "status", NodeID: cib.ID(n), NodeName: cib.NodeName(n)}
		pair := at.Transient(doc, name, false).Find(doc, name)
		if known = known || pair != nil; pair != nil && (only == "" || only == at.NodeName) {
			putValue(at.NodeName, cib.PairValue(pair))
		}
	}
	if !known {
		return a.End(tool.ExitConfig, "Could not query value of %s: attribute does not exist", name)
	}
	if !printed {
		putValue(only, "")
	}
	return a.End(tool.ExitOK, "")
}

// privateAttributes returns the private attributes of the running cluster. It returns nil if the CIB is a file or the
// cluster is stopped.
func privateAttributes(ctx context.Context, t *tool.Invocation) crmtools.PrivateAttributes {
	if t.CIBFile() != "" {
		return nil
	}
	state, err := t.RunningState(ctx)
	if err != nil {
		return nil
	}
	return state.Private
}
