package lab

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"gpcs/test/releases"
)

// remoteHost is the pair's remote node. Its connection resource has the same name.
const remoteHost = "node4"

// keepDatabaseStopped prepares the disks so that no server runs and only node1 has data.
const keepDatabaseStopped = `echo manual | tee /etc/postgresql/*/main/start.conf
echo 'host all all samenet scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf
systemctl disable postgresql
[ $1 = node1 ] || rm -r /var/lib/postgresql/*/main/*`

// recordingFenceAgent logs each action that would change the power or the storage access of a node.
const recordingFenceAgent = `#!/bin/sh
if [ "$1" = -o ]; then
	echo '<resource-agent name="fence_recording"><parameters/><actions><action name="on" on_target="1"/>'
	for action in off reboot status monitor metadata; do echo "<action name='$action'/>"; done
	echo '</actions></resource-agent>'; exit
fi
action=$(sed -n 's/^action=//p')
case $action in on | off | reboot) echo "fence_recording $action" >>/run/actions ;; esac
`

// failedResources maps each resource that on-fail=stop has stopped to the host on which it has failed.
var failedResources = map[string]string{"failed1": "node1", "failed2": "node2", "failed4": remoteHost}

// releasedPair is a protected pair with a remote node, which the previous release has set up.
type releasedPair struct{ *pair }

// The cluster runs nginx, PostgreSQL and a resource on a remote node. On each of the three nodes, on-fail=stop has stopped
// another resource. No request may fail during the upgrade, and no agent may start, stop, promote, demote or fence.
func TestUpgrade_PairWithRemoteNode(t *testing.T) {
	for _, tc := range []struct {
		name    string
		upgrade func(*releasedPair)
	}{
		// The first member joins a DC of the previous release, and the second one a DC of this version.
		{"node1 first", func(p *releasedPair) { p.upgradeInRounds([]string{"node1"}, []string{"node2"}) }},
		{"node2 first", func(p *releasedPair) { p.upgradeInRounds([]string{"node2"}, []string{"node1"}) }},
		{"members together", (*releasedPair).upgradeMembersTogether},
		{"stopped cluster", (*releasedPair).upgradeStoppedCluster},
	} {
		for _, suffix := range []string{"", " with unfencing"} {
			t.Run(tc.name+suffix, func(t *testing.T) {
				p := newReleasedPair(t, suffix != "")
				p.keepServing(site|primary|commits, func() { tc.upgrade(p) })
				p.wantAllCommits()
			})
		}
	}
}

func newReleasedPair(t *testing.T, hasUnfencing bool) *releasedPair {
	p := &releasedPair{bootPair(t, 4, keepDatabaseStopped)}
	p.installRelease(releases.Last())
	p.on("node1", "systemctl enable --now pcsd")
	p.runTutorialLines("pcs ")
	p.on("node1", "pcs cluster protect --witness "+witness+" -u hacluster -p hacluster --yes")
	p.createDatabase()
	if hasUnfencing {
		p.addStorageFencing()
	}
	p.addRemoteNode()
	for id, host := range failedResources {
		p.createFailed(id, host)
	}
	p.startClient(site, requestSite)
	p.startSQLClients()
	p.watchForDuplicates()
	p.awaitSettled()
	p.run("node1", "pcs status")
	return p
}

// installRelease installs the release's package and the recording agents on all hosts.
func (p *releasedPair) installRelease(r releases.Release) {
	files := map[string]string{"/root/old.deb": newest(filepath.Join(releasePackages(p.t, r), "gpcs_*_"+runtime.GOARCH+".deb"))}
	for target, text := range map[string]string{
		"/usr/lib/ocf/resource.d/heartbeat/recording": recordingAgent, "/usr/sbin/fence_recording": recordingFenceAgent,
	} {
		files[target] = filepath.Join(p.t.TempDir(), "agent")
		if err := os.WriteFile(files[target], []byte(text), 0o755); err != nil {
			p.t.Fatal(err)
		}
	}
	for _, n := range p.names {
		for target, source := range files {
			p.lab("copy", n, source, target)
		}
	}
	p.onEach(p.names, aptInstall+"/root/old.deb && echo hacluster:hacluster | chpasswd && touch /run/actions")
}

