package lab

import (
	"path/filepath"
	"strings"
	"testing"
)

// adoptStandIns makes rpm regard the running Debian stack as RHEL's packages. The lab's stand-ins have the dependencies,
// configuration files and removal scriptlets of those packages.
func (l *testLab) adoptStandIns(node string) {
	l.t.Helper()
	l.lab("copy", node, filepath.Join(filepath.Dir(l.path), "rhel-standins"), "/root/rhel-standins")
	l.on(node, `bash /root/rhel-standins /root/standins && mkdir -p /etc/yum.repos.d /etc/sysconfig &&
		printf '[standins]\nbaseurl=file:///root/standins\ngpgcheck=0\n' >/etc/yum.repos.d/standins.repo && cd /root/standins/noarch &&
		rpm -i --justdb --noscripts filesystem-* resource-agents-* pcs-* pacemaker-2* pacemaker-cli-* corosync-3* sbd-* fence-agents-*`)
}

// rpm removes the old packages after it has installed gpcs. Their scriptlets then act on the units of gpcs.
func TestMigrateRPM_KeepsUnitsAndSettings(t *testing.T) {
	const (
		settings = "cd /etc/sysconfig && stat -c '%n %a %U' sbd pacemaker pcsd && cat sbd pacemaker pcsd && " +
			"cd /var/lib/pcsd && stat -c '%n %a %U' known-hosts pcsd.key && cksum known-hosts pcsd.crt pcsd.key"
		dnf = "dnf -y -q --releasever=9 --allowerasing install "
	)
	l := bootPacemaker(t, 2, "sbd", "dnf", "rpm", "createrepo-c")
	l.onAll("systemctl disable sbd")
	l.tutorial()
	l.enableFencing()
	l.awaitWeb(l.names...)
	active, first := l.web(), l.names[0]
	l.awaitResources(active, false)
	for _, n := range l.names {
		l.adoptStandIns(n)
		l.lab("copy", n, newest("../../dist/gpcs-*."+strings.TrimSpace(l.on(n, "uname -m"))+".rpm"), "/root/gpcs.rpm")
		l.on(n, "cd /etc/sysconfig; echo SBD_WATCHDOG_TIMEOUT=30 >sbd; echo PCMK_fail_fast=no >pacemaker; echo PCSD_DISABLE_GUI=true >pcsd")
	}
	nginx := l.on(active, "cat /run/nginx.pid")
	requests := l.watch("migration by rpm")

	l.on(first, "pcs cluster enable --all && pcs property set maintenance-mode=true")
	l.awaitResources(active, true)
	l.on(first, "pcs cluster stop --all")
	for _, n := range l.names {
		l.on(n, "systemctl enable sbd")
		before := l.on(n, settings)
		l.on(n, dnf+"/root/gpcs.rpm")
		l.wantOutput(n, "rpm -qa --qf '%{name}\n' gpcs pcs 'pacemaker*' corosync sbd", "gpcs")
		l.wantOutput(n, settings, before)
		l.wantUnits(n, "is-enabled", "enabled enabled enabled")
		l.wantUnits(n, "is-active", "active inactive inactive")
		l.wantOutput(n, "systemctl is-enabled sbd", "enabled")
		l.wantOutput(n, "ls -A /var/lib/rpm-state", "")
		l.on(n, "systemctl disable sbd") // these nodes have no watchdog
	}
	l.on(first, "pcs cluster start --all --wait=60 && pcs status wait 60 && pcs property set maintenance-mode=false && pcs status wait 60")
	l.awaitAllOnline()
	l.wantOutput(first, "pcs resource status | grep -c 'Started "+active+"$'", "2")

	// The stand-ins cannot run a cluster, so the way back ends with their installation.
	l.on(first, "pcs property set maintenance-mode=true && pcs status wait 60 && pcs cluster stop --all")
	for _, n := range l.names {
		const stored = settings + " && cksum /etc/corosync/corosync.conf /etc/corosync/authkey /var/lib/pacemaker/cib/cib.xml"
		before := l.on(n, stored)
		l.on(n, dnf+"pcs pacemaker corosync sbd")
		l.wantOutput(n, "rpm -qa --qf '%{name}\n' gpcs pcs", "pcs")
		l.wantOutput(n, stored, before)
	}
	l.wantOutput(active, "cat /run/nginx.pid", nginx)
	l.wantOutput(active, "cat /var/log/fenced 2>/dev/null", "")
	requests.wantNoneLost()
}
