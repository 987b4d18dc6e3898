package reference

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/history"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/metrics"
	"gpcs/internal/status/replication/replicationtest"
)

// exampleFacts returns the state of a node that has a sample of every metric.
func exampleFacts(root string) (metrics.Facts, error) {
	data, err := os.ReadFile(filepath.Join(root, "internal/status/metrics/testdata/cib.xml"))
	if err != nil {
		return metrics.Facts{}, err
	}
	doc, err := cib.Parse(data)
	if err != nil {
		return metrics.Facts{}, err
	}
	doc.Find("status").CreateElement(fence.HistoryTag).CreateElement("fence_event")
	now := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	return metrics.Facts{Doc: doc, Now: now, Clock: func() time.Time { return now }, CertificateExpiry: now,
		Services: []api.ServiceVerdict{{}}, Failover: &history.Failover{}, Doctor: &metrics.DoctorRun{Findings: []finding.Finding{{}}},
		Process: metrics.Process{CPUSeconds: 1, ResidentBytes: 1, OpenFiles: 1, StartedSeconds: 1},
		State: api.State{Running: true, View: api.View{Members: []api.Member{{ID: 1, Online: true}}}, Device: &api.QuorumDevice{},
			Addresses: []string{"192.0.2.1"}, Links: []api.Link{{RTTus: 1}}, Fencing: []api.FenceTest{{GoodMS: 1}},
			ToleratedFailures: []api.ToleratedFailures{{}}},
		DRBD:        []byte(`[{"devices":[{}],"connections":[{"peer_devices":[{}]}]}]`),
		SplitBrains: []string{metrics.SplitBrainPrefix + "r-0"},
		SBD:         []metrics.SBDDisk{{Header: &sbd.Header{}}, {}},
	}, nil
}

// exampleDatabase returns a CIB that gives a sample of every PostgreSQL metric.
func exampleDatabase() *cib.Document {
	c := replicationtest.Healthy()
	c.Nodes[2].Status.State = postgresql.Copying
	return c.CIB()
}

// metricTable lists the metrics whose names start with prefix.
func metricTable(root, prefix string) (string, error) {
	facts, err := exampleFacts(root)
	if err != nil {
		return "", err
	}
	var rows [][]string
	families := metrics.Families(facts)
	facts.Doc = exampleDatabase()
	for i, withDatabase := range metrics.Families(facts) {
		f := families[i]
		if len(f.Samples) == 0 {
			f = withDatabase
		}
		if len(f.Samples) == 0 {
			return "", fmt.Errorf("exampleFacts gives no sample of %s, so its labels are unknown", f.Name)
		}
		if strings.HasPrefix(f.Name, prefix) {
			rows = append(rows, []string{code(f.Name), f.Kind, labels(f), sentence(f.Help)})
		}
	}
	slices.SortFunc(rows, slices.Compare)
	return table([]string{"Name", "Type", "Labels", "Meaning"}, rows), nil
}

// labels lists the labels of a metric, with the values of those that are enumerations.
func labels(f *metrics.Family) string {
	var list []string
	for i := 0; i < len(f.Samples[0].Labels); i += 2 {
		name := f.Samples[0].Labels[i]
		text := code(name)
		if name == "status" || name == "collector" || name == "phase" || name == "state" && strings.HasPrefix(f.Name, "gpcs_postgresql") ||
			name == "type" && f.Name != "ha_cluster_pacemaker_nodes" {
			var values []string
			for _, s := range f.Samples {
				values = append(values, s.Labels[i+1])
			}
			slices.Sort(values)
			text += " (" + strings.Join(slices.Compact(values), ", ") + ")"
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}
