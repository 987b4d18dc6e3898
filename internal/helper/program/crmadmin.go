package program

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

const crmadminOptions = `
ipc-name|i=NAME  Accepted for compatibility. Has no effect.
pacemakerd|P     Show whether cluster services are running on this node.
status|S=NODE    Show the state of the controller on a node.
dc_lookup|D      Print the name of the DC.
health|H         Show the state of the controller on this node.
nodes|N:TYPES    List the nodes, optionally only of these types: member, remote, guest.
bash-export|B    With --nodes, print shell variable assignments.
quiet-old|q      Same as --quiet.
timeout|t=TIME   Wait at most this long for a node to respond.
`

// crmadmin lists the nodes of the configuration and tells how the daemons do:
// crmadmin(8).
func crmadmin(ctx context.Context, t *toolCall) int {
	a, code, done := t.start(crmadminOptions)
	if done {
		return code
	}
	if a.has("nodes") {
		return a.nodes(ctx)
	}
	state, err := a.running(ctx)
	member, _ := memberOf(state, fmt.Sprint(state.View.DC))
	dc := member.Name
	switch {
	case err == errToolStopped:
		return a.end(ExitDisconnected, "error: Could not connect to controller: Connection refused")
	case err != nil:
		return a.failed(err)
	case a.has("pacemakerd"):
		a.put(cib.NewElement("pacemakerd", "sys_from", "pacemakerd", "state", "running"), "Status of pacemakerd: 'Pacemaker is running'\n")
	case a.has("dc_lookup"):
		text := "Designated Controller is: %s\n"
		if a.has("quiet") || a.has("quiet-old") {
			text = "%s\n"
		}
		a.put(cib.NewElement("dc", "node_name", dc), text, dc)
	case a.has("status"), a.has("health"):
		node, _ := a.value("status")
		if node == "" {
			node = state.Node
		}
		if why := a.awaitAnswer(ctx, node); why != "" {
			return a.end(exitTimeout, "error: No controller answers on %s: %s", node, why)
		}
		role := "S_NOT_DC"
		if node == dc {
			role = "S_IDLE"
		}
		a.put(cib.NewElement("crmd", "node_name", node, "state", role, "result", "ok"), "Controller on %s in state %s: ok\n", node, role)
	default:
		return a.end(exitUsage, "Must specify a command option")
	}
	return a.end(exitOK, "")
}

// awaitAnswer waits until a member answers what it is sent from now on, and says why it does
// not. One that died a moment ago is a member still; who asks decides by this whether data
// may be written (DRBD's fence-peer handler).
func (a *answer) awaitAnswer(ctx context.Context, node string) string {
	limit, ok := value.Milliseconds(a.last("timeout"))
	if !ok || limit <= 0 {
		limit = 30000
	}
	for begin := time.Now(); ; {
		asked := time.Since(begin)
		state, err := a.running(ctx)
		i := slices.IndexFunc(state.View.Members, func(m api.Member) bool { return m.Online && m.Name == node })
		switch {
		case err != nil:
			return err.Error()
		case i < 0:
			return "it is no member of the cluster that is online"
		case state.View.Members[i].SilentMS <= asked.Milliseconds():
			return ""
		case asked.Milliseconds() > limit:
			return fmt.Sprintf("it has been silent for %d ms", state.View.Members[i].SilentMS)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func (a *answer) nodes(ctx context.Context) int {
	doc, err := a.document(ctx)
	if err != nil {
		return a.failed(err)
	}
	kinds, _ := a.value("nodes")
	if kinds == "" && len(a.rest) > 0 {
		kinds = a.rest[0]
	}
	list, text := cib.NewElement("nodes"), ""
	for _, n := range NodesByKind(doc, kinds) {
		list.AddChild(cib.NewElement("node", "type", n.kind, "name", n.Name, "id", n.id))
		switch {
		case a.has("bash-export"):
			text += fmt.Sprintf("export %s=%s\n", n.Name, n.id)
		case a.has("quiet"), a.has("quiet-old"):
			text += n.Name + "\n"
		default:
			text += fmt.Sprintf("%s node: %s (%s)\n", n.kind, n.Name, n.id)
		}
	}
	return a.print(list, "%s", text)
}
