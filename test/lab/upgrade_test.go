package lab

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// packageFormats lists the commands that install or upgrade /root/package.FORMAT.
var packageFormats = []struct{ name, pattern, install string }{
	{"deb", "gpcs_*.deb", "apt-get install -y --no-install-recommends -o Dpkg::Use-Pty=0 /root/package.deb"},
	{"rpm", "gpcs-*.rpm", "rpm -U --nodeps /root/package.rpm"},
}

// releasePackages returns the directory with the packages of a release, which it builds on first use.
func releasePackages(t *testing.T, commit string) string {
	t.Helper()
	dir := filepath.Join("../../dist/releases", commit)
	if newest(filepath.Join(dir, "gpcs-*.rpm")) == "" {
		const build = `git -C ../.. archive "$1" | tar -x -C "$2" && "$2/packaging/build" 0.1.0 "$(go env GOARCH)" &&
			mkdir -p "$3" && cp "$2"/dist/*.deb "$2"/dist/*.rpm "$3"`
		if out, err := exec.Command("sh", "-c", build, "sh", commit, t.TempDir(), dir).CombinedOutput(); err != nil {
			t.Fatalf("build the packages of %s: %v\n%s", commit, err, out)
		}
	}
	return dir
}

func TestUpgrade_FromReleasesLosesNoRequest(t *testing.T) {
	for _, commit := range []string{"5a88f8d", "cd97f134"} {
		for _, format := range packageFormats {
			t.Run(commit+"/"+format.name, func(t *testing.T) {
				l := bootWithAutomation(t, 2)
				install := func(node, dir string) {
					t.Helper()
					l.lab("copy", node, newest(filepath.Join(dir, format.pattern)), "/root/package."+format.name)
					l.on(node, format.install)
				}
				for _, n := range l.names {
					install(n, releasePackages(t, commit))
				}
				l.onAll("echo hacluster:hacluster | chpasswd")
				l.tutorial()
				l.checkUpgrade(func(node string) { install(node, "../../dist") })
			})
		}
	}
}

// checkUpgrade upgrades one node after the other, and then shuts down the node that runs the site.
func (l *testLab) checkUpgrade(upgrade func(node string)) {
	l.t.Helper()
	l.on(l.names[0], "pcs status wait 60")
	active := l.web()
	nginx := l.on(active, "cat /run/nginx.pid")
	requests := l.watch("upgrade")
	for _, n := range l.names {
		upgrade(n)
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
