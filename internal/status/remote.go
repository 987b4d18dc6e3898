package status

import (
	"fmt"
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

// RemoteWarnings returns warnings about remote nodes, guest nodes and bundles that cannot be used until an
// administrator intervenes.
func (v *View) RemoteWarnings(doc *cib.Document) []finding.Finding {
	return slices.Concat(v.unfenceableRemoteWarnings(doc), v.failedConnectionWarnings(doc), v.slowConnectionWarnings(doc),
		v.strandedResourceWarnings(), v.missingRuntimeWarnings(doc), v.unreachableBundleWarnings())
}

// unfenceableRemoteWarnings warns about remote nodes that no fence device can fence. If such a node fails, its
// resources are not recovered.
func (v *View) unfenceableRemoteWarnings(doc *cib.Document) []finding.Finding {
	if !v.Summary.Options.Stonith || !slices.ContainsFunc(v.Nodes, func(n *Node) bool { return n.Kind == Remote }) {
		return nil
	}
	devices := fence.DevicesOf(doc, v.Now.Unix()).On("")
	if len(devices) == 0 {
		return nil // Warnings already reports this for the whole cluster
	}
	var names []string
	for _, n := range v.Nodes {
		can := func(d fence.Device) bool { return d.CanFence(n.Name) != fence.No }
		if n.Kind == Remote && !slices.ContainsFunc(devices, can) && len(fence.Levels(doc, n.Name)) == 0 {
			names = append(names, n.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []finding.Finding{finding.NodeUnfenceable.Warningf("No fence device can fence remote %s %s", report.Plural(len(names), "node"), quoted(names)).
		Continued(": if such a node fails, its resources are not recovered.").
		WithFix("Add each remote node to pcmk_host_list or pcmk_host_map of a fence device")}
}

// failedConnectionWarnings warns about remote connections that are being retried after a failure, and about those that
// all members have stopped retrying.
func (v *View) failedConnectionWarnings(doc *cib.Document) []finding.Finding {
	var found []finding.Finding
	for _, n := range v.Nodes {
		r := v.Resource(n.Name)
		if reason := v.lastReason(n.Name); n.Kind != Member && r != nil && r.Pending == "Starting" && reason != "" && len(r.Active) > 0 {
			found = append(found, disconnected(n, "is not connected").Continued(", and %s is trying to connect; last error: %s", r.Active[0].Name, reason))
		}
		if n.Kind != Remote || n.Online || r == nil || r.Role != "Stopped" || r.Disabled() || !r.Managed {
			continue
		}
		failed := v.failedStarts(r)
		if slices.ContainsFunc(v.Nodes, func(m *Node) bool { return m.Kind == Member && m.Online && !failed[m] }) {
			continue
		}
		reconnectInterval := parameter(doc, r.ID, "reconnect_interval")
		if ms, _ := value.Milliseconds(reconnectInterval); ms == 0 {
			reconnectInterval = ""
		}
		state := ", and all nodes have stopped trying to connect"
		alternative := fmt.Sprintf(". To make the cluster retry automatically, run 'pcs resource update %s reconnect_interval=60s'", r.ID)
		if reconnectInterval != "" {
			state, alternative = "; the cluster will retry after its reconnect_interval of "+reconnectInterval, ", or wait for the retry"
		}
		if reason := v.lastReason(r.ID); reason != "" {
			state += ": " + reason
		}
		found = append(found, disconnected(n, "is not connected").Continued("%s.", state).
			WithFix("Fix the problem, then run 'pcs resource cleanup %s'%s", r.ID, alternative))
	}
	return found
}

func disconnected(n *Node, state string) finding.Finding {
	return finding.RemoteDisconnected.Warningf("%s '%s' %s", map[NodeKind]string{Remote: "Remote node", Guest: "Guest"}[n.Kind], n.Name, state)
}

// slowConnectSeconds is how long a connection attempt may be pending before the status shows a warning.
const slowConnectSeconds = 5

// slowConnectionWarnings warns about nodes whose first connection attempt has been pending for a while. Such an attempt
// does not fail until the start operation times out.
func (v *View) slowConnectionWarnings(doc *cib.Document) []finding.Finding {
	var found []finding.Finding
	for _, n := range v.Nodes {
		since := int64(0)
		for _, state := range cib.NodeStates(doc) {
			for _, rsc := range cib.Histories(state) {
				for _, op := range cib.Operations(rsc) {
					if e := cib.ReadEntry(op); n.Kind != Member && cib.ID(rsc) == n.Name && e.Task == "start" && e.ExecStatus == cib.ExecPending {
						since = e.LastChange
					}
				}
			}
		}
		if pendingSeconds := v.Now.Unix() - since; since > 0 && pendingSeconds >= slowConnectSeconds && v.lastReason(n.Name) == "" {
			found = append(found, disconnected(n, "is not accepting connections").
				Continued("; the cluster has been trying to connect for %d s.", pendingSeconds).
				WithFix("Check that 'gpcsd remote' or pacemaker-remoted is running there and that port 3121 is open"))
		}
	}
	return found
}

// strandedResourceWarnings warns about unreachable remote nodes that may still be running resources while fencing is
// disabled. These resources are not recovered until an administrator confirms that the node is off.
func (v *View) strandedResourceWarnings() []finding.Finding {
	var found []finding.Finding
	for _, n := range v.Nodes {
		if n.Kind != Remote || n.Online || len(n.Running) == 0 || v.Summary.Options.Stonith {
			continue
		}
		var ids []string
		for _, r := range n.Running {
			ids = appendUnique(ids, r.ID)
		}
		found = append(found, finding.LeftRunning.Warningf("Remote node '%s' is unreachable and may still be running %s", n.Name, quoted(ids)).
			Continued(". Fencing is disabled, so its resources are not started elsewhere.").
			WithFix("If you are sure that the node is powered off, run 'pcs stonith confirm %s'", n.Name))
	}
	return found
}

// failedStarts returns the nodes on which the resource has a fail count of INFINITY.
func (v *View) failedStarts(r *Resource) map[*Node]bool {
	banned := map[*Node]bool{}
	for _, h := range v.History {
		for _, rsc := range h.Resources {
			if rsc.ID == r.ID && rsc.FailCount == fmt.Sprint(model.Infinity) {
				banned[h.Node] = true
			}
		}
	}
	return banned
}

// lastReason returns the exit reason of the most recent failure of a resource.
func (v *View) lastReason(id string) string {
	var last Operation
	for _, o := range v.Failed {
		if o.Resource == id && o.Changed >= last.Changed {
			last = o
		}
	}
	return last.Reason
}

func parameter(doc *cib.Document, resource, name string) string {
	for _, p := range cib.AllPrimitives(doc) {
		if cib.ID(p) == resource {
			read := option.NewReader(doc)
			p, _ = read.Primitive(p)
			return read.Values(p, cib.InstanceAttributes, read.At(0)).Get(name)
		}
	}
	return ""
}

// missingRuntimeWarnings warns about bundles whose container runtime is not installed on any member.
func (v *View) missingRuntimeWarnings(doc *cib.Document) []finding.Finding {
	var found []finding.Finding
	for _, b := range v.Top {
		if b.Kind != Bundle || len(b.Replicas) == 0 || b.Disabled() {
			continue
		}
		tried, able := false, false
		for _, state := range cib.NodeStates(doc) {
			for _, rsc := range cib.Histories(state) {
				if cib.ID(rsc) == b.Replicas[0].Container.ID {
					lacks := func(e *cib.Element) bool { return cib.ReadEntry(e).ExitStatus == exitNotInstalled }
					tried, able = true, able || !slices.ContainsFunc(cib.Operations(rsc), lacks)
				}
			}
		}
		if tried && !able {
			found = append(found, finding.ProgramMissing.Warningf("Bundle '%s' cannot run", b.ID).Continued(": %s is not installed on any node.", b.Container).
				WithFix("Install it, then run 'pcs resource refresh %s'", b.ID))
		}
	}
	return found
}

// unreachableBundleWarnings warns about bundles that have a resource but neither an IP address nor a control port. Like
// Pacemaker, the cluster ignores such a bundle, because it cannot connect to the containers.
func (v *View) unreachableBundleWarnings() []finding.Finding {
	var found []finding.Finding
	for _, b := range v.Top {
		if b.Kind == Bundle && len(b.Replicas) == 0 && (b.Container == "podman" || b.Container == "docker") {
			found = append(found, finding.RemoteDisconnected.Warningf("Bundle '%s' cannot run", b.ID).
				Continued(": the cluster cannot reach the resource inside it without a control-port or an ip-range-start.").
				WithFix("Set one of these options, for example with 'pcs resource bundle update %s network control-port=3121'", b.ID))
		}
	}
	return found
}

// exitNotInstalled is the OCF exit code with which an agent reports that a required program is missing.
const exitNotInstalled = 5
