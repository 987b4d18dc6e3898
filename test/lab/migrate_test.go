package lab

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"gpcs/test/checks/docs"
)

// stackPackages lists the Debian packages that the migration back installs.
const stackPackages = "pcs pacemaker pacemaker-cli-utils pacemaker-resource-agents corosync"

// beforeBoot runs a script in each node's root before it boots, because a booted node has no internet access.
func beforeBoot(t *testing.T, script string) {
	t.Helper()
	names, err := os.ReadFile("/etc/resolv.conf")
	if err != nil {
		t.Skip("NOT RUN: cannot read /etc/resolv.conf, which is needed to download packages: ", err)
	}
	setup := filepath.Join(t.TempDir(), "setup")
	script = fmt.Sprintf("set -e\ncat >/etc/resolv.conf <<'END'\n%s\nEND\n%s\n: >/etc/resolv.conf\n", names, script)
	if err := os.WriteFile(setup, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LAB_SETUP", setup)
}

// bootPacemaker boots nodes with Pacemaker, Corosync and pcs, and downloads their packages for the migration back. The
// gpcs repository is copied but not added. The packages in more are installed and downloaded too.
func bootPacemaker(t *testing.T, count int, more ...string) *testLab {
	t.Helper()
	beforeBoot(t, fmt.Sprintf("cd /var/cache/apt/archives\napt-get install -y %s\napt-get download %s",
		strings.Join(more, " "), strings.Join(append(more, stackPackages), " ")))
	l := boot(t, count, "peer")
	l.copyRepository()
	for _, n := range l.names {
		l.on(n, "echo hacluster:hacluster | chpasswd")
		l.on(n, "systemctl enable --now pcsd; pcs cluster destroy") // destroys the default cluster of Debian's package
	}
	return l
}

// siteWatcher continuously requests a page from the virtual IP.
type siteWatcher struct {
	l    *testLab
	cmd  *exec.Cmd
	out  bytes.Buffer
	name string
}

func (l *testLab) watch(name string) *siteWatcher {
	l.t.Helper()
	r := &siteWatcher{l: l, name: name}
	r.cmd = exec.Command("nsenter", "--net=/run/netns/"+os.Getenv("LAB_NS"), "--",
		filepath.Join(filepath.Dir(l.path), "httpwatch"), "http://192.168.1.100/", "20", "3000")
	r.cmd.Stdout, r.cmd.Stderr = &r.out, os.Stderr
	if err := r.cmd.Start(); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = r.cmd.Process.Kill() })
	return r
}

// wantNoneLost stops the requests and checks that all of them succeeded.
func (r *siteWatcher) wantNoneLost() {
	r.l.t.Helper()
	_ = r.cmd.Process.Signal(syscall.SIGTERM)
	if err := r.cmd.Wait(); err != nil {
		r.l.t.Fatalf("httpwatch: %v", err)
	}
	lines := strings.Split(strings.TrimSpace(r.out.String()), "\n")
	var lost []string
	for _, line := range lines {
		if f := strings.Fields(line); len(f) < 3 || f[2] != "1" {
			lost = append(lost, line)
		}
	}
	r.l.t.Logf("%s: %d requests, %d lost", r.name, len(lines), len(lost))
	if len(lines) < 100 || len(lost) > 0 {
		r.l.t.Errorf("%s: of %d requests these were lost:\n%s", r.name, len(lines), strings.Join(lost, "\n"))
	}
}

// fingerprint returns the state that a migration must not change: the configuration, the IDs and the processes of the
// service.
func (l *testLab) fingerprint(active string) string {
	l.t.Helper()
	return l.on(active, `cibadmin -Q -o resources | tr -d '\n' | sed 's/> *</></g'; echo
		cibadmin -Q -o constraints | tr -d '\n' | sed 's/> *</></g'; echo
		cibadmin -Q -o nodes | grep -o 'id="[^"]*"\|uname="[^"]*"' | sort | xargs
		corosync-cmapctl nodelist | grep -E '(name|nodeid)' | sed 's/ (.*) = / /' | sort
		cksum </etc/corosync/corosync.conf; cksum </etc/corosync/authkey; cksum </etc/pacemaker/authkey
		grep -o '"token": "[^"]*"' /var/lib/pcsd/known-hosts | sort
		cat /run/nginx.pid; pgrep -P "$(cat /run/nginx.pid)" | sort | xargs`)
}

