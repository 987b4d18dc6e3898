package lab

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/base/version"
)

const (
	installPage = "docs/start/install.md"

	// repositoryDir is the directory of the repositories on a node.
	repositoryDir = "/srv/gpcs"
)

// bootForPackages boots nodes that have the agents, booth and dnf, but no cluster software. crmsh is downloaded.
func bootForPackages(t *testing.T, count int) *testLab {
	t.Helper()
	t.Setenv("LAB_PKGS", "resource-agents fence-agents pacemaker-common bzip2 python3-tornado booth dnf rpm createrepo-c")
	t.Setenv("LAB_APT_OPTS", "--no-install-recommends")
	beforeBoot(t, "apt-get install -y --download-only --no-install-recommends crmsh libnss3-tools")
	return boot(t, count, "packages")
}

// copyRepository builds the signed repositories from the packages in dist/, and copies them to all nodes.
func (l *testLab) copyRepository() {
	l.t.Helper()
	l.publish("../..", version.Version)
}

// publish builds the repositories from the packages in a source tree, and replaces the copies on all nodes. The
// signing key is created on first use.
func (l *testLab) publish(tree, version string) {
	l.t.Helper()
	const build = `trap 'gpgconf --kill gpg-agent' EXIT
		gpg --list-keys "$SIGNING_KEY" || gpg --batch --passphrase '' --quick-generate-key "$SIGNING_KEY" rsa2048 sign
		"$1/packaging/repository" "$2" "$3"`
	if l.keyring == "" {
		l.keyring = l.t.TempDir()
	}
	dir := filepath.Join(l.t.TempDir(), "repo")
	cmd := exec.Command("sh", "-c", build, "sh", tree, version, dir)
	cmd.Env = append(os.Environ(), "GNUPGHOME="+l.keyring, "SIGNING_KEY=gpcs-test")
	if out, err := cmd.CombinedOutput(); err != nil {
		l.t.Fatalf("build the repositories: %v\n%s", err, out)
	}
	for _, n := range l.names {
		l.on(n, "rm -rf "+repositoryDir)
		l.lab("copy", n, dir, repositoryDir)
	}
}

// addAptRepository adds the signed repository on the nodes, as the manual says.
func (l *testLab) addAptRepository(nodes ...string) {
	l.t.Helper()
	for _, n := range nodes {
		l.on(n, script(labBlocks(l.t, "../..", installPage)[0]))
	}
}

// addStandIns gives a node the stand-ins for RHEL's HighAvailability repository, and tells rpm that a base system is
// installed. The stand-ins have the dependencies, configuration files and removal scriptlets of RHEL's packages. Their
// corosync is newer than the version that gpcs is compatible with, as it will be after a future update.
func (l *testLab) addStandIns(node string) {
	l.t.Helper()
	l.lab("copy", node, filepath.Join(filepath.Dir(l.path), "rhel-standins"), "/root/rhel-standins")
	l.on(node, `set -e; sed -i 's/^package corosync [0-9.]*/package corosync 3.99/' /root/rhel-standins
		bash /root/rhel-standins /root/standins
		mkdir -p /etc/yum.repos.d /etc/sysconfig /etc/dnf/vars
		echo 9 >/etc/dnf/vars/releasever
		ln -sf dnf /usr/bin/yum
		printf '[main]\nbest=True\nclean_requirements_on_remove=True\n' >/etc/dnf/dnf.conf
		printf '[highavailability]\nname=HighAvailability\nbaseurl=file:///root/standins\ngpgcheck=0\n' >/etc/yum.repos.d/ha.repo
		rpm -i --justdb --noscripts /root/standins/noarch/filesystem-*`)
}

// wantRefusal checks that a command fails, and prints the reason.
func (l *testLab) wantRefusal(node, line, reason string) {
	l.t.Helper()
	if out, err := l.try(node, line); err == nil || !strings.Contains(out, reason) {
		l.t.Errorf("%s: %s: error = %v, want a failure with %q:\n%s", node, line, err, reason, out)
	}
}

// wantTamperingRefused changes a file in the repository, checks that the command then fails, and restores the file.
func (l *testLab) wantTamperingRefused(node, file, change, line, reason string) {
	l.t.Helper()
	l.on(node, "set -e; cd "+repositoryDir+"; f=$(echo "+file+"); cp -p $f /root/intact; "+change)
	l.wantRefusal(node, line, reason)
	l.on(node, "! test -e /usr/sbin/gpcs && cp /root/intact "+repositoryDir+"/"+file)
}

