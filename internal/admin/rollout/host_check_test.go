package rollout

import (
	"encoding/json"
	"strings"
	"testing"
)

// A host that runs another cluster stack is rejected even with Force.
func TestHostCheck_RejectsOtherStack(t *testing.T) {
	response := func(pacemaker, corosync, pcsd, more string) string {
		return `{"services":{"pacemaker":{"installed":true,"version":"` + pacemaker + `"},"corosync":{"installed":true,"version":"` + corosync +
			`"},"pcsd":{"installed":true,"version":"` + pcsd + `"}},"cluster_configuration_exists":false` + more + `}`
	}
	for _, c := range []struct {
		name, text string
		refused    bool
	}{
		{"gpcs", response("3.0.2", "3.1.9", "0.12.3", `,"gpcs":true`), false},
		{"later gpcs", response("3.2.0", "3.2.0", "0.13", `,"gpcs":true`), false},
		{"the versions that gpcs reports", response("3.0.2", "3.1.9", "0.12.3", ""), true},
		{"Debian's", response("2.1.5", "3.1.7", "0.11.5", ""), true},
		{"none", `{}`, true},
	} {
		var info hostInfo
		if err := json.Unmarshal([]byte(c.text), &info); err != nil {
			t.Fatal(err)
		}
		h := hostCheck{force: true, versions: map[string]map[string][]string{}}
		h.checkHost("n", info)
		if got := h.reports.Failed(); got != c.refused {
			t.Errorf("%s: reports = %v, want refused = %t", c.name, h.reports, c.refused)
		}
		if c.refused && !strings.Contains(h.reports[0].Text, "n: The host runs pcsd "+info.version("pcsd")) {
			t.Errorf("%s: report = %q, want the host's pcsd version", c.name, h.reports[0].Text)
		}
	}
}

// A host that is already a remote node can join a cluster only with Force.
func TestHostCheck_RejectsRemoteNodeUnlessForced(t *testing.T) {
	for _, force := range []bool{false, true} {
		var info hostInfo
		const text = `{"gpcs":true,"services":{"pacemaker":{"installed":true},"corosync":{"installed":true},` +
			`"pacemaker_remote":{"installed":true,"enabled":true,"running":true}}}`
		if err := json.Unmarshal([]byte(text), &info); err != nil {
			t.Fatal(err)
		}
		h := hostCheck{force: force, versions: map[string]map[string][]string{}}
		h.checkHost("n", info)
		if h.reports.Failed() == force || !h.inCluster || !strings.Contains(h.reports[0].Text, "found to be running: 'pacemaker_remote'") {
			t.Errorf("force %v: reports = %v, want one about pacemaker_remote that only Force overrides", force, h.reports)
		}
	}
}
