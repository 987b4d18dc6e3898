package program

import (
	"context"
	"regexp"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
	"gpcs/internal/console"
	"gpcs/internal/helper"
)

const attrdUpdaterOptions = `
name|n=NAME          The name of the attribute.
node|N=NODE          The node. The default is this node.
update|U=VALUE       Set the attribute to this value.
update|v=VALUE       Same as --update.
update-both|B=VALUE  Set the value, and the delay that --delay gives.
update-delay|Y       Set only the delay. Without a value to set, this has no effect.
delete|D             Delete the attribute.
query|Q              Print the value of the attribute.
all|A                With --query, print the value on every node.
delay|d=TIME         Wait this long for further changes before writing the value to the CIB.
private|p            Do not write the attribute to the CIB.
set-name|S=NAME      Accepted for compatibility. Has no effect.
set|s=NAME           Accepted for compatibility. Has no effect.
refresh|R            Do nothing, because the CIB already has the current values.
quiet|q              Accepted for compatibility. Has no effect.
verbose|V            Accepted for compatibility. Has no effect.
pattern|P=REGEXP     Apply to all attributes whose names match.
utilization|z        Set a utilization attribute.
wait|W=UNTIL         Accepted for compatibility. Has no effect.
version|$            Print the version.
lifetime|l=LIFETIME  Accepted for compatibility. Has no effect.
`

// attrdUpdater reads and writes attributes that last until the node leaves.
// With a delay they are written once that long no other node has changed its own.
func attrdUpdater(ctx context.Context, a *answer) int {
	name, _ := a.value("name")
	value, update := a.value("update")
	if both, ok := a.value("update-both"); ok {
		value, update = both, true
	}
	if a.has("refresh") || (a.has("update-delay") && !update) {
		return a.end(exitOK, "")
	}
	if name == "" && !a.has("pattern") {
		return a.end(exitUsage, "Command requires --name argument")
	}
	names, err := regexp.Compile(a.last("pattern"))
	if err != nil || a.has("pattern") && (name != "" || a.has("query")) {
		return a.end(exitUsage, "--pattern takes a regular expression in the place of --name, and is for changes")
	}
	doc, err := a.document(ctx)
	switch {
	case err == errToolStopped:
		return a.end(ExitDisconnected, "Could not connect to attrd: Connection refused")
	case err != nil:
		return a.failed(err)
	}
	private := a.private(ctx)
	// fence agents give two: what they want is the last one
	if a.lastOf("query", "update", "update-both", "delete") == "query" {
		return a.queryAttribute(ctx, private.In(doc), name)
	}
	if update = update && a.lastOf("update", "update-both", "delete") != "delete"; !update && !a.has("delete") {
		return a.end(exitUsage, "Must specify exactly one of: --query, --update, --delete")
	}
	place, err := a.onNode(ctx, doc, helper.AttributePlace{Scope: "status"}, a.last("node"))
	if err != nil {
		return a.end(exitNoSuch, "%v", err)
	}
	meant := []string{name}
	if a.has("pattern") {
		meant = place.Named(private.In(doc), names)
	}
	wait, err := a.dampening()
	if err != nil {
		return a.end(exitUsage, "%v", err)
	}
	for _, name := range meant {
		at, set := place.Transient(doc, name, update && a.has("utilization")), &value
		if !update {
			set = nil
		}
		r := at.Change(doc, name, set, wait, private.Hides(doc, name, a.has("private") && a.cibFile() == ""))
		if err := a.submit(ctx, r); err != nil {
			return a.failed(err)
		}
	}
	return a.end(exitOK, "")
}

// dampening is what the delay asks for in milliseconds, 0 if there is none.
func (t *toolCall) dampening() (int64, error) {
	delay, given := t.value("delay")
	ms, ok := value.Milliseconds(delay)
	if given && (!ok || ms < 0) {
		return 0, console.Fail("Invalid delay '%s'", delay)
	}
	return ms, nil
}

// queryAttribute prints the value on one node, or with --all on every node. One that only
// other nodes have is empty here: agents ask for those of all nodes, one after the other.
func (a *answer) queryAttribute(ctx context.Context, doc *cib.Document, name string) int {
	var only string
	if !a.has("all") {
		place, err := a.onNode(ctx, doc, helper.AttributePlace{Scope: "status"}, a.last("node"))
		if err != nil {
			return a.end(exitNoSuch, "%v", err)
		}
		only = place.NodeName
	}
	known, said := false, false
	say := func(host, value string) {
		said = true
		a.put(cib.NewElement("attribute", "name", name, "value", value, "host", host), "name=\"%s\" host=\"%s\" value=\"%s\"\n", name, host, value)
	}
	for _, n := range cib.NodeStates(doc) {
		at := helper.AttributePlace{Scope: "status", NodeID: cib.ID(n), NodeName: n.SelectAttrValue("uname", "")}
		pair := at.Transient(doc, name, false).Find(doc, name)
		if known = known || pair != nil; pair != nil && (only == "" || only == at.NodeName) {
			say(at.NodeName, pair.SelectAttrValue("value", ""))
		}
	}
	if !known {
		return a.end(exitNoSuch, "Could not query value of %s: attribute does not exist", name)
	}
	if !said {
		say(only, "")
	}
	return a.end(exitOK, "")
}

// private returns those of the running cluster; a file has none.
func (t *toolCall) private(ctx context.Context) helper.PrivateAttributes {
	if t.cibFile() != "" {
		return nil
	}
	state, err := t.running(ctx)
	if err != nil {
		return nil
	}
	return state.Private
}
