package metrics

import (
	"slices"
	"strconv"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/fence"
)

// gpcsFamilies returns the metrics that ha_cluster_exporter does not have. Some of them are exported even while cluster
// services are stopped, because that is when they are needed most.
func gpcsFamilies(f Facts) []*Family {
	s := f.State
	list := []*Family{
		gauge("gpcs_build_info", "The version of gpcsd on this node; value is always 1").
			add(1, "version", s.Daemon, "gpcs", s.Build.Version, "commit", s.Build.Commit),
		gauge("gpcs_cluster_running", "Whether cluster services are started on this node").flag(s.Running),
		gauge("gpcs_cluster_enabled", "Whether cluster services start at boot on this node").flag(s.Enabled),
		gauge("gpcs_warnings", "Number of warnings in 'pcs status' that this node has detected").add(float64(len(s.Warnings))),
	}
	if !f.CertificateExpiry.IsZero() {
		list = append(list, gauge("gpcs_certificate_expiry_timestamp_seconds", "When the TLS certificate of gpcsd on this node expires").
			add(float64(f.CertificateExpiry.Unix())))
	}
	list = slices.Concat(list, processes(f.Process), failoverFamilies(f.Failover), doctorFamilies(f.Doctor))
	if !s.Running {
		return list
	}
	list = append(list,
		gauge("gpcs_dc", "Whether this node is the DC").flag(s.View.DC != 0 && s.View.DC == s.NodeID),
		gauge("gpcs_view", "Sequence number of this node's current membership; increases with each membership change").add(float64(s.View.Counter)),
		gauge("gpcs_quorum_waits", "Whether quorum is withheld until all nodes have been seen once (wait_for_all)").flag(s.Quorum.WaitsForAll))
	if d := s.Device; d != nil {
		list = append(list, gauge("gpcs_arbiter_connected", "Whether this node is connected to the qnetd server of the quorum device").
			flag(d.State == string(qdevice.Connected), "host", d.Config.Host))
	}
	tolerated := counter("gpcs_monitor_failures_tolerated_total", "Monitor failures that were below their failure-threshold")
	for _, t := range s.ToleratedFailures {
		tolerated.add(float64(t.Count), "resource", t.Resource, "node", t.Node)
	}
	list = append(list, tolerated,
		counter("gpcs_invariant_violations_total", "Internal checks that have failed since gpcsd started; each one is a bug").add(float64(s.InvariantViolations)))
	return slices.Concat(list, links(s), fencing(s, f.Doc), services(f.Services))
}

func services(list []api.ServiceVerdict) []*Family {
	states := gauge("gpcs_service_state", "Whether a service is up, at-risk, down, stopped or unknown; exactly one state is 1")
	for _, s := range list {
		for _, state := range api.ServiceStates {
			states.flag(s.State == state, "service", s.Name, "state", string(state))
		}
	}
	return []*Family{states}
}

func links(s api.State) []*Family {
	up := gauge("gpcs_link_up", "Whether this node receives heartbeats from a peer over a link")
	rtt := gauge("gpcs_link_rtt_seconds", "Round-trip time to a peer over a link")
	received := counter("gpcs_link_packets_received_total", "UDP packets, mostly heartbeats, that arrived in order from a peer over a link")
	lost := counter("gpcs_link_packets_lost_total", "UDP packets from a peer that were lost or reordered on a link; counted when a later packet arrives")
	for _, l := range s.Links {
		labels := []string{"peer", peer(s, l.Peer), "link", strconv.Itoa(l.Number), "address", l.Address}
		up.flag(l.Up, labels...)
		received.add(float64(l.PacketsReceived), labels...)
		lost.add(float64(l.PacketsLost), labels...)
		if l.RTTus > 0 {
			rtt.add(float64(l.RTTus)/1e6, labels...)
		}
	}
	return []*Family{up, rtt, received, lost}
}

func peer(s api.State, node uint32) string {
	for _, m := range s.View.Members {
		if m.ID == node {
			return m.Name
		}
	}
	return id(node)
}

func fencing(s api.State, doc *cib.Document) []*Family {
	works := gauge("gpcs_fence_device_works", "Whether the last test of a fence device from a node succeeded")
	good := gauge("gpcs_fence_device_last_success_timestamp_seconds", "Time of the last successful test of a fence device from a node")
	for _, t := range s.Fencing {
		works.flag(t.Error == "", "device", t.Device, "node", t.Node)
		if t.GoodMS > 0 {
			good.add(float64(t.GoodMS)/1000, "device", t.Device, "node", t.Node)
		}
	}
	done := gauge("gpcs_fencing_history", "Number of fencing actions in the fencing history, by target, action and state")
	if doc != nil {
		type key struct{ target, action, state string }
		counts, order := map[key]int{}, []key{}
		for _, r := range fence.History(doc) {
			k := key{r.Target, r.Action, r.State}
			if counts[k] == 0 {
				order = append(order, k)
			}
			counts[k]++
		}
		for _, k := range order {
			done.add(float64(counts[k]), "target", k.target, "action", k.action, "state", k.state)
		}
	}
	return []*Family{works, good, done}
}

// Process holds the resource usage of the daemon. A zero value means unknown.
type Process struct {
	CPUSeconds     float64
	ResidentBytes  float64
	OpenFiles      float64
	StartedSeconds float64 // Unix time
}

func processes(p Process) []*Family {
	var list []*Family
	for _, v := range []struct {
		name, help, kind string
		value            float64
	}{
		{"process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", "counter", p.CPUSeconds},
		{"process_resident_memory_bytes", "Resident memory size in bytes.", "gauge", p.ResidentBytes},
		{"process_open_fds", "Number of open file descriptors.", "gauge", p.OpenFiles},
		{"process_start_time_seconds", "Start time of the process since unix epoch in seconds.", "gauge", p.StartedSeconds},
	} {
		if v.value > 0 {
			list = append(list, &Family{Name: v.name, Help: v.help, Kind: v.kind, Samples: []Sample{{Value: v.value}}})
		}
	}
	return list
}