// onEach runs a shell command on several hosts at the same time. The command must succeed.
func (p *releasedPair) onEach(hosts []string, line string) {
	p.t.Helper()
	var running sync.WaitGroup
	errs := make([]error, len(hosts))
	for i, n := range hosts {
		running.Go(func() {
			var out string
			if out, errs[i] = p.try(n, line); errs[i] != nil {
				p.logf("%s# %s\n%s", n, line, out)
			}
		})
	}
	running.Wait()
	if slices.ContainsFunc(errs, func(err error) bool { return err != nil }) {
		p.t.Fatalf("%s on %v: errors = %v, want none", line, hosts, errs)
	}
}

func (p *releasedPair) createDatabase() {
	p.on("node1", `set -e; control="pg_ctlcluster --skip-systemctl-redirect $(ls /etc/postgresql) main"
$control start
su - postgres -c 'psql -v ON_ERROR_STOP=1' <<'END'
CREATE ROLE shop LOGIN PASSWORD 'shop';
CREATE DATABASE shop OWNER shop;
\connect shop
SET ROLE shop;
CREATE TABLE orders (id integer PRIMARY KEY);
END
$control stop
pcs postgresql create db ip=`+databaseIP+` nodes=node1,node2`)
	p.awaitOutput("node1", "pcs postgresql status", "streaming, synchronous")
}

// addStorageFencing makes nginx and PostgreSQL depend on a device that unfences the members. A remote node cannot be unfenced.
func (p *releasedPair) addStorageFencing() {
	p.on("node1", `set -e
pcs resource defaults update requires=fencing
for id in web_server db; do pcs resource meta $id requires=unfencing; done
pcs constraint location web_server rule resource-discovery=never score=-INFINITY '#kind ne cluster'
pcs stonith create storage fence_recording pcmk_host_list=node1,node2 meta provides=unfencing
pcs status wait 60`)
	for _, n := range pairNodes {
		p.awaitOutput(n, "cat /run/actions", "fence_recording on")
	}
}

// addRemoteNode adds the remote node, with a fence device and the running resource "worker".
func (p *releasedPair) addRemoteNode() {
	p.on("node1", `set -e
pcs constraint location virtual_ip rule score=-INFINITY '#kind ne cluster'
pcs host auth node4 -u hacluster -p hacluster
pcs stonith create power fence_recording pcmk_host_list=node4
pcs cluster node add-remote node4 reconnect_interval=60s
pcs status wait 60`)
	p.createRecorded("worker", remoteHost, "")
}

// createRecorded starts a resource with the recording agent on a host. The resource could also run on the other hosts.
func (p *releasedPair) createRecorded(id, host, monitorOptions string) {
	p.on("node1", "set -e\npcs resource create "+id+" ocf:heartbeat:recording op monitor interval=2s "+monitorOptions+
		" --disabled\npcs constraint location "+id+" prefers "+host+"\npcs resource enable "+id+" --wait=60")
	p.wantOutput(host, "cat /run/"+id+".role", "0")
}

// createFailed creates a resource on a host, makes its monitor fail, and waits until on-fail=stop has stopped it.
func (p *releasedPair) createFailed(id, host string) {
	p.createRecorded(id, host, "on-fail=stop")
	p.on(host, "echo 1 >/run/"+id+".role")
	p.awaitOutput(host, "cat /run/actions", id+" stop")
}

// awaitSettled waits until all nodes are online, and the cluster is healthy and idle.
func (p *releasedPair) awaitSettled() {
	p.t.Helper()
	p.awaitOutput("node1", "pcs status", "RemoteOnline: [ "+remoteHost+" ]")
	p.awaitHealthy()
}

var (
	// loggedAction matches the log message about an operation that changes the state of a resource.
	loggedAction = regexp.MustCompile(`rsc=(\S+) op=(start|stop|promote|demote|reload\S*|migrate\S*)`)
	// insideDaemon lists the resources that are part of gpcsd, so that a new daemon has to start them again.
	insideDaemon = []string{remoteHost, "power", "storage", "watchdog"}
)

// actions returns a line for each state-changing action of an agent so far, and for each server process.
func (p *releasedPair) actions() (lines []string) {
	for _, n := range []string{"node1", "node2", remoteHost} {
		own := p.on(n, `cat /run/actions; grep -Hsm1 '' /run/nginx.pid /var/lib/postgresql/*/main/postmaster.pid || true`)
		for line := range strings.Lines(own) {
			lines = append(lines, n+": "+strings.TrimSpace(line))
		}
		log := p.on(n, "journalctl --sync && journalctl -o cat -u gpcsd -u pacemaker_remote --grep 'operation (done|failed)'")
		for _, match := range loggedAction.FindAllStringSubmatch(log, -1) {
			if !slices.Contains(insideDaemon, match[1]) {
				lines = append(lines, n+": "+match[0])
			}
		}
	}
	return lines
}

