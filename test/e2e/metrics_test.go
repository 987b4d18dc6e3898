package e2e

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// parseMetrics parses the Prometheus text format and returns the values, keyed by metric name and labels.
func parseMetrics(text string) map[string]string {
	found := map[string]string{}
	for line := range strings.Lines(text) {
		if i := strings.LastIndexByte(strings.TrimSpace(line), ' '); i > 0 && line[0] != '#' {
			found[line[:i]] = strings.TrimSpace(line[i:])
		}
	}
	return found
}

// scrapeGpcsd is a command that reads the gpcsd metrics from the local socket.
const scrapeGpcsd = "curl -sS --fail --unix-socket /run/pcsd.socket http://localhost/metrics"

// runExporter starts ha_cluster_exporter on a node, waits until it has scraped the given subsystems, and returns their
// samples.
func runExporter(t *testing.T, c *failover.Cluster, node string, port int, subsystems []string, options ...string) map[string]string {
	t.Helper()
	const program = "/usr/bin/ha_cluster_exporter"
	if _, err := os.Stat(program); err != nil {
		t.Skipf("NOT RUN: %v; on Debian 'scripts/setup ha_cluster_exporter' installs it", err)
	}
	sh(t, c, node, fmt.Sprintf("(setsid %s --web.listen-address=127.0.0.1:%d %s >/tmp/exporter-%d.log 2>&1 </dev/null &)", program,
		port, strings.Join(options, " "), port))
	var found map[string]string
	eventually(t, func() error {
		r := runOn(t, c, node, "curl", "-sS", "--fail", fmt.Sprintf("http://127.0.0.1:%d/metrics", port))
		found = parseMetrics(r.Stdout)
		for _, s := range subsystems {
			if found[`ha_cluster_scrape_success{collector="`+s+`"}`] != "1" {
				return fmt.Errorf("the exporter has not scraped %s:\n%s", s, sh(t, c, node, fmt.Sprintf("cat /tmp/exporter-%d.log", port)))
			}
		}
		return nil
	})
	maps.DeleteFunc(found, func(name, _ string) bool {
		return !slices.ContainsFunc(subsystems, func(s string) bool { return strings.HasPrefix(name, "ha_cluster_"+s) })
	})
	return found
}

// compareMetrics checks that each of the exporter's samples (theirs) has the same value in the map have. atLeast is the
// minimum number of exporter samples.
func compareMetrics(t *testing.T, theirs, have map[string]string, atLeast int) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		if have[name] != theirs[name] {
			t.Errorf("%s is %q, the exporter has %q", name, have[name], theirs[name])
		}
	}
	t.Logf("%d samples of the exporter compared", len(theirs))
	if len(theirs) < atLeast {
		t.Errorf("only %d samples compared, want at least %d", len(theirs), atLeast)
	}
}

// ha_cluster_exporter, run on a gpcs node, reports the same values as the built-in metrics.
func TestMetrics_MatchExporter(t *testing.T) {
	slowTier(t)
	c := newQdeviceCluster(t, gpcsQnetd, "ffsplit").Cluster
	must(t, c, "node1", "pcs", "node", "standby", "node2")
	must(t, c, "node1", "pcs", "node", "attribute", "node1", "rack=a")
	theirs := runExporter(t, c, "node1", 9664, []string{"pacemaker", "corosync"})
	text := sh(t, c, "node1", scrapeGpcsd)
	have := parseMetrics(text + "\n")
	compareMetrics(t, theirs, have, 40)
	for name := range have {
		if _, known := theirs[name]; !known && strings.HasPrefix(name, "ha_cluster_corosync_member_votes") {
			t.Errorf("the exporter has no %s", name)
		}
	}
	if promtool, err := exec.LookPath("promtool"); err != nil {
		t.Log("NOT RUN: promtool is not installed (package prometheus)")
	} else {
		check := exec.Command(promtool, "check", "metrics")
		check.Stdin = strings.NewReader(text + "\n")
		if out, err := check.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("promtool: %v\n%s", err, out)
		}
	}
}

// busyCluster configures a cluster that produces many metrics. It has running, stopped and failing resources of each
// kind, and each form of location constraint.
const busyCluster = `set -e
pcs property set stonith-enabled=true
pcs stonith create disk fence_sbd
pcs resource defaults set create meta migration-threshold=5
pcs resource create app ocf:pacemaker:Dummy op monitor interval=10s meta migration-threshold=3
pcs resource create broken ocf:pacemaker:Dummy fail_start_on=node1
pcs resource create off ocf:pacemaker:Dummy --disabled
pcs resource create left ocf:pacemaker:Dummy meta is-managed=false
pcs resource create a ocf:pacemaker:Dummy --group pair
pcs resource create b ocf:pacemaker:Dummy --group pair
pcs resource create everywhere ocf:pacemaker:Dummy clone interleave=true
pcs resource create db ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted promotable
pcs constraint location app prefers node1
pcs constraint location broken prefers node1=200 node2=100
pcs constraint location off avoids node2
pcs constraint location db-clone rule role=promoted score=7 '#uname' eq node2
pcs constraint location add named pair node1 -3
pcs node attribute node1 'rack=a "b" c'
pcs node maintenance node2
pcs status wait 60
pcs node unmaintenance node2
pcs status wait 60
crm_resource --fail -r app -N node1
pcs status wait 60
cibadmin -Q >/tmp/cib.xml
`

