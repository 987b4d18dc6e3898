package e2e

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/admin/migration"
	"gpcs/internal/base/paths"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
)

// These scripts manage a node that runs the root directory with the real stack, and has the gpcs programs in /srv/shared.
const (
	// prepareRealNode adds the gpcs command. The node has no systemd, so it also gets the two programs with which the
	// real pcs manages services without it.
	prepareRealNode = `set -e
ln -s /srv/shared/gpcs /usr/sbin/gpcs
rm -f /etc/systemd/system/*/sbd*.service /usr/sbin/service /usr/sbin/chkconfig
mkdir -p /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/log/pacemaker /run/resource-agents
chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker
echo '0.10 0.10 0.10 1/100 100' >/run/loadavg; mount --bind /run/loadavg /proc/loadavg # Pacemaker throttles on a busy host
printf '#!/bin/sh\n[ $# = 0 ] && printf "corosync 0\\npacemaker 0\\npcsd 0\\n"\n' >/usr/sbin/chkconfig
cat >/usr/sbin/service <<'END'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
case $1 in pacemaker) daemon=pacemakerd ;; corosync) daemon=corosync ;; *) exit 3 ;; esac
pid=$(cat /run/$1.started 2>/dev/null)
case $2 in
status) kill -0 $pid ;;
stop) kill $pid; while kill -0 $pid; do sleep 0.1; done; rm -f /run/$1.started ;;
start)
	setsid $daemon -f >>/var/log/$1.log 2>&1 </dev/null &
	echo $! >/run/$1.started
	until corosync-cmapctl -g totem.cluster_name; do sleep 0.1; done ;;
esac >/dev/null 2>&1
END
chmod 755 /usr/sbin/service /usr/sbin/chkconfig
echo 'service_exec = "/usr/sbin/service"' >>/usr/lib/python3/dist-packages/pcs/settings.py`
	startRealPcsd = `set -e
rm -f /run/pcsd-ruby.socket
RACK_ENV=production setsid /usr/share/pcsd/pcsd >>/var/log/pcsd-ruby.log 2>&1 </dev/null &
echo $! >/run/daemons
until [ -S /run/pcsd-ruby.socket ]; do sleep 0.1; done
setsid /usr/sbin/pcsd >>/var/log/pcsd.log 2>&1 </dev/null &
echo $! >>/run/daemons
until ss -Hltn | grep -q :2224; do sleep 0.1; done`
	stopDaemons = `for pid in $(cat /run/daemons); do kill $pid; while [ -e /proc/$pid ]; do sleep 0.1; done; done`
	// installGpcs replaces the files that the arguments name with links to gpcs.
	installGpcs = stopDaemons + `
set -e
for file; do [ ! -e $file ] || mv $file $file.real; ln -s /usr/sbin/gpcs $file; done
ln -s /srv/shared/gpcsd /usr/sbin/gpcsd
setsid gpcsd >>/var/log/gpcsd.log 2>&1 </dev/null &
echo $! >/run/daemons
until ss -Hltn | grep -q :2224; do sleep 0.1; done`
	removeGpcs = stopDaemons + `
for file; do rm $file; [ ! -e $file.real ] || mv $file.real $file; done
rm /usr/sbin/gpcsd
` + startRealPcsd
	// setUpRealCluster creates a cluster whose web resource needs the attribute of a ping resource.
	setUpRealCluster = `set -e
pcs host auth node1 node2 -u hacluster -p ` + sandbox.Password + `
pcs cluster setup guided node1 node2 --force
printf 'system {\n    sched_rr: no\n    move_to_root_cgroup: no\n}\n' >>/etc/corosync/corosync.conf
pcs cluster sync
cd /var/lib/pacemaker/cib
pcs -f cib.xml property set dc-deadtime=3s
pcs -f cib.xml stonith create power fence_dummy pcmk_host_list='node1 node2'
pcs -f cib.xml resource create web ocf:heartbeat:Dummy
pcs -f cib.xml resource create uplink ocf:pacemaker:ping host_list=127.0.0.1 attempts=1 dampen=4s clone
pcs -f cib.xml resource create db ocf:pacemaker:Stateful promotable
pcs -f cib.xml constraint location web rule score=-INFINITY not_defined pingd
pcs -f cib.xml constraint location web prefers node1=10
chown hacluster:haclient cib.xml
pcs cluster start --all
service pacemaker status`
	// fenceRecorder is a fence agent that only logs its targets.
	fenceRecorder = `cat >/usr/sbin/fence_dummy <<'END'
#!/bin/sh
case "$* $(cat)" in
*metadata*) echo '<resource-agent name="fence_dummy"><parameters/><actions/></resource-agent>' ;;
*action=off*|*action=reboot*) echo fenced >>/var/log/fenced ;;
esac
END
chmod 755 /usr/sbin/fence_dummy`
)

