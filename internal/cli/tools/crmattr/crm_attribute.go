package crmattr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/admin/property"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cli/tools/tool"
)

const crmAttributeOptions = `
name|n=NAME           The name of the attribute or cluster property.
attr-name=NAME        Same as --name.
node|N=NODE           Apply to an attribute of this node.
uname|U=NODE          Same as --node.
node-uname=NODE       Same as --node.
node-uuid|u=NODE      Same as --node.
pattern|P=REGEXP      Apply to all attributes whose names match.
lifetime|l=LIFETIME   Use a transient (reboot) or a permanent (forever) node attribute.
update|v=VALUE        Set the attribute to this value.
attr-value=VALUE      Same as --update.
query|G               Print the value. This is the default.
get-value             Same as --query.
delete|D              Delete the attribute.
delete-attr           Same as --delete.
quiet|q               Print only the value.
type|t=SECTION        Use the section crm_config, nodes, status, rsc_defaults or op_defaults.
utilization|z         Apply to a utilization attribute of the node.
default|d=VALUE       With --query, print this value if the attribute is not set.
promotion|p:RESOURCE  Apply to the promotion score of this resource, or of the calling agent's resource.
set-name|s=ID         Use the attribute set with this ID.
id|i=ID               Use the attribute with this XML ID.
attr-id=ID            Same as --id.
score                 Treat the values value++ and value+=N as additions. This is the default.
list-options|L=TYPE   Describe the available options of this type: cluster.
all|a                 With --list-options, include advanced and deprecated options.
wait|W=UNTIL          With local or cluster, wait for the DC even during an outage. The default is no.
`

const crmMasterOptions = `
resource|r=RESOURCE  The resource. The default is the calling agent's resource.
version|$            Print the version.
verbose|V            Print more details and log CIB changes. Give it four times to also log reads and the exit status.
quiet-old|Q          Same as --quiet.
` + crmAttributeOptions

// oldAttributeOptions maps deprecated option names to their current names.
var oldAttributeOptions = map[string]string{"attr-name": "name", "attr-value": "update", "get-value": "query", "delete-attr": "delete",
	"attr-id": "id", "uname": "node", "node-uname": "node", "node-uuid": "node"}

// crmAttribute implements crm_attribute(8), which reads and writes node attributes and cluster properties.
func crmAttribute(ctx context.Context, a *tool.Buffered) int {
	if !validWait(a.Invocation) {
		return a.InvalidOption(invalidWait)
	}
	a.RenameOptions(oldAttributeOptions)
	if kind, ok := a.Option("list-options"); ok {
		if kind != "cluster" {
			return a.End(tool.ExitUsage, "Invalid --list-options value '%s'. Allowed values: cluster", kind)
		}
		return a.ListOptions(crmtools.ClusterOptions())
	}
	if a.HasOption("name") && a.HasOption("pattern") {
		return a.End(tool.ExitUsage, "Error: --name and --pattern cannot be used at the same time")
	}
	name, _ := a.Option("name")
	if rsc, ok := a.Option("promotion"); ok {
		if rsc == "" {
			rsc = os.Getenv("OCF_RESOURCE_INSTANCE")
		}
		if rsc == "" {
			return a.End(tool.ExitUsage, "-p/--promotion must be called from an OCF resource agent or with a resource ID specified")
		}
		name = "master-" + rsc
	}
	return (&attributeTool{Buffered: a, name: name}).run(ctx)
}

// crmMaster implements crm_master, the older equivalent of "crm_attribute --promotion". It reads and writes a promotion
// score, by default that of the calling agent's resource.
func crmMaster(ctx context.Context, t *tool.Invocation) int {
	if err := t.Parse(crmMasterOptions); err != nil {
		return t.UsageError(err)
	}
	rsc, ok := t.Option("resource")
	if !ok {
		rsc = os.Getenv("OCF_RESOURCE_INSTANCE")
	}
	if rsc == "" {
		fmt.Fprintln(t.Stderr, "error: No resource specified")
		return tool.ExitError
	}
	t.ToolName = "crm_attribute" // Pacemaker's crm_master is a wrapper, so its messages have this name
	t.RenameOptions(oldAttributeOptions)
	t.RenameOptions(map[string]string{"quiet-old": "quiet"})
	if t.LastOf("type", "lifetime") == "" {
		t.Options = append(t.Options, tool.GivenOption{Name: "lifetime", Value: "forever"})
	}
	return runAttribute(ctx, t, "master-"+rsc)
}

// runAttribute runs crm_attribute with the parsed options for the attribute name.
func runAttribute(ctx context.Context, t *tool.Invocation, name string) int {
	return (&attributeTool{Buffered: &tool.Buffered{Invocation: t, Format: "text"}, name: name}).run(ctx)
}

