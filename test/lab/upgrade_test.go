package lab

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"gpcs/test/releases"
)

// rpmArch is rpm's name for this machine's architecture.
var rpmArch = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]

// packageFormats lists the commands that install or upgrade /root/package.FORMAT.
var packageFormats = []struct{ name, pattern, install string }{
	{"deb", "gpcs_*_" + runtime.GOARCH + ".deb", "apt-get install -y --no-install-recommends -o Dpkg::Use-Pty=0 /root/package.deb"},
	{"rpm", "gpcs-[0-9]*." + rpmArch + ".rpm", "rpm -U --nodeps /root/package.rpm"},
}

// releasePackages returns the directory with the packages of a release, which it builds on first use.
func releasePackages(t *testing.T, r releases.Release) string {
	t.Helper()
	var log strings.Builder
	build := exec.Command("../../scripts/release-packages", r.Commit, r.Version)
	build.Stderr = &log
	dir, err := build.Output()
	if err != nil {
		t.Fatalf("build the packages of %s: %v\n%s", r.Commit, err, &log)
	}
	return strings.TrimSpace(string(dir))
}

func TestUpgrade_FromReleasesLosesNoRequest(t *testing.T) {
	for _, r := range releases.All() {
		for _, format := range packageFormats {
			t.Run(r.Commit+"/"+format.name, func(t *testing.T) {
				l := bootWithAutomation(t, 2)
				install := func(node, dir string) {
					t.Helper()
					l.lab("copy", node, newest(filepath.Join(dir, format.pattern)), "/root/package."+format.name)
					l.on(node, format.install)
				}
				for _, n := range l.names {
					install(n, releasePackages(t, r))
				}
				l.onAll("echo hacluster:hacluster | chpasswd")
				l.tutorial()
				l.checkUpgrade(r == releases.Last(), func(node string) { install(node, "../../dist") })
			})
		}
	}
}

// checkUpgrade upgrades one node after the other, or all nodes at once in maintenance mode. It then shuts down the node
// that runs the site.
func (l *testLab) checkUpgrade(rolling bool, upgrade func(node string)) {
	l.t.Helper()
	l.on(l.names[0], "pcs status wait 60")
	active := l.web()
	nginx := l.on(active, "cat /run/nginx.pid")
	requests := l.watch("upgrade")
	if !rolling {
		l.on(l.names[0], "pcs property set maintenance-mode=true && pcs status wait 60 && pcs cluster stop --all")
		for _, n := range l.names {
			upgrade(n)
		}
		l.on(l.names[0], "pcs cluster start --all --wait=60 && pcs status wait 60 && pcs property set maintenance-mode=false")
	}
	for _, n := range l.names {
		if rolling {
			upgrade(n)
		}
		l.awaitAllOnline()
		l.on(n, "pcs status wait 60")
		l.on(n, "systemctl is-active gpcsd && test $(pgrep -xo gpcsd) = $(systemctl show -P MainPID gpcsd)")
		l.wantUnits(n, "is-active", "active active active")
		l.wantUnits(n, "is-enabled", "enabled enabled enabled")
	}
	l.onAll("systemctl stop pcsd")
	l.wantOutput(active, "cat /run/nginx.pid", nginx)
	if cgroup := l.on(active, "grep ^0:: /proc/"+nginx+"/cgroup"); !strings.Contains(cgroup, "/gpcsd.service/") ||
		!strings.HasSuffix(cgroup, "/rsc-web_server") {
		l.t.Errorf("nginx is in cgroup %s, want that of its resource below gpcsd.service", cgroup)
	}
	l.onAll("systemctl start pcsd")
	requests.wantNoneLost()

	l.reboot(active)
	l.wantShutdownOrder(active, "Stopping pacemaker.service", "rsc=web_server op=stop", "rsc=virtual_ip op=stop", "Stopped corosync.service",
		"Stopped gpcsd.service", "Stopping networking.service")
	l.awaitAllOnline()
	l.awaitWeb(l.names...)
}

