package crmresource

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

const crmFailcountOptions = `
query|G               Print the fail count.
get-value             Same as --query.
delete|D              Clear the failures.
delete-attr           Same as --delete.
resource|r=RESOURCE   The resource. This option is required.
resource-id=RESOURCE  Same as --resource.
operation|n=ACTION    Apply only to this operation.
interval|I=TIME       With --operation, apply only to this interval.
node|N=NODE           The node. The default is this node.
uname|U=NODE          Same as --node.
quiet|q               Print only the value.
quiet-old|Q           Same as --quiet.
attr-value|v=VALUE    With the value 0, same as --delete.
attr-id|i=ID          Ignored, as in Pacemaker.
lifetime|l=LIFETIME   Ignored, as in Pacemaker.
verbose|V             Print more details and log CIB changes. Give it four times to also log reads and the exit status.
version               Print the version.
`

// infinity is the maximum fail count.
const infinity = 1000000

// crmFailcount implements crm_failcount(8), which prints or clears the fail count of a resource on a node.
func crmFailcount(ctx context.Context, t *tool.Invocation) int {
	t.RenameOptions(map[string]string{"get-value": "query", "delete-attr": "delete", "resource-id": "resource", "uname": "node", "quiet-old": "quiet"})
	value, set := t.Option("attr-value")
	rsc, _ := t.Option("resource")
	switch {
	case !t.HasOption("query") && !t.HasOption("delete") && !(set && value == "0"):
		fmt.Fprintln(t.Stderr, "error: must specify a command")
		return tool.ExitUsage
	case rsc == "":
		fmt.Fprintln(t.Stderr, "error: resource name required")
		return tool.ExitUsage
	}
	doc, err := t.LoadCIB(ctx)
	if err != nil {
		return t.ReportCIBError(err)
	}
	place, err := t.ResolveNode(ctx, doc, crmtools.AttributePlace{Scope: "status"}, t.LastValue("node"))
	if err != nil {
		return t.Errorf(tool.ExitNoSuch, "%v", err)
	}
	operation, _ := t.Option("operation")
	text, _ := t.Option("interval")
	interval, ok := tool.IntervalMS(text)
	if !ok {
		return t.Errorf(tool.ExitUsage, "'%s' is not a valid interval", text)
	}
	if t.HasOption("query") {
		name, count := failcount(doc, place, rsc, operation, interval)
		if t.HasOption("quiet") {
			fmt.Fprintln(t.Stdout, count)
		} else {
			fmt.Fprintf(t.Stdout, "scope=status  name=%s value=%s\n", name, count)
		}
		return tool.ExitOK
	}
	t.Options = []tool.GivenOption{{Name: "cleanup"}, {Name: "resource", Value: rsc}, {Name: "node", Value: place.NodeName}}
	if operation != "" {
		t.Options = append(t.Options, tool.GivenOption{Name: "operation", Value: operation}, tool.GivenOption{Name: "interval", Value: fmt.Sprint(interval) + "ms"})
	}
	t.ToolName = "crm_resource"
	return cleanup(ctx, &tool.Buffered{Invocation: t})
}

// failcount returns the attribute name and the value of a fail count. If operation is "", the value is the sum over all
// operations of the resource.
func failcount(doc *cib.Document, place crmtools.AttributePlace, rsc, operation string, interval int64) (name, count string) {
	name = "fail-count-" + rsc
	if operation != "" {
		name += fmt.Sprintf("#%s_%d", operation, interval)
		if pair := place.Find(doc, name); pair != nil {
			return name, cib.OptionalValue(pair).Or("0")
		}
		return name, "0"
	}
	sum := 0
	for _, pair := range place.Pairs(doc) {
		if key := cib.Name(pair); key != name && !strings.HasPrefix(key, name+"#") {
			continue
		}
		value := cib.PairValue(pair)
		n, err := strconv.Atoi(value)
		if value == "INFINITY" {
			n, err = infinity, nil
		}
		if err == nil {
			sum += n
		}
	}
	if sum >= infinity {
		return name, "INFINITY"
	}
	return name, strconv.Itoa(sum)
}
