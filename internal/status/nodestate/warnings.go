package nodestate

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/fence"
	"gpcs/internal/status"
	"gpcs/internal/status/finding"
)

// Warnings returns all warnings for the status output of a node with the given state. Configuration warnings come
// first, followed by the node's own warnings and those about quorum, fencing and remote nodes.
func Warnings(root paths.Root, state api.State, doc *cib.Document, view *status.View) []finding.Finding {
	found := slices.Concat(status.Warnings(doc, view.Summary.Options.Stonith, fence.ByWatchdogs(doc, view.Now.Unix())),
		OwnWarnings(state), silenceWarnings(state), waitForAllWarnings(state), view.FencingWarnings(), heldNodeWarnings(state, view),
		view.FencingStandbyWarnings(), view.DeviceWarnings(doc, FenceTests(state, doc, view.Now)))
	if view.Live {
		found = slices.Concat(found, remotePrerequisiteWarnings(root, doc), view.Weaknesses)
	}
	found = append(found, view.RemoteWarnings(doc)...)
	if state.Running {
		found = append(found, view.ProbeWarnings()...)
	}
	for _, text := range state.Notices {
		found = append(found, finding.FromDaemon(finding.Note, api.Finding{Code: string(finding.Notice), Text: text}))
	}
	return append(found, incidentWarnings(state)...)
}

// incidentWarnings counts the incidents that await an acknowledgement. It omits their causes, because scripts search the status
// for words such as "failed".
func incidentWarnings(state api.State) []finding.Finding {
	text := fmt.Sprintf("%d incidents have not been acknowledged. Run 'pcs incident' to see them", state.UnacknowledgedIncidents)
	switch state.UnacknowledgedIncidents {
	case 0:
		return nil
	case 1:
		text = "1 incident has not been acknowledged. Run 'pcs incident' to see it"
	}
	return []finding.Finding{finding.IncidentUnacknowledged.Warningf("%s", text)}
}

// heldNodeWarnings returns a warning for each member that waits for the end of its fencing before it joins.
func heldNodeWarnings(state api.State, view *status.View) (found []finding.Finding) {
	if !view.Live { // only gpcsd holds a node back
		return nil
	}
	for _, n := range view.Nodes {
		isMember := slices.ContainsFunc(state.View.Members, func(m api.Member) bool { return m.Online && m.Name == n.Name })
		isPending := slices.ContainsFunc(view.PendingFencing, func(r fence.Record) bool { return r.Target == n.Name && r.Action != fence.On })
		if isMember && isPending && !n.Online {
			found = append(found, finding.FencingPending.Warningf("Node '%s' is back, but its fence agent has not returned yet", n.Name).
				Continued(". Nothing starts on the node until the agent returns or times out."))
		}
	}
	return found
}

// OwnWarnings returns the warnings of the node's daemon.
func OwnWarnings(state api.State) (list []finding.Finding) {
	for _, f := range state.AllFindings() {
		list = append(list, finding.FromDaemon(finding.Warning, f))
	}
	return list
}

// SilentMembers returns the names of the members to which none of this node's links works. They stay members for one
// tolerance.
func SilentMembers(s api.State) (names []string) {
	const minSilentMS = 1000
	for _, m := range s.View.Members {
		if m.Online && m.SilentMS >= minSilentMS && !slices.ContainsFunc(s.Links, func(l api.Link) bool { return l.Peer == m.ID && l.Up }) {
			names = append(names, m.Name)
		}
	}
	return names
}

// silenceWarnings warns that the status may be out of date, if members are silent.
func silenceWarnings(state api.State) []finding.Finding {
	silent := SilentMembers(state)
	if len(silent) == 0 {
		return nil
	}
	return []finding.Finding{finding.NodeSilent.Warningf("This node does not hear from %s", report.Quote(silent)).
		Continued(", so this status may be out of date and changes may have to wait.").
		WithFix("A silent node stays a member for up to %v", time.Duration(state.Timing.ToleranceMS)*time.Millisecond)}
}

// remotePrerequisiteWarnings warns if this node lacks a prerequisite for the configured remote nodes,
// guest nodes and bundles.
func remotePrerequisiteWarnings(root paths.Root, doc *cib.Document) []finding.Finding {
	if len(remotenode.Find(doc)) == 0 {
		return nil
	}
	if _, err := os.Stat(root.PacemakerAuthkey()); !errors.Is(err, fs.ErrNotExist) || hasCustomRemoteAuth(root) {
		return nil
	}
	return []finding.Finding{finding.RemoteDisconnected.Warningf("This node has no key for remote nodes, guest nodes and bundles").
		Continued(", so it cannot connect to them.").WithFix("Copy %s from another node, preserving its owner and mode", root.PacemakerAuthkey())}
}

// hasCustomRemoteAuth reports whether the daemon is configured to use certificates or a key in a non-default location.
func hasCustomRemoteAuth(root paths.Root) bool {
	return slices.ContainsFunc([]string{"/etc/default/pacemaker", "/etc/sysconfig/pacemaker", "/etc/default/gpcsd",
		"/etc/sysconfig/gpcsd"}, func(file string) bool {
		data, _ := os.ReadFile(root.Join(file))
		return bytes.Contains(data, []byte("PCMK_ca_file")) || bytes.Contains(data, []byte("PCMK_authkey_location"))
	})
}

// waitForAllWarnings warns if wait_for_all is blocking quorum, and names the missing nodes. The vote counts alone do
// not show why no resources run. A node that is not in a view yet returns no warning, because it does not know which
// nodes are online. The warning does not suggest "pcs quorum unblock": a node that is powered off looks the same as
// one behind a firewall, and unblocking both partitions would run every resource twice.
func waitForAllWarnings(state api.State) []finding.Finding {
	var missing []string
	started := false
	for _, m := range state.View.Members {
		started = started || m.Online
		if !m.Online {
			missing = append(missing, m.Name)
		}
	}
	if !state.Quorum.WaitsForAll || !started || len(missing) == 0 {
		return nil
	}
	return []finding.Finding{finding.NoQuorum.Errorf("The cluster is waiting for all nodes").CausedBy(finding.CauseNoQuorum).
		WithText("No resources are started until all nodes have been seen once since the cluster started (wait_for_all); missing: %s.", report.Quote(missing)).
		WithFix("Start the missing nodes. If they are running, run 'pcs doctor' to find out why they cannot join")}
}

// FenceTests returns the results of the members' fence device tests, grouped by device.
func FenceTests(state api.State, doc *cib.Document, now time.Time) []fence.DeviceTests {
	var online []string
	for _, m := range state.View.Members {
		if m.Online {
			online = append(online, m.Name)
		}
	}
	var tests []fence.Test
	for _, t := range state.Fencing {
		tests = append(tests, fence.Test{Device: t.Device, Node: t.Node, GoodMS: t.GoodMS, TriedMS: t.TriedMS, Error: t.Error,
			ReportsOff: t.ReportsOff})
	}
	return fence.TestsByDevice(doc, online, tests, now.Unix())
}
