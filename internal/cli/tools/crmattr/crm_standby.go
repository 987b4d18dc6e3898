package crmattr

import (
	"context"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cli/tools/tool"
)

const crmStandbyOptions = `
query|G              Print whether the node is in standby. This is the default.
get-value            Same as --query.
update|v=VALUE       Set the standby attribute to on or off.
attr-value=VALUE     Same as --update.
delete|D             Delete the standby attribute.
delete-attr          Same as --delete.
node|N=NODE          The node. The default is this node.
uname=NODE           Same as --node.
uname-old|U=NODE     Same as --node.
lifetime|l=LIFETIME  Use the transient (reboot) or the permanent (forever) attribute.
id|i=ID              Use the attribute with this XML ID.
attr-id=ID           Same as --id.
quiet|q              Print only the value.
quiet-old|Q          Same as --quiet.
verbose|V            Print more details and log CIB changes. Give it four times to also log reads and the exit status.
version|$            Print the version.
`

// crmStandby implements crm_standby(8), which reads and sets the standby attribute of a node.
func crmStandby(ctx context.Context, t *tool.Invocation) int {
	t.RenameOptions(map[string]string{"get-value": "query", "attr-value": "update", "delete-attr": "delete", "uname": "node",
		"uname-old": "node", "attr-id": "id", "quiet-old": "quiet"})
	t.ToolName = "crm_attribute"
	const name = "standby"
	if t.HasOption("lifetime") {
		return runAttribute(ctx, t, name)
	}
	switch {
	case t.HasOption("update"):
		return runAttributeWithLifetime(ctx, t, name, "forever")
	case t.HasOption("delete"):
		if code := runAttributeWithLifetime(ctx, t, name, "forever"); code != tool.ExitOK {
			return code
		}
		return runAttributeWithLifetime(ctx, t, name, "reboot")
	}
	doc, err := t.LoadCIB(ctx)
	if err != nil {
		return t.ReportCIBError(err)
	}
	place, err := t.ResolveNode(ctx, doc, crmtools.AttributePlace{Scope: "nodes"}, t.LastValue("node"))
	if err != nil {
		return t.Errorf(tool.ExitNoSuch, "%v", err)
	}
	if place.Find(doc, name) != nil {
		return runAttributeWithLifetime(ctx, t, name, "forever")
	}
	t.Options = append(t.Options, tool.GivenOption{Name: "default", Value: "off"})
	return runAttributeWithLifetime(ctx, t, name, "reboot")
}

// runAttributeWithLifetime is like runAttribute, but adds a --lifetime option for this call.
func runAttributeWithLifetime(ctx context.Context, t *tool.Invocation, name, lifetime string) int {
	given := t.Options
	t.Options = append(append([]tool.GivenOption{}, given...), tool.GivenOption{Name: "lifetime", Value: lifetime})
	defer func() { t.Options = given }()
	return runAttribute(ctx, t, name)
}