// wantNoAction runs work, waits for the cluster, and checks that no agent has changed anything meanwhile.
func (p *releasedPair) wantNoAction(what string, work func()) {
	p.t.Helper()
	before := p.actions()
	p.logf("%s", what)
	work()
	p.awaitSettled()
	added := p.actions()
	for _, line := range before {
		if i := slices.Index(added, line); i >= 0 {
			added = slices.Delete(added, i, i+1)
		} else {
			p.t.Errorf("%s: %q is gone", what, line)
		}
	}
	if len(added) > 0 {
		p.t.Errorf("%s: new actions or processes = %q, want none", what, added)
	}
	status := p.run("node1", "pcs status resources")
	for id := range failedResources {
		if !regexp.MustCompile(id + `\s.*Stopped`).MatchString(status) {
			p.t.Errorf("%s: the status does not show %s as stopped", what, id)
		}
	}
}

// install upgrades the package on several hosts at the same time.
func (p *releasedPair) install(hosts ...string) {
	p.onEach(hosts, aptInstall+"/root/gpcs.deb && cmp /usr/sbin/gpcsd /proc/$(systemctl show -P MainPID gpcsd)/exe")
}

// upgradeInRounds upgrades the members of each round at the same time, and then the witness and the remote node.
func (p *releasedPair) upgradeInRounds(rounds ...[]string) {
	for _, hosts := range append(rounds, []string{witness}) {
		p.wantNoAction("upgrade of "+strings.Join(hosts, " and "), func() { p.install(hosts...) })
		failures := p.on("node1", "pcs resource failure")
		for id, host := range failedResources {
			if want := "monitor of " + id + " failed on " + host; !strings.Contains(failures, want) {
				p.t.Errorf("the failures after the upgrade of %v lack %q:\n%s", hosts, want, failures)
			}
		}
	}
	p.upgradeRemoteNode()
}

// upgradeMembersTogether upgrades both members at once, as a configuration management tool can. Each package waits for the
// other one before it restarts gpcsd, so that no daemon keeps the status. All hosts share the directory of the watchdogs.
func (p *releasedPair) upgradeMembersTogether() {
	p.onEach(pairNodes, `install /dev/stdin /usr/sbin/policy-rc.d <<'END'
#!/bin/sh
[ "$1 $2" = "gpcsd.service restart" ] || exit 0
cd /mnt/watchdogs && touch "$(hostname).ready"
until [ -e node1.ready ] && [ -e node2.ready ]; do sleep 0.01; done
END`)
	p.upgradeInRounds(pairNodes)
	p.on("node1", "ls /mnt/watchdogs/node1.ready /mnt/watchdogs/node2.ready")
}

// upgradeStoppedCluster follows "Upgrade all nodes at once" in docs/operate/upgrade.md.
func (p *releasedPair) upgradeStoppedCluster() {
	p.wantNoAction("upgrade of the stopped cluster", func() {
		p.run("node1", "pcs resource disable failed1 failed2 failed4")
		p.run("node1", "pcs property set maintenance-mode=true && pcs cluster stop --all")
		p.install(p.names...)
		p.run("node1", "pcs cluster start --all --wait && pcs status")
		p.run("node1", "pcs property set maintenance-mode=false")
	})
	p.upgradeRemoteNode()
}

// upgradeRemoteNode follows "Upgrade a remote node" in docs/operate/upgrade.md.
func (p *releasedPair) upgradeRemoteNode() {
	p.wantNoAction("upgrade of the remote node", func() {
		p.install(remoteHost)
		p.run("node1", "pcs resource disable failed4")
		p.run("node1", "pcs node maintenance "+remoteHost+" --wait")
		p.run(remoteHost, "systemctl restart pacemaker_remote")
		p.on(remoteHost, "cmp /usr/sbin/gpcsd /proc/$(systemctl show -P MainPID pacemaker_remote)/exe")
		p.awaitOutput("node1", "pcs status wait 60 && pcs status", "RemoteNode "+remoteHost+": maintenance")
		p.run("node1", "pcs node unmaintenance "+remoteHost)
	})
}