// epoch returns the version of a node's CIB file.
func (l *testLab) epoch(node string) (admin, epoch int) {
	l.t.Helper()
	out := l.on(node, `head -1 /var/lib/pacemaker/cib/cib.xml | sed 's/.* admin_epoch="\([0-9]*\)".*/\1/'
		head -1 /var/lib/pacemaker/cib/cib.xml | sed 's/.* epoch="\([0-9]*\)".*/\1/'`)
	if _, err := fmt.Sscan(out, &admin, &epoch); err != nil {
		l.t.Fatalf("cannot parse the CIB version in %q: %v", out, err)
	}
	return admin, epoch
}

// awaitResources waits until both resources run on the active node and all nodes are online.
func (l *testLab) awaitResources(active string, maintenance bool) {
	l.t.Helper()
	end := ""
	if maintenance {
		end = " (unmanaged)"
	}
	status := ""
	l.await("both resources on "+active+end, func() bool {
		status, _ = l.try(l.names[0], "pcs status")
		status = strings.ReplaceAll(status, "(maintenance)", "(unmanaged)") // the wording of Pacemaker 3
		return strings.Contains(status, "virtual_ip\t(ocf:heartbeat:IPaddr2):\t Started "+active+end+"\n") &&
			strings.Contains(status, "web_server\t(ocf:heartbeat:nginx):\t Started "+active+end+"\n") &&
			strings.Contains(status, "Online: [ "+strings.Join(l.names, " ")+" ]")
	})
}

// fakeFenceAgent is a script that installs a fence agent that only logs its targets.
const fakeFenceAgent = `cat >/usr/sbin/fence_recorder <<'END'
#!/bin/sh
while read -r line; do case $line in action=*) action=${line#*=} ;; port=*|plug=*) plug=${line#*=} ;; esac; done
[ "$1" != -o ] || action=$2
case $action in
metadata) cat <<'XML'
<?xml version="1.0" ?>
<resource-agent name="fence_recorder" shortdesc="logs the nodes that it is asked to fence">
<longdesc>For tests.</longdesc>
<parameters>
<parameter name="action" unique="0" required="1"><getopt mixed="-o"/><content type="string" default="reboot"/><shortdesc lang="en">Action</shortdesc></parameter>
<parameter name="plug" unique="0" required="0"><getopt mixed="-n"/><content type="string"/><shortdesc lang="en">Node</shortdesc></parameter>
</parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="status"/><action name="monitor"/><action name="metadata"/></actions>
</resource-agent>
XML
;;
off|reboot) echo "$action $plug" >>/var/log/fenced ;;
esac
END
chmod 755 /usr/sbin/fence_recorder`

// enableFencing enables fencing with one device for all nodes.
func (l *testLab) enableFencing() {
	l.t.Helper()
	for _, n := range l.names {
		l.on(n, fakeFenceAgent)
	}
	l.on(l.names[0], "pcs stonith create power fence_recorder pcmk_host_list='"+strings.Join(l.names, " ")+"' op monitor interval=10s")
	l.on(l.names[0], "pcs property set stonith-enabled=true")
	l.await("the fence device", func() bool {
		status, _ := l.try(l.names[0], "pcs status")
		return strings.Contains(status, "power\t(stonith:fence_recorder):\t Started")
	})
}

