package crmnode

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

const crmadminOptions = `
ipc-name|i=NAME  Has no effect. Pacemaker uses this client name only for logging.
pacemakerd|P     Show whether cluster services are running on this node.
status|S=NODE    Show the state of the controller on a node.
dc_lookup|D      Print the name of the DC.
health|H         Show the state of the controller on this node.
nodes|N:TYPES    List the nodes, optionally only of these types: cluster, remote, guest.
bash-export|B    With --nodes, print shell variable assignments.
quiet-old|q      Same as --quiet.
timeout|t=TIME   Wait at most this long for a node to respond. The default is 30s.
`

// crmadmin implements crmadmin(8), which lists the configured nodes and shows the state of the daemons.
func crmadmin(ctx context.Context, t *tool.Invocation) int {
	a, code, done := t.Start(crmadminOptions)
	if done {
		return code
	}
	a.RenameOptions(map[string]string{"quiet-old": "quiet"})
	timeout, ok := a.TimeoutOption()
	if !ok {
		return a.InvalidOption(tool.InvalidTimeout, a.LastValue("timeout"))
	}
	command := a.LastOf("nodes", "pacemakerd", "dc_lookup", "status", "health")
	switch command {
	case "":
		return a.End(tool.ExitUsage, "Must specify a command option")
	case "nodes":
		return listNodes(ctx, a)
	}
	state, err := a.RunningState(ctx)
	switch {
	case err == tool.ErrStopped:
		a.AddError("error: Command failed: Connection refused")
		return a.End(tool.ExitDisconnected, "")
	case err != nil:
		return a.CIBError(err)
	}
	dc, _ := tool.MemberOf(state, fmt.Sprint(state.View.DC))
	switch command {
	case "pacemakerd":
		now := a.Clock().Format("2006-01-02 15:04:05Z07:00")
		e := cib.NewElement("pacemakerd", "sys_from", "pacemakerd", "state", "running", "last_updated", now)
		return printValue(a, e, "running", "Status of pacemakerd: 'Pacemaker is running'")
	case "dc_lookup":
		return printValue(a, cib.NewElement("dc", "node_name", dc.Name), dc.Name, "Designated Controller is: "+dc.Name)
	}
	node := cmp.Or(a.LastValue("status"), state.Node)
	if reason := awaitResponse(ctx, a, node, cmp.Or(timeout, 30*time.Second)); reason != "" {
		return a.End(tool.ExitTimeout, "error: No response from the controller on %s: %s", node, reason)
	}
	role, err := controllerState(ctx, a, node, dc.Name)
	if err != nil {
		return a.CIBError(err)
	}
	return printValue(a, cib.NewElement("crmd", "node_name", node, "state", role, "result", "ok"), role,
		fmt.Sprintf("Controller on %s in state %s: ok", node, role))
}

// printValue prints a full message or, with --quiet, only the bare value.
func printValue(a *tool.Buffered, xml *cib.Element, value, sentence string) int {
	if a.HasOption("quiet") {
		sentence = value
	}
	return a.Succeed(xml, "%s\n", sentence)
}

// controllerState returns the state of a node's controller as a Pacemaker state name. The DC is
// S_IDLE only if it confirms that no action is planned or in progress.
func controllerState(ctx context.Context, a *tool.Buffered, node, dc string) (string, error) {
	switch {
	case dc == "":
		return "S_ELECTION", nil
	case node != dc:
		return "S_NOT_DC", nil
	}
	daemon, err := a.Local()
	if err != nil {
		return "", err
	}
	if idle, err := daemon.Idle(ctx, time.Second); err != nil || !idle {
		return "S_TRANSITION_ENGINE", err
	}
	return "S_IDLE", nil
}

// awaitResponse waits until a node has responded to a message sent after this call began. It returns "" on success, and
// otherwise the reason for the failure.
//
// Membership alone is not enough, because a node that has just crashed is still a member. DRBD's fence-peer handler
// uses the result to decide whether it may write data.
func awaitResponse(ctx context.Context, a *tool.Buffered, node string, timeout time.Duration) string {
	for begin := time.Now(); ; {
		elapsed := time.Since(begin)
		state, err := a.RunningState(ctx)
		i := slices.IndexFunc(state.View.Members, func(m api.Member) bool { return m.Online && m.Name == node })
		switch {
		case err != nil:
			return err.Error()
		case i < 0:
			return "it is not an online cluster member"
		case state.View.Members[i].SilentMS <= elapsed.Milliseconds():
			return ""
		case elapsed > timeout:
			return fmt.Sprintf("no message has been received from it for %d ms", state.View.Members[i].SilentMS)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func listNodes(ctx context.Context, a *tool.Buffered) int {
	doc, err := a.LoadCIB(ctx)
	if err != nil {
		return a.CIBError(err)
	}
	kinds := a.LastValue("nodes")
	if kinds == "" && len(a.Operands) > 0 {
		kinds = a.Operands[0]
	}
	list, text := cib.NewElement("nodes"), ""
	for _, n := range NodesByKind(doc, kinds) {
		list.AddChild(cib.NewElement("node", "type", n.kind, "name", n.Name, "id", n.id))
		switch {
		case a.HasOption("bash-export"):
			text += fmt.Sprintf("export %s=%s\n", n.Name, n.id)
		case a.HasOption("quiet"):
			text += n.Name + "\n"
		default:
			text += fmt.Sprintf("%s node: %s (%s)\n", n.kind, n.Name, n.id)
		}
	}
	if text == "" && !a.HasOption("quiet") {
		text = "No nodes configured\n"
	}
	return a.Succeed(list, "%s", text)
}
