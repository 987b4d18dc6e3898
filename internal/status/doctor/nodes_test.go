package doctor

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/status/finding"
)

var testNow = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// summarize checks that each finding is complete, and returns "severity code nodes" for each.
func summarize(t *testing.T, findings []finding.Finding) string {
	t.Helper()
	var lines []string
	for _, f := range Merge(findings) {
		if f.Summary == "" || len(f.Evidence) == 0 || f.Fix == "" || !slices.Contains(finding.DoctorCodes, f.Code) {
			t.Errorf("finding %+v lacks a summary, evidence, a fix or a listed code", f)
		}
		line := strings.TrimSpace(string(f.Severity) + " " + string(f.Code) + " " + strings.Join(f.Nodes, ","))
		if f.Repair != nil {
			line += " " + f.Repair.Do
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "; ")
}

func healthyNode(name, peer string) Node {
	n := Node{Name: name, Sent: testNow, Received: testNow.Add(time.Second),
		Facts: &api.NodeFacts{TimeMS: testNow.UnixMilli(), ConfDigest: "c", KeyDigest: "k",
			CertificateExpiryS: testNow.AddDate(1, 0, 0).Unix(), Disks: []api.DiskFact{{Path: "/var", FreeBytes: 1 << 30}},
			Files: []api.FileFact{{Resource: "web", Parameter: "configfile", Path: "/etc/web.conf", Digest: "f"}},
			State: api.State{Running: true, Enabled: true, View: api.View{Quorate: true, Members: []api.Member{{Name: "a", Online: true}, {Name: "b", Online: true}}}}},
		Probe: &api.ProbeResult{HardwareAddresses: []string{"mac-" + name},
			Paths:      []api.PathFact{{Peer: peer, UDPPort: 5405, TCPPort: 2224, MTU: 1500, Small: true, Large: true, TCPOpen: true}},
			VirtualIPs: []api.VirtualIPFact{{Resource: "ip", Address: "192.0.2.9", Held: name == "a", Responders: []string{"mac-a"}}}}}
	for _, node := range []string{"a", "b"} {
		fact := api.NameFact{Node: node, Host: node, Addresses: []string{"ip-" + node}}
		if node == name {
			fact.Local = fact.Addresses
		}
		n.Probe.Names = append(n.Probe.Names, fact)
	}
	return n
}

func TestCheckHostsAndNetwork(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(a, b *Node)
		want   string
	}{
		{"healthy", func(a, b *Node) {}, ""},
		{"unreachable", func(a, b *Node) { *b = Node{Name: "b", Failure: finding.NodeUnreachable} }, "error node-unreachable b"},
		{"older release", func(a, b *Node) { *b = Node{Name: "b", Failure: finding.NodeTooOld} }, "warning node-too-old b"},
		{"no token", func(a, b *Node) { *b = Node{Name: "b", Failure: finding.NodeNotAuthenticated} }, "error node-not-authenticated b"},
		{"Corosync is heard", func(a, b *Node) {
			*b = Node{Name: "b", Failure: finding.NodeNotAuthenticated}
			a.Facts.State.View.Members = []api.Member{{Name: "b", Corosync: true}}
		}, "error node-runs-corosync b"},
		{"slow response is not skew", func(a, b *Node) { b.Received, b.Facts.TimeMS = testNow.Add(9*time.Second), b.Facts.TimeMS+5000 }, ""},
		{"clock ahead", func(a, b *Node) { b.Facts.TimeMS += 4000 }, "warning clock-skew b"},
		{"clock behind", func(a, b *Node) { b.Facts.TimeMS -= 3000 }, "warning clock-skew b"},
		{"disk low", func(a, b *Node) { b.Facts.Disks[0].FreeBytes = 50 << 20 }, "warning disk-full b"},
		{"disk full", func(a, b *Node) { a.Facts.Disks[0].NoInodes, b.Facts.Disks[0].FreeBytes = true, 0 }, "error disk-full a,b"},
		{"certificate", func(a, b *Node) { b.Facts.CertificateExpiryS = testNow.AddDate(0, 0, 9).Unix() }, "warning certificate-expiring b"},
		{"expired", func(a, b *Node) { b.Facts.CertificateExpiryS = 1 }, "error certificate-expiring b"},
		{"SELinux", func(a, b *Node) { b.Facts.SELinuxDenials = 2 }, "warning selinux-denial b"},
		{"version", func(a, b *Node) { b.Facts.State.Build.Version = "9" }, "warning version-differs a,b"},
		{"corosync.conf", func(a, b *Node) { b.Facts.ConfDigest = "" }, "error corosync-conf-differs a,b"},
		{"key makes digests incomparable", func(a, b *Node) { b.Facts.KeyDigest, b.Facts.Files[0].Digest = "x", "y" }, "error key-differs a,b"},
		{"hung mount", func(a, b *Node) {
			b.Facts = &api.NodeFacts{State: b.Facts.State, TimeMS: b.Facts.TimeMS, Incomplete: true}
		}, "note check-incomplete b"},
		{"file differs", func(a, b *Node) { b.Facts.Files[0].Digest = "y" }, "warning file-differs a,b"},
		{"file on one node", func(a, b *Node) { b.Facts.Files[0].Missing = true }, "error file-missing b"},
		{"file on no node", func(a, b *Node) { a.Facts.Files[0].Missing, b.Facts.Files[0].Missing = true, true }, "error file-missing a,b"},
		{"agent", func(a, b *Node) { b.Facts.MissingAgents = []api.ResourceFact{{Resource: "web", Name: "lsb:x"}} }, "error agent-missing b"},
		{"secret", func(a, b *Node) { b.Facts.MissingSecrets = []api.ResourceFact{{Resource: "web", Name: "pw"}} }, "error secret-missing b"},
		{"agent on a node in standby", func(a, b *Node) {
			b.Facts.Standby, b.Facts.MissingAgents = true, []api.ResourceFact{{Resource: "web", Name: "lsb:x"}}
		}, "warning agent-missing b"},
		{"alert agent", func(a, b *Node) { b.Facts.MissingAlertAgents = []api.ResourceFact{{Name: "/x"}} }, "warning agent-missing b"},
		{"program", func(a, b *Node) { b.Facts.MissingPrograms = []api.ResourceFact{{Resource: "web"}} }, "error program-missing b"},
		{"masked unit", func(a, b *Node) { b.Facts.MaskedUnits = []api.UnitFact{{Unit: "x"}} }, "error unit-unusable b"},
		{"fstab", func(a, b *Node) { b.Facts.BootMounts = []api.MountFact{{Exclusive: true}} }, "error filesystem-unsafe b"},
		{"one node does not start at boot", func(a, b *Node) { b.Facts.State.Enabled = false }, "warning boot-disabled b"},
		{"no node starts at boot", func(a, b *Node) { a.Facts.State.Enabled, b.Facts.State.Enabled = false, false }, "note boot-disabled a,b"},
		{"virtual IP of a node", func(a, b *Node) { a.Probe.VirtualIPs[0].Address = "ip-b" }, "error virtual-ip-conflict b"},
		{"named unit", func(a, b *Node) { b.Facts.EnabledUnits = []api.UnitFact{{Unit: "x", Exact: true}} }, "error unit-enabled b disable-unit"},
		{"guessed unit is not repaired", func(a, b *Node) { b.Facts.EnabledUnits = []api.UnitFact{{Unit: "x"}} }, "warning unit-enabled b"},
		{"forwarded warning", func(a, b *Node) {
			a.Facts.State.Warnings, b.Facts.State.Warnings = []string{"On b: Bad. Fix it"}, []string{"Bad. Fix it"}
		}, "warning node-warning b"},
		{"SBD timeouts", func(a, b *Node) {
			b.Facts.UnsafeTimeouts, b.Facts.State.Warnings = []string{"Short. Raise it"}, []string{"Short. Raise it"}
		}, "warning timeout-unsafe b"},
		{"stopped", func(a, b *Node) { b.Facts.State = api.State{Enabled: true} }, "warning node-stopped b"},
		{"bad link", func(a, _ *Node) {
			a.Facts.State.View.Members = append(slices.Clone(a.Facts.State.View.Members), api.Member{Name: "c", ReachedBy: []string{"a"}, UnreachedBy: []string{"b"}})
		}, "error partly-reachable c"},
		{"split", func(a, b *Node) { b.Facts.State.View.Members[0].Online, b.Facts.State.View.Quorate = false, false }, "error cluster-split a,b; error no-quorum b"},
		{"loopback hides the lost probes", func(a, b *Node) {
			b.Probe.Names[1], b.Probe.Paths, a.Probe.Paths[0].Small = api.NameFact{Node: "b", Host: "b", Loopback: "127.0.1.1"}, nil, false
		}, "error name-loopback b"},
		{"unresolved", func(a, b *Node) { a.Probe.Names[1].Addresses = nil }, "error name-unresolved a"},
		{"other address", func(a, b *Node) { a.Probe.Names[1].Addresses, b.Probe.Paths[0].Small = []string{"x"}, false }, "error name-mismatch a"},
		{"address not configured", func(a, b *Node) { b.Probe.Names[1].Local = nil }, "error address-not-local b"},
		{"no route", func(a, b *Node) { a.Probe.Paths[0].MTU, b.Probe.Paths[0].Small = 0, false }, "error no-route a"},
		{"UDP", func(a, b *Node) { b.Probe.Paths[0].Small = false }, "error udp-blocked b"},
		{"UDP with firewalld", func(a, b *Node) {
			b.Probe.Paths[0].Small, b.Probe.Paths[0].Zone, b.Probe.Firewalld = false, "internal", true
		}, "error udp-blocked b open-firewall"},
		{"TCP with firewalld", func(a, b *Node) {
			a.Probe.Paths[0].TCPOpen, b.Probe.Paths[0].Zone, b.Probe.Firewalld = false, "internal", true
		}, "warning tcp-blocked b open-firewall"},
		{"unknown zone", func(a, b *Node) { b.Probe.Paths[0].Small, b.Probe.Firewalld = false, true }, "error udp-blocked b"},
		{"zone is already open", func(a, b *Node) {
			a.Probe.Paths[0].TCPOpen, b.Probe.Firewalld = false, true
			b.Probe.Paths[0].Zone, b.Probe.Paths[0].ZoneOpen = "internal", true
		}, "warning tcp-blocked b"},
		{"port outside the service", func(a, b *Node) {
			b.Probe.Paths[0].Small, b.Probe.Paths[0].UDPPort, b.Probe.Firewalld = false, 6000, true
			b.Probe.Paths[0].Zone, a.Probe.Paths[0].UDPPort = "internal", 6000
		}, "error udp-blocked b"},
		{"peer sent no probes", func(a, b *Node) { a.Probe.Paths[0].Small, b.Probe = false, nil }, ""},
		{"TCP", func(a, b *Node) { a.Probe.Paths[0].TCPOpen = false }, "warning tcp-blocked b"},
		{"MTU", func(a, b *Node) { a.Probe.Paths[0].Large = false }, "error mtu-too-large a"},
		{"foreign host", func(a, b *Node) { b.Probe.VirtualIPs[0].Responders = []string{"mac-a", "mac-x"} }, "error virtual-ip-conflict b"},
		{"held twice", func(a, b *Node) { b.Probe.VirtualIPs[0].Held = true }, "error virtual-ip-conflict a,b"},
		{"no interface", func(a, b *Node) { b.Probe.VirtualIPs[0].Problem = "none" }, "error virtual-ip-no-interface b"},
	} {
		t.Run(test.name, func(t *testing.T) {
			nodes := []Node{healthyNode("a", "b"), healthyNode("b", "a")}
			test.change(&nodes[0], &nodes[1])
			if got := summarize(t, append(CheckHosts(nodes, testNow), CheckNetwork(nodes)...)); got != test.want {
				t.Errorf("findings = %q, want %q", got, test.want)
			}
		})
	}
}

func TestCheckHosts_FixOfAlertDependsOnPath(t *testing.T) {
	for path, want := range map[string]string{"/usr/bin/alert": "install the agent", "gpcs:webhok": "Set the path to one of: gpcs:heartbeat"} {
		nodes := []Node{healthyNode("a", "b"), healthyNode("b", "a")}
		nodes[1].Facts.MissingAlertAgents = []api.ResourceFact{{Resource: "ops", Name: path}}
		if found := CheckHosts(nodes, testNow); len(found) != 1 || !strings.Contains(found[0].Fix, want) {
			t.Errorf("findings for %s = %+v, want one whose fix has %q", path, found, want)
		}
	}
}

func TestShellWord(t *testing.T) {
	for text, want := range map[string]string{"a@b.service": "a@b.service", "a;b": "'a;b'", "a'b": `'a'"'"'b'`, "": "''"} {
		if got := shellWord(text); got != want {
			t.Errorf("shellWord(%q) = %q, want %q", text, got, want)
		}
	}
}
