package lab

import (
	"regexp"
	"strings"
	"testing"
)

// doctor runs pcs doctor on node2 and returns its output.
func (l *testLab) doctor(options string) string {
	out, _ := l.try("node2", "pcs doctor --ignore fencing-disabled "+options) // the exit status reflects the findings
	return out
}

// wantOpenZones checks which of node2's zones allow the cluster's ports, both at run time and permanently.
func (l *testLab) wantOpenZones(want string) {
	l.t.Helper()
	for _, option := range []string{"", "--permanent"} {
		l.wantOutput("node2", "firewall-cmd "+option+" --list-all-zones | awk '/^[a-z]/ { zone = $1 } /high-availability/ { print zone }' | xargs", want)
	}
}

// closeZone undoes a repair on node2.
func (l *testLab) closeZone(zone string) {
	l.t.Helper()
	remove := "firewall-cmd --zone=" + zone + " --remove-service=high-availability"
	l.on("node2", remove+" && "+remove+" --permanent")
}

// submatch returns the first group of a pattern that must match text.
func (l *testLab) submatch(pattern, text string) string {
	l.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		l.t.Fatalf("output = %q, want a match for %q", text, pattern)
	}
	return match[1]
}

func TestFirewalld_AdviceAndRepairOpenOnlyTheClustersZone(t *testing.T) {
	t.Setenv("LAB_PKGS", "firewalld")
	t.Setenv("LAB_APT_OPTS", "--no-install-recommends")
	l := boot(t, 2, "firewalld").install()
	l.onAll("systemctl start pcsd firewalld")
	const auth = "pcs host auth node1 node2 -u hacluster -p hacluster"
	const reachesNode2 = "pcs pcsd status node2"

	// node1 follows the tutorial. node2 follows the advice in the error, and its runtime binding must survive.
	l.on("node1", "firewall-cmd --permanent --add-service=high-availability && firewall-cmd --add-service=high-availability")
	l.on("node2", "firewall-cmd --zone=internal --change-interface=host0")
	advice := strings.Replace(l.submatch(`run '(firewall-cmd [^']*)'`, l.on("node1", "! "+auth)), "ZONE", "internal", 1)
	l.on("node2", advice+" && "+advice+" --permanent")
	l.wantOutput("node2", "firewall-cmd --get-zone-of-interface=host0", "internal")
	l.on("node1", auth+" && pcs cluster setup my_cluster node1 node2 --start --wait && pcs property set stonith-enabled=false")
	l.wantOpenZones("internal")
	l.closeZone("internal")

	// Each step keeps the bindings of the earlier steps.
	for _, step := range []struct{ bind, zone string }{
		{"--zone=internal --remove-interface=host0", "public"},
		{"--zone=internal --add-interface=host0", "internal"},
		{"--zone=dmz --add-source=198.51.100.0/24", "internal"},
		{"--zone=work --add-source=192.168.1.0/24", "work"},
	} {
		l.on("node2", "firewall-cmd "+step.bind)
		printed := l.submatch(`(?s)tcp-blocked.*on the node: (firewall-cmd [^\n]*)`, l.doctor(""))
		for _, repair := range []string{printed, "pcs doctor --ignore fencing-disabled --fix"} {
			l.on("node1", "! "+reachesNode2)
			l.on("node2", repair)
			l.on("node1", reachesNode2)
			l.wantOpenZones(step.zone)
			l.closeZone(step.zone)
		}
	}

	// On a busy host, firewall-cmd takes longer than the timeout of the other checks.
	l.on("node2", `mv /usr/bin/firewall-cmd /root/ && install /dev/stdin /usr/bin/firewall-cmd <<'END'
#!/bin/sh
[ "$1" != --get-active-zones ] || sleep 2.2 &
/root/firewall-cmd "$@" && wait
END`)
	l.submatch(`(--zone=work)`, l.doctor(""))
	l.on("node2", "mv /root/firewall-cmd /usr/bin/")

	// The doctor cannot tell whether an IP set contains the peer.
	l.on("node2", "firewall-cmd --permanent --new-ipset=peers --type=hash:ip && firewall-cmd --permanent --zone=work "+
		"--add-source=ipset:peers && firewall-cmd --permanent --ipset=peers --add-entry=192.168.1.10 && firewall-cmd --reload")
	l.on("node2", l.submatch(`(?s)tcp-blocked.*run: (firewall-cmd [^\n]*)`, l.doctor("--fix")))
	l.wantOpenZones("")

	// The package's own service is enough for the cluster.
	l.on("node2", "firewall-cmd --zone=work --add-service=gpcs && pcs doctor --ignore fencing-disabled")

	// Another firewall blocks the port. firewalld leaves its directory in /run when it stops.
	l.on("node2", "nft 'add table inet fw; add chain inet fw in { type filter hook input priority 0; }; "+
		"add rule inet fw in iifname host0 tcp dport 2224 tcp flags syn reject'")
	for _, change := range []string{
		"firewall-cmd --permanent --zone=work --remove-source=ipset:peers && firewall-cmd --reload && " +
			"firewall-cmd --add-service=high-availability",
		"systemctl stop firewalld && test -d /run/firewalld",
	} {
		l.on("node2", change)
		out := l.doctor("--fix")
		if !strings.Contains(out, "tcp-blocked") || strings.Contains(out, "firewall-cmd") || strings.Contains(out, "repair") {
			t.Errorf("after %q: pcs doctor --fix = %q, want tcp-blocked without a firewalld command or repair", change, out)
		}
	}
	l.wantOutput("node2", "systemctl is-active firewalld", "inactive")
}
