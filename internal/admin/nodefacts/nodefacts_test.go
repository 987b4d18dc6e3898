package nodefacts

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
)

const testCIB = `<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="a"/></nodes><resources>
<primitive id="db" class="systemd" type="db"/>
<primitive id="web" class="ocf" provider="heartbeat" type="nginx"><instance_attributes id="i">
<nvpair id="i1" name="configfile" value="/etc/web.conf"/><nvpair id="i2" name="other" value="/etc/absent"/>
</instance_attributes></primitive></resources><constraints/></configuration><status/></cib>`

func newTestNode(t *testing.T, files map[string]string) Node {
	t.Helper()
	doc, err := cib.Parse([]byte(testCIB))
	if err != nil {
		t.Fatal(err)
	}
	n := Node{Root: paths.Root(t.TempDir()), Name: "a", CIB: doc, Now: time.Unix(1_000_000, 0)}
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(n.Root.Join(name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(n.Root.Join(name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

func TestFacts(t *testing.T) {
	denial := func(at int, domain string, permissive int) string {
		return fmt.Sprintf(`type=AVC msg=audit(%d.120:7): avc:  denied  { read } for  pid=1 comm="nginx" name="x" `+
			"scontext=u:r:%s:s0 tcontext=u:o:home_t:s0 tclass=file permissive=%d\n", at, domain, permissive)
	}
	facts := newTestNode(t, map[string]string{
		"/etc/corosync/authkey": "key", "/etc/web.conf": "text", "/usr/lib/systemd/system/db.service": "[Unit]\n",
		"/run/systemd/system/x": "", "/etc/systemd/system/multi-user.target.wants/db.service": "",
		"/var/log/audit/audit.log": denial(1, "cluster_t", 0) + denial(999_000, "cluster_t", 0) + denial(999_001, "cluster_t", 1) + denial(999_002, "sshd_t", 0),
	}).Facts()
	got := fmt.Sprintln(facts.MissingAgents, facts.EnabledUnits, facts.Files, facts.SELinuxDenials, facts.LastDenial)
	want := "[{web ocf:heartbeat:nginx}] [{db db.service true }] [{web configfile /etc/web.conf false " + digest([]byte("key"), []byte("text")) +
		`} {web other /etc/absent true }] 1 { read } by "nginx" on u:o:home_t:s0` + "\n"
	if got != want {
		t.Errorf("facts = %swant    %s", got, want)
	}
}

// A server that systemd starts at boot would be a second primary after a failover.
func TestEnabledUnits_PostgreSQL(t *testing.T) {
	const wants = "/etc/systemd/system/multi-user.target.wants/"
	n := newTestNode(t, map[string]string{"/run/systemd/system/x": "", wants + "postgresql.service": "",
		wants + "postgresql-17.service": "", wants + "postgresql-exporter.service": ""})
	for _, agent := range []string{`provider="gpcs" type="postgresql"`, `provider="heartbeat" type="pgsql"`, `provider="heartbeat" type="pgsqlms"`} {
		var err error
		if n.CIB, err = cib.Parse([]byte(strings.Replace(testCIB, `provider="heartbeat" type="nginx"`, agent, 1))); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, u := range n.enabledUnits(n.needs()) {
			got = append(got, u.Unit)
		}
		if want := "[postgresql.service postgresql-17.service]"; fmt.Sprint(got) != want {
			t.Errorf("%s: enabled units = %v, want %s", agent, got, want)
		}
	}
}

func TestFacts_NoDigestWithoutKey(t *testing.T) {
	if got := newTestNode(t, map[string]string{"/etc/web.conf": "text"}).Facts().Files[0]; got.Digest != "" {
		t.Errorf("without a cluster key: file = %+v, want no digest", got)
	}
}

func TestRepair_RunsOnlyWhatApplies(t *testing.T) {
	const logArguments = "#!/bin/sh\necho \"$@\" >>\"${0%/*}/calls\"\n"
	for _, test := range []struct {
		repair api.Repair
		extra  string
		want   string // empty if the repair must be refused
	}{
		{api.Repair{Do: api.RepairDisableUnit, Unit: "db.service"}, "/x", "disable -- db.service\n"},
		{api.Repair{Do: api.RepairDisableUnit, Unit: "sshd.service"}, "/etc/systemd/system/multi-user.target.wants/sshd.service", ""},
		{api.Repair{Do: api.RepairDisableUnit, Unit: "nginx.service"}, "/etc/systemd/system/multi-user.target.wants/nginx.service", ""},
		{api.Repair{Do: "reboot"}, "/x", ""},
	} {
		n := newTestNode(t, map[string]string{"/usr/bin/systemctl": logArguments, test.extra: "",
			"/run/systemd/system/x": "", "/etc/systemd/system/multi-user.target.wants/db.service": ""})
		err := n.Repair(t.Context(), test.repair)
		if calls, _ := os.ReadFile(n.Root.Join("/usr/bin/calls")); string(calls) != test.want || (err != nil) != (test.want == "") {
			t.Errorf("Repair(%+v) ran %q with error %v, want %q", test.repair, calls, err, test.want)
		}
	}
}

func TestProbe_IgnoresUnconfiguredNodes(t *testing.T) {
	n := newTestNode(t, map[string]string{"/etc/corosync/corosync.conf": "nodelist {\nnode {\nname: a\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n"})
	result, err := n.Probe(t.Context(), api.ProbeRequest{Nodes: []string{"a", "127.0.0.2"}})
	if err != nil || len(result.Paths) != 0 || len(result.Skipped) != 1 {
		t.Errorf("Probe() = %+v, %v, want no paths and one skipped node", result, err)
	}
}

func TestProbe_ResolvesOnlySelectedNodes(t *testing.T) {
	n := newTestNode(t, map[string]string{"/etc/corosync/corosync.conf": "nodelist {\nnode {\nname: a\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n" +
		"node {\nname: b\nnodeid: 2\nring0_addr: 127.0.0.2\n}\n}\n"})
	result, err := n.Probe(t.Context(), api.ProbeRequest{Only: []string{"b"}})
	if err != nil || len(result.Names) != 1 || result.Names[0].Node != "b" {
		t.Errorf("Probe() = %+v, %v, want only the name of node b", result, err)
	}
}

// The test binds the UDP port, as cluster services would if they were running.
func TestProbePaths_Loopback(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: raw sockets need root")
	}
	for _, test := range []struct {
		address   string
		peerRound uint32
	}{{"127.0.0.1", 1}, {"::1", 1}, {"127.0.0.1", 2}} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			udp, err := net.ListenPacket("udp", net.JoinHostPort(test.address, "0"))
			if err != nil {
				t.Skipf("NOT RUN: %v", err)
			}
			defer udp.Close()
			tcp, err := net.Listen("tcp", net.JoinHostPort(test.address, "0"))
			if err != nil {
				t.Fatal(err)
			}
			defer tcp.Close()
			fact := api.PathFact{UDPPort: udp.LocalAddr().(*net.UDPAddr).Port, TCPPort: tcp.Addr().(*net.TCPAddr).Port}
			routes := []route{{netip.MustParseAddr(test.address), netip.MustParseAddr(test.address)}}
			ends := []*path{{PathFact: fact, ownID: 1, peerID: 2, routes: routes}, {PathFact: fact, ownID: 2, peerID: 1, routes: routes}}
			var nodes sync.WaitGroup
			for i, round := range []uint32{1, test.peerRound} {
				nodes.Go(func() {
					if err := probePaths(t.Context(), round, ends[i:i+1]); err != nil {
						t.Error(err)
					}
				})
			}
			nodes.Wait()
			for _, p := range ends {
				if want := test.peerRound == 1; p.Small != want || p.Large != want || !p.TCPOpen || p.MTU == 0 {
					t.Errorf("node %d: path = %+v, want probes received = %t, an MTU and an open TCP port", p.ownID, p.PathFact, want)
				}
			}
		})
	}
}

func TestProbe_PlannedCluster(t *testing.T) {
	request := api.ProbeRequest{Self: "a", Nodes: []string{"a"}, Planned: []api.PlannedNode{{Name: "a", Addrs: []string{"127.0.0.1"}}}}
	result, err := Node{Root: paths.Root(t.TempDir()), Name: "hostname"}.Probe(t.Context(), request)
	if err != nil || len(result.Names) != 1 || result.Names[0].Node != "a" || len(result.Names[0].Local) != 1 {
		t.Errorf("Probe() on a new host = %+v, %v, want the local address of node a", result, err)
	}
	if _, err := newTestNode(t, map[string]string{"/etc/corosync/corosync.conf": "totem {\n}\n"}).Probe(t.Context(), request); err == nil {
		t.Error("Probe() on a cluster node accepted the addresses in the request, want an error")
	}
}