// Release 0.2.0 added an apt pin and a source of empty packages. node1 upgrades from the repository, and node2 from the
// package file.
func TestUpgrade_RemovesAptPinAndSource(t *testing.T) {
	const byName = "apt-get install -y pcs pacemaker corosync"
	old, err := releases.Find("0.2.0")
	if err != nil {
		t.Fatal(err)
	}
	l := bootForPackages(t, 2)
	l.copyRepository()
	for _, n := range l.names {
		l.lab("copy", n, newest(filepath.Join(releasePackages(t, old), "gpcs_*.deb")), "/root/old.deb")
	}
	l.onAll("apt-get install -y /root/old.deb && " + byName + " && echo hacluster:hacluster | chpasswd")
	l.wantOutput("node1", "dpkg-query -W -f '${Version}' pcs", "0~gpcs")
	l.tutorial()

	l.checkUpgrade(false, func(node string) {
		if node == "node1" {
			l.addAptRepository(node)
			l.on(node, "mv /etc/apt/preferences.d/gpcs /root/pin")
			l.wantRefusal(node, byName, "conflicts with the transitional packages")
			l.on(node, "mv /root/pin /etc/apt/preferences.d/gpcs && "+byName)
			l.wantOutput(node, "apt-get -s full-upgrade | grep -E '^(Inst|Remv) gpcs ' | cut -d' ' -f1", "Inst")
			if out := l.on(node, "apt-get install -y gpcs"); strings.Contains(out, "WARNING") {
				t.Errorf("the upgrade from the repository warns:\n%s", out)
			}
		} else if out := l.on(node, "apt-get install -y /root/gpcs.deb"); !strings.Contains(out, "add the gpcs repository") {
			t.Errorf("the upgrade from a file does not warn about installing by name:\n%s", out)
		}
		l.wantOutput(node, "ls -d /etc/apt/preferences.d/gpcs /etc/apt/sources.list.d/gpcs.sources /var/lib/gpcs-apt 2>/dev/null", "")
		l.wantOutput(node, "{ apt-get -s full-upgrade && apt-get -s install crmsh || echo E:; } | grep -E '^(Remv|E:)'", "")

		const cluster = "systemctl show -P MainPID gpcsd; cksum /etc/corosync/corosync.conf"
		before := l.on(node, cluster)
		l.addAptRepository(node)
		l.on(node, byName)
		l.wantOutput(node, cluster, before)
		l.wantOutput(node, "dpkg --verify corosync", "??5?????? c /etc/corosync/corosync.conf")
	})
}

// gpcs and its transitional packages are upgraded together. The package manager must not remove gpcs on the way.
func TestUpgrade_WithTransitionalPackages(t *testing.T) {
	const (
		next  = "99.0.0"
		build = `git -C ../.. ls-files -z | tar -C ../.. --null -T - -c | tar -x -C "$1" && "$1/packaging/build" "$2" "$(go env GOARCH)"`
	)
	l := bootForPackages(t, 2)
	l.copyRepository()
	l.addAptRepository("node1")
	l.on("node1", "apt-get install -y pcs pacemaker corosync")
	l.addStandIns("node2")
	l.on("node2", script(dnfBlocks(t, installPage)[0])+"dnf install -y pcs pacemaker corosync")
	l.onAll("echo hacluster:hacluster | chpasswd")
	l.tutorial()

	tree := t.TempDir()
	if out, err := exec.Command("sh", "-c", build, "sh", tree, next).CombinedOutput(); err != nil {
		t.Fatalf("build version %s: %v\n%s", next, err, out)
	}
	l.publish(tree, next)
	upgrade := map[string]string{
		"node1": "apt-get update -q && apt-get install -y gpcs && dpkg-query -W gpcs pcs pacemaker corosync",
		"node2": "dnf upgrade --refresh -y gpcs && rpm -q gpcs pcs pacemaker corosync",
	}
	l.checkUpgrade(true, func(node string) {
		l.wantOutput(node, "{ "+upgrade[node]+"; } 2>/dev/null | tail -4 | grep -cF "+next, "4")
	})
}
