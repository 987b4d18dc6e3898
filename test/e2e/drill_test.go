package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/drilljob"
	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
	"gpcs/test/testutil/tier"
	"gpcs/test/testutil/wait"
)

const (
	drillProbe         = " --probe http://" + failover.VIP + "/"
	queryConfiguration = "cibadmin --query --scope configuration"
)

// prepareDrill makes the tutorial's site sticky, and shortens the time until a monitor detects a killed web server.
func prepareDrill(t *testing.T, c *failover.Cluster) {
	t.Helper()
	sh(t, c, "node1", "pcs resource defaults update resource-stickiness=100 2>&1 && "+
		"pcs resource update web_server op monitor interval=2s timeout=20s && pcs status wait 60")
}

func newFencedDrillCluster(t *testing.T) *failover.Cluster {
	t.Helper()
	tier.Full(t)
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skipf("NOT RUN: %v; install nftables", err)
	}
	c := newNodesWith(t, sandbox.Options{Nodes: 3, BMC: true})
	if err := c.Tutorial(); err != nil {
		t.Fatal(err)
	}
	if err := c.FenceByBMC("", ""); err != nil {
		t.Fatal(err)
	}
	prepareDrill(t, c)
	return c
}

// startDrill starts a drill without following it.
func startDrill(t *testing.T, c *failover.Cluster, node, arguments string) {
	t.Helper()
	sh(t, c, node, "rm -f /root/drill.log; "+
		"setsid pcs cluster drill --yes "+arguments+" >/root/drill.log 2>&1 </dev/null &")
	var log string
	eventually(t, func() (err error) {
		log, err = c.Sh(node, "cat /root/drill.log")
		if !regexp.MustCompile("in the background|Error").MatchString(log) {
			return fmt.Errorf("the drill has not started: %s %v", log, err)
		}
		return nil
	})
	if !strings.Contains(log, "in the background") {
		t.Fatalf("pcs cluster drill %s was refused:\n%s", arguments, log)
	}
}

