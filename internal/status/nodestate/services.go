package nodestate

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/service"
)

// Services returns the input for the verdicts of package service.
func Services(state api.State, doc *cib.Document, now time.Time) service.Cluster {
	in := service.Cluster{CIB: doc, Now: now, Tally: decisions.TallyOf(state), FenceTests: FenceTests(state, doc, now), ClientTests: state.ClientTests,
		StartObstacles: state.StartObstacles, FileDifferences: doctor.WithoutAcceptedFiles(doc, state.FileDifferences), Outages: state.Outages}
	in.Errors, in.Timing.Tolerance = state.ResourceErrors, time.Duration(state.Timing.ToleranceMS)*time.Millisecond
	if d := state.Device; d != nil {
		in.Witness, in.Timing.CanVoteExclusively = hostOf(d), d.HasPromised
		if in.Tally != nil && d.State != string(qdevice.Connected) { // the vote that this node still has would end with the next view
			in.Tally.WithoutDeviceVote = append(in.Tally.WithoutDeviceVote, state.Node)
		}
	}
	return in
}

// hostOf returns the host of a qnetd server, with the port only if it is not the default.
func hostOf(d *api.QuorumDevice) string { return strings.TrimSuffix(d.Config.Host, ":5403") }

// Witness describes the quorum device, or returns nil if there is none.
func Witness(state api.State) *api.Witness {
	d := state.Device
	if d == nil {
		return nil
	}
	w := &api.Witness{Host: hostOf(d)}
	for _, m := range state.View.Members {
		if m.Online && (m.LacksDeviceVote || !state.Quorum.Device || m.Name == state.Node && d.State != string(qdevice.Connected)) {
			w.WithoutVote = append(w.WithoutVote, m.Name)
		}
	}
	return w
}

// ServiceWarnings warns about the services that are down. It omits the reasons, because scripts search the status for words such
// as "failed".
func ServiceWarnings(state api.State, doc *cib.Document, now time.Time) []finding.Finding {
	const maxNamed = 5
	if state.IsRestricted { // do not judge by a part of the facts
		return nil
	}
	services, _ := service.Current(Services(state, doc, now)) // the status reports a CIB that cannot be read
	names := service.DownNames(services)
	text := fmt.Sprintf("Services %s are down", report.Quote(names))
	switch {
	case len(names) == 0:
		return nil
	case len(names) == 1:
		text = fmt.Sprintf("Service '%s' is down", names[0])
	case len(names) > maxNamed:
		text = fmt.Sprintf("%d services are down", len(names))
	}
	return []finding.Finding{finding.ServiceDown.Errorf("%s", text).Continued(". Run 'pcs why' to see the reason")}
}