// runTutorial runs the tutorial from its install line on. It checks that gpcs runs the cluster, and that no request is
// lost while the commands in later run on each node.
func (l *testLab) runTutorial(install string, later ...string) {
	l.t.Helper()
	l.onAll(install)
	l.onAll("echo hacluster:hacluster | chpasswd")
	l.tutorial()
	l.on(l.names[0], "pcs status wait 60")
	requests := l.watch("commands after the tutorial")
	for _, n := range l.names {
		const daemon = "readlink /proc/$(systemctl show -P MainPID gpcsd)/exe; systemctl show -P MainPID gpcsd; cksum /etc/corosync/corosync.conf"
		before := l.on(n, daemon)
		if !strings.HasPrefix(before, "/usr/sbin/gpcsd\n") {
			l.t.Fatalf("%s does not run gpcsd: %s", n, before)
		}
		for _, line := range later {
			l.on(n, line)
			l.wantOutput(n, daemon, before)
		}
		l.wantUnits(n, "is-active", "active active active")
		l.wantUnits(n, "is-enabled", "enabled enabled enabled")
	}
	requests.wantNoneLost()
}

func TestRepository_TutorialWithApt(t *testing.T) {
	const install = "apt-get install -y pacemaker corosync pcs"
	l := bootForPackages(t, 2)
	l.copyRepository()
	l.wantTamperingRefused("node1", "apt/InRelease", "sed -i 's/^Label: gpcs/Label: gpcx/' $f",
		script(labBlocks(t, "../..", installPage)[0]), "BADSIG")
	l.addAptRepository(l.names...)
	l.wantTamperingRefused("node1", "apt/gpcs_*_$(dpkg --print-architecture).deb",
		"printf tampered | dd of=$f bs=1 seek=99999 conv=notrunc", install, "Hash Sum mismatch")

	l.runTutorial(install,
		"apt-get install -y --no-install-recommends crmsh",
		"apt-get install -y pcs pacemaker pacemaker-cli-utils pacemaker-remote corosync corosync-qdevice corosync-qnetd sbd",
		"apt-get install -y --reinstall corosync pcs",
		"echo SBD_DEVICE=/dev/shared >>/etc/default/sbd && apt-get purge -y sbd corosync-qnetd && grep ^SBD_DEVICE /etc/default/sbd",
		"apt-get remove -y corosync && apt-get purge -y corosync corosync-qdevice",
		install,
		"! apt-get -s full-upgrade | grep -E '^(Remv|Inst) (gpcs|pcs|pacemaker|corosync) '")

	// Automation chooses its syntax by these versions, and destroys a cluster whose corosync.conf is the packaged one.
	l.wantOutput("node1", "dpkg-query -W -f '${Version}\n' corosync pacemaker pcs | cut -d+ -f1 | xargs",
		version.Corosync+" "+version.Pacemaker+" "+version.PCS)
	l.wantOutput("node1", "dpkg --verify corosync pcs", "??5?????? c /etc/corosync/corosync.conf")
	l.wantOutput("node1", "dpkg-query -W -f '${db:Status-Status} ' crmsh python3-tornado", "installed installed")
	l.wantOutput("node1", "dpkg-divert --list gpcs; find /etc/corosync /etc/default -name '*.gpcs-dist*' -o -name '*.dpkg-*'", "")

	// Debian's packages are not candidates if they are in the default release, or if the repository is missing.
	l.wantOutput("node1", ". /etc/os-release; apt-get -s -t $VERSION_CODENAME install sbd | grep -c '^Inst sbd .*+gpcs'", "1")
	l.wantOutput("node1", "rm /etc/apt/sources.list.d/gpcs.list; apt-get -s install sbd corosync 2>&1 | grep ^Remv", "")

	// Debian's packages can take the files over after gpcs is removed.
	l.wantOutput("node1", "apt-get remove -y 'gpcs*' >/dev/null 2>&1 && dpkg-divert --list gpcs; ls /etc/corosync/corosync.conf /usr/sbin/gpcs 2>/dev/null",
		"/etc/corosync/corosync.conf")
}

