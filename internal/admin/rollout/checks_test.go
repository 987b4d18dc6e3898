package rollout_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/fence/watchdog"
)

func TestRemoveNodes_KeepsWatchdogFencingEffective(t *testing.T) {
	names := []string{"node1", "node2", "node3"}
	l := newLab(t, names)
	l.setup(3)
	l.env.Force = true
	l.must(watchdog.Enable(l.env.Root, true))
	l.must(l.nodes[1].Do(t.Context(), api.ClusterCommand{Do: "start"}))
	_, err := l.env.RemoveNodes(t.Context(), l.base, l.cluster, names[2:])
	if err == nil || !strings.Contains(fmt.Sprint(l.reports), "node2: corosync is running") {
		t.Fatalf("RemoveNodes() in a running cluster = %v with %v, want a refusal", err, l.reports)
	}

	l.must(l.nodes[1].Do(t.Context(), api.ClusterCommand{Do: "stop"}))
	plan, err := l.env.RemoveNodes(t.Context(), l.base, l.cluster, names[2:])
	l.must(err)
	l.must(plan.Run(t.Context()))
	file, err := os.ReadFile(l.nodes[1].Root.CorosyncConf())
	l.must(err)
	if !strings.Contains(string(file), "auto_tie_breaker: 1") || strings.Contains(string(file), "two_node") {
		t.Errorf("corosync.conf = %s\nwant auto_tie_breaker instead of two_node", file)
	}
}

func TestCorosyncConf_RefusesTokenInSeconds(t *testing.T) {
	l := newLab(t, []string{"node1", "node2"})
	l.setup(2)
	next := l.cluster.Copy()
	next.SetTotemOptions(map[string]string{"token": "10"})
	_, err := l.env.CorosyncConf(t.Context(), l.base, next, false)
	if err == nil || !strings.Contains(fmt.Sprint(l.reports), "at least 126 ms") {
		t.Errorf("CorosyncConf() = %v with %v, want a refusal", err, l.reports)
	}

	stored := next.Bytes()
	next.SetTotemOptions(map[string]string{"join": "60"})
	if _, err := l.env.CorosyncConf(t.Context(), stored, next, false); err != nil {
		t.Errorf("another change to a file that already has that token = %v, want success", err)
	}
}
