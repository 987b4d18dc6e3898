package rollout_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
)

// Any member may run the connection resource, so each member needs the key. A member without a key receives it. A
// member with a different key causes a warning.
func TestAddRemoteNode_SendsKeyToEveryMember(t *testing.T) {
	l := newLab(t, []string{"node1", "node2", "node3"})
	l.setup(2)
	keys := func() (all [][]byte) {
		for _, n := range l.nodes {
			key, err := os.ReadFile(n.Root.PacemakerAuthkey())
			if err != nil {
				t.Error(err)
			}
			all = append(all, key)
		}
		return all
	}
	add := func() {
		t.Helper()
		l.must(l.nodes[2].Do(context.Background(), api.ClusterCommand{Do: "destroy"}))
		plan, err := addRemote(context.Background(), l)
		l.must(err)
		l.must(plan.Run(context.Background()))
	}
	l.must(os.Remove(l.nodes[1].Root.PacemakerAuthkey()))
	add()
	if k := keys(); len(k[0]) != 256 || !bytes.Equal(k[0], k[1]) || !bytes.Equal(k[0], k[2]) {
		t.Errorf("keys = %x, want the same 256-byte key on all nodes", k)
	}
	other := l.nodes[1].Root.PacemakerAuthkey()
	l.must(os.Remove(other))
	l.must(os.WriteFile(other, []byte("other"), 0o400))
	add()
	warned := func(r report.Report) bool {
		return r.Severity == report.Warning && strings.HasPrefix(r.Text, "node2: has a different Pacemaker authkey")
	}
	if k := keys(); string(k[1]) != "other" || !bytes.Equal(k[0], k[2]) || !slices.ContainsFunc(l.reports, warned) {
		t.Errorf("keys = %x, reports = %v, want node2 to keep its key with a warning", k, l.reports)
	}
}

// A host that runs or belongs to a cluster cannot become a remote node, even with Force. The host must remain
// unchanged.
func TestAddRemoteNode_RejectsUnsuitableHosts(t *testing.T) {
	for _, c := range []struct {
		name, want string
		prepare    func(*lab)
	}{
		{"member", "cluster configuration files have been found", func(l *lab) {
			conf := l.nodes[2].Root.CorosyncConf()
			l.must(os.MkdirAll(filepath.Dir(conf), 0o755))
			l.must(os.WriteFile(conf, []byte("totem {\n}\n"), 0o600))
		}},
		{"remote node", "found to be running: 'pacemaker_remote'", func(l *lab) { l.nodes[2].EnableRemote() }},
		{"unknown host", "Host 'node3' is not known to pcs", func(l *lab) { delete(l.env.Known.Hosts, "node3") }},
		{"dead", "Unable to connect to node3", func(l *lab) { l.must(l.nodes[2].Stop()) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, []string{"node1", "node2", "node3"})
			l.setup(2)
			c.prepare(l)
			before := l.files()
			l.env.Force = true
			if _, err := addRemote(t.Context(), l); err == nil ||
				!slices.ContainsFunc(l.reports, func(r report.Report) bool { return strings.Contains(r.Text, c.want) }) {
				t.Errorf("addRemote() = %v with reports %v, want an error and %q", err, l.reports, c.want)
			}
			if after := l.files(); after["node3"] != before["node3"] {
				t.Errorf("node3 must not change, but its state is now\n%s", after["node3"])
			}
		})
	}
}