func TestRepository_TutorialWithDnf(t *testing.T) {
	const install = "yum install -y pacemaker corosync pcs"
	l := bootForPackages(t, 2)
	l.copyRepository()
	for _, n := range l.names {
		l.addStandIns(n)
		l.on(n, script(dnfBlocks(t, installPage)[0]))
	}
	const retry = "dnf clean all && " + install
	l.wantTamperingRefused("node1", "dnf/repodata/repomd.xml", "echo >>$f", retry, "Bad GPG signature")
	l.wantTamperingRefused("node1", "dnf/gpcs-[0-9]*.$(uname -m).rpm",
		"printf tampered | dd of=$f bs=1 seek=999999 conv=notrunc", retry, "checksum")

	l.runTutorial(install,
		"dnf install -y pcs pacemaker pacemaker-remote corosync corosync-qdevice corosync-qnetd sbd dlm booth-site",
		"dnf upgrade -y", "dnf distro-sync -y", "dnf reinstall -y corosync pacemaker pcs", "dnf remove -y corosync-qnetd",
		"echo SBD_DEVICE=/dev/shared >>/etc/sysconfig/sbd && dnf remove -y sbd && grep ^SBD_DEVICE /etc/sysconfig/sbd",
		// gpcs provides the name, so dnf would select it now.
		"dnf remove -y corosync-qnetd 2>&1 | grep 'protected packages: gpcs'")

	l.wantOutput("node1", "rpm -q --qf '%{version}\n' corosync pacemaker pcs | cut -d+ -f1 | xargs",
		version.Corosync+" "+version.Pacemaker+" "+version.PCS)
	l.wantOutput("node1", "dnf -q repoquery --installed --qf '%{from_repo}' resource-agents fence-agents-all", "highavailability")
	l.on("node1", "rm /etc/dnf/protected.d/gpcs.conf && dnf remove -y gpcs && ! rpm -q gpcs && test -s /etc/corosync/corosync.conf")
}

// Reversing the install line removes only the transitional packages. It must say that the cluster keeps running.
func TestRepository_RemovalOfTransitionalPackagesWarns(t *testing.T) {
	const names = " -y pacemaker corosync pcs"
	l := bootForPackages(t, 2)
	l.copyRepository()
	l.addAptRepository("node1")
	l.on("node1", "apt-get install"+names)
	l.addStandIns("node2")
	l.on("node2", script(dnfBlocks(t, installPage)[0])+"dnf install"+names)
	l.onAll("echo hacluster:hacluster | chpasswd")
	l.tutorial()

	l.wantRefusal("node2", "dnf remove"+names, "protected packages: gpcs")
	for node, remove := range map[string]string{"node1": "apt-get purge", "node2": "dnf remove --noautoremove"} {
		out := l.on(node, remove+names)
		for _, unit := range []string{"pacemaker", "corosync", "pcsd"} {
			if want := "does not stop " + unit + ".service"; !strings.Contains(out, want) {
				t.Errorf("%s%s does not print %q:\n%s", remove, names, want, out)
			}
		}
		l.wantUnits(node, "is-active", "active active active")
	}

	if out := l.on("node1", "apt-get install"+names+" && apt-get purge"+names+" gpcs"); strings.Contains(out, "does not stop") {
		t.Errorf("a removal that includes gpcs warns:\n%s", out)
	}
	l.wantOutput("node1", "pgrep -a gpcsd; ls /usr/sbin/pcs /etc/corosync/corosync.conf 2>/dev/null", "")
	l.awaitWeb("node2")
}

// The package file alone needs no repository, and leaves the files of other packages alone.
func TestDeb_InstallAndPurge(t *testing.T) {
	const aptState = "find /etc/apt /var/lib/apt/lists -type f | sort | xargs cksum; apt-mark showhold"
	l := bootForPackages(t, 1)
	before := l.on("node1", aptState)
	l.install()
	l.wantOutput("node1", aptState, before)

	// The fence agents are not installed by default, but stay if an earlier release has installed them.
	l.wantOutput("node1", "dpkg-query -W -f '${Depends}${Recommends}' gpcs | grep -c fence-agents", "0")
	l.wantOutput("node1", "apt-mark auto fence-agents >/dev/null && apt-get -s autoremove | grep -c '^Remv fence-agents'", "0")

	l.on("node1", "pcs booth setup sites 192.168.1.201 192.168.1.202 arbitrators 192.168.1.10 && pcs booth enable")
	l.wantOutput("node1", "ls /etc/systemd/system/multi-user.target.wants | grep booth@", "booth@booth.service")
	l.on("node1", "pcs booth disable")
	l.wantOutput("node1", "ls /etc/systemd/system/multi-user.target.wants | grep booth@", "")

	l.on("node1", "echo '<cib/>' >/var/lib/pacemaker/cib/cib.xml && apt-get purge -y gpcs")
	l.wantOutput("node1", "dpkg --verify pacemaker-common; ls -A /var/lib/pacemaker/cib", "")
}
