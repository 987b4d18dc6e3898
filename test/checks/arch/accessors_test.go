package arch

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// rawQueries are the methods that look up XML elements and attributes by name or path.
var rawQueries = []string{
	"FindElement", "FindElements", "FindElementsSeq", "SelectAttr", "SelectAttrValue",
	"SelectElement", "SelectElements", "SelectElementsSeq", "XPath",
}

// rawXMLAllowed lists the files and directories that may use rawQueries and cib.Value.
var rawXMLAllowed = []string{
	"cib/",

	// These files edit or copy parts of a CIB.
	"admin/", "engine/simulate/", "status/decisions/events.go", "remote/remoted/plan.go",
	"cli/tools/crmcib/cibadmin_edit.go", "cli/tools/crmticket/crm_ticket_edit.go",

	// These files print raw XML, or convert it attribute by attribute.
	"cli/tools/crmresource/crm_resource_show.go", "cli/tools/crmticket/crm_ticket.go", "server/pcswebui/viewmodel/operation.go",
	"status/xml_history.go",

	// These files compare, search or reverse arbitrary XML.
	"cli/tools/crmcib/crm_diff.go", "cluster/lostchanges/", "conf/ignored/", "engine/controller/membership.go", "history/",
	"status/remedy/settings.go",

	// These files have the accessors for the fencing records, which package fence defines.
	"fence/record.go", "fence/record_pending.go",

	// These files read XML that is not the CIB: agent metadata, a state file and the Pacemaker Remote protocol.
	"agent/catalog/", "engine/fencer/service/departed.go", "remote/connection/takeover.go", "remote/proxy/", "remote/wire/",
	"remote/remoted/cluster.go", "remote/remoted/refresh.go", "remote/remoted/selffence.go",
}

func isRawQuery(call *ast.CallExpr) bool {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	pkg, _ := function.X.(*ast.Ident)
	return slices.Contains(rawQueries, function.Sel.Name) || pkg != nil && pkg.Name == "cib" && function.Sel.Name == "Value"
}

func TestTypedAccessors(t *testing.T) {
	needed := map[string]bool{}
	for _, file := range parseSources(t) {
		allowed := slices.IndexFunc(rawXMLAllowed, func(prefix string) bool { return strings.HasPrefix(file.name, prefix) })
		ast.Inspect(file.syntax, func(n ast.Node) bool {
			switch call, ok := n.(*ast.CallExpr); {
			case !ok || !isRawQuery(call):
			case allowed >= 0:
				needed[rawXMLAllowed[allowed]] = true
			default:
				t.Errorf("%s queries XML with %s. Use or add an accessor in package cib", file.name, call.Fun.(*ast.SelectorExpr).Sel.Name)
			}
			return true
		})
	}
	for _, prefix := range rawXMLAllowed {
		if !needed[prefix] {
			t.Errorf("rawXMLAllowed lists %s, which has no raw query", prefix)
		}
	}
}