// migrate runs the documented blocks from the start of maintenance mode to its end. It checks that the cluster and the
// service are unaffected.
func (l *testLab) migrate(name string, blocks []*docs.Block) {
	l.t.Helper()
	if len(blocks) != 5 || !strings.Contains(blocks[0].Text, "maintenance-mode=true") || !strings.Contains(blocks[4].Text, "gpcs migrate") {
		l.t.Fatalf("%s: the manual does not have the expected five blocks for a migration", name)
	}
	active := l.web()
	l.runBlock(blocks[0])
	l.awaitResources(active, true)
	before := l.fingerprint(active)
	admin, epoch := l.epoch(active)
	r := l.watch(name)
	for _, b := range blocks[1:4] {
		l.runBlock(b)
	}
	l.awaitResources(active, true)
	// Restarting a unit of the newly installed software must not stop the service.
	for _, unit := range []string{"pcsd", "pacemaker"} {
		l.on(active, "systemctl restart "+unit)
		l.awaitResources(active, true)
	}
	if after := l.fingerprint(active); after != before {
		l.t.Errorf("%s: before\n%s\nafter\n%s", name, before, after)
	}
	l.runBlock(blocks[4])
	l.awaitResources(active, false)
	l.wantUnits(active, "is-active", "active active active")
	l.wantUnits(active, "is-enabled", "enabled enabled enabled")
	r.wantNoneLost()
	for _, n := range l.names {
		l.wantOutput(n, "cat /var/log/fenced 2>/dev/null", "")
	}
	if a, e := l.epoch(active); a != admin || e < epoch {
		l.t.Errorf("%s: the CIB went from version %d.%d to %d.%d", name, admin, epoch, a, e)
	}
}

// wantUpgradeRefused checks that a routine upgrade to the transitional packages leaves a running Pacemaker node alone.
func (l *testLab) wantUpgradeRefused(upgrade string) {
	l.t.Helper()
	const state = "pgrep -x 'corosync|pacemakerd|pcsd'; cksum /usr/sbin/pcs /usr/sbin/crm_mon /usr/sbin/gpcs /etc/corosync/corosync.conf 2>&1; :"
	node := l.web()
	before := l.on(node, state)
	l.wantRefusal(node, upgrade, "gpcs cannot join its cluster")
	l.wantOutput(node, state, before)
}

// The documents whose commands the migration tests run.
const (
	migrationPage     = "docs/migrate/from-pacemaker.md"
	migrationBackPage = "docs/migrate/back-to-pacemaker.md"
)

// prepareMigration runs the documented preparation of a page, and returns the five blocks of the migration itself.
func (l *testLab) prepareMigration(page string) []*docs.Block {
	l.t.Helper()
	l.onAll("cp " + repositoryDir + "/apt/gpcs-cli_*_" + runtime.GOARCH + ".deb /root")
	blocks := labBlocks(l.t, "../..", page)
	first := len(blocks) - 5
	if first < 1 {
		l.t.Fatalf("%s has %d blocks for the lab, want a preparation and five steps", page, len(blocks))
	}
	for _, b := range blocks[:first] {
		l.runBlock(b)
	}
	return blocks[first:]
}

// A Pacemaker cluster is migrated to gpcs while its service runs. The migrated cluster must work, and the
// migration back to Pacemaker must succeed too.
func TestMigration_ToGpcsAndBack(t *testing.T) {
	l := bootPacemaker(t, 2)
	l.tutorial()
	l.enableFencing()
	l.awaitResources(l.web(), false)
	there := l.prepareMigration(migrationPage)
	l.addAptRepository(l.names...)
	l.wantUpgradeRefused("apt-get install -y --only-upgrade pcs pacemaker corosync")
	l.migrate("there", there)
	l.wantOutput(l.names[0], "dpkg-query -W -f '${Version}\n' pcs pacemaker corosync | grep -c +gpcs; pgrep -a 'ruby|puma'", "3")
	l.on(l.names[0], "gpcs status") // the name gpcs works too

	// Check that failover works.
	active := l.web()
	l.on(l.names[0], "pcs node standby "+active)
	l.awaitWeb(l.other(active))
	l.on(l.names[0], "pcs node unstandby "+active)
	l.awaitResources(l.web(), false)

	l.migrate("back", l.prepareMigration(migrationBackPage))
	l.wantOutput(l.names[0], "ls /usr/sbin/gpcs 2>/dev/null; dpkg-divert --list gpcs", "")
	active = l.web()
	l.on(l.names[0], "pcs node standby "+active)
	l.awaitWeb(l.other(active))
}
