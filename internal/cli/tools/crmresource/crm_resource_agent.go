package crmresource

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/status"
)

// forceOption returns the name of the --force-* option on the command line, or "" if there is none. These options run
// an agent action and bypass the cluster.
func forceOption(a *tool.Buffered) string {
	for _, d := range DebugActions {
		if a.HasOption(d.Force) {
			return d.Force
		}
	}
	return ""
}

// agentAction implements --validate and the --force-* options, which run one agent action on this node.
func agentAction(ctx context.Context, a *tool.Buffered) int {
	optionName, action := forceOption(a), "validate-all"
	for _, d := range DebugActions {
		if d.Force == optionName {
			action = d.Action
		}
	}
	if optionName == "" {
		optionName = "validate"
	}
	id, named := a.Option("resource")
	target := resource.DebugTarget{Agent: metadata.Name{Standard: a.LastValue("class"),
		Provider: a.LastValue("provider"), Type: a.LastValue("agent")}, Timeout: option.DefaultTimeout}
	if named {
		var code int
		if target, code = resolveDebugTarget(ctx, a, id, optionName, action); code != tool.ExitOK {
			return code
		}
	} else if target.Agent.IsOCF() && (target.Agent.Provider == "" || target.Agent.Type == "") {
		return a.End(tool.ExitUsage, "--provider and --agent are required with --class=ocf")
	} else if target.Agent.Type == "" {
		return a.End(tool.ExitUsage, needsResource)
	} else {
		target.Env = []string{"OCF_RESOURCE_INSTANCE=test"} // agents require an instance name
	}
	applyAgentOptions(a, &target, a.LastValue(optionName))
	overrides := cib.NewElement("overrides")
	for _, arg := range a.Operands {
		name, value, _ := strings.Cut(arg, "=")
		target.Env = append(target.Env, "OCF_RESKEY_"+name+"="+value)
		override := cib.NewElement("override", "name", name, "value", value)
		if named {
			override.CreateAttr("rsc", id)
		}
		overrides.AddChild(override)
	}
	for _, v := range os.Environ() {
		if strings.HasPrefix(v, "OCF_RESKEY_") && !named {
			target.Env = append(target.Env, v)
		}
	}
	outcome, err := a.Agents().Run(ctx, target.Agent, action, target.Env, target.Timeout)
	switch {
	case errors.Is(err, catalog.ErrNotInstalled):
		return a.End(tool.ExitUsage, "%s is not a known resource", target.Agent)
	case err != nil:
		return a.End(tool.ExitError, "%v", err)
	}
	return printAgentOutcome(a, optionName, id, target.Agent, overrides, outcome)
}

// applyAgentOptions passes --option, --timeout and the check level on to the agent.
func applyAgentOptions(a *tool.Buffered, target *resource.DebugTarget, checkLevel string) {
	for _, parameter := range a.OptionValues("option") {
		target.Env = append(target.Env, "OCF_RESKEY_"+parameter)
	}
	if checkLevel != "" {
		target.Env = append(target.Env, "OCF_CHECK_LEVEL="+checkLevel)
	}
	if timeout, _ := a.TimeoutOption(); timeout > 0 {
		target.Timeout = timeout
		target.Env = append(target.Env, fmt.Sprintf("OCF_RESKEY_CRM_meta_timeout=%d", timeout.Milliseconds()))
	}
}

// checkCloneInactive rejects a --force-* action that changes the role of a clone instance if the clone is active in the
// cluster.
func checkCloneInactive(a *tool.Buffered, doc *cib.Document, id, action string) int {
	if a.HasOption("force") || action != "start" && action != "promote" && action != "demote" {
		return tool.ExitOK
	}
	view, err := status.New(doc, a.Clock())
	if err != nil {
		return a.CIBError(err)
	}
	if len(view.Placements(id)) == 0 {
		return tool.ExitOK
	}
	a.AddError("It is not safe to force-%s %s here: the cluster claims it is already active", action, id)
	a.AddError("Try setting target-role=Stopped first or specifying the force option")
	return a.End(tool.ExitUnsafe, "Error performing operation: %s", tool.ExitText(tool.ExitUnsafe))
}

