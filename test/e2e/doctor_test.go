package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/internal/status/finding"
	"gpcs/test/internal/failover"
)

// mistake is a deliberate misconfiguration: a shell command that introduces it, the pcs doctor finding that it must
// cause, and a command that undoes it.
type mistake struct {
	node, commit string
	code         finding.Code
	mentions     string
	undo         string
}

const (
	openFirewall = "nft delete table inet fw"
	restoreHosts = "cat /tmp/hosts >/etc/hosts"
	createDummy  = "pcs resource create d ocf:pacemaker:Dummy "
	deleteDummy  = "pcs resource delete d"
)

func dropIncoming(match string) string {
	return "nft 'add table inet fw; add chain inet fw in { type filter hook input priority 0; }; add rule inet fw in iifname != lo " + match + " drop'"
}

func replaceHostsEntry(name, line string) string {
	return fmt.Sprintf("cp /etc/hosts /tmp/hosts && { echo '%s'; grep -vw %s /tmp/hosts; } >/etc/hosts", line, name)
}

func moveAway(file string) (commit, undo string) {
	return "mv " + file + " /root/moved", "mv /root/moved " + file
}

func stoppedClusterMistakes() []mistake {
	return []mistake{
		{"node2", dropIncoming("udp dport 5405"), finding.UDPBlocked, "node2 receives nothing from node1", openFirewall},
		{"node2", dropIncoming("ip saddr 192.168.1.12 tcp dport 2224"), finding.TCPBlocked, "node3 cannot connect to node2", openFirewall},
		{"node2", dropIncoming("tcp dport 2224"), finding.NodeUnreachable, "node2", openFirewall},
		{"node3", "ip link set eth0 mtu 1280", finding.MTUTooLarge, "1280", "ip link set eth0 mtu 1500"},
		{"node2", replaceHostsEntry("node2", "127.0.1.1 node2"), finding.NameLoopback, "127.0.1.1", restoreHosts},
		{"node2", replaceHostsEntry("node3", "192.168.1.77 node3"), finding.NameMismatch, "192.168.1.77", restoreHosts},
		{"node3", "cp -p /etc/corosync/authkey /root/key && head -c 256 /dev/urandom >/etc/corosync/authkey", finding.KeyDiffers, "node3",
			"cat /root/key >/etc/corosync/authkey"},
		{"node3", "sed -i s/my_cluster/typo/ /etc/corosync/corosync.conf", finding.CorosyncConfDiffers, "node3",
			"sed -i s/typo/my_cluster/ /etc/corosync/corosync.conf"},
	}
}

