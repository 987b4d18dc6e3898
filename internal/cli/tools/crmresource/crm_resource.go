package crmresource

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/model"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/status"
)

const crmResourceOptions = `
resource|r=RESOURCE       The resource to which the command applies.
list-raw|l                List the IDs of all primitive resources.
list-cts|c                List the resources and colocations in the format of Pacemaker's test suite.
xml-file|x=FILE           Use the CIB in this file.
list|L                    List the resources with their states.
locate|W                  Print the nodes on which the resource is running.
query-xml|q               Print the resource's XML with its template expanded.
query-xml-raw|w           Print the resource's XML as it is stored.
get-parameter|g=NAME      Print the value of a parameter.
set-parameter|p=NAME      Set a parameter to the value of --parameter-value.
parameter-value|v=VALUE   The value for --set-parameter or --set-property.
delete-parameter|d=NAME   Delete a parameter.
meta|m                    Apply to a meta attribute instead of a parameter.
utilization|z             Apply to a utilization attribute instead of a parameter.
node|N=NODE               The node to which the command applies.
host|H=NODE               Same as --node.
list-operations|O         List the recorded operations of active resources.
list-all-operations|o     List the recorded operations of all resources.
list-options=TYPE         Describe the available options of this type: primitive or fencing.
all                       With --list-options, include advanced and deprecated options.
element                   Apply to an XML attribute of the resource instead of a parameter.
force|f                   Apply to exactly the named resource, and skip safety checks.
recursive                 With --constraints or --set-parameter --meta, follow colocations.
resource-type|t=TYPE      The XML tag of the resource, such as primitive or group.
constraints|a             Show the location and colocation constraints of the resource.
stack|A                   Like --constraints, but follow colocations recursively.
why|Y                     Explain why resources are not running.
digests                   Print the parameter digests of the resource on a node.
delete|D                  Delete the resource from the CIB. Requires --resource-type.
fail|F                    Tell the cluster that the resource has failed on a node.
validate:LEVEL            Run the agent's validate-all action on this node, with this OCF_CHECK_LEVEL.
option=NAME=VALUE         With --class, a parameter for the agent. This option can be repeated.
class=STANDARD            With --validate or a --force action, the standard of the agent.
provider=PROVIDER         With --class, the provider of the agent.
agent=AGENT               With --class, the name of the agent.
cleanup|C                 Clear failed operations and fail counts.
refresh|R                 Clear the operation history and probe again.
move|M                    Move the resource with a location constraint.
ban|B                     Keep the resource off a node with a location constraint.
clear|U                   Remove the constraints that --move and --ban created.
lifetime|u=DURATION       With --move or --ban, let the constraint expire after this ISO 8601 duration.
promoted                  With --move, --ban or --clear --expired, apply only to the promoted role.
master                    Same as --promoted.
expired|e                 With --clear, remove only expired constraints.
force-start               Run the agent's start action on this node, bypassing the cluster.
force-stop                Run the agent's stop action on this node, bypassing the cluster.
force-promote             Run the agent's promote action on this node, bypassing the cluster.
force-demote              Run the agent's demote action on this node, bypassing the cluster.
force-check:LEVEL         Run the agent's monitor action on this node, bypassing the cluster.
wait                      Wait until the cluster has no pending actions.
restart                   Stop the resource and start it again.
timeout|T=TIME            The timeout of --wait, --restart or an agent action.
operation|n=ACTION        With --cleanup, apply only to this operation.
interval|I=TIME           With --operation, apply only to this interval.
list-ocf-alternatives=AGENT  List the providers that have this agent.
list-agents=STANDARD      List the agents of a standard, or of STANDARD:PROVIDER.
list-standards            List the supported agent standards.
list-ocf-providers        List the installed OCF providers.
show-metadata=AGENT       Print the metadata of an agent.
set-name|s=ID             Use the attribute set with this ID.
nvpair|i=ID               Use the attribute with this XML ID.
get-property|G=NAME       Print an XML attribute of the resource, such as its class.
set-property|S=NAME       Set an XML attribute of the resource. Requires --resource-type.
`