// attributeTool is one invocation of crm_attribute.
type attributeTool struct {
	*tool.Buffered
	name  string
	doc   *cib.Document
	place crmtools.AttributePlace
}

func (a *attributeTool) run(ctx context.Context) int {
	command := cmp.Or(a.LastOf("update", "delete", "query"), "query")
	if command != "query" && a.name == "" && !a.HasOption("name") && !a.HasOption("pattern") {
		return a.End(tool.ExitUsage, "Error: must specify attribute name or pattern to %s", command)
	}
	if _, err := regexp.Compile(a.LastValue("pattern")); err != nil {
		return a.End(tool.ExitUsage, "Error: --pattern is not a valid regular expression: %v", err)
	}
	var err error
	if a.doc, err = a.LoadCIB(ctx); err != nil {
		if errors.Is(err, cibacl.ErrDenied) {
			return a.End(tool.ExitDenied, "Error performing operation: Permission denied")
		}
		return a.CIBError(err)
	}
	if a.place, err = attributePlace(ctx, a.Invocation, a.doc); err != nil {
		return a.End(tool.ExitNoSuch, "%v", err)
	}
	if lifetime, ok := a.Option("lifetime"); ok && lifetime != "reboot" && lifetime != "forever" {
		return a.End(tool.ExitNoMessage, "Error performing operation: No message of desired type")
	}
	a.place.Set, _ = a.Option("set-name")
	found := a.matches()
	switch {
	case command == "query":
		return a.query(found)
	case a.HasOption("pattern") && a.isLiveTransient():
		return a.changeEach(ctx, command, found)
	case command == "delete":
		return a.remove(ctx, found)
	}
	return a.update(ctx, found)
}

// isLiveTransient reports whether the attribute is a transient attribute in a running cluster.
func (a *attributeTool) isLiveTransient() bool {
	return a.place.Section() == "status" && a.CIBFile() == ""
}

// changeEach updates or deletes each transient attribute with its own request, which the daemon can queue during an outage.
func (a *attributeTool) changeEach(ctx context.Context, command string, found []*cib.Element) int {
	for _, p := range found {
		var value *string
		if command == "update" {
			value = new(a.LastValue("update"))
		}
		if err := a.Submit(ctx, a.place.Change(a.doc, cib.Name(p), value, 0, false)); err != nil {
			status, text := tool.DescribeCIBError(err)
			return a.End(status, "Error performing operation: %s", text)
		}
	}
	return a.End(tool.ExitOK, "")
}

// matches returns the nvpair elements that the name, --pattern and --id select.
func (a *attributeTool) matches() []*cib.Element {
	id, byID := a.Option("id")
	pattern, _ := a.Option("pattern")
	re, err := regexp.Compile(pattern)
	var found []*cib.Element
	for _, p := range a.place.Pairs(a.doc) {
		name := cib.Name(p)
		switch {
		case a.HasOption("pattern") && (err != nil || !re.MatchString(name)):
		case !a.HasOption("pattern") && (a.name != "" || a.HasOption("name")) && name != a.name:
		case byID && cib.ID(p) != id:
		default:
			found = append(found, p)
		}
	}
	return found
}

// synonyms returns the nvpairs that set the selected cluster property under its other name.
func (a *attributeTool) synonyms() []*cib.Element {
	if a.place.Scope != "crm_config" || a.place.Set != "" || a.HasOption("id") || a.HasOption("pattern") {
		return nil
	}
	return option.SynonymPairs(a.doc, a.name)
}

func (a *attributeTool) query(found []*cib.Element) int {
	id := ""
	if v := a.LastValue("id"); v != "" {
		id = " id=" + v
	}
	putValue := func(name, value string) {
		e := cib.NewElement("attribute", "name", name, "value", value, "scope", a.place.Section())
		if id != "" {
			e.CreateAttr("id", a.LastValue("id"))
		}
		if a.HasOption("quiet") {
			a.Put(e, "%s\n", value)
		} else {
			a.Put(e, "scope=%s%s name=%s value=%s\n", a.place.Section(), id, name, value)
		}
	}
	for _, p := range found {
		putValue(cib.Name(p), cib.PairValue(p))
	}
	if others := a.synonyms(); found == nil && len(others) > 0 {
		putValue(a.name, option.Read(a.doc, 0).Get(cib.Name(others[0])))
	} else if value, ok := a.Option("default"); ok && found == nil {
		putValue(a.name, value)
	} else if found == nil {
		return a.End(tool.ExitNoSuch, "Error performing operation: No such device or address")
	}
	return a.End(tool.ExitOK, "")
}

// reportAmbiguous lists the attributes that share a name, and returns an error that tells the user to select one by ID.
func (a *attributeTool) reportAmbiguous(found []*cib.Element) int {
	a.Put(nil, "Multiple attributes match name=%s\n", a.name)
	for _, p := range found {
		a.Put(nil, "  Value: %s \t(id=%s)\n", cib.PairValue(p), cib.ID(p))
	}
	return a.End(tool.ExitMultiple, "Please choose from one of the matches below and supply the 'id' with --attr-id")
}