// awaitDrill waits until any node reports that the drill has ended.
func awaitDrill(t *testing.T, c *failover.Cluster) (report drilljob.Report) {
	t.Helper()
	turn := 0
	err := wait.Poll(6*time.Minute, time.Second, func() error {
		turn++
		r, err := c.Do(c.Nodes()[turn%len(c.Nodes())], "pcs", "cluster", "drill", "--status", "--output-format=json")
		var read drilljob.Report
		if err != nil || json.Unmarshal([]byte(r.Stdout), &read) != nil || read.State == drilljob.Running {
			return fmt.Errorf("the drill has not ended: %v %s%s", err, r.Stdout, r.Stderr)
		}
		report = read
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range report.Steps {
		for _, event := range step.Events {
			t.Logf("%5.1f s, step %d: %s", float64(event.AtMS-report.StartedMS)/1000, i+1, event.Text)
		}
	}
	return report
}

func wantDrillOutput(t *testing.T, r failover.Result, code int, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if r.Code != code || !strings.Contains(r.Stdout+r.Stderr, text) {
			t.Errorf("got status %d, want %d and %q in:\n%s%s", r.Code, code, text, r.Stdout, r.Stderr)
		}
	}
}

func TestDrill_StandbyAndKill(t *testing.T) {
	slowTier(t)
	c := newTutorialCluster(t, 2)
	prepareDrill(t, c)
	active, before := activeNode(t, c), sh(t, c, "node1", queryConfiguration)
	pcs := func(line string) failover.Result { return runOn(t, c, "node1", "sh", "-c", "pcs "+line) }
	wantDrillOutput(t, pcs("cluster drill --scenarios fence --yes"), 1, "needs fencing")
	wantDrillOutput(t, pcs("cluster drill --scenarios kill --resource virtual_ip --yes"), 1, "has left no process")
	wantDrillOutput(t, pcs("plan -- cluster drill"), 0, "put "+active+" in standby; expect virtual_ip, web_server on")
	wantDrillOutput(t, pcs("cluster drill"), 1, "probes icmp://"+failover.VIP, "Add --yes")
	wantDrillOutput(t, pcs("cluster drill --status"), 0, "No drill is recorded")

	r := pcs("cluster drill " + active + " --scenarios standby,kill --resource web_server --yes --report /root/r.html" +
		drillProbe)
	wantDrillOutput(t, r, 0, "clear the failure of web_server on "+active, "The drill passed")
	if rows := regexp.MustCompile(`passed +as expected +\d+\.\d\d s\n`).FindAllString(r.Stdout, -1); len(rows) != 2 {
		t.Errorf("want two steps with one outage each:\n%s", r.Stdout)
	}
	sh(t, c, "node1", "grep -q 'The drill passed' /root/r.html")

	// The default probe is a ping.
	r = pcs("cluster drill " + activeNode(t, c) + " --yes")
	if !regexp.MustCompile(`standby +passed +as expected +(none|\d)`).MatchString(r.Stdout) {
		t.Errorf("want a measured step:\n%s%s", r.Stdout, r.Stderr)
	}
	wantDrillOutput(t, pcs("undo --yes"), 1, "made no lasting configuration change")
	// Nothing listens on this port, so the drill waits before its first fault.
	startDrill(t, c, "node2", "--probe tcp://"+failover.VIP+":81")
	wantDrillOutput(t, pcs("cluster reboot --rolling --yes"), 1, "a drill is in progress")
	wantDrillOutput(t, pcs("cluster drill --abort"), 0, "no further fault")
	wantDrillOutput(t, pcs("cluster drill --status"), 1, "skipped", "The drill was aborted")
	if after := sh(t, c, "node1", queryConfiguration); after != before {
		t.Errorf("the drills changed the configuration from\n%s\nto\n%s", before, after)
	}
}

// clientOutages returns the times between two successful requests between which a request began and failed.
func clientOutages(requests []failover.Request) (outages []drilljob.Outage) {
	good := slices.DeleteFunc(slices.Clone(requests), func(r failover.Request) bool { return r.Err != nil })
	bad := slices.DeleteFunc(requests, func(r failover.Request) bool { return r.Err == nil })
	slices.SortFunc(good, func(a, b failover.Request) int { return a.End.Compare(b.End) })
	for i := 1; i < len(good); i++ {
		from, to := good[i-1].End, good[i].End
		if slices.ContainsFunc(bad, func(r failover.Request) bool { return r.At.After(from) && r.At.Before(to) }) {
			outages = append(outages,
				drilljob.Outage{StartMS: from.UnixMilli(), DurationMS: to.Sub(from).Milliseconds()})
		}
	}
	return outages
}

func TestDrill_HealthyClusterAgreesWithClient(t *testing.T) {
	c := newFencedDrillCluster(t)
	before := sh(t, c, "node1", queryConfiguration)
	site := failover.WatchSiteWithTimeout(c.Client, failover.VIP, failover.LongRequestTimeout)
	startDrill(t, c, activeNode(t, c), "--scenarios standby,kill,fence,cut --resource web_server"+drillProbe)
	report := awaitDrill(t, c)
	outside := clientOutages(site.Stop())
	t.Log(sh(t, c, "node3", "pcs cluster drill --status --report /root/r.html || true"))
	if report.State != drilljob.Passed {
		t.Fatalf("the drill %s: %s", report.State, report.Surprise)
	}
	measured := map[drilljob.Scenario]bool{}
	for _, step := range report.Steps {
		endMS := step.Events[len(step.Events)-1].AtMS
		var got, want int64
		for _, o := range step.Outages {
			got += o.DurationMS
		}
		for _, o := range outside {
			if end := o.StartMS + o.DurationMS; step.FaultMS != 0 && step.FaultMS < end && end < endMS {
				want += o.DurationMS
			}
		}
		t.Logf("%s on %s: drill %d ms, client %d ms", step.Scenario, step.Node, got, want)
		if max(got-want, want-got) > max(want/10, 50) {
			t.Errorf("%s on %s: the outages differ by more than 10%% and 50 ms", step.Scenario, step.Node)
		}
		measured[step.Scenario] = measured[step.Scenario] || got > 0
	}
	for _, scenario := range drilljob.Scenarios {
		if !measured[scenario] {
			t.Errorf("no step of the %s scenario had an outage", scenario)
		}
	}
	if after := sh(t, c, "node1", queryConfiguration); after != before {
		t.Errorf("the drill changed the configuration from\n%s\nto\n%s", before, after)
	}
}

func TestDrill_PromotableClone(t *testing.T) {
	c := newFencedDrillCluster(t)
	sh(t, c, "node1", "pcs resource create db ocf:pacemaker:Stateful promotable 2>&1 && pcs status wait 60")
	startDrill(t, c, "node1", "--scenarios standby,fence")
	report := awaitDrill(t, c)
	movesRole := func(step drilljob.Step) bool {
		return slices.ContainsFunc(step.Services, func(p drilljob.Placement) bool {
			return p.Service == "db/promoted" && len(p.Actual) == 1 && !slices.Equal(p.Before, p.Actual)
		})
	}
	if report.State != drilljob.Passed || !slices.ContainsFunc(report.Steps, movesRole) {
		t.Errorf("the drill %s, want it to pass and to move the promoted role: %+v", report.State, report)
	}
}

// carelessAgent runs nginx, and its monitor checks only a state file.
const carelessAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="careless"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start) nginx && touch /run/careless ;;
stop) nginx -s stop; rm -f /run/careless ;;
monitor) [ -f /run/careless ] || exit 7 ;;
esac`

// plantedFault is a mistake that a drill must find. In its commands, ACTIVE is the node that serves the site, and NEXT
// is the node that would take over.
type plantedFault struct {
	name, arguments   string
	on, plant, repair string
	want              string // regular expression for the surprise
}

var plantedFaults = []plantedFault{
	{name: "broken configuration file", arguments: "ACTIVE", on: "NEXT",
		plant:  "echo nonsense >>/etc/nginx/nginx.conf",
		repair: "sed -i '$d' /etc/nginx/nginx.conf",
		want:   "start of web_server failed on NEXT"},
	{name: "firewall", arguments: "ACTIVE --step-timeout 20s", on: "NEXT",
		plant:  "nft 'table ip fw { chain input { type filter hook input priority 0; tcp dport 80 drop; }; }'",
		repair: "nft delete table ip fw",
		want:   "waiting for http://.* to respond"},
	{name: "node cannot rejoin", arguments: "ACTIVE --scenarios fence --step-timeout 30s", on: "ACTIVE",
		plant:  "mv /etc/corosync/authkey /root/",
		repair: "mv /root/authkey /etc/corosync/ && pcs cluster start",
		want:   "waiting for ACTIVE to rejoin"},
	{name: "wrong BMC address", arguments: "ACTIVE --scenarios fence", on: "ACTIVE",
		plant:  "pcs stonith update fence-ACTIVE ip=NEXT_BMC && pcs status wait 60",
		repair: "pcs stonith update fence-ACTIVE ip=ACTIVE_BMC",
		want:   "the node was not reset|the fence device of ACTIVE does not control NEXT"},
	{name: "BMC unreachable in a partition", arguments: "ACTIVE --scenarios cut --step-timeout 3min",
		on:     "node1 node2 node3",
		plant:  "nft 'table ip fw { chain output { type filter hook output priority 0; ip daddr ACTIVE_BMC drop; }; }'",
		repair: "nft delete table ip fw || true",
		want:   "fencing of ACTIVE failed"},
	{name: "monitor misses a crash", arguments: "ACTIVE --scenarios kill --resource site --step-timeout 20s",
		on: "ACTIVE",
		plant: "pcs resource disable web_server --wait 2>&1 && pcs resource create site ocf:heartbeat:careless " +
			"op monitor interval=1s && pcs constraint colocation add site with virtual_ip && " +
			"pcs resource move site ACTIVE 2>&1; pcs status wait 60",
		repair: "true",
		want:   "waiting for a monitor to detect that site was killed on ACTIVE"},
}

func TestDrill_FindsPlantedFaults(t *testing.T) {
	c := newFencedDrillCluster(t)
	for _, node := range c.Nodes() {
		const file = "/usr/lib/ocf/resource.d/heartbeat/careless"
		must(t, c, node, "sh", "-c", `printf '%s\n' "$0" >`+file+" && chmod +x "+file, carelessAgent)
	}
	for _, fault := range plantedFaults {
		if !t.Run(fault.name, func(t *testing.T) { fault.check(t, c) }) {
			return // the cluster may not be healthy enough for the next drill
		}
	}
}

func (f plantedFault) check(t *testing.T, c *failover.Cluster) {
	active := activeNode(t, c)
	plan := sh(t, c, active, "pcs plan -- cluster drill "+active+" 2>&1")
	next := regexp.MustCompile(`expect .* on (node\d)`).FindStringSubmatch(plan)[1]
	bmc := func(node string) string { return sandbox.BMCAddress(slices.Index(c.Nodes(), node) + 1) }
	fill := strings.NewReplacer("ACTIVE_BMC", bmc(active), "NEXT_BMC", bmc(next),
		"ACTIVE", active, "NEXT", next).Replace
	run := func(line string) {
		for node := range strings.FieldsSeq(fill(f.on)) {
			sh(t, c, node, fill(line))
		}
	}
	run(f.plant)
	before := sh(t, c, active, queryConfiguration)
	startDrill(t, c, active, fill(f.arguments)+drillProbe)
	report := awaitDrill(t, c)
	if report.State != drilljob.Failed || !regexp.MustCompile(fill(f.want)).MatchString(report.Surprise) {
		t.Errorf("the drill %s with the surprise %q, want %q", report.State, report.Surprise, fill(f.want))
	}
	if r := failover.Get(c.Client, failover.VIP); r.Err != nil {
		t.Errorf("the site is down after the drill: %v", r.Err)
	}
	t.Log(sh(t, c, next, "pcs cluster drill --status || true"))
	if after := sh(t, c, next, queryConfiguration); after != before {
		t.Errorf("the drill changed the configuration from\n%s\nto\n%s", before, after)
	}
	run(f.repair)
	if err := c.AwaitSettled(time.Minute); err != nil {
		t.Fatal(err)
	}
	sh(t, c, next, "pcs resource cleanup && pcs status wait 60")
}
