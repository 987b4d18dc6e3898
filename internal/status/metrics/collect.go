package metrics

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
	"gpcs/internal/history"
)

// Facts holds the input from which the metrics are computed.
type Facts struct {
	State             api.State
	Doc               *cib.Document   // nil while cluster services are stopped
	Secrets           *redact.Secrets // masked in labels; if nil, only names and syntax identify a secret
	Now               time.Time       // the times in the CIB are interpreted in its time zone
	CertificateExpiry time.Time
	Process           Process
	// DRBD is the output of "drbdsetup status --json", or nil if DRBD is not in use. SplitBrains holds the names of the
	// files that DRBD's split-brain handler has created.
	DRBD        []byte
	SplitBrains []string
	SBD         []SBDDisk
	Failover    *history.Failover // the last failover; nil if none is known
	Services    []api.ServiceVerdict
	Doctor      *DoctorRun // nil if there is no recent run
	// Clock returns the current time. It is used to measure the duration of each collector.
	Clock func() time.Time
}

// Families returns all metrics of a node. If a collector fails or has no input, its ha_cluster_scrape_success is 0.
func Families(f Facts) []*Family {
	success := gauge("ha_cluster_scrape_success", "Whether a collector succeeded.")
	duration := gauge("ha_cluster_scrape_duration_seconds", "Duration of a collector scrape.")
	list := append(gpcsFamilies(f), success, duration)
	collect := func(name string, from func() ([]*Family, bool)) {
		start := f.Clock()
		families, ok := from()
		list = append(list, families...)
		success.flag(ok, "collector", name)
		duration.add(f.Clock().Sub(start).Seconds(), "collector", name)
	}
	collect("pacemaker", func() ([]*Family, bool) {
		if f.Doc == nil {
			return nil, false
		}
		families, err := pacemaker(f.Doc, cmp.Or(f.Secrets, &redact.Secrets{}), f.Now)
		return families, err == nil
	})
	collect("corosync", func() ([]*Family, bool) {
		if !f.State.Running {
			return nil, false
		}
		return corosync(f.State), true
	})
	if len(f.SBD) > 0 {
		collect("sbd", func() ([]*Family, bool) { return sbdFamilies(f.SBD), true })
	}
	if f.DRBD != nil {
		collect("drbd", func() ([]*Family, bool) {
			families, err := drbd(f.DRBD, f.SplitBrains)
			return families, err == nil
		})
	}
	return list
}

func corosync(s api.State) []*Family {
	votes := gauge("ha_cluster_corosync_member_votes", "How many votes each member node has contributed with to the current quorum")
	lowest := uint32(0)
	for _, m := range s.View.Members {
		if !m.Online {
			continue
		}
		if lowest == 0 || m.ID < lowest {
			lowest = m.ID
		}
		votes.add(float64(m.Votes), "node_id", id(m.ID), "node", m.Name, "local", strconv.FormatBool(m.ID == s.NodeID))
	}
	if d := s.Device; d != nil { // ha_cluster_exporter reports the quorum device as if it were a node
		cast := 0
		if s.Quorum.Device {
			cast = d.Config.Votes
		}
		votes.add(float64(cast), "node_id", "0", "node", "Qdevice", "local", "false")
	}
	quorate := gauge("ha_cluster_corosync_quorate", "Whether or not the cluster is quorate").flag(s.View.Quorate)
	quorum := gauge("ha_cluster_corosync_quorum_votes", "Cluster quorum votes; one line per type")
	for _, q := range []struct {
		name  string
		votes int
	}{{"expected_votes", s.Quorum.Expected}, {"highest_expected", s.Quorum.HighestExpected}, {"quorum", s.Quorum.Needed}, {"total_votes", s.Quorum.Total}} {
		quorum.add(float64(q.votes), "type", q.name)
	}
	rings := gauge("ha_cluster_corosync_rings", "The status of each Corosync ring; 1 means healthy, 0 means faulty.")
	errors := gauge("ha_cluster_corosync_ring_errors", "The total number of faulty corosync rings")
	faulty := 0
	for number, address := range s.Addresses {
		if address == "" {
			continue
		}
		healthy := true
		for _, l := range s.Links {
			healthy = healthy && (l.Number != number || l.Up)
		}
		if !healthy {
			faulty++
		}
		rings.flag(healthy, "ring_id", fmt.Sprintf("%d.%x", lowest, s.View.Counter), "node_id", id(s.NodeID),
			"number", strconv.Itoa(number), "address", address)
	}
	errors.add(float64(faulty))
	return []*Family{votes, quorate, quorum, rings, errors}
}

func id(n uint32) string { return strconv.FormatUint(uint64(n), 10) }