func runningClusterMistakes() []mistake {
	removeAgent, restoreAgent := moveAway("/usr/lib/ocf/resource.d/heartbeat/nginx")
	removeConfig, restoreConfig := moveAway("/etc/nginx/nginx.conf")
	removeNginx, restoreNginx := moveAway("/usr/sbin/nginx")
	return []mistake{
		{"node3", removeNginx, finding.ProgramMissing, "nginx was not found", restoreNginx},
		{"node3", "echo 'typo;' >/etc/nginx/conf.d/typo.conf", finding.ValidationFailed, "configuration error", "rm /etc/nginx/conf.d/typo.conf"},
		{"node3", "nginx -c /etc/nginx/nginx.conf", finding.RunningOutside, "web_server", "nginx -c /etc/nginx/nginx.conf -s stop"},
		{"node3", "pcs cluster disable", finding.BootDisabled, "node3", "pcs cluster enable"},
		{"node1", "pcs stonith update fence-node3 ip=192.168.2.10", finding.FenceWrongMachine, "192.168.2.10",
			"pcs stonith update fence-node3 ip=192.168.2.12"},
		{"node1", createDummy + "meta resource-stickyness=1", finding.OptionIgnored, "resource-stickiness", deleteDummy},
		{"node3", removeAgent, finding.AgentMissing, "ocf:heartbeat:nginx", restoreAgent},
		{"node3", removeConfig, finding.FileMissing, "/etc/nginx/nginx.conf", restoreConfig},
		{"node3", "echo '# edit' >>/etc/nginx/nginx.conf", finding.FileDiffers, "node3", "sed -i '$d' /etc/nginx/nginx.conf"},
		{"node3", "mkdir -p /run/systemd/system /etc/systemd/system/x.target.wants && touch /etc/systemd/system/x.target.wants/nginx.service",
			finding.UnitEnabled, "nginx.service", "rm -r /run/systemd/system /etc/systemd/system/x.target.wants"},
		{"node3", "mount -t tmpfs -o size=1m none /var/log", finding.DiskFull, "/var/log", "umount /var/log"},
		{sandbox.Client, "ip address add " + failover.VIP + "/32 dev lo", finding.VirtualIPConflict, failover.VIP,
			"ip address del " + failover.VIP + "/32 dev lo"},
		{"node1", "pcs resource create d ocf:heartbeat:IPaddr2 ip=198.51.100.7 --disabled", finding.VirtualIPNoInterface, "198.51.100.7", deleteDummy},
		{"node1", "pcs property set stonith-enabled=false", finding.FencingDisabled, "stonith-enabled", "pcs property set stonith-enabled=true"},
		{"node1", "pcs stonith update fence-node3 pcmk_host_list=nod3", finding.NodeUnfenceable, "node3",
			"pcs stonith update fence-node3 pcmk_host_list=node3"},
		{"node1", "pcs property set no-quorum-policy=ignore", finding.QuorumIgnored, "no-quorum-policy", "pcs property set no-quorum-policy=stop"},
		{"node1", createDummy + "--disabled op stop timeout=1s", finding.TimeoutUnsafe, "stop timeout of d", deleteDummy},
		{"node1", createDummy + "op monitor interval=10s enabled=false", finding.MonitorMissing, "failure of d", deleteDummy},
		{"node1", "pcs resource ban web_server node3", finding.BanForgotten, "cli-ban-web_server-on-node3", "pcs resource clear web_server"},
		{"node1", createDummy + "&& pcs constraint location d avoids node1 node2", finding.NoFailoverTarget, "If node3 is lost", deleteDummy},
		{"node1", createDummy + "&& pcs constraint location d avoids node1 node2 node3", finding.LocationConflict, "every node", deleteDummy},
		{"node1", createDummy + "state=/absent/state", finding.ResourceStopped, "d is stopped", deleteDummy},
		{"node1", "pcs constraint order web_server then virtual_ip id=wrong --force", finding.OrderCycle, "wrong", "pcs constraint delete wrong"},
		{"node1", createDummy + "&& pcs constraint colocation add d with web_server && pcs constraint colocation add d with virtual_ip score=-INFINITY",
			finding.ColocationConflict, "anti-colocated with virtual_ip", deleteDummy},
		{"node1", "pcs property set maintenance-mode=true", finding.Maintenance, "maintenance-mode", "pcs property set maintenance-mode=false"},
		{"node1", "pcs node standby node3", finding.NodeStandby, "node3", "pcs node unstandby node3"},
		{"node1", "pcs cluster stop node3", finding.QuorumAtRisk, "2 of 3 votes", "pcs cluster start node3 --wait"},
	}
}

// awaitFindings runs pcs doctor on node1 until accept returns true. It also checks the exit status.
func awaitFindings(t *testing.T, c *failover.Cluster, want string, accept func([]finding.Finding) bool) {
	t.Helper()
	eventually(t, func() error {
		r := runOn(t, c, "node1", "pcs", "doctor", "--output-format", "json")
		var output struct{ Findings []finding.Finding }
		if err := json.Unmarshal([]byte(r.Stdout), &output); err != nil || !accept(output.Findings) {
			return fmt.Errorf("pcs doctor printed %s%s, want %s", r.Stdout, r.Stderr, want)
		}
		status := 0
		for _, f := range output.Findings {
			status = max(status, map[finding.Severity]int{finding.Warning: 1, finding.Error: 2}[f.Severity])
		}
		if r.Code != status {
			t.Errorf("exit status = %d, want %d for %s", r.Code, status, r.Stdout)
		}
		return nil
	})
}

