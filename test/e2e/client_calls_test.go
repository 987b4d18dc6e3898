package e2e

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// agentCalls are commands that resource agents, fence agents and monitoring checks run, in the forms that they use. The
// expected output on node1 follows "=>". A number in brackets is an expected exit status.
const agentCalls = `
crm_node -n => node1
crm_node -i => 1
crm_node -q => 1
crm_node -l -p => node1 node2
crm_attribute -t nodes --node node1 -z -n hv_memory -v 1024 =>
crm_attribute --quiet -t nodes --node node1 -z -n hv_memory => 1024
crm_attribute -N node1 -l reboot --name bootstrap -v true =>
crm_attribute -N node1 -l reboot --name bootstrap --quiet => true
crm_attribute -N node1 -l reboot --name bootstrap --delete =>
crm_attribute -N node1 -l reboot --name bootstrap --query => [105]
crm_attribute --lifetime=reboot --name=pending --node=node1 --query --quiet --default=0 => 0
crm_attribute --type=crm_config --name=stonith-enabled --query --quiet --default=true => false
crm_attribute --type crm_config --name db_REPL_INFO -s mysql_replication -v node1|bin.1|4 =>
crm_attribute --type crm_config --name db_REPL_INFO -s mysql_replication --query -q => node1|bin.1|4
crm_attribute --promotion=db -N node2 -v 7 =>
crm_attribute --promotion=db -N node2 -G -q => 7
crm_attribute --promotion=db -N node2 -D =>
crm_resource -r app -z -p cpu -v 2 => Set 'app' option: id=app-utilization-cpu set=app-utilization name=cpu value=2
crm_resource -Q -r app -z -g cpu => 2
crm_resource -W -r app -Q => node1
crm_resource -r app --cleanup -n monitor -N node1 => Cleaned up app on node1
crm_failcount -r app -N node1 -G -q => 0
attrd_updater -n score -v 8 -d 5 =>
attrd_updater -S status -n score -B 9 -d 0 =>
attrd_updater -Q -n score -N node1 => name="score" host="node1" value="9"
attrd_updater -Q -n score -N node2 => name="score" host="node2" value=""
attrd_updater -D -n score -d 5 =>
attrd_updater -n score -N node1 -U 12 -d 10min =>
attrd_updater -Q -n score -N node1 => name="score" host="node1" value="12"
crm_attribute -N node1 -l reboot -n score -G -q => 9
attrd_updater -n score -N node1 -U 9 =>
attrd_updater -Q -n score -N node1 => name="score" host="node1" value="9"
attrd_updater -n lag -N node2 -U 3 -d 10min =>
attrd_updater -Q -n lag -A => name="lag" host="node2" value="3"
attrd_updater -p -n evacuate -Q -N node2 -U yes =>
attrd_updater -p -n evacuate -N node2 -Q => name="evacuate" host="node2" value="yes"
attrd_updater -U yes -p -n evacuate -N node2 -D =>
attrd_updater -p -n evacuate -N node2 -Q => [78]
cibadmin -Q --xpath //nosuch => [105]
crm_mon -s => CLUSTER OK: 2 nodes online, 1 resource instance configured
crmadmin -D -q => node1
corosync-cfgtool -a 2 => 192.168.1.11
corosync-cmapctl -g totem.cluster_name -q => my_cluster
corosync-cmapctl -m stats stats.knet.node2.link0.connected => stats.knet.node2.link0.connected (u8) = 1
corosync-cmapctl runtime.members.2.ip => runtime.members.2.ip (str) = r(0) ip(192.168.1.11)
corosync-cmapctl nosuch => [1]
corosync -t =>
`

// The calls that agents and monitoring checks make print the same output as the Pacemaker and Corosync tools.
func TestTools_AgentAndMonitoringCalls(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")
	must(t, c, "node1", "pcs", "resource", "create", "app", "ocf:pacemaker:Dummy")
	must(t, c, "node1", "pcs", "constraint", "location", "app", "prefers", "node1")
	must(t, c, "node1", "pcs", "status", "wait", "30")
	for line := range strings.Lines(strings.TrimSpace(agentCalls)) {
		call, want, _ := strings.Cut(strings.TrimSpace(line), " =>")
		want = strings.TrimSpace(want)
		r := runOn(t, c, "node1", strings.Fields(call)...)
		got := strings.TrimSpace(r.Stdout)
		if r.Code != 0 {
			got = fmt.Sprintf("[%d]", r.Code)
		}
		if got != want {
			t.Errorf("%s: %q, want %q\n%s", call, got, want, r.Stderr)
		}
	}
	// The Performance Co-Pilot cluster agent reads these attributes by position.
	if out := sh(t, c, "node1", `cibadmin --query --local | sed -n '1s/="[^"]*"//gp'`); !strings.HasPrefix(out,
		"<cib crm_feature_set validate-with epoch num_updates admin_epoch cib-last-written ") {
		t.Errorf("the attributes of the cib element are in the wrong order: %s", out)
	}
	if out := sh(t, c, "node1", "corosync-quorumtool -li; corosync-quorumtool -lH"); !strings.Contains(out, "192.168.1.11") ||
		!strings.Contains(out, "0x00000002          1 node2") {
		t.Errorf("members by address and in hexadecimal:\n%s", out)
	}
}

// crmsh writes a nodelist with addresses but no names. The nodes then use their host names, whatever /etc/hosts says.
func TestNodelist_WithoutNames(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	removeNodeNames(t, c, `192.168.1.10 node1-hb\n192.168.1.11 node2-hb\n`)
	var online []string
	for _, joining := range [][]string{{"node1", "node2"}, {"node3"}} {
		for _, node := range joining {
			must(t, c, node, "pcs", "cluster", "start")
		}
		online = append(online, joining...)
		if err := c.AwaitOnline(stepTimeout, online...); err != nil {
			t.Fatal(err)
		}
		for _, node := range online {
			const script = `crm_node -n; crm_node -p; cibadmin -Q -o nodes | grep -c '<node '; pcs status | grep -c corosync.conf || true`
			want := slices.Concat([]string{node}, online, []string{strconv.Itoa(len(online)), "0"})
			if got := strings.Fields(sh(t, c, node, script)); !slices.Equal(got, want) {
				t.Errorf("name, members, node entries and warnings on %s = %v, want %v", node, got, want)
			}
		}
	}
	sh(t, c, "node3", "pcs cluster stop && hostname renamed && pcs cluster start --wait=60")
	if out := must(t, c, "node1", "cibadmin", "-Q", "-o", "nodes"); !strings.Contains(out, `id="3" uname="renamed"`) {
		t.Errorf("nodes after node3 was renamed = %s, want the new name for ID 3", out)
	}
}

// removeNodeNames stops a cluster of three nodes, deletes its CIB and reduces its nodelist to IP addresses. hosts is a printf
// format for the new /etc/hosts.
func removeNodeNames(t *testing.T, c *failover.Cluster, hosts string) {
	must(t, c, "node1", "pcs", "cluster", "stop", "--all")
	for _, node := range c.Nodes() {
		sh(t, c, node, `sed -i '/^ *name: /d; s/_addr: node1$/_addr: 192.168.1.10/; s/_addr: node2$/_addr: 192.168.1.11/
			s/_addr: node3$/_addr: 192.168.1.12/' /etc/corosync/corosync.conf
printf '`+hosts+`' >/etc/hosts; rm -rf /var/lib/pacemaker/cib/*`)
	}
}