// resourceTool is one invocation of crm_resource.
type resourceTool struct {
	*tool.Buffered
	*console.StatusSource
	cluster *model.Cluster
	view    *status.View
	id      string          // the value of --resource
	rsc     *model.Resource // nil if no resource is specified
	node    *model.Node     // nil if no node is specified
}

// resourceCommand is a crm_resource command and the option that selects it.
type resourceCommand struct {
	option                   string
	needsResource, needsNode bool // whether --resource and --node are required
	run                      func(*resourceTool, context.Context) int
}

// resourceCommands returns the crm_resource commands that work on the CIB. The first one is the default.
func resourceCommands() []resourceCommand {
	return []resourceCommand{
		{"list", false, false, (*resourceTool).list}, {"list-raw", false, false, (*resourceTool).listRaw},
		{"list-cts", false, false, (*resourceTool).listCTS},
		{"list-operations", false, false, (*resourceTool).operations}, {"list-all-operations", false, false, (*resourceTool).operations},
		{"why", false, false, (*resourceTool).why}, {"locate", true, false, (*resourceTool).locate},
		{"query-xml", true, false, (*resourceTool).queryXML}, {"query-xml-raw", true, false, (*resourceTool).queryXML},
		{"constraints", true, false, (*resourceTool).constraints}, {"stack", true, false, (*resourceTool).constraints},
		{"get-property", true, false, (*resourceTool).getProperty}, {"set-property", true, false, (*resourceTool).setProperty},
		{"digests", true, true, (*resourceTool).digests},
		{"get-parameter", true, false, (*resourceTool).getParameter}, {"set-parameter", true, false, (*resourceTool).setParameter},
		{"delete-parameter", true, false, (*resourceTool).deleteParameter},
		{"move", true, false, (*resourceTool).move}, {"ban", true, false, (*resourceTool).ban}, {"clear", false, false, (*resourceTool).clear},
		{"delete", true, false, (*resourceTool).remove}, {"fail", true, true, (*resourceTool).fail},
	}
}

const needsResource = "Must supply a resource ID with -r/--resource"

// crmResource implements crm_resource(8), which queries and changes resources.
func crmResource(ctx context.Context, a *tool.Buffered) int {
	a.RenameOptions(map[string]string{"host": "node", "master": "promoted"})
	a.XMLFile = a.LastValue("xml-file")
	if slices.ContainsFunc(a.OptionValues("option"), func(o string) bool { return !strings.Contains(o, "=") }) {
		return a.InvalidOption("Error parsing option --option")
	}
	if timeout, ok := a.TimeoutOption(); !ok || timeout == 0 && a.HasOption("timeout") && a.LastOf("wait", "restart") != "" {
		return a.End(tool.ExitInvalid, tool.InvalidTimeout, a.LastValue("timeout"))
	}
	if text := checkResourceArgs(a); text != "" {
		return a.End(tool.ExitUsage, "%s", text)
	}
	if kind, ok := a.Option("list-options"); ok {
		switch kind {
		case "primitive":
			return a.ListOptions(crmtools.PrimitiveOptions())
		case "fencing":
			return a.ListOptions(crmtools.FencingOptions())
		}
		return a.InvalidOption("Error parsing option --list-options")
	}
	if code, ok := runStandaloneCommand(ctx, a); ok {
		return code
	}
	r := &resourceTool{Buffered: a}
	command := r.command()
	r.id, _ = a.Option("resource")
	if !a.HasOption("resource") && (command.needsResource || command.option == "clear" && !a.HasOption("expired")) {
		return a.End(tool.ExitUsage, needsResource)
	}
	if command.option == "delete" && !a.HasOption("resource-type") {
		return a.End(tool.ExitUsage, "You need to specify a resource type with -t")
	}
	if command.needsNode && !a.HasOption("node") {
		return a.End(tool.ExitUsage, "Must supply a node name with -N/--node")
	}
	if code := r.open(ctx, command); code != tool.ExitOK {
		return code
	}
	return command.run(r, ctx)
}

// command returns the last command on the command line. The default is --list.
func (r *resourceTool) command() resourceCommand {
	list := resourceCommands()
	found := list[0]
	for _, w := range r.Options {
		for _, c := range list {
			if c.option == w.Name {
				found = c
			}
		}
	}
	return found
}

