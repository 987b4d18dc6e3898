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
func releasePackages(t *testing.T, r release) string {
	t.Helper()
	dir := filepath.Join("../../dist/releases", r.commit)
	if newest(filepath.Join(dir, "gpcs-*.rpm")) == "" {
		const build = `git -C ../.. archive "$1" | tar -x -C "$2" && "$2/packaging/build" "$4" "$(go env GOARCH)" &&
			mkdir -p "$3" && cp "$2"/dist/*.deb "$2"/dist/*.rpm "$3"`
		if out, err := exec.Command("sh", "-c", build, "sh", r.commit, t.TempDir(), dir, r.version).CombinedOutput(); err != nil {
			t.Fatalf("build the packages of %s: %v\n%s", r.commit, err, out)
		}
	}
	return dir
}

// releases lists the earlier releases. Only the last one can share a cluster with this version.
var releases = []release{{"5a88f8d", "0.1.0"}, {"cd97f134", "0.1.0"}, {"b16bfb6d", "0.2.0"}}

type release struct{ commit, version string }

func TestUpgrade_FromReleasesLosesNoRequest(t *testing.T) {
	for i, r := range releases {
		for _, format := range packageFormats {
			t.Run(r.commit+"/"+format.name, func(t *testing.T) {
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
				l.checkUpgrade(i == len(releases)-1, func(node string) { install(node, "../../dist") })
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
