package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// prepareCrmsh mounts a node's gpcs programs and state into the root directory $1, where crmsh is installed. crmsh
// asks systemctl whether Pacemaker is running. Sandbox nodes have no systemd, so a script answers that question.
const prepareCrmsh = `set -e; root=$1; own=$(readlink -f /usr/sbin/gpcs)
mkdir -p /var/log/crmsh /var/lib/pacemaker/pengine
for d in proc dev sys run tmp etc/corosync etc/pacemaker var/lib/pacemaker var/lib/pcsd var/lib/gpcs var/log; do
	mkdir -p $root/$d /$d; mountpoint -q $root/$d || mount --rbind /$d $root/$d
done
cp /etc/hosts /etc/hostname $root/etc
mkdir -p $root/$(dirname $own); mount --bind $(dirname $own) $root/$(dirname $own)
for t in /usr/sbin/*; do
	[ $(readlink -f $t) != $own ] || { rm -f $root/usr/bin/$(basename $t); ln -sf $own $root$t; }
done
printf '#!/bin/sh\n[ "$1 $2" = "is-active pacemaker.service" ] && exec crm_node --quorum\nexit 1\n' >$root/usr/bin/systemctl
chmod 755 $root/usr/bin/systemctl
`

// crmCalls are run on node1 in order. Each must succeed and print the text that follows "=>".
const crmCalls = `
status => Online: [ node1 node2 ]
configure property stonith-enabled=false
configure primitive vip ocf:heartbeat:IPaddr2 params ip=` + failover.VIP + ` cidr_netmask=24 op monitor interval=30s
configure primitive app ocf:pacemaker:Dummy op monitor interval=10s meta target-role=Started
configure primitive db ocf:pacemaker:Stateful op monitor interval=10s role=Master op monitor interval=11s role=Slave
configure primitive all ocf:pacemaker:Dummy
configure clone all-clone all meta interleave=true
configure clone db-clone db meta promotable=true
configure group web vip app
configure location near-node2 web 50: node2
configure colocation with-db inf: web db-clone:Master
configure order after-db Mandatory: db-clone:promote web:start
configure rsc_defaults resource-stickiness=10
configure verify
configure show with-db => colocation with-db inf: web db-clone:Promoted
configure show xml vip => <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
configure save /tmp/saved.txt
configure load update /tmp/saved.txt
configure property maintenance-mode=true
configure property maintenance-mode=false
resource status web => resource web is running on: node
resource stop web
resource start web
resource restart web => ordering web to start
resource ban web node1 => Ban constraint created for web to node1
resource clear web => Removed migration constraints for web
resource move web node1 => Move constraint created for web to node1
resource clear web => Removed migration constraints for web
resource locate vip => resource vip is running on: node
resource constraints web => with-db
resource cleanup => Cleaned up all resources on all nodes
resource refresh app
resource failcount app show node1 => value=0
resource failcount app delete node1
resource meta app set priority 5
resource meta app show priority => 5
resource param vip show ip => ` + failover.VIP + `
resource maintenance web on
resource maintenance web off
resource operations => vip_monitor_30000
node show => node2(2): member
node attribute node1 set rack a
node attribute node1 show rack => value=a
node status-attr node1 set load 1
node status-attr node1 show load => value=1
node utilization node1 set cpu 4
node standby node2
node online node2
node maintenance node2
node ready node2
cluster wait_for_startup
status => Online: [ node1 node2 ]
ra info ocf:pacemaker:Dummy => This is a dummy
cib new trial
cib delete trial
corosync get totem.cluster_name => my_cluster
corosync reload
report -S -d -n node1 /tmp/report
`

// crmsh, which many SUSE and Debian guides use, works on a gpcs cluster.
func TestCrmsh_ManagesCluster(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	if _, err := os.Stat(filepath.Join(root, "/usr/sbin/crm")); err != nil {
		t.Skipf("NOT RUN: %s has no crmsh: %v", stackEnv, err)
	}
	c := newCluster(t, 2)
	must(t, c, "node1", "sh", "-c", prepareCrmsh, "sh", root)
	for line := range strings.Lines(strings.TrimSpace(crmCalls)) {
		call, want, _ := strings.Cut(strings.TrimSpace(line), " => ")
		r := runOn(t, c, "node1", append([]string{"chroot", root, "env", "HOME=/root", "LANG=C.UTF-8", "crm"}, strings.Fields(call)...)...)
		if r.Code != 0 || !strings.Contains(r.Stdout+r.Stderr, want) {
			t.Errorf("crm %s: status %d, want 0 and %q\n%s%s", call, r.Code, want, r.Stdout, r.Stderr)
		}
	}
	// Each node that was the DC keeps its scheduler inputs. After a burst of changes, it keeps only the last ones.
	const simulate = "for f in /var/lib/pacemaker/pengine/pe-input-*[0-9].*; do [ ! -e $f ] || crm_simulate -x $f -S; done"
	eventually(t, func() error {
		if out := sh(t, c, "node1", simulate) + sh(t, c, "node2", simulate); !strings.Contains(out, "Revised Cluster Status") {
			return errors.New("no node has a usable scheduler input: " + out)
		}
		return nil
	})
}