// resolveDebugTarget returns the agent and the environment for running an action of a resource outside the cluster. If
// the resource does not support that, it prints the error and returns a nonzero exit status.
func resolveDebugTarget(ctx context.Context, a *tool.Buffered, id, option, action string) (resource.DebugTarget, int) {
	doc, err := a.LoadCIB(ctx)
	if err != nil {
		return resource.DebugTarget{}, a.CIBError(err)
	}
	unable := func(what string) (resource.DebugTarget, int) {
		a.AddError("Sorry, the %s option doesn't support %s resources", option, what)
		return resource.DebugTarget{}, failWithStatus(a, tool.ExitUnimplemented)
	}
	if resource.BundleOf(doc, id) != "" {
		return unable("bundled")
	}
	e := definition(doc, id)
	if e == nil {
		return resource.DebugTarget{}, a.End(tool.ExitNoSuch, "Resource '%s' not found\nError performing operation: No such object", id)
	}
	if isCloneTag(e.Tag) {
		if code := checkCloneInactive(a, doc, id, action); code != tool.ExitOK {
			return resource.DebugTarget{}, code
		}
		if members := cib.Members(e); len(members) > 0 {
			e = members[0]
		}
	}
	switch {
	case e.Tag == "group":
		return unable("group")
	case cib.AgentClass(e) == "stonith" && option != "validate":
		a.AddError("Sorry, the %s option doesn't support %s resources yet", option, "stonith")
		return resource.DebugTarget{}, failWithStatus(a, tool.ExitUnimplemented)
	}
	target, reports := resource.FindDebugTarget(doc, cib.ID(e), "", action, a.Clock())
	if reports.Failed() {
		return target, a.End(tool.ExitError, "%s", reports[0].Text)
	}
	return target, tool.ExitOK
}

// printAgentOutcome prints the result and the output of an agent action, and returns the agent's exit status.
func printAgentOutcome(a *tool.Buffered, option, id string, agent metadata.Name, overrides *cib.Element, o catalog.Outcome) int {
	text := ophistory.ExitText3(o.Code)
	of := ""
	e := cib.NewElement("resource-agent-action", "action", option, "class", agent.Standard, "type", agent.Type)
	if id != "" {
		of = "for " + id + " "
		e.CreateAttr("rsc", id)
	}
	if agent.Provider != "" {
		e.CreateAttr("provider", agent.Provider)
	}
	e.AddChild(overrides)
	result := cib.NewElement("agent-status", "code", strconv.Itoa(o.Code), "message", text,
		"execution_code", "0", "execution_message", status.StateText(0))
	if reason := o.ExitReason(); reason != "" {
		result.CreateAttr("reason", reason)
	}
	e.AddChild(result)
	a.Put(e, "Operation %s %s(%s) returned %d (%s)\n", option, of, agent, o.Code, o.WithExitReason(text))
	if o.Output != "" {
		e.AddChild(agentOutputXML(o))
		a.Put(nil, "%s\n", strings.TrimRight(o.Output, "\n"))
	}
	if o.Code == 0 {
		return a.End(tool.ExitOK, "")
	}
	return a.End(o.Code, "Error performing operation: %s", tool.ExitText(o.Code))
}

// agentOutputXML returns a command element with one output element for each stream to which the agent wrote.
func agentOutputXML(o catalog.Outcome) *cib.Element {
	command := cib.NewElement("command", "code", strconv.Itoa(o.Code))
	for _, stream := range []struct{ name, text string }{{"stdout", strings.TrimSuffix(o.Output, o.Stderr)}, {"stderr", o.Stderr}} {
		if stream.text != "" {
			output := tool.TextElement("output", stream.text)
			output.CreateAttr("source", stream.name)
			command.AddChild(output)
		}
	}
	return command
}