// checkResourceArgs returns the error message for invalid arguments or option combinations, or "" if they are valid.
func checkResourceArgs(a *tool.Buffered) string {
	if len(a.Operands) > 0 && !a.HasOption("digests") && !a.HasOption("validate") && !strings.Contains(a.Operands[0], "=") {
		text := "non-option ARGV-elements:"
		for i, arg := range a.Operands {
			text += fmt.Sprintf("\n[%d of %d] %s", i+1, len(a.Operands), arg)
		}
		return text
	}
	if !a.HasOption("class") && !a.HasOption("provider") && !a.HasOption("agent") {
		return ""
	}
	switch {
	case a.HasOption("resource"):
		return "--class, --agent, and --provider cannot be used with -r/--resource"
	case !a.HasOption("validate") && forceOption(a) == "":
		return "--class, --agent, and --provider can only be used with --validate and --force-*"
	}
	return ""
}

// open loads the CIB and looks up the resource and the node that the options name. On failure, it prints the error and
// returns a nonzero exit status.
func (r *resourceTool) open(ctx context.Context, command resourceCommand) int {
	stopped := errors.New("stopped")
	s, err := r.LoadStatus(ctx, stopped)
	switch {
	case err == stopped:
		return r.End(tool.ExitDisconnected, "Could not connect to the CIB: Transport endpoint is not connected\nError performing operation: Not connected")
	case errors.Is(err, cibacl.ErrDenied):
		r.AddError("Could not obtain the current CIB: Permission denied")
		return r.End(tool.ExitDenied, "Error performing operation: %s", tool.ExitText(tool.ExitDenied))
	case err != nil:
		return r.End(tool.ExitError, "%s", console.ErrorReason(err))
	}
	r.StatusSource = s
	if r.cluster, err = model.Unpack(s.Doc, s.Now.Unix()); err != nil {
		return r.End(tool.ExitError, "%s", console.ErrorReason(err))
	}
	r.view = status.FromModel(r.cluster, s.Doc, s.Now)
	if id, ok := resource.ResolveMasterName(s.Doc, r.id); ok {
		r.AddError("%s", console.FormerName(r.id, id))
		r.id = id
	}
	if r.HasOption("resource") && !slices.Contains([]string{"list", "list-cts", "list-operations", "list-all-operations", "delete"}, command.option) {
		if r.rsc = r.cluster.Find(r.id); r.rsc == nil || r.id == "" {
			return r.End(tool.ExitNoSuch, "Resource '%s' not found\nError performing operation: No such object", r.id)
		}
	}
	if name, ok := r.Option("node"); ok {
		if r.node = r.cluster.Node(name); r.node == nil {
			return r.End(tool.ExitNoSuch, "Node '%s' not found\nError performing operation: No such object", name)
		}
	}
	return tool.ExitOK
}

// failWithStatus prints the standard error message for an exit status, and returns the status.
func failWithStatus(a *tool.Buffered, code int) int {
	return a.End(code, "Error performing operation: %s", tool.ExitText(code))
}

// definition returns the CIB element of the selected resource, or nil.
func (r *resourceTool) definition() *cib.Element { return definition(r.Doc, r.id) }

// runStandaloneCommand runs the commands that are not in resourceCommands: those that run pcs, wait for the cluster, or
// use agents directly. ok is false if the command line has none of them.
func runStandaloneCommand(ctx context.Context, a *tool.Buffered) (status int, ok bool) {
	switch {
	case a.HasOption("cleanup"), a.HasOption("refresh"):
		return cleanup(ctx, a), true
	case a.HasOption("wait"):
		return waitIdle(ctx, a), true
	case a.HasOption("restart"):
		return restartResource(ctx, a), true
	case forceOption(a) != "", a.HasOption("validate"):
		return agentAction(ctx, a), true
	case a.HasOption("list-agents"), a.HasOption("list-standards"), a.HasOption("list-ocf-providers"), a.HasOption("list-ocf-alternatives"):
		return listAgents(a), true
	case a.HasOption("show-metadata"):
		return showMetadata(ctx, a, a.LastValue("show-metadata")), true
	}
	return tool.ExitOK, false
}