// commitMistakes applies each mistake and checks that pcs doctor reports it. It then undoes the mistake and checks that
// only the baseline findings remain.
func commitMistakes(t *testing.T, c *failover.Cluster, mistakes []mistake, baseline ...finding.Code) {
	awaitBaseline := func(after string) {
		awaitFindings(t, c, fmt.Sprintf("only %v after %q", baseline, after), func(found []finding.Finding) bool {
			return slices.EqualFunc(found, baseline, func(f finding.Finding, code finding.Code) bool { return f.Code == code })
		})
	}
	awaitBaseline("the setup")
	for _, m := range mistakes {
		sh(t, c, m.node, m.commit)
		awaitFindings(t, c, fmt.Sprintf("%s with %q after %q", m.code, m.mentions, m.commit), func(found []finding.Finding) bool {
			return slices.ContainsFunc(found, func(f finding.Finding) bool { return f.Code == m.code && strings.Contains(fmt.Sprint(f), m.mentions) })
		})
		sh(t, c, m.node, m.undo)
		awaitBaseline(m.undo)
	}
}

func TestDoctor_AsksFenceDevicesAndAgents(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	const agent = `#!/bin/sh
while IFS== read -r name value; do [ "$name" = action ] && action=$value; done
case ${2:-$action} in
metadata) echo '<resource-agent name="fence_vms"><parameters/><actions><action name="list"/><action name="monitor"/></actions></resource-agent>';;
list) echo vm1; echo vm2;;
esac`
	for _, node := range []string{"node1", "node2"} {
		sh(t, c, node, "cat >/usr/sbin/fence_vms <<'END'\n"+agent+"\nEND\nchmod +x /usr/sbin/fence_vms")
	}
	sh(t, c, "node1", "pcs host auth node1 node2 -u hacluster -p "+sandbox.Password+" && pcs cluster setup my_cluster node1 node2 --start --wait")
	sh(t, c, "node1", "pcs stonith create vms fence_vms && "+createDummy+"stat=/run/d --force")
	if r := runOn(t, c, "node1", "pcs", "stonith", "fence", "node2"); r.Code == 0 || !strings.Contains(r.Stderr, "vm1, vm2") {
		t.Errorf("pcs stonith fence exited with %d and printed %s, want an error that names vm1 and vm2", r.Code, r.Stderr)
	}
	for code, mentions := range map[finding.Code]string{finding.NodeUnfenceable: "vm1, vm2", finding.FencingFailed: "pcmk_host_map",
		finding.AgentMismatch: "state"} {
		awaitFindings(t, c, fmt.Sprintf("%s with %q", code, mentions), func(found []finding.Finding) bool {
			return slices.ContainsFunc(found, func(f finding.Finding) bool { return f.Code == code && strings.Contains(fmt.Sprint(f), mentions) })
		})
	}
}

func TestDoctor_FindsSwappedBMCs(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	sh(t, c, "node1", "pcs host auth node1 node2 -u hacluster -p "+sandbox.Password+" && pcs cluster setup my_cluster node1 node2 --start --wait")
	if err := c.FenceByBMC("node1", "1s"); err != nil {
		t.Fatal(err)
	}
	count := func(found []finding.Finding) int {
		return len(slices.DeleteFunc(slices.Clone(found), func(f finding.Finding) bool { return f.Code != finding.FenceWrongMachine }))
	}
	awaitFindings(t, c, "no wrong machine", func(found []finding.Finding) bool { return count(found) == 0 })
	sh(t, c, "node1", "pcs stonith update fence-node1 ip="+sandbox.BMCAddress(2)+" && pcs stonith update fence-node2 ip="+sandbox.BMCAddress(1))
	awaitFindings(t, c, "two wrong machines", func(found []finding.Finding) bool { return count(found) == 2 })
}