// guidedCluster is a cluster of two nodes that begins with the real pcsd, Corosync and Pacemaker.
type guidedCluster struct {
	*failover.Cluster
	t *testing.T
}

func newGuidedCluster(t *testing.T) guidedCluster {
	needWholeNodes(t)
	nodes, err := failover.Up(sandbox.Options{Name: sandboxName(), Nodes: 2, Root: stackRoot(t), SharedDir: binDir,
		Executable: filepath.Join(binDir, "gpcs"), Files: certificateFiles(t, 2)})
	if err != nil {
		t.Fatal(err)
	}
	c := guidedCluster{nodes, t}
	t.Cleanup(func() {
		if t.Failed() {
			showLogs(t, c.Cluster)
		}
		if err := c.Down(); err != nil {
			t.Error(err)
		}
	})
	for _, node := range c.Nodes() {
		sh(t, c.Cluster, node, prepareRealNode+"\n"+fenceRecorder+"\n"+startRealPcsd)
	}
	sh(t, c.Cluster, "node1", setUpRealCluster)
	awaitOutput(t, c.Cluster, "node1", "crm_resource --locate -r web", "node1")
	awaitOutput(t, c.Cluster, "node1", "crm_resource --locate -r db-clone", "Promoted")
	return c
}

// replacePackages runs installGpcs or removeGpcs on a node.
func (c guidedCluster) replacePackages(node, script string) {
	c.t.Helper()
	argv := []string{"sh", "-c", script, "sh", "/usr/sbin/pcs", "/usr/sbin/pacemaker-remoted"}
	for _, name := range paths.Tools() {
		argv = append(argv, "/usr/sbin/"+name)
	}
	for _, name := range paths.OCFAgents() {
		argv = append(argv, filepath.Join(paths.Root("").OCFDir(paths.OCFProvider), name))
	}
	must(c.t, c.Cluster, node, argv...)
}

// want runs a command on node1, and checks its exit status and output.
func (c guidedCluster) want(line string, status int, texts ...string) string {
	c.t.Helper()
	r := runOn(c.t, c.Cluster, "node1", "sh", "-c", line)
	c.t.Logf("$ %s\n%s%s", line, r.Stderr, r.Stdout)
	if r.Code != status {
		c.t.Fatalf("%s: exit status %d, want %d", line, r.Code, status)
	}
	for _, text := range texts {
		if !strings.Contains(r.Stdout, text) {
			c.t.Fatalf("%s: the output lacks %q", line, text)
		}
	}
	return r.Stdout
}

// follow checks that the guide is at a stage, and runs the command that it shows.
func (c guidedCluster) follow(guide string, stage migration.Stage) {
	c.t.Helper()
	var step migration.Step
	if err := json.Unmarshal([]byte(must(c.t, c.Cluster, "node1", "sh", "-c", guide+" --output-format=json")), &step); err != nil || step.Stage != stage {
		c.t.Fatalf("%s = %+v, %v; want the stage %s", guide, step, err, stage)
	}
	sh(c.t, c.Cluster, "node1", step.Command)
}