// On a busy cluster, ha_cluster_exporter gets the same values from the gpcs tools as from Debian's crm_mon. It also
// reports the SBD settings and disks correctly.
func TestMetrics_ExporterOnBusyCluster(t *testing.T) {
	slowTier(t)
	root := stackRoot(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, Watchdog: true})
	form(t, c, failover.Layout{})
	sharedDisk(t, c)
	sh(t, c, "node1", `set -e
pcs stonith sbd device setup device=/dev/shared watchdog-timeout=2 allocate-timeout=1 msgwait-timeout=4 --yes
pcs stonith sbd enable device=/dev/shared
pcs cluster stop --all; pcs cluster start --all --wait=60`)
	sh(t, c, "node1", busyCluster)
	theirs := runExporter(t, c, "node1", 9664, []string{"pacemaker", "corosync", "sbd"})

	install(t, c, "node1", "/tmp/crm_mon", "#!/bin/sh\nexec chroot "+root+" env CIB_file=/tmp/gpcs-cib.xml crm_mon \"$@\"\n")
	install(t, c, "node1", "/tmp/cibadmin", "#!/bin/sh\nexec chroot "+root+" env CIB_file=/tmp/gpcs-cib.xml cibadmin \"$@\"\n")
	sh(t, c, "node1", "mount -t tmpfs tmpfs "+filepath.Join(root, "tmp")+" && cp /tmp/cib.xml "+filepath.Join(root, "tmp/gpcs-cib.xml"))
	truth := runExporter(t, c, "node1", 9665, []string{"pacemaker"}, "--crm-mon-path=/tmp/crm_mon", "--cibadmin-path=/tmp/cibadmin")
	compareMetrics(t, truth, theirs, 100)
	for name := range theirs {
		if _, is := truth[name]; !is && strings.HasPrefix(name, "ha_cluster_pacemaker") {
			t.Errorf("%s appears only with the gpcs tools", name)
		}
	}
	compareMetrics(t, theirs, parseMetrics(sh(t, c, "node1", scrapeGpcsd)+"\n"), 100)
	for name, want := range map[string]string{
		`ha_cluster_sbd_devices{device="/dev/shared",status="healthy"}`:         "1",
		`ha_cluster_sbd_timeouts{device="/dev/shared",type="watchdog"}`:         "2",
		`ha_cluster_sbd_timeouts{device="/dev/shared",type="msgwait"}`:          "4",
		`ha_cluster_pacemaker_fail_count{node="node1",resource="app"}`:          "1",
		`ha_cluster_pacemaker_fail_count{node="node1",resource="broken"}`:       "+Inf",
		`ha_cluster_pacemaker_migration_threshold{node="node1",resource="app"}`: "3",
		`ha_cluster_corosync_quorate`:                                           "1",
		`ha_cluster_corosync_ring_errors`:                                       "0",
	} {
		if theirs[name] != want {
			t.Errorf("%s is %q, want %q", name, theirs[name], want)
		}
	}

	sh(t, c, "node1", "mv /dev/shared /dev/gone")
	const broken = `ha_cluster_sbd_devices{device="/dev/shared",status="unhealthy"} 1`
	eventually(t, func() error {
		if output := sh(t, c, "node1", "curl -sS http://127.0.0.1:9664/metrics; "+scrapeGpcsd); strings.Count(output, broken) != 2 {
			return fmt.Errorf("exporter and gpcsd do not both report %s:\n%s", broken, output)
		}
		return nil
	})
}

// After a node is lost, a client with a scrape token can read metrics for the failover phases, the pcs doctor findings
// and the packet counts. An alert agent that fails appears in the status.
func TestMetrics_FailoverDoctorAndLinks(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	sh(t, c, "node1", `set -e
pcs alert create id=broken path=/bin/false
pcs resource create app ocf:pacemaker:Dummy --disabled
pcs constraint location app prefers node3
pcs resource enable app --wait=30
pcs pcsd token create prometheus scope=metrics >/root/token`)
	if _, err := c.Kill("node3"); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		text := sh(t, c, "node1", `curl -sSk --fail -H "Authorization: Bearer $(cat /root/token)" https://node1:2224/metrics`)
		have := parseMetrics(text + "\n")
		for _, name := range []string{
			`gpcs_last_failover_phase_seconds{cause="node",phase="detection"}`, `gpcs_last_failover_phase_seconds{cause="node",phase="start"}`,
			`gpcs_doctor_success`, `gpcs_doctor_findings{code="node-unreachable",severity="error"}`,
			`gpcs_link_packets_received_total{address="192.168.1.11",link="0",peer="node2"}`,
		} {
			if have[name] == "" || have[name] == "0" {
				return fmt.Errorf("%s is not positive:\n%s", name, text)
			}
		}
		t.Log(regexp.MustCompile(`(?m)^gpcs_(last_failover|doctor|link_packets).*`).FindAllString(text, -1))
		return nil
	})
	eventually(t, func() error {
		status := must(t, c, "node1", "pcs", "status", "--full")
		for _, want := range []string{"On node2: Alert 'broken' was not delivered", "to node2, link 0 (192.168.1.11): up, in use"} {
			if !strings.Contains(status, want) {
				return fmt.Errorf("the status lacks %q:\n%s", want, status)
			}
		}
		return nil
	})
	must(t, c, "node1", "pcs", "alert", "delete", "broken")
	eventually(t, func() error {
		if status := must(t, c, "node1", "pcs", "status"); strings.Contains(status, "Alert 'broken'") {
			return fmt.Errorf("the status warns about a deleted alert:\n%s", status)
		}
		return nil
	})
}
