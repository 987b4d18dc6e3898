package cli

import (
	"context"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/history"
	"gpcs/internal/cli/tools/crmnode"
)

// idLists maps the placeholder of an ID to the function that lists such IDs.
var idLists = map[string]func(*cib.Document) []string{
	"constraint id": idsIn("constraints", "rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"),
	"rule id":       idsIn("constraints", "rule"),
	"alert id":      idsIn("alerts", "alert"),
	"recipient id":  idsIn("alerts", "recipient"),
	"role id":       idsIn("acls", "acl_role"),
	"permission id": idsIn("acls", "acl_permission"),
	"level id":      idsIn("fencing-topology", "fencing-level"),
	"operation id":  idsIn("resources", "op"),
	"tag id":        idsIn("tags", "tag"),
}

// existingNames returns the existing objects that a placeholder such as "constraint id" can name. They come from the -f
// file, the live CIB or the history. isName is false if the placeholder stands for something else, such as a file.
func existingNames(ctx context.Context, c *console.Call, form string) (names []string, isName bool) {
	if form == "id" && c.Cmd.CommandPath() == "pcs constraint location delete" {
		return fromCIB(ctx, c, idsIn("constraints", "rsc_location")), true
	}
	switch {
	case form == "change":
		return history.RecentChanges(c), true
	case idLists[form] != nil:
		return fromCIB(ctx, c, idLists[form]), true
	case strings.Contains(form, "node"):
		return fromCIB(ctx, c, nodeNames), true
	case strings.Contains(form, "stonith id"):
		return fromCIB(ctx, c, resourceIDs(true)), true
	case strings.Contains(form, "resource"), slices.Contains([]string{"group id", "clone id", "bundle id"}, form),
		form == "id" && c.Cmd.Name() == "blame":
		return fromCIB(ctx, c, resourceIDs(false)), true
	}
	return nil, false
}

// fromCIB returns the names that list finds in the CIB, or nil if the CIB cannot be read.
func fromCIB(ctx context.Context, c *console.Call, list func(*cib.Document) []string) []string {
	doc, err := c.ReadCIB(ctx)
	if err != nil {
		return nil
	}
	return list(doc)
}

func idsIn(section string, tags ...string) func(*cib.Document) []string {
	return func(doc *cib.Document) []string { return cib.SectionIDs(doc, section, tags...) }
}

func nodeNames(doc *cib.Document) (names []string) {
	for _, n := range crmnode.NodesByKind(doc, "") {
		names = append(names, n.Name)
	}
	return names
}

// resourceIDs returns a function that lists the IDs of the fence devices, or of the other resources, and of all tags.
func resourceIDs(fenceDevices bool) func(*cib.Document) []string {
	return func(doc *cib.Document) (ids []string) {
		for queue := cib.TopResources(doc); len(queue) > 0; queue = queue[1:] { // outer resources come first
			e := queue[0]
			queue = append(queue, cib.Members(e)...)
			if (cib.AgentClass(e) == "stonith") == fenceDevices {
				ids = append(ids, cib.ID(e))
			}
		}
		return append(ids, idLists["tag id"](doc)...)
	}
}