func TestDoctor_NamesTheCauseOfEachMistake(t *testing.T) {
	fullTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 3, BMC: true})
	wantOutput := func(line, want string) {
		t.Helper()
		if out := sh(t, c, "node1", line+" 2>&1"); strings.Contains(out, "Fix:") != (want != "") || !strings.Contains(out, want) {
			t.Errorf("%s printed:\n%s\nwant the network warning %q", line, out, want)
		}
	}
	sh(t, c, "node1", "pcs host auth node1 node2 node3 -u hacluster -p "+sandbox.Password)
	sh(t, c, "node2", dropIncoming("udp dport 5405"))
	wantOutput("pcs cluster setup my_cluster node1 node2 totem token=5000", "UDP port 5405")
	wantOutput("pcs cluster start --all", "node2 receives nothing from node1")
	sh(t, c, "node2", openFirewall)
	wantOutput("pcs cluster start --all --wait", "")
	sh(t, c, "node3", replaceHostsEntry("node3", "127.0.1.1 node3"))
	wantOutput("pcs cluster node add node3", "127.0.1.1")
	sh(t, c, "node3", restoreHosts)
	sh(t, c, "node1", "pcs property set stonith-enabled=false && pcs cluster enable --all && pcs cluster start --all --wait")
	if err := c.FenceByBMC("node1", "1s"); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs cluster stop --all")
	commitMistakes(t, c, stoppedClusterMistakes(), finding.NodeStopped)

	wantOutput("pcs cluster start --all --wait", "")
	if err := c.Resources(); err != nil {
		t.Fatal(err)
	}
	sh(t, c, "node1", "pcs constraint location virtual_ip prefers node1=100 && pcs status wait") // the mistakes on node3 must not stop the site
	view := viewCounter(t, c, "node1")
	mistakes := runningClusterMistakes()
	commitMistakes(t, c, mistakes[:len(mistakes)-1], finding.Failback, finding.FenceUntested)
	if got := viewCounter(t, c, "node1"); got != view {
		t.Errorf("view counter = %d, want %d as before the probes", got, view)
	}
	commitMistakes(t, c, mistakes[len(mistakes)-1:], finding.Failback, finding.FenceUntested)
	wantOutput("pcs cluster link add node1=192.168.1.201 node2=192.168.1.202 node3=192.168.1.203", "does not have its address on link 1")
}

func TestDoctor_AcceptsOneFinding(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 1, BMC: true})
	sh(t, c, "node1", "pcs host auth node1 -u hacluster -p "+sandbox.Password+" && pcs cluster setup one node1 --enable --start --wait")
	sh(t, c, "node1", "pcs property set stonith-enabled=false && for r in a b; do pcs resource create $r ocf:pacemaker:Dummy meta is-managed=false; done")
	unmanaged := func(want ...string) {
		t.Helper()
		awaitFindings(t, c, fmt.Sprint("maintenance for ", want), func(found []finding.Finding) bool {
			found = slices.DeleteFunc(found, func(f finding.Finding) bool { return f.Code != finding.Maintenance })
			return slices.EqualFunc(found, want, func(f finding.Finding, id string) bool { return f.Fix == "pcs resource manage "+id })
		})
	}
	unmanaged("a", "b")
	sh(t, c, "node1", "! pcs doctor --accept maintenance:a && ! pcs doctor --accept maintenance:c --reason typo && ! pcs "+
		"doctor --accept file-differs --reason all")
	sh(t, c, "node1", "pcs doctor --accept maintenance:a --reason 'being upgraded' && pcs cluster verify")
	unmanaged("b")
	if out := sh(t, c, "node1", "pcs doctor --ignore maintenance:b"); !strings.Contains(out, "[maintenance:a] The cluster does not recover a (being upgraded)") {
		t.Errorf("pcs doctor printed:\n%s\nwant the accepted finding with its reason", out)
	}
	sh(t, c, "node1", "pcs doctor --unaccept maintenance:a && ! pcs cluster cib | grep gpcs-accepted")
	unmanaged("a", "b")
}