// resourceState returns a text that changes if a resource is restarted, moved or demoted, or if a node is fenced.
func (c guidedCluster) resourceState() (state string) {
	for _, node := range c.Nodes() {
		state += sh(c.t, c.Cluster, node, `cat /var/log/fenced 2>/dev/null; find /run -name '*Dummy-web*' -o -name 'Stateful-db*' | sort | xargs stat -c '%n %i %z'`) + "\n"
	}
	return state
}

// A real cluster migrates to gpcs and back by the commands that the guide shows. No resource is interrupted.
func TestMigrate_Guided(t *testing.T) {
	tier.Full(t)
	const next, back = "gpcs migrate next", "gpcs migrate back --pacemaker-version $(cat /root/version)"
	c := newGuidedCluster(t)
	sh(t, c.Cluster, "node1", "crm_resource --wait; pacemakerd --version | awk 'NR == 1 {print $2}' >/root/version")
	before := c.resourceState()
	if strings.Count(before, "/run/") != 3 {
		t.Fatalf("want web and two instances of db:\n%s", before)
	}

	var check migration.Result
	dc := sh(t, c.Cluster, "node1", "crmadmin --dc_lookup --quiet")
	if err := json.Unmarshal([]byte(sh(t, c.Cluster, dc, "gpcs migrate check --output-format=json")), &check); err != nil ||
		check.Replay.SameWithChanges == 0 || check.Replay.Same != check.Replay.Saved {
		t.Errorf("the replay on %s = %+v, %v; want the same decisions for all inputs", dc, check.Replay, err)
	}
	c.want(next, 0, "node2: Pacemaker is running; its files were not checked")
	c.follow(next, migration.Prepare)
	c.follow(next, migration.Stop)
	c.replacePackages("node1", installGpcs)
	c.want("gpcs migrate check", 0, "Not compared: this node does not have Pacemaker's crm_simulate")
	c.want(next, 0, "Install gpcs on node2,")
	c.replacePackages("node2", installGpcs)
	sh(t, c.Cluster, "node2", "mv /etc/corosync/authkey /root")
	c.want(next, 2, "node2: /etc/corosync/authkey: does not exist")
	sh(t, c.Cluster, "node2", "mv /root/authkey /etc/corosync")
	c.follow(next, migration.Start)
	sh(t, c.Cluster, "node1", "pcs constraint location add away web node2 500")
	c.want(next, 2, "would stop web on node1", "web would move from node1 to node2")
	sh(t, c.Cluster, "node1", "pcs constraint delete away")
	// The probes of the start have not seen this second instance.
	const byHand = "OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=web /usr/lib/ocf/resource.d/heartbeat/Dummy "
	sh(t, c.Cluster, "node2", byHand+"start")
	c.want(next, 2, "stop web on node2")
	sh(t, c.Cluster, "node2", byHand+"stop && pcs resource refresh web")
	c.want(next, 0, "power would start", "Maintenance mode has been ended")
	c.want("pcs status wait 60 && "+next, 0, "Migration to gpcs: complete")
	if after := c.resourceState(); after != before {
		t.Fatalf("the migration to gpcs has changed the resources:\n%s\nwas\n%s", after, before)
	}

	sh(t, c.Cluster, "node1", "pcs node maintenance node2 --for 2h")
	c.want("gpcs migrate back", 2, "node1, node2: packages pacemaker, corosync, pcs: have not been downloaded", "maintenance of node node2: was set with --for 2h")
	sh(t, c.Cluster, "node1", "pcs node unmaintenance node2 --wait=60")
	c.follow(back, migration.Prepare)
	c.follow(back, migration.Stop)
	c.replacePackages("node1", removeGpcs)
	c.want(back, 0, "Install Pacemaker on node2,")
	c.replacePackages("node2", removeGpcs)
	c.follow(back, migration.Start)
	c.want(back, 0, "pcs property set maintenance-mode=false")
	c.follow(back, migration.Resume)
	c.want("crm_resource --wait && "+back, 0, "Migration to Pacemaker: complete")
	if after := c.resourceState(); after != before {
		t.Errorf("the migration back has changed the resources:\n%s\nwas\n%s", after, before)
	}
}