func (a *attributeTool) remove(ctx context.Context, found []*cib.Element) int {
	if len(found) > 1 && !a.HasOption("pattern") {
		return a.reportAmbiguous(found)
	}
	var ops []cib.Op
	for _, p := range append(found, a.synonyms()...) {
		id := cib.ID(p)
		ops = append(ops, cib.Op{Kind: cib.Delete, Path: crmtools.Path(p)})
		if a.HasOption("id") {
			id = "(null)" // Pacemaker's crm_attribute prints this too
		}
		if a.HasOption("quiet") || a.isLiveTransient() {
			continue // deleting a transient attribute in a running cluster prints nothing
		}
		what, in := "attribute", ""
		if a.place.NodeID == "" {
			what = "option"
		}
		if a.place.Set != "" {
			in = " set=" + a.place.Set
		}
		a.Put(nil, "Deleted %s %s: id=%s%s name=%s\n", a.place.Section(), what, id, in, cib.Name(p))
	}
	return a.apply(ctx, ops)
}

func (a *attributeTool) update(ctx context.Context, found []*cib.Element) int {
	value, _ := a.Option("update")
	if a.HasOption("pattern") {
		var ops []cib.Op
		for _, p := range found {
			ops = append(ops, a.place.Put(a.doc, cib.Name(p), cib.ID(p), value))
		}
		return a.apply(ctx, ops)
	}
	if len(found) > 1 {
		return a.reportAmbiguous(found)
	}
	if lost := property.ObsoleteWarning(a.doc, a.name); lost != "" && a.place.Scope == "crm_config" {
		a.AddError("warning: %s", lost)
	}
	ops := []cib.Op{a.place.Put(a.doc, a.name, a.LastValue("id"), value)}
	for _, p := range a.synonyms() {
		ops = append(ops, a.place.Put(a.doc, cib.Name(p), cib.ID(p), value))
	}
	return a.apply(ctx, ops)
}

func (a *attributeTool) apply(ctx context.Context, ops []cib.Op) int {
	var d *txn.Dampen
	if a.place.Section() == "status" && a.name != "" { // this change supersedes a delayed change from attrd_updater
		d = &txn.Dampen{Attribute: a.name, Node: a.place.NodeID}
		if value, ok := a.Option("update"); ok && a.LastOf("update", "delete") == "update" {
			d.Value = &value
		}
	}
	if ops == nil && (d == nil || a.CIBFile() != "") {
		return a.End(tool.ExitOK, "")
	}
	if err := a.Submit(ctx, txn.Request{Ops: ops, Dampen: d}); err != nil {
		status, text := tool.DescribeCIBError(err)
		if value, ok := a.Option("update"); ok && !a.XML {
			a.AddError("Error setting %s=%s (section=%s, set=%s): %s", a.name, value, a.place.Section(), cmp.Or(a.place.Set, "<null>"), text)
		}
		return a.End(status, "Error performing operation: %s", text)
	}
	return a.End(tool.ExitOK, "")
}

// typeOrLifetime returns the values of --type and --lifetime. Both select the section, so only the last one applies, and
// the other value is empty.
func typeOrLifetime(t *tool.Invocation) (kind, lifetime string) {
	if t.LastOf("type", "lifetime") == "type" {
		return t.LastValue("type"), ""
	}
	return "", t.LastValue("lifetime")
}

// attributePlace returns the location of the attribute in the CIB, as selected by --type, --lifetime, --node and
// --utilization.
func attributePlace(ctx context.Context, t *tool.Invocation, doc *cib.Document) (crmtools.AttributePlace, error) {
	kind, lifetime := typeOrLifetime(t)
	node, _ := t.Option("node")
	place := crmtools.AttributePlace{Scope: "nodes"}
	transient := kind == "status" || kind == "reboot" || lifetime == "reboot"
	switch {
	case t.HasOption("utilization") && transient:
		place.Scope = crmtools.ScopeTransientUtilization
	case t.HasOption("utilization"):
		place.Scope = "utilization"
	case kind == "rsc_defaults", kind == "rsc-defaults", kind == "op_defaults", kind == "op-defaults":
		return crmtools.AttributePlace{Scope: strings.ReplaceAll(kind, "-", "_")}, nil
	case transient, kind == "" && lifetime == "" && t.HasOption("promotion"):
		place.Scope = "status"
	case kind == "crm_config", kind == "" && lifetime == "" && node == "":
		return crmtools.AttributePlace{Scope: "crm_config"}, nil
	case kind == "tickets":
		return crmtools.AttributePlace{Scope: "tickets"}, nil
	}
	return t.ResolveNode(ctx, doc, place, node)
}