// listAgents prints the standards, providers or agents that are installed on this node.
func listAgents(a *tool.Buffered) int {
	finder := a.Agents()
	switch {
	case a.HasOption("list-standards"):
		have := finder.Standards()
		if _, err := os.Stat(a.Root.Join("/run/systemd/system")); err != nil { // units can run only under systemd
			have = slices.DeleteFunc(have, func(standard string) bool { return standard == "systemd" })
		}
		if len(finder.Fence()) > 0 {
			have = append(have, "stonith")
		}
		order := []string{"ocf", "service", "lsb", "systemd", "stonith"}
		slices.SortFunc(have, func(x, y string) int { return slices.Index(order, x) - slices.Index(order, y) })
		list := namedList("standards")
		for _, name := range have {
			list.add(name)
		}
		return a.Succeed(list.element(), "%s", joinLines(have))
	case a.HasOption("list-ocf-providers"):
		e, providers := cib.NewElement("providers", "standard", "ocf"), finder.Providers()
		for _, name := range providers {
			e.AddChild(tool.TextElement("provider", name))
		}
		return a.Succeed(e, "%s", joinLines(providers))
	}
	if agent, ok := a.Option("list-ocf-alternatives"); ok {
		e := cib.NewElement("providers", "for", agent)
		var have []string
		for _, p := range finder.Providers() {
			if slices.Contains(finder.OCF(p), agent) {
				have = append(have, p)
				e.AddChild(tool.TextElement("provider", p))
			}
		}
		a.Put(e, "%s", joinLines(have))
		if have == nil {
			a.AddError("No OCF providers found for %s", agent)
			return failWithStatus(a, tool.ExitNoSuch)
		}
		return a.End(tool.ExitOK, "")
	}
	return listAgentsOf(a, a.LastValue("list-agents"))
}

// listAgentsOf prints the agents that match spec, which is STANDARD or STANDARD:PROVIDER.
func listAgentsOf(a *tool.Buffered, spec string) int {
	standard, provider, _ := strings.Cut(spec, ":")
	e := cib.NewElement("agents", "standard", standard)
	if provider != "" {
		e.CreateAttr("provider", provider)
	}
	var names []string
	if standard == "stonith" {
		names = a.Agents().Fence()
	}
	for _, n := range a.Agents().Resources() {
		if n.Standard == standard && (provider == "" || n.Provider == provider) {
			names = append(names, n.Type)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 0 {
		of := ""
		if provider != "" {
			of = " and provider '" + provider + "'"
		}
		a.AddError("No agents found for standard '%s'%s", standard, of)
		return failWithStatus(a, tool.ExitError)
	}
	for _, n := range names {
		e.AddChild(tool.TextElement("agent", n))
	}
	return a.Succeed(e, "%s", joinLines(names))
}

// showMetadata prints the metadata of an agent as XML.
func showMetadata(ctx context.Context, a *tool.Buffered, spec string) int {
	name, err := metadata.ParseName(spec)
	if err != nil {
		return a.End(tool.ExitNoSuch, "'%s' is not a valid agent specification\nError performing operation: No such object", spec)
	}
	text, err := metadataXML(ctx, a, name)
	switch {
	case errors.Is(err, catalog.ErrNotInstalled):
		return a.End(tool.ExitNoSuch, "Metadata query for %s failed: No such device or address\nError performing operation: No such object", spec)
	case err != nil:
		return a.End(tool.ExitError, "Metadata query for %s failed: %v", spec, err)
	}
	xml := cib.NewElement("metadata")
	xml.CreateCData(string(text))
	return a.Succeed(xml, "%s", text)
}

// metadataXML returns the metadata that an agent prints. Init scripts and systemd units print none, so
// their metadata is generated.
func metadataXML(ctx context.Context, a *tool.Buffered, name metadata.Name) ([]byte, error) {
	if name.IsOCF() || name.IsStonith() {
		return a.Agents().Raw(ctx, name)
	}
	agent, err := a.Agents().Metadata(ctx, name)
	if err != nil {
		return nil, err
	}
	return append([]byte("<?xml version=\"1.0\"?>\n"), cib.Print(crmtools.ServiceMetadata(agent))...), nil
}

// DebugActions lists the debug subcommands of "pcs resource", each with its agent action and the equivalent
// crm_resource option.
var DebugActions = []struct{ New, Action, Force, What string }{
	{"debug-start", "start", "force-start", "start"}, {"debug-stop", "stop", "force-stop", "stop"},
	{"debug-promote", "promote", "force-promote", "promote"}, {"debug-demote", "demote", "force-demote", "demote"},
	{"debug-monitor", "monitor", "force-check", "monitor"},
}
